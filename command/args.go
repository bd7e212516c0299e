package command

import (
	"bytes"
	"strconv"
	"strings"
)

// The methods in this file read the arguments of a command. If an argument is invalid, they reply the
// error. Only the first error of a command counts, so a handler reads all of its arguments and then
// looks at c.failed once:
//
//	start, end := c.intArg(2), c.intArg(3)
//	if c.failed {
//		return
//	}

// The errors that many commands share. Their texts are those of Redis.
const (
	errSyntax   = "ERR syntax error"
	errNotInt   = "ERR value is not an integer or out of range"
	errNotFloat = "ERR value is not a valid float"
	errOverflow = "ERR increment or decrement would overflow"
	errNoKey    = "ERR no such key"
	errTooLong  = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
	errOffset   = "ERR offset is out of range"
	errOOM      = "OOM command not allowed when used memory > 'maxmemory'."
)

// fail replies an error, unless the command has failed before. text starts with its code.
func (c *call) fail(text string) {
	if !c.failed {
		c.failed = true
		c.w.Error(text)
	}
}

// failInstead replies an error in place of everything that the command has replied from mark on.
func (c *call) failInstead(mark int, text string) {
	c.w.Truncate(mark)
	c.failed = false
	c.fail(text)
}

// ok replies OK, unless the command has failed.
func (c *call) ok() {
	if !c.failed {
		c.w.OK()
	}
}

func (c *call) arityError() {
	c.fail("ERR wrong number of arguments for '" + c.row.full + "' command")
}

// subcommandError replies the error for a subcommand with unexpected arguments.
func (c *call) subcommandError() {
	c.fail("ERR unknown subcommand or wrong number of arguments for '" + excerpt(c.args[1], 128) +
		"'. Try " + clean(bytes.ToUpper(c.args[0])) + " HELP.")
}

// upTo returns the handler of a subcommand that has at most n words.
func upTo(n int, run handler) handler {
	return func(c *call) {
		if len(c.args) > n {
			c.subcommandError()
			return
		}
		run(c)
	}
}

// intArg returns argument i as an integer.
func (c *call) intArg(i int) int64 { return c.intOr(i, errNotInt) }

// intOr returns argument i as an integer. wrong is the error if it is not one.
func (c *call) intOr(i int, wrong string) int64 {
	n, ok := parseInt(c.args[i])
	if !ok {
		c.fail(wrong)
	}
	return n
}

// intIn returns argument i, an integer from least to most. wrong is the error if it is not one.
func (c *call) intIn(i int, least, most int64, wrong string) int64 {
	n := c.intOr(i, wrong)
	if n < least || n > most {
		c.fail(wrong)
	}
	return n
}

// choice returns which of the words argument i is, from 0. wrong is the error if it is none of them.
func (c *call) choice(i int, wrong string, words ...string) int {
	n := indexFold(c.args[i], words)
	if n < 0 {
		c.fail(wrong)
	}
	return n
}

// options parses the options of a command, which are the arguments from i on. known has for each
// option its word, in upper case, and where to store its value: a *bool for an option without an
// argument, and an *int64 or a *[]byte for others. A func(int) gets the position of the argument. A
// *lifetime has no word of its own.
func (c *call) options(i int, known ...any) {
	for i < len(c.args) && !c.failed {
		n := c.option(i, known)
		if n == 0 {
			c.fail(errSyntax)
		}
		i += n
	}
}

// leadingOptions is options for a command whose options precede other arguments. It returns the
// position of the first argument that is not an option.
func (c *call) leadingOptions(i int, known ...any) int {
	for i < len(c.args) {
		n := c.option(i, known)
		if n == 0 {
			break
		}
		i += n
	}
	return i
}

// option parses the option at argument i and returns the number of its words, or 0 if it is invalid.
func (c *call) option(i int, known []any) int {
	for k := 0; k < len(known); k++ {
		word, ok := known[k].(string)
		if !ok {
			if n := known[k].(*lifetime).take(c, i); n > 0 {
				return n
			}
			continue
		}
		k++
		if c.is(i, word) {
			return c.optionValue(i+1, known[k])
		}
	}
	return 0
}

// optionValue stores the value of an option whose argument, if it has one, is at i. It returns the
// number of words of the option, or 0 if the argument is missing.
func (c *call) optionValue(i int, to any) int {
	if to, ok := to.(*bool); ok {
		*to = true
		return 1
	}
	if i == len(c.args) {
		return 0
	}
	switch to := to.(type) {
	case *int64:
		*to = c.intArg(i)
	case *[]byte:
		*to = c.args[i]
	case func(int):
		to(i)
	}
	return 2
}

// optionalArg returns argument i, or nil if it does not exist.
func (c *call) optionalArg(i int) []byte {
	if i < len(c.args) {
		return c.args[i]
	}
	return nil
}

// is reports whether argument i is word, in any case. word must be in upper case.
func (c *call) is(i int, word string) bool { return equalFold(c.args[i], word) }

// equalFold reports whether b is word, in any case. word must be in upper case and ASCII.
func equalFold(b []byte, word string) bool {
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

// indexFold returns the index of b in words, in any case, or -1. words must be in upper case.
func indexFold(b []byte, words []string) int {
	for i, word := range words {
		if len(word) == len(b) && equalFold(b, word) {
			return i
		}
	}
	return -1
}

// parseInt parses a 64-bit integer as strictly as Redis: without plus signs, spaces, leading zeros
// and "-0".
func parseInt(b []byte) (int64, bool) {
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

// clean returns text from a client in a form that is safe in an error reply: on one line, and
// without changes to other bytes, even if they are not UTF-8. As in Redis, it ends at the first
// zero byte.
func clean(b []byte) string {
	return strings.NewReplacer("\r", " ", "\n", " ").Replace(string(beforeNUL(b)))
}

// excerpt returns clean of the first n bytes.
func excerpt(b []byte, n int) string { return clean(b[:min(n, len(b))]) }

func upper(s string) string { return strings.ToUpper(s) }
