package replica

import (
	"fmt"
	"time"

	"github.com/rldb/rldb/engine"
)

// CheckDigests compares the stored digests of a slot with those of its entries. done is false if it
// cannot decide, because the slot has changed meanwhile or not all of it can be read. A write that
// the engine is just rejecting looks like a difference, so only a lasting difference is an error.
// It may wait for a disk.
func (s *Store) CheckDigests(slot uint16) (done bool, err error) {
	x := &s.slots[slot]
	if !s.replicated || s.unread.Load() {
		return false, nil
	}
	gen, damaged := x.changed.Load(), s.damaged.n.Load()
	digest, t := x.digest.Load(), x.tree.Load()
	v := adder{store: s, sums: make([]uint64, 1<<t.bits()), shift: 64 - t.bits()}
	var kept []uint64
	if t != nil && t.ready.Load() {
		for i := range t.sums {
			kept = append(kept, t.sums[i].Load())
		}
	}
	if err := s.pages(region(slot), &v.pager, &v, true, func() error { return nil }); err != nil {
		return false, err
	}
	if x.changed.Load() != gen || s.damaged.n.Load() != damaged || x.tree.Load() != t {
		return false, nil
	}
	var all uint64
	for i, sum := range v.sums {
		all ^= sum
		if kept != nil && kept[i] != sum {
			return true, fmt.Errorf("replica: slot %d: the digest of part %d of %d is %x, its entries make %x",
				slot, i, len(kept), kept[i], sum)
		}
	}
	if all != digest {
		return true, fmt.Errorf("replica: slot %d: the digest is %x, its entries make %x", slot, digest, all)
	}
	return true, nil
}

// adder computes the digests of a slot, one page at a time.
type adder struct {
	pager
	store *Store
	sums  []uint64
	shift uint8
}

func (v *adder) Visit(k engine.Key, e engine.Entry) bool {
	if v.full(&k, v.seen >= treePage) {
		return false
	}
	v.sums[k.Hash>>v.shift] ^= v.store.counts(&k, e.Meta)
	return true
}

// verifier checks one slot after another in the background, if the program was built for it
// (digest_verify_on.go).
type verifier struct {
	store *Store
	slot  uint16
	bad   int // consecutive checks that found wrong digests in the slot
}

const (
	verifyWork  = 5 * time.Millisecond
	verifyLooks = 5
)

// round works until the given time. It panics if the digests stay wrong, because it is meant for
// tests.
func (v *verifier) round(until time.Time) {
	for range engine.Slots {
		if time.Now().After(until) {
			return
		}
		done, err := v.store.CheckDigests(v.slot)
		if done && err != nil {
			v.bad++
			if v.bad >= verifyLooks {
				panic(err)
			}
			return // check again at the next tick
		}
		v.bad, v.slot = 0, (v.slot+1)%engine.Slots
	}
}
