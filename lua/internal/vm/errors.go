package vm

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
)

const (
	noRegister = -1
	lockedText = "Attempt to modify a readonly table"
)

// scriptError is the value of the panics with which a machine unwinds Go's stack.
type scriptError struct{}

// Raise raises an error with any value.
func (m *Machine) Raise(v Value) {
	m.raising, m.raised = true, v
	panic(scriptError{})
}

// Errorf raises an error of a library function. Its text begins with the place of the call.
func (m *Machine) Errorf(format string, args ...any) {
	m.Raise(m.NewString(m.Where(1) + fmt.Sprintf(format, args...)))
}

// fail raises an error of the running function itself.
func (m *Machine) fail(text string) { m.Raise(m.NewString(m.Where(0) + text)) }

// Where returns the place of a function as errors begin with it. Level 0 is the running function, and 1 is its caller.
// It returns "" for a library function, and for one that has ended with a tail call.
func (m *Machine) Where(level int) string {
	source, line := m.position(level)
	if line == 0 {
		return ""
	}
	return source + ":" + strconv.Itoa(line) + ": "
}

func (m *Machine) position(level int) (source string, line int) {
	i := len(m.frames) - 1
	for ; i >= 0 && level > 0; i-- {
		level -= 1 + m.frames[i].tails
		m.steps--
	}
	if i < 0 || level < 0 || m.frames[i].fn.native != nil {
		return "", 0
	}
	f := &m.frames[i]
	return f.fn.proto.Source, int(f.fn.proto.Lines[max(f.pc-1, 0)])
}

// registerOf returns the number that the running function has for a slot of the stack.
func (m *Machine) registerOf(slot int) int {
	if len(m.frames) == 0 {
		return noRegister
	}
	return slot - m.frame().base
}

// nameOf returns the name of an operand of a frame's current instruction, or nil.
func (f *frame) nameOf(register int) *Name {
	if f.fn.native != nil {
		return nil
	}
	names := f.fn.proto.Names
	first := sort.Search(len(names), func(i int) bool { return int(names[i].PC) >= f.pc-1 })
	for i := first; i < len(names) && int(names[i].PC) == f.pc-1; i++ {
		if int(names[i].Register) == register {
			return &names[i]
		}
	}
	return nil
}

// operandError raises the error for a value whose type does not allow an action.
func (m *Machine) operandError(action string, v Value, register int) {
	if register != noRegister {
		if name := m.frame().nameOf(register); name != nil {
			text, _, _ := strings.Cut(name.Text, "\x00")
			m.fail(fmt.Sprintf("attempt to %s %s '%s' (a %s value)", action, name.Kind, text, v.Kind()))
		}
	}
	m.fail(fmt.Sprintf("attempt to %s a %s value", action, v.Kind()))
}

func (m *Machine) orderError(x, y Value) {
	if x.Kind() == y.Kind() {
		m.fail(fmt.Sprintf("attempt to compare two %s values", x.Kind()))
	}
	m.fail(fmt.Sprintf("attempt to compare %s with %s", x.Kind(), y.Kind()))
}

// ArgError ends a library function because argument n is wrong.
func (m *Machine) ArgError(n int, why string) {
	name := m.calledAs()
	if name.Kind == MethodName {
		n--
		if n == 0 {
			m.Errorf("calling '%s' on bad self (%s)", name.Text, why)
		}
	}
	m.Errorf("bad argument #%d to '%s' (%s)", n, name.Text, why)
}

// calledAs returns the name by which the running library function was called.
func (m *Machine) calledAs() Name {
	if n := len(m.frames); n >= 2 && m.frames[n-2].fn.native == nil {
		caller := &m.frames[n-2]
		switch i := caller.fn.proto.Code[caller.pc-1]; i.Op {
		case OpIterate:
			return Name{Text: "(for generator)"}
		case OpCall, OpTailCall:
			if name := caller.nameOf(int(i.A)); name != nil {
				return *name
			}
		}
	}
	return Name{Text: "?"}
}

// TypeError ends a library function because argument n does not have a type.
func (m *Machine) TypeError(n int, want string) {
	got := "no value"
	if n <= m.Top() {
		got = m.Arg(n).Kind().String()
	}
	m.ArgError(n, want+" expected, got "+got)
}
