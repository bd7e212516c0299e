package resp

import "time"

// These are the methods that a Worker may call.

// ID returns the client's number, which the server never uses again. Any goroutine may call it.
func (s *Session) ID() int64 { return s.id }

// Created returns the time when the client connected. Any goroutine may call it.
func (s *Session) Created() time.Time { return s.created }

// Remote returns the client's end of the connection: "host:port", or for a unix socket its path and
// ":0". Any goroutine may call it.
func (s *Session) Remote() string { return s.remote }

// Local returns the server's end of the connection in the same form. Any goroutine may call it.
func (s *Session) Local() string { return s.local }

// Unix reports whether the client uses the unix socket. Any goroutine may call it.
func (s *Session) Unix() bool { return s.unix }

// TLS reports whether the client uses TLS. Any goroutine may call it.
func (s *Session) TLS() bool { return s.tls }

// Active returns the time of the last input. Any goroutine may call it.
func (s *Session) Active() time.Time { return time.UnixMilli(s.active.Load()) }

// Buffers returns the sizes in bytes of the input and output buffers at the end of the last turn.
// Any goroutine may call it.
func (s *Session) Buffers() (in, out int64) { return s.qbuf.Load(), s.obuf.Load() }

// Broken reports whether the client has gone, and the session only ends its last command.
func (s *Session) Broken() bool { return s.broken }

// Writer returns the writer for replies.
func (s *Session) Writer() *Writer { return &s.w }

// SetProto sets the protocol version of replies, 2 or 3.
func (s *Session) SetProto(v int) { s.w.proto = int8(v) }

// SetTrusted says whether the client is free from the limits that hold before authentication.
func (s *Session) SetTrusted(ok bool) { s.trusted = ok }

// SetPubSub says whether the client receives messages. Such a client has the PubSub output limit,
// and is not closed when it is idle.
func (s *Session) SetPubSub(on bool) { s.pubsub.Store(on) }

// KeepOrder says whether messages must not overtake the replies of earlier commands, unless these are blocked: see
// Later.UntilClosed.
func (s *Session) KeepOrder(on bool) { s.ordered = on }

// Hold sets the number of bytes that are kept for the client elsewhere. They count for
// maxmemory-clients like the client's buffers.
func (s *Session) Hold(n int64) { s.held.Store(n) }

// Held returns the number that Hold has set. Any goroutine may call it.
func (s *Session) Held() int64 { return s.held.Load() }

// SetNoEvict says whether the client is exempt from being closed when maxmemory-clients is
// exceeded.
func (s *Session) SetNoEvict(on bool) { s.noEvict.Store(on) }

// ReplyOff drops all output from now on. ReplyOff, ReplySkip and ReplyOn are the modes of CLIENT
// REPLY. They take effect immediately, also between the replies of a transaction.
func (s *Session) ReplyOff() {
	if s.mode == replyOn || s.mode == replySkipNext {
		s.mark = len(s.w.buf)
	}
	s.mode = replyOff
}

// ReplySkip drops the reply of the next command.
func (s *Session) ReplySkip() {
	if s.mode != replyOff {
		s.dropOutput()
		s.mode = replySkipNext
	}
}

// ReplyOn ends ReplyOff and ReplySkip.
func (s *Session) ReplyOn() {
	s.dropOutput()
	s.mode = replyOn
}

// ReplyReset ends ReplyOff. A reply that ReplySkip drops is still dropped.
func (s *Session) ReplyReset() {
	if s.mode == replyOff {
		s.ReplyOn()
	}
}

// CloseSoon closes the session once the replies so far are written. Further input is dropped.
func (s *Session) CloseSoon() { s.closing = true }

// Hangup closes the session at the end of this turn, without a reply.
func (s *Session) Hangup() { s.closing, s.broken = true, true }

// Kill closes the session as soon as it can get a turn. Any goroutine may call it.
func (s *Session) Kill() {
	if !s.killed.Swap(true) {
		s.tr.abort()
		s.tr.post(task{s: s})
	}
}

// Resume offers the worker the command again for which it returned Stall. Any goroutine may call
// it.
func (s *Session) Resume() {
	s.waiting.Store(true)
	s.tr.post(task{s: s})
}
