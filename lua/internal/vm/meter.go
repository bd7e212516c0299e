package vm

import (
	"sync/atomic"
	"time"
)

// stepsPerLook is the number of steps between two looks at the clock. A step is about the work of one instruction.
const stepsPerLook = 4096

// Limits are the bounds of one script, and the errors that end it.
type Limits struct {
	Time                  time.Duration
	Memory                int // bytes
	Late, Killed, TooMuch error
}

// meter counts the steps and the memory of a script.
type meter struct {
	steps     int // until the next look at the clock
	used      int // bytes that were reachable at the last census, and those allocated since
	threshold int // the value of used that causes a census
	heldFrom  int // the value of used at Hold, or -1
	epoch     uint32
	root      Value // reachable besides the stacks and the global variables

	limits Limits
	began  time.Duration
	stop   error // why the script must end
	killed atomic.Bool

	// Cancel ends a script like Kill while it is true. Begin does not reset it. It may be nil.
	Cancel *atomic.Bool
}

// origin is the start of the meters' clock.
var origin = time.Now()

// Begin starts the meter for a script. root has the values that the script keeps from earlier runs, and used is the
// result of Used after the last of these.
func (m *Machine) Begin(limits Limits, root Value, used int) {
	m.steps, m.stop = stepsPerLook, nil
	m.limits, m.began = limits, time.Since(origin)
	m.used, m.threshold, m.heldFrom = used, limits.Memory, -1
	m.root = root
	if m.killed.Load() {
		m.killed.Store(false)
	}
}

// Kill ends the running script.
func (m *Machine) Kill() { m.killed.Store(true) }

// Stop ends the script, whatever it does about errors. It does not return.
func (m *Machine) Stop(why error) {
	m.stop = why
	m.Raise(Value{})
}

// Stopped returns the error that has ended the last script, or nil.
func (m *Machine) Stopped() error { return m.stop }

// Spend counts n steps. It does not return if the script must end.
func (m *Machine) Spend(n int) {
	m.steps -= n
	if m.steps <= 0 {
		m.look()
	}
}

// stringSteps returns the steps for comparing or hashing a value.
func stringSteps(v Value) int {
	if !v.IsString() {
		return 0
	}
	return v.length() >> 5
}

func (m *Machine) spendOnString(v Value) {
	if v.n-(stringTag+longString) < 1<<32 {
		m.spendOnLong(v)
	}
}

//go:noinline
func (m *Machine) spendOnLong(v Value) { m.Spend(stringSteps(v)) }

// look ends the script if it was killed or its time is over.
func (m *Machine) look() {
	m.steps = stepsPerLook
	if m.killed.Load() || m.Cancel != nil && m.Cancel.Load() {
		m.Stop(m.limits.Killed)
	}
	if time.Since(origin)-m.began > m.limits.Time {
		m.Stop(m.limits.Late)
	}
}

// Allocate must be called before n bytes are allocated for the script. It does not return if the script must end.
func (m *Machine) Allocate(n int) {
	m.used += n
	m.steps -= 8 + n>>4
	if m.used > m.threshold || m.steps <= 0 {
		m.check(n)
	}
}

func (m *Machine) check(n int) {
	if m.used > m.threshold {
		m.collect(n)
	}
	m.Spend(0)
}

// Used returns the bytes that the script uses, with the garbage since the last census.
func (m *Machine) Used() int { return m.used }

// Collect makes Used exact.
func (m *Machine) Collect() { m.collect(0) }

// collect takes a census, and ends the script if n more bytes exceed its limit. The next census comes when the limit may
// be reached, but not before an eighth of the reachable bytes is allocated. So all censuses together take linear time.
func (m *Machine) collect(n int) {
	if n > m.limits.Memory {
		m.Stop(m.limits.TooMuch)
	}
	reachable := m.census()
	if m.heldFrom >= 0 {
		n, m.heldFrom = m.used-m.heldFrom, reachable
	}
	m.used = reachable + n
	if m.used > m.limits.Memory {
		m.Stop(m.limits.TooMuch)
	}
	m.threshold = max(m.limits.Memory, m.used+m.used/8)
}

// Hold makes all that is allocated until Release count as reachable. It is for a library function that builds values
// which are not on the stack yet. The function must not call others meanwhile.
func (m *Machine) Hold() { m.heldFrom = m.used }

// Release ends a Hold.
func (m *Machine) Release() { m.heldFrom = -1 }
