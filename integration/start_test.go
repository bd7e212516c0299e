package integration

import (
	"errors"
	"regexp"
	"strings"
	"testing"
)

// TestPortZero: with --port 0 a node listens on a free port, and prints which.
func TestPortZero(t *testing.T) {
	skipIfRedis(t)
	p := startProcess(t, "rldb", "", nodeOptions{}.command(t, 0))
	port := regexp.MustCompile(`ready.*127\.0\.0\.1:(\d+)`)
	eventually(t, startTimeout, "the node prints its port", func() error {
		m := port.FindStringSubmatch(p.log.String())
		if m == nil {
			return errors.New(p.log.String())
		}
		p.addr = "127.0.0.1:" + m[1]
		return nil
	})
	if got := cli(t, p, "PING"); got != "PONG\n" {
		t.Errorf("redis-cli PING prints %q, want PONG", got)
	}
	if n := strings.Count(p.log.String(), "ready"); n != 1 {
		t.Errorf("%d lines say that the node is ready, want 1:\n%s", n, p.log)
	}
	eventually(t, startTimeout, "the log has the line that test containers wait for", func() error {
		if !strings.Contains(p.log.String(), "* Ready to accept connections tcp") {
			return errors.New(p.log.String())
		}
		return nil
	})
}

// TestStopUnderLoad: a node exits with code 0 after SIGTERM, also while clients send commands.
func TestStopUnderLoad(t *testing.T) { forEachEngine(t, allEngines, testStopUnderLoad) }

func testStopUnderLoad(t *testing.T, engine string) {
	p := startNode(t, nodeOptions{engine: engine})
	ended := make(chan error, 8)
	for range cap(ended) {
		c := mustDial(t, p.addr)
		c.mustDo(t, "PING")
		go func() {
			for {
				if f, err := c.do("SET", "k", "v"); err != nil || f.isError() {
					ended <- err
					return
				}
			}
		}()
	}
	waitInputRead(t, p.addr)
	p.stop(t)
	for range cap(ended) {
		<-ended
	}
}
