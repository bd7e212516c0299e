package command

import (
	"bytes"
	"unsafe"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// ahead holds what a worker knows about the commands of a pipeline before it runs them: their rows,
// and the keys of those with a single key. The engine prefetches all of these keys together, so
// that the worker waits for memory once, not once for each key.
type ahead struct {
	hints []hint     // of the next commands, in order
	next  int        // index of the next hint to use
	cmds  [][][]byte // the words of the commands
	steps int        // no run of them takes more: see stepsOf

	ready int          // the keys of the hints before this one were prefetched
	reads []engine.Key // keys to prefetch, of commands that need values
	keys  []engine.Key // keys to prefetch, of other commands
}

// hint is what is known about one command.
type hint struct {
	row *row       // nil if nothing is known
	key engine.Key // the key at row.first; Name is nil if it is unknown

	// The other fields are only set if there is a key.
	mode      engine.Mode   // of its transaction
	repeats   bool          // the command before has the same key
	multiSlot multiSlotKind // in a cluster
	batchable bool          // it can run in a batch
}

// Ahead implements resp.Worker.
func (w *worker) Ahead(s *resp.Session, cmds [][][]byte) {
	a := &w.ahead
	a.hints = a.hints[:0]
	a.next = 0
	a.ready = 0
	a.steps = 1
	a.cmds = cmds
	if len(cmds) == 1 {
		return
	}
	var named *row
	database, kind := clientOf(s).database(), w.multiSlotLimit(clientOf(s), len(cmds))
	for i, args := range cmds {
		a.hints = append(a.hints, hint{})
		h := &a.hints[i]
		if i == 0 || !bytes.Equal(args[0], cmds[i-1][0]) { // usually it is the same
			named = w.srv.table.find(args[0])
		}
		r := named
		if r != nil && r.table != nil && len(args) > 1 {
			r = r.table.find(args[1])
		}
		if r == nil || r.table != nil {
			continue
		}
		h.row = r
		if !r.oneKey() || len(args) <= r.first || !r.arityOK(len(args)) {
			continue
		}
		name, last := args[r.first], &a.hints[max(i-1, 0)].key
		h.mode, h.repeats = r.mode(args), last.Name != nil && bytes.Equal(name, last.Name)
		h.batchable = r.has(batchable) || r.has(datatype.BatchableLocally) && w.srv.coordinator == nil
		if h.repeats {
			h.key.Slot = last.Slot
			h.key.Space = last.Space
			h.key.Hash = last.Hash
			h.key.Name = name
		} else {
			replica.SetKey(&h.key, database, name)
			a.steps += bit(h.key.Slot != last.Slot)
		}
		if kind != notMultiSlot {
			a.classify(i, kind)
		}
	}
}

// prefetchKeys is the number of commands whose keys are prefetched together. The memory of more keys would
// not stay in the processor's first cache until their commands run.
const prefetchKeys = 16

// prefetch announces the keys of the next commands to the store.
func (w *worker) prefetch() { w.prefetchFrom(w.ahead.next) }

func (w *worker) prefetchFrom(first int) {
	a := &w.ahead
	if a.beginsMultiSlot(first) { // the transaction of the batch does that
		a.ready = first + 1
		return
	}
	a.reads, a.keys = a.reads[:0], a.keys[:0]
	a.ready = min(first+prefetchKeys, len(a.hints))
	for i := first; i < a.ready; i++ {
		h := &a.hints[i]
		switch {
		case h.key.Name == nil || h.repeats:
		case h.mode == replica.MetaOnly:
			a.keys = append(a.keys, h.key)
		default:
			a.reads = append(a.reads, h.key)
		}
	}
	if len(a.reads)+len(a.keys) > 1 {
		switch copies, r := w.srv.coordinator, a.hints[first].row; {
		case copies == nil:
		case r != nil && r.any(write|anyType) && r.overwrites == nil:
			copies.Prefetch(a.reads)
		default:
			w.prefetchSpare(a.ready - first)
		}
		w.srv.store.Prefetch(a.reads, replica.Read)
		w.srv.store.Prefetch(a.keys, replica.MetaOnly)
	} else if w.srv.coordinator != nil && a.hints[first].plainKind(a.cmds[first]) != notMultiSlot { // each command on the key is started
		w.prefetchSpare(a.ready - first)
	}
}

// take returns the hint for the next command. args are the words of that command. database is the
// one that it uses, which an earlier command of the pipeline may have selected.
func (a *ahead) take(args [][]byte, database uint8) (h hint) {
	if a.next < len(a.hints) {
		h = a.hints[a.next]
		a.next++
	}
	// It would be fatal to use the key of another command. So the key's bytes must be the same
	// memory as this command's word.
	if h.key.Name != nil && (len(args) <= h.row.first || !same(h.key.Name, args[h.row.first])) {
		panic("command: a hint belongs to another command")
	}
	if h.key.Space != database {
		h.key = engine.Key{}
	}
	return h
}

// same reports whether two slices are the same memory.
func same(a, b []byte) bool {
	return len(a) == len(b) && unsafe.SliceData(a) == unsafe.SliceData(b)
}

// oneKey reports whether the command always has exactly one key, at r.first.
func (r *row) oneKey() bool {
	return r.keyed() && r.keys == nil && r.first > 0 && r.first == r.last && r.target == nil
}

// Glance implements resp.Worker. It takes all keys for those of database 0. Reads of strings gain nothing by it.
func (w *worker) Glance(requests []resp.Peek) {
	a := &w.ahead
	a.reads, a.keys = a.reads[:0], a.keys[:0]
	for _, g := range requests {
		switch r := w.srv.table.find(g.Command); {
		case r == nil || r.table != nil || r.first != 1 || !r.keyed() || r.has(readonly) && !r.has(typed):
		case r.overwrites != nil:
			a.keys = append(a.keys, replica.KeyOf(g.Key))
		default:
			a.reads = append(a.reads, replica.KeyOf(g.Key))
		}
	}
	if copies := w.srv.coordinator; copies != nil {
		copies.Prefetch(a.reads)
	}
	a.keys = append(a.keys, a.reads...)
	w.srv.store.Prefetch(a.keys, replica.MetaOnly)
}
