package exact

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A group commits jobs on several slots by two-phase commit over the logs of the slots: it locks the slots, runs the jobs on a
// replica.Draft, prepares, commits and finishes. docs/internals/groups.md explains these steps and their invariants.

const (
	// MaxChanges bounds the changes of a group, in bytes. The intent of one slot may have all of them.
	MaxChanges = MaxWrite - 64<<10
	// MaxFetched bounds the entries that a group fetches, in bytes.
	MaxFetched = 512 << 20
	// One request names up to fetchKeys entries, and more than one only within batchBytes.
	fetchKeys = 1024
	// maxReruns is how often a job runs again because it has met a slot whose time is later than its own.
	maxReruns = 3
)

// group is one attempt to commit some jobs. It belongs to the task that has acquired Log.spanning.
type group struct {
	l     *Log
	t     task.Tasks
	id    slotlog.Group
	draft *replica.Draft
	jobs  []*Job // that have not ended

	slots   map[uint16]*lock // that were asked for their lock
	written []uint16         // the slots that may have an intent
	fetched int              // bytes
	latest  int64            // the latest time that a locked slot has used, in Unix ms
	broken  bool             // the attempt has failed, and the next one may succeed
}

// lock is what a group knows of a slot.
type lock struct {
	granted bool
	err     error // fails the jobs that use the slot
	keys    int   // the most entries of the next request
}

func (l *Log) newGroup(t task.Tasks, term slotlog.Term, jobs []*Job) *group {
	q := &l.sequencer
	q.last = max(q.last+1, uint64(l.o.Store.Clock().Report())) // so that no ID returns if the terms begin again
	g := &group{l: l, t: t, id: slotlog.Group{Term: term, N: q.last}, jobs: jobs, slots: map[uint16]*lock{}}
	g.draft = l.logged.NewDraft(g, MaxChanges, q.hot)
	return g
}

// run takes the group up to its commit. It returns false if the group has not taken effect.
func (g *group) run() bool {
	running := &g.l.sequencer.running
	running.Store(&g.id)
	defer running.Store(nil)
	g.decide()
	if g.broken || !g.prepare() {
		return false
	}
	if g.l.planted(EarlyReplies) {
		g.reply()
	}
	return g.commit()
}

// decide runs the jobs on the draft, and ends those that fail.
func (g *group) decide() {
	txns := make([]*replica.Txn, len(g.jobs))
	for i, j := range g.jobs {
		txns[i] = j.Txn
	}
	g.draft.Expect(txns)
	all := g.jobs
	g.jobs = nil
	for i, j := range all {
		if g.broken {
			g.jobs = append(g.jobs, all[i:]...)
			return
		}
		err := g.decideOne(j)
		switch {
		case err == nil || g.broken:
			g.jobs = append(g.jobs, j)
		case i > 0 && (err == replica.ErrDraftFull || err == errFetched): // it may fit into the next group
			g.l.spanning.putBack(all[i:])
			return
		case err == replica.ErrDraftFull:
			j.end(errChanges)
		default:
			g.failJob(j, err, len(all) > 1)
		}
	}
}

// failJob ends a job. If the keys of other jobs may have caused the error, the job gets a group of its own instead.
func (g *group) failJob(j *Job, err error, hasOthers bool) {
	if _, busy := err.(busySlot); busy || !hasOthers || err == ErrNoMajority || err == errLate {
		j.end(err)
		return
	}
	j.alone = true
	g.l.spanning.putBack([]*Job{j})
}

// slotsWith returns the slots whose locks meet a condition, in ascending order.
func (g *group) slotsWith(meets func(*lock) bool) (slots []uint16) {
	for slot, x := range g.slots {
		if meets(x) {
			slots = append(slots, slot)
		}
	}
	slices.Sort(slots)
	return slots
}

// decideOne runs a job, and keeps its changes.
func (g *group) decideOne(j *Job) error {
	defer j.Txn.Trim()
	err := g.draft.Decide(j.Txn, j.binding)
	for run := 0; err == nil && g.latest > j.Txn.Now() && run < maxReruns; run++ { // time must not go back in a slot
		err = g.draft.Decide(j.Txn, j.binding)
	}
	if err != nil {
		return err
	}
	j.Wrote, err = g.draft.Keep(j.Txn)
	return err
}

// Fetch implements replica.Fetcher. It locks the slots that the group does not hold yet.
func (g *group) Fetch(keys []engine.Key) {
	wanted := map[uint16][]engine.Key{}
	for _, k := range keys {
		if x := g.slots[k.Slot]; x == nil || x.err == nil {
			wanted[k.Slot] = append(wanted[k.Slot], k)
		}
	}
	for len(wanted) > 0 && g.mayFetch() {
		slots := slices.Sorted(maps.Keys(wanted))
		jobs := make([]*Job, len(slots))
		callAll(g.t, len(slots), func(i int, done func(error)) {
			jobs[i] = g.request(slots[i], wanted[slots[i]])
			if jobs[i].op == opLock {
				g.l.lock(slots[i], jobs[i], lockWaitTicks+max(len(slots), len(g.slots))/maxCalls, done)
			} else {
				g.l.call(slots[i], jobs[i], done)
			}
		}, func(i int, err error) bool {
			slot := slots[i]
			n := g.take(slot, jobs[i], err)
			wanted[slot] = wanted[slot][n:]
			if n == 0 || len(wanted[slot]) == 0 {
				delete(wanted, slot)
			}
			return g.mayFetch()
		})
	}
}

func (g *group) mayFetch() bool { return !g.broken && g.fetched <= MaxFetched }

