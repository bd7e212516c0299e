package replica

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// The meta of an entry is little-endian:
//
//	0  what the record shows, 8 bytes:
//	     0   a value without an expiry
//	     E   a value that expires at E, Unix ms
//	     -1  nothing, ever again: a tombstone, or all of its values were cut
//	     -F  nothing, F > 1: the winner has expired. F is the earliest expiry of the
//	         values that still have their bytes, which are cut at F + cutAfter, or the
//	         greatest possible number if none of them expires. If no value has bytes,
//	         the record has a dot from the future time F, and is dead after that time.
//	8  the hash of the record's vector, 8 bytes; 0 if it was not computed: see Records.Hash.
//	   Numbers below hashes are not hashes: they are the type of a value that a standalone
//	   node has written, 0 for a string.
//
// If there is a hash, two more bits of the first number describe the record, each by differing from
// bit 63. Bit 62 says that the record has several values whose bytes were not cut (siblings). Bit
// 61 says that it is long: see Options.MostSpent. Times are then below 2^61-1; later ones are
// stored as 2^61-2. (Before bit 61 was used, the limits were ±2^62. Such metas are read as not
// long.)
const (
	noExpiry = 0
	nothing  = -1

	// cutAfter is the number of milliseconds after its expiry when a value loses its bytes in a
	// replicated store. No node's clock is so far behind that it could still show the value.
	cutAfter = 60_000
)

const (
	siblingsBit = 1 << 62
	longBit     = 1 << 61
)

func metaOf(shown int64, hash uint64) (m engine.Meta) {
	setMeta(&m, shown, hash)
	return m
}

// setMeta is metaOf without a copy. The processor stalls if it copies 16 bytes that it has just written in halves. That
// is also why the functions here take pointers.
func setMeta(m *engine.Meta, shown int64, hash uint64) {
	if hash >= hashes {
		shown = min(max(shown, 1-longBit), longBit-2)
	}
	binary.LittleEndian.PutUint64(m[:], uint64(shown))
	binary.LittleEndian.PutUint64(m[8:], hash)
}

// metaBy returns the meta of a record at now.
func (s *Store) metaBy(w *record.Versioned, now int64) engine.Meta {
	m := metaOf(shownBy(w, now), w.Vector.Hash())
	n := 0
	for i := range w.Values {
		n += int(one(!w.Values[i].Cut))
	}
	if n > 1 && hashOf(&m) != 0 {
		m[7] ^= siblingsBit >> 56
	}
	if len(w.Vector) > s.mostSpent && w.Spent() > s.mostSpent {
		m[7] ^= longBit >> 56
	}
	return m
}

// decodeMeta returns what the meta of an entry says besides the hash.
func decodeMeta(m *engine.Meta) (shown int64, siblings, long bool) {
	shown = int64(binary.LittleEndian.Uint64(m[:]))
	if hashOf(m) == 0 {
		return shown, false, false
	}
	siblings = shown^shown<<1 < 0
	if siblings {
		shown ^= siblingsBit
	}
	long = shown^shown<<2 < 0 && shown != -siblingsBit && shown != siblingsBit-1
	if long {
		shown ^= longBit
	}
	return shown, siblings, long
}

func shownOf(m *engine.Meta) int64 {
	shown, _, _ := decodeMeta(m)
	return shown
}

// toReap reports whether reaping should process an entry.
func toReap(m *engine.Meta) bool {
	shown, _, long := decodeMeta(m)
	return (shown == nothing || long) && hashOf(m) != 0
}

// hashes is the lowest number that is a hash.
const hashes = 256

func hashOf(m *engine.Meta) uint64 {
	if h := binary.LittleEndian.Uint64(m[8:]); h >= hashes {
		return h
	}
	return 0
}

// typeOf returns the type of an entry's value. Replicated records contain strings.
func typeOf(m *engine.Meta) record.Type {
	if hashOf(m) != 0 {
		return record.String
	}
	return record.Type(m[8] &^ pagesFlag)
}

// absentAt reports whether an entry reads as absent at now.
func absentAt(shown, now int64) bool { return shown < 0 || shown != noExpiry && shown <= now }

