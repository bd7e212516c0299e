package bitcask

import (
	"math/rand/v2"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// hotValues bounds the values that are resident in the index. Their keys are in a queue, in which the evictor looks for
// those that were not used lately. A key stays in the queue when its value goes. So each stay has a ticket, and the
// evictor ignores a key whose ticket is not that of its value.
type hotValues struct {
	index   *memory.Engine
	limit   int64 // bytes of all values, with their keys and the queue
	largest int64 // bytes of one value with its name

	queue    keyQueue
	tickets  atomic.Uint32
	count    atomic.Int64 // of resident values
	keyBytes atomic.Int64 // what their keys would take in the index without them
	queued   atomic.Int64 // bytes of queue
	edited   atomic.Int64 // bytes of the segments' queues. Evicting does not free them, so they are not within limit
	wake     engine.Signal
}

const (
	// indexOverhead is about the size of an entry of the index without its name, in bytes.
	indexOverhead = 30
	// One of rareAdmission reads makes its value resident if that is small, or if the cache is nearly full. So values that
	// are read once cost little, and replace few others.
	rareAdmission = 16
	// leastStale is the number of keys without a value that the queue may always have.
	leastStale = 1 << 14
)

func (h *hotValues) init(index *memory.Engine, o Options) {
	h.index = index
	h.limit = max(o.CacheBytes, 0)
	h.largest = min(h.limit/16, o.large-1)
	h.wake = engine.NewSignal()
}

// bytes returns the memory in use.
func (h *hotValues) bytes() int64 {
	held, _ := h.index.CachedBytes()
	return held + h.queued.Load()
}

// The evictor begins at high, and ends at low.
func (h *hotValues) high() int64 { return h.limit - h.limit/16 }
func (h *hotValues) low() int64  { return h.limit - h.limit/8 }

// fits reports whether a value may be resident, if the cache then has more bytes than now.
func (h *hotValues) fits(k *engine.Key, size int, more int64) bool {
	if int64(len(k.Name)+size) > h.largest {
		return false
	}
	if more <= 0 {
		return true
	}
	total := h.bytes() + more
	if total > h.high() {
		h.wake.Send()
	}
	return total <= h.limit
}

// welcomes reports whether a value of a size that was merely used should become resident.
func (h *hotValues) welcomes(size int) bool {
	return h.limit > 0 && (size >= leastEdited && h.bytes() < h.limit-h.limit/4 || rand.N(rareAdmission) == 0)
}

// enter returns the ticket of a value that is resident from now on, or was already. Its slot must be locked.
func (h *hotValues) enter(k *engine.Key, was resident) uint32 {
	if was.is() {
		return was.ticket()
	}
	ticket := h.tickets.Add(1)
	h.count.Add(1)
	h.keyBytes.Add(int64(len(k.Name)) + indexOverhead)
	h.queued.Add(h.queue.push(k, ticket))
	if h.stale() {
		h.wake.Send()
	}
	return ticket
}

// leave undoes enter, if the value was resident.
func (h *hotValues) leave(k *engine.Key, was resident) {
	if was.is() {
		h.count.Add(-1)
		h.keyBytes.Add(-int64(len(k.Name)) - indexOverhead)
	}
}

// stale reports whether most keys of the queue have no resident value.
func (h *hotValues) stale() bool { return h.queue.len.Load() > 2*h.count.Load()+leastStale }

// loaded is a value that was read from a location.
type loaded struct {
	key   engine.Key
	loc   location
	value []byte
}

// admission makes loaded values resident. It runs after their transaction, which may only have read them.
type admission struct {
	keyTxn
	all  []loaded
	next *loaded
	head []byte
}

// maxAdmitted bounds the values that one transaction makes resident by reading them.
const maxAdmitted = 1 << 10

// note notes a value for run. Its name is in the entry that was read, before the value.
func (a *admission) note(h *hotValues, k *engine.Key, v *fetched) {
	if !v.fromFile || len(a.all) == maxAdmitted || !h.welcomes(len(v.value)) {
		return
	}
	x := loaded{key: *k, loc: v.loc, value: v.value}
	end := len(v.buf) - len(v.value)
	x.key.Name = v.buf[end-len(k.Name) : end]
	a.all = append(a.all, x)
}

func (a *admission) run(e *Engine) {
	a.init(e, a)
	for i := range a.all {
		a.next = &a.all[i]
		if e.hot.fits(&a.next.key, len(a.next.value), int64(len(a.next.value))) {
			_ = a.try(engine.Write, a.next.key) // without memory the value stays on the disk
		}
	}
	clear(a.all)
	a.all, a.next = a.all[:0], nil
	a.key[0] = engine.Key{}
	clear(a.txn.New)
}

// Decide implements engine.Step.
func (a *admission) Decide(t *engine.Txn) {
	loc, r := splitLocation(t.Old[0].Value)
	if !t.Old[0].Found || r.is() || loc != a.next.loc {
		return
	}
	s := residence{ticket: a.e.hot.enter(&a.next.key, nil)}
	a.head = s.change(&t.New[0], a.head[:0], loc, &engine.Change{Meta: t.Old[0].Meta, Body: a.next.value})
}
