package exact

import (
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// The owners of all slots in a rig, and a term of its decision.
var (
	me, second, third = ring.ID{1}, ring.ID{2}, ring.ID{3}

	rigTerm = slotlog.Term(0).Next(1) + 4
)

// rig is one slot of a node whose loops do not run. A test sets its state, and plays the two other owners.
type rig struct {
	log  *Log
	s    *slot
	lead *leadership // set by leads
	view *View

	down    []ring.ID
	answers map[ring.ID]slotlog.Answer // to each request; an owner that has none fails
	outcome []byte                     // the answer to forwarded jobs; nil: they fail
	sentTo  ring.ID                    // the last receiver of forwarded jobs
	ended   map[string]error           // by the names of jobs
	names   map[*Job]string
	draws   atomic.Uint64
}

// onRig runs one row of a table, with fake time. At first this node is the primary, has no term, and reaches all owners.
func onRig(t *testing.T, rule string, test func(*testing.T, *rig)) {
	t.Run(rule, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			log, tasks := slog.New(slog.DiscardHandler), task.NewReal()
			defer tasks.Close()
			store := replica.Open(replica.Options{Engine: memory.New(), Actor: 10, Replicated: true, Manual: true, Log: log,
				Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
			defer store.Close()
			r := &rig{answers: map[ring.ID]slotlog.Answer{}, ended: map[string]error{}, names: map[*Job]string{}}
			r.log = New(Options{Store: store, Transport: r, Timeout: time.Second, ClaimLife: time.Minute,
				Tasks: tasks, Random: func() uint64 { return r.draws.Add(1) }, Log: log})
			defer r.log.cancel()
			owners := []ring.ID{me, second, third}
			r.view = &View{Cluster: ring.ID{9}, Self: me, Decision: 1, Members: owners,
				Owners: func(uint16) []ring.ID { return owners }}
			r.primary(me)
			r.log.SetView(r.view)
			r.log.saved.Store(&saved{stage: on, decision: 1})
			r.log.ready.Store(true)
			r.s = r.log.slot(0)
			test(t, r)
		})
	})
}

func (r *rig) primary(id ring.ID) { r.view.Primary = func(uint16) ring.ID { return id } }

// leads makes this node the leader of rigTerm. Both followers are up to date, and get no copy if they fall behind.
func (r *rig) leads() *leadership {
	l := &leadership{s: r.s, self: me, term: rigTerm, intactLife: r.log.life.Load(), owners: r.log.owners(r.view, 0)}
	for i, id := range []ring.ID{second, third} {
		l.followers = append(l.followers, follower{
			l: l, id: id, out: r.log.outbox(id), bit: 1 << i, vote: slotlog.Full, streams: true, retry: 1,
		})
	}
	r.s.lead, r.lead = l, l
	r.s.state.Promised = rigTerm
	return l
}

// job returns a command that notes its end in r.ended.
func (r *rig) job(name string) *Job {
	j := &Job{s: r.s, End: endFunc(func(err error) { r.ended[name] = err }), Command: noWords{}}
	r.names[j] = name
	return j
}

// pending adds a job that has run, and waits for the quorum of the leader's next message.
func (r *rig) pending(name string) {
	r.lead.seq++
	r.lead.wait(r.job(name), &slotlog.Request{Kind: slotlog.Append})
}

type noWords struct{}

func (noWords) Words() [][]byte    { return nil }
func (noWords) Ran([][]byte) error { return nil }

var errNoAnswer = errors.New("no answer")

func (r *rig) Up(id ring.ID) bool { return !slices.Contains(r.down, id) }
func (r *rig) NotSent(error) bool { return false }

func (r *rig) Start(to ring.ID, _ time.Duration, message []byte, done func([]byte, error)) {
	if Forwards(message) {
		r.sentTo = to
	}
	if !Forwards(message) || r.outcome == nil {
		done(nil, errNoAnswer)
		return
	}
	done(r.outcome, nil)
}

// Gather answers at once, so each message has one request.
func (r *rig) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	request(nil)
	a, ok := r.answers[to]
	if !ok {
		done(nil, errNoAnswer)
		return
	}
	done(a.Append([]byte{kindRequests, version}), nil)
}
