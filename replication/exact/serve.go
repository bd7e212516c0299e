package exact

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// Batch is the jobs of one slot that another node has sent in one message.
type Batch struct {
	From      ring.ID
	Sequenced bool // its commands are for the sequencer, whatever their slots are

	l       *Log
	id      batchID
	inOrder bool                    // the logs are on, so a read-modify-write command goes straight there
	refused atomic.Bool             // no more of its jobs may run
	via     atomic.Pointer[ring.ID] // the owner that leads instead
	results [][]byte                // encoded
	pos     []engine.Position
	left    atomic.Int32

	// A batch with a fence may only run in one term: see recover.go.
	fenced   bool
	fence    slotlog.Term
	sender   uint64
	starting int             // see Receipt; only serve uses it
	at       slotlog.Version // of the log, when a job was about to run
	receipts []byte          // for the next write; only a job that has acquired the slot uses them

	// Only a job that has acquired the slot uses these three: see noteEarly.
	earlyResults int // jobs
	term         slotlog.Term
	early        []byte
	answered     atomic.Bool // early

	// Log.mu guards the fields below.
	answer func([]byte, error) // of the call that waits; nil: there is none
	since  int64               // the tick of that call
	out    []byte              // what was not sent of the outcome; nil until all jobs have ended
}

type batchID struct {
	from   ring.ID
	number uint64
}

// A call for a batch is answered after answerTicks at the latest, which is before its timeout.
const answerTicks = 2

var errNoBatch = errors.New("exact: there is no such batch")

// refuse makes the jobs of the batch go elsewhere that have not run yet.
func (b *Batch) refuse(via ring.ID) {
	b.refused.Store(true)
	if !via.IsZero() {
		b.via.Store(&via)
	}
}

// sentJob is a job as another node has sent it.
type sentJob struct {
	op    op
	arg   uint64
	words [][]byte
}

// sentJobs is the memory in which the jobs of a message are decoded.
type sentJobs struct {
	all   []sentJob
	words [][]byte
}

var spareJobs = sync.Pool{New: func() any { return new(sentJobs) }}

// keepWords bounds the words that sentJobs keeps memory for.
const keepWords = 8192

// read reads the jobs of a message. They are valid until release.
func (m *sentJobs) read(r *slotlog.Reader) []sentJob {
	for r.More() && len(m.all) < batchJobs {
		o, arg, from := op(r.Below(int(ops))), r.Number(), len(m.words)
		m.words = r.MoreWords(m.words)
		m.all = append(m.all, sentJob{o, arg, slices.Clip(m.words[from:])})
	}
	return m.all
}

func (m *sentJobs) release() {
	if cap(m.words) <= keepWords {
		clear(m.all)
		clear(m.words)
		m.all, m.words = m.all[:0], m.words[:0]
		spareJobs.Put(m)
	}
}

// serve starts the jobs of a message of kindRun.
func (l *Log) serve(from ring.ID, r *slotlog.Reader, fenced bool, answer func([]byte, error)) {
	b := &Batch{From: from, l: l, id: batchID{from, r.Number()}, answer: answer, since: l.ticks.Load()}
	b.inOrder = l.On()
	slot := uint16(r.Below(spanningSlot + 1))
	b.Sequenced = slot == spanningSlot
	if fenced {
		b.fenced, b.sender, b.fence = true, r.Fixed(), slotlog.Term(r.Number())
		b.refused.Store(b.sender == 0 || !l.takesAdvanced(from))
	}
	m := spareJobs.Get().(*sentJobs)
	defer m.release()
	jobs := m.read(r)
	if err := r.End(); err != nil {
		answer(nil, err)
		return
	}
	b.results, b.pos = make([][]byte, len(jobs)), make([]engine.Position, len(jobs))
	b.left.Store(int32(len(jobs)) + 1)
	l.mu.Lock()
	l.batches[b.id] = b
	l.mu.Unlock()
	for i, x := range jobs {
		switch {
		case l.closed() || l.now() == 0 || b.Refused(): // at 0 the time is not known yet
			b.ended(i, result{}, ErrElsewhere)
		case l.Excludes(from):
			b.ended(i, result{}, errOlder)
		default:
			b.start(i, slot, x.op, x.arg, x.words)
		}
	}
	b.jobDone()
}

