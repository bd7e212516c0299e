package replica

import (
	"cmp"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/record"
)

// Options are the parameters of Open.
type Options struct {
	Engine engine.Engine // the Store becomes its owner
	Clock  *record.Clock
	Time   *clock.Clock // the node's time, on which Clock is based; nil means the wall clock's
	Actor  uint64       // must be new for every start of the process
	Log    *slog.Logger
	Random func() uint64 // source of further actors; nil means the system's

	// Replicated says that the node is a member of a cluster. Such a store is written through
	// Records, maintains digests, and removes no entry by itself, because the information in
	// tombstones and expired values must not get lost. Only tests use Txn with it.
	Replicated bool

	// Volatile says that the engine's entries end with the process.
	Volatile bool

	// Manual says that the Store has no goroutine, and removes expired keys only when Sweep is
	// called. The simulation uses it.
	Manual bool

	// MostSpent is the number of spent entries (record.Versioned.Spent) that the vector of a record
	// may have. A record with more is long, and reaping shortens it. 0 means mostSpent.
	MostSpent int

	partKeys int64 // for tests; 0 means the constant partKeys
}

// mostSpent entries take 128 bytes. Usually fewer processes write a key between two quiet times.
const mostSpent = 8

// Counters are totals since the start, and current values.
type Counters struct {
	Expired int64 // keys that became invisible because they had expired
	Damaged int64 // records that were found damaged and not written again yet

	SweepTime time.Duration // spent on the search for expired keys, and on their removal
	SweepsCut int64         // rounds of the sweep that used up their time

	// Siblings is the current number of keys with several values. An expired value counts until its
	// bytes are cut.
	Siblings int64
}

// Store is this node's copy of the data. Unless it is Manual, it owns one goroutine, which removes
// expired keys. Close ends it.
type Store struct {
	eng   engine.Engine
	cache engine.Cache // the same, or nil
	clock *record.Clock
	time  *clock.Clock
	actor atomic.Uint64
	log   *slog.Logger
	// random is the source of further actors.
	random func() uint64
	slots  [regions]slot
	// terms counts how often this node has begun to lead each slot. It is nil unless the store is that of the logs.
	terms *[engine.Slots]atomic.Uint32
	due   dueTime                       // of all slots
	used  [regions/64 + 1]atomic.Uint64 // see Used
	far   atomic.Pointer[farthest]      // see Mint; nil if it is not needed yet

	volatile bool

	logged atomic.Pointer[Logged] // nil until OpenLogged was called, while the sweep may run already
	gate   RingGate
	status Status

	manual *sweeper // used by Sweep
	grower *grower

	replicated bool
	partKeys   int64 // see bitsFor
	mostSpent  int
	unread     atomic.Bool // load could not read some entries
	damaged    damaged

	expiring  atomic.Int64 // keys with an expiry
	dead      atomic.Int64 // entries without a visible value
	siblings  atomic.Int64 // entries with several values whose bytes were not cut
	deadNames atomic.Int64 // bytes of the names of dead entries
	expired   atomic.Int64
	sweepTime atomic.Int64 // ns
	sweepsCut atomic.Int64
	changes   atomic.Int64
	sweepOff  atomic.Bool
	keeping   atomic.Bool // see KeepExpired
	sealed    atomic.Bool
	advanced  atomic.Bool   // see Advance
	garbage   atomic.Bool   // there may be pages of removed collections
	order     atomic.Uint64 // an order: see ordered
	// swapping is held by Swap. Clear shares it, because it must not remove the keys that a database
	// gets meanwhile.
	swapping sync.RWMutex
	// onExpired is nil, or has a function that may be nil.
	onExpired atomic.Pointer[Expired]
	onChanged atomic.Pointer[Changes] // may be nil
	policy    atomic.Pointer[eviction.Policy]
	opened    int64        // Unix ms
	freeing   atomic.Int32 // number of goroutines that free pages

	exclusion exclusion
	census    census
	spread    [Databases]atomic.Pointer[spreadCensus] // by the number of the other form

	onSpreadError atomic.Pointer[func()] // may be nil

	stop chan struct{}
	wg   sync.WaitGroup
}

