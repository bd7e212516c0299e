package remote

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// Transport sends requests to other nodes. cluster.transport implements it. done is called once, from any
// goroutine or before Start returns. It may keep the answer. The transport copies the request.
type Transport interface {
	// Start sends a request. since is when the oldest of its records was read, by the clock of ages;
	// 0: it has no records.
	Start(to ring.ID, since time.Duration, request []byte, done func(answer []byte, err error))
	// Gather is Start for a request that can grow until it is sent. The transport then calls request,
	// which appends it and returns its since. It calls request at most once, and possibly after done
	// was called with an error. Requests leave in the order of the calls of Start and Gather.
	Gather(to ring.ID, request func([]byte) (since time.Duration, _ []byte), done func(answer []byte, err error))
}

// Client sends requests to other nodes. It implements coordinator.Peers except State and Reached.
//
// The transport calls the done functions, so they must not wait. They may keep what they get, but
// must not change it.
type Client struct {
	t       Transport
	notSent func(error) bool
	most    int      // maximum bytes of records that one Fetch returns
	batches sync.Map // ring.ID to *batches

	// Calls by the type of their answers.
	writes   calls[coordinator.WriteAnswer]
	hashes   calls[coordinator.HashAnswer]
	fetches  calls[[]byte]
	statuses calls[PeerStatus]
	digests  calls[[]uint64]
	parts    calls[Parts]
	pages    calls[page]
	held     calls[[]Held]
	sent     calls[struct{}]
}

// NewClient returns a Client. notSent reports whether an error of the transport means that the
// request never reached the other node. Such errors become coordinator.ErrNotApplied. It may be nil.
func NewClient(t Transport, notSent func(error) bool) *Client {
	return &Client{t: t, notSent: notSent, most: coordinator.MaxFetched}
}

// notApplied marks an error of a call that has changed nothing.
func notApplied(err error) error { return fmt.Errorf("%w: %w", coordinator.ErrNotApplied, err) }

// calls reuses the memory of calls that have ended.
type calls[T any] struct{ spare sync.Pool } // of *call[T]

// call is a request under way, whose answer has type T.
type call[T any] struct {
	c       *Client
	from    *calls[T]
	request []byte
	n       int // number of things that were asked for
	read    func(answer []byte, n int) (T, error)
	done    func(T, error)
	ended   func([]byte, error) // the method end, allocated once
}

func (s *calls[T]) call(c *Client, n int, read func(answer []byte, n int) (T, error), done func(T, error)) *call[T] {
	x, _ := s.spare.Get().(*call[T])
	if x == nil {
		x = &call[T]{c: c, from: s}
		x.ended = x.end
	}
	x.n, x.read, x.done = n, read, done
	return x
}

// start sends a request that was appended to x.request.
func (x *call[T]) start(to ring.ID, since time.Duration, request []byte) {
	x.request = request
	x.c.t.Start(to, since, request, x.ended)
}

// maxKept is the maximum size of a request whose memory is reused.
const maxKept = 256 << 10

func (x *call[T]) end(answer []byte, err error) {
	var result, none T
	answer, err = x.c.check(answer, err)
	if err == nil {
		result, err = x.read(answer, x.n)
	}
	if err != nil {
		result = none
	}
	done := x.done
	x.request, x.read, x.done = x.request[:0], nil, nil
	if cap(x.request) > maxKept {
		x.request = nil
	}
	x.from.spare.Put(x) // before done, which may start the next call
	done(result, err)
}

// check handles the errors that every call can have.
func (c *Client) check(answer []byte, err error) ([]byte, error) {
	if err != nil && c.notSent != nil && c.notSent(err) {
		return nil, notApplied(err)
	}
	if err == nil && len(answer) > 0 && answer[0] == KindRefused {
		err = readRefusal(answer)
	}
	return answer, err
}

// checkCount returns an error if a request cannot have n keys.
func checkCount(n int) error {
	switch {
	case n == 0:
		return notApplied(errNothing)
	case n > MaxKeys:
		return notApplied(errTooMany)
	}
	return nil
}

