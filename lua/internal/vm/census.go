package vm

import "unsafe"

// maxUnshared is the length up to which a string counts once for each place that has it. Remembering the address of such
// a string would take more memory than the string.
const maxUnshared = 32

// census adds up the memory that a script can reach. It frees nothing: Go's collector does that.
type census struct {
	m       *Machine
	size    int
	pending []Value                     // marked objects whose contents have not been visited
	seen    map[unsafe.Pointer]struct{} // long strings and prototypes, which have no marks
}

// census returns the bytes that the script can reach.
func (m *Machine) census() int {
	m.giveAway()
	m.epoch++
	m.current.context = m.context
	c := census{m: m, size: cap(m.scratch), seen: map[unsafe.Pointer]struct{}{}}
	c.visit(m.root)
	c.visit(m.current.Value())
	if m.Globals != nil {
		c.visit(m.Globals.Value())
	}
	for len(c.pending) > 0 {
		v := c.pending[len(c.pending)-1]
		c.pending = c.pending[:len(c.pending)-1]
		switch v.n {
		case tableTag:
			c.table(v.Table())
		case functionTag:
			c.function(v.Function())
		default:
			c.thread(v.Thread())
		}
	}
	m.current.context = context{}
	return c.size
}

// marks sets a mark, and reports whether it was not set before.
func (c *census) marks(mark *uint32) bool {
	fresh := *mark != c.m.epoch
	*mark = c.m.epoch
	return fresh
}

// firstSight reports whether an address is new to the census.
func (c *census) firstSight(p unsafe.Pointer) bool {
	n := len(c.seen)
	c.seen[p] = struct{}{}
	return len(c.seen) > n
}

func (c *census) visit(v Value) {
	c.m.Spend(2)
	fresh := false
	switch v.Kind() {
	case KindString:
		if v.length() <= maxUnshared || c.firstSight(v.p) {
			c.size += v.length()
		}
	case KindTable:
		fresh = !v.Table().shared && c.marks(&v.Table().mark)
	case KindFunction:
		fresh = !v.Function().shared && c.marks(&v.Function().mark)
	case KindThread:
		fresh = c.marks(&v.Thread().mark)
	}
	if fresh {
		c.pending = append(c.pending, v)
	}
}

func (c *census) table(t *Table) {
	c.size += tableSize + partsSize(cap(t.array), cap(t.entries))
	if t.meta != nil {
		c.visit(t.meta.Value())
	}
	for _, v := range t.array {
		c.visit(v)
	}
	for _, e := range t.entries {
		c.visit(e.key)
		c.visit(e.value)
	}
}

func (c *census) function(f *Function) {
	c.size += functionSize + sizeOf(f.upvalues)
	if f.proto != nil {
		c.proto(f.proto)
	}
	for _, u := range f.upvalues {
		if !c.marks(&u.mark) {
			continue
		}
		c.size += upvalueSize
		c.visit(u.closed)
		if u.thread != nil {
			c.visit(u.thread.Value())
		}
	}
}

// proto counts compiled code. Its recursion is bounded by the nesting that the parser allows.
func (c *census) proto(p *Proto) {
	if !c.firstSight(unsafe.Pointer(p)) {
		return
	}
	c.size += p.size
	for _, k := range p.Constants {
		c.visit(k.Value)
	}
	for _, name := range p.Names {
		if len(name.Text) > maxUnshared {
			c.visit(String(name.Text))
		}
	}
	for _, inner := range p.Protos {
		c.proto(inner)
	}
}

// thread counts a stack. It clears the unused part, which would keep garbage alive.
func (c *census) thread(t *Thread) {
	c.size += threadSize + sizeOf(t.stack) + sizeOf(t.frames)
	end := t.top
	if len(t.frames) > 0 && t.frame().fn.native == nil {
		end = max(end, t.frame().base+t.frame().fn.proto.Registers)
	}
	for _, v := range t.stack[:end] {
		c.visit(v)
	}
	clear(t.stack[end:])
	for i, all := len(t.frames), t.frames[:cap(t.frames)]; i < len(all) && all[i].fn != nil; i++ {
		all[i].fn = &nextFunction // not nil, because that marks the frames that were never used
	}
	c.m.Spend(len(t.stack) >> 2)
	if t.resumer != nil {
		c.visit(t.resumer.Value())
	}
}
