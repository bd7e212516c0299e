package exact

import (
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// ballot is an owner's answer to a candidate.
type ballot struct {
	id     ring.ID
	answer slotlog.Answer
	err    error
}

// elect makes this node the leader, or finds the owner that must lead instead.
//
// The candidate gives its own promise last. So it goes on accepting the previous leader's writes until that has given
// its promise, and usually has all of them.
func (s *slot) elect(t task.Tasks, v *View) error {
	l, owners := s.l, s.l.owners(v, s.n)
	if err := l.maySwitchOn(v); err != nil {
		return err
	}
	if !l.reaches(v, &owners) {
		return ErrNoMajority
	}
	if !l.usable() {
		return errRetry
	}
	s.mu.Lock()
	own, needsAll := s.stateNow(), s.needsAll
	term := max(own.Promised, s.highest).Next(v.Decision)
	s.mu.Unlock()
	if term.Decision() != v.Decision || v.Decision < l.saved.Load().decision { // a newer view is on its way
		return errRetry
	}
	voters, err := s.canvass(t, v, &owners, term, own, needsAll || own.Lost)
	if err != nil {
		return err
	}
	s.acquire(t)
	s.mu.Lock()
	voters[0].State = s.stateNow()
	leader, ok := voters.Elect(&owners)
	switch {
	case !ok || voters[0].Promised != own.Promised || l.view.Load().Decision != v.Decision || !l.ready.Load():
		err = errRetry // the promise to another candidate ends this one's candidacy
	case s.backsOutFor(newestComplete(voters)):
		err = errRetry
	case leader != v.Self:
		s.goVia(leader, true)
		s.needsAll = false
	default:
		s.mu.Unlock()
		return s.takeLead(t, v, owners, voters, term)
	}
	s.acquired = false
	s.drive()
	return err
}

// canvass asks the other owners for promises until there are enough. If all is set, it waits for all that answer.
func (s *slot) canvass(t task.Tasks, v *View, o *slotlog.Owners, term slotlog.Term, own slotlog.State, all bool) (
	slotlog.Voters, error) {
	calls, ids := task.NewCalls[*ballot](t), o.All()
	s.mu.Lock()
	offered := s.offered()
	s.mu.Unlock()
	for i, life := range s.l.livesOf(ids) {
		if id := ids[i]; id != v.Self && s.l.up(v, id) {
			r := slotlog.Request{Kind: slotlog.Promise, Slot: s.n, Term: term, Number: life, Before: offered}
			calls.Start(func(done func(*ballot)) {
				s.l.ask(id, &r, func(a slotlog.Answer, err error) {
					s.l.o.Store.Clock().Observe(a.Time())
					done(&ballot{id, a, err})
				})
			})
		}
	}
	defer calls.Rest(func(*ballot) {}, func() {})
	voters, failure := slotlog.Voters{{ID: v.Self, State: own}}, error(ErrNoMajority)
	for {
		_, ok := voters.Elect(o)
		switch {
		case ok && (!all || calls.Open() == 0):
			return voters, nil
		case calls.Open() == 0:
			s.mu.Lock()
			defer s.mu.Unlock()
			if voters.Quorum(o) && s.backsOutFor(newestComplete(voters)) {
				return nil, errRetry
			}
			return nil, failure
		}
		switch b := calls.Next(); {
		case b.err == nil && b.answer.Status == slotlog.Accepted:
			voters = append(voters, slotlog.Voter{ID: b.id, State: b.answer.State})
		case b.err == nil && b.answer.Status == slotlog.Refused:
			s.mu.Lock()
			s.highest = max(s.highest, b.answer.Promised)
			s.mu.Unlock()
			return nil, errRetry
		default:
			failure = errRetry
		}
	}
}

// livesOf returns the lives that some members have last reported.
func (l *Log) livesOf(ids []ring.ID) []uint64 {
	lives := make([]uint64, len(ids))
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, id := range ids {
		lives[i] = l.lives[id]
	}
	return lives
}

// takeLead stores this node's promise with the first write of the term, and sends that. It releases the slot.
func (s *slot) takeLead(t task.Tasks, v *View, o slotlog.Owners, voters slotlog.Voters, term slotlog.Term) error {
	l := &leadership{s: s, self: v.Self, term: term, unanimous: voters.AllAnswered(&o), owners: o}
	l.followers, l.used = l.few[:0], s.l.o.Store.Clock().Report()
	for _, id := range o.All() {
		if id == v.Self {
			continue
		}
		f := follower{l: l, id: id, out: s.l.outbox(id), bit: 1 << len(l.followers), vote: slotlog.Full, streams: s.l.up(v, id)}
		if i := slices.IndexFunc(voters, func(x slotlog.Voter) bool { return x.ID == id }); i >= 0 && !l.unanimous {
			f.vote = voters[i].Vote()
		}
		l.followers = append(l.followers, f)
	}
	journal := l.journal(anySize)
	pos, err := await(t, func(done func(engine.Position, error)) {
		s.l.logged.Lead(s.n, voters[0].Version, &journal, func(h slotlog.History, pos engine.Position, err error) {
			l.history = h
			done(pos, err)
		})
	})
	if err != nil {
		s.release()
		return err
	}
	// The promise counts only when it is durable.
	err = awaitErr(t, func(done func(error)) { s.l.commit(pos, done) })
	s.mu.Lock()
	s.state.Promised, s.asked = term, term
	s.state.Incomplete, s.copy = false, 0
	s.needsAll = false
	if err != nil {
		s.state.Version, s.acquired = journal.Version, false
		s.drive()
		return err
	}
	s.lead = l
	if l.unanimous {
		s.l.lost.Remove(s.n)
	}
	if life := s.l.life.Load(); !s.l.lost.Has(s.n) {
		l.intactLife = life
	}
	s.likely.Store(l)
	s.mu.Unlock()
	s.l.counts.elections.Add(1)
	l.publish(nil, &journal)
	err = l.loadIntent(t)
	if err == nil {
		err = l.reclaim(t)
	}
	if err != nil {
		s.change(func() { l.ended = true })
	}
	if err == errDeposed {
		return errRetry
	}
	return err
}

// ownWrite acquires the slot for a task of the leader, and returns the journal for a write. It fails if the term has ended.
func (l *leadership) ownWrite(t task.Tasks) (*replica.Journal, error) {
	l.s.acquire(t)
	l.s.mu.Lock()
	leads := l.s.lead == l && !l.ended
	l.s.mu.Unlock()
	if !leads {
		l.s.release()
		return nil, errDeposed
	}
	j := l.journal(anySize)
	return &j, nil
}
