package vm

import "unsafe"

// NextFunction is next, and IpairsFunction is the iterator that ipairs returns. Loops run them without a call.
var (
	NextFunction   = Value{unsafe.Pointer(&nextFunction), functionTag}
	IpairsFunction = Value{unsafe.Pointer(&ipairsFunction), functionTag}

	nextFunction, ipairsFunction Function
)

func init() {
	nextFunction = Function{native: next, shared: true}
	ipairsFunction = Function{native: nextElement, shared: true}
}

func next(m *Machine) int {
	t := m.Table(1)
	key, value, _ := m.Next(t, m.after(t, m.Arg(2)))
	m.Push(key)
	if key.IsNil() {
		return 1
	}
	m.Push(value)
	return 2
}

func nextElement(m *Machine) int {
	i := m.Int(2) + 1
	v := m.Table(1).Element(i)
	if v.IsNil() {
		return 0
	}
	m.Push(Int(i))
	m.Push(v)
	return 2
}

// iterateTable carries out OpIterate for the loops of pairs and ipairs. It returns false for other loops.
func (m *Machine) iterateTable(r *[window]Value, i *Instruction) bool {
	t, control, position := r[i.A+1].Table(), r[i.A+2], &r[i.A+3]
	if t == nil || i.C > 2 {
		return false
	}
	var key, value Value
	switch fn := r[i.A].Function(); {
	case fn == &nextFunction && (control.IsNil() || !position.IsNil()):
		var at int
		key, value, at = m.Next(t, int(position.Float()))
		*position = Int(at)
	case fn == &ipairsFunction && control.IsNumber():
		n := int(control.Float()) + 1
		value = t.Element(n)
		if !value.IsNil() {
			key = Int(n)
		}
	default:
		return false
	}
	r[i.A+4], r[i.A+5] = key, value
	return true
}
