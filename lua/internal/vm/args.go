package vm

import "github.com/rldb/rldb/lua/internal/number"

// A library function has a part of the stack: first its arguments, then what it pushes. Positions count from 1.

// Top returns the number of the function's values.
func (m *Machine) Top() int { return m.top - m.base }

// SetTop drops all but the first n values.
func (m *Machine) SetTop(n int) { m.top = m.base + n }

// Arg returns value n, or nil if there is none.
func (m *Machine) Arg(n int) Value {
	if i := m.base + n - 1; i < m.top {
		return m.stack[i]
	}
	return Value{}
}

// Values returns the values from position n on. The slice is valid until the next push or call.
func (m *Machine) Values(n int) []Value { return m.stack[m.base+n-1 : m.top] }

// Push pushes a value. It returns 1, so that a function can end with "return m.Push(v)".
func (m *Machine) Push(v Value) int {
	if m.top == len(m.stack) {
		m.growStack(m.top + 1)
	}
	m.stack[m.top] = v
	m.top++
	return 1
}

// PushNumber is Push for a number.
func (m *Machine) PushNumber(f float64) int { return m.Push(Number(f)) }

// PushString is Push for a copy of a string.
func (m *Machine) PushString(text string) int { return m.Push(m.NewString(text)) }

// Pop removes the last value, and returns it.
func (m *Machine) Pop() Value {
	m.top--
	return m.stack[m.top]
}

// Any returns argument n, which must exist.
func (m *Machine) Any(n int) Value {
	if n > m.Top() {
		m.ArgError(n, "value expected")
	}
	return m.Arg(n)
}

// Str returns argument n, which must be a string or a number.
func (m *Machine) Str(n int) string {
	text, ok := m.Arg(n).ToString()
	if !ok {
		m.TypeError(n, "string")
	}
	return text
}

// StrOr returns argument n, or another string if it is nil or does not exist.
func (m *Machine) StrOr(n int, other string) string {
	if m.Arg(n).IsNil() {
		return other
	}
	return m.Str(n)
}

// Num returns argument n, which must be a number or a string that contains one.
func (m *Machine) Num(n int) float64 {
	v := m.Arg(n)
	if v.IsNumber() {
		return v.Float()
	}
	f, ok := m.ToNumber(v)
	if !ok {
		m.TypeError(n, "number")
	}
	return f
}

// Int returns argument n as an integer.
func (m *Machine) Int(n int) int { return number.ToInt(m.Num(n)) }

// IntOr returns argument n, or another number if it is nil or does not exist.
func (m *Machine) IntOr(n, other int) int {
	if m.Arg(n).IsNil() {
		return other
	}
	return m.Int(n)
}

// Table returns argument n, a table that the caller must not change.
func (m *Machine) Table(n int) *Table {
	t := m.Arg(n).Table()
	if t == nil {
		m.TypeError(n, "table")
	}
	return t
}

// OpenTable returns argument n, a table that the caller may change.
func (m *Machine) OpenTable(n int) *Table {
	t := m.Table(n)
	if t.locked {
		m.fail(lockedText)
	}
	return t
}

// Function returns argument n, which must be a function.
func (m *Machine) Function(n int) Value {
	if m.Arg(n).Function() == nil {
		m.TypeError(n, "function")
	}
	return m.Arg(n)
}
