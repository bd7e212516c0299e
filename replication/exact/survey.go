package exact

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// A node asks the other members for their states of the slots that it shares with them: when something has changed,
// until all is well, and now and then. Slots in use need no survey, because each write shows who is behind.
//
// A message of kindSurvey has the asker's stage, its decision, the digest of its states, and its life. The answer has the
// stage, and one of the three verdicts below. A list has the slot and the state of each slot that was used or is lost.
// The message has versionAdvanced. If the member rejects that, it runs version 0.2.0, and is asked again in its version.

const (
	otherRing = iota // the member uses another decision, or is not ready
	sameStates
	listedStates
	verdicts
)

const (
	surveyTicks   = 50 // between two surveys if all is well
	maxSurveys    = 64 // that are answered at the same time
	surveyWorkers = 16 // slots that are brought up to date at the same time
)

// slotState is the state of a slot.
type slotState struct {
	slot uint16
	slotlog.State
}

// states returns this node's states of the slots that were used or are lost, ascending.
func (l *Log) states() []slotState {
	all := make([]slotState, 0, l.listed.Load())
	defer func() { l.listed.Store(int32(len(all))) }()
	for n := range uint16(engine.Slots) {
		state := slotlog.State{Lost: l.lost.Has(n)}
		if s := l.slotIfAny(n); s != nil {
			s.mu.Lock()
			state = s.stateNow()
			s.mu.Unlock()
		}
		if state != (slotlog.State{}) {
			all = append(all, slotState{n, state})
		}
	}
	return all
}

// shares reports whether this node and another member own a slot.
func (l *Log) shares(v *View, slot uint16, with ring.ID) bool {
	o := l.owners(v, slot)
	return o.Has(v.Self) && o.Has(with)
}

// digest returns the digest of the states of the slots that this node shares with a member.
func (l *Log) digest(v *View, all []slotState, with ring.ID) (sum uint64) {
	var buffer [64]byte
	for _, x := range all {
		if l.shares(v, x.slot, with) {
			x.Promised = min(x.Promised, 1) // it matters only whether there is one
			sum += xxh3.Hash(x.append(buffer[:0]))
		}
	}
	return sum
}

func (x *slotState) append(b []byte) []byte {
	return x.State.Append(binary.AppendUvarint(b, uint64(x.slot)))
}

// current returns the view if this node's states belong to it, and it will never use an older decision. Otherwise it
// returns nil.
func (l *Log) current() *View {
	if v := l.view.Load(); v != nil && l.ready.Load() && l.saved.Load().decision == v.Decision {
		return v
	}
	return nil
}

var errSurveys = errors.New("exact: too many surveys are being answered")

// serveSurvey answers a message of kindSurvey in a task, because a look at all slots is too long for a connection loop.
// The message begins with its version.
func (l *Log) serveSurvey(from ring.ID, message []byte, answer func([]byte, error)) {
	if l.surveys.Add(1) > maxSurveys {
		l.surveys.Add(-1)
		answer(nil, errSurveys)
		return
	}
	r := slotlog.NewReader(bytes.Clone(message))
	l.goTask(func(task.Tasks) {
		b, err := l.answerSurvey(from, &r)
		l.surveys.Add(-1)
		answer(b, err)
	})
}

// answerSurvey answers a message of kindSurvey.
func (l *Log) answerSurvey(from ring.ID, r *slotlog.Reader) ([]byte, error) {
	messageVersion := byte(r.Number())
	theirs := stage(r.Below(int(stages)))
	decision := r.Number()
	digest := r.Fixed()
	life := r.Fixed()
	if err := r.End(); err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.lives[from] = life
	l.mu.Unlock()
	l.heardVersion(from, messageVersion == version)
	l.heard(from, theirs)
	if l.Excludes(from) {
		return nil, errOlder
	}
	b, v := []byte{kindSurvey, version, l.stageFor(from, messageVersion)}, l.current()
	if v == nil || v.Decision != decision {
		return append(b, otherRing), nil
	}
	states := l.states()
	if l.digest(v, states, from) == digest {
		return append(b, sameStates), nil
	}
	b = append(slices.Grow(b, 16*len(states)), listedStates)
	for i := range states {
		if l.shares(v, states[i].slot, from) {
			b = states[i].append(b)
		}
	}
	return b, nil
}

// report is a member's answer to a survey.
type report struct {
	id     ring.ID
	ok     bool
	states []slotState // those that were not taken yet

	upgraded bool // the member knows versionAdvanced
}

// take returns the member's state of a slot. The slots must be asked for in ascending order.
func (r *report) take(slot uint16) slotlog.State {
	for len(r.states) > 0 && r.states[0].slot < slot {
		r.states = r.states[1:]
	}
	if len(r.states) > 0 && r.states[0].slot == slot {
		return r.states[0].State
	}
	return slotlog.State{}
}

// unknownKindText is in the error with which version 0.1.0 answers a message of a kind that it does not know. Nothing
// else identifies that version.
const unknownKindText = "malformed message"

