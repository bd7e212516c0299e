package vm

import "github.com/rldb/rldb/lua/internal/number"

// execute runs closures until only depth frames are left, or the coroutine yields.
//
// The switch has the usual cases of each instruction. A case that is done continues the inner loop. All others leave the
// switch for complete, which can call metamethods and raise errors. After that the stack may have moved.
func (m *Machine) execute(depth int) {
frames:
	for len(m.frames) > depth {
		f := m.frame()
		code, k, pc := f.fn.proto.Code, f.fn.proto.Constants, f.pc
		r := (*[window]Value)(m.stack[f.base : f.base+window])
		for {
			i := &code[pc]
			pc++
			switch i.Op {
			case OpMove:
				r[i.A] = r[i.B]
				continue
			case OpConstant:
				r[i.A] = k[i.X].Value
				continue
			case OpNil:
				for n := range i.B {
					r[i.A+n] = Value{}
				}
				continue
			case OpBool:
				r[i.A] = Bool(i.B != 0)
				pc += int(i.X)
				continue
			case OpGetUpvalue:
				r[i.A] = *f.fn.upvalues[i.B].at
				continue
			case OpSetUpvalue:
				*f.fn.upvalues[i.B].at = r[i.A]
				continue

			case OpGetGlobal:
				if v := m.Globals.constant(&k[i.X]); !v.IsNil() {
					r[i.A] = v
					continue
				}
			case OpGetField:
				if t, key := r[i.B].Table(), &k[i.X]; t != nil && key.Value.length() < longString {
					if v := t.constant(key); !v.IsNil() || t.meta == nil {
						r[i.A] = v
						continue
					}
				}
			case OpSetField:
				if t, key := r[i.A].Table(), &k[i.X]; t != nil && !t.locked && key.Value.length() < longString {
					at := t.findHashed(key.Value, key.hash)
					if at >= 0 && (t.meta == nil || !t.entries[at].value.IsNil()) {
						t.entries[at].value = r[i.C]
						continue
					}
					if at < 0 && t.meta == nil && len(t.entries) < cap(t.entries) {
						t.add(key.Value, r[i.C])
						continue
					}
				}
			case OpGetIndex:
				if t := r[i.B].Table(); t != nil {
					if at := t.inArray(r[i.C]); at != nil && (t.meta == nil || !at.IsNil()) {
						r[i.A] = *at
						continue
					}
					if t.meta == nil {
						r[i.A] = m.Get(t, r[i.C])
						continue
					}
				}
			case OpSetIndex:
				if t := r[i.A].Table(); t != nil && !t.locked {
					if at := t.inArray(r[i.B]); at != nil && (t.meta == nil || !at.IsNil()) {
						*at = r[i.C]
						continue
					}
					if t.meta == nil {
						f.pc = pc
						m.Set(t, r[i.B], r[i.C])
						continue
					}
				}
			case OpMethod:
				if v := m.method(r[i.B], &k[i.X]); !v.IsNil() && k[i.X].Value.length() < longString {
					r[i.A+1] = r[i.B]
					r[i.A] = v
					continue
				}
			case OpNewTable:
				r[i.A] = m.NewTable(int(i.X), 1<<i.B>>1).Value()
				continue

			case OpAdd:
				if x, y := r[i.B], r[i.C]; x.IsNumber() && y.IsNumber() {
					r[i.A] = Number(x.Float() + y.Float())
					continue
				}
			case OpSubtract:
				if x, y := r[i.B], r[i.C]; x.IsNumber() && y.IsNumber() {
					r[i.A] = Number(x.Float() - y.Float())
					continue
				}
			case OpMultiply:
				if x, y := r[i.B], r[i.C]; x.IsNumber() && y.IsNumber() {
					r[i.A] = Number(x.Float() * y.Float())
					continue
				}
			case OpDivide:
				if x, y := r[i.B], r[i.C]; x.IsNumber() && y.IsNumber() {
					r[i.A] = Number(x.Float() / y.Float())
					continue
				}
			case OpModulo:
				if x, y := r[i.B], r[i.C]; x.IsNumber() && y.IsNumber() {
					r[i.A] = Number(number.Remainder(x.Float(), y.Float()))
					continue
				}
			case OpAddK:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(x.Float() + k[i.X].Value.Float())
					continue
				}
			case OpSubtractK:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(x.Float() - k[i.X].Value.Float())
					continue
				}
			case OpMultiplyK:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(x.Float() * k[i.X].Value.Float())
					continue
				}
			case OpDivideK:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(x.Float() / k[i.X].Value.Float())
					continue
				}
			case OpModuloK:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(number.Remainder(x.Float(), k[i.X].Value.Float()))
					continue
				}
			case OpNegate:
				if x := r[i.B]; x.IsNumber() {
					r[i.A] = Number(-x.Float())
					continue
				}
			case OpNot:
				r[i.A] = Bool(!r[i.B].Truth())
				continue
			case OpLength:
				if x := r[i.B]; x.IsString() {
					r[i.A] = Int(x.length())
					continue
				} else if t := x.Table(); t != nil {
					r[i.A] = Int(t.Len())
					continue
				}

			case OpJump:
				pc += int(i.X)
				continue
			case OpLoop:
				pc += int(i.X)
				m.steps += int(i.X)
				if m.steps > 0 {
					continue
				}
			case OpTest:
				pc = i.branch(pc, r[i.A].Truth())
				continue
			case OpEqual:
				if x, y := r[i.A], r[i.B]; x.IsNumber() && y.IsNumber() {
					pc = i.branch(pc, x.Float() == y.Float())
					continue
				} else if x.n != y.n || x.p == y.p {
					pc = i.branch(pc, x == y)
					continue
				}
			case OpEqualK:
				if x, y := r[i.A], k[i.B].Value; x.IsNumber() {
					pc = i.branch(pc, x.Float() == y.Float()) // the bits of a string are a NaN
					continue
				} else if x.n != y.n || y.length() < longString {
					pc = i.branch(pc, x.same(y))
					continue
				}
			case OpLess:
				if x, y := r[i.A], r[i.B]; x.IsNumber() && y.IsNumber() {
					pc = i.branch(pc, x.Float() < y.Float())
					continue
				}
			case OpLessEqual:
				if x, y := r[i.A], r[i.B]; x.IsNumber() && y.IsNumber() {
					pc = i.branch(pc, x.Float() <= y.Float())
					continue
				}
			case OpLessK:
				if x := r[i.A]; x.IsNumber() {
					pc = i.branch(pc, x.Float() < k[i.B].Value.Float())
					continue
				}
			case OpLessEqualK:
				if x := r[i.A]; x.IsNumber() {
					pc = i.branch(pc, x.Float() <= k[i.B].Value.Float())
					continue
				}
			case OpGreaterK:
				if x := r[i.A]; x.IsNumber() {
					pc = i.branch(pc, x.Float() > k[i.B].Value.Float())
					continue
				}
			case OpGreaterEqualK:
				if x := r[i.A]; x.IsNumber() {
					pc = i.branch(pc, x.Float() >= k[i.B].Value.Float())
					continue
				}

			case OpForLoop:
				limit, step := r[i.A+1].Float(), r[i.A+2].Float()
				counter := r[i.A].Float() + step
				if !(step > 0 && counter <= limit || !(step > 0) && counter >= limit) {
					continue
				}
				r[i.A].n = Number(counter).n
				r[i.A+3] = Number(counter)
				pc += int(i.X)
				m.steps += int(i.X)
				if m.steps > 0 {
					continue
				}
			case OpIterate:
				f.pc = pc
				if m.iterateTable(r, i) {
					continue
				}
				slot := f.base + int(i.A) + 4
				m.top = slot + copy(m.stack[slot:slot+3], r[i.A:])
				if !m.call(slot, int(i.C)) {
					return
				}
				continue frames
			case OpIterateLoop:
				if r[i.A+4].IsNil() {
					continue
				}
				r[i.A+2] = r[i.A+4]
				pc += int(i.X)
				m.steps += int(i.X)
				if m.steps > 0 {
					continue
				}

			case OpCall, OpTailCall:
				f.pc = pc
				slot := f.base + int(i.A)
				if i.B != All {
					m.top = slot + 1 + int(i.B)
				}
				if i.Op == OpCall && m.call(slot, int(i.C)) || i.Op == OpTailCall && m.tailCall(slot) {
					continue frames
				}
				return
			case OpReturn:
				from, n := f.base+int(i.A), int(i.B)
				if n == All {
					n = m.top - from
				}
				f.pc = pc
				m.Spend(n + len(f.fn.proto.Code)>>2) // enter's steps may be long ago, and deep calls return without others
				m.closeUpvalues(f.base)
				m.finish(from, n)
				continue frames
			}
			f.pc = pc
			m.complete(f, i, r)
			continue frames
		}
	}
}

// branch returns the position after a conditional jump.
func (i *Instruction) branch(pc int, truth bool) int {
	if truth == (i.C != 0) {
		return pc + int(i.X)
	}
	return pc
}
