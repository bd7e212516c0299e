package resp

import "sync"

// Gate holds back replies until the writes that they confirm are safe enough for the worker. Any
// number of sessions may wait at a gate. Open or Fail must be called once, from any goroutine.
type Gate struct {
	mu      sync.Mutex // guards the fields below
	settled bool
	err     error
	waiting []*Session // each session at most once
}

// Open releases the replies.
func (g *Gate) Open() { g.settle(nil) }

// Fail says that what the replies confirm may not have happened. For each session, its worker then
// decides which error is sent instead.
func (g *Gate) Fail(err error) { g.settle(err) }

// Settled reports whether Open or Fail was called.
func (g *Gate) Settled() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.settled
}

func (g *Gate) settle(err error) {
	g.mu.Lock()
	g.settled, g.err = true, err
	turns := g.waiting
	g.waiting = nil
	g.mu.Unlock()
	for _, s := range turns {
		s.tr.post(task{s: s})
	}
}

// state returns whether the gate is settled, and the error of Fail. If it is not settled, the
// session gets a turn as soon as it is.
func (g *Gate) state(s *Session) (settled bool, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.settled && s.queuedAt != g {
		s.queuedAt = g
		g.waiting = append(g.waiting, s)
	}
	return g.settled, g.err
}

// open reports whether replies may be sent.
func (s *Session) open() bool {
	if s.needsFlush {
		s.needsFlush = false
		if g := s.worker.Flush(s); g != nil {
			s.gate = g
		}
	}
	if s.gate == nil {
		return true
	}
	settled, err := s.gate.state(s)
	if !settled {
		return false
	}
	s.gate, s.queuedAt = nil, nil
	if err != nil {
		s.gate = s.worker.Doubt(s, err)
		if s.gate != nil {
			return s.open()
		}
		if text := s.worker.Refused(s, err); text != "" {
			s.replaceReplies(text)
		}
	}
	return true
}

// replaceReplies drops all replies that were not sent, also those of Laters. It sends an error instead and
// closes the session, because the client cannot know which of its commands took effect.
func (s *Session) replaceReplies(text string) {
	s.w.Truncate(0)
	s.release()
	s.laters, s.promised = nil, 0
	s.w.Error(text)
	s.closing = true
}
