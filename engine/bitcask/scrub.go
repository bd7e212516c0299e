package bitcask

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Problem is damage on disk.
type Problem struct {
	File   string
	Offset int64
	Size   int64 // number of damaged bytes, if known
	What   string
}

func (p Problem) String() string {
	return fmt.Sprintf("%s: offset %d: %s (%d bytes)", p.File, p.Offset, p.What, p.Size)
}

// problems remembers which problems were reported, so that each is counted and logged once.
type problems struct {
	count atomic.Int64
	also  func(Problem) // gets them too; may be nil

	mu    sync.Mutex       // guards known
	known map[Problem]bool // only with File and Offset
}

// maxKnown bounds the memory for problems. Each further one is reported whenever it is found.
const maxKnown = 10_000

// report counts and logs a problem.
func (e *Engine) report(p Problem) {
	e.problems.mu.Lock()
	defer e.problems.mu.Unlock()
	at := Problem{File: p.File, Offset: p.Offset}
	if e.problems.known[at] {
		return
	}
	if len(e.problems.known) < maxKnown {
		e.problems.known[at] = true
	}
	e.problems.count.Add(1)
	if e.problems.also != nil {
		e.problems.also(p)
	}
	e.log.Error("corrupt data", "file", p.File, "offset", p.Offset, "bytes", p.Size, "what", p.What)
}

// reportItem reports an item of a segment if it is damaged. A segment with an unreadable key must
// stay as it is.
func (e *Engine) reportItem(s *segment, it *item) {
	if it.state == intact {
		return
	}
	if it.state != badValue {
		s.damaged.Store(true)
	}
	e.report(it.problem(s))
}

func (it *item) problem(s *segment) Problem {
	return Problem{File: s.name, Offset: it.off, Size: it.end - it.off, What: it.state.String()}
}

// scrub is the goroutine that reads all complete segments again and again, at a bounded rate, and
// reports damage.
func (e *Engine) scrub() {
	p := newPace(e.opts.ScrubBytesPerSecond, e.quit)
	idle := time.NewTimer(0)
	defer idle.Stop()
	for {
		select {
		case <-e.quit:
			return
		case <-idle.C:
		}
		for _, s := range e.segments.ordered() {
			if !s.settled.Load() || !s.acquire() {
				continue
			}
			err := e.scrubOne(s, p)
			s.release()
			if errors.Is(err, errQuit) {
				return
			}
			if err != nil {
				e.report(Problem{File: s.name, What: err.Error()})
			}
		}
		e.figures.scrubs.Add(1)
		idle.Reset(lookEvery)
	}
}

func (e *Engine) scrubOne(s *segment, p *pace) error {
	sc := s.scanner()
	sc.pace = func(n int) error {
		e.figures.scrubbed.Add(int64(n))
		return p.take(n)
	}
	for {
		it, ok, err := sc.next()
		if err != nil || !ok {
			return err
		}
		e.reportItem(s, &it)
	}
}