// slot holds the counters of a region, which are available without reading entries.
type slot struct {
	// due is at or before the time at which the sweep must process the slot; never: there is
	// nothing to do.
	due dueTime
	// changed counts the keys that appear or disappear, and serves as the version of missing keys. In
	// a replicated store it counts every change.
	changed atomic.Uint64
	// dead counts the entries without a visible value: see metaOf.
	dead atomic.Int64
	// long counts the entries with long records.
	long atomic.Int64
	// digest is the XOR of the contributions of the slot's entries. tree has the digests of parts of the
	// slot. It is nil if the slot is small, or if it must be computed again.
	digest atomic.Uint64
	tree   atomic.Pointer[tree]
	// expiring counts the keys with an expiry. expirySum is the sum of their expiries in ms, modulo
	// 2^64.
	expiring  atomic.Int64
	expirySum atomic.Int64
}

const never = math.MaxInt64

// Open returns a Store for an engine, which may already contain entries, and starts its sweep.
func Open(o Options) *Store {
	s := &Store{eng: o.Engine, clock: o.Clock, time: o.Time, log: o.Log, replicated: o.Replicated, volatile: o.Volatile,
		partKeys: cmp.Or(o.partKeys, partKeys), mostSpent: cmp.Or(o.MostSpent, mostSpent), stop: make(chan struct{})}
	s.status.Set(Forever, Forever, false)
	s.actor.Store(o.Actor)
	s.cache, _ = o.Engine.(engine.Cache)
	s.opened = time.Now().UnixMilli()
	s.SetPolicy(eviction.Policy{})
	s.random = o.Random
	if s.random == nil {
		s.random = rand.Uint64
	}
	s.garbage.Store(true)
	if !s.replicated {
		s.Advance()
	}
	for i := range s.slots {
		s.slots[i].due.Store(never)
	}
	s.loadOrder()
	if o.Manual {
		s.manual = newSweeper(s)
		s.grower = newGrower(s)
		s.loadAll()
		return s
	}
	s.load()
	s.wg.Go(s.sweepLoop)
	return s
}

// Close ends the sweep and closes the engine. No other call may be running.
func (s *Store) Close() error {
	close(s.stop)
	s.wg.Wait()
	if e, ok := s.eng.(engine.Noter); ok {
		e.SetNote(s.writeNote())
	}
	return s.eng.Close()
}

// both calls f with this store, and with that of its logged values if there is one.
func (s *Store) both(f func(*Store)) {
	f(s)
	if s.Logged() != nil {
		f(s.Logged().store)
	}
}

// Keys returns the number of keys in all databases, including expired ones that the sweep has not
// removed yet.
func (s *Store) Keys() (n int64) { return s.KeysIn(All) }

// KeysIn returns the number of keys in some slots. It reads no key.
func (s *Store) KeysIn(slots *SlotSet) (n int64) { return s.countsIn(slots).keys }

// Prefetch announces keys that will probably be used next, by transactions of a mode. It may change the
// slice.
func (s *Store) Prefetch(keys []engine.Key, mode engine.Mode) {
	if o := s.ordered(); o != inOrder {
		for i := range keys {
			keys[i] = o.stored(keys[i])
		}
	}
	if s.replicated && mode != Read {
		s.prefetchCounters(keys)
	}
	s.eng.Prefetch(keys, mode)
	if s.Logged() != nil {
		s.Logged().prefetchPlain(keys)
	}
}

func (s *Store) prefetchCounters(keys []engine.Key) {
	var lines [prefetch.Items]prefetch.Lines
	for some := range slices.Chunk(keys, len(lines)) {
		for i := range some {
			lines[i] = prefetch.Of(s.countersOf(&some[i]))
		}
		prefetch.ForWriting(lines[:len(some)])
	}
}

// SlotKeys returns the number of keys in a slot of database 0.
func (s *Store) SlotKeys(slot uint16) int64 { return s.shownIn(region(slot)) }

