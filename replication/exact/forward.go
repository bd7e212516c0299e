package exact

import (
	"encoding/binary"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// A node sends the waiting jobs of a slot to its leader in one message, and the next ones when these have ended. So the
// jobs that the leader refuses can go elsewhere in their order.
//
// A message of kindRun has the number of the batch, the slot, and for each job its op, its argument and its words. The
// words of other ops than opCommand are their keys, each after a byte for its space. The jobs of groups have a
// slotlog.GroupMessage before those. A batch with a fence has versionAdvanced. Its slot is followed by the name of
// its sender in 8 bytes, and by the term: see recover.go.
//
// The outcome of a batch has the owner that leads instead, or nothing, and for each job a code, a number and words. With a
// fence, the leader's version follows the owner; it may be zero. The first byte of an answer says what follows:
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
	unsure = codes // the answer was lost, so it may have run. This code is never sent
)

// result is the end of a job at another node.
type result struct {
	code   int
	number uint64
	words  [][]byte
}

// results are the ends of the jobs of a batch.
type results struct {
	batch   slotlog.BatchID // its name, if it had a fence
	sent    int             // the number of jobs that fitted into the batch
	all     []result        // nil: the batch was not sent, or nothing is known
	via     ring.ID         // the owner that leads instead; may be zero
	lost    bool            // there is no answer
	term    slotlog.Term    // of an early answer, or 0
	version slotlog.Version // of the leader, if the batch had a fence; may be zero
}

// code returns the code of the i-th job.
func (r *results) code(i int) int {
	switch {
	case i < len(r.all):
		return r.all[i].code
	case r.lost && i < r.sent:
		return unsure
	}
	return refused
}

func (r *results) refused(i int) bool { return r.code(i) == refused }

// give passes the i-th result to its job, and returns the job's error.
func (r *results) give(i int, j *Job) error {
	if r.code(i) == unsure {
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
	case j.op == opReceipts:
		j.number, j.question.receipts = x.number, slices.Concat(x.words...)
		return nil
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
	fence := s.fenceFor(jobs)
	return actionFunc(func() {
		done := func(r results) { s.forwarded(to, jobs, r) }
		sentAt := s.l.o.Store.Clock().Latest()
		s.l.send(to, s.address(), fence, jobs, func(r results) {
			switch {
			case r.lost && fence != nil:
				s.l.inline(func(t task.Tasks) { done(s.recover(t, jobs, r, *fence, sentAt)) })
			case r.term != 0 && !r.lost:
				s.awaitWrites(r, done)
			default:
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
	return actionFunc(func() { s.l.send(to, s.n, nil, []*Job{j}, ended) })
}

// forwarded ends the jobs that have run at another owner, and queues the others again.
func (s *slot) forwarded(to ring.ID, jobs []*Job, r results) {
	var again []*Job
	for i, j := range jobs {
		repeatable := r.refused(i) || r.code(i) == unsure && !j.writes && j.op != opDelete // a late deletion could remove a new value
		switch {
		case repeatable && r.lost && r.overtaken(jobs, i):
			j.end(errReadLost)
		case repeatable:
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
	if r.version.Term != 0 {
		s.heard = r.version
	}
	if !r.lost && !r.refused(r.sent-1) {
		s.failures, s.avoided = 0, nil
		s.wrongFences = 0
		s.drive()
		return
	}
	if r.version.Term != 0 && r.version.Term != s.fence.Term && r.via.IsZero() { // only the fence was wrong
		s.wrongFences++
		s.failures = 0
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

// errReadLost ends a command without an effect that cannot be sent again, because it might see a later write of its own connection.
var errReadLost = &Error{"TRYAGAIN the answer to the command was lost; nothing was applied"}

// overtaken reports whether a later write of the i-th job's connection may have taken effect.
func (r *results) overtaken(jobs []*Job, i int) bool {
	j := jobs[i]
	if j.op != opCommand || j.Txn.Origin == 0 {
		return false
	}
	for n := i + 1; n < r.sent; n++ {
		if x := jobs[n]; x.writes && x.Txn.Origin == j.Txn.Origin && !r.refused(n) {
			return true
		}
	}
	return false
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

// send has another owner, or this node, run the first of some jobs. fence may be nil.
func (l *Log) send(to ring.ID, slot uint16, fence *slotlog.Version, jobs []*Job, done func(results)) {
	id := l.batchID.Add(1)
	buffer := changeBuffers.Get().(*[]byte)
	b := binary.AppendUvarint(binary.AppendUvarint(append((*buffer)[:0], kindRun, version), id), uint64(slot))
	name := slotlog.BatchID{Number: id}
	if fence != nil {
		b[1], name.Sender = versionAdvanced, l.senderName(slot)
		b = binary.AppendUvarint(appendFixed(b, name.Sender), uint64(fence.Term))
	}
	sent := 0
	for _, j := range jobs {
		before, arg := len(b), j.arg
		if fence != nil && j.recoverable() {
			arg = withReceipt
		}
		b = slotlog.AppendWords(binary.AppendUvarint(append(b, byte(j.op)), arg), j.words())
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
		x := results{batch: name, sent: sent, all: make([]result, sent), term: term}
		copy(x.via[:], r.Bytes())
		if fence != nil {
			x.version = r.Version()
		}
		for i := range x.all {
			x.all[i] = result{r.Below(codes), r.Number(), r.Words()}
		}
		if err != nil || r.End() != nil {
			x = results{batch: name, sent: sent, lost: true}
		}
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
	if j.question != nil {
		return [][]byte{j.question.encode()}
	}
	if j.part != nil {
		words = append(words, j.part.Append(nil))
	}
	if j.op == opCommit && j.part.receipts != nil {
		words = append(words, j.part.receipts)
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
