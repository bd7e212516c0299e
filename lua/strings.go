package lua

import (
	"bytes"
	"strings"

	vm "github.com/yuin/gopher-lua"
)

func stringFunctions() map[string]function {
	return map[string]function{
		"byte": stringByte, "char": stringChar, "dump": stringDump, "find": stringFind, "format": stringFormat,
		"gfind": stringGmatch, "gmatch": stringGmatch, "gsub": stringGsub, "len": stringLen, "lower": stringLower, "match": stringMatch,
		"rep": stringRep, "reverse": stringReverse, "sub": stringSub, "upper": stringUpper,
	}
}

// fromEnd converts an index that may count from the end of a string with n bytes.
func fromEnd(i, n int) int {
	if i < 0 {
		i += n + 1
	}
	return max(i, 0)
}

// slice returns the bytes i to j of a string, both from 1.
func slice(text string, i, j int) string {
	i, j = max(fromEnd(i, len(text)), 1), min(fromEnd(j, len(text)), len(text))
	if i > j {
		return ""
	}
	return text[i-1 : j]
}

func stringByte(s *State, l *vm.LState) int {
	text := s.str(l, 1)
	i := fromEnd(s.intOr(l, 2, 1), len(text))
	part := slice(text, i, s.intOr(l, 3, i))
	if len(part) > maxUnpack-l.GetTop() {
		l.RaiseError("string slice too long")
	}
	for k := range len(part) {
		l.Push(vm.LNumber(part[k]))
	}
	return len(part)
}

func stringChar(s *State, l *vm.LState) int {
	text := make([]byte, l.GetTop())
	for i := range text {
		c := s.int(l, i+1)
		if c < 0 || c > 255 {
			s.argError(l, i+1, "invalid value")
		}
		text[i] = byte(c)
	}
	return pushString(l, string(text))
}

// binaryCode is what every dumped function begins with. Scripts must not load such code, so nothing
// else follows.
const binaryCode = "\x1bLuaQ"

func stringDump(_ *State, l *vm.LState) int {
	if f, ok := l.Get(1).(*vm.LFunction); !ok || f.IsG {
		l.RaiseError("unable to dump given function")
	}
	return pushString(l, binaryCode)
}

func stringLen(s *State, l *vm.LState) int { return push(l, float64(len(s.str(l, 1)))) }

func stringSub(s *State, l *vm.LState) int {
	text := s.str(l, 1)
	return pushString(l, slice(text, s.int(l, 2), s.intOr(l, 3, -1)))
}

// mapBytes returns the handler of a function that replaces each byte of a string.
func mapBytes(replace func(c byte) byte) function {
	return func(s *State, l *vm.LState) int {
		text := s.str(l, 1)
		s.meter.grow(l, len(text))
		out := make([]byte, len(text))
		for i := range out {
			out[i] = replace(text[i])
		}
		return pushString(l, string(out))
	}
}

var stringLower = mapBytes(func(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		c += 'a' - 'A'
	}
	return c
})

var stringUpper = mapBytes(func(c byte) byte {
	if c >= 'a' && c <= 'z' {
		c -= 'a' - 'A'
	}
	return c
})

func stringReverse(s *State, l *vm.LState) int {
	text := s.str(l, 1)
	s.meter.grow(l, len(text))
	out := make([]byte, len(text))
	for i := range out {
		out[i] = text[len(text)-1-i]
	}
	return pushString(l, string(out))
}

func stringRep(s *State, l *vm.LState) int {
	text, n := s.str(l, 1), s.int(l, 2)
	if n <= 0 || text == "" {
		return pushString(l, "")
	}
	if n > MaxMemory/len(text) {
		n = MaxMemory/len(text) + 1
	}
	s.meter.grow(l, n*len(text))
	return pushString(l, strings.Repeat(text, n))
}

func stringFind(s *State, l *vm.LState) int  { return search(s, l, true) }
func stringMatch(s *State, l *vm.LState) int { return search(s, l, false) }

// search is string.find, which also returns where the match is, or string.match.
func search(s *State, l *vm.LState, where bool) int {
	m := matcher{s: s, l: l, src: s.str(l, 1), pat: s.str(l, 2)}
	from := min(max(fromEnd(s.intOr(l, 3, 1), len(m.src))-1, 0), len(m.src))
	if where && (vm.LVAsBool(l.Get(4)) || !strings.ContainsAny(m.pat, "^$*+?.([%-")) {
		s.meter.spend(l, (len(m.src)-from)>>6)
		i := strings.Index(m.src[from:], m.pat)
		if i < 0 {
			l.Push(vm.LNil)
			return 1
		}
		push(l, float64(from+i+1))
		return 1 + push(l, float64(from+i+len(m.pat)))
	}
	anchored := strings.HasPrefix(m.pat, "^")
	p := 0
	if anchored {
		p = 1
	}
	start, end := m.find(from, p, anchored)
	if start < 0 {
		l.Push(vm.LNil)
		return 1
	}
	if !where {
		return m.pushCaptures(start, end, true)
	}
	push(l, float64(start+1))
	push(l, float64(end))
	return 2 + m.pushCaptures(start, end, false)
}

