package datatype

import (
	"bytes"
	"iter"

	"github.com/rldb/rldb/collection"
)

// listRows returns the rows of the commands on lists.
func listRows() []Row { return append(listElementRows(), listMoveRows()...) }

// listElementRows returns the rows of the commands that read or change the elements of one list.
// lists_move.go has those that take elements from lists.
func listElementRows() []Row {
	const (
		constant = "O(1) for each element."
		position = "O(log N) with N elements in the list."
		scan     = "O(N) with N elements in the list."
	)
	return []Row{
		{Name: "lpush", Arity: -3, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: pushes(left, false),
			Since: "1.0.0", Complexity: constant, Syntax: "key element...",
			Summary: "Adds elements at the start of a list, one after another, and returns its new length."},
		{Name: "rpush", Arity: -3, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: pushes(right, false),
			Since: "1.0.0", Complexity: constant, Syntax: "key element...",
			Summary: "Adds elements at the end of a list, and returns its new length."},
		{Name: "lpushx", Arity: -3, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: pushes(left, true),
			Since: "2.2.0", Complexity: constant, Syntax: "key element...",
			Summary: "Adds elements at the start of a list, if the list exists."},
		{Name: "rpushx", Arity: -3, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW insert", Run: pushes(right, true),
			Since: "2.2.0", Complexity: constant, Syntax: "key element...",
			Summary: "Adds elements at the end of a list, if the list exists."},
		{Name: "llen", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdLLen,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the length of a list."},
		{Name: "lindex", Arity: 3, Flags: ReadOnly | Batchable, Access: "RO access", Run: cmdLIndex,
			Since: "1.0.0", Complexity: position, Syntax: "key index:integer",
			Summary: "Returns the element at an index. Negative indexes count from the end."},
		{Name: "lrange", Arity: 4, Flags: ReadOnly | Batchable, Access: "RO access", Run: cmdLRange,
			Since: "1.0.0", Complexity: "O(log N + M) with N elements in the list and M in the reply.",
			Syntax: "key start:integer stop:integer", Summary: "Returns the elements from one index to another."},
		{Name: "lset", Arity: 4, Flags: Write | DenyOOM | Batchable, Access: "RW update", Run: cmdLSet,
			Since: "1.0.0", Complexity: position, Syntax: "key index:integer element",
			Summary: "Replaces the element at an index."},
		{Name: "linsert", Arity: 5, Flags: Write | DenyOOM, Access: "RW insert", Run: cmdLInsert,
			Since: "2.2.0", Complexity: scan, Syntax: "key where(BEFORE|AFTER) pivot element",
			Summary: "Inserts an element before or after the first one that equals pivot. Returns the new length, " +
				"or -1 if there is no such element."},
		{Name: "lrem", Arity: 4, Flags: Write | BatchableLocally, Access: "RW delete", Run: cmdLRem,
			Since: "1.0.0", Complexity: scan, Syntax: "key count:integer element",
			Summary: "Removes the first count elements that equal element, the last ones if count is negative, or all " +
				"if it is 0."},
		{Name: "ltrim", Arity: 4, Flags: Write | BatchableLocally, Access: "RW delete", Run: cmdLTrim,
			Since: "1.0.0", Complexity: "O(N) with N removed elements.", Syntax: "key start:integer stop:integer",
			Summary: "Removes all elements that are not between two indexes."},
		{Name: "lpos", Arity: -3, Flags: ReadOnly, Access: "RO access", Run: cmdLPos,
			Since: "6.0.6", Complexity: scan,
			Syntax:  "key element [RANK=rank:integer] [COUNT=num-matches:integer] [MAXLEN=len:integer]",
			Summary: "Returns the indexes of elements that equal element."},
	}
}

// side is an end of a list.
type side int

const (
	left side = iota
	right
)

// sideArg parses argument i, LEFT or RIGHT.
func (c *Call) sideArg(i int) side { return side(c.Choice(i, ErrSyntax, "LEFT", "RIGHT")) }

// The names of keyspace events at each side.
var (
	pushEvents = [...]string{left: "lpush", right: "rpush"}
	popEvents  = [...]string{left: "lpop", right: "rpop"}
)

// position returns the position of the element at this side.
func (s side) position(l *collection.List) int64 {
	if s == left {
		return 0
	}
	return l.Len() - 1
}

// elements returns the elements of a list from this side on, with their positions.
func (s side) elements(l *collection.List) iter.Seq2[int64, []byte] {
	if s == left {
		return l.From(0)
	}
	return l.Back(l.Len() - 1)
}

// push adds elements to the list under the i-th key, one after another.
func (c *Call) push(i int, to side, elements ...[]byte) {
	l := c.list(i)
	for _, e := range elements {
		if to == left {
			l.Insert(0, e)
		} else {
			l.Insert(l.Len(), e)
		}
	}
	c.Notify('l', pushEvents[to], i)
	c.added(i)
}

// pushes returns the handler of LPUSH and its variants. With ifExists it adds nothing to an empty
// list.
func pushes(to side, ifExists bool) Handler {
	return func(c *Call) {
		l := c.list(0)
		if !ifExists || l.Len() > 0 {
			c.push(0, to, c.Args[2:]...)
		}
		c.W.Int(l.Len())
	}
}

func cmdLLen(c *Call) { c.W.Int(c.list(0).Len()) }

// indexArg returns argument i, an index in a list. ok is false if there is no such element.
func (c *Call) indexArg(i int, l *collection.List) (at int64, ok bool) {
	at = c.IntArg(i)
	if at < 0 {
		at += l.Len()
	}
	return at, !c.Failed && at >= 0 && at < l.Len()
}

func cmdLIndex(c *Call) {
	l := c.list(0)
	if l.Len() == 0 {
		c.W.Null() // Redis does not look at the index then
		return
	}
	at, ok := c.indexArg(2, l)
	switch {
	case ok:
		c.W.Bulk(l.At(at))
	case !c.Failed:
		c.W.Null()
	}
}

func cmdLSet(c *Call) {
	l := c.list(0)
	if l.Len() == 0 {
		c.Fail(ErrNoKey)
		return
	}
	at, ok := c.indexArg(2, l)
	if !ok {
		c.Fail("ERR index out of range")
		return
	}
	l.Replace(at, c.Args[3])
	c.Notify('l', "lset", 0)
	c.W.OK()
}

func cmdLRange(c *Call) {
	start, stop := c.IntArg(2), c.IntArg(3)
	if c.Failed {
		return
	}
	l := c.list(0)
	s := rankSpan(l.Len(), start, stop)
	c.W.Array(int(s.len()))
	if s.len() == 0 {
		return
	}
	for i, e := range l.From(s.from) {
		c.W.Bulk(e)
		if i == s.to-1 {
			return
		}
	}
}

func cmdLTrim(c *Call) {
	start, stop := c.IntArg(2), c.IntArg(3)
	if c.Failed {
		return
	}
	if l := c.list(0); l.Len() > 0 {
		s := rankSpan(l.Len(), start, stop)
		l.Delete(s.to, l.Len()-s.to)
		l.Delete(0, s.from)
		c.Notify('l', "ltrim", 0)
	}
	c.W.OK()
}

func cmdLInsert(c *Call) {
	after := int64(c.Choice(2, ErrSyntax, "BEFORE", "AFTER"))
	if c.Failed {
		return
	}
	l := c.list(0)
	if l.Len() == 0 {
		c.W.Int(0)
		return
	}
	at := int64(-1)
	for i, e := range l.From(0) {
		if bytes.Equal(e, c.Args[3]) {
			at = i + after
			break
		}
	}
	if at < 0 {
		c.W.Int(-1)
		return
	}
	l.Insert(at, c.Args[4])
	c.Notify('l', "linsert", 0)
	c.W.Int(l.Len())
}