// Expiring returns the number of keys in some slots that have an expiry, and the sum of their
// expiries in Unix ms (modulo 2^64). It reads no key.
func (s *Store) Expiring(slots *SlotSet) (keys, sum int64) {
	c := s.countsIn(slots)
	return c.expiring, c.sum
}

// Changed adds to the number of changed keys. The callers of transactions add up Txn.Changes, so
// that one call can cover many transactions.
func (s *Store) Changed(keys int64) { s.changes.Add(keys) }

// Changes returns the number of changes of keys since the start.
func (s *Store) Changes() int64 { return s.changes.Load() }

// Stats returns the statistics of the engine.
func (s *Store) Stats() engine.Stats { return s.eng.Stats() }

// UsedBytes returns the memory that the data takes. It is cheap enough to be called before every
// write.
func (s *Store) UsedBytes() int64 { return s.eng.UsedBytes() }

// Counters returns the counters of the store.
func (s *Store) Counters() Counters {
	c := Counters{Expired: s.expired.Load(), Damaged: s.damaged.n.Load(), Siblings: s.siblings.Load()}
	c.SweepTime, c.SweepsCut = time.Duration(s.sweepTime.Load()), s.sweepsCut.Load()
	if s.Logged() != nil {
		c.Expired += s.Logged().store.expired.Load()
	}
	return c
}

// SetActiveExpire turns the removal of expired keys in the background on or off (DEBUG
// SET-ACTIVE-EXPIRE). Expired values are invisible in both cases.
func (s *Store) SetActiveExpire(on bool) { s.sweepOff.Store(!on) }

// KeepExpired says whether expired keys are kept (CLIENT PAUSE). They are invisible all the same. A replicated
// store keeps none, because other nodes write to it meanwhile.
func (s *Store) KeepExpired(on bool) { s.keeping.Store(on && !s.replicated) }

// sweeps reports whether the sweep may remove expired keys.
func (s *Store) sweeps() bool { return !s.sweepOff.Load() && !s.keeping.Load() }

// Sync makes everything durable.
func (s *Store) Sync() error { return s.eng.Sync() }

// InOrder reports whether started writes take effect in the order of their start, and Try never executes
// a write before them.
func (s *Store) InOrder() bool {
	o, ok := s.eng.(engine.Ordered)
	return ok && o.InOrder()
}

// Flush passes everything that was written to the operating system: see engine.Engine.
func (s *Store) Flush() error { return s.eng.Flush() }

// Await calls done when everything up to pos is as durable as the settings promise, at once or
// later from another goroutine.
func (s *Store) Await(pos engine.Position, done func(error)) { s.eng.Await(pos, done) }

// Commit is Flush and Await for goroutines that may wait.
func (s *Store) Commit(pos engine.Position) error {
	if pos == 0 {
		return nil
	}
	_ = s.eng.Flush() // Await reports the error if it concerns pos
	done := make(chan error, 1)
	s.eng.Await(pos, func(err error) { done <- err })
	return <-done
}

func (s *Store) dueBy(r region, at int64) {
	if s.slots[r].due.lower(at) {
		s.due.lower(at)
	}
}

// Time returns the node's time, or nil if the Store was opened without it.
func (s *Store) Time() *clock.Clock { return s.time }

// Now returns the time that decides expiry, in Unix ms. at is a result of time.Now.
func (s *Store) Now(at time.Time) int64 {
	if s.time == nil {
		return s.clock.MilliAt(at.UnixMilli())
	}
	return s.clock.MilliAt(s.time.At(at))
}

// Ahead returns by how many milliseconds Unix time is ahead of the time that decides expiry. Clients
// send and receive expiries as Unix times, which differ by Ahead from those in records.
func (s *Store) Ahead() int64 {
	if s.time == nil {
		return 0
	}
	return s.time.Ahead()
}

// Unix converts a result of time.Now to Unix time.
func (s *Store) Unix(at time.Time) time.Time {
	if s.time == nil {
		return at
	}
	return s.time.Unix(at)
}
