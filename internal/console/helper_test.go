package console_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/internal/overview"
	"github.com/rldb/rldb/node"
	"github.com/rldb/rldb/node/nodetest"
)

// patience is generous, because the machine may be busy.
const patience = time.Minute

var lastPort atomic.Int32

// freePort returns a port that the system does not give to other sockets by itself.
func freePort(t *testing.T) string {
	t.Helper()
	for range 50 {
		port := strconv.Itoa(7400 + (7*os.Getpid()+int(lastPort.Add(1)))%50)
		if ln, err := net.Listen("tcp", "127.0.0.1:"+port); err == nil {
			ln.Close()
			return port
		}
	}
	t.Fatal("no port is free")
	return ""
}

// subject is a node with a console.
type subject struct {
	*node.Node
	t      *testing.T
	url    string
	client *http.Client
}

func start(t *testing.T, args ...string) *subject {
	t.Helper()
	port := freePort(t)
	n := nodetest.Start(t, node.Options{Args: append(args, "--metrics-port", port)})
	return &subject{n, t, "http://127.0.0.1:" + port, &http.Client{Timeout: patience}}
}

// do sends a command as the default user, and returns the reply as text.
func (s *subject) do(args ...any) string {
	s.t.Helper()
	c := overview.New(overview.Options{Password: string(s.Config().Requirepass)})
	reply, err := c.Do(s.t.Context(), s.Addr(), args...)
	if err != nil {
		s.t.Fatal(args, err)
	}
	return fmt.Sprint(reply)
}

// request sends a request with some headers, each a name and a value.
func (s *subject) request(method, path, body string, headers ...string) *http.Response {
	s.t.Helper()
	r, err := http.NewRequest(method, s.url+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	answer, err := s.client.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { answer.Body.Close() })
	return answer
}

type frame struct {
	Ended, Self string
	Missing     map[string]string
	State       *overview.Cluster
	Ring        *struct{ Runs [][]int }
	P99         int64
	Slow        []struct{ Command string }
	Events      []struct{ Message, Detail string }
}

// page is a viewer.
type page struct {
	io.Closer
	t     *testing.T
	lines *json.Decoder
}

func loginOf(user, password string) string {
	return fmt.Sprintf(`{"user": %q, "password": %q}`, user, password)
}

func (s *subject) watch(user, password string) page {
	s.t.Helper()
	answer := s.request("POST", "/console/watch", loginOf(user, password))
	if answer.StatusCode != http.StatusOK {
		s.t.Fatalf("%s cannot watch: %s", user, answer.Status)
	}
	return page{answer.Body, s.t, json.NewDecoder(answer.Body)}
}

// until returns the first frame that a function accepts.
func (p page) until(ok func(frame) bool) frame {
	p.t.Helper()
	var last frame
	for {
		var f frame
		if err := p.lines.Decode(&f); err != nil {
			p.t.Fatalf("%v, after the frame %+v", err, last)
		}
		if ok(f) {
			return f
		}
		last = f
	}
}

// complete reports whether all members have answered in time.
func complete(f frame) bool { return f.State != nil && f.State.Verdict == overview.Healthy }

func anyFrame(frame) bool { return true }

// certificate returns the flags for a certificate that is its own authority, and the configuration of a client with it.
func certificate(t *testing.T) ([]string, *tls.Config) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(err)
	template := &x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = "test"
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	check(err)
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	certFile, keyFile := filepath.Join(t.TempDir(), "crt"), filepath.Join(t.TempDir(), "key")
	check(os.WriteFile(certFile, certPEM, 0o600))
	check(os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600))
	client := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	client.RootCAs.AppendCertsFromPEM(certPEM)
	return []string{"--tls-cert", certFile, "--tls-key", keyFile, "--tls-ca", certFile}, client
}
