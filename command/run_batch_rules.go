package command

import (
	"bytes"
	"slices"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// This file has the conditions under which commands run in a batch. doc.go describes the kinds of batches.
//
// No batch is formed while a client could tell (see unobserved), or for a client whose reads are tracked or whose replies
// are off. In a cluster, writes run alone if keys are evicted at the memory limit. A slow log with a low threshold prevents
// only local batches, because in a cluster a command's time is mostly that of its messages.

// unobserved reports whether no other client could tell that commands run in a batch.
func (w *worker) unobserved() bool { return w.srv.waits.awaited.Load() == 0 && w.unmonitored() }

// unmonitored is unobserved without the clients that wait for elements.
func (w *worker) unmonitored() bool {
	s := w.srv
	return !s.monitors.any() && s.pause.kind.Load() == int32(pauseNothing) && s.Settings().Events == ""
}

// localBatchTime is longer than a local batch usually takes. If the slow log wants shorter times, each command runs by
// itself.
const localBatchTime = 100 * time.Microsecond

// mayBatchLocally reports whether the client's commands may be a local batch.
func (w *worker) mayBatchLocally(c *call) bool {
	standalone := w.srv.coordinator == nil && c.view == nil
	return standalone && !c.tracks && !c.cl.caching && c.s.Replies() &&
		len(c.cl.inflight.keys) == 0 && c.s.Input() < engine.Large && !w.srv.Settings().logsSlow(localBatchTime)
}

// mayBatchInCluster reports whether the client's commands may be a slot batch or a multi-slot batch.
func (w *worker) mayBatchInCluster(c *call) bool {
	return !c.tracks && !c.cl.caching && c.s.Replies() && w.unobserved() &&
		(c.row.has(readonly) || !w.srv.Settings().evicts())
}

// mayBatchAtSequencer reports whether the client's commands may be a sequenced batch, if nobody waits for their keys.
func (w *worker) mayBatchAtSequencer(c *call) bool {
	set := w.srv.Settings()
	return set.ForwardAll && !set.evicts() && c.cl.tracker.Load() == nil && c.s.Replies() && w.unmonitored() && w.srv.coordinator.Logs()
}

// multiSlotLimit returns the greatest kind of multi-slot batch that the next n commands of a client may form.
func (w *worker) multiSlotLimit(cl *client, n int) multiSlotKind {
	switch f := &cl.inflight; {
	case w.srv.coordinator == nil || cl.database() != 0 || cl.tracker.Load() != nil || !w.unobserved():
		return notMultiSlot
	case f.unbatched > 0:
		f.unbatched -= n
		return notMultiSlot
	case w.srv.Settings().evicts():
		return plainRead
	case !w.srv.coordinator.Logs():
		return plainWrite
	}
	return exactWrite
}

// crossClientKind returns the kind of cross-client batch that a command may be in, or notMultiSlot if there is none.
func (w *worker) crossClientKind(c *call) multiSlotKind {
	r := c.row
	if !r.has(batchable) || w.srv.overlapOf(r) == noOverlap || c.cl.tracker.Load() != nil || !w.mayBatchInCluster(c) ||
		wordBytes(c.Args) > maxEntryBytes || len(c.Args) > maxBatchWords/coordinator.MaxParts || r.large(c.Args) {
		return notMultiSlot
	}
	if c.key.Name == nil {
		replica.SetKey(&c.key, c.Database, c.Args[r.first])
	}
	h := hint{row: r, mode: r.mode(c.Args), batchable: true}
	switch {
	case h.isReadModifyWrite() && w.srv.coordinator.Logs():
		return exactWrite
	case c.Database != 0 || c.view != nil && !c.view.serves(c.key.Slot):
		return notMultiSlot
	}
	return h.plainKind(c.Args)
}

// isReadModifyWrite reports whether a command is a simple write that depends on the old value.
func (h *hint) isReadModifyWrite() bool {
	return h.batchable && h.mode == replica.Write && h.row.overwrites == nil
}

// plainKind returns the kind of a read or an overwrite of a string, and notMultiSlot for other commands.
func (h *hint) plainKind(args [][]byte) multiSlotKind {
	switch r := h.row; {
	case !h.batchable || r.has(typed):
	case r.has(readonly):
		return plainRead
	case r.isOverwrite(args) && wordBytes(args) <= coordinator.MaxQuick:
		return plainWrite
	}
	return notMultiSlot
}

// mayBeginSeries reports whether the client's commands may be a series.
func (w *worker) mayBeginSeries(c *call) bool {
	if f := &c.cl.inflight; f.noSeries > 0 {
		f.noSeries--
		return false
	}
	redirects := c.view != nil && c.Database == 0 && !w.srv.Settings().Forward && c.cl.nudging.settled != c.view.mapped+1
	return !redirects && c.cl.tracker.Load() == nil && w.mayBatchInCluster(c) && c.s.Input() < engine.Large
}

// fitsInSeries reports whether command i may be in the series of the call, whatever its keys are. begins says that it is the call.
func (w *worker) fitsInSeries(c *call, i int, begins bool) bool {
	h, args := &w.ahead.hints[i], w.ahead.cmds[i]
	r := h.row
	switch {
	case r == nil || !r.has(inSeries) || !r.arityOK(len(args)) || r.isOverwrite(args) || r.large(args) || wordBytes(args) > maxArgBytes:
		return false
	case h.key.Name != nil && h.key.Space != c.Database:
		return false
	case r.has(blocking) && slices.ContainsFunc(args, isBlockOption): // if it ran again and found nothing, it could not wait
		return false
	case r.has(readonly|batchable) && !r.has(anyType) && c.Database == 0 && (begins || !h.repeats): // most strings are plain
		return false
	case begins:
		return true
	case r.isScript() && (!w.series.isAlone(&c.cl.inflight) || w.srv.needsMembers(r, args)):
		return false
	}
	set := w.srv.Settings()
	return (r.has(readonly) || !set.evicts()) && !(r.has(denyoom) && w.srv.outOfMemory(0)) &&
		(c.cl.unrestricted() || denialOf(c.cl.user(), r, args).reason == acl.Allowed)
}

func isBlockOption(word []byte) bool { return bytes.EqualFold(word, []byte("BLOCK")) }

// isAlone reports whether the client has no running commands besides the series.
func (s *series) isAlone(f *inflight) bool {
	return len(f.keys) == 0 || f.keys[0].of == s.started
}

// beginsSlotBatch reports whether command i and the next one are a slot batch with several keys, which needs fewer writes.
func (a *ahead) beginsSlotBatch(i int) bool {
	if i+1 == len(a.hints) {
		return false
	}
	h, next := &a.hints[i], &a.hints[i+1]
	return !next.repeats && next.key.Slot == h.key.Slot && h.isReadModifyWrite() && next.isReadModifyWrite()
}

// anyBatchable are the flags of handlers that can use the collection which an earlier one has left open.
const anyBatchable = batchable | datatype.BatchableLocally

// sharesTxn reports whether a command of a series may be one transaction with its neighbours. A plain read may not, because it
// goes on without a majority.
func (h *hint) sharesTxn() bool {
	r := h.row
	return h.key.Name != nil && !r.has(partial) && (r.has(anyType) || h.mode == replica.Write)
}

// sharesCollection reports whether the collection of a command may stay open for the next one.
func (r *row) sharesCollection(next *row) bool {
	return r.any(anyBatchable) && next.any(anyBatchable) && next.has(typed) && r.has(readonly) == next.has(readonly)
}

// isScript reports whether a command on keys runs a script.
func (r *row) isScript() bool { return r.has(noMandatoryKeys) }

// mayBeInSeries reports whether a row gets the flag inSeries.
func (r *row) mayBeInSeries() bool {
	switch {
	case !r.onValues() || r.after != nil || r.target != nil:
		return false
	case r.isScript():
		return true
	case r.spec == nil || r.spec.Patterns || r.has(blocking) && r.group != "stream":
		return false
	}
	return r.any(write|anyType) || r.has(readonly) && r.oneKey()
}
