package datatype

import (
	"math"

	"github.com/rldb/rldb/collection"
)

// trimming is the options of XTRIM, which XADD has too: MAXLEN or MINID, and LIMIT.
type trimming struct {
	rule    collection.Trimming
	set     bool // MAXLEN or MINID was given
	limited bool // LIMIT was given
}

// roughLimit returns how many entries a command deletes with ~ if it has no LIMIT: 100 blocks.
func (c *Call) roughLimit() int64 {
	most := c.settings().BlockEntries
	if most == 0 {
		return 10_000
	}
	return 100 * int64(min(most, 10_000))
}

// option parses the option at argument i and returns the number of its words, or 0 if there is none.
func (t *trimming) option(c *Call, i int) int {
	more := len(c.Args) - i - 1
	switch {
	case more == 0:
	case c.Is(i, "MAXLEN"), c.Is(i, "MINID"):
		return 1 + t.strategy(c, i)
	case c.Is(i, "LIMIT"):
		t.limited, t.rule.Limit = true, c.IntArg(i+1)
		if t.rule.Limit < 0 {
			c.Fail("ERR The LIMIT argument must be >= 0.")
		}
		return 2
	}
	return 0
}

// strategy parses MAXLEN or MINID at argument i and returns the number of words after it.
func (t *trimming) strategy(c *Call, i int) int {
	if t.set {
		c.Fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
	}
	n := 1
	t.set, t.rule.Rough, t.rule.MaxLen = true, false, math.MaxInt64
	if operator := string(c.Args[i+1]); i+2 < len(c.Args) && (operator == "~" || operator == "=") {
		n, t.rule.Rough = 2, operator == "~"
	}
	if c.Is(i, "MINID") {
		t.rule.MinID = c.streamIDArg(i + n)
	} else {
		t.rule.MaxLen = c.IntArg(i + n)
		if t.rule.MaxLen < 0 {
			c.Fail("ERR The MAXLEN argument must be >= 0.")
		}
	}
	return n
}

// check checks that the options fit together.
func (t *trimming) check(c *Call) {
	switch {
	case !t.set && t.rule.Limit > 0:
		c.Fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	case !t.set && c.Row.Name == "xtrim":
		c.Fail("ERR syntax error, XTRIM must be called with a trimming strategy")
	case t.limited && !t.rule.Rough:
		c.Fail("ERR syntax error, LIMIT cannot be used without the special ~ option")
	case !t.limited:
		t.rule.Limit = 0
		if t.rule.Rough {
			t.rule.Limit = c.roughLimit()
		}
	}
}

// trimStream trims the stream under the first key, and returns the number of deleted entries.
func (c *Call) trimStream(s *collection.Stream, t *trimming) (deleted int64) {
	if t.set {
		deleted = s.Trim(t.rule)
	}
	if deleted > 0 {
		c.Notify('t', "xtrim", 0)
	}
	return deleted
}

func cmdXTrim(c *Call) {
	var t trimming
	for i := 2; i < len(c.Args) && !c.Failed; {
		n := t.option(c, i)
		if n == 0 {
			c.Fail(ErrSyntax)
		}
		i += n
	}
	t.check(c)
	if !c.Failed {
		c.W.Int(c.trimStream(c.stream(0), &t))
	}
}
