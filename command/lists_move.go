package command

import (
	"math"

	"github.com/rldb/rldb/record"
)

// listMoveRows returns the rows of the commands that take elements from lists. Those with a B before
// their name wait until a list has elements.
func listMoveRows() []row {
	const (
		constant  = "O(1)"
		each      = "O(N) with N removed elements."
		keys      = "O(N) with N keys."
		both      = "O(N+M) with N keys and M removed elements."
		waits     = write | blocking
		takes     = "RW access delete"
		moves     = takes + ";RW insert"
		ends      = " wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT)"
		several   = "numkeys:integer key... where(LEFT|RIGHT) [COUNT=count:integer]"
		timeout   = "timeout:double"
		fromTo    = "source:key destination:key"
		waitsThen = "Waits until one of several lists has elements, then removes and returns "
	)
	return []row{
		{name: "lpop", arity: -2, flags: write | fast | joins, access: takes, run: pops(left),
			since: "1.0.0", complexity: each, syntax: "key [count:integer]",
			summary: "Removes and returns the first elements of a list."},
		{name: "rpop", arity: -2, flags: write | fast | joins, access: takes, run: pops(right),
			since: "1.0.0", complexity: each, syntax: "key [count:integer]",
			summary: "Removes and returns the last elements of a list."},
		{name: "lmpop", arity: -4, flags: write | movable, keys: numKeysAt(1), access: takes, run: cmdLMPop,
			since: "7.0.0", complexity: both, syntax: several,
			summary: "Removes and returns elements of the first list that is not empty."},
		{name: "lmove", arity: 5, flags: write | denyoom, first: 1, last: 2, access: moves, run: cmdLMove,
			since: "6.2.0", complexity: constant, syntax: fromTo + ends,
			summary: "Moves an element from one end of a list to an end of another, and returns it."},
		{name: "rpoplpush", arity: 3, flags: write | denyoom, first: 1, last: 2, access: moves, run: cmdRPopLPush,
			since: "1.2.0", complexity: constant, syntax: fromTo,
			summary: "Moves the last element of a list to the start of another, and returns it."},

		{name: "blpop", arity: -3, flags: waits | noscript, first: 1, last: -2, access: takes, run: waitsToPop(left),
			since: "2.0.0", complexity: keys, syntax: "key... " + timeout, summary: waitsThen + "its first element."},
		{name: "brpop", arity: -3, flags: waits | noscript, first: 1, last: -2, access: takes, run: waitsToPop(right),
			since: "2.0.0", complexity: keys, syntax: "key... " + timeout, summary: waitsThen + "its last element."},
		{name: "blmpop", arity: -5, flags: waits | movable, keys: numKeysAt(2), access: takes, run: cmdBLMPop,
			since: "7.0.0", complexity: both, syntax: timeout + " " + several,
			summary: waitsThen + "some of its elements."},
		{name: "blmove", arity: 6, flags: waits | denyoom | noscript, first: 1, last: 2, access: moves, run: cmdBLMove,
			since: "6.2.0", complexity: constant, syntax: fromTo + ends + " " + timeout,
			summary: "Waits until a list has elements, then does what LMOVE does."},
		{name: "brpoplpush", arity: 4, flags: waits | denyoom | noscript, first: 1, last: 2, access: moves,
			run:   cmdBRPopLPush,
			since: "2.2.0", complexity: constant, syntax: fromTo + " " + timeout,
			summary: "Waits until a list has elements, then does what RPOPLPUSH does."},
	}
}

// pop removes an element of the list under the i-th key, which must not be empty, and replies it.
func (c *call) pop(i int, from side) {
	l := c.list(i)
	l.Pop(from.position(l), c.w.Bulk)
	c.notify('l', popEvents[from], i)
}

// popMany removes up to n elements of the list under the i-th key, and replies an array of them.
func (c *call) popMany(i int, from side, n int64) {
	l := c.list(i)
	n = min(n, l.Len())
	c.w.Array(int(n))
	if n == 0 {
		return
	}
	more := n
	for _, e := range from.elements(l) {
		c.w.Bulk(e)
		more--
		if more == 0 {
			break
		}
	}
	if from == left {
		l.Delete(0, n)
	} else {
		l.Delete(l.Len()-n, n)
	}
	c.notify('l', popEvents[from], i)
}

