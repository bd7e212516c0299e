package command

import (
	"bytes"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// bundle is what joined is on a node that stands alone: simple writes of a pipeline that follow one another, and whose
// keys are in one slot. They are one transaction, and so one write of the slot's log. Each has its own reply, but if the
// transaction fails, they all do. A loose bundle differs: see bundle_loose.go.
type bundle struct {
	members []member
	words   [][]byte  // of all of them
	keys    []int     // the index of each one's key in the transaction
	shared  [][]byte  // memory for expect
	loose   looseKind // see bundle_loose.go
	touch   bool      // the members of a loose one count as accesses
}

// member is a command of a bundle.
type member struct {
	row          *row
	from, to     int    // its words
	end          int    // of its reply
	hash         uint64 // of its key
	slot         uint16
	failed       bool
	idle         bool // it is known to have changed nothing
	hits, misses int32
}

// bundles reports whether a command may be a member.
func (h *hint) bundles() bool {
	return h.joins && h.mode == replica.Write && h.row.overwrites == nil
}

// gather makes a call that of a bundle, if the next commands can be members.
func (w *worker) gather(c *call) {
	a, b := &w.ahead, &w.bundle
	if a.next == 0 || a.next >= len(a.hints) || c.key.Name == nil {
		return
	}
	first, second := &a.hints[a.next-1], &a.hints[a.next]
	inOneSlot := second.key.Slot == c.key.Slot && first.bundles() && second.bundles() && w.srv.coordinator.Logs()
	if !inOneSlot && (c.Database != 0 || !a.beginsLoose(a.next-1)) || !w.mayBundle(c) {
		return
	}
	if !c.cl.unrestricted() {
		a.stopAtDenied(c.cl.user())
	}
	b.members, b.words, b.loose = b.members[:0], b.words[:0], notLoose
	if inOneSlot {
		w.gatherInSlot(c)
	} else {
		w.gatherLoose(c)
	}
	if len(b.members) > 1 {
		c.bundle, c.key.Name = b, nil
	} else {
		clear(b.words) // they would keep an input buffer alive
	}
}

// gatherInSlot adds the call and the commands after it to the worker's bundle, as far as they can be members.
func (w *worker) gatherInSlot(c *call) {
	a, b := &w.ahead, &w.bundle
	most, size := maxReplyBytes/c.cl.inflight.expectedReply(), 0
	for i := a.next - 1; i < len(a.hints) && len(b.members) < most; i++ {
		h, args := &a.hints[i], a.cmds[i]
		size += wordBytes(args)
		if !h.bundles() || h.key.Slot != c.key.Slot || size > maxArgBytes ||
			len(b.words)+len(args) > mostWords || h.row.has(denyoom) != c.row.has(denyoom) {
			break
		}
		b.add(h.row, args, &h.key)
	}
}

// mayBundle reports whether the client's commands may be a bundle.
func (w *worker) mayBundle(c *call) bool {
	return !c.tracks && !c.cl.caching && c.s.Replies() && w.unobserved() &&
		(c.row.has(readonly) || !w.srv.Settings().evicts())
}

func (b *bundle) add(r *row, args [][]byte, k *engine.Key) {
	b.members = append(b.members, member{row: r, from: len(b.words), to: len(b.words) + len(args), hash: k.Hash, slot: k.Slot})
	b.words = append(b.words, args...)
}

// claim adds the keys to the call's transaction.
func (b *bundle) claim(c *call) {
	for i := range b.members {
		m := &b.members[i]
		c.pos, c.Keys = append(c.pos, m.from+m.row.first), append(c.Keys, c.Txn.Key(b.keyOf(i, c.Database)))
	}
}

// keyOf returns the key of member i.
func (b *bundle) keyOf(i int, database uint8) engine.Key {
	m := &b.members[i]
	return engine.Key{Slot: m.slot, Space: database, Hash: m.hash, Name: b.words[m.from+m.row.first]}
}

// flags returns the flags of the members.
func (b *bundle) flags() (has flag) {
	for i := range b.members {
		has |= b.members[i].row.flags
	}
	return has
}

// next makes the call that of member i.
func (b *bundle) next(c *call, i int) *member {
	m := &b.members[i]
	c.row, c.Args, c.Keys = m.row, b.words[m.from:m.to], b.keys[i:i+1]
	return m
}

// decide runs the members. They share the open collections, unless one of them fails.
func (b *bundle) decide(c *call, t *replica.Txn) {
	row, args := c.row, c.Args
	b.keys = c.Keys
	defer func() {
		c.row = row
		c.Args = args
		c.Keys = b.keys
		c.Failed = false
		c.InBatch = false
	}()
	if t.Logged() {
		c.followTime(t)
		if b.together(c, t) || t.Again() {
			return
		}
		t.Revert()
		c.W.Truncate(0)
		c.InBatch = false
	}
	for i := 0; i < len(b.members) && !t.Again(); i++ {
		m := b.next(c, i)
		c.Failed, c.hits, c.misses = false, 0, 0
		c.decide(t)
		m.end = c.W.Len()
		m.failed = c.Failed
		m.hits = c.hits
		m.misses = c.misses
	}
}

// followTime gives the call the time of its transaction, which the log of a slot moves forward while the call waits.
func (c *call) followTime(t *replica.Txn) {
	if t.Now() > c.Now {
		c.Now, c.Wall = t.Now(), time.Now()
	}
}

// together runs the members, and stores a collection only after the last one in a row that uses it. It returns false if
// one has failed.
func (b *bundle) together(c *call, t *replica.Txn) (ok bool) {
	c.Opened, c.InBatch = c.Opened[:0], true
	for i, inRow := 0, 0; i < len(b.members); i, inRow = i+1, inRow+1 {
		m := b.next(c, i)
		if inRow%prefetchKeys == 1 && len(c.Opened) > 0 {
			b.expect(c, i)
		}
		c.Failed = c.Failed || t.Corrupt(b.keys[i])
		if !c.Failed {
			c.handle()
		}
		m.end, m.failed = c.W.Len(), false
		goesOn := i+1 < len(b.members) && b.keys[i+1] == b.keys[i] && b.members[i+1].row.has(typed) && !c.MustStore()
		if !c.Failed && !goesOn && len(c.Opened) > 0 {
			c.store()
			c.Opened, inRow = c.Opened[:0], -1
		}
		if c.Failed {
			return false
		}
	}
	return true
}

// expect is that of joined.
func (b *bundle) expect(c *call, i int) {
	v, ok := c.Opened[0].Value.(expecter)
	if !ok {
		return
	}
	defer c.recover()
	b.shared = b.shared[:0]
	for n := i; n < min(i+prefetchKeys, len(b.members)) && b.keys[n] == b.keys[i]; n++ {
		m := &b.members[n]
		b.shared = m.row.appendMember(b.shared, b.words[m.from:m.to])
	}
	v.Expect(b.shared)
}

// fail gives each member the error that the call has replied.
func (b *bundle) fail(w *resp.Writer) {
	size := w.Len()
	for i := range b.members {
		if i > 0 {
			w.Raw(w.Bytes()[:size])
		}
		b.members[i].end, b.members[i].failed = w.Len(), true
	}
}

// executed records the members after the end of the transaction.
func (b *bundle) executed(c *call, took time.Duration) {
	b.keys = c.Keys
	if c.Failed {
		b.fail(c.W)
	}
	mark := 0
	for i := range b.members {
		m := b.next(c, i)
		c.Failed, c.hits, c.misses = m.failed && mark < c.W.Len(), m.hits, m.misses
		c.wk.executed(c, took, mark)
		mark = m.end
	}
}

// put adds the commands to a request.
func (b *bundle) put(l *letter) {
	l.words = slices.Grow(l.words, len(b.words))
	l.put(len(b.members))
	for _, m := range b.members {
		l.putWords(b.words[m.from:m.to])
	}
}

// read reads what put has written.
func (b *bundle) read(s *Server, database uint8, l *letter) {
	b.members, b.words = b.members[:0], b.words[:0]
	var r *row
	var k engine.Key
	var last [][]byte
	for range l.upTo(len(l.words)) {
		args := l.someWords()
		if len(args) == 0 || len(args) != len(last) || !bytes.Equal(args[0], last[0]) { // usually it is the same, and so is the key
			r = s.rowOf(args)
		}
		last = args
		if r == nil || !r.oneKey() || !r.has(joins) {
			l.bad = true
			continue
		}
		if name := args[r.first]; len(b.members) == 0 || !bytes.Equal(name, k.Name) {
			replica.SetKey(&k, database, name)
		}
		b.add(r, args, &k)
	}
	if len(b.members) == 0 {
		l.bad = true
		b.add(s.table.all["ping"], ping, &engine.Key{})
	}
}

// putResults adds where the replies end. size is that of all replies, or of the error of the whole bundle.
func (b *bundle) putResults(l *letter, size int) {
	for _, m := range b.members {
		l.put(min(m.end, size), bit(m.failed))
	}
}

// takeResults reads what putResults has written. size is that of all replies.
func (b *bundle) takeResults(l *letter, size int) {
	for i := range b.members {
		b.members[i].end, b.members[i].failed = l.upTo(size), l.flag()
	}
}
