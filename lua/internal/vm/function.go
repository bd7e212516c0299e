package vm

import "unsafe"

// Native is a function of a library. It reads its arguments with the methods of the Machine, and returns how many
// results it has pushed.
type Native func(m *Machine) int

// Function is a closure, or a Native.
type Function struct {
	proto    *Proto
	upvalues []*upvalue
	native   Native
	mark     uint32
	shared   bool // all machines use it, so none marks it
}

// upvalue is a variable that closures use. While its scope lasts it is open, and its value is in the stack.
type upvalue struct {
	at     *Value
	closed Value
	thread *Thread  // whose stack has the value; nil once it is closed
	next   *upvalue // the open one with the next lower index
	index  int32    // in the stack
	mark   uint32
}

const (
	functionSize = int(unsafe.Sizeof(Function{}))
	upvalueSize  = int(unsafe.Sizeof(upvalue{}))
	pointerSize  = int(unsafe.Sizeof(uintptr(0)))
)

// Value returns the function as a value.
func (f *Function) Value() Value { return Value{unsafe.Pointer(f), functionTag} }

// IsNative reports whether the function is written in Go.
func (f *Function) IsNative() bool { return f.native != nil }

// Main returns the function that runs a script. All machines may use it.
func Main(p *Proto) Value { return (&Function{proto: p, shared: true}).Value() }

// Load returns a function for a script that another one has compiled, and counts its memory.
func (m *Machine) Load(p *Proto) Value {
	c := census{m: m, seen: map[unsafe.Pointer]struct{}{}}
	c.proto(p)
	m.Allocate(functionSize + c.size)
	return (&Function{proto: p}).Value()
}

// Bind returns a library function that keeps some values, which it finds with Bound. It must keep no others, because
// the meter would not see them.
func (m *Machine) Bind(f Native, values ...Value) Value {
	m.Allocate(functionSize + len(values)*(pointerSize+upvalueSize))
	fn := &Function{native: f, upvalues: make([]*upvalue, len(values))}
	for i, v := range values {
		u := &upvalue{closed: v}
		u.at = &u.closed
		fn.upvalues[i] = u
	}
	return fn.Value()
}

// Bound returns the place of value i, from 0, that the running library function keeps.
func (m *Machine) Bound(i int) *Value { return m.frame().fn.upvalues[i].at }

// closure makes a function within the running one.
func (m *Machine) closure(f *frame, p *Proto) Value {
	m.Allocate(functionSize + len(p.Captures)*(pointerSize+upvalueSize))
	fn := &Function{proto: p, upvalues: make([]*upvalue, len(p.Captures))}
	for i, c := range p.Captures {
		if c.Local {
			fn.upvalues[i] = m.openUpvalue(int32(f.base) + int32(c.Index))
		} else {
			fn.upvalues[i] = f.fn.upvalues[c.Index]
		}
	}
	return fn.Value()
}

// openUpvalue returns the one upvalue of a place in the stack.
func (m *Machine) openUpvalue(index int32) *upvalue {
	link := &m.open
	for *link != nil && (*link).index > index {
		link = &(*link).next
	}
	if *link == nil || (*link).index != index {
		*link = &upvalue{at: &m.stack[index], thread: m.current, next: *link, index: index}
	}
	return *link
}

// closeUpvalues moves the values from a place in the stack on into their upvalues.
func (c *context) closeUpvalues(from int) {
	for c.open != nil && int(c.open.index) >= from {
		u := c.open
		c.open = u.next
		u.closed = *u.at
		u.at, u.thread, u.next = &u.closed, nil, nil
	}
}
