package coordinator

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

const (
	// maxWaiting is the number of calls that may wait for their keys.
	maxWaiting = 65_536
	// maxRuns is the number of calls that one goroutine runs when it releases keys. Another goroutine runs the rest,
	// because the first one may have to serve clients or other nodes.
	maxRuns = 64
)

// keyQueues are queues of calls, one for each key. A call enters the queues of all its keys at once, and these are in one
// slot, so two calls never wait for each other. Keys are identified by their hash: two keys with the same hash share a
// queue.
type keyQueues struct {
	later   func(run func()) // runs it on another goroutine
	status  *replica.Status
	waiting atomic.Int64
	shards  [64]shard
}

type shard struct {
	mu struct {
		sync.Mutex
		keys     map[uint64]queue
		ready    []*ticket // those that have acquired their keys, and have not run yet
		draining bool      // a goroutine runs them
	}
}

// queue is a list of spots. The head has acquired the key.
type queue struct {
	head, tail *spot
}

type spot struct {
	t    *ticket
	next *spot
}

// ticket is the place of a call in the queues of its keys.
type ticket struct {
	keys     []engine.Key
	first    [1]spot
	spots    []spot
	missing  int // queues of which it is not the head yet
	run      func()
	deciding bool // see replica.Status.Decide
}

func (s *keyQueues) shard(slot uint16) *shard { return &s.shards[int(slot)%len(s.shards)] }

// acquire acquires the keys and calls run: at once, or later on another goroutine. If too many calls wait already, it
// returns false and never calls run.
func (s *keyQueues) acquire(t *ticket, keys []engine.Key, run func()) bool {
	x := s.shard(keys[0].Slot)
	x.mu.Lock()
	busy := func(k engine.Key) bool { return x.mu.keys[k.Hash].head != nil }
	if s.waiting.Load() >= maxWaiting && slices.ContainsFunc(keys, busy) {
		x.mu.Unlock()
		return false
	}
	t.keys, t.run = keys, run
	x.add(t)
	waits := t.missing > 0
	if waits {
		s.waiting.Add(1)
	}
	x.mu.Unlock()
	if !waits {
		run()
	}
	return true
}

// tryAcquire acquires a key if it is free, and reports whether it has done so.
func (s *keyQueues) tryAcquire(t *ticket, key []engine.Key) bool {
	x := s.shard(key[0].Slot)
	x.mu.Lock()
	free := x.mu.keys[key[0].Hash].head == nil
	if free {
		t.keys = key
		x.add(t)
	}
	x.mu.Unlock()
	return free
}

// behind calls run when all calls that are queued for the keys now have released them.
func (s *keyQueues) behind(keys []engine.Key, run func()) bool {
	t := new(ticket)
	return s.acquire(t, keys, func() {
		s.release(t)
		run()
	})
}

func (x *shard) add(t *ticket) {
	if x.mu.keys == nil {
		x.mu.keys = make(map[uint64]queue)
	}
	t.spots, t.missing = t.first[:], 0
	if len(t.keys) > 1 {
		t.spots = make([]spot, len(t.keys))
	}
	for i := range t.keys {
		h := t.keys[i].Hash
		q := x.mu.keys[h]
		if q.tail != nil && q.tail.t == t {
			continue // two of its keys have one hash
		}
		p := &t.spots[i]
		*p = spot{t: t}
		if q.tail == nil {
			q.head = p
		} else {
			q.tail.next = p
			t.missing++
		}
		q.tail = p
		x.mu.keys[h] = q
	}
}

// decides sets whether the call that has acquired the keys is deciding.
func (s *keyQueues) decides(t *ticket, deciding bool) {
	if t.deciding != deciding {
		t.deciding = deciding
		s.status.Decide(t.keys, deciding)
	}
}

// queued reports whether a call has acquired a key.
func (s *keyQueues) queued(k engine.Key) bool {
	x := s.shard(k.Slot)
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.mu.keys[k.Hash].head != nil
}

// release releases a call's keys, and runs the calls that acquire theirs by that. If another goroutine does that
// already, or this one further up its stack, release leaves them to it.
func (s *keyQueues) release(t *ticket) {
	s.decides(t, false)
	x := s.shard(t.keys[0].Slot)
	x.mu.Lock()
	for i := range t.keys {
		if t.spots[i].t == nil {
			continue
		}
		h := t.keys[i].Hash
		next := t.spots[i].next
		if next == nil {
			delete(x.mu.keys, h)
			continue
		}
		x.mu.keys[h] = queue{head: next, tail: x.mu.keys[h].tail}
		next.t.missing--
		if next.t.missing == 0 {
			x.mu.ready = append(x.mu.ready, next.t)
		}
	}
	t.spots = nil
	if x.mu.draining {
		x.mu.Unlock()
		return
	}
	x.mu.draining = true
	s.drain(x)
}

// drain runs the calls that are ready. The caller must hold mu and have set draining; drain unlocks mu.
func (s *keyQueues) drain(x *shard) {
	for ran := 0; len(x.mu.ready) > 0; ran++ {
		if ran == maxRuns {
			x.mu.Unlock()
			s.later(func() {
				x.mu.Lock()
				s.drain(x)
			})
			return
		}
		t := x.mu.ready[0]
		x.mu.ready[0] = nil
		x.mu.ready = x.mu.ready[1:]
		s.waiting.Add(-1)
		x.mu.Unlock()
		t.run()
		x.mu.Lock()
	}
	x.mu.ready, x.mu.draining = nil, false
	x.mu.Unlock()
}
