package vm

// complete carries out an instruction in the cases that execute leaves to it. f and r are only valid until it calls a
// metamethod or the stack grows.
func (m *Machine) complete(f *frame, i *Instruction, r *[window]Value) {
	p, a := f.fn.proto, f.base+int(i.A)
	listEnd := m.top
	m.top = f.base + p.Registers
	var result Value
	switch i.Op {
	case OpGetGlobal:
		result = m.index(m.Globals.Value(), p.Constants[i.X].Value, noRegister)
	case OpGetField:
		result = m.index(r[i.B], p.Constants[i.X].Value, int(i.B))
	case OpGetIndex:
		result = m.index(r[i.B], r[i.C], int(i.B))
	case OpMethod:
		r[i.A+1] = r[i.B]
		result = m.index(r[i.B], p.Constants[i.X].Value, int(i.B))
	case OpAdd, OpSubtract, OpMultiply, OpDivide, OpModulo, OpPower, OpNegate:
		result = m.arithmetic(i.Op, r[i.B], r[i.C], i)
	case OpAddK, OpSubtractK, OpMultiplyK, OpDivideK, OpModuloK, OpPowerK:
		result = m.arithmetic(i.Op-OpAddK+OpAdd, r[i.B], p.Constants[i.X].Value, i)
	case OpLength:
		m.operandError("get length of", r[i.B], int(i.B))
	case OpConcat:
		result = m.concat(f.base+int(i.B), int(i.C))
	case OpClosure:
		result = m.closure(f, p.Protos[i.X])
	case OpArgTable:
		extra := m.varargs(f)
		t := m.NewTable(len(extra), 1)
		copy(t.array, extra)
		m.SetField(t, "n", Int(len(extra)))
		result = t.Value()
	case OpSetList:
		end := a + 1 + int(i.B)
		if i.B == All {
			end = listEnd
			m.top = max(m.top, end)
		}
		m.setList(r[i.A].Table(), int(i.X), m.stack[a+1:end])
		return
	default:
		m.completeEffect(f, i, r)
		return
	}
	m.stack[a] = result
}

// completeEffect is complete for the instructions that have no single result.
func (m *Machine) completeEffect(f *frame, i *Instruction, r *[window]Value) {
	k, a := f.fn.proto.Constants, f.base+int(i.A)
	switch i.Op {
	case OpSetGlobal:
		m.setIndex(m.Globals.Value(), k[i.X].Value, r[i.A], noRegister)
	case OpSetField:
		m.setIndex(r[i.A], k[i.X].Value, r[i.C], int(i.A))
	case OpSetIndex:
		m.setIndex(r[i.A], r[i.B], r[i.C], int(i.A))
	case OpClose:
		m.closeUpvalues(a)
	case OpVararg:
		n := int(i.B)
		if n == All {
			n = len(m.varargs(f))
			m.Spend(n)
			m.ensure(a + n)
		}
		copied := copy(m.stack[a:a+n], m.varargs(f))
		clear(m.stack[a+copied : a+n])
		m.top = a + n
	case OpForStart:
		for n, what := range [...]string{"initial value", "limit", "step"} {
			x, ok := m.ToNumber(m.stack[a+n])
			if !ok {
				m.fail("'for' " + what + " must be a number")
			}
			m.stack[a+n] = Number(x)
		}
		r[i.A] = Number(r[i.A].Float() - r[i.A+2].Float())
		f.pc += int(i.X)
	case OpLoop, OpForLoop, OpIterateLoop: // they have jumped, and used up the steps
		m.look()
	default:
		truth := m.comparison(i, r, k)
		f = m.frame()
		f.pc = i.branch(f.pc, truth)
	}
}

func (m *Machine) comparison(i *Instruction, r *[window]Value, k []Constant) bool {
	switch x := r[i.A]; i.Op {
	case OpEqual:
		return m.equal(x, r[i.B])
	case OpEqualK:
		return m.RawEqual(x, k[i.B].Value)
	case OpLess:
		return m.Less(x, r[i.B])
	case OpLessEqual:
		return m.lessEqual(x, r[i.B])
	case OpLessK, OpLessEqualK: // x is not a number
		m.orderError(x, k[i.B].Value)
	default:
		m.orderError(k[i.B].Value, x)
	}
	return false
}
