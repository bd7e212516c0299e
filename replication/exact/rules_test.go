package exact

import (
	"cmp"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Each row of these tables is a rule, and its name says which.

// acquirer is a task that waits to acquire a slot.
type acquirer struct{}

func (acquirer) begin() {}

// nextAction calls slot.next, and describes the action. It begins only those that forward or reject jobs.
func (r *rig) nextAction() string {
	s, led := r.s, r.s.lead != nil
	wasAcquired := s.acquired
	s.mu.Lock()
	x := s.next()
	s.mu.Unlock()
	acquired := ""
	if s.acquired && !wasAcquired {
		acquired = "acquire, "
	}
	switch x := x.(type) {
	case nil:
		return acquired + "wait"
	case *jobStep:
		return acquired + "run " + r.names[(*Job)(x)]
	case *jobEnd:
		return acquired + "end " + r.names[(*Job)(x)]
	case acquirer:
		return acquired + "task"
	}
	switch {
	case led && s.lead == nil:
		return "step down"
	case acquired != "":
		return "acquire, tend"
	case s.preparing:
		return "elect"
	}
	s.driving = true // so that nothing follows
	r.outcome = result{}.append([]byte{kindRun, version, 1, 0})
	x.begin()
	if !r.sentTo.IsZero() {
		return fmt.Sprint("forward to ", r.sentTo[0])
	}
	switch {
	case r.ended["own"] == ErrNoMajority:
		return "no majority"
	case r.ended["sent"] == ErrElsewhere:
		return "refuse sent"
	}
	return fmt.Sprint("ended: ", r.ended)
}

func TestRulesOfNextAction(t *testing.T) {
	sent := func(r *rig) {
		j := r.job("sent")
		j.Batch = new(Batch)
		r.s.sent.push(j)
	}
	tentative := func(r *rig) { r.lead.window.writes = []undoable{{seq: 1, notice: []byte{0}}} }
	// At first this node leads, and one write of its own waits in the queue.
	for _, tt := range []struct {
		rule string
		set  func(*rig)
		want string
	}{
		{"a leader runs the first job", func(r *rig) { r.s.own.push(r.job("later")) }, "acquire, run own"},
		{"no job runs while the slot is acquired", func(r *rig) { r.s.acquired = true }, "wait"},
		{"tasks acquire the slot before jobs", func(r *rig) { r.s.acquirers = []action{acquirer{}} }, "acquire, task"},
		{"a job does not wait for the quorum of earlier ones", func(r *rig) { r.pending("earlier") }, "acquire, run own"},
		{"a committed job ends even while the slot is acquired", func(r *rig) {
			r.pending("earlier")
			r.lead.committed, r.s.acquired = 1, true
		}, "end earlier"},
		{"a committed job waits for an earlier tentative write", func(r *rig) {
			r.lead.seq = 1
			r.pending("earlier")
			tentative(r)
			r.lead.committed = 2
		}, "wait"},
		{"a deposed leader steps down before tasks run", func(r *rig) {
			r.lead.ended, r.s.acquirers = true, []action{acquirer{}}
		}, "step down"},
		{"a leader of an old decision steps down", func(r *rig) { r.view.Decision++ }, "step down"},
		{"a leader of an old decision first ends its pending jobs", func(r *rig) {
			r.view.Decision++
			r.pending("earlier")
		}, "wait"},
		{"a primary without a term asks for one", func(r *rig) { r.s.lead = nil }, "elect"},
		{"no job runs during a move", func(r *rig) { r.s.preparing = true }, "wait"},
		{"no job runs while too many are pending", func(r *rig) { r.lead.jobs = maxPending }, "wait"},
		{"no job overtakes one in doubt", func(r *rig) { r.s.doubts = 1 }, "wait"},
		{"no job overtakes a forwarded one", func(r *rig) { r.s.forwarding = true }, "wait"},
		{"a leader without a majority rejects jobs", func(r *rig) { r.down = []ring.ID{second, third} }, "no majority"},
		{"a closed log rejects jobs", func(r *rig) { r.log.cancel() }, "no majority"},
		{"jobs go to the primary", func(r *rig) { r.primary(third) }, "forward to 3"},
		{"jobs go to the first reachable owner if the primary is down", func(r *rig) {
			r.primary(third)
			r.down = []ring.ID{third}
		}, "acquire, run own"},
		{"jobs go to an owner that leads instead", func(r *rig) {
			r.lead.checked = r.log.epoch.Load()
			r.s.goVia(second, false)
		}, "forward to 2"},
		{"jobs are not forwarded before earlier ones have ended here", func(r *rig) {
			r.primary(third)
			r.pending("earlier")
		}, "wait"},
		{"sent jobs do not wait for forwarded ones", func(r *rig) {
			r.s.forwarding = true
			sent(r)
		}, "acquire, run sent"},
		{"own and sent jobs alternate", func(r *rig) {
			r.s.ownFirst = true
			sent(r)
		}, "acquire, run sent"},
		{"sent jobs are refused, and never forwarded again", func(r *rig) {
			r.s.own.pop()
			r.s.goVia(second, false)
			sent(r)
		}, "refuse sent"},
		{"a write of several keys waits for tentative writes", tentative, "wait"},
		{"a write of one key may follow tentative writes", func(r *rig) {
			tentative(r)
			r.s.own.head.Separate = true
		}, "acquire, run own"},
		{"a failed tentative write is undone before jobs run", func(r *rig) {
			tentative(r)
			r.lead.window.failed = true
		}, "acquire, tend"},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			r.leads()
			r.s.own.push(r.job("own"))
			r.s.own.head.writes = true
			tt.set(r)
			if got := r.nextAction(); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestRulesOfElections(t *testing.T) {
	type answers = map[ring.ID]slotlog.Answer
	var (
		equal   slotlog.Answer
		newer   = slotlog.Answer{State: slotlog.State{Version: slotlog.Version{Term: rigTerm, N: 1}}}
		lost    = slotlog.Answer{State: slotlog.State{Lost: true}}
		refusal = slotlog.Answer{Status: slotlog.Refused, State: slotlog.State{Promised: rigTerm + 7}}
	)
	for _, tt := range []struct {
		rule    string
		answers answers // the other owners are down
		set     func(*rig)
		err     error
		term    slotlog.Term // in which this node leads then
		via     ring.ID
	}{
		{rule: "a majority elects the candidate for the next term", answers: answers{second: equal}, term: rigTerm + 1},
		{rule: "a minority elects nobody", err: ErrNoMajority},
		{rule: "a voter with a greater version leads instead", answers: answers{second: newer}, via: second},
		{rule: "a greater version outside the majority does not matter",
			answers: answers{second: equal, third: newer}, term: rigTerm + 1},
		{rule: "a refusal ends the candidacy", answers: answers{second: refusal, third: equal}, err: errRetry},
		{rule: "the next candidacy is above the term of a refusal", answers: answers{second: refusal}, term: rigTerm + 8,
			set: func(r *rig) {
				_ = r.s.elect(r.log.o.Tasks, r.view)
				r.answers[second] = equal
			}},
		{rule: "a voter that has lost data makes no majority", answers: answers{second: lost}, err: ErrNoMajority},
		{rule: "a candidate that has lost data makes no majority", answers: answers{second: equal}, err: ErrNoMajority,
			set: func(r *rig) { r.log.Lose() }},
		{rule: "all owners elect even if they have lost data", answers: answers{second: lost, third: lost}, term: rigTerm + 1},
		{rule: "a candidate waits for the view of a newer term", answers: answers{second: equal}, err: errRetry,
			set: func(r *rig) { r.s.highest = rigTerm.Next(2) }},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			r.s.state.Promised, r.answers = rigTerm, tt.answers
			for _, id := range []ring.ID{second, third} {
				if _, ok := tt.answers[id]; !ok {
					r.down = append(r.down, id)
				}
			}
			if tt.set != nil {
				tt.set(r)
			}
			err := r.s.elect(r.log.o.Tasks, r.view)
			var term slotlog.Term
			if r.s.lead != nil {
				term = r.s.lead.term
			}
			if err != tt.err || term != tt.term || r.s.via != tt.via {
				t.Errorf("error %v, term %x, via %v; want %v, %x, %v", err, term, r.s.via, tt.err, tt.term, tt.via)
			}
		})
	}
}

func TestRulesOfCommits(t *testing.T) {
	type answer struct {
		follower int
		seq      uint64
		slotlog.Answer
	}
	var (
		accepted slotlog.Answer
		lost     = slotlog.Answer{State: slotlog.State{Lost: true}}
	)
	twoRings := func(r *rig) { r.lead.owners.Second = []ring.ID{me, third} }
	// Messages 1 and 2 wait for their quorums.
	for _, tt := range []struct {
		rule      string
		set       func(*rig)
		answers   []answer
		committed uint64
		deposed   bool
	}{
		{rule: "the leader and one follower commit a message", answers: []answer{{0, 1, accepted}}, committed: 1},
		{rule: "a message commits the earlier ones", answers: []answer{{0, 2, accepted}}, committed: 2},
		{rule: "a late answer takes no commit back", answers: []answer{{0, 2, accepted}, {1, 1, accepted}}, committed: 2},
		{rule: "a follower that is behind does not count", answers: []answer{{0, 1, slotlog.Answer{Status: slotlog.Behind}}}},
		{rule: "a refusal deposes the leader", answers: []answer{{0, 1, slotlog.Answer{Status: slotlog.Refused}}}, deposed: true},
		{rule: "a follower that has lost data makes no majority", answers: []answer{{0, 1, lost}}},
		{rule: "a leader that has lost data makes no majority", answers: []answer{{0, 1, accepted}},
			set: func(r *rig) { r.log.Lose() }},
		{rule: "all owners commit even if they have lost data", answers: []answer{{0, 2, lost}, {1, 1, lost}}, committed: 1},
		{rule: "a majority of the first ring is not enough during a change", set: twoRings, answers: []answer{{0, 1, accepted}}},
		{rule: "a majority of each ring commits", set: twoRings, answers: []answer{{1, 1, accepted}}, committed: 1},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			l := r.leads()
			r.pending("first")
			r.pending("second")
			if tt.set != nil {
				tt.set(r)
			}
			r.s.acquired = true // so that a deposed leader does not step down yet
			for _, a := range tt.answers {
				l.followers[a.follower].answered(a.seq, &a.Answer, nil)
			}
			if l.committed != tt.committed || len(r.ended) != int(tt.committed) || l.ended != tt.deposed {
				t.Errorf("committed %d, ended %v, deposed %v; want %d, %v", l.committed, r.ended, l.ended, tt.committed, tt.deposed)
			}
		})
	}
}