// askSurvey asks a member for its states.
func (l *Log) askSurvey(v *View, own []slotState, id ring.ID, messageVersion byte, done func(*report)) {
	states, digest := own, l.digest(v, own, id) // only the shared ones are compared
	b := binary.AppendUvarint([]byte{kindSurvey, messageVersion, l.stageFor(id, messageVersion)}, v.Decision)
	b = appendFixed(b, digest, l.life.Load())
	l.o.Transport.Start(id, 0, b, func(b []byte, err error) {
		if err != nil && strings.Contains(err.Error(), unknownKindText) {
			l.heard(id, absent)
			done(&report{id: id, ok: !l.On()})
			return
		}
		upgraded := messageVersion == versionAdvanced
		if upgraded && rejectsVersion(err) {
			l.heardVersion(id, true)
			if l.saved.Load().stage != advanced {
				l.askSurvey(v, own, id, version, done)
				return
			}
		}
		r, err := open(kindSurvey, b, err)
		theirs, verdict := stage(r.Below(int(stages))), r.Below(verdicts)
		if verdict == listedStates {
			states = make([]slotState, 0, len(own))
		}
		for r.More() {
			states = append(states, slotState{uint16(r.Below(engine.Slots)), r.State()})
		}
		ok := err == nil && r.End() == nil
		if ok {
			l.heardVersion(id, !upgraded)
			l.heard(id, theirs)
		}
		done(&report{id, ok && verdict != otherRing, states, ok && upgraded})
	})
}

// surveyLoop runs the surveys. The pause after one that leaves something to do grows, up to ten ticks.
func (l *Log) surveyLoop() {
	x := surveyor{l: l}
	for pause := time.Duration(0); !l.closed(); {
		pause = min(max(2*pause, l.tick()/8), 10*l.tick())
		wait := pause
		if v := l.current(); v != nil && x.survey(v) {
			pause, wait = 0, surveyTicks*l.tick()
		}
		if l.surveyNow.Wait(l.ctx, wait) {
			pause = 0
		}
	}
}

// surveyor is the state of the surveys.
type surveyor struct {
	l        *Log
	decision uint64
	arrived  [engine.Slots]bool // by that decision

	newest    [engine.Slots]slotlog.Version // of each slot at the previous survey
	continues bool                          // the same members have answered that survey, and its standing is valid
	lags      bool                          // that survey has found this node lagging
	lagsSince int64                         // the tick of the first survey in a row that has

	working atomic.Bool // a task does what an earlier survey has called for
}

// need is a slot that must be brought up to date.
type need struct {
	slot  uint16
	renew bool
}

// survey asks all members, and does what their states call for. It returns false if another survey is needed soon.
func (x *surveyor) survey(v *View) (well bool) {
	l := x.l
	if x.decision != v.Decision {
		x.decision, x.arrived = v.Decision, [engine.Slots]bool{}
	}
	found := &standing{view: v, asked: l.contacts(v), tick: l.ticks.Load()}
	own := l.states()
	reports := x.ask(v, own, found)
	answered := found.complete()
	previous := l.validStanding()
	x.continues = previous != nil && slices.Equal(previous.answered, found.answered)
	if now := l.current(); now == nil || now.Decision != v.Decision || now.Cluster != v.Cluster {
		return false
	}
	spans := l.o.Spans() && len(v.Members) > 1 || l.spanning.open.Load() > 0
	if (l.On() || spans) && allUpgraded(v, reports) {
		l.wantAdvance()
	}
	todo := x.judge(v, append([]*report{{id: v.Self, states: own}}, reports...), found)
	x.publish(found)
	l.caughtUp.Store(!todo.behind && answered)
	l.o.Store.Status().SetUnsure(l.Lost())
	if v.Moving && !todo.awaited && l.arrived.Swap(v.Decision) != v.Decision {
		l.o.Progress()
	}
	begun := x.work(v, &todo)
	return begun && answered && !l.advancing() && !todo.awaited && !todo.behind && len(todo.needs) == 0 && len(found.lagging) == 0
}

// work has a task do what a survey calls for. That may take as long as a copy, so it waits for one tick at most, and the
// surveys go on. It returns false if the previous task has not ended.
func (x *surveyor) work(v *View, t *todo) (begun bool) {
	if len(t.needs) == 0 && len(t.foreign) == 0 {
		return true
	}
	if x.working.Swap(true) {
		return false
	}
	l := x.l
	ended, began := l.o.Tasks.NewSignal(), l.o.Tasks.Now()
	l.goTask(func(tasks task.Tasks) {
		x.catchUp(t.needs)
		x.dropAll(v, t.foreign)
		x.working.Store(false)
		ended.Set()
		if tasks.Now()-began >= l.tick() {
			l.surveyNow.Set()
		}
	})
	ended.Wait(l.ctx, l.tick())
	return true
}

// todo is the outcome of a survey.
type todo struct {
	needs   []need
	foreign []uint16 // slots that this node has a state of, and does not own
	behind  bool     // this node lacks writes, or may have lost some
	awaited bool     // the change of the ring must wait for a slot that this node gains, or that loses a copy
}

