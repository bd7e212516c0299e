package datatype

import (
	"bytes"
	"strconv"
	"strings"
)

// The methods in this file read the arguments of a command. If an argument is invalid, they reply the
// error. Only the first error of a command counts, so a handler reads all of its arguments and then
// looks at c.Failed once:
//
//	start, end := c.IntArg(2), c.IntArg(3)
//	if c.Failed {
//		return
//	}

// The errors that many commands share. Their texts are those of Redis.
const (
	ErrSyntax   = "ERR syntax error"
	ErrNotInt   = "ERR value is not an integer or out of range"
	errNotFloat = "ERR value is not a valid float"
	errOverflow = "ERR increment or decrement would overflow"
	ErrNoKey    = "ERR no such key"
	ErrTooLong  = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	errOffset   = "ERR offset is out of range"
	ErrOOM      = "OOM command not allowed when used memory > 'maxmemory'."
)

// Fail replies an error, unless the command has failed before. text starts with its code.
func (c *Call) Fail(text string) {
	if !c.Failed {
		c.Failed = true
		c.W.Error(text)
	}
}

// FailInstead replies an error in place of everything that the command has replied from mark on.
func (c *Call) FailInstead(mark int, text string) {
	c.W.Truncate(mark)
	c.Failed = false
	c.Fail(text)
}

// OK replies OK, unless the command has failed.
func (c *Call) OK() {
	if !c.Failed {
		c.W.OK()
	}
}

// arityError replies the error for a wrong number of arguments.
func (c *Call) arityError() { c.Fail(WrongArity(c.Row.Full)) }

// WrongArity returns the error of a command with a wrong number of arguments.
func WrongArity(name string) string {
	return "ERR wrong number of arguments for '" + name + "' command"
}

// SubcommandError replies the error for a subcommand with unexpected arguments.
func (c *Call) SubcommandError() {
	c.Fail("ERR unknown subcommand or wrong number of arguments for '" + Excerpt(c.Args[1], 128) +
		"'. Try " + Clean(bytes.ToUpper(c.Args[0])) + " HELP.")
}

// IntArg returns argument i as an integer.
func (c *Call) IntArg(i int) int64 { return c.IntOr(i, ErrNotInt) }

// IntOr returns argument i as an integer. wrong is the error if it is not one.
func (c *Call) IntOr(i int, wrong string) int64 {
	n, ok := ParseInt(c.Args[i])
	if !ok {
		c.Fail(wrong)
	}
	return n
}

// IntIn returns argument i, an integer from least to most. wrong is the error if it is not one.
func (c *Call) IntIn(i int, least, most int64, wrong string) int64 {
	n := c.IntOr(i, wrong)
	if n < least || n > most {
		c.Fail(wrong)
	}
	return n
}

// Choice returns which of the words argument i is, from 0. wrong is the error if it is none of them.
func (c *Call) Choice(i int, wrong string, words ...string) int {
	n := IndexFold(c.Args[i], words)
	if n < 0 {
		c.Fail(wrong)
	}
	return n
}

// Options parses the options of a command, which are the arguments from i on. known has for each
// Option its word, in upper case, and where to store its value: a *bool for an option without an
// argument, and an *int64 or a *[]byte for others. A func(int) gets the position of the argument. A
// *lifetime has no word of its own.
func (c *Call) Options(i int, known ...any) {
	for i < len(c.Args) && !c.Failed {
		n := c.Option(i, known)
		if n == 0 {
			c.Fail(ErrSyntax)
		}
		i += n
	}
}

// leadingOptions is Options for a command whose options precede other arguments. It returns the
// position of the first argument that is not an option.
func (c *Call) leadingOptions(i int, known ...any) int {
	for i < len(c.Args) && !beginsWithDigit(c.Args[i]) { // no option does
		n := c.Option(i, known)
		if n == 0 {
			break
		}
		i += n
	}
	return i
}

func beginsWithDigit(b []byte) bool { return len(b) > 0 && '0' <= b[0] && b[0] <= '9' }

// Option parses the option at argument i and returns the number of its words, or 0 if it is invalid.
func (c *Call) Option(i int, known []any) int {
	for k := 0; k < len(known); k++ {
		word, ok := known[k].(string)
		if !ok {
			if n := known[k].(*Lifetime).take(c, i); n > 0 {
				return n
			}
			continue
		}
		k++
		if c.Is(i, word) {
			return c.optionValue(i+1, known[k])
		}
	}
	return 0
}

// optionValue stores the value of an option whose argument, if it has one, is at i. It returns the
// number of words of the option, or 0 if the argument is missing.
func (c *Call) optionValue(i int, to any) int {
	if to, ok := to.(*bool); ok {
		*to = true
		return 1
	}
	if i == len(c.Args) {
		return 0
	}
	switch to := to.(type) {
	case *int64:
		*to = c.IntArg(i)
	case *[]byte:
		*to = c.Args[i]
	case func(int):
		to(i)
	}
	return 2
}

// OptionalArg returns argument i, or nil if it does not exist.
func (c *Call) OptionalArg(i int) []byte {
	if i < len(c.Args) {
		return c.Args[i]
	}
	return nil
}

// Is reports whether argument i is word, in any case. word must be in upper case.
func (c *Call) Is(i int, word string) bool { return EqualFold(c.Args[i], word) }

// EqualFold reports whether b is word, in any case. word must be in upper case and ASCII.
func EqualFold(b []byte, word string) bool {
	if len(b) != len(word) {
		return false
	}
	for i := range b {
		ch := b[i]
		if ch >= 'a' && ch <= 'z' {
			ch -= 'a' - 'A'
		}
		if ch != word[i] {
			return false
		}
	}
	return true
}

// IndexFold returns the index of b in words, in any case, or -1. words must be in upper case.
func IndexFold(b []byte, words []string) int {
	for i, word := range words {
		if len(word) == len(b) && EqualFold(b, word) {
			return i
		}
	}
	return -1
}

// ParseInt parses a 64-bit integer as strictly as Redis: without plus signs, spaces, leading zeros
// and "-0".
func ParseInt(b []byte) (int64, bool) {
	if len(b) == 0 || len(b) > 20 {
		return 0, false
	}
	if len(b) == 1 && b[0] == '0' {
		return 0, true
	}
	i := 0
	if b[0] == '-' {
		i = 1
	}
	if i == len(b) || b[i] < '1' || b[i] > '9' {
		return 0, false
	}
	if len(b) > 18 {
		n, err := strconv.ParseInt(string(b), 10, 64)
		return n, err == nil
	}
	var n int64
	for _, ch := range b[i:] {
		if ch < '0' || ch > '9' {
			return 0, false
		}
		n = n*10 + int64(ch-'0')
	}
	if i == 1 {
		n = -n
	}
	return n, true
}

// beforeNUL returns b up to the first zero byte, as C would read it.
func beforeNUL(b []byte) []byte {
	b, _, _ = bytes.Cut(b, []byte{0})
	return b
}

// Clean returns text from a client in a form that is safe in an error reply: on one line, and
// without changes to other bytes, even if they are not UTF-8. As in Redis, it ends at the first
// zero byte.
func Clean(b []byte) string {
	return strings.NewReplacer("\r", " ", "\n", " ").Replace(string(beforeNUL(b)))
}

// Excerpt returns Clean of the first n bytes.
func Excerpt(b []byte, n int) string { return Clean(b[:min(n, len(b))]) }

// bit returns 1 for true and 0 for false.
func bit(is bool) int {
	if is {
		return 1
	}
	return 0
}
