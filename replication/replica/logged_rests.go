package replica

import (
	"bytes"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// rest is what a settled claim leaves of a plain record.
type rest struct {
	key    engine.Key
	record record.Versioned
}

// restOf returns a rest in memory of its own.
func restOf(k engine.Key, w record.Versioned) rest {
	k.Space, k.Name = 0, bytes.Clone(k.Name)
	var memory []byte
	return rest{k, clone(w, &memory)}
}

// addRest adds a rest, or merges it into an earlier one of its key.
func addRest(rests []rest, r rest) []rest {
	i := slices.IndexFunc(rests, func(x rest) bool { return x.key.Is(&r.key) })
	if i < 0 {
		return append(rests, r)
	}
	rests[i].record = record.Merge(&rests[i].record, &r.record)
	return rests
}

// clone returns a copy of a record. It appends the bytes of the values to memory.
func clone(w record.Versioned, memory *[]byte) record.Versioned {
	w.Vector, w.Values = slices.Clone(w.Vector), slices.Clone(w.Values)
	for i := range w.Values {
		v, from := &w.Values[i], len(*memory)
		*memory = append(*memory, v.Value...)
		v.Value = slices.Clip((*memory)[from:])
	}
	return w
}

// plainRun is a transaction on plain records whose step is two functions. It is reused.
type plainRun struct {
	l       *Logged
	records Records
	decide  func(*Records)
	done    func(error)
}

func (p *plainRun) Decide(r *Records) { p.decide(r) }

func (p *plainRun) Done(r *Records) {
	done, err := p.done, r.Err()
	r.Trim()
	p.decide, p.done = nil, nil
	p.l.plainRuns.Put(p)
	done(err)
}

// records runs a transaction on plain records. Its changes are not reported.
func (l *Logged) records(mode engine.Mode, keys []engine.Key, decide func(*Records), done func(error)) {
	p, _ := l.plainRuns.Get().(*plainRun)
	if p == nil {
		p = &plainRun{l: l}
	}
	r := &p.records
	r.Reset(l.plain, mode, p)
	p.decide = decide
	p.done = done
	r.inside = true
	r.Origin = unreported
	for _, k := range keys {
		r.Key(k)
	}
	if l.plain.TryRecords(r) {
		p.Done(r)
	} else {
		l.plain.StartRecords(r, p)
	}
}

// merge merges rests into the plain records. If that fails, repair brings them from the other owners.
//
// Usually a rest only removes the values that a move has seen. The hash of a record shows that, so they are not read.
func (l *Logged) merge(rests []rest, done func()) {
	keys := make([]engine.Key, len(rests))
	for i := range rests {
		keys[i] = rests[i].key
	}
	var unknown bool
	l.records(MetaOnly, keys, func(r *Records) {
		unknown = false
		for i := range rests {
			switch w, hash := &rests[i].record, r.Hash(i); {
			case hash == w.Vector.Hash():
			case len(w.Values) == 0 && hash == beforeMove(w.Vector).Hash():
				r.Put(i, w)
			default:
				unknown = true
			}
		}
	}, func(err error) {
		if err == nil && unknown {
			l.mergeValues(keys, rests, done)
		} else {
			done()
		}
	})
}

// beforeMove returns a vector without the dot of slotlog.Mover, which is the first of all actors.
func beforeMove(v record.Vector) record.Vector {
	if len(v) > 1 && v[0].Actor == slotlog.Mover {
		return v[1:]
	}
	return v
}

// mergeValues is merge for any rests.
func (l *Logged) mergeValues(keys []engine.Key, rests []rest, done func()) {
	l.records(Write, keys, func(r *Records) {
		for i := range rests {
			switch old, err := r.Versioned(i); {
			case err != nil:
				r.Put(i, &rests[i].record)
			case !old.Vector.Covers(rests[i].record.Vector):
				merged := record.Merge(old, &rests[i].record)
				r.Put(i, &merged)
			}
		}
	}, func(error) { done() })
}
