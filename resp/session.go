package resp

import (
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// Verdict is the result of Worker.Do.
type Verdict uint8

const (
	// Done: the command was executed. Its reply is written, or will be written to a Later.
	Done Verdict = iota
	// Stall: nothing was done. The command remains the first of the session's input, and Do is
	// called with it again after Session.Resume.
	Stall
)

// Handler executes commands.
type Handler interface {
	// NewWorker is called once for each connection loop, and once for each connection that has its
	// own goroutine.
	NewWorker() Worker
}

// Worker executes the commands of a connection loop, or of one connection with its own goroutine.
// Its methods are never called concurrently.
type Worker interface {
	// Open is the first call for a session, and Close is the last.
	Open(s *Session)
	Close(s *Session)
	// Ahead announces the commands of the next calls of Do, in this order. Do may not be called for
	// all of them, and another call of Ahead replaces the list. Ahead is for prefetching the memory
	// that they will need, and must not have a visible effect. cmds is valid until the last Do
	// returns, and contains the same arguments that Do will get.
	Ahead(s *Session, cmds [][][]byte)
	// Glance is for prefetching, too. It announces requests that several sessions, also those of other workers, are
	// about to run. The list is valid until it returns.
	Glance(requests []Peek)
	// Do executes one command. args has at least one element and is valid until Do returns.
	Do(s *Session, args [][]byte) Verdict
	// Flush is called after commands of one or more sessions were executed, before the replies to
	// this session are sent. If it returns a Gate, the replies wait until that is settled. The new
	// gate replaces a gate at which the session is already waiting, so it must not open before the
	// old one would.
	Flush(s *Session) *Gate
	// Doubt is called when the gate at which replies wait has failed. If it will soon be known
	// whether the replies may be sent nevertheless, Doubt returns another gate to wait at. That
	// gate must fail with err too.
	Doubt(s *Session, err error) *Gate
	// Refused is called when the gate at which replies wait has failed. It returns the error that
	// is sent instead, before the session is closed, or "" to send the replies.
	Refused(s *Session, err error) string
}

// transport is the connection of a session.
type transport interface {
	// write sends what it can without blocking. It may return n < len(p) and no error.
	write(p []byte) (n int, err error)
	// flushed reports whether all bytes that write has accepted would arrive if the connection were
	// closed now.
	flushed() bool
	// interest sets what the session waits for.
	interest(read, write bool)
	// ignore ends the wait for the socket.
	ignore()
	// post queues a task for the session's turn. Any goroutine may call it.
	post(t task)
	// abort makes the connection fail. Any goroutine may call it.
	abort()
	// close closes the connection. The session has no turn afterwards.
	close()
	// borrow and giveBack lend a reply buffer to a session for a turn.
	borrow() []byte
	giveBack(b []byte)
}

// task is a reason for a session's turn other than input.
type task struct {
	s     *Session
	later *Later // this reply is known now
	call  func() // see InTurn
}

// replyMode is the mode that CLIENT REPLY has set.
type replyMode uint8

const (
	replyOn replyMode = iota
	replyOff
	replySkip     // the next reply is dropped
	replySkipNext // like replySkip, after this command
)

// Session is a client's connection. Its methods may only be called in the session's turn, which
// means from Worker calls, unless their comment says that any goroutine may call them.
//
// The fields above the line are set before the first turn and never change. Those below it may only
// be used in the session's turn. Any goroutine may use the last group.
type Session struct {
	id      int64
	created time.Time
	remote  string
	local   string
	unix    bool
	tls     bool
	srv     *Server
	tr      transport
	worker  Worker
	win     *window // that of the loop
	// ----
	State any // belongs to the handler

	w          Writer
	scan       scanner
	in         []byte   // incomplete input, in the session's own buffer
	mapped     bool     // in was returned by mapBuffer
	drained    uint64   // see Drained
	arrivals   uint64   // see Arrivals
	keeping    bool     // the current command keeps its arguments
	kept       []*Kept  // input that running commands keep
	laters     []*Later // the Laters whose replies are not in the output yet, in order
	hold       *Later   // the Later that stops the input
	feed       *Feed    // stops it for good; may be nil
	out        outQueue // output that the socket has not accepted yet
	mem        int64    // this session's part of srv.mem
	soft       time.Time
	skip       int // see Skip
	mode       replyMode
	mark       int   // offset in w.buf of the output that mode drops
	needsFlush bool  // commands were executed since the last Flush
	gate       *Gate // replies wait at this gate, if not nil
	queuedAt   *Gate // the gate that has this session in its list
	promised   int   // number of bytes in known Laters that wait for earlier ones
	stalled    bool
	paused     bool // execution stopped although the input may contain more complete commands
	trusted    bool
	ordered    bool // see KeepOrder
	closing    bool // executes no more commands, and closes after all output is written
	broken     bool // the socket failed
	gone       bool

	patient atomic.Bool // the client waits for a reply that may take very long: see UntilClosed
	killed  atomic.Bool
	pubsub  atomic.Bool
	active  atomic.Int64 // time of the last input, Unix ms
	busy    atomic.Bool  // a command is running or suspended, so the client is not idle
	qbuf    atomic.Int64
	obuf    atomic.Int64
	held    atomic.Int64 // bytes that the handler keeps for the client
	noEvict atomic.Bool  // do not close the client when maxmemory-clients is exceeded
	oobMu   sync.Mutex   // guards oob
	oob     []byte       // messages for this client, as complete frames
	waiting atomic.Bool
}

func (s *Session) init(srv *Server, tr transport, w Worker, win *window, remote, local string, unix bool) {
	s.id, s.created = srv.nextID.Add(1), time.Now()
	s.srv = srv
	s.tr = tr
	s.worker = w
	s.win = win
	s.remote, s.local, s.unix = remote, local, unix
	s.w.proto, s.w.pool = 2, &srv.buffers
	s.scan.reset()
	s.active.Store(s.created.UnixMilli())
}

// ready reports whether the next command may be executed.
func (s *Session) ready() bool {
	return !s.closing && !s.broken && !s.stalled && s.hold == nil && s.feed == nil && len(s.laters) < maxLaters &&
		(s.gate == nil || len(s.w.buf) < flushAt) &&
		(s.backlog() == 0 || s.backlog() < s.srv.outputPause())
}

// backlog returns the number of reply bytes that wait for the client, or for an earlier Later.
func (s *Session) backlog() int {
	n := s.out.size + s.promised
	if len(s.laters) > 0 {
		n += len(s.w.buf)
	}
	return n
}

// endsWithClient reports whether the session must end when the client closes its side.
func (s *Session) endsWithClient() bool { return s.hold != nil && s.hold.untilClosed }

// run takes new input, executes the complete commands, and keeps the rest. fresh is in the buffer
// of the loop, and follows the bytes in s.in.
func (s *Session) run(fresh []byte) {
	if s.w.buf == nil {
		s.w.buf = s.tr.borrow()
	}
	lim := s.srv.Limits()
	s.w.max = hardMax(s.limit(lim))
	if len(fresh) > 0 && len(s.in) > 0 {
		// If a command ends exactly at the end of s.in, nothing must be copied. receive reads so
		// that this is likely.
		if len(s.in) == s.scan.need() && s.execute(s.in, lim) > 0 {
			s.dropInput()
		} else {
			s.addInput(fresh)
		}
	}
	buf, own := fresh, false
	if len(s.in) > 0 {
		buf, own = s.in, true
	}
	n := s.execute(buf, lim)
	rest := buf[n:]
	if len(rest) == 0 {
		s.drained++
	}
	if len(rest) > lim.MaxQuery {
		s.srv.log.Warn("closing client: its unfinished command exceeds client-query-buffer-limit",
			"id", s.id, "addr", s.remote, "bytes", len(rest))
		s.closing, rest = true, nil
	}
	switch {
	case s.closing || len(rest) == 0:
		s.dropInput()
	case own && s.in != nil: // otherwise a command keeps it
		s.in = s.in[:copy(s.in, rest)]
	default:
		s.in = append(s.srv.buffers.get(max(len(rest)+minRead, bufferSize)), rest...)
	}
}

// execute executes the complete commands at the front of buf and returns their length in bytes. A
// panic of the handler ends the session, not the node.
func (s *Session) execute(buf []byte, lim *Limits) (off int) {
	defer func() {
		if p := recover(); p != nil {
			s.win.drop()
			s.panicked(&s.w, p)
			off = len(buf)
		}
	}()
	win := s.win
	for off < len(buf) && s.ready() {
		if err := win.fill(s, buf[off:], lim); err != nil {
			s.w.Error("ERR " + err.Error())
			s.closing = true
			return len(buf)
		}
		if win.n == 0 {
			off += win.used
			break
		}
		s.worker.Ahead(s, win.cmds[:win.n])
		trusted := s.trusted
		done := s.runWindow()
		win.drop()
		if done < win.used || s.trusted != trusted {
			s.scan.reset() // it may have started on a command after the executed ones
		}
		off += done
		if done < win.used {
			break
		}
	}
	s.paused = off < len(buf) && !s.ready()
	return off
}

// runWindow executes the commands of the window while the session is ready, and returns the length
// of their input.
func (s *Session) runWindow() (off int) {
	win := s.win
	for i := 0; i < win.n; i++ {
		if i > 0 && !s.ready() || !s.command(win.cmds[i]) {
			return off
		}
		i += s.skip
		s.skip = 0
		off = win.ends[i]
		if len(s.w.buf) >= flushAt && len(s.laters) == 0 {
			s.flush()
		}
	}
	return win.used
}

// panicked ends a session after a panic in a command.
func (s *Session) panicked(w *Writer, p any) {
	s.srv.log.Error("a command panicked; its client is closed", "id", s.id,
		"addr", s.remote, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
	w.Error("ERR internal error; see the server's log")
	s.closing = true
}

// Skip says that the worker has executed n more commands of those that it got with Ahead, and replied to
// them. It may be called in Do.
func (s *Session) Skip(n int) { s.skip = n }

// Replies reports whether the client gets the replies to its commands: see CLIENT REPLY.
func (s *Session) Replies() bool { return s.mode == replyOn }

// command executes one complete command. It returns false if the command must stay in the input.
func (s *Session) command(args [][]byte) bool {
	promised := len(s.laters)
	s.mark = len(s.w.buf)
	s.needsFlush, s.keeping = true, false
	if s.do(args) == Stall {
		s.stalled = true
		return false
	}
	if s.mode != replyOn {
		s.silence(promised)
	}
	if s.w.tooLong {
		s.tooLong()
	}
	return true
}

// tooLong closes a session after a reply that was too long. Nothing of the reply is sent, because
// it is incomplete.
func (s *Session) tooLong() {
	s.srv.log.Warn("closing client: its reply exceeds client-output-buffer-limit", "id", s.id, "addr", s.remote)
	s.closing, s.broken = true, true
}

func (s *Session) do(args [][]byte) Verdict {
	v := s.worker.Do(s, args)
	if scribble && v != Stall && !s.keeping {
		for _, a := range args {
			for i := range a {
				a[i] = '!'
			}
		}
	}
	return v
}

// silence drops the reply to the last command, as CLIENT REPLY has asked.
func (s *Session) silence(promised int) {
	s.dropOutput()
	switch s.mode {
	case replySkipNext:
		s.mode = replySkip
		return
	case replySkip:
		s.mode = replyOn
	}
	if len(s.laters) > promised {
		s.laters[len(s.laters)-1].silent = true
	}
}

// dropOutput drops the output of the current command so far, if the reply mode says so.
func (s *Session) dropOutput() {
	if (s.mode == replyOff || s.mode == replySkip) && s.mark <= len(s.w.buf) {
		s.w.Truncate(s.mark)
	}
}

// settle ends a turn. It writes the known replies and executes the input that had to wait for this.
// Then it sets what to wait for, or closes the session.
func (s *Session) settle() {
	if s.killed.Load() {
		s.broken = true
	}
	if s.srv.draining.Load() {
		s.closing = true
		s.broken = s.broken || s.endsWithClient() // its reply may never come
	}
	s.flush()
	for s.paused && s.ready() {
		s.run(nil)
		s.flush()
	}
	if s.broken || s.closing && s.out.size == 0 && len(s.laters) == 0 && len(s.w.buf) == 0 && s.tr.flushed() {
		if s.hold != nil && s.hold.toTheEnd && !s.srv.stopped() {
			s.linger()
			return
		}
		s.teardown()
		return
	}
	if s.w.buf != nil && len(s.w.buf) == 0 && (len(s.laters) == 0 || s.endsWithClient()) {
		s.tr.giveBack(s.w.buf)
		s.w.buf = nil
	}
	if s.feed != nil {
		s.feed.settle()
	}
	s.account()
	s.tr.interest(s.ready(), s.out.size > 0)
}

// linger keeps a broken session until the reply at which it holds is known: see Later.ToTheEnd.
func (s *Session) linger() {
	if s.needsFlush { // other sessions share the worker's clock
		s.needsFlush = false
		s.worker.Flush(s)
	}
	s.dropInput()
	s.out = outQueue{}
	s.account()
	s.tr.ignore()
}

// account publishes the size of the session's buffers and checks the limit on client memory.
func (s *Session) account() {
	if busy := s.stalled || len(s.laters) > 0; busy != s.busy.Load() {
		if !busy {
			s.active.Store(nowMilli()) // before busy, which cron reads first
		}
		s.busy.Store(busy)
	}
	q, o := int64(cap(s.in)+s.keptBytes()), int64(s.out.held+cap(s.w.buf)+s.promised)
	s.qbuf.Store(q)
	s.obuf.Store(o)
	size := q + o + s.held.Load()
	if delta := size - s.mem; delta != 0 {
		s.mem = size
		total := s.srv.mem.Add(delta)
		if limit := s.srv.Limits().ClientMemory; limit > 0 && delta > 0 && total > limit {
			s.srv.evictLargest()
		}
	}
}

func (s *Session) teardown() {
	if s.gone {
		return
	}
	s.gone = true
	if s.feed != nil {
		close(s.feed.gone)
	}
	s.release()
	s.worker.Close(s)
	s.worker.Flush(s)
	s.dropInput()
	s.orphanKept()
	s.srv.mem.Add(-s.mem)
	s.srv.forget(s)
	s.tr.close()
	s.out, s.w.buf, s.laters = outQueue{}, nil, nil
}

// take handles a task in the session's turn, before run and settle.
func (s *Session) take(t task) {
	if l := t.later; l != nil {
		s.replyKnown(l)
	}
	if t.call != nil {
		t.call()
	}
	if s.waiting.Swap(false) {
		s.stalled = false
	}
}

// InTurn calls f in the session's turn, between two commands, unless the session ends first. Any
// goroutine may call InTurn.
func (s *Session) InTurn(f func()) { s.tr.post(task{s: s, call: f}) }
