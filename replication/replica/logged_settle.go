package replica

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// This file ends the move of a key to the log: it reads what this node has of the key, and settles its claim.

// Standing is what this node has of a key of database 0.
type Standing struct {
	Settled bool // the key need not be moved to the log
	Claim   slotlog.Claim
	Plain   record.Versioned // zero if it is damaged

	vacant bool // the key has no logged value
	parked bool // its logged entry has the value of its claim
}

// Standings reads what this node has of some keys.
func (l *Logged) Standings(keys []engine.Key, now int64, done func([]Standing, error)) {
	l.StandingsIn(new([]byte), keys, now, done)
}

// StandingsIn is Standings with memory for the plain values. It appends them to that.
func (l *Logged) StandingsIn(memory *[]byte, keys []engine.Key, now int64, done func([]Standing, error)) {
	all, values := make([]Standing, len(keys)), slices.Clone(keys)
	for i := range values {
		values[i].Space = loggedSpace
	}
	var damage error
	inLog := func(e *engine.Txn) {
		damage = nil
		for i := range all {
			value := e.Old[i]
			all[i].parked = isParked(&value)
			all[i].vacant = !value.Found || all[i].parked
			if all[i].parked {
				value.Value = bytes.Clone(value.Value)
			}
			claim, ok := l.peek(e, keys[i], claimSpace)
			if ok {
				claim.Value = bytes.Clone(claim.Value)
				all[i].Claim = claimOf(&claim)
				damage = cmp.Or(damage, unpark(&all[i].Claim, &value))
				all[i].Settled, ok = l.settled(e, keys[i], &e.Old[i], &claim, now, true)
			}
			if !ok {
				return
			}
		}
	}
	l.records(Read, keys, func(r *Records) {
		for i := range all {
			if w, err := r.Versioned(i); err == nil {
				all[i].Plain = clone(*w, memory)
			}
		}
	}, func(err error) {
		if err != nil {
			done(nil, err)
			return
		}
		l.run(Read, values, inLog, func(_ engine.Position, err error) { done(all, cmp.Or(err, damage)) })
	})
}

// Settle runs the write that settles moving claims. A key without a new value is deleted if its version is replaced.
func (l *Logged) Settle(keys []engine.Key, claims []slotlog.Claim, replaced uint64, j *Journal,
	done func(engine.Position, error)) {
	step, _ := l.settlers.Get().(*settler)
	if step == nil {
		step = &settler{l: l}
	}
	t := &step.txn
	step.claims, step.replaced, step.done = claims, replaced, done
	t.Reset(l.plain, Write, l.store.clock.Milli(), step)
	for _, k := range keys {
		t.Key(k)
	}
	j.settles = claims
	l.Bind(t, t.Binding(step), j)
	l.Run(t, step)
}

// settler is the step of Settle. It is reused.
type settler struct {
	l        *Logged
	txn      Txn
	claims   []slotlog.Claim
	replaced uint64
	done     func(engine.Position, error)
}

// Decide implements Step.
func (s *settler) Decide(t *Txn) {
	for i := range s.claims {
		switch v := s.claims[i].Value; {
		case v == nil && (!t.Exists(i) || t.Version(i) != s.replaced):
		case v != nil && v.Expired(t.now) && t.Exists(i) && s.l.longBefore(v, record.HLC(t.Version(i))):
		case v == nil || v.Expired(t.now):
			t.Delete(i)
		default:
			t.vals[i].floor = max(t.vals[i].floor, s.claims[i].Rest.Vector.Max())
			t.Set(i, v.Value, v.ExpireAt)
		}
	}
}

// longBefore reports whether a plain value had expired long before a logged one was written. Some owners may have reaped
// it by then, and confirmed a tentative write of its key.
func (l *Logged) longBefore(v *record.Value, logged record.HLC) bool {
	return max(v.Dot.HLC.Milli(), v.ExpireAt) < logged.Milli()-l.life/2
}

// Done implements Step.
func (s *settler) Done(t *Txn) {
	done, pos, err := s.done, t.Pos(), t.Err()
	t.Trim()
	s.claims, s.done, t.journal = nil, nil, nil
	s.l.settlers.Put(s)
	done(pos, err)
}
