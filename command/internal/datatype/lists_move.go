package datatype

import (
	"math"

	"github.com/rldb/rldb/record"
)

// listMoveRows returns the rows of the commands that take elements from lists. Those with a B before
// their name wait until a list has elements.
func listMoveRows() []Row {
	const (
		constant  = "O(1)"
		each      = "O(N) with N removed elements."
		keys      = "O(N) with N keys."
		both      = "O(N+M) with N keys and M removed elements."
		waits     = Write | Blocking
		takes     = "RW access delete"
		moves     = takes + ";RW insert"
		ends      = " wherefrom(LEFT|RIGHT) whereto(LEFT|RIGHT)"
		several   = "numkeys:integer key... where(LEFT|RIGHT) [COUNT=count:integer]"
		timeout   = "timeout:double"
		fromTo    = "source:key destination:key"
		waitsThen = "Waits until one of several lists has elements, then removes and returns "
	)
	return []Row{
		{Name: "lpop", Arity: -2, Flags: Write | Fast | Batchable, Access: takes, Run: pops(left),
			Since: "1.0.0", Complexity: each, Syntax: "key [count:integer]",
			Summary: "Removes and returns the first elements of a list."},
		{Name: "rpop", Arity: -2, Flags: Write | Fast | Batchable, Access: takes, Run: pops(right),
			Since: "1.0.0", Complexity: each, Syntax: "key [count:integer]",
			Summary: "Removes and returns the last elements of a list."},
		{Name: "lmpop", Arity: -4, Flags: Write | Movable, Keys: NumKeysAt(1), Access: takes, Run: cmdLMPop,
			Since: "7.0.0", Complexity: both, Syntax: several,
			Summary: "Removes and returns elements of the first list that is not empty."},
		{Name: "lmove", Arity: 5, Flags: Write | DenyOOM, First: 1, Last: 2, Access: moves, Run: cmdLMove,
			Since: "6.2.0", Complexity: constant, Syntax: fromTo + ends,
			Summary: "Moves an element from one end of a list to an end of another, and returns it."},
		{Name: "rpoplpush", Arity: 3, Flags: Write | DenyOOM, First: 1, Last: 2, Access: moves, Run: cmdRPopLPush,
			Since: "1.2.0", Complexity: constant, Syntax: fromTo,
			Summary: "Moves the last element of a list to the start of another, and returns it."},

		{Name: "blpop", Arity: -3, Flags: waits | NoScript, First: 1, Last: -2, Access: takes, Run: waitsToPop(left),
			Since: "2.0.0", Complexity: keys, Syntax: "key... " + timeout, Summary: waitsThen + "its first element."},
		{Name: "brpop", Arity: -3, Flags: waits | NoScript, First: 1, Last: -2, Access: takes, Run: waitsToPop(right),
			Since: "2.0.0", Complexity: keys, Syntax: "key... " + timeout, Summary: waitsThen + "its last element."},
		{Name: "blmpop", Arity: -5, Flags: waits | Movable, Keys: NumKeysAt(2), Access: takes, Run: cmdBLMPop,
			Since: "7.0.0", Complexity: both, Syntax: timeout + " " + several,
			Summary: waitsThen + "some of its elements."},
		{Name: "blmove", Arity: 6, Flags: waits | DenyOOM | NoScript, First: 1, Last: 2, Access: moves, Run: cmdBLMove,
			Since: "6.2.0", Complexity: constant, Syntax: fromTo + ends + " " + timeout,
			Summary: "Waits until a list has elements, then does what LMOVE does."},
		{Name: "brpoplpush", Arity: 4, Flags: waits | DenyOOM | NoScript, First: 1, Last: 2, Access: moves,
			Run:   cmdBRPopLPush,
			Since: "2.2.0", Complexity: constant, Syntax: fromTo + " " + timeout,
			Summary: "Waits until a list has elements, then does what RPOPLPUSH does."},
	}
}

// pop removes an element of the list under the i-th key, which must not be empty, and replies it.
func (c *Call) pop(i int, from side) {
	l := c.list(i)
	l.Pop(from.position(l), c.W.Bulk)
	c.Notify('l', popEvents[from], i)
}