// start starts the i-th job.
func (b *Batch) start(i int, slot uint16, o op, arg uint64, words [][]byte) {
	if o == opCommand {
		if b.fenced {
			b.starting = 0
			if arg == withReceipt {
				b.starting = i + 1
			}
		}
		b.l.o.Serve(b, words, func(words [][]byte, pos engine.Position, err error) {
			b.pos[i] = pos
			b.ended(i, result{words: words}, err)
		})
		return
	}
	if o.ofGroup() && !b.Sequenced {
		b.startPart(i, slot, o, arg, words)
		return
	}
	if o == opReceipts {
		b.startQuestion(i, slot, arg, words)
		return
	}
	keys, ok := keysOf(slot, words)
	if !ok || b.Sequenced || (len(keys) == 0) != (o == opCatchUp || o == opOutcome) {
		b.ended(i, result{}, slotlog.ErrFormat)
		return
	}
	if o == opNoPlain {
		b.startNoPlain(i, keys)
		return
	}
	j := b.l.newJob(o, keys, arg, func(j *Job, err error) {
		b.pos[i] = j.pos
		b.ended(i, result{number: j.number, words: j.valueWords()}, err)
	})
	j.Batch = b
	b.l.start(slot, j)
}

// ended takes the result of the i-th job.
func (b *Batch) ended(i int, r result, err error) {
	if b.answered.Load() {
		return
	}
	var reply interface{ Reply() string }
	switch {
	case err == nil:
	case err == ErrElsewhere:
		r = result{code: refused}
	case errors.As(err, &reply):
		r = result{code: failed, words: [][]byte{[]byte(reply.Reply())}}
	default:
		r = result{code: failed, words: [][]byte{[]byte("ERR " + err.Error())}}
	}
	b.results[i] = r.encode()
	b.jobDone()
}

func (r result) encode() []byte {
	size := 16
	for _, w := range r.words {
		size += len(w) + 4
	}
	return r.append(make([]byte, 0, size))
}

func (r result) append(b []byte) []byte {
	return slotlog.AppendWords(binary.AppendUvarint(append(b, byte(r.code)), r.number), r.words)
}

// jobDone answers after the last job, when what the jobs have seen is durable here.
func (b *Batch) jobDone() {
	if b.left.Add(-1) > 0 {
		return
	}
	b.l.commit(slices.Max(append(b.pos, 0)), func(err error) {
		size := 2 + len(ring.ID{}) + 2*binary.MaxVarintLen64
		for _, r := range b.results {
			size += len(r)
		}
		out := make([]byte, 0, size)
		if via := b.via.Load(); via != nil {
			out = slotlog.AppendBytes(out, via[:])
		} else {
			out = append(out, 0)
		}
		out = b.appendVersion(out)
		for i, r := range b.results {
			if err != nil && b.pos[i] != 0 {
				r = result{code: failed, words: [][]byte{[]byte(ErrInDoubt.Text)}}.encode()
			}
			out = append(out, r...)
		}
		b.l.mu.Lock()
		b.out = out
		b.sendPiece()
	})
}

// appendVersion appends the part of the outcome that only a batch with a fence has.
func (b *Batch) appendVersion(out []byte) []byte {
	if !b.fenced {
		return out
	}
	return b.at.Append(out)
}

// sendPiece answers the call that waits, if there is one. The caller must hold Log.mu, which sendPiece releases.
func (b *Batch) sendPiece() {
	answer, piece := b.answer, b.out[:min(len(b.out), outcomePiece)]
	var last byte
	if answer != nil {
		b.answer, b.out, b.since = nil, b.out[len(piece):], b.l.ticks.Load()
		if len(b.out) == 0 {
			last = 1
			delete(b.l.batches, b.id)
		}
	}
	b.l.mu.Unlock()
	if answer != nil {
		answer(append([]byte{kindRun, version, last}, piece...), nil)
	}
}

// serveAwait answers a message of kindAwait.
func (l *Log) serveAwait(from ring.ID, r *slotlog.Reader, answer func([]byte, error)) {
	id := batchID{from, r.Number()}
	l.mu.Lock()
	switch b := l.batches[id]; {
	case r.End() != nil || b == nil || b.answer != nil || l.closed():
		l.mu.Unlock()
		answer(nil, errNoBatch)
	case b.out != nil:
		b.answer = answer
		b.sendPiece()
	default:
		b.answer, b.since = answer, l.ticks.Load()
		l.mu.Unlock()
	}
}

// watchBatches answers the calls that have waited for long, and forgets the results that nobody asks for.
func (l *Log) watchBatches() {
	type call struct {
		id     batchID
		answer func([]byte, error)
	}
	var due []call
	now := l.ticks.Load()
	l.mu.Lock()
	for id, b := range l.batches {
		switch {
		case b.answer != nil && (now-b.since >= answerTicks || l.closed() && l.open.Load() == 0):
			due, b.answer, b.since = append(due, call{id, b.answer}), nil, now
		case b.answer == nil && now-b.since > patience:
			delete(l.batches, id)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(due, func(a, b call) int { // so that a simulation can be repeated
		return cmp.Or(a.id.from.Compare(b.id.from), cmp.Compare(a.id.number, b.id.number))
	})
	for _, c := range due {
		c.answer([]byte{kindRun, version, 0}, nil)
	}
}
