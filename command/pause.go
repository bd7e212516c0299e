package command

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/resp"
)

// pauseKind says which commands CLIENT PAUSE suspends. A greater value suspends more.
type pauseKind int32

const (
	pauseNothing pauseKind = iota
	pauseWrites
	pauseAll
)

// maxPause is the longest pause. It is as good as unlimited.
const maxPause = 100 * 365 * 24 * time.Hour

// pause is the state of CLIENT PAUSE. A suspended command stays at the front of its client's input,
// before all later ones, and is offered again when the pause ends. Therefore pause stores the
// sessions to resume.
//
// A timer ends the pause. Its function may run late, even after CLIENT UNPAUSE and a new pause, so
// it checks the time again.
type pause struct {
	kind     atomic.Int32 // a pauseKind; written only by set
	onChange func(paused bool)

	mu    sync.Mutex // guards the fields below
	until time.Time
	timer *time.Timer
	held  map[*resp.Session]struct{}
}

// suspends reports whether a command must wait. If so, it stores the session.
func (p *pause) suspends(c *call) bool {
	if p.kind.Load() == int32(pauseNothing) || !p.appliesTo(c) {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.appliesTo(c) { // the pause has ended or been reduced meanwhile
		return false
	}
	if p.held == nil {
		p.held = map[*resp.Session]struct{}{}
	}
	p.held[c.s] = struct{}{}
	return true
}

// suspended returns the number of clients whose commands wait.
func (p *pause) suspended() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.held)
}

// appliesTo reports whether the pause suspends a command. EXEC counts as a write if its queue
// contains one.
func (p *pause) appliesTo(c *call) bool {
	const writes = write | mayReplicate
	switch pauseKind(p.kind.Load()) {
	case pauseAll:
		return !c.row.has(unpaused)
	case pauseWrites:
		return c.row.any(writes) && !c.runsReader() || c.row.full == "exec" && c.cl.queueHas&writes != 0
	}
	return false
}

// set changes the kind. The caller must hold mu.
func (p *pause) set(kind pauseKind) {
	p.kind.Store(int32(kind))
	if p.onChange != nil {
		p.onChange(kind != pauseNothing)
	}
}

// begin starts a pause. It never shortens or weakens a pause that is in force.
func (p *pause) begin(kind pauseKind, d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	until := time.Now().Add(min(d, maxPause))
	if p.kind.Load() != int32(pauseNothing) {
		kind = max(kind, pauseKind(p.kind.Load()))
		if p.until.After(until) {
			until = p.until
		}
	}
	p.set(kind)
	p.until = until
	if p.timer == nil {
		p.timer = time.AfterFunc(time.Until(until), p.timeUp)
		return
	}
	p.timer.Reset(time.Until(until))
}

func (p *pause) timeUp() {
	p.mu.Lock()
	if left := time.Until(p.until); left > 0 {
		p.timer.Reset(left)
		p.mu.Unlock()
		return
	}
	p.release()
}

// end ends the pause.
func (p *pause) end() {
	p.mu.Lock()
	p.until = time.Time{}
	if p.timer != nil {
		p.timer.Stop()
	}
	p.release()
}

// release ends the pause. The caller must hold mu, which release unlocks.
func (p *pause) release() {
	p.set(pauseNothing)
	held := p.held
	p.held = nil
	p.mu.Unlock()
	for s := range held {
		s.Resume()
	}
}

// forget removes a session that is closed.
func (p *pause) forget(s *resp.Session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.held, s)
}

// holding reports whether the next command of a session is suspended.
func (p *pause) holding(s *resp.Session) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, ok := p.held[s]
	return ok
}

func cmdClientPause(c *call) {
	kind := pauseAll
	if len(c.Args) == 4 && c.Choice(3, "ERR CLIENT PAUSE mode must be WRITE or ALL", "ALL", "WRITE") == 1 {
		kind = pauseWrites
	}
	if d := c.timeoutArg(2); !c.Failed {
		c.srv.pause.begin(kind, d)
		c.W.OK()
	}
}

func cmdClientUnpause(c *call) {
	c.srv.pause.end()
	c.W.OK()
}
