package syntax

import (
	"fmt"
	"strings"

	"github.com/rldb/rldb/lua/internal/number"
)

// scanner splits a text into tokens. It is a value, so the parser can look ahead with a copy.
type scanner struct {
	src       string
	at        int
	line      int // at the end of the token
	lastLine  int // at the end of the previous token
	aheadLine int // at the end of the last token that the parser has looked ahead to
	count     int // of tokens

	token  Token
	raw    string // the token as it is written
	text   string // of a string; it may be a part of src
	number float64
}

// fail ends the parser with an error that shows the current token.
func (s *scanner) fail(why string) {
	switch {
	case s.token == tEOF:
		s.failNear(why, "<eof>")
	case s.token == tString && s.raw[0] != '[':
		s.failNear(why, s.raw[:1]+s.text+s.raw[:1])
	case s.token == tString:
		brackets := strings.IndexByte(s.raw[1:], '[') + 2
		s.failNear(why, s.raw[:brackets]+s.text+s.raw[len(s.raw)-brackets:])
	case s.token == tUnknown && (s.raw[0] < ' ' || s.raw[0] == 127):
		s.failNear(why, fmt.Sprintf("char(%d)", s.raw[0]))
	}
	s.failNear(why, s.raw)
}

func (s *scanner) failNear(why, near string) {
	near, _, _ = strings.Cut(near, "\x00")
	panic(&Error{s.line, why + " near '" + near + "'"})
}

// peek returns the byte n places ahead, or 0 after the end.
func (s *scanner) peek(n int) byte {
	if s.at+n < len(s.src) {
		return s.src[s.at+n]
	}
	return 0
}

// next reads the next token.
func (s *scanner) next() {
	s.lastLine = max(s.line, s.aheadLine)
	s.skipSpace()
	if s.at == len(s.src) {
		s.token = tEOF
		return
	}
	s.count++
	if s.count > maxTokens {
		panic(&Error{1, fmt.Sprintf("chunk has too many tokens (the limit is %d)", maxTokens)})
	}
	from := s.at
	s.token = s.scan()
	s.raw = s.src[from:s.at]
}

func (s *scanner) scan() Token {
	from := s.at
	switch c := s.peek(0); {
	case isDigit(c), c == '.' && isDigit(s.peek(1)):
		s.scanNumber()
		return tNumber
	case isWord(c):
		s.skipWord()
		if t, ok := fixed[s.src[from:s.at]]; ok {
			return t
		}
		return tName
	case c == '"', c == '\'':
		s.scanString(c)
		return tString
	case c == '[':
		level, ok := s.longBracket()
		if ok {
			s.text = unifyLines(s.scanLong(level, "string"))
			return tString
		}
		if level > 0 {
			s.failNear("invalid long string delimiter", s.src[from:from+1+level])
		}
	}
	return s.scanSign()
}

func (s *scanner) scanSign() Token {
	n := 1
	switch c := s.peek(0); {
	case c == '.' && s.peek(1) == '.' && s.peek(2) == '.':
		n = 3
	case c == '.' && s.peek(1) == '.', s.peek(1) == '=' && strings.IndexByte("=~<>", c) >= 0:
		n = 2
	}
	s.at += n
	if t, ok := fixed[s.src[s.at-n:s.at]]; ok {
		return t
	}
	return tUnknown
}

func (s *scanner) skipSpace() {
	for {
		switch c := s.peek(0); {
		case isLineEnd(c):
			s.skipLineEnd()
		case c == ' ', c >= '\t' && c <= '\r':
			s.at++
		case c == '-' && s.peek(1) == '-':
			s.at += 2
			s.skipComment()
		default:
			return
		}
	}
}

func (s *scanner) skipComment() {
	if level, ok := s.longBracket(); ok {
		s.scanLong(level, "comment")
		return
	}
	for s.at < len(s.src) && !isLineEnd(s.src[s.at]) {
		s.at++
	}
}

// skipLineEnd skips one of \n, \r, \r\n and \n\r.
func (s *scanner) skipLineEnd() {
	if isLineEnd(s.peek(1)) && s.peek(1) != s.peek(0) {
		s.at++
	}
	s.at++
	s.line++
}

func (s *scanner) skipWord() {
	for isWord(s.peek(0)) {
		s.at++
	}
}

func (s *scanner) scanNumber() {
	from := s.at
	for isDigit(s.peek(0)) || s.peek(0) == '.' {
		s.at++
	}
	if s.peek(0)|0x20 == 'e' && (s.peek(1) == '+' || s.peek(1) == '-') {
		s.at += 2
	}
	s.skipWord()
	f, ok := number.Parse(s.src[from:s.at])
	if !ok {
		s.failNear("malformed number", s.src[from:s.at])
	}
	s.number = f
}

// longBracket returns the number of equal signs after a "[", and whether another "[" follows them.
func (s *scanner) longBracket() (level int, ok bool) {
	if s.peek(0) != '[' {
		return 0, false
	}
	for s.peek(1+level) == '=' {
		level++
	}
	return level, s.peek(1+level) == '['
}

// scanLong returns the text between two long brackets.
func (s *scanner) scanLong(level int, what string) string {
	s.at += level + 2
	if isLineEnd(s.peek(0)) {
		s.skipLineEnd()
	}
	from := s.at
	for s.at < len(s.src) {
		switch c := s.src[s.at]; {
		case isLineEnd(c):
			s.skipLineEnd()
		case c == ']':
			end := s.at
			s.at++
			for s.peek(0) == '=' {
				s.at++
			}
			if s.peek(0) == ']' && s.at-end-1 == level {
				s.at++
				return s.src[from:end]
			}
		default:
			s.at++
		}
	}
	s.failNear("unfinished long "+what, "<eof>")
	return ""
}

// unifyLines replaces each line end by \n.
func unifyLines(text string) string {
	if !strings.Contains(text, "\r") {
		return text
	}
	return strings.NewReplacer("\r\n", "\n", "\n\r", "\n", "\r", "\n").Replace(text)
}

func (s *scanner) scanString(quote byte) {
	out := append(make([]byte, 0, 64), quote)
	s.at++
	for {
		switch c := s.peek(0); {
		case s.at == len(s.src):
			s.failNear("unfinished string", "<eof>")
		case isLineEnd(c):
			s.failNear("unfinished string", string(out))
		case c == quote:
			s.at++
			s.text = string(out[1:])
			return
		case c == '\\':
			s.at++
			out = s.appendEscape(out)
		default:
			out = append(out, c)
			s.at++
		}
	}
}

// appendEscape appends the byte that the text after a backslash stands for.
func (s *scanner) appendEscape(out []byte) []byte {
	c := s.peek(0)
	switch {
	case s.at == len(s.src):
		return out
	case isLineEnd(c):
		s.skipLineEnd()
		return append(out, '\n')
	case isDigit(c):
		n := 0
		for i := 0; i < 3 && isDigit(s.peek(0)); i++ {
			n = n*10 + int(s.peek(0)-'0')
			s.at++
		}
		if n > 255 {
			s.failNear("escape sequence too large", string(out))
		}
		return append(out, byte(n))
	}
	s.at++
	if i := strings.IndexByte("abfnrtv", c); i >= 0 {
		c = "\a\b\f\n\r\t\v"[i]
	}
	return append(out, c)
}

func isDigit(c byte) bool   { return c >= '0' && c <= '9' }
func isWord(c byte) bool    { return c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || isDigit(c) }
func isLineEnd(c byte) bool { return c == '\n' || c == '\r' }
