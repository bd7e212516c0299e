package exact

import (
	"bytes"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// Kinds of the messages between members. Each message and each answer begins with its kind and the version.
const (
	kindRequests = 32 + iota // slotlog.Requests up to the end; the answer has a slotlog.Answer for each
	kindRun                  // see forward.go
	kindAwait
	kindSurvey // see survey.go

	version = 4
	// versionAdvanced is that of requests that may have new formats, of batches with a fence, and of surveys: see advance.go. Answers never have it.
	versionAdvanced = 5
)

// Handles reports whether a message between members is one for Handle.
func Handles(message []byte) bool { return len(message) > 0 && message[0] >= kindRequests }

// HasRequests reports whether a message consists of slotlog.Requests.
func HasRequests(message []byte) bool { return len(message) > 0 && message[0] == kindRequests }

// Forwards reports whether a message has jobs, which must not arrive twice.
func Forwards(message []byte) bool { return len(message) > 0 && message[0] == kindRun }

// IsAdvanced reports whether a message between members is one for Handle that version 0.2.0 rejects.
func IsAdvanced(message []byte) bool {
	return len(message) > 1 && Handles(message) && message[1] == versionAdvanced
}

// Handle answers a message of another member. It does not wait. answer is called once, from any goroutine.
func (l *Log) Handle(from ring.ID, message []byte, answer func([]byte, error)) {
	if len(message) < 2 || message[1] != version && message[1] != versionAdvanced {
		answer(nil, slotlog.ErrFormat)
		return
	}
	switch r := slotlog.NewReader(message[2:]); message[0] {
	case kindRequests:
		if message[1] == version && l.Excludes(from) {
			answer(nil, errOlder)
			return
		}
		l.follow(&r, message[1] == version || l.takesAdvanced(from), answer)
	case kindRun:
		r = slotlog.NewReader(bytes.Clone(message[2:])) // the jobs may outlive the first answer
		l.serve(from, &r, message[1] == versionAdvanced, answer)
	case kindAwait:
		l.serveAwait(from, &r, answer)
	case kindSurvey:
		l.serveSurvey(from, message[1:], answer)
	default:
		answer(nil, slotlog.ErrFormat)
	}
}

// open returns a reader for the answer to a message of a kind.
func open(kind byte, answer []byte, err error) (slotlog.Reader, error) {
	if err == nil && (len(answer) < 2 || answer[0] != kind || answer[1] != version) {
		err = slotlog.ErrFormat
	}
	if err != nil {
		return slotlog.Reader{}, err
	}
	return slotlog.NewReader(answer[2:]), nil
}

// answerer takes the answer to a request, which is valid until it returns.
type answerer interface {
	answered(tag uint64, a *slotlog.Answer, err error)
}

type answerFunc func(slotlog.Answer, error)

func (f answerFunc) answered(_ uint64, a *slotlog.Answer, err error) { f(*a, err) }

// outbox collects the requests about all slots that are about to be sent to one member.
type outbox struct {
	l     *Log
	to    ring.ID
	spare sync.Pool // of *parcel

	overtaken atomic.Uint64 // Log.overtakings when another member last answered before this one
	delaying  atomic.Bool   // endPeriod will be called; it is cleared under mu

	mu      sync.Mutex // guards the fields below, and their parcel
	open    *parcel    // takes further requests
	delayed *parcel    // open, if the transport has not got it yet
}

// parcel is one message with requests. It grows until the transport is about to send it.
type parcel struct {
	of       *outbox
	requests []byte
	waiters  []waiter
	answer   slotlog.Answer

	message func([]byte) (time.Duration, []byte) // the method appendTo, allocated once
	ended   func([]byte, error)                  // the method end, allocated once
	uses    atomic.Int32                         // calls of these two that are still to come
}

type waiter struct {
	to  answerer
	tag uint64

	// These are only prefetched, and may be nil.
	slot *slot
	lead *leadership
	job  *Job
}

// Bounds of a parcel, unless it has only one request.
const (
	parcelRequests = 512
	parcelBytes    = 128 << 10
)

func (l *Log) outbox(to ring.ID) *outbox {
	o, ok := l.outboxes.Load(to)
	if !ok {
		o, _ = l.outboxes.LoadOrStore(to, &outbox{l: l, to: to})
	}
	return o.(*outbox)
}

// ask sends a request together with others.
func (l *Log) ask(to ring.ID, r *slotlog.Request, done func(slotlog.Answer, error)) {
	l.outbox(to).send(r, waiter{to: answerFunc(done)})
}

// askAlone sends a request that may take a while, so that no others wait for its answer.
func (l *Log) askAlone(to ring.ID, r *slotlog.Request, done func(slotlog.Answer, error)) {
	l.o.Transport.Start(to, 0, r.Append([]byte{kindRequests, l.requestVersion()}), func(b []byte, err error) {
		var a slotlog.Answer
		reader, err := open(kindRequests, b, err)
		reader.Answer(&a)
		if err == nil {
			err = reader.End()
		}
		done(a, err)
	})
}

// send copies a request. The answer may come before it returns.
func (o *outbox) send(r *slotlog.Request, w waiter) { o.add(r, w, false) }

// add adds a request to the open parcel. Unless delay is set, that leaves as soon as possible.
func (o *outbox) add(r *slotlog.Request, w waiter, delay bool) {
	var previous, due *parcel
	o.mu.Lock()
	p := o.open
	if p == nil || len(r.Body) > parcelBytes {
		previous, p = o.takeDelayed(), o.create()
		o.delayed = p
	}
	p.requests, p.waiters = r.Append(p.requests), append(p.waiters, w)
	prefetch.ForWriting([]prefetch.Lines{prefetch.After(p.requests), prefetch.After(p.waiters)})
	o.open = p
	if len(p.waiters) == parcelRequests || len(p.requests) >= parcelBytes {
		o.open = nil
	}
	if !delay || o.open == nil || !o.delaying.Load() {
		due = o.takeDelayed()
	}
	o.mu.Unlock()
	previous.start()
	due.start()
}

// start gives a parcel to the transport. p may be nil.
func (p *parcel) start() {
	if p != nil {
		p.of.l.o.Transport.Gather(p.of.to, p.message, p.ended)
	}
}

func (o *outbox) create() *parcel {
	p, _ := o.spare.Get().(*parcel)
	if p == nil {
		p = &parcel{of: o}
		p.message, p.ended = p.appendTo, p.end
	}
	p.uses.Store(2)
	return p
}

// close makes later requests use another parcel.
func (p *parcel) close() {
	p.of.mu.Lock()
	if p.of.open == p {
		p.of.open = nil
	}
	p.of.mu.Unlock()
}

// appendTo closes the parcel and appends its message.
func (p *parcel) appendTo(b []byte) (time.Duration, []byte) {
	p.close()
	b = append(append(b, kindRequests, p.of.l.requestVersion()), p.requests...)
	p.release()
	return 0, b
}

// end passes the answers on.
func (p *parcel) end(b []byte, err error) {
	p.close() // possibly it was never sent
	r, err := open(kindRequests, b, err)
	for i := range p.waiters {
		if i%prefetch.Items == 0 {
			prefetchWaiters(p.waiters[i:min(i+prefetch.Items, len(p.waiters))])
		}
		w := &p.waiters[i]
		r.Answer(&p.answer)
		if err == nil {
			err = r.Err()
		}
		w.to.answered(w.tag, &p.answer, err)
	}
	p.release()
}

func prefetchWaiters(some []waiter) {
	var lines [3 * prefetch.Items]prefetch.Lines
	for i, w := range some {
		lines[3*i], lines[3*i+1], lines[3*i+2] = prefetch.Of(w.slot), prefetch.Of(w.lead), prefetch.Of(w.job)
	}
	prefetch.ForWriting(lines[:3*len(some)])
}

// release reuses the parcel when the transport does not need it any more.
func (p *parcel) release() {
	if p.uses.Add(-1) == 0 && cap(p.requests) <= 2*parcelBytes {
		clear(p.waiters)
		p.requests, p.waiters, p.answer = p.requests[:0], p.waiters[:0], slotlog.Answer{}
		p.of.spare.Put(p)
	}
}
