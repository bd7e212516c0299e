package exact

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A follower that has missed writes gets them again if the leader still has them. Otherwise the two compare their
// entries, range by range, and the leader sends those that differ. The slot stays in use meanwhile: the leader notes
// which entries it changes, and sends those too. The last ones go with the leader's version, while the copy has
// acquired the slot.

const (
	maxCopies     = 16  // at the same time, apart from those that a job waits for
	rangeEntries  = 256 // of a range that is compared
	rangesAtOnce  = 8
	pieceBytes    = 1 << 20 // of the entries in one request, unless it has only one
	pieceEntries  = 512
	runningRounds = 8 // after these the slot pauses, because it changes faster than it is copied
)

// copying brings one follower up to date. The slot's lock guards dirty and bytes.
type copying struct {
	f      *follower
	t      task.Tasks
	number uint64
	dirty  map[entryID]int // the entries that must be sent, with the sizes of their values
	order  []entryID
	bytes  int
	owed   int // bytes that must still pass the limit: see pace
}

type entryID struct {
	space uint8
	name  string
}

// catchUp returns the action that starts a copy for each follower that is behind, or nil. If urgent is set, maxCopies
// does not apply.
func (l *leadership) catchUp(urgent bool) action {
	log := l.s.l
	var started []*copying
	for i := range l.followers {
		f := &l.followers[i]
		awaited := l.awaitingAll.tail != nil && f.tried < l.awaitingAll.tail.seq
		if f.streams || f.copy != nil || l.ended || !awaited && log.ticks.Load() < f.retry || !f.up() ||
			!urgent && !awaited && log.copying.Load() >= maxCopies {
			continue
		}
		l.copies++
		log.copying.Add(1)
		f.copy, f.tried = &copying{f: f, number: l.copies, dirty: map[entryID]int{}}, l.seq
		started = append(started, f.copy)
	}
	if started == nil {
		return nil
	}
	return actionFunc(func() {
		for _, c := range started {
			log.goTask(c.run)
		}
	})
}

// changed notes the entries of a write.
func (c *copying) changed(changes []byte) {
	var x slotlog.Change
	for r := slotlog.NewReader(changes); r.More(); {
		r.Change(&x)
		c.note(x.Space, x.Name, x.Size())
	}
}

func (c *copying) note(space uint8, name []byte, size int) {
	id := entryID{space, string(name)}
	before, known := c.dirty[id]
	if !known {
		c.order = append(c.order, id)
	}
	size += len(name)
	c.dirty[id], c.bytes = size, c.bytes+size-before
}

// take removes the next entries to send, and returns their keys.
func (c *copying) take() (keys []engine.Key) {
	for size := 0; len(c.order) > 0 && len(keys) < c.pieceEntries(); {
		id := c.order[0]
		size += c.dirty[id]
		if size > pieceBytes && len(keys) > 0 {
			break
		}
		name := []byte(id.name)
		keys = append(keys, engine.Key{Slot: c.f.l.s.n, Space: id.space, Hash: engine.Hash(name), Name: name})
		c.order, c.bytes = c.order[1:], c.bytes-c.dirty[id]
		delete(c.dirty, id)
	}
	return keys
}

// pieceEntries returns the number of entries that one request has at most.
func (c *copying) pieceEntries() int {
	if c.f.l.s.l.o.Faults.SmallParts {
		return 1
	}
	return pieceEntries
}

// pieces returns about how many requests the dirty entries need.
func (c *copying) pieces() int {
	s := c.f.l.s
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(len(c.order), max(c.bytes/pieceBytes, len(c.order)/c.pieceEntries())+1)
}

// run is the task of a copy.
func (c *copying) run(t task.Tasks) {
	c.t = t
	f, s := c.f, c.f.l.s
	err := c.bringUp()
	s.l.copying.Add(-1)
	s.change(func() {
		if f.copy == c {
			f.copy, f.retry = nil, s.l.ticks.Load()+1
		}
		if errors.Is(err, engine.ErrCorrupt) && s.lead == f.l { // see Job.ran
			s.state.Incomplete, f.l.ended = true, true
		}
	})
}

func (c *copying) bringUp() error {
	a, err := c.ask(slotlog.Begin, nil)
	if err != nil {
		return err
	}
	if !a.Incomplete {
		if done, err := c.resend(a.Version); done || err != nil {
			return err
		}
	}
	c.f.l.s.l.counts.copies.Add(1)
	if err := c.compare(); err != nil {
		return err
	}
	if err := c.pace(c.owed); err != nil { // finish cannot wait for the limit, because it acquires the slot
		return err
	}
	for round := 0; ; round++ {
		if round == runningRounds {
			l := c.f.l
			l.s.change(func() { l.paused++ })
			defer l.s.change(func() { l.paused-- })
		}
		if done, err := c.finish(); done || err != nil {
			return err
		}
		if err := c.sendPieces(); err != nil {
			return err
		}
	}
}

