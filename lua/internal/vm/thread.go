package vm

import "unsafe"

// Thread is a coroutine. While it runs, its context is in the Machine.
type Thread struct {
	context
	resumer *Thread
	nested  int // the value of Machine.nested at which it can yield
	status  status
	mark    uint32
}

type status uint8

const (
	suspended status = iota
	running
	normal // it has resumed another one
	dead
)

const threadSize = int(unsafe.Sizeof(Thread{}))

// Value returns the coroutine as a value.
func (t *Thread) Value() Value { return Value{unsafe.Pointer(t), threadTag} }

// Status returns the result of coroutine.status.
func (t *Thread) Status() string {
	return [...]string{"suspended", "running", "normal", "dead"}[t.status]
}

// NewThread returns a coroutine that will run a closure.
func (m *Machine) NewThread(body Value) *Thread {
	const room = window + 32
	m.Allocate(threadSize + room*valueSize)
	return &Thread{context: context{stack: append(make([]Value, 0, room), body), top: 1}}
}

// Running returns the running coroutine, or nil outside of coroutines.
func (m *Machine) Running() Value {
	if m.current == &m.main {
		return Value{}
	}
	return m.current.Value()
}

// Resume continues a coroutine with the last n values of the stack. It replaces them by what the coroutine yields or
// returns, or by an error. It returns the number of these values.
func (m *Machine) Resume(t *Thread, n int) (results int, ok bool) {
	args := m.stack[m.top-n : m.top]
	if t.status != suspended {
		m.top -= n
		return m.PushString("cannot resume " + t.Status() + " coroutine"), false
	}
	if m.nested >= MaxNested {
		m.top -= n
		return m.Push(String("C stack overflow")), false
	}
	m.nested++
	m.current.context, m.current.status = m.context, normal
	t.resumer, t.nested, t.status = m.current, m.nested, running
	m.current, m.context, t.context = t, t.context, context{}
	ok = m.protect(func() { m.proceed(args) })
	m.nested--

	var values []Value
	switch {
	case !ok:
		m.leave(dead)
		values = []Value{m.takeError()}
	case len(m.frames) == 0:
		values = m.stack[:m.top]
		m.leave(dead)
	default: // the arguments of yield
		values = m.stack[m.base:m.top]
		m.leave(suspended)
	}
	m.top -= n
	m.ensure(m.top + len(values))
	m.top += copy(m.stack[m.top:], values)
	return len(values), ok
}

// proceed runs the current coroutine until it yields or ends.
func (m *Machine) proceed(args []Value) {
	from := m.top
	m.ensure(from + len(args))
	m.top += copy(m.stack[from:], args)
	if len(m.frames) == 0 {
		m.call(0, All)
	} else {
		m.finish(from, len(args))
		if len(m.frames) > 0 && m.frame().fn.proto != nil { // the rest of the function runs now
			m.steps -= len(m.frame().fn.proto.Code) >> 2
		}
	}
	m.execute(0)
}

// leave returns from the current coroutine to the one that has resumed it.
func (m *Machine) leave(s status) {
	t := m.current
	if s == dead {
		m.closeUpvalues(0)
		m.context = context{}
	}
	t.context, t.status = m.context, s
	m.current, t.resumer = t.resumer, nil
	m.context, m.current.context, m.current.status = m.current.context, context{}, running
}

// Yield is coroutine.yield.
func Yield(m *Machine) int {
	if m.current == &m.main || m.nested != m.current.nested {
		m.fail("attempt to yield across metamethod/C-call boundary")
	}
	return yielded
}