// TestRulesOfFollowers checks what item.judge adds to slotlog.State.Judge.
func TestRulesOfFollowers(t *testing.T) {
	var (
		confirm = slotlog.Request{Kind: slotlog.Confirm, Term: rigTerm + 1}
		finish  = slotlog.Request{Kind: slotlog.Finish, Term: rigTerm, Number: 2}
	)
	// This node leads rigTerm, and has no write.
	for _, tt := range []struct {
		rule    string
		request slotlog.Request
		set     func(*rig)
		want    slotlog.Status
		deposed bool
	}{
		{"a request of a greater term deposes this node", confirm, nil, slotlog.Accepted, true},
		{"it does so even if this node is behind", confirm, func(r *rig) { r.s.state.Version.N = 1 }, slotlog.Behind, true},
		{"a request of a lower term deposes nobody", slotlog.Request{Kind: slotlog.Confirm, Term: rigTerm - 1}, nil,
			slotlog.Refused, false},
		{"nothing is accepted before the states are loaded", confirm, func(r *rig) { r.log.ready.Store(false) },
			slotlog.Failed, false},
		{"nothing is promised below the saved decision", slotlog.Request{Kind: slotlog.Promise, Term: rigTerm + 1},
			func(r *rig) { r.log.saved.Store(&saved{stage: on, decision: 2}) }, slotlog.Refused, false},
		{"a piece of the present copy is accepted", finish, func(r *rig) { r.s.copy = 2 }, slotlog.Accepted, true},
		{"a piece of an earlier copy is not", finish, func(r *rig) { r.s.copy = 3 }, slotlog.Behind, true},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			l := r.leads()
			if tt.set != nil {
				tt.set(r)
			}
			x := &item{d: new(delivery), s: r.s, request: tt.request}
			x.d.left.Store(2) // so that it sends no answer
			r.s.acquired = true
			r.s.mu.Lock()
			x.judge()
			if x.answer.Status != tt.want || l.ended != tt.deposed {
				t.Errorf("status %d, deposed %v; want %d, %v", x.answer.Status, l.ended, tt.want, tt.deposed)
			}
		})
	}
}

