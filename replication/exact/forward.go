package exact

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// A node sends the waiting jobs of a slot to its leader in one message, and the next ones when these have ended. So the
// jobs that the leader refuses can go elsewhere in their order.
//
// A message of kindRun has the number of the batch, the slot, and for each job its op, its argument and its words. The
// words of other ops than opCommand are their keys, each after a byte for its space. The jobs of groups have a
// slotlog.GroupMessage before those.
//
// The outcome of a batch has the owner that leads instead, or nothing, and for each job a code, a number and words. The
// first byte of an answer says what follows:
//
//	0  a piece of the outcome, which is empty if the jobs have not ended; kindAwait and the batch's number ask for more
//	1  the rest of the outcome
//	2  an early answer: see early.go

// Bounds of a batch, unless it has only one job.
const (
	batchJobs  = 512
	batchBytes = 1 << 20
)

// outcomePiece is the number of bytes of an outcome that one answer has at most.
const outcomePiece = 4 << 20

// The codes of a result.
const (
	succeeded = iota
	refused   // it has had no effect, and must be sent again
	failed    // the word is the error
	codes
)

// result is the end of a job at another node.
type result struct {
	code   int
	number uint64
	words  [][]byte
}

// results are the ends of the jobs of a batch.
type results struct {
	sent int // the number of jobs that fitted into the batch
	all  []result
	via  ring.ID      // the owner that leads instead; may be zero
	lost bool         // there is no answer, so the jobs may have run
	term slotlog.Term // of an early answer, or 0
}

func (r *results) refused(i int) bool { return !r.lost && (r.all == nil || r.all[i].code == refused) }

// give passes the i-th result to its job, and returns the job's error.
func (r *results) give(i int, j *Job) error {
	if r.lost {
		return ErrInDoubt
	}
	switch x := &r.all[i]; {
	case x.code == failed:
		return errorOf(x.words)
	case j.op == opCommand:
		j.Wrote = j.writes
		return j.Command.Ran(x.words)
	case j.op == opLook:
		return j.readValues(x.words)
	case j.op == opLock, j.op == opFetch:
		var err error
		j.part.answer, err = slotlog.DecodeGroupMessage(slices.Concat(x.words...))
		return err
	default:
		j.number = x.number
		return nil
	}
}

// errorOf returns the error that another node has sent.
func errorOf(words [][]byte) error {
	if len(words) != 1 {
		return ErrInDoubt
	}
	for _, known := range []*Error{ErrNoMajority, ErrInDoubt, ErrSpans, errUnconfirmed, errGroupEnded} {
		if known.Text == string(words[0]) {
			return known
		}
	}
	return &Error{string(words[0])}
}

// forward returns the action that sends the first waiting jobs to another owner.
func (s *slot) forward(to ring.ID) action {
	if s.own.head.op == opCatchUp {
		return s.forwardCatchUp(to, s.own.pop())
	}
	s.forwarding = true
	var jobs []*Job
	for s.own.head != nil && s.own.head.op != opCatchUp && len(jobs) < batchJobs {
		jobs = append(jobs, s.own.pop())
	}
	return actionFunc(func() {
		done := func(r results) { s.forwarded(to, jobs, r) }
		s.l.send(to, s.address(), jobs, func(r results) {
			if r.term != 0 && !r.lost {
				s.awaitWrites(r, done)
			} else {
				done(r)
			}
		})
	})
}

// forwardCatchUp returns the action that sends a job of opCatchUp by itself. Such a job lasts as long as a copy, so
// later jobs do not wait for it.
func (s *slot) forwardCatchUp(to ring.ID, j *Job) action {
	ended := func(r results) {
		s.mu.Lock()
		if !r.lost && !r.refused(0) {
			s.failures, s.avoided = 0, nil
			s.mu.Unlock()
			j.end(r.give(0, j))
			return
		}
		s.redirected(to, r.via)
		now := s.l.ticks.Load()
		if r.lost { // it may have waited for a copy until now
			j.since = now
		}
		if now-j.since > patience {
			s.mu.Unlock()
			j.end(errLate)
			return
		}
		retry := s.later(func() { s.own.prepend(j) })
		s.mu.Unlock()
		retry.begin()
	}
	return actionFunc(func() { s.l.send(to, s.n, []*Job{j}, ended) })
}

// forwarded ends the jobs that have run at another owner, and queues the others again.
func (s *slot) forwarded(to ring.ID, jobs []*Job, r results) {
	var again []*Job
	for i, j := range jobs {
		switch {
		case r.lost && i < r.sent && j.readsBefore(jobs[i+1:r.sent]):
			j.end(errReadLost)
		case i >= r.sent, r.refused(i), r.lost && !j.writes && j.op != opDelete: // a late deletion could remove a new value
			again = append(again, j)
		default:
			if j.op == opCommand {
				s.l.counts.forwarded.Add(1)
			}
			j.end(r.give(i, j))
		}
	}
	s.mu.Lock()
	for _, j := range slices.Backward(again) {
		s.own.prepend(j)
	}
	s.forwarding = false
	if !r.lost && !r.refused(r.sent-1) {
		s.failures, s.avoided = 0, nil
		s.drive()
		return
	}
	s.redirected(to, r.via)
	if s.failures == 0 { // the first failure needs no pause
		s.failures++
		s.drive()
		return
	}
	x := s.pause(&s.forwarding)
	s.mu.Unlock()
	x.begin()
}

