package resp

import (
	"math"
	"time"
)

// Later is a reply that is not known yet. Whoever knows it writes it to Writer and then calls Done,
// from any goroutine. After Done it must not use the Later any more, because it is reused for other
// replies. Replies to later commands wait for this one.
type Later struct {
	s           *Session
	w           Writer
	at          int  // offset in s.w.buf where the reply belongs
	known       bool // set in the session's turn
	silent      bool
	untilClosed bool // see UntilClosed
	toTheEnd    bool // see ToTheEnd
	then        func() bool
	first       [80]byte // the first memory of w
}

// Later returns a Later for the reply to the current command. With hold, the session executes no
// further commands until the reply is known.
func (s *Session) Later(hold bool) *Later {
	l := s.win.later()
	l.s, l.at = s, len(s.w.buf)
	l.w = Writer{buf: l.w.buf, proto: s.w.proto, max: s.w.max, pool: s.w.pool}
	s.laters = append(s.laters, l)
	if hold {
		s.hold = l
	}
	return l
}

// UntilClosed ends the session as soon as the client closes its side, even if the reply is not
// known, or the server stops. Until then the client does not count as idle. It is for replies that
// may take very long or never come. The reply must hold the input, and UntilClosed must be called in
// the session's turn.
func (l *Later) UntilClosed() {
	l.untilClosed = true
	l.s.patient.Store(true)
}

// ToTheEnd keeps the session until the reply is known, even if the client goes away. It is for commands that
// continue in later turns of the session, and must not stop half-way. The reply must hold the input.
func (l *Later) ToTheEnd() {
	l.toTheEnd = true
	l.s.srv.unfinished.Add(1)
}

// Then sets a function that each call of Done runs in the session's turn, before the reply counts
// as known. f may use the session and its worker. If it returns false, the reply is not known yet,
// and Done will be called again. f is not called after the session is closed.
func (l *Later) Then(f func() bool) { l.then = f }

// Writer returns the writer for the reply.
func (l *Later) Writer() *Writer { return &l.w }

// Done makes the reply known.
func (l *Later) Done() { l.s.tr.post(task{s: l.s, later: l}) }

// replyKnown handles a call of Done, in the session's turn.
func (s *Session) replyKnown(l *Later) {
	if l.then != nil {
		s.needsFlush = true
		if !s.finish(l) {
			return
		}
		if s.mode == replySkipNext { // CLIENT REPLY SKIP was part of the command that ends here
			s.mode = replySkip
		}
	}
	l.known = true
	s.promised += len(l.w.buf)
	if s.hold == l {
		s.release()
		if l.untilClosed {
			s.active.Store(nowMilli())
			s.patient.Store(false)
		}
	}
}

// release ends the time in which the input waits for a reply.
func (s *Session) release() {
	if s.hold != nil && s.hold.toTheEnd {
		s.srv.unfinished.Add(-1)
	}
	s.hold = nil
}

// finish calls the function that Then has set. A panic ends the session, not the node.
func (s *Session) finish(l *Later) (known bool) {
	defer func() {
		if p := recover(); p != nil {
			s.panicked(&l.w, p)
			known = true
		}
	}()
	return l.then()
}

// flush writes all known output to the socket, in order.
func (s *Session) flush() {
	if s.broken || !s.open() {
		return
	}
	if len(s.laters) > 0 {
		s.compose()
		if s.broken {
			return
		}
	}
	s.drainMessages()
	switch {
	case s.out.size > 0:
		s.writeOut()
	case len(s.w.buf) > 0 && len(s.laters) == 0:
		s.writeDirect()
	}
	s.checkOutput()
}

// sendable returns the replies of this turn if they are few, and if flush would write them and nothing before
// them. The caller may write them instead, and then calls sent.
func (s *Session) sendable() []byte {
	if s.broken || s.killed.Load() || !s.open() || s.out.size > 0 || len(s.w.buf)+s.promised > flushAt {
		return nil
	}
	if len(s.laters) == 0 {
		return s.w.buf
	}
	s.compose()
	if s.broken || s.out.size == 0 {
		return nil
	}
	return s.out.chunks[0]
}

// sent removes the first n bytes of the replies that sendable has returned.
func (s *Session) sent(n int) {
	s.srv.netOut.add(n)
	if s.out.size == 0 {
		s.w.buf = s.w.buf[:copy(s.w.buf, s.w.buf[n:])]
		return
	}
	_, _ = s.out.write(func([]byte) (written int, _ error) {
		written, n = n, 0
		return written, nil
	}, s.tr.giveBack)
}

