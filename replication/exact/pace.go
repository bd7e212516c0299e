package exact

import "slices"

// A copy obeys the limit of repair, or that of rebalancing if the follower gains the slot. Only what the comparison
// costs and finds is counted. The entries that clients change meanwhile are not, because a follower that is up to date
// gets those too, and the copy of a busy slot would never end otherwise.

// pace waits until n of the bytes that the copy owes may be sent.
func (c *copying) pace(n int) error {
	n = min(n, c.owed)
	if n == 0 {
		return nil
	}
	c.owed -= n
	log := c.f.l.s.l
	limit := log.o.RepairLimit
	if c.f.gains() {
		limit = log.o.RebalanceLimit
	}
	return limit.TakeUnless(log.ctx, n, c.urgent)
}

// gains reports whether the follower owns the slot only in the ring that a change leads to.
func (f *follower) gains() bool { return !slices.Contains(f.l.owners.First, f.id) }

// urgent reports whether the copy must not wait for the limit: its term has ended, or the slot lacks a majority that
// is up to date. A change of the members often lacks one in the new ring, which is urgent only if a command waits.
func (c *copying) urgent() bool {
	l, s := c.f.l, c.f.l.s
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case l.ended:
		return true
	case l.enough(func(f *follower) bool { return f.streams && f.up() }):
		return false
	case !c.f.gains():
		return true
	}
	return hasCommand(&s.own) || hasCommand(&s.sent) || hasCommand(&s.urgent) || hasCommand(&l.pending)
}

// hasCommand reports whether a queue has a job that does more than wait for the followers.
func hasCommand(q *queue) bool {
	for j := q.head; j != nil; j = j.next {
		if j.op != opCatchUp {
			return true
		}
	}
	return false
}
