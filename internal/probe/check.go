// Package probe defines the questions that scripts and orchestrators ask a node, and sends them. A node and
// "rldb ping" share it, so that both use the same words. It must not know how a node finds the answers.
package probe

import (
	"cmp"
	"errors"
	"strings"
)

// Check is a question about a node. docs/monitoring.md defines the answers.
type Check struct {
	Name string // of the flag of "rldb ping"
	Path string // at the metrics port
	Yes  string // the positive answer

	// Standalone is the reason for which a standalone node answers no, or "" if it answers yes.
	Standalone string

	field string // of INFO; the reason is in the field with the suffix "_why"
}

var (
	// Ready asks whether a node serves its slots.
	Ready = Check{Name: "ready", Path: "/readyz", Yes: "ready", field: "rldb_ready"}

	// SafeToStop asks whether every slot keeps its majority and its data without a node.
	SafeToStop = Check{
		Name: "safe-to-stop", Path: "/safe-to-stop", Yes: "safe to stop", field: "rldb_safe_to_stop",
		Standalone: "it is in no cluster, so it has the only copy",
	}
)

// Result returns the error for the reason of a no, or nil for "".
func (c Check) Result(why string) error {
	if why == "" {
		return nil
	}
	return errors.New("not " + c.Yes + ": " + why)
}

// FromInfo returns the result that the section Cluster of INFO reports.
func (c Check) FromInfo(info string) error {
	fields := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	switch {
	case fields[c.field] == "1":
		return nil
	case fields["cluster_enabled"] == "0":
		return c.Result(c.Standalone)
	}
	return c.Result(cmp.Or(fields[c.field+"_why"], "its version does not report that"))
}

// Socket returns the name under which a node in a container answers the check, or "" outside of containers.
func (c Check) Socket(container string) string {
	if container == "" {
		return ""
	}
	return container + "+" + c.Name
}
