package vm

import "unsafe"

// yielded is the result of a Native that suspends its coroutine.
const yielded = -1

// Call calls the value below the last n ones on the stack with these as arguments, and replaces them all by the results.
// want is their number, or All.
func (m *Machine) Call(n, want int) {
	if m.nested >= MaxNested {
		m.fail("C stack overflow")
	}
	m.nested++
	base, depth := m.base, len(m.frames)
	slot := m.top - n - 1
	if want != All {
		m.ensure(slot + want)
	}
	m.call(slot, want)
	if len(m.frames) > depth {
		m.execute(depth)
	}
	m.base = base
	m.nested--
}

// Apply calls a function, and returns its first result.
func (m *Machine) Apply(f Value, args ...Value) Value {
	m.ensure(m.top + 1 + len(args))
	m.stack[m.top] = f
	for i, v := range args {
		m.stack[m.top+1+i] = v
	}
	m.top += 1 + len(args)
	m.Call(len(args), 1)
	return m.Pop()
}

// ProtectedCall is Call, but catches an error. Then it removes the function and the arguments, and returns the error.
// It does not return if the script must end.
func (m *Machine) ProtectedCall(n, want int) (raised Value, ok bool) {
	slot, base, depth := m.top-n-1, m.base, len(m.frames)
	if m.protect(func() { m.Call(n, want) }) {
		return Value{}, true
	}
	m.closeUpvalues(slot)
	m.top, m.base, m.frames = slot, base, m.frames[:depth]
	return m.takeError(), false
}

// protect calls f, and reports whether it has ended without an error.
func (m *Machine) protect(f func()) (ok bool) {
	nested, scratch := m.nested, len(m.scratch)
	defer func() {
		if m.raising && m.stop == nil {
			recover()
			m.raising, m.nested, m.scratch = false, nested, m.scratch[:scratch]
			m.Release()
		}
	}()
	f()
	return true
}

func (m *Machine) takeError() Value {
	v := m.raised
	m.raised = Value{}
	m.Spend(256) // a panic is slow
	return v
}

// call begins a call of the value at a slot, whose arguments end at the top. A closure only gets its frame. A library
// function runs, and call returns false if it has yielded.
func (m *Machine) call(slot, want int) bool {
	fn := m.callee(slot)
	if fn.native == nil {
		m.enter(fn, slot, want)
		return true
	}
	m.pushFrame(fn, slot, slot+1, want)
	m.base = slot + 1
	m.Spend(8 + m.top - slot)
	n := fn.native(m)
	if n == yielded {
		return false
	}
	m.finish(m.top-n, n)
	return true
}

// callee returns the function to call for the value at a slot.
func (m *Machine) callee(slot int) *Function {
	if v := m.stack[slot]; v.n == functionTag {
		return (*Function)(v.p)
	}
	return m.insertCallHandler(slot)
}

// insertCallHandler makes the value at a slot the first argument of its metamethod __call.
func (m *Machine) insertCallHandler(slot int) *Function {
	v := m.stack[slot]
	handler := m.metamethod(v, &eventCall)
	if handler.n != functionTag {
		m.operandError("call", v, m.registerOf(slot))
	}
	m.Push(Value{})
	copy(m.stack[slot+1:m.top], m.stack[slot:])
	m.stack[slot] = handler
	return handler.Function()
}

// enter makes the frame of a closure. The extra arguments of a vararg function stay below its registers.
func (m *Machine) enter(fn *Function, slot, want int) {
	p, base, n := fn.proto, slot+1, m.top-slot-1
	m.Spend(4 + n + len(p.Code)>>2)
	if p.IsVararg && n > p.Params {
		base = m.top
	}
	m.ensure(base + p.Registers + 1)
	m.pushFrame(fn, slot, base, want)
	if base != slot+1 {
		copy(m.stack[base:base+p.Params], m.stack[slot+1:])
	}
	for ; n < p.Params; n++ {
		m.stack[base+n] = Value{}
	}
}

func (m *Machine) pushFrame(fn *Function, slot, base, want int) {
	n := len(m.frames)
	if n == cap(m.frames) {
		m.growFrames()
	}
	m.frames = m.frames[:n+1]
	f := &m.frames[n]
	f.fn, f.pc, f.tails = fn, 0, 0
	f.slot, f.base, f.want = slot, base, want
}

func (m *Machine) growFrames() {
	n := len(m.frames)
	if n >= MaxCalls {
		m.fail("stack overflow")
	}
	room := min(max(2*n, 4), MaxCalls)
	m.Allocate((room - n) * int(unsafe.Sizeof(frame{})))
	m.frames = append(make([]frame, 0, room), m.frames...)
}

// finish ends the innermost call, whose n results begin at a place in the stack.
func (m *Machine) finish(from, n int) {
	f := m.frame()
	to, want := f.slot, f.want
	m.frames = m.frames[:len(m.frames)-1]
	if want == All {
		want = n
		m.steps -= n
	}
	results := m.stack[to : to+want]
	for i := range results {
		if i < n {
			results[i] = m.stack[from+i]
		} else {
			results[i] = Value{}
		}
	}
	m.top = to + want
}

// tailCall replaces the running closure by a call of the value at a slot. A library function is called as usual, because
// its errors name the caller.
func (m *Machine) tailCall(slot int) bool {
	fn := m.callee(slot)
	if fn.native != nil {
		return m.call(slot, All)
	}
	m.ensure(m.top + fn.proto.Registers + 1) // an error must still find the frame
	f := *m.frame()
	m.closeUpvalues(f.base)
	m.top = f.slot + copy(m.stack[f.slot:], m.stack[slot:m.top])
	m.frames = m.frames[:len(m.frames)-1]
	m.enter(fn, f.slot, f.want)
	m.frame().tails = f.tails + 1
	return true
}

// varargs returns the extra arguments of a call.
func (m *Machine) varargs(f *frame) []Value {
	return m.stack[min(f.slot+1+f.fn.proto.Params, f.base):f.base]
}
