package command

import (
	"math"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// Some short commands ask for a huge value or reply. This file refuses them before that memory is allocated.

const (
	// maxGrowth bounds the bytes that a script or an EXEC adds to values in a cluster. It is far above what may be
	// stored, because some of the values may be deleted again before the end.
	maxGrowth = 128 << 20
	// leastGrowth is the number of bytes from which a command's growth is checked.
	leastGrowth = 4 << 10

	// maxRepeats and maxRepeatedBytes bound a reply of random items that may repeat, where other clients would wait for it.
	maxRepeats       = 1 << 20
	maxRepeatedBytes = 64 << 20

	// leastReplyLimit leaves room for an error in a forwarded reply, whatever the settings say.
	leastReplyLimit = 64 << 10
)

const errRepeats = "ERR the count is too large: in a script, a transaction or a cluster, " +
	"a negative count may ask for at most 1048576 items and 64 MB"

var (
	errValueTooLarge = &coordinator.Error{Text: "ERR the value is too large for a cluster; nothing was applied"}
	errReplyTooLong  = &coordinator.Error{Text: "ERR the reply exceeds client-output-buffer-limit; nothing was applied"}
)

// refusal is a panic that ends a handler and the whole transaction, which changes nothing. Server.guarded returns its
// error. In a cluster all handlers on keys run under guarded.
type refusal struct{ err *coordinator.Error }

// willGrow must be called before a handler allocates a value of size bytes for the i-th key. It does not return if the
// change cannot be sent to the other owners. A script or an EXEC may still delete the value, so maxGrowth applies there.
func (c *call) willGrow(i, size int) {
	if size < leastGrowth || !c.hasOtherOwners() {
		return
	}
	old, _ := c.txn.Get(c.keys[i])
	growth := size - len(old)
	tooLarge := growth > coordinator.MaxBytes
	if c.inExec { // Scratched is an upper bound of Growth, and is quicker
		tooLarge = growth >= leastGrowth && c.txn.Scratched()+int64(growth) > maxGrowth && c.txn.Growth()+growth > maxGrowth
	}
	if tooLarge {
		panic(refusal{errValueTooLarge})
	}
}

// hasOtherOwners reports whether keys have copies on other nodes.
func (c *call) hasOtherOwners() bool {
	return c.srv.coordinator != nil && c.srv.quorums.N > 1 && c.view != nil && len(c.view.Members) > 1
}

// boundsRepeats reports whether maxRepeats applies. A plain command on a node that stands alone is only bounded by its
// client's output limit, as in Redis.
func (c *call) boundsRepeats() bool { return c.inExec || c.srv.coordinator != nil }

// replyLimit returns the most bytes of a reply to a client of another node: what a client of this node may get.
func (s *Server) replyLimit() int {
	front, ok := s.front.(interface{ Limits() *resp.Limits })
	if !ok || front.Limits().Normal.Hard <= 0 {
		return math.MaxInt
	}
	return max(int(front.Limits().Normal.Hard), leastReplyLimit)
}