// pops returns the handler of LPOP and RPOP.
func pops(from side) handler {
	return func(c *call) {
		if len(c.args) > 3 {
			c.arityError()
			return
		}
		many, n := len(c.args) == 3, int64(1)
		if many {
			n = c.intIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive")
		}
		if c.failed {
			return
		}
		switch empty := c.list(0).Len() == 0; {
		case empty && many:
			c.w.NullArray()
		case empty:
			c.w.Null()
		case many:
			c.popMany(0, from, n)
		default:
			c.pop(0, from)
		}
	}
}

// waitsToPop returns the handler of BLPOP and BRPOP.
func waitsToPop(from side) handler {
	return func(c *call) {
		timeout := c.secondsArg(len(c.args) - 1)
		if c.failed {
			return
		}
		for i := range c.awaited() {
			if c.list(i).Len() > 0 {
				c.w.Array(2)
				c.w.Bulk(c.args[1+i])
				c.pop(i, from)
				return
			}
		}
		c.wait(waitFor{kind: record.List, timeout: timeout})
	}
}

func cmdLMPop(c *call) {
	if !c.popFirst(1) && !c.failed {
		c.w.NullArray()
	}
}

func cmdBLMPop(c *call) {
	timeout := c.secondsArg(1)
	if !c.popFirst(2) && !c.failed {
		c.wait(waitFor{kind: record.List, timeout: timeout})
	}
}

// popFirst removes elements of the first list that is not empty, and replies its key and the
// elements. Argument i is the number of keys. It returns false if all lists are empty.
func (c *call) popFirst(i int) bool {
	n := c.intIn(i, 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if !c.failed && n >= int64(len(c.args)-i-1) {
		c.fail(errSyntax)
	}
	if c.failed {
		return false
	}
	keys := c.args[i+1:]
	i += int(n) + 1
	from, count := c.sideArg(i), int64(0)
	c.options(i+1, "COUNT", func(i int) {
		if count > 0 {
			c.fail(errSyntax)
		}
		count = c.intIn(i, 1, math.MaxInt64, "ERR count should be greater than 0")
	})
	if c.failed {
		return false
	}
	for k := range c.awaited() {
		if c.list(k).Len() > 0 {
			c.w.Array(2)
			c.w.Bulk(keys[k])
			c.popMany(k, from, max(count, 1))
			return true
		}
	}
	return false
}

func cmdLMove(c *call) {
	from, to := c.sideArg(3), c.sideArg(4)
	if !c.failed && !c.moveElement(from, to) {
		c.w.Null()
	}
}

func cmdRPopLPush(c *call) {
	if !c.moveElement(right, left) {
		c.w.Null()
	}
}

func cmdBLMove(c *call) { c.waitToMove(c.sideArg(3), c.sideArg(4), 5) }

func cmdBRPopLPush(c *call) { c.waitToMove(right, left, 3) }

// waitToMove executes BLMOVE and BRPOPLPUSH. Argument i is the timeout.
func (c *call) waitToMove(from, to side, i int) {
	timeout := c.secondsArg(i)
	switch {
	case c.failed, c.moveElement(from, to):
	case c.inExec:
		c.w.Null()
	default:
		c.wait(waitFor{kind: record.List, timeout: timeout, first: 1})
	}
}

// moveElement moves an element from the list under the first key to the one under the second key,
// and replies it. It returns false if the first list is empty.
func (c *call) moveElement(from, to side) bool {
	l := c.list(0)
	if l.Len() == 0 {
		return false
	}
	c.list(1) // or WRONGTYPE, before anything changes
	at := from.position(l)
	element := l.At(at)
	c.w.Bulk(element)
	l.Delete(at, 1)
	c.push(1, to, element)
	c.notify('l', popEvents[from], 0)
	return true
}
