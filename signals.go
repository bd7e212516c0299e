package main

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"
)

// nodeCheck is a question about a node that scripts and orchestrators ask. docs/monitoring.md defines the answers.
type nodeCheck struct {
	name  string // of the flag of "rldb ping"
	path  string // at the metrics port
	field string // of INFO; the reason is in the field with the suffix "_why"
	yes   string
	why   func(*node) string // returns the reason for a no, or ""
}

var nodeChecks = []nodeCheck{
	{name: "ready", path: "/readyz", field: "rldb_ready", yes: "ready", why: (*node).notReady},
	{name: "safe-to-stop", path: "/safe-to-stop", field: "rldb_safe_to_stop", yes: "safe to stop", why: (*node).riskOfStop},
}

// result returns the error for a reason, or nil for "".
func (c *nodeCheck) result(why string) error {
	if why == "" {
		return nil
	}
	return errors.New("not " + c.yes + ": " + why)
}

// socket returns the name under which a node in a container answers the check, or "" outside of containers.
func (c *nodeCheck) socket(container string) string {
	if container == "" {
		return ""
	}
	return container + "+" + c.name
}

// standsAlone is why a node without a cluster is never safe to stop.
const standsAlone = "it is in no cluster, so it has the only copy"

func (n *node) notReady() string {
	if n.cluster == nil {
		return ""
	}
	return n.cluster.NotReady()
}

func (n *node) riskOfStop() string {
	if n.cluster == nil {
		return standsAlone
	}
	return n.cluster.Safety().Risk
}

// withChecks adds the paths of the checks to the handler of the metrics port.
func (n *node) withChecks(others http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", others)
	for _, c := range nodeChecks {
		mux.HandleFunc("GET "+c.path, func(w http.ResponseWriter, _ *http.Request) {
			err := c.result(c.why(n))
			if err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			io.WriteString(w, "ok")
		})
	}
	return mux
}

// awaitCopies delays the stop of a member that keeps its data only in memory, while other owners still get that data. It
// returns after shutdown-timeout, or at another signal.
func (n *node) awaitCopies(signals <-chan os.Signal) {
	cfg := n.live.Config()
	if n.cluster == nil || cfg.Durable() {
		return
	}
	s := n.cluster.Safety()
	if s.Improves {
		n.log.Info("waiting for other members to get this node's data", "reason", s.Risk, "at-most", cfg.ShutdownTimeout.String())
	}
	late := time.After(cfg.ShutdownTimeout)
	tick := time.Tick(drainTick)
	for waits := true; waits && s.Improves; s = n.cluster.Safety() {
		select {
		case <-tick:
		case <-late:
			waits = false
		case <-signals:
			waits = false
		}
	}
	switch {
	case s.LastCopies > 0 && n.store.Stats().Keys > 0:
		n.log.Error("data may be lost: this node keeps its data in memory, and no other member is known to have all of it",
			"slots", s.LastCopies, "reason", s.Risk)
	case s.Risk != "":
		n.log.Warn("this node stops although that is not safe", "reason", s.Risk)
	}
}
