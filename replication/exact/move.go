package exact

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

const (
	// A job has keys moved for it at most maxMoves times. A script needs several if it finds the names of keys in others.
	// From patientMoves on, it does not wait for plain writes that keep arriving.
	maxMoves     = 64
	patientMoves = 4
	// maxRounds is how often claims are written until they have seen all plain writes.
	maxRounds = 16
	// The keys of further jobs are moved together with those that are needed, up to moveAhead. One write has up to
	// moveKeys of them, and more than one only within moveBytes.
	moveAhead = 128
	moveKeys  = 256
	moveBytes = 4 << 20
	// keepMoved bounds the memory of a move that is used again, in bytes.
	keepMoved = 4 << 20
	// leastParked is the length from which the value of a claim is stored and sent only once: see replica.Standing.Park.
	leastParked = 512
)

var errDamaged = fmt.Errorf("%w: a logged value or a claim cannot be read", engine.ErrCorrupt)

// reason describes the job that a move is made for.
type reason struct {
	replaced uint64 // see Log.Sync
	syncs    bool   // the job follows a plain write, whose value the log must take whatever its timestamp is
	settles  bool   // the job's write can settle the claims of keys that have no plain record
}

// move returns the action that moves keys to the log for the first job of a queue: see slotlog.Claim. No job runs
// meanwhile.
func (s *slot) move(l *leadership, j *Job, keys []engine.Key) action {
	s.preparing = true
	j.moves++
	why := reason{settles: j.writes && j.moves == 1}
	if j.op == opSync {
		why.replaced, why.syncs = j.arg, true
	}
	keys, needed := s.keysAhead(j, keys)
	return actionFunc(func() {
		s.l.inline(func(t task.Tasks) {
			var err error
			for from := 0; from < len(keys) && err == nil; from += moveKeys {
				err = l.move(t, keys[from:min(from+moveKeys, len(keys))], needed-from, why)
			}
			l.moved(j, err)
		})
	})
}

// keysAhead returns copies of the distinct keys that j needs, followed by those of the jobs behind it.
func (s *slot) keysAhead(j *Job, keys []engine.Key) (all []engine.Key, needed int) {
	known := map[string]bool{}
	add := func(k engine.Key) {
		if k.Space == 0 && !known[string(k.Name)] {
			k.Name = bytes.Clone(k.Name)
			known[string(k.Name)], all = true, append(all, k)
		}
	}
	for _, k := range keys {
		add(k)
	}
	needed = len(all)
	for x, n := j.next, 0; x != nil && n < moveAhead; x, n = x.next, n+1 {
		for i := 0; x.op == opCommand && i < min(x.own, moveAhead); i++ {
			add(x.Txn.KeyAt(i))
		}
	}
	return all, needed
}

// moved lets the jobs go on after a move for j, which may have ended meanwhile.
func (l *leadership) moved(j *Job, err error) {
	var failed queue
	s := l.s
	s.mu.Lock()
	for _, q := range []*queue{&s.own, &s.sent, &s.urgent} {
		switch {
		case q.head != j || err == nil:
		case err == errDeposed:
			j.moves = 0
		case err == errDamaged && s.lead == l && len(l.followers) > 0 && !j.damaged:
			j.moves, j.damaged = 0, true
			s.state.Incomplete, l.ended = true, true // another owner takes the lead, and replaces what is damaged here
		default:
			failed.push(q.pop())
		}
	}
	s.preparing = false
	s.drive()
	failed.end(err)
}

// moveMemory is the memory in which a move has the plain values, and the changes with its claims.
type moveMemory struct{ values, changes []byte }

var moveMemories = sync.Pool{New: func() any { return new(moveMemory) }}

func (m *moveMemory) free() {
	if cap(m.values)+cap(m.changes) <= keepMoved {
		m.values = m.values[:0]
		moveMemories.Put(m)
	}
}

// move moves keys to the log. Those from the index needed on are left out if they are there already.
func (l *leadership) move(t task.Tasks, keys []engine.Key, needed int, why reason) error {
	log := l.s.l
	m := moveMemories.Get().(*moveMemory)
	defer m.free()
	all, err := await(t, func(done func([]replica.Standing, error)) { log.logged.StandingsIn(&m.values, keys, log.now(), done) })
	if errors.Is(err, engine.ErrCorrupt) {
		return errDamaged
	}
	if err != nil {
		return err
	}
	group, standings, size := make([]engine.Key, 0, len(keys)), all[:0], 0
	for i := range all {
		waits := why.syncs && all[i].Claim.Deleted != 0 // a sync would take a value that the deletion hides
		if i < needed || !all[i].Settled && !waits {
			group, standings = append(group, keys[i]), append(standings, all[i]) // this overwrites only earlier ones
			for _, v := range all[i].Plain.Values {
				size += len(v.Value)
			}
		}
		if len(group) > 0 && (size >= moveBytes || i == len(all)-1) {
			if err := l.moveGroup(t, group, standings, why, m); err != nil {
				return err
			}
			group, standings, size = group[len(group):], standings[len(standings):], 0
		}
	}
	return nil
}

