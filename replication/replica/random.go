package replica

import (
	"math/rand/v2"

	"github.com/rldb/rldb/record"
)

// Random returns a random key of some slots. ok is false if there is none. A slot is chosen in
// proportion to its number of keys. Within a slot, the probability of a key is proportional to the
// gap before its hash. See Scan for wait.
func (s *Store) Random(slots *SlotSet, now int64, wait bool) (name []byte, ok bool, err error) {
	take := func(key []byte, _ record.Type) { name, ok = append([]byte(nil), key...), true }
	r, ok := s.randomRegion(slots)
	if !ok {
		return nil, false, nil
	}
	ok = false
	for _, from := range []uint64{rand.Uint64(), 0} {
		v := visitor{now: now, count: 1, hard: true, visit: take}
		if err := s.visitAll(r, from, &v, wait); ok || err != nil {
			return name, ok, err
		}
	}
	// All keys of the slot have expired, or were just removed.
	_, err = s.Scan(slots, 0, 1, now, wait, func(key []byte, kind record.Type) {
		if !ok {
			take(key, kind)
		}
	})
	return name, ok, err
}

// randomRegion chooses a region in proportion to its number of keys. It returns false if there are
// no keys.
func (s *Store) randomRegion(slots *SlotSet) (last region, ok bool) {
	n := rand.Int64N(max(s.KeysIn(slots), 1))
	for r := range s.regions(slots, 0) {
		here := s.shownIn(r)
		if here > 0 {
			last, ok = r, true // keys may have been removed since they were counted
		}
		n -= here
		if n < 0 {
			break
		}
	}
	return last, ok
}
