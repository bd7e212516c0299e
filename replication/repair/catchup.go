package repair

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

const (
	// failLogPause is the pause between two lines of the log about attempts that fail.
	failLogPause = 10 * time.Second
	// workers is the number of slots that are made equal, or delivered, at the same time.
	workers = 4
)

// visit makes slots equal with a member. It returns true if some records could not be fetched.
type visit func() (missing bool, err error)

// visitAll visits members, one after the other, whenever wake is set and at each tick. next returns the next
// one, or a nil visit if there is none. A member whose visit failed is visited again at the next tick, and one
// with records that could not be fetched after missingPause.
func (r *Repair) visitAll(wake task.Signal, failed string, next func(skip func(ring.ID) bool) (ring.ID, visit)) {
	logged := never
	pauses := map[ring.ID]time.Duration{} // ends of the pauses
	for wake.Wait(r.ctx, r.tick()); r.ctx.Err() == nil; wake.Wait(r.ctx, r.tick()) {
		visited := map[ring.ID]bool{}
		skip := func(id ring.ID) bool { return visited[id] || r.now() < pauses[id] }
		for id, visit := next(skip); visit != nil && r.ctx.Err() == nil; id, visit = next(skip) {
			visited[id] = true
			missing, err := visit()
			if missing {
				pauses[id] = r.now() + missingPause
			}
			expected := err == nil || r.ctx.Err() != nil || errors.Is(err, coordinator.ErrNewRing)
			if !expected && r.now()-logged > failLogPause {
				logged = r.now()
				r.o.Log.Warn(failed, "member", id.Short(), "err", err)
			}
		}
	}
}

// catchUpLoop makes the shared slots equal with the members that freshness names.
func (r *Repair) catchUpLoop() {
	next := func(skip func(ring.ID) bool) (ring.ID, visit) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, id := range r.freshness.missing() {
			if !skip(id) {
				return id, func() (bool, error) { return r.catchUpWith(id) }
			}
		}
		return ring.ID{}, nil
	}
	r.visitAll(r.catchUp, "catching up with a member failed; will retry", next)
}

func (r *Repair) catchUpWith(id ring.ID) (missing bool, err error) {
	r.mu.Lock()
	l := r.freshness.layout
	number, current := r.freshness.beginExchange(id)
	r.mu.Unlock()
	n, err := r.exchange(r.exchangeWith(r.ctx, id), l.shared[id])
	if err == nil && len(l.next[id]) > 0 {
		// The member is about to become an owner of these slots, and will keep its hints there as its own.
		x, more := r.exchangeWith(r.ctx, id), 0
		x.pullOnly = true
		more, err = r.exchange(x, l.next[id])
		n += more
	}
	if err != nil {
		return false, err
	}
	r.mu.Lock()
	r.freshness.endExchange(id, number, current, n)
	r.mu.Unlock()
	r.update()
	return n > 0 && r.Lost(), nil
}

// exchange makes slots equal with a member. It returns how many of its records could not be fetched.
func (r *Repair) exchange(x *exchange, slots []uint16) (missing int, err error) {
	apart, err := x.differing(slots)
	if err != nil {
		return 0, err
	}
	r.differences.Add(int64(len(apart)))
	var all atomic.Int64
	err = task.Each(x.ctx, r.o.Tasks, workers, apart, func(ctx context.Context, slot uint16) error {
		n, err := x.slot(ctx, slot)
		all.Add(int64(n))
		return err
	})
	return int(all.Load()), err
}