// TestRulesOfTentativeWrites checks leadership.judge.
func TestRulesOfTentativeWrites(t *testing.T) {
	var (
		none   = &slotlog.Answer{Covered: true, Current: true} // it has no plain record
		stale  = &slotlog.Answer{Covered: true}                // likewise, but it may have missed one
		record = &slotlog.Answer{Current: true}
	)
	for _, tt := range []struct {
		rule          string
		answers       [2]*slotlog.Answer // nil: none has come yet
		set           func(*leadership)
		counts, known bool
	}{
		{"it counts if a majority has no plain record", [2]*slotlog.Answer{none}, nil, true, true},
		{"nothing is known before the commit", [2]*slotlog.Answer{none}, func(l *leadership) { l.committed = 0 }, false, false},
		{"it fails if an owner has a plain record", [2]*slotlog.Answer{record}, nil, false, true},
		{"a plain record outweighs a majority", [2]*slotlog.Answer{record, none}, nil, false, true},
		{"an owner that is not current leaves it to the other", [2]*slotlog.Answer{stale}, nil, false, false},
		{"one current follower is enough", [2]*slotlog.Answer{stale, none}, nil, true, true},
		{"it fails if no follower is current", [2]*slotlog.Answer{stale, stale}, nil, false, true},
		{"it fails if the missing answer cannot come", [2]*slotlog.Answer{stale},
			func(l *leadership) { l.followers[1].streams = false }, false, true},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			l := r.leads()
			l.window.writes, l.committed = []undoable{{seq: 1}}, 1
			for i, a := range tt.answers {
				if a != nil {
					l.followers[i].accepted = 1
					l.window.answer(&l.followers[i], 1, a)
				}
			}
			if tt.set != nil {
				tt.set(l)
			}
			if counts, known := l.judge(&l.window.writes[0]); counts != tt.counts || known != tt.known {
				t.Errorf("counts %v, known %v; want %v, %v", counts, known, tt.counts, tt.known)
			}
		})
	}
}

