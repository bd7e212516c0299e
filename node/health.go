package node

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"github.com/rldb/rldb/internal/probe"
	"github.com/rldb/rldb/system"
)

// Ready returns nil if the node serves its slots, and otherwise the reason why it does not. A standalone node is
// ready when Start returns. A member of a cluster must first join and catch up.
func (n *Node) Ready() error {
	switch {
	case n.closed():
		return probe.Ready.Result(hasStopped)
	case n.cluster == nil:
		return nil
	}
	return probe.Ready.Result(n.cluster.NotReady())
}

// SafeToStop returns nil if every slot keeps its majority and its data without the node, and otherwise the risk.
// A standalone node is never safe to stop.
func (n *Node) SafeToStop() error {
	switch {
	case n.closed():
		return probe.SafeToStop.Result(hasStopped)
	case n.cluster == nil:
		return probe.SafeToStop.Result(probe.SafeToStop.Standalone)
	}
	return probe.SafeToStop.Result(n.cluster.Safety().Risk)
}

// hasStopped is the reason for which a closed node answers every check with no.
const hasStopped = "it has stopped"

// checks returns the function that answers each check.
func (n *Node) checks() map[probe.Check]func() error {
	return map[probe.Check]func() error{probe.Ready: n.Ready, probe.SafeToStop: n.SafeToStop}
}

// withChecks adds the paths of the checks to the handler of the metrics port.
func (n *Node) withChecks(others http.Handler) *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("/", others)
	for c, answer := range n.checks() {
		mux.HandleFunc("GET "+c.Path, func(w http.ResponseWriter, _ *http.Request) {
			if err := answer(); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			io.WriteString(w, "ok")
		})
	}
	return mux
}

// serveContainer answers "rldb ping" if the process runs in a container. Its goroutines end with the process, so that
// they also answer while the node stops.
func (n *Node) serveContainer() {
	container := system.Container()
	system.ServeHealth(container, n.healthy, n.log)
	for c, answer := range n.checks() {
		system.ServeHealth(c.Socket(container), answer, n.log)
	}
}

// healthy checks that the node answers at its first address.
func (n *Node) healthy() error {
	var tc *tls.Config
	if cfg := n.live.Config(); !cfg.ServesPlain() && len(cfg.Bind) > 0 {
		tc = n.certs.DialSelf()
	}
	err := answers(n.addrs[0], tc)
	if err != nil {
		return fmt.Errorf("the node in this container does not answer: %w", err)
	}
	return nil
}

// answers checks that this node answers at one of its own addresses. Every reply counts, also one that
// asks for a password, or rejects the certificate.
func answers(addr net.Addr, tc *tls.Config) error {
	_, err := probe.Send(addr.Network(), addr.String(), "", "", tc, "PING")
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "remote error" {
		return nil
	}
	return err
}
