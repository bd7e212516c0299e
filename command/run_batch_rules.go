package command

import (
	"time"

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
func (w *worker) unobserved() bool {
	s := w.srv
	return s.waits.awaited.Load() == 0 && !s.monitors.any() && s.pause.kind.Load() == int32(pauseNothing) &&
		s.Settings().Events == ""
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
