package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

const (
	// roundPause is the pause between two rounds of anti-entropy.
	roundPause = time.Second
	// secondLook is the pause between the two comparisons of a round. Writes that were under way at the first
	// one have ended by then.
	secondLook = 200 * time.Millisecond
)

// entropyLoop compares this node's slots with the other reachable owners, one after the other.
func (r *Repair) entropyLoop() {
	var last ring.ID
	for task.Pause(r.ctx, r.o.Tasks, roundPause) == nil {
		ids := r.reachableOwners()
		if len(ids) == 0 {
			continue
		}
		next := slices.IndexFunc(ids, func(id ring.ID) bool { return id.Compare(last) > 0 })
		last = ids[max(next, 0)]
		if err := r.round(r.ctx, last, nil); err != nil && r.ctx.Err() == nil {
			r.o.Log.Debug("a round of anti-entropy failed", "member", last.Short(), "err", err)
		}
	}
}

// reachableOwners returns the reachable members that share slots with this node, in the order of their IDs.
func (r *Repair) reachableOwners() (ids []ring.ID) {
	if l := r.layout.Load(); l != nil {
		for _, id := range l.others {
			if len(l.shared[id]) > 0 && r.reachable(id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// round makes the slots equal with a member that differ in two comparisons, because writes under way make slots
// differ for a moment. It looks at some slots, or at all that are shared with the member if only is nil.
func (r *Repair) round(ctx context.Context, id ring.ID, only *replica.SlotSet) error {
	began := r.now()
	shared := r.layout.Load().shared[id]
	if only != nil {
		shared = slices.DeleteFunc(slices.Clone(shared), func(slot uint16) bool { return !only.Has(slot) })
	}
	x := r.exchangeWith(ctx, id)
	x.limit = r.entropyLimit
	apart, err := x.differing(shared)
	if err == nil && len(apart) > 0 {
		err = task.Pause(ctx, r.o.Tasks, secondLook)
		if err == nil {
			apart, err = x.differing(apart)
		}
	}
	if err != nil {
		return err
	}
	r.differences.Add(int64(len(apart)))
	for _, slot := range apart {
		if _, err := x.slot(ctx, slot); err != nil {
			return err
		}
	}
	if only == nil {
		r.rounds.Add(1)
		r.lastRound.Store(int64(r.now() - began))
	}
	return nil
}

// untilClose returns a context that ends with ctx, end or Close. (context.AfterFunc would start a goroutine that is
// no task.)
func (r *Repair) untilClose(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		cancel()
	}
	r.requested[ctx] = cancel
	return ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.requested, ctx)
		cancel()
	}
}

// Now runs a round of anti-entropy with all reachable owners at the same time, and waits for its end. If slots are
// given, it looks only at these, which this node must own.
func (r *Repair) Now(ctx context.Context, slots ...uint16) error {
	ctx, end := r.untilClose(ctx)
	defer end()
	var only *replica.SlotSet
	if l := r.layout.Load(); len(slots) > 0 {
		only = new(replica.SlotSet)
		for _, slot := range slots {
			if l == nil || !l.owns.Has(slot) {
				return fmt.Errorf("this node does not own slot %d", slot)
			}
			only.Add(slot)
		}
	}
	ids := r.reachableOwners()
	all := make([]error, len(ids))
	var g task.Group
	for i, id := range ids {
		g.Go(r.o.Tasks, func() {
			if err := r.round(ctx, id, only); err != nil {
				all[i] = fmt.Errorf("repair with %s: %w", id.Short(), err)
			}
		})
	}
	g.Wait()
	return errors.Join(all...)
}
