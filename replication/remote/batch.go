package remote

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/ring"
)

// batches are the requests about few keys that are about to be sent to one node. All hashes go in
// one message, and all writes in another, because most commands have one key, and a message costs
// more than a key in one.
type batches struct {
	hashes batcher[coordinator.HashAnswer]
	writes batcher[coordinator.WriteAnswer]
}

// batcher collects the requests of one kind.
type batcher[T any] struct {
	c      *Client
	to     ring.ID
	kind   Kind
	finish func(b *batch[T], answer []byte, err error) // calls the done functions of the batch

	mu    sync.Mutex
	open  *batch[T] // takes further requests; guarded by mu, as is the batch in it
	spare sync.Pool // of *batch[T]
}

// batch is one message with the requests of many commands, which do not know of each other. It grows
// until the transport is about to send it.
type batch[T any] struct {
	of      *batcher[T]
	ring    uint64
	since   time.Duration // when the oldest of its records was read
	entries []byte
	written [64]uint64 // filter of the hashes of keys that are written, because each may occur only once
	keys    int
	calls   []batched[T]

	request func([]byte) (time.Duration, []byte) // the method message, allocated once
	ended   func([]byte, error)                  // the method end, allocated once
	uses    atomic.Int32                         // calls of request and ended that are still to come
}

// batched is a request in a batch.
type batched[T any] struct {
	keys int
	done func(T, error)
}

// Bounds of a batch, and of the names and values of one of its requests. Larger ones are sent alone.
const (
	batchKeys  = 512
	batchBytes = 128 << 10
	maxBatched = 32 << 10
)

func (c *Client) batchesTo(to ring.ID) *batches {
	if b, ok := c.batches.Load(to); ok {
		return b.(*batches)
	}
	b, _ := c.batches.LoadOrStore(to, &batches{
		hashes: batcher[coordinator.HashAnswer]{c: c, to: to, kind: KindHash, finish: finishHashes},
		writes: batcher[coordinator.WriteAnswer]{c: c, to: to, kind: KindWrite, finish: finishWrites},
	})
	return b.(*batches)
}

// add adds a request about n keys, which was routed by a ring. entries appends its part of the message. written are the
// records that it writes.
func (s *batcher[T]) add(n int, written []coordinator.Entry, ring uint64, since time.Duration, entries func([]byte) []byte,
	done func(T, error)) {
	s.mu.Lock()
	b, created := s.open, false
	if b == nil || b.ring != ring || b.keys+n > batchKeys || b.mayWrite(written) {
		b, created = s.create(ring), true
		s.open = b
	}
	for i := range written {
		word, bit := b.filter(written[i].Key.Hash)
		*word |= bit
	}
	if b.since == 0 || since != 0 && since < b.since {
		b.since = since
	}
	b.entries, b.keys, b.calls = entries(b.entries), b.keys+n, append(b.calls, batched[T]{n, done})
	if len(b.entries) >= batchBytes {
		s.open = nil
	}
	s.mu.Unlock()
	if created {
		s.c.t.Gather(s.to, b.request, b.ended)
	}
}

// filter returns the place of a key in written.
func (b *batch[T]) filter(hash uint64) (word *uint64, bit uint64) {
	return &b.written[hash>>6%uint64(len(b.written))], 1 << (hash & 63)
}

// mayWrite reports whether the batch may have the key of one of some records.
func (b *batch[T]) mayWrite(records []coordinator.Entry) bool {
	for i := range records {
		if word, bit := b.filter(records[i].Key.Hash); *word&bit != 0 {
			return true
		}
	}
	return false
}

func (s *batcher[T]) create(ring uint64) *batch[T] {
	b, _ := s.spare.Get().(*batch[T])
	if b == nil {
		b = &batch[T]{of: s}
		b.request, b.ended = b.message, b.end
	}
	b.ring = ring
	b.uses.Store(2)
	return b
}

// closeOpen makes later requests use a new batch. It must be called before a write is sent alone,
// because a later write of the same key must not overtake it.
func (s *batcher[T]) closeOpen() {
	s.mu.Lock()
	s.open = nil
	s.mu.Unlock()
}

// close makes later requests use another batch.
func (b *batch[T]) close() {
	b.of.mu.Lock()
	if b.of.open == b {
		b.of.open = nil
	}
	b.of.mu.Unlock()
}

// message closes the batch and appends its message.
func (b *batch[T]) message(dst []byte) (time.Duration, []byte) {
	b.close()
	dst = appendUint64(begin(dst, b.of.kind), b.ring)
	if b.of.kind == KindWrite {
		dst = appendBool(dst, false) // not conditional
	}
	since := b.since
	dst = append(appendCount(dst, b.keys), b.entries...)
	b.release()
	return since, dst
}

// end passes the parts of the answer to the commands.
func (b *batch[T]) end(answer []byte, err error) {
	b.close() // possibly it was never sent
	answer, err = b.of.c.check(answer, err)
	b.of.finish(b, answer, err)
	b.release()
}

// release reuses the batch when the transport does not need it any more.
func (b *batch[T]) release() {
	if b.uses.Add(-1) > 0 {
		return
	}
	clear(b.calls)
	b.since = 0
	b.entries = b.entries[:0]
	b.written = [64]uint64{}
	b.keys = 0
	b.calls = b.calls[:0]
	b.of.spare.Put(b)
}

func finishHashes(b *batch[coordinator.HashAnswer], answer []byte, err error) {
	var a coordinator.HashAnswer
	var marks []byte
	if err == nil {
		a, marks, err = readHashes(answer, b.keys)
	}
	from := 0
	for _, x := range b.calls {
		to := from + x.keys
		switch own := marks[min(from, len(marks)):min(to, len(marks))]; {
		case err != nil:
			x.done(coordinator.HashAnswer{}, err)
		case slices.Contains(own, markDamaged):
			x.done(coordinator.HashAnswer{}, errDamaged)
		default:
			x.done(coordinator.HashAnswer{Current: a.Current, Logged: slices.Contains(own, markLogged), Hashes: a.Hashes[from:to:to]}, nil)
		}
		from = to
	}
}

func finishWrites(b *batch[coordinator.WriteAnswer], answer []byte, err error) {
	var a coordinator.WriteAnswer
	if err == nil {
		a, err = readWriteAnswer(answer, b.keys)
	}
	for _, x := range b.calls {
		if err != nil {
			x.done(coordinator.WriteAnswer{}, err)
			continue
		}
		x.done(coordinator.WriteAnswer{Refused: a.Refused, Weak: a.Weak, Unsure: a.Unsure, Held: a.Held[:x.keys:x.keys]}, nil)
		a.Held = a.Held[x.keys:]
	}
}

// errDamaged is the error of a hash of a record that is damaged on the other node.
var errDamaged = fmt.Errorf("remote: %w on the other node", engine.ErrCorrupt)
