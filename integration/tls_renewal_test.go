package integration

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// serial returns the serial number of the certificate that a TLS port shows.
func (a *authority) serial(t *testing.T, addr string) *big.Int {
	t.Helper()
	c, err := tls.Dial("tcp", addr, a.clientConfig(t))
	must(t, err)
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].SerialNumber
}

// secret is a directory whose files are replaced together, as Kubernetes does with secrets: the files are links into
// a directory that is itself a link.
type secret struct{ dir string }

// put replaces the files by copies of others.
func (s secret) put(t *testing.T, version int, files map[string]string) {
	t.Helper()
	name := fmt.Sprint("..", version)
	must(t, os.Mkdir(filepath.Join(s.dir, name), 0o700))
	for file, from := range files {
		copyFile(t, from, filepath.Join(s.dir, name, file))
		_ = os.Symlink("..data/"+file, filepath.Join(s.dir, file))
	}
	must(t, os.Symlink(name, filepath.Join(s.dir, "..new")))
	must(t, os.Rename(filepath.Join(s.dir, "..new"), filepath.Join(s.dir, "..data")))
}

// TestTLSRenewal: a node uses renewed certificates without a restart, at the client port and at the peer port: after
// CONFIG SET at once, and from changed files by itself. No connection breaks.
func TestTLSRenewal(t *testing.T) {
	a := newAuthority(t)
	a.issue(t, "client")
	first, _ := a.issue(t, "first")
	second, _ := a.issue(t, "second")
	third, _ := a.issue(t, "third")
	files := secret{t.TempDir()}
	files.put(t, 1, map[string]string{"tls.crt": a.path("first", "crt"), "tls.key": a.path("first", "key")})
	cert, key := filepath.Join(files.dir, "tls.crt"), filepath.Join(files.dir, "tls.key")
	port := freePort(t)
	p := startNode(t, nodeOptions{
		tlsPort: port, tlsCert: cert, tlsKey: key, tlsCA: a.path("ca", "crt"), tlsClients: "yes",
		flags: []string{
			"--cluster", "--tls-cluster", "--peer-port", strconv.Itoa(port + 10000), "--gossip-port",
			strconv.Itoa(port + 20000),
		},
	})
	shown := func(cert *x509.Certificate) error {
		for _, addr := range []string{localAddr(port), localAddr(port + 10000)} {
			if got := a.serial(t, addr); got.Cmp(cert.SerialNumber) != 0 {
				return fmt.Errorf("%s shows the certificate %v, want %v, that of %s", addr, got, cert.SerialNumber,
					cert.Subject.CommonName)
			}
		}
		return nil
	}
	must(t, shown(first))

	old, err := tls.Dial("tcp", localAddr(port), a.clientConfig(t))
	must(t, err)
	checkOld := func() {
		t.Helper()
		if f, err := newConn(old).do("PING"); err != nil || f.str() != "PONG" {
			t.Errorf("on a connection from before the renewal, the reply to PING is %q, error %v", f.raw, err)
		}
	}
	defer old.Close()
	checkOld()

	c := mustDial(t, p.addr)
	f, err := c.do("CONFIG", "SET", "tls-cert-file", a.path("second", "crt"))
	if want := "is not the key of the certificate"; err != nil || !strings.Contains(f.str(), want) {
		t.Errorf("the reply to CONFIG SET of a certificate without its key is %q, error %v; want an error with %q",
			f.raw, err, want)
	}
	must(t, shown(first))
	c.mustDo(t, "CONFIG", "SET", "tls-cert-file", a.path("second", "crt"), "tls-key-file", a.path("second", "key"),
		"tls-ca-cert-file", a.path("ca", "crt"))
	must(t, shown(second))
	checkOld()

	c.mustDo(t, "CONFIG", "SET", "tls-cert-file", cert, "tls-key-file", key)
	must(t, shown(first))
	files.put(t, 2, map[string]string{"tls.crt": a.path("third", "crt"), "tls.key": a.path("third", "key")})
	eventually(t, startTimeout, "the node uses the changed files", func() error { return shown(third) })
	checkOld()
	if log := p.log.String(); strings.Contains(log, "cannot be used") {
		t.Errorf("the node has logged an error, though the files were replaced together:\n%s", log)
	}
}
