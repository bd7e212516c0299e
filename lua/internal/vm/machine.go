package vm

// The bounds of a script's stacks. Exceeding one is an error that the script can catch.
const (
	MaxCalls  = 20_000    // nested calls in one coroutine
	MaxValues = 1_000_000 // local variables, arguments and results of these calls
	MaxNested = 2000      // calls by library functions and metamethods, and coroutines: they use Go's stack
)

const (
	window     = 256  // values that the stack has room for beyond its length, so that registers need no bounds checks
	keptValues = 4096 // the largest stack that is kept for the next script
	keptFrames = 256
	keptBytes  = 64 << 10
)

// Machine runs one script at a time. Only Kill may be called by other goroutines.
type Machine struct {
	context // of the running coroutine
	meter
	lender

	Globals    *Table
	StringMeta *Table // the metatable of all strings
	Owner      any    // for library functions

	current *Thread
	main    Thread
	nested  int   // see MaxNested
	raising bool  // a panic is an error of the script
	raised  Value // the value of this error
	scratch []byte
	recent  [256]string // short strings, for NewString
}

// context is the part of the machine that each coroutine has for itself.
type context struct {
	stack  []Value // nothing beyond its length is set
	top    int     // the end of a library function's values, or of a list whose length is All
	base   int     // of the running library function
	frames []frame
	open   *upvalue
}

// frame is a call that has not returned.
type frame struct {
	fn    *Function
	pc    int // of the next instruction
	slot  int // where the function is in the stack, and its results go
	base  int // of the registers or arguments
	want  int // results, or All
	tails int // calls that this one has replaced
}

// New returns a machine without global variables.
func New() *Machine {
	m := new(Machine)
	m.current = &m.main
	m.main.status = running
	m.Begin(Limits{Time: 1<<63 - 1, Memory: 1 << 40}, Value{}, 0)
	return m
}

func (c *context) frame() *frame { return &c.frames[len(c.frames)-1] }

// Failure is an error that a script has not caught.
type Failure struct {
	Value  Value
	Source string // where it happened; "" if that is unknown
	Line   int
}

// Run calls f, which may use all methods of the machine. It returns the error that the script has raised, or nil.
// Stopped tells whether the script was ended. In each case the machine is ready for another script afterwards.
func (m *Machine) Run(f func()) (failure *Failure) {
	defer func() {
		if m.raising {
			recover()
			failure = m.failure()
		}
		m.reset()
	}()
	f()
	return nil
}

func (m *Machine) failure() *Failure {
	if m.stop != nil {
		return nil
	}
	e := &Failure{Value: m.raised}
	for level := 0; level < 2 && e.Source == ""; level++ {
		e.Source, e.Line = m.position(level)
	}
	return e
}

// reset forgets all values of a script.
func (m *Machine) reset() {
	for m.current != &m.main {
		m.leave(dead)
	}
	m.closeUpvalues(0)
	m.main.context = context{}
	clear(m.stack)
	m.stack, m.frames = emptied(m.stack, keptValues), emptied(m.frames, keptFrames)
	for i, all := 0, m.frames[:cap(m.frames)]; i < len(all) && all[i].fn != nil; i++ {
		all[i].fn = nil
	}
	m.scratch = emptied(m.scratch, keptBytes)
	m.top, m.base, m.nested = 0, 0, 0
	m.raising, m.raised, m.root = false, Value{}, Value{}
}

// emptied returns a slice for reuse, or nil if it has room for more than limit elements.
func emptied[T any](s []T, limit int) []T {
	if cap(s) > limit {
		return nil
	}
	return s[:0]
}

// ensure makes the stack at least n values long.
func (m *Machine) ensure(n int) {
	if n > len(m.stack) {
		m.growStack(n)
	}
}

func (m *Machine) growStack(n int) {
	if n > MaxValues {
		m.fail("stack overflow")
	}
	n = min(n+8, MaxValues)
	if n+window <= cap(m.stack) {
		m.stack = m.stack[:n]
		return
	}
	room := min(2*n, MaxValues) + window
	m.Allocate((room - cap(m.stack)) * valueSize)
	stack := make([]Value, n, room)
	copy(stack, m.stack)
	m.stack = stack
	for u := m.open; u != nil; u = u.next {
		u.at = &stack[u.index]
	}
}