// writeDirect writes the replies of this turn from the buffer where they were encoded. What the
// socket does not accept is moved to s.out without a copy.
func (s *Session) writeDirect() {
	n, err := s.tr.write(s.w.buf)
	s.srv.netOut.add(n)
	if err != nil {
		s.broken = true
		return
	}
	if n == len(s.w.buf) {
		s.w.Truncate(0)
		return
	}
	s.out.take(s.w.buf, n)
	s.w.buf = s.tr.borrow()
}

// writeOut appends the replies of this turn to s.out and writes s.out.
func (s *Session) writeOut() {
	if len(s.laters) == 0 {
		if len(s.w.buf) < flushAt {
			s.out.add(s.w.buf)
			s.w.Truncate(0)
		} else {
			s.out.take(s.w.buf, 0)
			s.w.buf = s.tr.borrow()
		}
	}
	n, err := s.out.write(s.tr.write, s.tr.giveBack)
	s.srv.netOut.add(n)
	if n > 0 {
		s.active.Store(nowMilli()) // a client that reads a large reply is not idle
	}
	if err != nil {
		s.broken = true
	}
}

// compose moves the replies before the first unknown one to s.out, with each Later's reply in its
// place.
func (s *Session) compose() {
	i, from := 0, 0
	// A large reply brings its own chunk.
	if l := s.laters[0]; l.known && len(l.w.buf) < flushAt && len(s.out.chunks) == 0 {
		s.out.lend(s.roomForKnown())
	}
	for ; i < len(s.laters) && s.laters[i].known; i++ {
		l := s.laters[i]
		s.out.add(s.w.buf[from:l.at])
		s.promised -= len(l.w.buf)
		if l.w.tooLong {
			s.tooLong()
			return
		}
		switch {
		case l.silent:
		case len(l.w.buf) < flushAt:
			s.out.add(l.w.buf)
		default:
			s.out.take(l.w.buf, 0)
			l.w.buf = nil
		}
		from = l.at
		s.win.kept(l)
	}
	end := len(s.w.buf)
	if i < len(s.laters) {
		end = s.laters[i].at
	}
	s.out.add(s.w.buf[from:end])
	if s.out.size == 0 && len(s.out.chunks) > 0 { // all replies were dropped
		s.tr.giveBack(s.out.chunks[0])
		s.out = outQueue{}
	}
	s.w.buf = s.w.buf[:copy(s.w.buf, s.w.buf[end:])]
	n := copy(s.laters, s.laters[i:])
	clear(s.laters[n:])
	s.laters = s.laters[:n]
	for _, l := range s.laters {
		l.at -= end
	}
}

// roomForKnown returns a buffer with room for the replies that compose copies first, so that they leave in one write.
func (s *Session) roomForKnown() []byte {
	size := len(s.w.buf)
	for _, l := range s.laters {
		if !l.known || len(l.w.buf) >= flushAt {
			break
		}
		size += len(l.w.buf)
	}
	b := s.tr.borrow()
	if size <= max(cap(b), bufferSize) {
		return b
	}
	s.tr.giveBack(b)
	return s.srv.buffers.get(min(size, turnBytes))
}

// Push sends the client a message that is not a reply. frame is one complete encoded value. Any
// goroutine may call Push; from is the session whose turn the caller has, or nil. If the waiting
// messages exceed the PubSub limit, the client is closed. CLIENT REPLY does not drop messages.
func (s *Session) Push(frame []byte, from *Session) {
	if from == s {
		s.insert(frame)
		return
	}
	if s.killed.Load() {
		return
	}
	s.oobMu.Lock()
	first := len(s.oob) == 0
	s.oob = append(s.oob, frame...)
	waiting := int64(len(s.oob))
	s.oobMu.Unlock()
	if s.pubsub.Load() { // the replies of other clients have a limit of their own
		waiting += s.obuf.Load()
	}
	if hard := s.srv.Limits().PubSub.Hard; hard > 0 && waiting > hard {
		s.srv.log.Warn("closing client: it does not read its messages", "id", s.id,
			"addr", s.remote, "bytes", waiting)
		s.Kill()
		return
	}
	if first {
		s.tr.post(task{s: s})
	}
}

// TakeMessages writes the waiting messages before the output of the current command. It is for
// commands after which the client expects no more messages, and must be called when nobody pushes
// any more: a RESP2 client would take a late message for a reply.
func (s *Session) TakeMessages() {
	if msgs := s.messages(); len(msgs) > 0 {
		s.insert(msgs)
	}
}

// insert writes frames in the session's turn, whatever the reply mode is.
func (s *Session) insert(frames []byte) {
	s.dropOutput()
	s.w.Raw(frames)
	if s.mode != replyOn {
		s.mark = len(s.w.buf)
	}
}

