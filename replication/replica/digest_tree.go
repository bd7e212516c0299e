package replica

import (
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// The records of a slot form a tree. A slot has Fan parts, which differ in the first bits of the
// hash, each of these has Fan parts, and so on. The digest of a part is the XOR of its records'
// contributions, so it is also the XOR of the digests of its own parts. So the stored digests of
// small parts give those of larger ones, and two nodes can compare digests even if they store
// different levels.
const (
	// Fan is the number of parts of a part.
	Fan     = 1 << fanBits
	fanBits = 4
	// MostBits is the number of hash bits that identify the smallest part.
	MostBits = 64

	// partKeys is the approximate maximum of records in a stored part. A slot with fewer records
	// stores only its own digest. So the stored digests take 8 bytes for at least 64 records,
	// except in slots that have shrunk.
	partKeys = 1024
	// mostKept bounds the number of bits that identify a stored part. It allows 512 KiB for each
	// slot.
	mostKept = 16
)

// Part is a part of a slot: the records whose hashes have the same first bits.
type Part struct {
	From uint64 // the smallest hash that can be in it
	Bits uint8  // number of common bits; a multiple of 4
}

// Valid reports whether the part can exist.
func (p Part) Valid() bool {
	return p.Bits <= MostBits && p.Bits%fanBits == 0 && p.From&^(^uint64(0)<<(64-p.Bits)) == 0
}

// Child returns part i of p. p.Bits must be below MostBits.
func (p Part) Child(i int) Part {
	return Part{p.From | uint64(i)<<(64-fanBits-p.Bits), p.Bits + fanBits}
}

// Next returns the smallest hash after the part, or 0 if the part is the last one of the slot.
func (p Part) Next() uint64 {
	if p.Bits == 0 {
		return 0
	}
	return p.From + 1<<(64-p.Bits)
}

// ends reports whether a hash is after the part.
func (p Part) ends(hash uint64) bool {
	next := p.Next()
	return next != 0 && hash >= next
}

// tree stores the digests of a slot's parts. Each write updates them.
//
// It is filled while the slot is in use, page by page in the order of the slot. A write counts in
// the tree only if its key is in the range that was already filled. upTo is the end of this range.
// It changes only while the slot is locked against writes, as it is for the visitor of a scan.
type tree struct {
	shift uint8         // a hash, shifted right by this, is the number of its part
	ready atomic.Bool   // the tree is complete
	upTo  atomic.Uint64 // records count whose hash, halved, is below this
	sums  []atomic.Uint64
}

const allCounted = 1 << 63

func newTree(bits uint8) *tree { return &tree{shift: 64 - bits, sums: make([]atomic.Uint64, 1<<bits)} }

// full marks the tree as complete.
func (t *tree) full() {
	t.upTo.Store(allCounted)
	t.ready.Store(true)
}

// bits returns the number of bits that identify a part of the tree, or 0 if there is no tree.
func (t *tree) bits() uint8 {
	if t == nil {
		return 0
	}
	return 64 - t.shift
}

// fold changes the digest of the part that contains a hash.
func (t *tree) fold(hash, d uint64) {
	if hash>>1 < t.upTo.Load() {
		xor(&t.sums[hash>>t.shift], d)
	}
}

// below computes the digests of p's parts. It returns false if these are smaller than the stored
// ones.
func (t *tree) below(p Part, sums *[Fan]uint64) bool {
	if t == nil || !t.ready.Load() || t.bits() < p.Bits+fanBits {
		return false
	}
	each := 1 << (t.bits() - p.Bits - fanBits)
	kept := t.sums[p.From>>t.shift:]
	for i := range sums {
		for j := range kept[i*each : (i+1)*each] {
			sums[i] ^= kept[i*each+j].Load()
		}
	}
	return true
}

func xor(at *atomic.Uint64, d uint64) {
	for {
		old := at.Load()
		if at.CompareAndSwap(old, old^d) {
			return
		}
	}
}

// fold changes the slot's digest. The caller must have locked a key with this hash.
func (x *slot) fold(hash, d uint64) {
	xor(&x.digest, d)
	if t := x.tree.Load(); t != nil {
		t.fold(hash, d)
	}
}

// forget drops the slot's tree, so that it is computed again. This is necessary after a reverted
// change, because the tree may or may not have included the change.
func (x *slot) forget() { x.tree.Store(nil) }

// patch is fold for callers that have not locked the slot against the goroutine that fills the
// tree.
func (x *slot) patch(hash, d uint64) {
	xor(&x.digest, d)
	switch t := x.tree.Load(); {
	case t == nil:
	case t.ready.Load():
		t.fold(hash, d)
	default:
		x.forget()
	}
}

// Below has the digests of a part's own parts.
type Below struct {
	Sums      [Fan]uint64
	Looked    int  // number of records that were read because the digests are not stored
	Versioned bool // false if there are more records than may be read
}

// StartBelow computes the digests of p's parts. p must be valid and have parts. If the digests are
// not stored, it reads up to most records. It calls done once, before it returns or later from any
// goroutine.
func (s *Store) StartBelow(slot uint16, p Part, most int, done func(Below, error)) {
	v := &summer{store: s, part: p, most: most, done: done, below: Below{Versioned: true}}
	switch {
	case s.sealed.Load():
		done(Below{}, ErrSealed)
	case s.slots[slot].tree.Load().below(p, &v.below.Sums):
		done(v.below, nil)
	default:
		v.scan.Slot, v.scan.Visit, v.next = slot, v, p.From
		v.scan.Done = func(*engine.Scan) {
			if !v.endPage() {
				v.run()
			}
		}
		v.run()
	}
}

// summer computes the digests of a part, one page at a time.
type summer struct {
	pager
	store *Store
	part  Part
	most  int
	scan  engine.Scan
	below Below
	done  func(Below, error)
}

// run continues until it has to wait or has finished.
func (v *summer) run() {
	for {
		v.scan.From, v.more, v.seen = v.next, false, 0
		if !v.store.eng.TryScan(&v.scan) {
			v.store.eng.StartScan(&v.scan)
			return
		}
		if v.endPage() {
			return
		}
	}
}

// endPage handles the end of a page. It returns true if the computation has finished.
func (v *summer) endPage() bool {
	switch {
	case v.scan.Err != nil:
		v.done(Below{Looked: v.below.Looked}, v.scan.Err)
	case !v.more:
		v.done(v.below, nil)
	default:
		return false
	}
	return true
}

func (v *summer) Visit(k engine.Key, e engine.Entry) bool {
	if v.part.ends(k.Hash) {
		return false
	}
	if v.below.Looked >= v.most {
		v.below.Versioned = false
		return false
	}
	if v.full(&k, v.seen >= treePage) {
		return false
	}
	v.below.Looked++
	v.below.Sums[k.Hash>>(64-fanBits-v.part.Bits)%Fan] ^= v.store.counts(&k, e.Meta)
	return true
}

// counts returns the contribution of an entry to the digest of its slot.
func (s *Store) counts(k *engine.Key, m engine.Meta) uint64 {
	if s.damaged.has(k) {
		return 0
	}
	return contributionOf(k, hashOf(&m))
}

// GroupDigest returns the digest of some slots. Equal data gives equal digests.
func (s *Store) GroupDigest(slots []uint16) (all uint64) {
	for _, slot := range s.Used(slots) {
		all ^= inGroup(slot, s.Digest(slot))
	}
	return all
}

// GroupDigest computes the digest of some slots from the digests of all slots.
func GroupDigest(slots []uint16, digest []uint64) (all uint64) {
	for _, slot := range slots {
		all ^= inGroup(slot, digest[slot])
	}
	return all
}

// inGroup returns the contribution of a slot to the digest of its group.
func inGroup(slot uint16, digest uint64) uint64 {
	if digest == 0 {
		return 0
	}
	return mix(digest + uint64(slot+1)<<48)
}
