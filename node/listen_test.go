package node

import (
	"fmt"
	"io"
	"net"
	"strconv"
	"testing"
	"time"
)

// TestMetricsConnections checks that a connection to the metrics port waits while too many others are open.
func TestMetricsConnections(t *testing.T) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := free.Addr().(*net.TCPAddr).Port
	free.Close()
	n, err := Start(Options{Args: []string{"--metrics-port", strconv.Itoa(port)}})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	var open []net.Conn
	for range metricsConns + 1 {
		c, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		open = append(open, c)
	}
	last := open[metricsConns]
	fmt.Fprint(last, "GET /healthz HTTP/1.0\r\n\r\n")
	// On a busy machine, this may miss a fault, but not invent one.
	last.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if _, err := last.Read(make([]byte, 1)); err == nil {
		t.Error("one connection too many is served")
	}
	open[0].Close()
	last.SetReadDeadline(time.Now().Add(time.Minute))
	if text, err := io.ReadAll(last); err != nil || len(text) == 0 {
		t.Errorf("after another connection was closed: %q, %v", text, err)
	}
}
