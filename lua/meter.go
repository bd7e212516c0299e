package lua

import (
	"context"
	"errors"
	"runtime/metrics"
	"sync/atomic"
	"time"

	vm "github.com/yuin/gopher-lua"
)

// The bounds of a script. The meter also ends it after the time that its Run allows.
const (
	// MaxMemory is the memory in bytes that a script may use, and the length of the longest string
	// that it may make. The garbage collector measures it, so a script can exceed it for a moment.
	MaxMemory = 256 << 20

	maxCalls   = 2000      // nested calls of functions
	maxValues  = 1_000_000 // local variables, arguments and results of all nested calls
	maxUnpack  = 8000      // arguments and results of a function such as unpack
	maxPattern = 10_000    // nested parts of a pattern
)

// Errors that end a script, whatever it does about errors. Run returns them.
var (
	ErrKilled = errors.New("the script was killed")
	ErrMemory = errors.New("not enough memory")
)

// meter ends a script that exceeds a limit. It is the context of the interpreter, which calls Done
// before each instruction. So a script cannot catch the error: its next instruction fails again.
type meter struct {
	left   int   // instructions until the next look at the clock
	every  int   // instructions between two looks
	stop   error // why the script must end
	began  time.Time
	limit  time.Duration
	late   error // the value of stop once the limit is exceeded
	killed atomic.Bool

	fresh  int           // bytes of strings since the memory was measured
	before uint64        // memory in use when the script began to use much
	at     time.Duration // when the memory was measured, from the beginning
}

const (
	instructions = 512                  // between two looks at the clock; usually a few microseconds
	timePerHeap  = 2 * time.Millisecond // between two measurements of the memory
	freshPerHeap = 16 << 20             // bytes of strings between them
)

// begin prepares the meter for a script.
func (m *meter) begin(limit time.Duration, late error) {
	m.left = instructions
	m.every = instructions
	m.stop = nil
	m.fresh = 0
	m.before = 0
	m.at = 0
	m.began, m.limit, m.late = time.Now(), limit, late
	m.killed.Store(false)
}

var ended = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// Done implements context.Context. It returns nil, which blocks, as long as the script may go on.
func (m *meter) Done() <-chan struct{} {
	m.left--
	if m.left > 0 || m.look() {
		return nil
	}
	return ended
}

// Err implements context.Context.
func (m *meter) Err() error { return m.stop }

// Deadline implements context.Context.
func (m *meter) Deadline() (at time.Time, ok bool) { return at, false }

// Value implements context.Context.
func (m *meter) Value(any) any { return nil }

var _ context.Context = (*meter)(nil)

// look checks the limits. It returns false if the script must end.
func (m *meter) look() bool {
	now := time.Since(m.began)
	if now-m.at > timePerHeap {
		m.at = now
		m.measure()
	}
	switch {
	case m.stop != nil:
	case m.killed.Load():
		m.stop = ErrKilled
	case now > m.limit:
		m.stop = m.late
	}
	if m.stop != nil {
		return false
	}
	m.left = m.every
	return true
}

// use counts work as a number of instructions. It returns false if the script must end.
func (m *meter) use(n int) bool {
	m.left -= n
	return m.left > 0 || m.look()
}

// spend is use for library functions. It does not return if the script must end.
func (m *meter) spend(l *vm.LState, n int) {
	if !m.use(n) {
		l.RaiseError("%s", m.stop)
	}
}

// grow must be called before a library function makes a string of n bytes.
func (m *meter) grow(l *vm.LState, n int) {
	if n < 0 || n > MaxMemory {
		m.stop = ErrMemory
	}
	m.fresh += n
	if m.fresh > freshPerHeap {
		m.measure()
	}
	if m.stop != nil {
		l.RaiseError("%s", m.stop)
	}
	m.long(n)
	m.spend(l, n>>10)
}

// long must be called with the length of each string that a script gets. An instruction may take a time that grows
// with it, so the meter looks at the clock more often.
func (m *meter) long(n int) {
	if n > instructions<<9 {
		m.every = min(m.every, max(instructions<<18/n, 1))
		m.left = min(m.left, m.every)
	}
}

// measure ends the script if the memory in use has grown too much since it began.
func (m *meter) measure() {
	m.fresh = 0
	use := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(use)
	now := use[0].Value.Uint64()
	switch {
	case m.before == 0:
		m.before = max(now, 1)
	case now > m.before+MaxMemory:
		m.stop = ErrMemory
	}
}
