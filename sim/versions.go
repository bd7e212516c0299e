package sim

import (
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/slotlog"
)

// A process of version 0.2.0 is one of this version that can neither send nor receive the messages that 0.2.0 lacks. So it
// never learns that another member has them, and the others take it for 0.2.0.

// chooseVersion decides which version a new process of the node runs. A node is upgraded at its first restart.
func (n *node) chooseVersion(p *process) { p.older, n.older = n.older, false }

// lacks returns the error of version 0.2.0 if the process runs that, and does not know the message.
func (p *process) lacks(message []byte) error {
	if p.older && exact.IsAdvanced(message) {
		return slotlog.ErrFormat
	}
	return nil
}
