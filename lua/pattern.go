package lua

import "github.com/rldb/rldb/lua/internal/vm"

// matcher matches a string with one of Lua's patterns. It backtracks, so the meter counts its steps.
type matcher struct {
	l        *vm.Machine
	src, pat string
	depth    int
	level    int // number of captures
	captures [32]capture
}

// capture is a part of the string that a pattern has captured.
type capture struct{ start, len int }

// The values of capture.len that are no lengths.
const (
	unfinished = -1 // the capture has begun, but not ended
	position   = -2 // only the position is captured
)

func (m *matcher) fail(why string) { m.l.Errorf("%s", why) }

func (m *matcher) step() {
	m.l.Spend(1)
}

// find matches the pattern from position p on, at the first possible position of the string from
// `from` on. It returns the start and the end of the match, or -1.
func (m *matcher) find(from, p int, anchored bool) (start, end int) {
	for at := from; at <= len(m.src); at++ {
		m.level, m.depth = 0, 0
		if end := m.match(at, p); end >= 0 {
			return at, end
		}
		if anchored {
			break
		}
	}
	return -1, -1
}

// match matches the pattern from position p on with the string from position at on. It returns the
// end of the match, or -1.
func (m *matcher) match(at, p int) int {
	m.step()
	m.depth++
	if m.depth > maxPattern {
		m.fail("pattern too complex")
	}
	end := m.matchHere(at, p)
	m.depth--
	return end
}

func (m *matcher) matchHere(at, p int) int {
	for p < len(m.pat) && at >= 0 {
		m.step()
		switch c := m.pat[p]; {
		case c == '(' && m.patAt(p+1) == ')':
			return m.open(at, p+2, position)
		case c == '(':
			return m.open(at, p+1, unfinished)
		case c == ')':
			return m.close(at, p+1)
		case c == '$' && p+1 == len(m.pat):
			if at == len(m.src) {
				return at
			}
			return -1
		case c == '%' && m.patAt(p+1) == 'b':
			at, p = m.balanced(at, p+2), p+4
		case c == '%' && m.patAt(p+1) == 'f':
			at, p = m.frontier(at, p+2)
		case c == '%' && m.patAt(p+1) >= '0' && m.patAt(p+1) <= '9':
			at, p = m.again(at, m.pat[p+1]), p+2
		default:
			var done bool
			at, p, done = m.item(at, p)
			if done {
				return at
			}
		}
	}
	return at
}

// item matches a class of characters and its suffix. If done is true, it has matched the rest of the
// pattern, too.
func (m *matcher) item(at, p int) (newAt, newP int, done bool) {
	end := m.classEnd(p)
	hit := at < len(m.src) && m.single(m.src[at], p, end)
	switch m.patAt(end) {
	case '?':
		if hit {
			if e := m.match(at+1, end+1); e >= 0 {
				return e, 0, true
			}
		}
		return at, end + 1, false
	case '+':
		if !hit {
			return -1, 0, true
		}
		return m.most(at+1, p, end), 0, true
	case '*':
		return m.most(at, p, end), 0, true
	case '-':
		return m.least(at, p, end), 0, true
	}
	if !hit {
		return -1, 0, true
	}
	return at + 1, end, false
}

// patAt returns a character of the pattern, or 0 after its end.
func (m *matcher) patAt(p int) byte {
	if p < len(m.pat) {
		return m.pat[p]
	}
	return 0
}

// most matches as many characters of a class as possible, and then the rest of the pattern.
func (m *matcher) most(at, p, end int) int {
	n := 0
	for at+n < len(m.src) && m.single(m.src[at+n], p, end) {
		m.step()
		n++
	}
	for ; n >= 0; n-- {
		if e := m.match(at+n, end+1); e >= 0 {
			return e
		}
	}
	return -1
}

// least matches as few characters of a class as possible, and then the rest of the pattern.
func (m *matcher) least(at, p, end int) int {
	for {
		if e := m.match(at, end+1); e >= 0 {
			return e
		}
		if at == len(m.src) || !m.single(m.src[at], p, end) {
			return -1
		}
		at++
	}
}

func (m *matcher) open(at, p, kind int) int {
	if m.level == len(m.captures) {
		m.fail("too many captures")
	}
	m.captures[m.level] = capture{at, kind}
	m.level++
	e := m.match(at, p)
	if e < 0 {
		m.level--
	}
	return e
}

