package replica

import (
	"math/rand/v2"
	"sort"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
)

// Sampler finds random keys of all databases, for eviction. It chooses a region in proportion to its keys, and
// takes those that follow a random hash. One goroutine at a time may use it.
type Sampler struct {
	store  *Store
	logged *Sampler // of the store's logged keys; may be nil

	// ends[r] is the number of keys in the regions up to r. It is counted again when it may be outdated.
	ends      []int64
	spread    []region // those whose numbers follow in ends
	volatile  bool     // only keys with an expiry count
	countedAt int64    // Unix ms
	draws     int64    // left until it is counted again

	scan    engine.Scan
	now     int64
	below   uint64 // hashes from here on were visited before
	missing int    // keys that the sample lacks
	passed  int    // entries that did not count
	visit   Sampled
}

// Sampled is called with a locked key, whose name is valid until it returns. It reports whether the key counts.
// In a replicated store the key may have expired, and still have its bytes: see cutAfter.
type Sampled func(k engine.Key, use eviction.Use, expireAt int64) bool

const (
	// countEvery is the time in ms after which the keys of the regions are counted again.
	countEvery = 1000
	// mostPassed bounds the entries of a sample that do not count, and so the time for which a slot is locked.
	mostPassed = 4096
	// mostEmpty is the number of draws without a key after which a sample ends.
	mostEmpty = 16
)

// NewSampler returns a sampler of a store that keeps the use of keys.
func (s *Store) NewSampler() *Sampler {
	x := &Sampler{store: s}
	if s.Logged() != nil {
		x.logged = s.Logged().store.NewSampler()
	}
	return x
}

// Sample calls visit for about n keys, or only for those with an expiry if volatile is true. It may find none
// although there are some. It returns false if there are none.
func (x *Sampler) Sample(n int, volatile bool, now int64, visit Sampled) bool {
	if x.store.sealed.Load() {
		return false
	}
	plain, logged := x.total(volatile, now, x.logged), int64(0)
	if x.logged != nil {
		logged = x.logged.total(volatile, now, x)
	}
	switch {
	case plain+logged == 0:
		return false
	case logged > 0 && rand.Int64N(plain+logged) < logged:
		x.logged.sample(n, logged, now, visit)
	default:
		x.sample(n, plain, now, visit)
	}
	return true
}

// total returns about how many keys there are to choose from.
func (x *Sampler) total(volatile bool, now int64, other *Sampler) int64 {
	s := x.store
	if volatile && s.expiring.Load() == 0 && !s.replicated {
		return 0
	}
	// While only the other sampler has keys, looking for the first one here costs too much to do it for each sample.
	waits := x.ends != nil && x.ends[len(x.ends)-1] == 0 && other != nil && other.draws > 0 && now == x.countedAt
	if x.draws <= 0 && !waits || volatile != x.volatile || now-x.countedAt > countEvery {
		x.count(volatile, now)
	}
	return x.ends[len(x.ends)-1]
}

func (x *Sampler) sample(n int, total, now int64, visit Sampled) {
	x.now = now
	x.missing = n
	x.passed = 0
	x.visit = visit
	for empty := 0; x.missing > 0 && x.passed < mostPassed; x.draws-- {
		at, before := rand.Int64N(total), x.missing
		r := region(sort.Search(len(x.ends), func(r int) bool { return x.ends[r] > at }))
		if r >= regions {
			r = x.spread[r-regions]
		}
		x.draw(r)
		empty += int(one(x.missing == before))
		if empty == mostEmpty {
			x.draws = 0
			break
		}
	}
}

func (x *Sampler) count(volatile bool, now int64) {
	if x.ends == nil {
		x.ends = make([]int64, regions)
	}
	total := int64(0)
	for r := range region(regions) {
		if volatile {
			total += max(x.store.slots[r].expiring.Load(), 0)
		} else {
			total += max(x.store.keysIn(r), 0)
		}
		if x.store.replicated && x.store.slots[r].due.Load() != never { // they may have expired values
			total += max(x.store.slots[r].dead.Load(), 0)
		}
		x.ends[r] = total
	}
	x.ends, x.spread = x.ends[:regions], x.spread[:0]
	for r, c := range x.store.usedSpreadRegions() {
		if volatile {
			c.keys = max(c.expiring, 0)
		}
		total += c.keys
		x.ends, x.spread = append(x.ends, total), append(x.spread, r)
	}
	x.volatile, x.countedAt, x.draws = volatile, now, (total+3)/4
}

// draw visits the keys of a region from a random hash on, and then from its start.
func (x *Sampler) draw(r region) {
	from := rand.Uint64()
	x.scan, x.below = x.store.scanOf(r, from, x), ^uint64(0)
	if x.store.eng.TryScan(&x.scan) && x.missing > 0 {
		x.scan, x.below = x.store.scanOf(r, 0, x), from
		x.store.eng.TryScan(&x.scan)
	}
}

// Visit implements engine.Visitor.
func (x *Sampler) Visit(k engine.Key, e engine.Entry) bool {
	if k.Hash >= x.below {
		return false
	}
	s, shown := x.store, shownOf(&e.Meta)
	counts := !absentAt(shown, x.now)
	if expired := max(shown, -shown); !counts && s.replicated && shown != nothing && expired <= x.now {
		counts, shown = true, expired
	}
	if counts && (shown != noExpiry || !x.volatile) && x.visit(s.ordered().shown(k), s.known(e.Use), shown) {
		x.missing--
	} else {
		x.passed++
	}
	return x.missing > 0 && x.passed < mostPassed
}