// TestRulesOfDeposedLeaders checks slot.counted. Writes 5 and 7 are tentative, and have created the keys a and b.
func TestRulesOfDeposedLeaders(t *testing.T) {
	for _, tt := range []struct {
		rule      string
		inLog     uint64 // the last write that the successor has
		undone    uint64
		plain     string // the key that has a plain record
		readErr   error
		age       int64 // of write 5, in ms
		sure, end uint64
	}{
		{rule: "writes before the tentative ones count if they are in the log", inLog: 3, age: 31_000, sure: 3, end: 3},
		{rule: "tentative writes count if a quorum has no plain records", inLog: 7, sure: 7, end: 7},
		{rule: "a plain record puts all of them in doubt", inLog: 7, plain: "b", sure: 4, end: 7},
		{rule: "the key of a write that is not in the log does not matter", inLog: 6, plain: "b", sure: 6, end: 6},
		{rule: "a failed read puts them in doubt", inLog: 7, readErr: errNoAnswer, sure: 4, end: 7},
		{rule: "so does an age at which plain records may be reaped", inLog: 7, age: 31_000, sure: 4, end: 7},
		{rule: "they have had no effect if their undo is in the log", inLog: 8, undone: 8, sure: 4, end: 4},
		{rule: "an undo that is not in the log does not matter", inLog: 7, undone: 8, sure: 7, end: 7},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			r.log.o.Read = func(_ task.Tasks, keys []engine.Key, strict bool) ([]record.Versioned, error) {
				if !strict {
					return nil, errors.New("only current owners may count")
				}
				found := make([]record.Versioned, len(keys))
				for i, k := range keys {
					if string(k.Name) == tt.plain {
						found[i].Vector = record.Vector{{Actor: 5, HLC: 1}}
					}
				}
				return found, tt.readErr
			}
			w := &window{undone: tt.undone, writes: []undoable{
				{number: 5, notice: slotlog.AppendBytes(nil, []byte("a")), at: r.log.now() - tt.age},
				{number: 6},
				{number: 7, notice: slotlog.AppendBytes(nil, []byte("b"))},
			}}
			if sure, end := r.s.counted(r.log.o.Tasks, w, tt.inLog); sure != tt.sure || end != tt.end {
				t.Errorf("sure up to %d, in doubt up to %d; want %d, %d", sure, end, tt.sure, tt.end)
			}
		})
	}
}

// earlyStep is a step whose result is known early, unless it is nil.
type earlyStep struct {
	replica.Step
	result [][]byte
}

func (x earlyStep) Foresee() [][]byte { return x.result }

