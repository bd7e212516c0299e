package command

import (
	"bytes"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// On a standalone node, and with forward yes or all, the commands of a connection take effect in their order, whatever their
// keys are. A command starts when the earlier ones have ended, unless it has a trait in common with all that are running.

// trait is a reason why commands may run at the same time.
type trait uint8

const (
	sameKey  trait = 1 << iota // they have one key, whose order inflight keeps
	sameLog                    // they go straight to the log of one slot, which keeps their order
	allReads                   // they are checked afterwards: see run_order_reads.go
	bulkLoad                   // they are a long run of plain writes, for which no order is promised
)

// bulkWrites is the number of consecutive plain writes of different keys with which a bulk load begins.
const bulkWrites = 8

// traits are those of a command, or those that several commands share.
type traits struct {
	set  trait
	slot uint16 // for sameLog
	hash uint64 // for sameKey
}

// and returns the traits that a and b share.
func (a traits) and(b traits) traits {
	a.set &= b.set
	if a.slot != b.slot {
		a.set &^= sameLog | sameKey
	}
	if a.hash != b.hash {
		a.set &^= sameKey
	}
	return a
}

// inSequence reports whether commands with these traits run in their order without a check.
func (a traits) inSequence() bool { return a.set&(sameKey|sameLog) != 0 }

// order is what a connection knows about its running commands to keep their order. Only the session's turn may use it.
type order struct {
	shared traits   // by all of them
	last   *started // ends after all others; nil if that is not known of any
	reads  readQueue
}

// turn says when a command starts.
type turn struct {
	ordered bool     // the connection keeps the order of its commands. The other fields need that
	shared  traits   // with the running commands
	before  *started // the command at whose end it starts, or nil
	reuses  bool     // it may use the result of that command
	last    bool     // it ends after all earlier commands
}

// keepsOrder reports whether the commands of the client take effect in their order across keys, in a cluster.
func (c *call) keepsOrder() bool {
	return c.srv.coordinator != nil && (c.Database != 0 || c.srv.Settings().Forward)
}

// needsTraits reports whether traits decide when the call starts. The engine of a standalone node orders the writes.
func (c *call) needsTraits() bool {
	if c.srv.coordinator == nil {
		return c.srv.overlapOf(c.row) == reading
	}
	return c.keepsOrder() && c.srv.overlapOf(c.row) != noOverlap
}

// traitsIn returns the traits that follow from the keys and the mode of a transaction. inLog says that it goes straight to
// the log.
func traitsIn(t *replica.Txn, inLog bool) (a traits) {
	a.slot = t.SlotAt(0)
	a.hash, _ = t.HashAt(0)
	if t.Len() == 1 {
		a.set |= sameKey
	}
	if inLog && t.InOneSlot() {
		a.set |= sameLog
	}
	if !t.Writes() {
		a.set |= allReads
	}
	return a
}

// traitsOf returns the traits of a call that has claimed its keys.
func (w *worker) traitsOf(c *call) traits {
	switch {
	case c.batch != nil && c.batch.multiSlot == plainRead:
		return traits{set: allReads}
	case c.batch != nil && c.batch.multiSlot == plainWrite:
		return traits{set: bulkLoad}
	case c.batch == nil && wordBytes(c.Args) > maxArgBytes && !c.Txn.Writes(): // it may not keep its words for a second run
		return traits{}
	case w.srv.coordinator == nil:
		return traits{set: allReads}
	case c.Database != 0:
		return traitsIn(c.Txn, true)
	case !c.row.isOverwrite(c.Args):
		return traitsIn(c.Txn, c.Txn.Writes() && w.srv.coordinator.Logs())
	}
	a := traitsIn(c.Txn, false)
	if c.Txn.InOneSlot() && w.inBulkLoad(c) {
		a.set |= bulkLoad
	}
	return a
}

// inBulkLoad reports whether a plain write continues a bulk load, or begins one.
func (w *worker) inBulkLoad(c *call) bool {
	if f := &c.cl.inflight; len(f.keys) > 0 && f.order.shared.set&bulkLoad != 0 {
		return true
	}
	a := &w.ahead
	first := a.next - 1
	if first < 0 || first+bulkWrites > len(a.hints) {
		return false
	}
	for i := first; i < first+bulkWrites; i++ {
		r, args := a.hints[i].row, a.cmds[i]
		if r == nil || r.first != 1 || !r.arityOK(len(args)) || !r.isOverwrite(args) {
			return false
		}
		for _, earlier := range a.cmds[first:i] {
			if bytes.Equal(earlier[1], args[1]) {
				return false
			}
		}
	}
	return true
}

// isLone reports whether the next command is unlikely to share a trait with the call. Otherwise the session had better wait,
// so that they can run together.
func (w *worker) isLone(c *call, own traits) bool {
	a := &w.ahead
	if a.next >= len(a.hints) {
		return true
	}
	next := &a.hints[a.next]
	switch {
	case own.set&bulkLoad != 0:
		return false
	case next.row == nil:
		return true
	case own.set&allReads != 0 && next.row.has(readonly):
		return false
	}
	return next.key.Name == nil && replica.ByName(c.Database) || next.key.Name != nil && next.key.Slot != own.slot
}

// turnOf returns the turn of a call that has claimed its keys. If the verdict is Stall, the session must wait instead.
func (w *worker) turnOf(c *call) (turn, resp.Verdict) {
	f := &c.cl.inflight
	if !c.needsTraits() {
		return f.turnOnKeys(c)
	}
	own := w.traitsOf(c)
	if len(f.keys) == 0 {
		return turn{ordered: true, shared: own, last: own.set&allReads == 0 || own.inSequence()}, resp.Done
	}
	shared := f.order.shared.and(own)
	switch {
	case shared.set&sameLog != 0 && !c.tracks:
		return turn{ordered: true, shared: shared}, resp.Done
	case shared.set != 0:
		at, verdict := f.turnOnKeys(c)
		if at.before != nil {
			shared.set &^= sameLog // it reaches the log late
		}
		at.ordered, at.shared = true, shared
		at.reuses = at.reuses && shared.inSequence()
		return at, verdict
	case f.order.last != nil && c.batch == nil && !c.tracks && !c.splits() && w.isLone(c, own):
		return turn{ordered: true, before: f.order.last, last: true}, resp.Done
	}
	return turn{}, f.wait(0)
}

// enter notes a command that takes its turn.
func (o *order) enter(x *started, at *turn) {
	o.shared, o.last = at.shared, nil
	if at.last && x.overlaps && x.split == nil {
		o.last = x
	}
	if at.shared.set&allReads != 0 {
		x.read.begin(&x.call)
		o.reads.add(x, at.shared)
	}
}

// admitsToSeries reports whether the transaction of a series may run now.
func (f *inflight) admitsToSeries(c *call) bool {
	return len(f.keys) == 0 || !c.keepsOrder() || f.order.shared.and(c.traitsInSeries()).set != 0
}

// traitsInSeries returns the traits of the call's transaction in a series.
func (c *call) traitsInSeries() traits {
	a := traitsIn(c.Txn, true)
	if c.row.isScript() { // it may use other keys of the slot, and must not run twice
		a.set &= sameLog
	}
	return a
}

// addToSeries notes a transaction of a series that has run. Its keys are not among the running ones yet.
func (f *inflight) addToSeries(c *call) {
	a := c.traitsInSeries()
	if len(f.keys) > 0 {
		a = f.order.shared.and(a)
	}
	f.order.shared = a
}

// enterSeries notes a series that has all its commands.
func (f *inflight) enterSeries(x *started) {
	o := &f.order
	o.last = nil
	if f.keys[0].of == x && o.shared.inSequence() {
		o.last = x
	}
	if o.shared.set&allReads != 0 {
		o.reads.add(x, o.shared)
	}
}