// drainMessages appends the waiting messages to the output, between commands. They come after
// Laters that are still unknown, because in RESP2 only its place distinguishes a message from a
// reply. In RESP3 they may overtake an unknown Later, which may take long, but nothing after it:
// that might be the confirmation of the subscription to such messages.
func (s *Session) drainMessages() {
	msgs := s.messages()
	if len(s.laters) > 0 && len(s.w.buf) == 0 && s.w.proto == 3 && (!s.ordered || s.laters[0].untilClosed) {
		s.out.add(msgs)
		return
	}
	s.w.buf = append(s.w.buf, msgs...)
}

// messages returns the waiting messages and removes them.
func (s *Session) messages() []byte {
	s.oobMu.Lock()
	defer s.oobMu.Unlock()
	msgs := s.oob
	s.oob = nil
	return msgs
}

func (s *Session) limit(lim *Limits) OutputLimit {
	if s.pubsub.Load() {
		return lim.PubSub
	}
	return lim.Normal
}

func hardMax(l OutputLimit) int {
	if l.Hard <= 0 {
		return math.MaxInt
	}
	return int(l.Hard)
}

// checkOutput closes the client if its waiting output exceeds the limit.
func (s *Session) checkOutput() {
	waiting := int64(s.out.size)
	if waiting == 0 {
		s.soft = time.Time{}
		return
	}
	lim := s.limit(s.srv.Limits())
	over := lim.Hard > 0 && waiting > lim.Hard
	if now := time.Now(); lim.Soft <= 0 || waiting <= lim.Soft {
		s.soft = time.Time{}
	} else if s.soft.IsZero() {
		s.soft = now
	} else if now.Sub(s.soft) > lim.SoftTime {
		over = true
	}
	if over {
		s.broken = true
		s.srv.log.Warn("closing client: its output exceeds client-output-buffer-limit",
			"id", s.id, "addr", s.remote, "bytes", waiting)
	}
}

// outQueue is output that waits for the socket, in order. It consists of chunks, so that adding and
// writing do not copy what is there already.
type outQueue struct {
	chunks [][]byte
	pos    int // number of bytes of chunks[0] that were written
	size   int // number of waiting bytes
	held   int // total capacity of the chunks
}

// A new chunk has the size of what is waiting already, within these bounds. So one short reply uses
// little memory, and many replies need few chunks.
const (
	firstChunk = 256
	chunkSize  = 16 << 10
)

// add appends a copy of p.
func (q *outQueue) add(p []byte) {
	if len(p) == 0 {
		return
	}
	q.size += len(p)
	if n := len(q.chunks); n > 0 {
		last := q.chunks[n-1]
		fit := min(len(p), cap(last)-len(last))
		q.chunks[n-1] = append(last, p[:fit]...)
		p = p[fit:]
	}
	if len(p) > 0 {
		b := append(make([]byte, 0, max(len(p), min(max(q.size, firstChunk), chunkSize))), p...)
		q.chunks, q.held = append(q.chunks, b), q.held+cap(b)
	}
}

// lend gives an empty queue its first chunk, so that one write sends all that fits in. Like all
// chunks, it is passed to done in the end.
func (q *outQueue) lend(b []byte) {
	if len(q.chunks) == 0 {
		q.chunks, q.held = append(q.chunks, b[:0]), cap(b)
	}
}

// looseBytes is the capacity up to which a queue takes buffers with much unused room. A buffer of the pool may be
// half empty, so without this bound a client that does not read could hold twice the memory of its replies.
const looseBytes = 4 << 20

// take appends the bytes of b after an offset, usually without a copy. The caller must not use b any more.
func (q *outQueue) take(b []byte, from int) {
	if q.held > looseBytes && cap(b) <= looseBytes {
		q.add(b[from:])
		return
	}
	if q.size == 0 {
		*q = outQueue{chunks: append(q.chunks[:0], b), pos: from, size: len(b) - from, held: cap(b)}
		return
	}
	b = b[from:]
	q.chunks, q.size, q.held = append(q.chunks, b), q.size+len(b), q.held+cap(b)
}

// write writes chunks until the socket accepts no more, and returns the number of bytes written. It
// calls done with each chunk that was written completely.
func (q *outQueue) write(to func([]byte) (int, error), done func([]byte)) (sent int, err error) {
	for q.size > 0 && err == nil {
		var n int
		first := q.chunks[0]
		n, err = to(first[q.pos:])
		sent, q.size, q.pos = sent+n, q.size-n, q.pos+n
		if q.pos < len(first) {
			break
		}
		q.held -= cap(first)
		done(first)
		q.chunks[0], q.pos = nil, 0
		if cap(q.chunks) == 1 { // the usual list, which is used again
			q.chunks = q.chunks[:0]
		} else {
			q.chunks = q.chunks[1:]
		}
	}
	if q.size == 0 && (len(q.chunks) > 0 || cap(q.chunks) > 1) {
		*q = outQueue{}
	}
	return sent, err
}
