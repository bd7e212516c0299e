package replica

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// This file keeps names of version 0.1.0 working.

// Blind is the mode of a write that needs no old value.
//
// Deprecated: Use [MetaOnly].
const Blind = MetaOnly

// Gate rejects writes that were routed by an older ring.
//
// Deprecated: Use [RingGate].
type Gate = RingGate

// Gate returns the gate of this store.
//
// Deprecated: Use [Store.RingGate].
func (s *Store) Gate() *Gate { return s.RingGate() }

// StartPage lists about most records of a slot from a hash on, and calls done with them.
//
// Deprecated: Use [Store.StartRange] with an end of 0.
func (s *Store) StartPage(slot uint16, from uint64, most int, done func([]Listed, uint64, bool, error)) {
	s.StartRange(slot, from, 0, most, done)
}

// Page is StartPage for callers that may wait for a disk.
//
// Deprecated: Use [Store.StartRange] with an end of 0.
func (s *Store) Page(slot uint16, from uint64, most int) (page []Listed, next uint64, more bool, err error) {
	done := make(chan error, 1)
	s.StartRange(slot, from, 0, most, func(p []Listed, n uint64, m bool, err error) {
		page, next, more = p, n, m
		done <- err
	})
	err = <-done
	return page, next, more, err
}

// At returns key i.
//
// Deprecated: Use KeyAt.
func (r *Records) At(i int) engine.Key { return r.KeyAt(i) }

// Whole returns key i's record.
//
// Deprecated: Use [Records.Versioned].
func (r *Records) Whole(i int) (*record.Versioned, error) { return r.Versioned(i) }

// First adds the first key of a transaction, and returns its index.
//
// Deprecated: Use Key.
func (t *Txn) First(k engine.Key) int { return t.Key(k) }

// Hash returns the hash of key i's name.
//
// Deprecated: Use HashAt.
func (t *Txn) Hash(i int) uint64 {
	hash, _ := t.HashAt(i)
	return hash
}