// shownBy returns the first number of a record's meta at now.
func shownBy(w *record.Versioned, now int64) int64 {
	if v := w.Winner(now); v != nil {
		return v.ExpireAt
	}
	next, left := int64(math.MaxInt64), false
	for i := range w.Values {
		v := &w.Values[i]
		left = left || !v.Cut
		if !v.Cut && v.ExpireAt != 0 {
			next = min(next, v.ExpireAt)
		}
	}
	if left && w.Values[0].IsCover() {
		next = 0 // what it hides is cut at once
	}
	if left {
		return -max(next, 2)
	}
	// If a dot is too far ahead (record.MaxAhead), the next dots of its process are lower. So until
	// its time has come the record must not be removed. Otherwise a later write would count as
	// overwritten on nodes that still have the record.
	if ahead := w.Vector.Max().Milli(); ahead > now+record.MaxAhead {
		return -ahead
	}
	return nothing
}

// dueAt returns the time at which the sweep must process an entry, or never. A store that is not
// replicated cuts nothing.
func (s *Store) dueAt(shown int64) int64 {
	switch {
	case shown > 0:
		return shown
	case shown == noExpiry || shown == nothing || !s.replicated:
		return never
	}
	return min(-shown, never-cutAfter) + cutAfter
}

// dueOf is dueAt for an entry. An entry written by a standalone node has no hash and is not part of
// the digest. So the sweep must process it at once, to add the hash.
func (s *Store) dueOf(m *engine.Meta) int64 {
	if s.replicated && hashOf(m) == 0 {
		return 0
	}
	return s.dueAt(shownOf(m))
}

// entryState is the part of an entry's meta that the counters depend on. The zero entryState stands
// for a missing entry.
type entryState struct {
	shown        int64
	contribution uint64 // contribution to the digest of its slot
	siblings     bool
	long         bool
	visible      bool // it counts as a key
}

// stateOf returns the state of key k's entry. The digest depends only on metas, so that it can be
// computed again without values. A record without a hash does not count in the digest until the
// sweep has written it again.
func (s *Store) stateOf(k *engine.Key, m *engine.Meta) (f entryState) {
	s.setState(&f, k, m)
	return f
}

// setState is stateOf without a copy.
func (s *Store) setState(f *entryState, k *engine.Key, m *engine.Meta) {
	f.shown, f.siblings, f.long = decodeMeta(m)
	f.contribution, f.visible = 0, f.shown >= 0
	if s.replicated {
		f.contribution = contributionOf(k, hashOf(m))
	}
}

// contributionOf returns the contribution of a record to the digest of its slot.
func contributionOf(k *engine.Key, hash uint64) uint64 {
	if hash == 0 {
		return 0
	}
	return max(mix(mix(hash)+bits.RotateLeft64(k.Hash, 32)), 1)
}

// mix is the last step of murmur3's 64-bit hash. Each bit of x changes each bit of the result with
// a probability of one half.
func mix(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// entryChanged updates the counters after a change of a key's entry. Entries of other spaces than
// those of the databases do not count.
func (s *Store) entryChanged(k *engine.Key, from, to entryState) {
	if IsSpread(k.Space) {
		s.spreadChanged(k, from, to)
	}
	if !isKeys(k.Space) || IsSpreadSpace(k.Space) {
		return
	}
	if from.contribution != to.contribution {
		s.use(regionOf(k))
		s.countersOf(k).fold(k.Hash, from.contribution^to.contribution)
	}
	if from.shown != to.shown {
		s.updateCounters(regionOf(k), from.shown, to.shown)
		if n := one(to.shown < 0) - one(from.shown < 0); n != 0 {
			s.deadNames.Add(n * int64(len(k.Name)))
		}
	}
	if from.shown != to.shown || from.visible != to.visible {
		s.census.changed(regionOf(k), one(to.visible)-one(from.visible))
	}
	if from.siblings != to.siblings {
		s.siblings.Add(one(to.siblings) - one(from.siblings))
	}
	if from.long != to.long {
		s.countersOf(k).long.Add(one(to.long) - one(from.long))
	}
}

// updateCounters updates the counters other than the digest.
func (s *Store) updateCounters(r region, from, to int64) {
	x := &s.slots[r]
	if n := one(to > 0) - one(from > 0); n != 0 {
		s.expiring.Add(n)
		x.expiring.Add(n)
	}
	if n := one(to < 0) - one(from < 0); n != 0 {
		s.dead.Add(n)
		x.dead.Add(n)
	}
	if sum := max(to, 0) - max(from, 0); sum != 0 {
		x.expirySum.Add(sum)
	}
	if due := s.dueAt(to); due != never {
		s.dueBy(r, due)
	}
}

func one(yes bool) int64 {
	if yes {
		return 1
	}
	return 0
}
