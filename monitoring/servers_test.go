package monitoring

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// eventually waits until check succeeds.
func eventually(t *testing.T, condition string, check func() error) {
	t.Helper()
	end := time.Now().Add(2 * time.Minute)
	for tick := time.Tick(250 * time.Millisecond); ; <-tick {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("want: %s; %v", condition, err)
		}
	}
}

// freePorts returns different ports that are free now.
func freePorts(t *testing.T, n int) (ports []string) {
	for range n {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer ln.Close()
		ports = append(ports, fmt.Sprint(ln.Addr().(*net.TCPAddr).Port))
	}
	return ports
}

// start starts a program with an empty environment. The end of the test kills it, and prints its log after a failure.
func start(t *testing.T, name string, args ...string) *os.Process {
	var log strings.Builder
	cmd := exec.Command(name, args...)
	cmd.Env = []string{}
	cmd.Stdout, cmd.Stderr = &log, &log
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // the test may have done that
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%.3000s", name, log.String())
		}
	})
	return cmd.Process
}

// certificate writes a certificate that is its own authority, and its key. It lasts for a year.
func certificate(t *testing.T) (cert, key string) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	certDER, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	must(t, err)
	cert, key = filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600))
	return cert, key
}

// member is a running member of a cluster.
type member struct {
	addr, metrics string
	process       *os.Process
}

// startCluster builds rldb, and starts three members with TLS between them and a schedule for back-ups.
func startCluster(t *testing.T) []member {
	binary, backups := filepath.Join(t.TempDir(), "rldb"), t.TempDir()
	run(t, "go", "build", "-C", "..", "-o", binary, ".")
	cert, key := certificate(t)
	members, ports := make([]member, 3), freePorts(t, 12)
	var join []string
	for i := range members {
		members[i] = member{addr: "127.0.0.1:" + ports[4*i], metrics: "127.0.0.1:" + ports[4*i+1]}
		join = append(join, members[i].addr)
	}
	for i := range members {
		own := ports[4*i:]
		members[i].process = start(t, binary, "--cluster", "--join", strings.Join(join, ","), "--dir", t.TempDir(), "--forward", "all",
			"--port", own[0], "--metrics-port", own[1], "--peer-port", own[2], "--gossip-port", own[3], "--cluster-node-timeout", "3000",
			"--tls-cluster", "--tls-cert", cert, "--tls-key", key, "--tls-ca", cert, "--backup-to", backups)
	}
	return members
}

// use sends a member some commands, of which one is wrong.
func (m member) use() error {
	c, err := net.Dial("tcp", m.addr)
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(10 * time.Second))
	fmt.Fprint(c, "SET k v\r\nINCR n\r\nSTRLEN k\r\nGET\r\n")
	replies := bufio.NewReader(c)
	for _, want := range []string{"+OK", ":", ":1", "-ERR"} {
		if line, err := replies.ReadString('\n'); !strings.HasPrefix(line, want) {
			return fmt.Errorf("%s replies %q, error %v; want %s", m.addr, line, err, want)
		}
	}
	return nil
}

// hasBackup returns an error unless a member knows of a back-up.
func hasBackup(members []member) error {
	for _, m := range members {
		r, err := http.Get("http://" + m.metrics + "/metrics")
		if err != nil {
			return err
		}
		page, err := io.ReadAll(r.Body)
		r.Body.Close()
		if err != nil || lastBackup.Match(page) {
			return err
		}
	}
	return errors.New("no member knows of one")
}

var lastBackup = regexp.MustCompile(`(?m)^rldb_backup_last_success_timestamp_seconds [1-9]`)

// startPrometheus starts a Prometheus with the rules that scrapes the members as the job rldb, and returns its URL.
func startPrometheus(t *testing.T, members []member) string {
	rules, err := filepath.Abs("alerts.yml")
	must(t, err)
	config, addr := filepath.Join(t.TempDir(), "prometheus.yml"), "127.0.0.1:"+freePorts(t, 1)[0]
	must(t, os.WriteFile(config, fmt.Appendf(nil, `
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q]
scrape_configs:
  - job_name: rldb
    static_configs: [{targets: [%q, %q, %q]}]
`, rules, members[0].metrics, members[1].metrics, members[2].metrics), 0o600))
	start(t, "prometheus", "--config.file", config, "--storage.tsdb.path", t.TempDir(), "--web.listen-address", addr)
	return "http://" + addr
}