// TestRulesOfSendingEarlyAnswers checks leadership.noteEarly, for a batch of two writes from the first follower.
func TestRulesOfSendingEarlyAnswers(t *testing.T) {
	for _, tt := range []struct {
		rule string
		set  func(*rig, *Job, *replica.Journal) // before the second job
		want bool
	}{
		{"the answer is early if the leader and the sender are a quorum", func(*rig, *Job, *replica.Journal) {}, true},
		{"not if the sender is behind", func(r *rig, _ *Job, _ *replica.Journal) { r.lead.followers[0].streams = false }, false},
		{"not if the sender has lost data",
			func(r *rig, _ *Job, _ *replica.Journal) { r.lead.followers[0].vote = slotlog.Weak }, false},
		{"not if a second ring needs another owner",
			func(r *rig, _ *Job, _ *replica.Journal) { r.lead.owners.Second = []ring.ID{me, third} }, false},
		{"not if the leader is deposed", func(r *rig, _ *Job, _ *replica.Journal) { r.lead.ended = true }, false},
		{"not if the jobs have run in different terms", func(r *rig, _ *Job, _ *replica.Journal) { r.lead.term++ }, false},
		{"not if the last job has only read", func(_ *rig, _ *Job, w *replica.Journal) { w.Wrote = false }, false},
		{"not if a write is tentative", func(_ *rig, _ *Job, w *replica.Journal) { w.Notice = []byte{0} }, false},
		{"not if a write follows a tentative one", func(_ *rig, _ *Job, w *replica.Journal) { w.Undoable = true }, false},
		{"not if a step does not know its result", func(_ *rig, j *Job, _ *replica.Journal) { j.Step = earlyStep{} }, false},
		{"not before the last job", func(_ *rig, j *Job, _ *replica.Journal) { j.Batch.results = make([][]byte, 3) }, false},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			l, answered := r.leads(), false
			b := &Batch{From: second, l: r.log, inOrder: true, results: make([][]byte, 2)}
			b.answer = func([]byte, error) { answered = true }
			j, journal := &Job{Batch: b, Step: earlyStep{result: [][]byte{{1}}}}, &replica.Journal{Wrote: true}
			l.noteEarly(j, journal)
			tt.set(r, j, journal)
			l.noteEarly(j, journal)
			if answered != tt.want {
				t.Errorf("answered early: %v", answered)
			}
		})
	}
}

// TestRulesOfConfirmingEarlyAnswers checks slot.confirmEarly. The answer has write 5, a read and write 6 of rigTerm.
func TestRulesOfConfirmingEarlyAnswers(t *testing.T) {
	const asks = "asks: " // the present leader
	at := func(term slotlog.Term, n uint64) slotlog.State {
		return slotlog.State{Version: slotlog.Version{Term: term, N: n}, Promised: term}
	}
	for _, tt := range []struct {
		rule  string
		state slotlog.State // of this node
		ticks int64
		inLog uint64 // the last write of rigTerm that the present leader has; 0: it does not know
		want  string // for each job, + if it counts and - if it is sent again
	}{
		{rule: "the results count when the last write is stored here", state: at(rigTerm, 6), want: "+++"},
		{rule: "they wait for the last write", state: at(rigTerm, 5), ticks: earlyTicks - 1, want: "waits"},
		{rule: "a write of an earlier term does not count", state: at(rigTerm-1, 9), want: "waits"},
		{rule: "they wait only for a while", state: at(rigTerm, 5), ticks: earlyTicks, inLog: 6, want: asks + "+++"},
		{rule: "a stored write does not count after a later promise", inLog: 4, want: asks + "---",
			state: slotlog.State{Version: at(rigTerm, 6).Version, Promised: rigTerm + 1}},
		{rule: "nor at a node that has lost data", inLog: 6, want: asks + "+++",
			state: slotlog.State{Version: at(rigTerm, 6).Version, Lost: true}},
		{rule: "nor at a node with half a copy", inLog: 6, want: asks + "+++",
			state: slotlog.State{Version: at(rigTerm, 6).Version, Incomplete: true}},
		{rule: "a read counts only with a later write", state: at(rigTerm+1, 6), inLog: 5, want: asks + "+--"},
		{rule: "the jobs are in doubt if the leader does not know", state: at(rigTerm+1, 6), want: asks + "in doubt"},
	} {
		onRig(t, tt.rule, func(t *testing.T, r *rig) {
			r.primary(third)
			r.s.state = tt.state
			r.log.lost.SetAll(tt.state.Lost)
			var known result
			if tt.inLog > 0 {
				known.number = tt.inLog + 1
			}
			r.outcome = known.append([]byte{kindRun, version, 1, 0})
			got := ""
			r.s.early = &earlyAnswer{results: results{term: rigTerm, all: []result{{number: 5}, {}, {number: 6}}}}
			r.s.early.done = func(x results) {
				for i := range x.all {
					got += map[bool]string{false: "+", true: "-"}[x.refused(i)]
				}
				if x.lost {
					got = "in doubt"
				}
			}
			r.s.change(func() { r.log.ticks.Store(tt.ticks) })
			synctest.Wait()
			if r.sentTo == third {
				got = asks + got
			}
			got = cmp.Or(got, "waits")
			if got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