// moveGroup writes claims until they have seen all plain writes that may have succeeded, and settles them.
func (l *leadership) moveGroup(t task.Tasks, keys []engine.Key, all []replica.Standing, why reason, m *moveMemory) error {
	log := l.s.l
	claims := make([]slotlog.Claim, len(keys))
	for round := range maxRounds {
		now := log.now()
		next := func(floor record.HLC) record.HLC { return log.o.Store.Clock().After(floor, now) }
		empty := why.settles && round == 0
		for i := range claims {
			claims[i] = all[i].Claim.Plan(&all[i].Plain, now, next)
			if !why.syncs && all[i].Claim.Value == nil {
				claims[i].DropHidden(now - log.o.ClaimLife.Milliseconds()/2)
			}
			empty = empty && claims[i].Value == nil && claims[i].Rest.IsZero() && claims[i].Deleted == 0
		}
		var stamp replica.Stamp
		if empty { // it must not count until these claims are covered
			stamp, l.stamp = cmp.Or(l.stamp, replica.Stamp(log.o.Random())), 0
		}
		m.changes = m.changes[:0]
		for i := range claims {
			m.changes = all[i].Park(m.changes, keys[i], &claims[i], log.leastParked())
			m.changes = replica.AppendClaim(m.changes, keys[i], &claims[i], now, stamp)
		}
		covered, current, err := round > 0, false, error(nil)
		switch {
		case log.o.Faults.TrustMoving && all[0].Claim.Moving:
			covered, current, empty = true, true, false
		case !log.o.Faults.NoClaim:
			covered, current, err = l.claim(t, m.changes)
		}
		if err != nil {
			return err
		}
		if empty && covered && current {
			l.stamp = stamp
			log.counts.moved.Add(int64(len(keys)))
			return nil
		}
		// Owners that are not current may lack writes that went to other members. A read by quorum finds these.
		if covered && (current || round > 0) || log.o.Faults.NoPlainCheck {
			return l.settle(t, keys, claims, why.replaced)
		}
		found, err := log.o.Read(t, keys, false)
		if err != nil {
			return err
		}
		for i := range all {
			all[i].Plain = record.Merge(&all[i].Plain, &found[i])
		}
	}
	return errMoveFailed
}

// leastParked returns the length from which values are parked at present.
func (l *Log) leastParked() int {
	switch {
	case !l.advanced.Load():
		return anySize
	case l.o.Faults.ParksAll:
		return 0
	}
	return leastParked
}

// apply stores changes and the state that follows. The caller must have acquired the slot.
func (s *slot) apply(t task.Tasks, changes []byte, from, to slotlog.State) (replica.Applied, error) {
	return await(t, func(done func(replica.Applied, error)) {
		s.l.logged.Apply(&replica.Sent{Slot: s.n, Changes: changes, From: from, To: to, Done: applied(done)})
	})
}

// store stores changes that the leader has encoded itself as the write of a journal. The caller must have acquired the
// slot.
func (l *leadership) store(t task.Tasks, journal *replica.Journal, changes []byte) (replica.Applied, error) {
	journal.Wrote, journal.Changes = true, changes
	to := slotlog.State{Version: journal.Version, Promised: l.term}
	return l.s.apply(t, changes, to, to)
}

// applied is a function as a replica.Applier.
type applied func(replica.Applied, error)

func (f applied) Applied(a replica.Applied) { f(a, a.Err) }

// claim writes moving claims, and waits for a quorum. It reports whether they cover the plain records of a quorum, and
// whether that is one of current owners.
func (l *leadership) claim(t task.Tasks, changes []byte) (covered, current bool, err error) {
	s := l.s
	journal, err := l.ownWrite(t)
	if err != nil {
		return false, false, err
	}
	own, err := l.store(t, journal, changes)
	if err != nil {
		s.release()
		return false, false, err
	}
	current = s.l.o.Store.Status().Current()
	err = awaitErr(t, func(done func(error)) {
		j := s.l.newJob(opWait, nil, 0, func(_ *Job, err error) { done(err) })
		j.s = s
		s.opened()
		l.publish(j, journal)
	})
	if err == nil { // the plain values must not go before the claims are durable here
		err = awaitErr(t, func(done func(error)) { s.l.commit(own.Pos, done) })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	covered = own.Covered && l.enough(func(f *follower) bool { return f.covered })
	return covered, current && l.enough(func(f *follower) bool { return f.covered && f.current }), err
}

// settle gives the keys their values in the log. Nobody waits for the quorum, because later messages do.
func (l *leadership) settle(t task.Tasks, keys []engine.Key, claims []slotlog.Claim, replaced uint64) error {
	journal, err := l.ownWrite(t)
	if err != nil {
		return err
	}
	pos, err := await(t, func(done func(engine.Position, error)) { l.s.l.logged.Settle(keys, claims, replaced, journal, done) })
	l.s.pos = max(l.s.pos, pos)
	if err != nil {
		l.s.release()
		return err
	}
	if journal.Tidies() {
		_ = awaitErr(t, func(done func(error)) { journal.Tidy(func() { done(nil) }) })
	}
	l.s.l.counts.moved.Add(int64(len(keys)))
	l.publish(nil, journal)
	return nil
}