// request returns the job that fetches the first of some entries of a slot.
func (g *group) request(slot uint16, keys []engine.Key) *Job {
	o := opFetch
	if g.slots[slot] == nil {
		o, g.slots[slot] = opLock, &lock{keys: fetchKeys}
	}
	n, size := 1, len(keys[0].Name)
	for n < min(len(keys), g.slots[slot].keys) && size+len(keys[n].Name) <= batchBytes {
		size += len(keys[n].Name)
		n++
	}
	return g.l.newPart(o, slotlog.GroupMessage{Group: g.id}, keys[:n], 0)
}

// take adds the answer to a request to the draft, and returns the number of its entries.
func (g *group) take(slot uint16, j *Job, err error) (n int) {
	x, answer := g.slots[slot], &j.part.answer
	if err == nil {
		x.granted = true
		n, err = g.draft.Add(j.keys, answer.Body)
	}
	if err != nil {
		x.err, g.broken = err, g.broken || retryable(err)
		return 0
	}
	if n < len(j.keys) { // the leader would read the other values in vain each time
		x.keys = 2 * n
	}
	g.fetched += len(answer.Body) + n*entryBytes
	if g.l.planted(TimeGoesBack) {
		return n
	}
	if tooFar := g.l.o.Store.Clock().Observe(answer.Time); !tooFar {
		g.latest = max(g.latest, answer.Time.Milli())
	}
	return n
}

// entryBytes is about the memory that a draft needs for an entry, apart from its name and value.
const entryBytes = 192

// retryable reports whether another attempt may succeed after the error of a call.
func retryable(err error) bool {
	return err == errGroupEnded || err == ErrInDoubt || err == errUnconfirmed || err == ErrElsewhere
}

// Failure implements replica.Fetcher.
func (g *group) Failure(slot uint16) error {
	switch x := g.slots[slot]; {
	case g.broken:
		return errGroupEnded
	case x != nil && x.err != nil:
		return x.err
	}
	return errFetched
}

// prepare has all locked slots check their locks and store their changes. A slot that fails for good ends the jobs that use it.
func (g *group) prepare() bool {
	changes := g.draft.Changes()
	g.written = slices.Sorted(maps.Keys(changes))
	slots := g.slotsWith(func(x *lock) bool { return x.granted })
	if g.l.planted(SkipReaders) {
		slots = g.written
	}
	failed := map[uint16]error{}
	errs := callAll(g.t, len(slots), func(i int, done func(error)) {
		g.l.call(slots[i], g.l.newPart(opPrepare, slotlog.GroupMessage{Group: g.id, Body: changes[slots[i]]}, nil, 0), done)
	}, func(i int, err error) bool {
		if err != nil && !retryable(err) {
			failed[slots[i]] = err
		}
		return err == nil
	})
	if errors.Join(errs...) == nil {
		return true
	}
	hasOthers := len(g.jobs) > 1
	g.jobs = slices.DeleteFunc(g.jobs, func(j *Job) bool {
		for i := range j.Txn.Len() {
			if err := failed[j.Txn.KeyAt(i).Slot]; err != nil {
				g.failJob(j, err, hasOthers)
				return true
			}
		}
		return false
	})
	return false
}

// commit writes the commit entry, if the group has changed something. The receipts go with that write.
func (g *group) commit() bool {
	receipts := g.receipts()
	if len(g.written) == 0 && receipts == nil {
		return true
	}
	c := slotlog.Commit{Slots: g.written, Finished: g.l.sequencer.takeFinished()}
	commit := g.l.newPart(opCommit, slotlog.GroupMessage{Group: g.id, Body: c.Append(nil)}, nil, 0)
	commit.part.receipts = receipts
	_, err := g.l.runHere(g.t, commit)
	switch {
	case err == ErrInDoubt: // the leaders of the slots will ask
		for _, j := range g.jobs {
			j.endInDoubt(errUnconfirmed)
		}
		g.jobs, g.slots = nil, nil
	case err != nil && !retryable(err):
		endAll(g.jobs, err)
		g.jobs = nil
	}
	return err == nil
}

// finish has the slots of a committed group store their changes, and then ends the jobs. So commands that read no log,
// such as DBSIZE, see what a client has been told. A slot that fails here asks the sequencer later.
//
// finish releases Log.spanning first. The jobs of all groups end in their order, and so their messages are published.
func (g *group) finish() {
	l := g.l
	previous, ended := l.sequencer.ended, l.o.Tasks.NewSignal()
	l.sequencer.ended = ended
	defer ended.Set()
	l.spanning.releaseSpanning()
	if len(g.written) > 0 && l.finishAll(g.t, g.written, g.id, slotlog.Committed) {
		l.sequencer.noteFinished(g.id)
	}
	if previous != nil {
		previous.Wait(context.Background(), -1)
	}
	l.counts.groups.Add(1)
	l.counts.groupCommands.Add(int64(len(g.jobs)))
	g.reply()
}

// reply ends the jobs as they have run.
func (g *group) reply() {
	for _, j := range g.jobs {
		j.Here, j.Copies = true, len(g.l.view.Load().Owners(slotlog.SequencerSlot))/2
		j.end(nil)
	}
	g.jobs = nil
}

// abort frees the slots of a group that has not taken effect, and returns the jobs that may run again.
func (g *group) abort() []*Job {
	l, slots := g.l, slices.Sorted(maps.Keys(g.slots))
	l.counts.groupsAborted.Add(1)
	l.inline(func(t task.Tasks) { l.finishAll(t, slots, g.id, slotlog.Aborted) })
	return g.jobs
}
