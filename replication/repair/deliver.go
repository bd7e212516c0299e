package repair

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// deliverPause is the pause between two rounds of delivery.
const deliverPause = 200 * time.Millisecond

// deliverLoop sends hints to their owners.
func (r *Repair) deliverLoop() {
	for r.deliver.Wait(r.ctx, deliverPause); r.ctx.Err() == nil; r.deliver.Wait(r.ctx, deliverPause) {
		r.deliverHints()
	}
}

func (r *Repair) deliverHints() {
	l := r.layout.Load()
	if l == nil || !l.member {
		return
	}
	reachable := map[ring.ID]bool{}
	for _, id := range l.others {
		reachable[id] = r.reachable(id)
	}
	r.hintsMu.Lock()
	number := r.hints.number()
	r.hintsMu.Unlock()
	all := r.heldFor(l, ring.ID{})
	r.hintsMu.Lock()
	plans := r.hints.plans(r.now(), number, all, reachable)
	r.hintsMu.Unlock()
	r.skipEqual(plans)
	// The result of each plan is recorded in hints.
	_ = task.Each(r.ctx, r.o.Tasks, workers, plans, func(ctx context.Context, p plan) error {
		newShipment(r, ctx, l, &p).run()
		return nil
	})
	r.logDelivered()
}

// skipEqual asks the recipients for their digests, because those with the same digest need nothing.
func (r *Repair) skipEqual(plans []plan) {
	slots, own := map[ring.ID][]uint16{}, map[ring.ID][]uint64{}
	for i := range plans { // in the order of their slots
		for _, to := range plans[i].to {
			slots[to.id], own[to.id] = append(slots[to.id], plans[i].slot), append(own[to.id], plans[i].digest)
		}
	}
	ids := slices.SortedFunc(maps.Keys(slots), ring.ID.Compare)
	theirs := make([][]uint64, len(ids))
	var g task.Group
	for i, id := range ids {
		g.Go(r.o.Tasks, func() {
			// If it fails, the first write will fail too.
			theirs[i], _ = r.exchangeWith(r.ctx, id).digestsUnlike(slots[id], own[id])
		})
	}
	g.Wait()
	for i := range plans {
		plans[i].skipEqual(func(id ring.ID) uint64 {
			n, _ := slices.BinarySearchFunc(ids, id, ring.ID.Compare)
			at, _ := slices.BinarySearch(slots[id], plans[i].slot)
			if theirs[n] == nil {
				return 0
			}
			return theirs[n][at]
		})
	}
}

// deliverAllTo sends a member all its hints again, because it is back and may have lost its data.
func (r *Repair) deliverAllTo(id ring.ID) {
	l := r.layout.Load()
	if l == nil {
		return
	}
	r.hintsMu.Lock()
	r.hints.returned(r.now(), id, l.homes)
	r.hintsMu.Unlock()
	r.deliver.Set()
}

// logDelivered logs which members have received all their hints since they returned.
func (r *Repair) logDelivered() {
	r.hintsMu.Lock()
	ids := slices.SortedFunc(maps.Keys(r.hints.returning), ring.ID.Compare)
	r.hintsMu.Unlock()
	for _, id := range ids {
		all := r.heldFor(r.layout.Load(), id)
		r.hintsMu.Lock()
		d := r.hints.returning[id]
		lacks := slices.ContainsFunc(all, func(x held) bool { return r.hints.lacks(id, x) })
		if !lacks {
			delete(r.hints.returning, id)
		}
		r.hintsMu.Unlock()
		if !lacks && d != nil && d.records > 0 {
			r.o.Log.Info("a member has received everything that this node kept for it", "member", id.Short(),
				"records", d.records, "bytes", d.bytes, "took", (r.now() - d.since).Round(time.Millisecond))
		}
	}
}

// heldFor returns the slots that this node holds but does not own. If an owner is given, it returns only its slots.
func (r *Repair) heldFor(l *layout, owner ring.ID) (all []held) {
	if l == nil || !l.member {
		return nil
	}
	for _, slot := range r.o.Store.Used(l.foreign) {
		digest := r.o.Store.Digest(slot)
		if digest == 0 {
			continue
		}
		if owners := l.homes(slot); owner.IsZero() || slices.Contains(owners, owner) {
			all = append(all, held{slot, digest, owners})
		}
	}
	return all
}