func (c *copying) request(kind slotlog.Kind, body []byte) slotlog.Request {
	l := c.f.l
	return slotlog.Request{Kind: kind, Slot: l.s.n, Term: l.term, Whole: l.unanimous, Number: c.number, Body: body}
}

// ask sends a request of the copy, and waits until the follower has accepted it.
func (c *copying) ask(kind slotlog.Kind, body []byte) (slotlog.Answer, error) {
	r, l := c.request(kind, body), c.f.l
	l.s.mu.Lock()
	ended := l.ended || l.s.l.closed()
	l.s.mu.Unlock()
	if ended { // so the entries that were read may be another leader's
		return slotlog.Answer{}, errDeposed
	}
	a, err := await(c.t, func(done func(slotlog.Answer, error)) { l.s.l.askAlone(c.f.id, &r, done) })
	l.s.l.counts.copiedBytes.Add(int64(len(body) + len(a.Body)))
	if err == nil && a.Status == slotlog.Refused {
		c.f.answered(0, &a, nil)
	}
	if err == nil && a.Status != slotlog.Accepted {
		err = errRetry
	}
	return a, err
}

// resend sends the writes from a version on, if this node has them.
func (c *copying) resend(from slotlog.Version) (done bool, err error) {
	l := c.f.l
	if _, err := l.ownWrite(c.t); err != nil {
		return false, err
	}
	defer l.s.release()
	l.s.mu.Lock()
	recent, to := l.s.lendRecent(), l.s.state.Version
	l.s.mu.Unlock()
	writes, ok := between(recent, from, to)
	if !ok {
		return false, nil
	}
	for i := range writes {
		r := &writes[i]
		r.Term, r.Whole = l.term, l.unanimous
		c.f.out.send(r, waiter{to: c.f})
	}
	c.resume(c.request(slotlog.Confirm, nil))
	return true, nil
}

// resume sends the request that gives the follower the leader's version, and all later messages. The caller must have
// acquired the slot.
func (c *copying) resume(r slotlog.Request) {
	f, l := c.f, c.f.l
	l.s.mu.Lock()
	r.Before, r.Version, r.Time = l.s.state.Version, l.s.state.Version, l.s.l.o.Store.Clock().Last()
	if r.Kind == slotlog.Finish && l.s.l.advanced.Load() && len(r.Body)+l.s.receipts.Large() <= pieceBytes+maxReceipts {
		r.Receipts = l.s.receipts.AppendAll(nil, r.Version)
	}
	seq := l.seq
	f.copy = nil
	f.streams = true
	f.since = seq
	f.retry = l.s.l.ticks.Load() + 1
	l.s.mu.Unlock()
	f.out.send(&r, waiter{to: f, tag: seq})
}

// finish sends the last entries, if they are few.
func (c *copying) finish() (done bool, err error) {
	l := c.f.l
	if _, err := l.ownWrite(c.t); err != nil {
		return false, err
	}
	defer l.s.release()
	if c.pieces() > 1 {
		return false, nil
	}
	changes, err := c.export()
	if err == nil {
		l.s.l.counts.copiedBytes.Add(int64(len(changes)))
		c.resume(c.request(slotlog.Finish, changes))
	}
	return err == nil, err
}

// export returns the next entries to send.
func (c *copying) export() ([]byte, error) {
	s := c.f.l.s
	s.mu.Lock()
	keys := c.take()
	s.mu.Unlock()
	return await(c.t, func(done func([]byte, error)) { s.l.logged.Export(keys, done) })
}