// pushCaptures pushes all captures of a match. If there are none, whole says whether to push all of
// the match.
func (m *matcher) pushCaptures(start, end int, whole bool) int {
	n := m.level
	if n == 0 && whole {
		n = 1
	}
	for i := range n {
		m.l.Push(m.captured(i, start, end))
	}
	return n
}

// captured returns capture i of a match. Without captures, the first one is all of the match.
func (m *matcher) captured(i, start, end int) vm.LValue {
	if i >= m.level {
		if i != 0 {
			m.fail("invalid capture index")
		}
		return vm.LString(m.src[start:end])
	}
	switch c := m.captures[i]; c.len {
	case position:
		return vm.LNumber(c.start + 1)
	case unfinished:
		m.fail("unfinished capture")
		return nil
	default:
		return vm.LString(m.src[c.start : c.start+c.len])
	}
}

func stringGmatch(s *State, l *vm.LState) int {
	m := &matcher{s: s, src: s.str(l, 1), pat: s.str(l, 2)}
	at := 0
	l.Push(s.l.NewFunction(func(l *vm.LState) int {
		m.l = l
		if at > len(m.src) {
			return 0
		}
		start, end := m.find(at, 0, false)
		if start < 0 {
			at = len(m.src) + 1
			return 0
		}
		at = end
		if start == end {
			at++
		}
		return m.pushCaptures(start, end, true)
	}))
	return 1
}

func stringGsub(s *State, l *vm.LState) int {
	m := matcher{s: s, l: l, src: s.str(l, 1), pat: s.str(l, 2)}
	by := l.Get(3)
	switch by.Type() {
	case vm.LTNumber, vm.LTString, vm.LTFunction, vm.LTTable:
	default:
		s.argError(l, 3, "string/function/table expected")
	}
	most := s.intOr(l, 4, len(m.src)+1)
	p, anchored := 0, strings.HasPrefix(m.pat, "^")
	if anchored {
		p = 1
	}
	var out bytes.Buffer
	n, at := 0, 0
	for n < most {
		m.level, m.depth = 0, 0
		end := m.match(at, p)
		if end >= 0 {
			n++
			m.replace(&out, by, at, end)
		}
		switch {
		case end > at:
			at = end
		case at < len(m.src):
			out.WriteByte(m.src[at])
			at++
		default:
			at++
		}
		if at > len(m.src) || anchored {
			break
		}
	}
	if at < len(m.src) {
		out.WriteString(m.src[at:])
	}
	s.meter.grow(l, out.Len())
	pushString(l, out.String())
	return 1 + push(l, float64(n))
}

// replace writes what replaces a match.
func (m *matcher) replace(out *bytes.Buffer, by vm.LValue, start, end int) {
	var v vm.LValue
	switch by := by.(type) {
	case *vm.LTable:
		v = m.l.GetTable(by, m.captured(0, start, end))
	case *vm.LFunction:
		m.l.Push(by)
		m.l.Call(m.pushCaptures(start, end, true), 1)
		v = m.l.Get(-1)
		m.l.Pop(1)
	default:
		text, _ := toString(by)
		m.expand(out, text, start, end)
		return
	}
	if vm.LVIsFalse(v) {
		out.WriteString(m.src[start:end])
		return
	}
	text, ok := toString(v)
	if !ok {
		m.l.RaiseError("invalid replacement value (a %s)", v.Type())
	}
	m.write(out, text)
}

func (m *matcher) write(out *bytes.Buffer, text string) {
	if out.Len()+len(text) > out.Cap() {
		m.s.meter.grow(m.l, out.Len()+len(text))
	}
	out.WriteString(text)
}

// expand writes a replacement, in which %0 to %9 stand for parts of the match.
func (m *matcher) expand(out *bytes.Buffer, text string, start, end int) {
	for {
		before, after, found := strings.Cut(text, "%")
		m.write(out, before)
		if !found {
			return
		}
		if after == "" {
			m.write(out, "\x00")
			return
		}
		switch c := after[0]; {
		case c == '0':
			m.write(out, m.src[start:end])
		case isDigit(c):
			part, _ := toString(m.captured(int(c-'1'), start, end))
			m.write(out, part)
		default:
			m.write(out, after[:1])
		}
		text = after[1:]
	}
}