// errReadLost ends a read that cannot be sent again, because it might see a later write of its own connection.
var errReadLost = &Error{"TRYAGAIN the answer to the read was lost; nothing was applied"}

// readsBefore reports whether a job only reads, and one of some later jobs is a write of the same connection.
func (j *Job) readsBefore(later []*Job) bool {
	if j.op != opCommand || j.writes || j.Txn.Origin == 0 {
		return false
	}
	return slices.ContainsFunc(later, func(x *Job) bool { return x.writes && x.Txn.Origin == j.Txn.Origin })
}

// redirected notes that an owner has not run jobs. via is the one that it has named instead, or zero.
func (s *slot) redirected(by, via ring.ID) {
	switch {
	case !via.IsZero():
		s.goVia(via, false)
	case s.via == by:
		s.via, s.behind = ring.ID{}, false
	case s.failures > 2:
		s.avoided = append(s.avoided, by)
	}
}

// send has another owner, or this node, run the first of some jobs.
func (l *Log) send(to ring.ID, slot uint16, jobs []*Job, done func(results)) {
	id := l.batchID.Add(1)
	buffer := changeBuffers.Get().(*[]byte)
	b := binary.AppendUvarint(binary.AppendUvarint(append((*buffer)[:0], kindRun, version), id), uint64(slot))
	sent := 0
	for _, j := range jobs {
		before := len(b)
		b = slotlog.AppendWords(binary.AppendUvarint(append(b, byte(j.op)), j.arg), j.words())
		if sent > 0 && len(b) > batchBytes {
			b = b[:before]
			break
		}
		sent++
	}
	first := true
	var pieces []byte
	var answered func([]byte, error)
	call := func(message []byte) {
		if to == l.view.Load().Self {
			l.Handle(to, message, func(b []byte, err error) { answered(slices.Clone(b), err) })
		} else {
			l.o.Transport.Start(to, 0, message, answered)
		}
	}
	answered = func(b []byte, err error) {
		if first && err != nil && l.o.Transport.NotSent(err) {
			done(results{sent: sent})
			return
		}
		first = false
		r, err := open(kindRun, b, err)
		var term slotlog.Term
		if kind := r.Below(early + 1); kind == early {
			term = slotlog.Term(r.Number())
		} else if last := kind == 1; r.Err() == nil && (!last || pieces != nil) {
			pieces = append(pieces, b[3:]...)
			if !last && !l.closed() {
				call(binary.AppendUvarint([]byte{kindAwait, version}, id))
				return
			}
			r = slotlog.NewReader(pieces)
		}
		x := results{sent: sent, all: make([]result, sent), term: term}
		copy(x.via[:], r.Bytes())
		for i := range x.all {
			x.all[i] = result{r.Below(codes), r.Number(), r.Words()}
		}
		x.lost = err != nil || r.End() != nil
		done(x)
	}
	call(b)
	if cap(b) <= parcelBytes {
		*buffer = b
		changeBuffers.Put(buffer)
	}
}

// words returns the words of a job for another node.
func (j *Job) words() (words [][]byte) {
	if j.op == opCommand {
		return j.Command.Words()
	}
	if j.part != nil {
		words = append(words, j.part.Append(nil))
	}
	for _, k := range j.keys {
		words = append(words, append([]byte{k.Space}, k.Name...))
	}
	return words
}

// keysOf returns the keys that words has encoded.
func keysOf(slot uint16, words [][]byte) (keys []engine.Key, ok bool) {
	for _, w := range words {
		if len(w) == 0 || w[0] >= engine.SpaceCount {
			return nil, false
		}
		keys = append(keys, engine.Key{Slot: slot, Space: w[0], Hash: engine.Hash(w[1:]), Name: w[1:]})
	}
	return keys, true
}

// valueWords returns the result of opLook: for each key the version, the type, the expiry and the bytes of its value.
func (j *Job) valueWords() (words [][]byte) {
	for _, v := range j.values {
		words = append(words, slotlog.AppendBytes(appendFixed(nil, uint64(v.Dot.HLC), uint64(v.Type), uint64(v.ExpireAt)), v.Value))
	}
	return words
}

func (j *Job) readValues(words [][]byte) error {
	if len(words) != j.own {
		return slotlog.ErrFormat
	}
	j.values = make([]record.Value, len(words))
	for i, w := range words {
		r := slotlog.NewReader(w)
		hlc, kind, expireAt := record.HLC(r.Fixed()), record.Type(r.Fixed()), int64(r.Fixed())
		v := record.NewValue(r.Bytes(), expireAt)
		if err := r.End(); err != nil {
			return err
		}
		v.Type, v.Dot = kind, (record.Dot{Actor: slotlog.Shown, HLC: hlc})
		if hlc != 0 {
			j.values[i] = v
		}
	}
	return nil
}
