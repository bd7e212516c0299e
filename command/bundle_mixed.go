package command

import (
	"slices"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// The members of a mixed bundle come from different clients, each of which waits for one simple command. They are
// collected during a round of the front end, and started at its end as a command of the first member's client. A part
// becomes a command of its own client, so the others do not wait for it.

// share is a client's command in a mixed bundle. Only the session's turn may use it, except between its start and the
// Done of its Later.
type share struct {
	cl    *client
	wk    *worker
	row   *row
	args  [][]byte
	buf   []byte // memory of args
	key   engine.Key
	terms terms
	wall  time.Time
	later *resp.Later
	ended func() bool // the method value of finish, created once

	// The results. If there is a part, it has the others.
	part         *started
	bundle       *started // for the worker to reuse; may be nil
	err          error
	pos          engine.Position
	took         time.Duration
	failed       bool
	waited       bool // see coordinator.Call.Waited
	hits, misses int32
}

// terms are what the members of a mixed bundle have in common.
type terms struct {
	account  *acl.Account
	quorum   coordinator.Quorum
	kind     looseKind
	proto    uint8
	database uint8
	touch    bool
	denyoom  bool
}

const (
	// maxShared bounds the arguments of a share, and the recent replies of its client, in bytes.
	maxShared = coordinator.MaxQuick
	// keepShared bounds the memory that a client keeps for the arguments of its next share, in bytes.
	keepShared = 512
	// unsharedCommands is how many of a client's commands run alone after a share has done more harm than good.
	unsharedCommands = 64
)

// mixer collects the shares of a round. It belongs to a runner of the front end.
type mixer struct {
	waiting []*share
	members []*share // memory for those of one bundle
}

// share makes a command wait for the end of the round. It returns false if the command must run by itself.
func (w *worker) share(c *call) bool {
	round, f := c.s.Round(), &c.cl.inflight
	if round == nil || len(w.ahead.cmds) != 1 || len(f.keys) > 0 || f.expectedReply() > maxShared {
		return false
	}
	if f.unshared > 0 {
		f.unshared--
		return false
	}
	kind := w.kindOfShare(c)
	if kind == notLoose {
		return false
	}
	m, _ := round.State.(*mixer)
	if m == nil {
		m = new(mixer)
		round.State = m
	}
	if len(m.waiting) == coordinator.MaxParts || kind != exactWrite && m.has(c.key.Hash) {
		return false
	}
	m.waiting = append(m.waiting, c.newShare(kind))
	return true
}

// kindOfShare returns the kind of bundles that a command may be a member of.
func (w *worker) kindOfShare(c *call) looseKind {
	r := c.row
	if !r.has(joins) || w.srv.overlapOf(r) == noOverlap || c.cl.tracker.Load() != nil || !w.mayBundle(c) ||
		wordBytes(c.Args) > maxShared || len(c.Args) > mostWords/coordinator.MaxParts || r.large(c.Args) {
		return notLoose
	}
	if c.key.Name == nil {
		replica.SetKey(&c.key, c.Database, c.Args[r.first])
	}
	h := hint{row: r, mode: r.mode(c.Args), joins: true}
	switch {
	case h.bundles() && w.srv.coordinator.Logs():
		return exactWrite
	case c.Database != 0 || c.view != nil && !c.view.serves(c.key.Slot):
		return notLoose
	}
	return h.plainKind(c.Args)
}

// has reports whether a key with a hash has a share.
func (m *mixer) has(hash uint64) bool {
	return slices.ContainsFunc(m.waiting, func(s *share) bool { return s.key.Hash == hash })
}

// newShare copies a call, and reserves the place of its reply.
func (c *call) newShare(kind looseKind) *share {
	cl := c.cl
	if cl.share == nil {
		cl.share = &share{cl: cl, wk: c.wk}
		cl.share.ended = cl.share.finish
	}
	s := cl.share
	s.buf, s.args = copyWords(s.buf[:0], s.args[:0], c.Args)
	s.row, s.key, s.wall = c.row, c.key, c.Wall
	s.key.Name = s.args[c.row.first]
	s.terms = terms{cl.account.Load(), cl.quorum, kind, uint8(c.W.Proto()), c.Database, c.touches(c.row), c.row.has(denyoom)}
	if kind != plainRead {
		cl.writes()
	}
	s.later = c.s.Later(false)
	s.later.Then(s.ended)
	cl.inflight.keys, cl.inflight.shares, c.pending = append(cl.inflight.keys, pendingKey{}), true, true
	return s
}

// End starts the shares of a round. Writes that look first are one transaction if they have the same slot.
func (m *mixer) End() {
	for i := 0; i < len(m.waiting); {
		first := m.waiting[i]
		inSlot := func(s *share) bool { // strings may do without the log where collections cannot
			return s.key.Slot == first.key.Slot && s.terms == first.terms && s.row.has(typed) == first.row.has(typed)
		}
		if first.terms.kind == exactWrite && (!first.isLedHere() || slices.ContainsFunc(m.waiting[i+1:], inSlot)) {
			m.start(notLoose, inSlot)
		} else {
			i++
		}
	}
	for len(m.waiting) > 0 {
		first := m.waiting[0]
		m.start(first.terms.kind, func(s *share) bool { return s.terms == first.terms })
	}
}

// isLedHere reports whether a share can be a member of a loose bundle of writes that look first.
func (s *share) isLedHere() bool {
	v := s.wk.srv.topology.Load()
	return s.terms.database == 0 && (v == nil || v.advertised(s.key.Slot))
}

// start starts the waiting shares that meet a condition as one bundle. A panic closes their clients.
func (m *mixer) start(loose looseKind, meets func(*share) bool) {
	m.waiting = slices.DeleteFunc(m.waiting, func(s *share) bool {
		ok := meets(s)
		if ok {
			m.members = append(m.members, s)
		}
		return ok
	})
	w := m.members[0].wk
	err := w.srv.guarded(m.members[0].row.full, func() error {
		w.startMixed(m.members, loose)
		return nil
	})
	if err != nil { // the outcome is unknown, as after a panic in a session's turn
		for _, s := range m.members {
			s.cl.s.Kill()
		}
	}
	clear(m.members)
	m.members = m.members[:0]
}

// startMixed starts a mixed bundle. w is the worker of its first member.
func (w *worker) startMixed(shares []*share, loose looseKind) {
	first, b := shares[0], &w.bundle
	b.members = b.members[:0]
	b.words = b.words[:0]
	b.loose = loose
	b.touch = first.terms.touch
	for _, s := range shares {
		b.add(s.row, s.args, &s.key)
	}
	w.begin()
	c := first.call()
	c.Now, c.Txn, c.bundle = w.srv.store.Now(c.Wall), w.txn, b
	c.claim()
	x := w.newStarted(c)
	x.shares = append(x.shares, shares...)
	x.replies = *resp.NewWriter(int(first.terms.proto), x.replies.Bytes()[:0])
	x.call.W = &x.replies
	w.srv.inFlight.Add(1)
	panicked := true
	defer func() {
		if panicked && !x.uncounted.Swap(true) { // it may never end, and the node must be able to stop
			w.srv.inFlight.Done()
		}
	}()
	x.prepare()
	if x.request.Written != nil {
		x.request.Written = new(coordinator.Written)
	}
	w.srv.coordinator.Start(&x.request)
	panicked = false
}

// call makes the call of the share's worker that of the share.
func (s *share) call() *call {
	c := s.wk.newCall(s.cl, s.args)
	c.row = s.row
	c.W = s.later.Writer()
	c.Wall = s.wall
	c.Database = s.terms.database
	return c
}

// handOver makes the part of member i a command of that member's client.
func (x *started) handOver(i int, p *started) {
	s, c := x.shares[i], &p.call
	c.s = s.cl.s
	c.cl = s.cl
	c.wk = s.wk
	c.Args = s.args
	c.W = s.later.Writer()
	p.whole = nil
	p.later = s.later
	p.ended = p.finish
	p.startedAt = x.startedAt
	s.part, x.shares[i] = p, nil
	c.srv.inFlight.Add(1)
}

// leaveMixed gives each member of a mixed bundle that is no part back to its session's turn.
func (x *started) leaveMixed() {
	c, b, t := &x.call, x.bundle, x.txn
	srv, took := c.srv, time.Since(x.startedAt)
	if !x.uncounted.Swap(true) {
		defer srv.inFlight.Done()
	}
	if len(x.shares) > 1 && (coordinator.IsTooLarge(t.Err()) || t.Err() == nil && c.Failed) {
		for i, s := range x.shares { // nothing was applied, perhaps because of only one member
			if s != nil {
				srv.coordinator.Start(x.Part(i))
			}
		}
	}
	if c.Failed {
		b.fail(c.W)
	}
	srv.store.Changed(int64(t.Changes()))
	for i, s := range slices.Backward(x.shares) { // x may be in use again after the first one
		if s == nil {
			continue
		}
		m := &b.members[i]
		s.err = t.Err()
		s.pos = t.Pos()
		s.took = took
		s.failed = m.failed
		s.hits = m.hits
		s.misses = m.misses
		if s.err == nil {
			s.later.Writer().Raw(c.W.Bytes()[b.startOf(i):m.end])
		}
		s.waited = x.request.Waited
		if s.err == nil && !m.failed && !m.idle {
			s.cl.written.Follow(x.request.Written, s.key.Slot)
		}
		if i == 0 {
			s.bundle = x
		}
		s.later.Done()
	}
}

// finish does the rest of the command in the session's turn.
func (s *share) finish() bool {
	w, f, size := s.wk, &s.cl.inflight, s.later.Writer().Len()
	if f.queued || s.part != nil || s.waited {
		f.unshared = unsharedCommands
	}
	w.begin()
	if s.part != nil {
		s.part.finish()
	} else {
		c := s.call()
		c.Failed, c.hits, c.misses = s.failed, s.hits, s.misses
		if s.err != nil {
			c.FailInstead(0, w.srv.unmetIn(s.err, s.key.Slot, c.s.TLS()))
		}
		w.dependsOn(s.cl, s.pos, s.terms.kind != plainRead)
		w.executed(c, s.took, 0)
	}
	if s.bundle != nil {
		w.free(s.bundle)
	}
	s.part = nil
	s.bundle = nil
	s.later = nil
	s.err = nil
	if cap(s.buf) > keepShared {
		s.buf, s.args, s.key.Name = nil, nil, nil
	}
	f.shares = false
	s.cl.complete(nil, size)
	return true
}
