package vm

import (
	"strings"

	"github.com/rldb/rldb/lua/internal/number"
)

// maxIndexChain is the most metamethods that one access to a field follows.
const maxIndexChain = 100

// The names of the metamethods.
var (
	eventIndex     = constant("__index")
	eventNewIndex  = constant("__newindex")
	eventCall      = constant("__call")
	eventConcat    = constant("__concat")
	eventEqual     = constant("__eq")
	eventLess      = constant("__lt")
	eventLessEqual = constant("__le")

	arithmeticEvents = [...]Constant{
		OpAdd: constant("__add"), OpSubtract: constant("__sub"), OpMultiply: constant("__mul"),
		OpDivide: constant("__div"), OpModulo: constant("__mod"), OpPower: constant("__pow"), OpNegate: constant("__unm"),
	}
)

// Metatable returns the metatable of a value, or nil.
func (m *Machine) Metatable(v Value) *Table {
	if t := v.Table(); t != nil {
		return t.meta
	}
	if v.IsString() {
		return m.StringMeta
	}
	return nil
}

func (m *Machine) metamethod(v Value, event *Constant) Value {
	if meta := m.Metatable(v); meta != nil {
		return meta.constant(event)
	}
	return Value{}
}

// eitherMetamethod returns the metamethod of x, or else that of y.
func (m *Machine) eitherMetamethod(x, y Value, event *Constant) Value {
	if handler := m.metamethod(x, event); !handler.IsNil() {
		return handler
	}
	return m.metamethod(y, event)
}

// commonMetamethod returns the metamethod that both values have, or nil.
func (m *Machine) commonMetamethod(x, y Value, event *Constant) Value {
	if handler := m.metamethod(x, event); m.RawEqual(handler, m.metamethod(y, event)) {
		return handler
	}
	return Value{}
}

// Index returns v[key], with metamethods.
func (m *Machine) Index(v, key Value) Value { return m.index(v, key, noRegister) }

// index returns v[key]. An error names the variable in a register.
func (m *Machine) index(v, key Value, register int) Value {
	for range maxIndexChain {
		t := v.Table()
		if t != nil {
			if found := m.Get(t, key); !found.IsNil() {
				return found
			}
		}
		handler := m.metamethod(v, &eventIndex)
		switch {
		case handler.n == functionTag:
			return m.Apply(handler, v, key)
		case handler.IsNil() && t == nil:
			m.operandError("index", v, register)
		case handler.IsNil():
			return Value{}
		}
		m.Spend(4)
		v, register = handler, noRegister
	}
	m.fail("loop in gettable")
	return Value{}
}

// method returns a method of a string or a table, if it is in the table or in the one that __index names. Otherwise it
// returns nil.
func (m *Machine) method(v Value, name *Constant) Value {
	if t := v.Table(); t != nil {
		if found := t.constant(name); !found.IsNil() {
			return found
		}
	}
	if class := m.metamethod(v, &eventIndex).Table(); class != nil {
		return class.constant(name)
	}
	return Value{}
}

// setIndex carries out v[key] = value.
func (m *Machine) setIndex(v, key, value Value, register int) {
	for range maxIndexChain {
		t, handler := v.Table(), m.metamethod(v, &eventNewIndex)
		if t != nil {
			if t.locked {
				m.fail(lockedText)
			}
			if handler.IsNil() || !m.Get(t, key).IsNil() {
				m.Set(t, key, value)
				return
			}
			m.checkKey(key)
		}
		if handler.IsNil() {
			m.operandError("index", v, register)
		}
		if handler.n == functionTag {
			m.Apply(handler, v, key, value)
			return
		}
		m.Spend(4)
		v, register = handler, noRegister
	}
	m.fail("loop in settable")
}

// arithmetic calculates with the operands of an instruction.
func (m *Machine) arithmetic(op Op, x, y Value, i *Instruction) Value {
	a, ok1 := m.ToNumber(x)
	b, ok2 := m.ToNumber(y)
	if ok1 && ok2 {
		return Number(calculate(op, a, b))
	}
	handler := m.eitherMetamethod(x, y, &arithmeticEvents[op])
	switch {
	case handler.IsNil() && !ok1:
		m.operandError("perform arithmetic on", x, int(i.B))
	case handler.IsNil():
		m.operandError("perform arithmetic on", y, int(i.C))
	}
	return m.Apply(handler, x, y)
}

func calculate(op Op, a, b float64) float64 {
	switch op {
	case OpAdd:
		return a + b
	case OpSubtract:
		return a - b
	case OpMultiply:
		return a * b
	case OpDivide:
		return a / b
	case OpModulo:
		return number.Remainder(a, b)
	case OpPower:
		return number.Power(a, b)
	}
	return -a
}

func (m *Machine) equal(x, y Value) bool {
	if m.RawEqual(x, y) {
		return true
	}
	if x.n != tableTag || y.n != tableTag {
		return false
	}
	handler := m.commonMetamethod(x, y, &eventEqual)
	return !handler.IsNil() && m.Apply(handler, x, y).Truth()
}

// Less returns x < y, with metamethods.
func (m *Machine) Less(x, y Value) bool {
	switch {
	case x.IsNumber() && y.IsNumber():
		return x.Float() < y.Float()
	case x.IsString() && y.IsString():
		m.spendOnString(x)
		return x.text() < y.text()
	}
	handler := m.commonMetamethod(x, y, &eventLess)
	if handler.IsNil() || x.Kind() != y.Kind() {
		m.orderError(x, y)
	}
	return m.Apply(handler, x, y).Truth()
}

// lessEqual returns x <= y for values that are not both numbers.
func (m *Machine) lessEqual(x, y Value) bool {
	if x.Kind() != y.Kind() {
		m.orderError(x, y)
	}
	if handler := m.commonMetamethod(x, y, &eventLessEqual); !handler.IsNil() {
		return m.Apply(handler, x, y).Truth()
	}
	return !m.Less(y, x)
}

func joinable(v Value) bool { return v.IsString() || v.IsNumber() }

// concat joins n values from a place in the stack on, from the last one to the first.
func (m *Machine) concat(first, n int) Value {
	for last := first + n - 1; last > first; {
		from := last + 1
		for from > first && joinable(m.stack[from-1]) {
			from--
		}
		var joined Value
		if from < last {
			joined = m.join(m.stack[from : last+1])
		} else {
			from = last - 1
			joined = m.concatObjects(from)
		}
		m.stack[from], last = joined, from
	}
	return m.stack[first]
}

// concatObjects joins the value at a slot and the next one by a metamethod.
func (m *Machine) concatObjects(slot int) Value {
	x, y := m.stack[slot], m.stack[slot+1]
	handler := m.eitherMetamethod(x, y, &eventConcat)
	if handler.IsNil() {
		if joinable(x) {
			slot++
		}
		m.operandError("concatenate", m.stack[slot], m.registerOf(slot))
	}
	return m.Apply(handler, x, y)
}

// join joins strings and numbers.
func (m *Machine) join(parts []Value) Value {
	size, forNumbers := 0, 0
	for _, v := range parts {
		if v.IsString() {
			size += v.length()
		} else {
			forNumbers += maxNumberText
		}
	}
	// A builder keeps the room that numbers have not used, and the census would not see that.
	if size < longString || forNumbers > size/8 {
		b := m.Buffer()
		for _, v := range parts {
			b.WriteValue(v)
		}
		return b.Finish()
	}
	size += forNumbers
	m.Allocate(size)
	var b strings.Builder
	b.Grow(size)
	for _, v := range parts {
		text, _ := v.ToString()
		b.WriteString(text)
	}
	return String(b.String())
}
