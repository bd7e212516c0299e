package command

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// evictor removes keys while the node is above maxmemory. A command first tries that itself, for a moment. What
// takes longer, or has to wait for a disk or for other nodes, is left to the evictor's goroutine. Meanwhile writes go
// on up to a little above the limit, and then wait.
type evictor struct {
	srv     *Server
	evicted atomic.Int64
	stuck   atomic.Bool // the last attempt has found nothing to remove
	writers pause       // that wait for room
	above   stopwatch   // runs while the goroutine finds the node above maxmemory

	begin sync.Once // starts the goroutine
	wake  chan struct{}
	ctx   context.Context
	stop  context.CancelFunc
	ended sync.WaitGroup

	busy    atomic.Bool // the goroutine that sets it may use the fields below
	policy  eviction.Policy
	sampler *replica.Sampler
	pool    eviction.Pool
	victims []*victim
}

const (
	// evictTime is the time for which a command may remove keys.
	evictTime = 500 * time.Microsecond
	// overshoot is the part of maxmemory by which writes may exceed it while keys are being removed: 2 %.
	overshoot = 50
	// evictEvery is how often a member of a cluster looks at its memory, because other members write to it too. It
	// is also the longest time after which a waiting write is offered again.
	evictEvery = 100 * time.Millisecond
	// Attempts in a row that remove nothing, after which the evictor is stuck.
	mostAttempts        = 1000
	mostClusterAttempts = 3
)

func (e *evictor) init(s *Server) {
	e.srv, e.sampler, e.wake = s, s.store.NewSampler(), make(chan struct{}, 1)
	e.ctx, e.stop = context.WithCancel(context.Background())
}

// close stops the goroutine and waits for it.
func (e *evictor) close() {
	e.begin.Do(func() {})
	if e.stop != nil {
		e.stop()
	}
	e.ended.Wait()
	e.writers.end()
}

