package replica

import "github.com/rldb/rldb/engine"

// Clear removes all keys of some slots or of a database, and returns the position that must be durable before the
// result is reported. Keys that are written meanwhile may remain. If it would have to wait for a
// disk and wait is not set, it returns ErrWait, but it may have removed some keys before.
func (s *Store) Clear(slots *SlotSet, wait bool) (engine.Position, error) {
	if !s.swapping.TryRLock() {
		if !wait {
			return 0, ErrWait
		}
		s.swapping.RLock()
	}
	defer s.swapping.RUnlock()
	c := clearer{store: s, wait: wait}
	for r := range s.regions(slots, 0) {
		if s.entries(r) == 0 {
			continue
		}
		if err := s.pages(r, &c.pager, &c, wait, c.remove); err != nil {
			return c.pos, err
		}
	}
	return c.pos, nil
}

// clearer removes keys one page at a time, so that the counters stay correct during concurrent
// writes. It is also the step that deletes them.
type clearer struct {
	store *Store
	wait  bool
	keyPage
	txn Txn
	pos engine.Position
}

// remove deletes the keys of a page in one transaction.
func (c *clearer) remove() error {
	s := c.store
	c.txn.resetRemoval(s, s.clock.Milli(), c)
	c.txn.Origin = unreported
	for _, k := range c.keys {
		c.txn.Key(k)
	}
	c.keys = c.keys[:0]
	if c.txn.Len() == 0 {
		return nil
	}
	if c.wait {
		s.Do(&c.txn)
	} else if !s.Try(&c.txn) {
		return ErrWait
	}
	c.pos = max(c.pos, c.txn.Pos())
	s.Changed(int64(c.txn.Changes()))
	return c.txn.Err()
}

// Decide implements Step.
func (c *clearer) Decide(t *Txn) {
	for i := range t.Len() {
		t.Delete(i)
	}
}

// Done implements Step.
func (c *clearer) Done(*Txn) {}
