package repair

import (
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// CurrentMembers returns the other members that have just said that they are current.
func (r *Repair) CurrentMembers() (ids []ring.ID) {
	now := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, m := range r.freshness.members {
		if m.unbroken && m.current && now < m.answered+2*r.freshness.lease {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, ring.ID.Compare)
	return ids
}

// CatchingUp reports whether this node may lack plain records.
func (r *Repair) CatchingUp() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.freshness.behind || r.o.Store.Sealed()
}

// WasAway reports whether the cluster has gone on without this node since WasAway last returned true. A node that was
// paused has no other way to notice that.
func (r *Repair) WasAway() bool {
	now := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.freshness.wasAway(now)
}

// awayWindow is the time within which the reports of several members count as one absence.
const awayWindow = 2 * time.Second

// wasAway reports whether half of the members have considered this node down, or all that it reaches. Fewer cannot have
// gone on without it.
func (f *freshness) wasAway(now time.Duration) bool {
	reachable, missed := 0, 0
	for _, m := range f.members {
		if m.reachable {
			reachable++
		}
		if m.missedMe && now-m.missedAt < awayWindow {
			missed++
		}
	}
	if missed == 0 || missed < min(len(f.members)/2+1, reachable) {
		return false
	}
	for _, m := range f.members {
		m.missedMe = false
	}
	return true
}