// wakeUp makes the goroutine look at the memory.
func (e *evictor) wakeUp() {
	e.begin.Do(func() { e.ended.Go(e.serve) })
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// serve is the evictor's goroutine.
func (e *evictor) serve() {
	for {
		var later <-chan time.Time
		if e.srv.Settings().evicts() && (e.srv.coordinator != nil || e.srv.excess() > 0) || e.above.running() {
			later = time.After(evictEvery)
		}
		select {
		case <-e.ctx.Done():
			return
		case <-e.wake:
		case <-later:
		}
		e.clock()
		e.run(true)
		e.clock()
		e.writers.end()
	}
}

// clock starts or stops the stopwatch.
func (e *evictor) clock() { e.above.set(e.srv.Settings().evicts() && e.srv.excess() > 0, time.Now()) }

// suspends makes room for a command, and reports whether the command must wait for more.
func (e *evictor) suspends(c *call) bool {
	s := e.srv
	if s.excess() <= 0 {
		if e.stuck.Load() {
			e.stuck.Store(false)
		}
		return false
	}
	if s.coordinator == nil && e.run(false) {
		return false
	}
	e.wakeUp()
	if e.stuck.Load() || !e.farAbove() {
		return false
	}
	e.writers.begin(pauseWrites, evictEvery)
	return e.writers.suspends(c)
}

// hasRoom reports whether a node with a limit has room for another key, or can make it at once.
func (s *Server) hasRoom() bool {
	return s.excess() <= 0 || s.Settings().evicts() && s.evictor.run(false) && s.excess() <= 0
}

func (e *evictor) farAbove() bool { return e.srv.excess() > e.srv.Settings().MaxMemory/overshoot }

// run removes keys until there is room, or until it is stuck. Unless wait is true, it gives up after evictTime or
// if it would have to wait. It returns false if it has given up, or if somebody else is at work.
func (e *evictor) run(wait bool) bool {
	if !e.busy.CompareAndSwap(false, true) {
		return false
	}
	defer e.busy.Store(false)
	s, began, attempts := e.srv, time.Now(), mostAttempts
	if s.coordinator != nil {
		attempts = mostClusterAttempts
	}
	for left := attempts; e.wanted(); {
		if !wait && (s.store.Freeing() || time.Since(began) > evictTime) {
			return false
		}
		if s.store.Freeing() && s.coordinator != nil {
			return true // the leaders are at it
		}
		if s.store.Freeing() { // the pages of a removed collection still count
			if !s.store.FreePages() {
				e.stuck.Store(true)
				return true
			}
			continue
		}
		removed, more, done := e.remove(wait)
		if !done {
			return false
		}
		left--
		if removed > 0 {
			left = attempts
			e.stuck.Store(false)
		}
		if !more || left == 0 {
			e.stuck.Store(true)
			return true
		}
		if e.writers.kind.Load() != int32(pauseNothing) && !e.farAbove() {
			e.writers.end()
		}
	}
	e.stuck.Store(false)
	return true
}

// wanted reports whether keys should be removed now. It follows changes of the policy.
func (e *evictor) wanted() bool {
	s, set := e.srv, e.srv.Settings()
	if e.policy != set.Eviction {
		e.policy = set.Eviction
		e.pool.Reset()
	}
	return set.evicts() && s.excess() > 0 && s.pause.kind.Load() == int32(pauseNothing) && !s.background.ended.Load()
}

// remove removes the best candidates. more is false if there are none, and done if it would have to wait.
func (e *evictor) remove(wait bool) (removed int, more, done bool) {
	s := e.srv
	if e.policy.Order == eviction.Random {
		e.pool.Reset() // a random score is no better for being kept
	}
	if s.coordinator != nil {
		removed, more = e.removeCopies()
		return removed, more, true
	}
	now := s.store.Now(time.Now())
	if !e.sampler.Sample(e.policy.Samples, e.policy.Volatile, now, func(k engine.Key, u eviction.Use, expireAt int64) bool {
		e.pool.Add(e.candidate(k, u, expireAt, now), eviction.PoolSize)
		return true
	}) {
		return 0, false, true
	}
	v := e.nextVictim(0, now)
	switch {
	case v == nil:
		return 0, true, true
	case wait:
		s.store.Do(&v.txn)
	case !s.store.Try(&v.txn):
		v.removes = false
		v.end()
		return 0, true, false
	}
	return bit(v.end()), true, true
}

func (e *evictor) candidate(k engine.Key, u eviction.Use, expireAt, now int64) eviction.Candidate {
	c := eviction.Candidate{Database: k.Space, Name: k.Name, Use: u, Score: e.policy.Score(u, expireAt, now)}
	c.Expired = expireAt != 0 && expireAt <= now
	if c.Expired {
		c.Score = math.MaxUint64
	}
	return c
}

// nextVictim prepares the i-th victim for the best candidate. It returns nil if there is none.
func (e *evictor) nextVictim(i int, now int64) *victim {
	c, ok := e.pool.Take()
	if !ok {
		return nil
	}
	if i == len(e.victims) {
		e.victims = append(e.victims, &victim{e: e})
	}
	v := e.victims[i]
	v.Candidate = c
	v.removes = false
	v.frees = false
	v.notice = nil
	v.txn.Reset(e.srv.store, replica.MetaOnly, now, v)
	v.txn.Key(replica.KeyIn(c.Database, c.Name))
	return v
}

// victim is the step that removes a candidate, unless it has changed since it was sampled.
type victim struct {
	eviction.Candidate
	e       *evictor
	txn     replica.Txn
	removes bool
	frees   bool    // the bytes of an expired value
	notice  *notice // for the keyspace event
	ended   func()  // in a cluster
}

// Decide implements replica.Step.
func (v *victim) Decide(t *replica.Txn) {
	p, s := &v.e.policy, v.e.srv
	if v.Expired { // it has no value, so this is no eviction
		v.frees = !t.Exists(0)
		if v.frees {
			t.Delete(0)
		}
		return
	}
	unused := !p.ByUse() || t.Replicated() || t.UseOf(0) == v.Use
	v.removes = t.Exists(0) && unused && (!p.Volatile || t.ExpireAt(0) != 0)
	if !v.removes {
		return
	}
	if t.Type(0) == record.Stream {
		t.Mark(0) // see datatype.Call.replaced
	}
	t.Delete(0)
	if v.notice == nil && s.publishes('e') {
		v.notice = new(notice)
		s.notices.add(v.notice)
	}
}

// Done implements replica.Step.
func (v *victim) Done(*replica.Txn) {
	if v.ended != nil {
		v.ended()
	}
}

// end must be called after the transaction. It reports whether memory was freed.
func (v *victim) end() (removed bool) {
	s := v.e.srv
	removed = v.removes && v.txn.Err() == nil
	if removed {
		v.e.evicted.Add(1)
		s.store.Changed(1)
		s.wake(&v.txn, nil)
	}
	if n := v.notice; n != nil {
		if removed {
			n.events = []keyEvent{{v.Database, string(v.Name), "evicted"}}
		}
		s.notices.end(n, s.publishEvent)
	}
	return removed || v.frees && v.txn.Err() == nil && v.txn.Changes() > 0
}