func (m *matcher) close(at, p int) int {
	i := m.level - 1
	for i >= 0 && m.captures[i].len != unfinished {
		i--
	}
	if i < 0 {
		m.fail("invalid pattern capture")
	}
	m.captures[i].len = at - m.captures[i].start
	e := m.match(at, p)
	if e < 0 {
		m.captures[i].len = unfinished
	}
	return e
}

// balanced matches %bxy, whose two characters are at position p of the pattern.
func (m *matcher) balanced(at, p int) int {
	if p+1 >= len(m.pat) {
		m.fail("unbalanced pattern")
	}
	if at == len(m.src) || m.src[at] != m.pat[p] {
		return -1
	}
	open := 1
	for i := at + 1; i < len(m.src); i++ {
		m.step()
		switch m.src[i] {
		case m.pat[p+1]:
			open--
			if open == 0 {
				return i + 1
			}
		case m.pat[p]:
			open++
		}
	}
	return -1
}

// frontier matches %f[set], whose set is at position p of the pattern.
func (m *matcher) frontier(at, p int) (newAt, newP int) {
	if m.patAt(p) != '[' {
		m.fail("missing '[' after '%f' in pattern")
	}
	end := m.classEnd(p)
	var before, here byte
	if at > 0 {
		before = m.src[at-1]
	}
	if at < len(m.src) {
		here = m.src[at]
	}
	if m.inSet(before, p, end) || !m.inSet(here, p, end) {
		return -1, end
	}
	return at, end
}

// again matches what a capture has matched before.
func (m *matcher) again(at int, digit byte) int {
	i := int(digit) - '1'
	if i < 0 || i >= m.level || m.captures[i].len == unfinished {
		m.fail("invalid capture index")
	}
	c := m.captures[i]
	n := max(c.len, 0)
	m.l.Spend(n >> 5)
	if len(m.src)-at < n || m.src[at:at+n] != m.src[c.start:c.start+n] {
		return -1
	}
	return at + n
}

// classEnd returns the position after the class of characters that begins at position p.
func (m *matcher) classEnd(p int) int {
	switch m.pat[p] {
	case '%':
		if p+1 == len(m.pat) {
			m.fail("malformed pattern (ends with '%')")
		}
		return p + 2
	case '[':
		return m.setEnd(p + 1)
	}
	return p + 1
}

func (m *matcher) setEnd(p int) int {
	if m.patAt(p) == '^' {
		p++
	}
	for first := true; first || m.patAt(p) != ']'; first = false {
		if p >= len(m.pat) {
			m.fail("malformed pattern (missing ']')")
		}
		if m.pat[p] == '%' {
			p++
		}
		p++
		m.step()
	}
	return p + 1
}

// single reports whether a character is in the class at positions p to end of the pattern.
func (m *matcher) single(c byte, p, end int) bool {
	switch m.pat[p] {
	case '.':
		return true
	case '%':
		return inClass(c, m.pat[p+1])
	case '[':
		return m.inSet(c, p, end)
	}
	return m.pat[p] == c
}

// inSet reports whether a character is in the set at positions p to end of the pattern.
func (m *matcher) inSet(c byte, p, end int) bool {
	last, found := end-1, true
	if end-p > 16 {
		m.l.Spend(end - p)
	}
	p++
	if m.pat[p] == '^' {
		found = false
		p++
	}
	for ; p < last; p++ {
		switch {
		case m.pat[p] == '%':
			p++
			if inClass(c, m.pat[p]) {
				return found
			}
		case m.pat[p+1] == '-' && p+2 < last:
			if m.pat[p] <= c && c <= m.pat[p+2] {
				return found
			}
			p += 2
		case m.pat[p] == c:
			return found
		}
	}
	return !found
}

// inClass reports whether a character is in the class that a letter after % stands for.
func inClass(c, class byte) (in bool) {
	switch lower := class | 0x20; lower {
	case 'a':
		in = isLetter(c)
	case 'c':
		in = c < ' ' || c == 127
	case 'd':
		in = isDigit(c)
	case 'l':
		in = c >= 'a' && c <= 'z'
	case 'p':
		in = c > ' ' && c < 127 && !isLetter(c) && !isDigit(c)
	case 's':
		in = c == ' ' || c >= '\t' && c <= '\r'
	case 'u':
		in = c >= 'A' && c <= 'Z'
	case 'w':
		in = isLetter(c) || isDigit(c)
	case 'x':
		in = isDigit(c) || c|0x20 >= 'a' && c|0x20 <= 'f'
	case 'z':
		in = c == 0
	default:
		return class == c
	}
	return in != (class < 'a') // a capital letter stands for all other characters
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
