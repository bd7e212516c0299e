package command

import (
	"fmt"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// With forward all, SWAPDB is a command on several slots that moves every key of two databases: see keyspace_lock.go.

var (
	errSwapKeys = &coordinator.Error{
		Text: fmt.Sprintf("ERR SWAPDB in a cluster can move %d keys, and these databases have more; nothing was applied", maxListed)}
	errSwapBytes = &coordinator.Error{
		Text: "ERR SWAPDB in a cluster can move 16 MB, and these databases are too large; nothing was applied"}
)

// swapRow returns the row that replaces that of SWAPDB with forward all.
func swapRow(r row) *row {
	r.keys = func(_ [][]byte, pos []int) ([]int, bool) { return pos, true }
	r.anchors, r.run, r.withAll = swapAnchors, cmdSwapInCluster, nil
	return &r
}

// swapAnchors returns a key of each database, or none if there is nothing to swap.
func swapAnchors(args [][]byte, n numbering) []engine.Key {
	a, knowsA := n.named(args[1])
	b, knowsB := n.named(args[2])
	if !knowsA || !knowsB || a == b {
		return nil
	}
	return []engine.Key{replica.KeyIn(a, nil), replica.KeyIn(b, nil)}
}

func cmdSwapInCluster(c *call) {
	a, b := c.swapArgs()
	if c.Failed || a == b {
		c.OK()
		return
	}
	if !c.Txn.Span() {
		return
	}
	x := &swap{txn: c.Txn}
	keys := keyLocker{srv: c.srv, txn: c.Txn, databases: []uint8{a, b}, paired: true, tooMany: errSwapKeys, check: x.check}
	err := keys.lockAll()
	switch {
	case c.Txn.Again():
	case err != nil:
		c.Fail(storeError(err))
	default:
		x.exchange(keys.locked)
		c.W.OK()
	}
}

// swap is one run of SWAPDB at the sequencer.
type swap struct {
	txn   *replica.Txn
	bytes int // of the names and records of the keys that exist
}

// check counts key i, and returns an error if it cannot be moved.
func (x *swap) check(i int) error {
	t := x.txn
	if t.Corrupt(i) {
		return &coordinator.Error{Text: fmt.Sprintf("ERR the value of key %.80q is damaged; nothing was applied", t.Name(i))}
	}
	x.bytes += bit(t.Exists(i)) * (len(t.Name(i)) + t.RecordSize(i))
	if x.bytes > coordinator.MaxBytes {
		return errSwapBytes
	}
	return nil
}

// exchange moves some pairs of keys. It marks those for which clients may wait.
func (x *swap) exchange(keys []int) {
	t := x.txn
	for pair := range slices.Chunk(keys, 2) {
		if t.Type(pair[0]) != record.String || t.Type(pair[1]) != record.String {
			t.Mark(pair[0])
			t.Mark(pair[1])
		}
		t.Exchange(pair[0], pair[1])
	}
}