// Write stores records on another node: see coordinator.Peers.
func (c *Client) Write(to coordinator.Node, w *coordinator.WriteRequest, done func(coordinator.WriteAnswer, error)) {
	err := checkCount(len(w.Records))
	if err == nil && len(w.Records)+len(w.Checks) > MaxKeys {
		err = notApplied(errTooMany)
	}
	size := 0
	for i := range w.Records {
		e := &w.Records[i]
		size += len(e.Key.Name) + valueBytes(&e.Versioned)
		if e.Versioned.IsZero() {
			err = notApplied(errNothing)
		}
	}
	if err != nil {
		done(coordinator.WriteAnswer{}, err)
		return
	}
	writes := &c.batchesTo(to).writes
	if len(w.Records) <= coordinator.MaxParts && !w.Conditional && size <= maxBatched {
		writes.add(len(w.Records), w.Records, w.Ring, w.Since, func(b []byte) []byte {
			for i := range w.Records {
				b = appendRecord(appendBytes(b, w.Records[i].Key.Name), &w.Records[i].Versioned)
			}
			return b
		}, done)
		return
	}
	writes.closeOpen()
	x := c.writes.call(c, len(w.Records), readWriteAnswer, done)
	x.start(to, w.Since, appendWriteRequest(x.request, w))
}

// Hash returns the hashes of the vectors of some records.
func (c *Client) Hash(to coordinator.Node, ring uint64, keys []engine.Key, done func(coordinator.HashAnswer, error)) {
	if err := checkCount(len(keys)); err != nil {
		done(coordinator.HashAnswer{}, err)
		return
	}
	long := func(k engine.Key) bool { return len(k.Name) > maxBatched/len(keys) }
	if len(keys) <= coordinator.MaxParts && !slices.ContainsFunc(keys, long) {
		c.batchesTo(to).hashes.add(len(keys), nil, ring, 0, func(b []byte) []byte {
			for i := range keys {
				b = appendBytes(b, keys[i].Name)
			}
			return b
		}, done)
		return
	}
	x := c.hashes.call(c, len(keys), readHashAnswer, done)
	x.start(to, 0, appendKeys(x.request, KindHash, ring, keys))
}

// Damaged is the error of a Fetch if some of the records are damaged on the other node. The Fetch
// has returned the others. errors.Is reports it as engine.ErrCorrupt.
type Damaged struct {
	Keys []int // indexes, ascending
}

func (d *Damaged) Error() string {
	return fmt.Sprintf("remote: %d of the records are damaged on the other node", len(d.Keys))
}

// Unwrap returns engine.ErrCorrupt.
func (d *Damaged) Unwrap() error { return engine.ErrCorrupt }

// Fetch returns the records of some keys, zero for those that do not exist. If some are damaged, the
// error is a *Damaged, and the others are returned with it. Any other error comes without records;
// it is coordinator.ErrTooMuch if they exceed coordinator.MaxFetched. A long answer comes in parts,
// each of which has the timeout of a call.
func (c *Client) Fetch(to coordinator.Node, ring uint64, keys []engine.Key, done func([]record.Versioned, error)) {
	if err := checkCount(len(keys)); err != nil {
		done(nil, err)
		return
	}
	f := &fetch{c: c, to: to, ring: ring, keys: keys, done: done}
	f.got, f.asked = make([]record.Versioned, len(keys)), make([]int, len(keys))
	for i := range f.asked {
		f.asked[i] = i
	}
	f.ask(keys)
}

// fetch is a Fetch under way.
type fetch struct {
	c       *Client
	to      ring.ID
	ring    uint64
	keys    []engine.Key
	asked   []int // indexes of the keys of the current request
	got     []record.Versioned
	damaged []int
	bytes   int // of the answers so far
	done    func([]record.Versioned, error)
}

func (f *fetch) ask(keys []engine.Key) {
	x := f.c.fetches.call(f.c, 0, func(answer []byte, _ int) ([]byte, error) { return answer, nil }, f.answered)
	x.start(f.to, 0, appendKeys(x.request, KindFetch, f.ring, keys))
}

