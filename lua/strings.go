package lua

import (
	"strings"

	"github.com/rldb/rldb/lua/internal/vm"
)

func stringFunctions() functions {
	return functions{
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

func stringByte(l *vm.Machine) int {
	text := l.Str(1)
	i := fromEnd(l.IntOr(2, 1), len(text))
	part := slice(text, i, l.IntOr(3, i))
	if len(part) > maxUnpack-l.Top() {
		l.Errorf("string slice too long")
	}
	for k := range len(part) {
		l.Push(vm.Int(int(part[k])))
	}
	return len(part)
}

func stringChar(l *vm.Machine) int {
	text := make([]byte, l.Top())
	for i := range text {
		c := l.Int(i + 1)
		if c < 0 || c > 255 {
			l.ArgError(i+1, "invalid value")
		}
		text[i] = byte(c)
	}
	return l.PushString(string(text))
}

// binaryCode is what every dumped function begins with. Scripts must not load such code, so nothing
// else follows.
const binaryCode = "\x1bLuaQ"

func stringDump(l *vm.Machine) int {
	if l.Function(1).Function().IsNative() {
		l.Errorf("unable to dump given function")
	}
	return l.PushString(binaryCode)
}

func stringLen(l *vm.Machine) int { return l.PushNumber(float64(len(l.Str(1)))) }

func stringSub(l *vm.Machine) int {
	text := l.Str(1)
	return l.PushString(slice(text, l.Int(2), l.IntOr(3, -1)))
}

// mapBytes returns the handler of a function that replaces each byte of a string.
func mapBytes(replace func(c byte) byte) vm.Native {
	return func(l *vm.Machine) int {
		text := l.Str(1)
		l.Spend(len(text))
		b := l.Buffer()
		out := b.Extend(len(text))
		for i := range out {
			out[i] = replace(text[i])
		}
		return l.Push(b.Finish())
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

func stringReverse(l *vm.Machine) int {
	text := l.Str(1)
	l.Spend(len(text))
	b := l.Buffer()
	out := b.Extend(len(text))
	for i := range out {
		out[i] = text[len(text)-1-i]
	}
	return l.Push(b.Finish())
}

func stringRep(l *vm.Machine) int {
	text, n := l.Str(1), l.Int(2)
	if n <= 0 || text == "" {
		return l.PushString("")
	}
	if n > MaxMemory/len(text) {
		n = MaxMemory/len(text) + 1
	}
	l.Allocate(n * len(text))
	return l.Push(vm.String(strings.Repeat(text, n)))
}

func stringFind(l *vm.Machine) int  { return search(l, true) }
func stringMatch(l *vm.Machine) int { return search(l, false) }

// search is string.find, which also returns where the match is, or string.match.
func search(l *vm.Machine, where bool) int {
	m := matcher{l: l, src: l.Str(1), pat: l.Str(2)}
	from := min(max(fromEnd(l.IntOr(3, 1), len(m.src))-1, 0), len(m.src))
	l.Spend(len(m.pat))
	if where && (l.Arg(4).Truth() || !strings.ContainsAny(m.pat, "^$*+?.([%-")) {
		i := index(l, m.src[from:], m.pat)
		if i < 0 {
			return l.Push(vm.Nil)
		}
		l.PushNumber(float64(from + i + 1))
		return 1 + l.PushNumber(float64(from+i+len(m.pat)))
	}
	anchored := strings.HasPrefix(m.pat, "^")
	p := 0
	if anchored {
		p = 1
	}
	start, end := m.find(from, p, anchored)
	if start < 0 {
		return l.Push(vm.Nil)
	}
	if !where {
		return m.pushCaptures(start, end, true)
	}
	l.PushNumber(float64(start + 1))
	l.PushNumber(float64(end))
	return 2 + m.pushCaptures(start, end, false)
}

// index is strings.Index. It searches piece by piece, so that the meter can end it.
func index(l *vm.Machine, text, part string) int {
	piece := max(1<<22/(len(part)+1), 1) // positions, at each of which all of part may be compared
	for at := 0; at+len(part) <= len(text); at += piece {
		end := min(at+piece+len(part), len(text))
		i := strings.Index(text[at:end], part)
		if i >= 0 {
			l.Spend((i + len(part)) >> 4)
			return at + i
		}
		l.Spend((end - at) >> 4)
	}
	return -1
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
func (m *matcher) captured(i, start, end int) vm.Value {
	if i >= m.level {
		if i != 0 {
			m.fail("invalid capture index")
		}
		return m.l.NewString(m.src[start:end])
	}
	switch c := m.captures[i]; c.len {
	case position:
		return vm.Int(c.start + 1)
	case unfinished:
		m.fail("unfinished capture")
		return vm.Nil
	default:
		return m.l.NewString(m.src[c.start : c.start+c.len])
	}
}

func stringGmatch(l *vm.Machine) int {
	return l.Push(l.Bind(nextMatch, stringArg(l, 1), stringArg(l, 2), vm.Int(0)))
}

// stringArg returns argument n as a string, without a copy.
func stringArg(l *vm.Machine, n int) vm.Value { return vm.String(l.Str(n)) }

// nextMatch is the iterator of string.gmatch. It keeps the string, the pattern and the position.
func nextMatch(l *vm.Machine) int {
	m, at := matcher{l: l}, l.Bound(2)
	m.src, _ = l.Bound(0).Text()
	m.pat, _ = l.Bound(1).Text()
	start, end := m.find(int(at.Float()), 0, false)
	if start < 0 {
		*at = vm.Int(len(m.src) + 1)
		return 0
	}
	*at = vm.Int(max(end, start+1))
	return m.pushCaptures(start, end, true)
}

func stringGsub(l *vm.Machine) int {
	m := matcher{l: l, src: l.Str(1), pat: l.Str(2)}
	by := l.Arg(3)
	switch by.Kind() {
	case vm.KindNumber, vm.KindString, vm.KindFunction, vm.KindTable:
	default:
		l.ArgError(3, "string/function/table expected")
	}
	most := l.IntOr(4, len(m.src)+1)
	p, anchored := 0, strings.HasPrefix(m.pat, "^")
	if anchored {
		p = 1
	}
	out := l.Buffer()
	n, at := 0, 0
	for n < most {
		m.level, m.depth = 0, 0
		end := m.match(at, p)
		if end >= 0 {
			n++
			m.replace(out, by, at, end)
		}
		switch {
		case end > at:
			at = end
		case at < len(m.src):
			out.Byte(m.src[at])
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
	l.Push(out.Finish())
	return 1 + l.PushNumber(float64(n))
}

// replace writes what replaces a match.
func (m *matcher) replace(out vm.Buffer, by vm.Value, start, end int) {
	var v vm.Value
	switch by.Kind() {
	case vm.KindTable:
		v = m.l.Index(by, m.captured(0, start, end))
	case vm.KindFunction:
		m.l.Push(by)
		m.l.Call(m.pushCaptures(start, end, true), 1)
		v = m.l.Pop()
	default:
		text, _ := by.ToString()
		m.expand(out, text, start, end)
		return
	}
	if !v.Truth() {
		out.WriteString(m.src[start:end])
		return
	}
	text, ok := v.ToString()
	if !ok {
		m.l.Errorf("invalid replacement value (a %s)", v.Kind())
	}
	out.WriteString(text)
}

// expand writes a replacement, in which %0 to %9 stand for parts of the match.
func (m *matcher) expand(out vm.Buffer, text string, start, end int) {
	for {
		m.step()
		before, after, found := strings.Cut(text, "%")
		out.WriteString(before)
		if !found {
			return
		}
		if after == "" {
			out.WriteString("\x00")
			return
		}
		switch c := after[0]; {
		case c == '0':
			out.WriteString(m.src[start:end])
		case isDigit(c):
			part, _ := m.captured(int(c-'1'), start, end).ToString()
			out.WriteString(part)
		default:
			out.WriteString(after[:1])
		}
		text = after[1:]
	}
}