// sendPieces sends about as many entries as are dirty now, except for the last piece.
func (c *copying) sendPieces() error {
	for range c.pieces() - 1 {
		changes, err := c.export()
		if err == nil {
			err = c.pace(len(changes))
		}
		if err == nil {
			_, err = c.ask(slotlog.Replace, changes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// listed is a range with this node's entries in it.
type listed struct {
	replica.Range
	items []replica.Item
}

// sumOf returns the digest of some entries. It is 0 if a value could not be read.
func sumOf(items []replica.Item) uint64 {
	sum := uint64(1)
	for i := range items {
		sum += items[i].Sum
		if items[i].Sum == 0 {
			return 0
		}
	}
	return sum
}

func (s *slot) list(t task.Tasks, r replica.Range, most int, sums bool) (replica.Listing, error) {
	return await(t, func(done func(replica.Listing, error)) { s.l.logged.List(s.n, r, most, sums, done) })
}

// compare notes the entries that differ. If they are many, it sends some before it has ended.
func (c *copying) compare() (err error) {
	s := c.f.l.s
	var ranges []listed
	for _, space := range replica.Spaces(s.n) {
		if replica.IsSpreadSpace(space) && !s.l.advanced.Load() { // these are empty, and version 0.2.0 does not know them
			continue
		}
		for from, more := uint64(0), true; more; {
			page, err := s.list(c.t, replica.Range{Space: space, From: from, Last: math.MaxUint64}, rangeEntries, true)
			if err != nil {
				return err
			}
			ranges = append(ranges, listed{replica.Range{Space: space, From: from, Last: page.Last}, page.Items})
			from, more = page.Last+1, page.Last != math.MaxUint64
			for fillsRequest(ranges) {
				ranges, err = c.compareRanges(ranges)
				if err != nil {
					return err
				}
			}
		}
	}
	for len(ranges) > 0 && err == nil {
		ranges, err = c.compareRanges(ranges)
	}
	return err
}

// fillsRequest reports whether a request has no room for a further range. Empty ranges of spread databases have room of
// their own, so that they cost no round trip.
func fillsRequest(ranges []listed) bool {
	extra := 0
	for _, x := range ranges {
		if replica.IsSpreadSpace(x.Space) && len(x.items) == 0 {
			extra++
		}
	}
	return len(ranges)-min(extra, replica.Databases) >= rangesAtOnce
}

// compareRanges compares some ranges, and returns the rest of each that the follower's answer does not cover.
//
// The request has the space, the first and last hash and the digest of each range. For each, the answer has a 0 if the
// digest is equal. Otherwise it has a 1, the last hash that it covers, and the number, names and sums of the entries.
func (c *copying) compareRanges(ranges []listed) (left []listed, err error) {
	var body []byte
	for _, x := range ranges {
		body = appendFixed(append(body, x.Space), x.From, x.Last, sumOf(x.items))
	}
	a, err := c.ask(slotlog.Compare, body)
	if err != nil {
		return nil, err
	}
	talk := len(body) + len(a.Body)
	c.owed += talk
	if err := c.pace(talk); err != nil {
		return nil, err
	}
	r := slotlog.NewReader(a.Body)
	for _, x := range ranges {
		if r.Below(2) == 0 {
			continue
		}
		last, theirs := r.Fixed(), map[string]uint64{}
		var names [][]byte
		for range r.Count() {
			name := r.Bytes()
			names, theirs[string(name)] = append(names, name), r.Fixed()
		}
		n, _ := slices.BinarySearchFunc(x.items, last, func(x replica.Item, last uint64) int {
			return cmp.Or(cmp.Compare(x.Key.Hash, last), -1)
		})
		c.differ(x.Space, x.items[:n], names, theirs)
		if last < x.Last {
			left = append(left, listed{replica.Range{Space: x.Space, From: last + 1, Last: x.Last}, x.items[n:]})
		}
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return left, c.sendPieces()
}

// differ notes this node's entries that the follower lacks, and those that only the follower has.
func (c *copying) differ(space uint8, own []replica.Item, names [][]byte, theirs map[string]uint64) {
	s := c.f.l.s
	s.mu.Lock()
	defer s.mu.Unlock()
	note := func(name []byte, size int) {
		c.owed += len(name) + size
		c.note(space, name, max(size, c.dirty[entryID{space, string(name)}]-len(name)))
	}
	for _, x := range own {
		if x.Sum == 0 || theirs[string(x.Key.Name)] != x.Sum {
			note(x.Key.Name, x.Size)
		}
		delete(theirs, string(x.Key.Name))
	}
	for _, name := range names {
		if _, extra := theirs[string(name)]; extra {
			note(name, 0)
		}
	}
}

// compare answers a request of compareRanges.
func (s *slot) compare(t task.Tasks, request []byte) (answer []byte, err error) {
	r := slotlog.NewReader(request)
	for n := 0; r.More() && n < rangesAtOnce+replica.Databases; n++ {
		x, sum := replica.Range{Space: uint8(r.Below(engine.SpaceCount)), From: r.Fixed(), Last: r.Fixed()}, r.Fixed()
		page, err := s.list(t, x, 2*rangeEntries, true)
		if err != nil {
			return nil, err
		}
		if page.Last == x.Last && sum != 0 && sumOf(page.Items) == sum {
			answer = append(answer, 0)
			continue
		}
		answer = binary.AppendUvarint(appendFixed(append(answer, 1), page.Last), uint64(len(page.Items)))
		for _, item := range page.Items {
			answer = appendFixed(slotlog.AppendBytes(answer, item.Key.Name), item.Sum)
		}
	}
	return answer, r.End()
}

func appendFixed(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return b
}