// answered reads an answer, and asks for the keys that it has left out. There are fewer of them each
// time.
func (f *fetch) answered(answer []byte, err error) {
	if err != nil {
		f.done(nil, err)
		return
	}
	damaged, left, err := readFetchAnswer(answer, f.asked, f.got)
	f.damaged = append(f.damaged, damaged...)
	f.bytes += len(answer)
	switch {
	case err != nil:
		f.done(nil, err)
	case len(left) > 0 && f.bytes >= f.c.most:
		f.done(nil, coordinator.ErrTooMuch)
	case len(left) > 0:
		keys := make([]engine.Key, len(left))
		for i, at := range left {
			keys[i] = f.keys[at]
		}
		f.asked = left
		f.ask(keys)
	case len(f.damaged) > 0:
		slices.Sort(f.damaged)
		f.done(f.got, &Damaged{f.damaged})
	default:
		f.done(f.got, nil)
	}
}

// PeerStatus returns what another node says about itself.
func (c *Client) PeerStatus(to ring.ID, done func(PeerStatus, error)) {
	x := c.statuses.call(c, 0, readPeerStatus, done)
	x.start(to, 0, begin(x.request, KindPeerStatus))
}

// Ring is the coordinator's.
type Ring = coordinator.Ring

// Digests returns the digests of slots.
func (c *Client) Digests(to ring.ID, by Ring, slots []uint16, done func([]uint64, error)) {
	if len(slots) == 0 || len(slots) > engine.Slots {
		done(nil, notApplied(errNothing))
		return
	}
	x := c.digests.call(c, len(slots), readDigests, done)
	x.start(to, 0, appendDigestsRequest(x.request, by, slots))
}

// Groups returns the digests of groups of slots: see Group and replica.Store.GroupDigest. The slots
// must be ascending.
func (c *Client) Groups(to ring.ID, by Ring, slots []uint16, groups int, done func([]uint64, error)) {
	if groups < 1 || groups > MostGroups || groups > len(slots) || !slices.IsSorted(slots) {
		done(nil, notApplied(errNothing))
		return
	}
	x := c.digests.call(c, groups, readGroups, done)
	x.start(to, 0, appendGroupsRequest(x.request, groupsRequest{by, slots, groups}))
}

// Parts returns the digests of the parts of some parts of a slot. These must be ascending and have
// one size.
func (c *Client) Parts(to ring.ID, by Ring, slot uint16, parts []replica.Part, done func(Parts, error)) {
	if len(parts) == 0 || len(parts) > MostParts {
		done(Parts{}, notApplied(errNothing))
		return
	}
	x := c.parts.call(c, len(parts), readParts, done)
	x.start(to, 0, appendPartsRequest(x.request, partsRequest{by, slot, parts}))
}

// PageDone receives a page of a slot's records: see replica.Store.StartRange.
type PageDone = func(page []replica.Listed, next uint64, more bool, err error)

// Page returns a page of a slot's records. It may have fewer than most.
func (c *Client) Page(to ring.ID, by Ring, slot uint16, from, end uint64, most int, done PageDone) {
	r := pageRequest{by, slot, from, end, uint64(max(most, 1))}
	x := c.pages.call(c, 0, func(b []byte, _ int) (page, error) { return readPage(b, r) },
		func(p page, err error) { done(p.list, p.next, p.more, err) })
	x.start(to, 0, appendPageRequest(x.request, r))
}

// Confirm returns what another node holds of some versions: see Repair. number is the ring's, which
// must be the one that the other node uses.
func (c *Client) Confirm(to ring.ID, number uint64, list []replica.Listed, done func([]Held, error)) {
	c.reap(to, KindConfirm, number, list, done)
}

// Reap removes or shortens some versions on another node: see Repair and Confirm.
func (c *Client) Reap(to ring.ID, number uint64, list []replica.Listed, done func([]Held, error)) {
	c.reap(to, KindReap, number, list, done)
}

func (c *Client) reap(to ring.ID, k Kind, number uint64, list []replica.Listed, done func([]Held, error)) {
	if err := checkCount(len(list)); err != nil {
		done(nil, err)
		return
	}
	x := c.held.call(c, len(list), func(b []byte, n int) ([]Held, error) { return readHolds(b, k, n) }, done)
	x.start(to, 0, appendVersions(x.request, k, number, list))
}

// Publish sends a message to the subscribers of another node.
func (c *Client) Publish(to ring.ID, channel, message []byte, done func(error)) {
	x := c.sent.call(c, 0, func(b []byte, _ int) (struct{}, error) { return struct{}{}, readEmpty(b, KindPublish) },
		func(_ struct{}, err error) { done(err) })
	x.start(to, 0, appendPublish(x.request, channel, message))
}