// judge compares the owners' states of each slot. The first report is this node's. Most slots have the same owners and
// states as the previous slot, so judge reuses its finding.
func (x *surveyor) judge(v *View, reports []*report, found *standing) (t todo) {
	var owners slotlog.Owners
	var owning []*report
	var voters slotlog.Voters
	var f slotlog.Finding
	var owns, gains, shrinks, untouched bool
	for n := range uint16(engine.Slots) {
		next := x.l.owners(v, n)
		changed := n == 0 || !sameList(next.First, owners.First) || !sameList(next.Second, owners.Second)
		if changed {
			owners, owns, gains = next, next.Has(v.Self), !slices.Contains(next.First, v.Self)
			shrinks = len(next.Second) < len(next.First) && slices.Contains(next.Second, v.Self)
			owning = slices.DeleteFunc(slices.Clone(reports), func(r *report) bool { return r.id != v.Self && !next.Has(r.id) })
			voters = make(slotlog.Voters, len(owning))
		}
		for i, r := range owning {
			if state := r.take(n); changed || state != voters[i].State {
				voters[i], changed = slotlog.Voter{ID: r.id, State: state}, true
			}
		}
		if changed && owns {
			f = voters.Survey(&owners, v.Decision)
			untouched = !slices.ContainsFunc(voters, func(v slotlog.Voter) bool { return v.State != slotlog.State{} })
			if !gains {
				found.noteQuorum(&owners, voters)
			}
		}
		if owns && !gains && !untouched {
			x.noteLagging(n, &owners, voters, f.Unused, found)
		}
		switch state := voters[0].State; {
		case owns:
			x.judgeSlot(v, n, state, f, gains, shrinks, &t)
		case state != (slotlog.State{}) && v.Settled:
			t.foreign = append(t.foreign, n)
		}
	}
	return t
}

// sameList reports whether two lists are the same in memory.
func sameList(a, b []ring.ID) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// judgeSlot notes what a finding calls for. gains says that this node owns the slot only in the second ring, and
// shrinks that it stays an owner of a slot that loses a copy.
func (x *surveyor) judgeSlot(v *View, n uint16, state slotlog.State, f slotlog.Finding, gains, shrinks bool, t *todo) {
	l := x.l
	if f.Unused && state.Lost {
		l.lost.Remove(n)
	}
	x.arrived[n] = x.arrived[n] || f.Arrived
	awaited, renew := (gains || shrinks) && !x.arrived[n], f.Renew && state.Lost
	inUse := (f.Lead || f.Behind) && l.hasChanged(n, state) // its leader will notice
	behind := f.Behind && !inUse && !gains
	t.awaited, t.behind = t.awaited || awaited, t.behind || behind || state.Lost && !f.Unused
	if f.Lead && (awaited || renew || !inUse && (behind || l.first(v, n, nil) == v.Self)) {
		t.needs = append(t.needs, need{n, renew})
	}
}

// hasChanged reports whether a slot has been written since it had a state.
func (l *Log) hasChanged(n uint16, since slotlog.State) bool {
	s := l.slot(n)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.Version != since.Version
}

// ask returns the reports of the members that a standing names, and notes in it who has given one.
func (x *surveyor) ask(v *View, own []slotState, s *standing) (reports []*report) {
	calls := task.NewCalls[*report](x.l.o.Tasks)
	for _, member := range s.asked {
		calls.Start(func(done func(*report)) { x.l.askSurvey(v, own, member.id, versionAdvanced, done) })
	}
	for calls.Open() > 0 {
		r := calls.Next()
		if r == nil { // the tasks were stopped
			break
		}
		if r.ok {
			reports = append(reports, r)
			s.answered = append(s.answered, r.id)
		}
	}
	slices.SortFunc(s.answered, ring.ID.Compare)
	return reports
}

// catchUp has the leaders of some slots bring their owners up to date.
func (x *surveyor) catchUp(needs []need) {
	l := x.l
	_ = task.Each(l.ctx, l.o.Tasks, surveyWorkers, needs, func(_ context.Context, n need) error {
		var renew uint64
		if n.renew {
			renew = afterElection
		}
		err := awaitErr(l.o.Tasks, func(done func(error)) {
			l.start(n.slot, l.newJob(opCatchUp, nil, renew, func(_ *Job, err error) { done(err) }))
		})
		if err == ErrNoMajority { // other slots may have other owners
			return nil
		}
		return err
	})
}

// dropAll drops the logs of slots that this node does not own any more.
func (x *surveyor) dropAll(v *View, slots []uint16) {
	l, t := x.l, x.l.o.Tasks
	for _, n := range slots {
		l.lost.Remove(n)
		if !l.logged.Used(n) || l.closed() {
			continue
		}
		s := l.slot(n)
		s.acquire(t)
		s.mu.Lock()
		newer := s.state.Promised.Decision() > v.Decision || l.view.Load().Decision != v.Decision
		s.mu.Unlock()
		var err error
		if !newer {
			err = s.drop(t, false)
		}
		s.release()
		if err != nil {
			l.o.Log.Warn("cannot drop the log of a slot that this node does not own; will retry", "slot", n, "err", err)
			return
		}
	}
}