// popMany removes up to n elements of the list under the i-th key, and replies an array of them.
func (c *Call) popMany(i int, from side, n int64) {
	l := c.list(i)
	n = min(n, l.Len())
	c.W.Array(int(n))
	if n == 0 {
		return
	}
	more := n
	for _, e := range from.elements(l) {
		c.W.Bulk(e)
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
	c.Notify('l', popEvents[from], i)
}

// pops returns the handler of LPOP and RPOP.
func pops(from side) Handler {
	return func(c *Call) {
		if len(c.Args) > 3 {
			c.arityError()
			return
		}
		many, n := len(c.Args) == 3, int64(1)
		if many {
			n = c.IntIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive")
		}
		if c.Failed {
			return
		}
		switch empty := c.list(0).Len() == 0; {
		case empty && many:
			c.W.NullArray()
		case empty:
			c.W.Null()
		case many:
			c.popMany(0, from, n)
		default:
			c.pop(0, from)
		}
	}
}

// waitsToPop returns the handler of BLPOP and BRPOP.
func waitsToPop(from side) Handler {
	return func(c *Call) {
		timeout := c.secondsArg(len(c.Args) - 1)
		if c.Failed {
			return
		}
		for i := range c.awaited() {
			if c.list(i).Len() > 0 {
				c.W.Array(2)
				c.W.Bulk(c.Args[1+i])
				c.pop(i, from)
				return
			}
		}
		c.wait(WaitFor{Kind: record.List, Timeout: timeout})
	}
}

func cmdLMPop(c *Call) {
	if !c.popFirst(1) && !c.Failed {
		c.W.NullArray()
	}
}

func cmdBLMPop(c *Call) {
	timeout := c.secondsArg(1)
	if !c.popFirst(2) && !c.Failed {
		c.wait(WaitFor{Kind: record.List, Timeout: timeout})
	}
}

// popFirst removes elements of the first list that is not empty, and replies its key and the
// elements. Argument i is the number of keys. It returns false if all lists are empty.
func (c *Call) popFirst(i int) bool {
	n := c.IntIn(i, 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if !c.Failed && n >= int64(len(c.Args)-i-1) {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return false
	}
	keys := c.Args[i+1:]
	i += int(n) + 1
	from, count := c.sideArg(i), int64(0)
	c.Options(i+1, "COUNT", func(i int) {
		if count > 0 {
			c.Fail(ErrSyntax)
		}
		count = c.IntIn(i, 1, math.MaxInt64, "ERR count should be greater than 0")
	})
	if c.Failed {
		return false
	}
	for k := range c.awaited() {
		if c.list(k).Len() > 0 {
			c.W.Array(2)
			c.W.Bulk(keys[k])
			c.popMany(k, from, max(count, 1))
			return true
		}
	}
	return false
}

func cmdLMove(c *Call) {
	from, to := c.sideArg(3), c.sideArg(4)
	if !c.Failed && !c.moveElement(from, to) {
		c.W.Null()
	}
}

func cmdRPopLPush(c *Call) {
	if !c.moveElement(right, left) {
		c.W.Null()
	}
}

func cmdBLMove(c *Call) { c.waitToMove(c.sideArg(3), c.sideArg(4), 5) }

func cmdBRPopLPush(c *Call) { c.waitToMove(right, left, 3) }

// waitToMove executes BLMOVE and BRPOPLPUSH. Argument i is the timeout.
func (c *Call) waitToMove(from, to side, i int) {
	timeout := c.secondsArg(i)
	switch {
	case c.Failed, c.moveElement(from, to):
	case c.InExec:
		c.W.Null()
	default:
		c.wait(WaitFor{Kind: record.List, Timeout: timeout, First: 1})
	}
}

// moveElement moves an element from the list under the first key to the one under the second key,
// and replies it. It returns false if the first list is empty.
func (c *Call) moveElement(from, to side) bool {
	l := c.list(0)
	if l.Len() == 0 {
		return false
	}
	c.list(1) // or WRONGTYPE, before anything changes
	at := from.position(l)
	element := l.At(at)
	c.W.Bulk(element)
	l.Delete(at, 1)
	c.push(1, to, element)
	c.Notify('l', popEvents[from], 0)
	return true
}
