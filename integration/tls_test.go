package integration

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// authority is a certificate authority.
type authority struct {
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	a := &authority{dir: t.TempDir()}
	a.cert, a.key = a.issue(t, "ca")
	return a
}

// path returns the file with a certificate (kind "crt") or its key ("key").
func (a *authority) path(name, kind string) string { return filepath.Join(a.dir, name+"."+kind) }

// issue writes a certificate and its key. Without hosts it is for this machine. The first one is the authority's own.
func (a *authority) issue(t *testing.T, name string, hosts ...string) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:    []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		BasicConstraintsValid: true, IsCA: a.cert == nil,
	}
	if len(hosts) > 0 {
		template.DNSNames, template.IPAddresses = hosts, nil
	}
	parent, parentKey := a.cert, a.key
	if parent == nil {
		parent, parentKey = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, parentKey)
	must(t, err)
	keyDER, err := x509.MarshalECPrivateKey(key)
	must(t, err)
	writePEM(t, a.path(name, "crt"), "CERTIFICATE", der)
	writePEM(t, a.path(name, "key"), "EC PRIVATE KEY", keyDER)
	cert, err := x509.ParseCertificate(der)
	must(t, err)
	return cert, key
}

// clientConfig returns the TLS settings of a client with the certificate "client".
func (a *authority) clientConfig(t *testing.T) *tls.Config {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AddCert(a.cert)
	cert, err := tls.LoadX509KeyPair(a.path("client", "crt"), a.path("client", "key"))
	must(t, err)
	return &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{cert}}
}

func writePEM(t *testing.T, path, kind string, der []byte) {
	t.Helper()
	must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
}

// TestTLS uses redis-cli and go-redis over TLS, with and without a certificate of the client.
func TestTLS(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	a.issue(t, "server")
	a.issue(t, "client")
	for _, clients := range []string{"no", "optional", "yes"} {
		t.Run("tls-auth-clients "+clients, func(t *testing.T) {
			port := freePort(t)
			startNode(t, nodeOptions{tlsPort: port, tlsCert: a.path("server", "crt"), tlsKey: a.path("server", "key"),
				tlsCA: a.path("ca", "crt"), tlsClients: clients})
			flags := []string{"-p", strconv.Itoa(port), "--tls", "--cacert", a.path("ca", "crt")}
			withCert := append(flags, "--cert", a.path("client", "crt"), "--key", a.path("client", "key"))
			out, errs, err := runTool(t, nil, "redis-cli", append(withCert, "SET", "k", "v")...)
			if out != "OK\n" || errs != "" || err != nil {
				t.Errorf("redis-cli --tls SET with a client certificate prints %q%q, error %v; want OK", out, errs, err)
			}
			out, _, _ = runTool(t, nil, "redis-cli", append(flags[:len(flags):len(flags)], "GET", "k")...)
			if got := out == "v\n"; got == (clients == "yes") {
				t.Errorf("redis-cli --tls GET without a client certificate prints %q", out)
			}
			testTLSClient(t, a, port)
		})
	}
}

// testTLSClient sets and gets large values with go-redis.
func testTLSClient(t *testing.T, a *authority, port int) {
	t.Helper()
	rdb := redis.NewClient(&redis.Options{
		Addr: fmt.Sprintf("localhost:%d", port), ReadTimeout: replyTimeout, WriteTimeout: replyTimeout,
		TLSConfig: a.clientConfig(t),
	})
	defer rdb.Close()
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	value := strings.Repeat("0123456789", 300_000)
	_, err := rdb.Pipelined(ctx, func(pipe redis.Pipeliner) error {
		for i := range 10 {
			pipe.Set(ctx, fmt.Sprint("large", i), value, 0)
			pipe.Get(ctx, fmt.Sprint("large", i))
		}
		return nil
	})
	must(t, err)
	if got, err := rdb.Get(ctx, "large9").Result(); err != nil || got != value {
		t.Errorf("GET returns %d bytes, error %v; want %d", len(got), err, len(value))
	}
}
