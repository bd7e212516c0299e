package datatype

import (
	"iter"
	"slices"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// streamRows returns the rows of the commands on streams. Most topics have a file streams_*.go.
func streamRows() []Row {
	return slices.Concat(streamEntryRows(), streamReadRows(), streamPendingRows(), []Row{streamGroupRow(), streamInfoRow()})
}

func streamEntryRows() []Row {
	const trim = "[strategy(MAXLEN|MINID) [operator] threshold [LIMIT=count:integer]]"
	return []Row{
		{Name: "xadd", Arity: -5, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW update", Run: cmdXAdd,
			Since: "5.0.0", Complexity: "O(1), or O(N) if it deletes N entries.",
			Syntax:  "key [NOMKSTREAM] " + trim + " id data{field value}...",
			Summary: "Adds an entry to a stream and returns its ID."},
		{Name: "xlen", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdXLen,
			Since: "5.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the number of entries of a stream."},
		{Name: "xrange", Arity: -4, Flags: ReadOnly | Batchable, Access: "RO access", Run: cmdXRange,
			Since: "5.0.0", Complexity: "O(N) with N returned entries.", Syntax: "key start end [COUNT=count:integer]",
			Summary: "Returns the entries with IDs between two."},
		{Name: "xrevrange", Arity: -4, Flags: ReadOnly | Batchable, Access: "RO access", Run: cmdXRevRange,
			Since: "5.0.0", Complexity: "O(N) with N returned entries.", Syntax: "key end start [COUNT=count:integer]",
			Summary: "Returns the entries with IDs between two, the last one first."},
		{Name: "xdel", Arity: -3, Flags: Write | Fast | Batchable, Access: "RW delete", Run: cmdXDel,
			Since: "5.0.0", Complexity: "O(N) with N IDs.", Syntax: "key id...",
			Summary: "Deletes entries of a stream, and returns how many existed."},
		{Name: "xtrim", Arity: -4, Flags: Write, Access: "RW delete", Run: cmdXTrim,
			Since: "5.0.0", Complexity: "O(N) with N deleted entries.", Syntax: "key " + trim[1:len(trim)-1],
			Summary: "Deletes the first entries of a stream, and returns how many."},
		{Name: "xsetid", Arity: -3, Flags: Write | DenyOOM | Fast, Access: "RW update", Run: cmdXSetID,
			Since: "5.0.0", Complexity: "O(1)",
			Syntax:  "key last-id [ENTRIESADDED=entries-added:integer] [MAXDELETEDID=max-deleted-id]",
			Summary: "Sets what a stream remembers of its past, such as the last ID."},
	}
}

// entries are some entries of a stream: IDs, each with its fields and their values in turn.
type entries = iter.Seq2[collection.StreamID, [][]byte]

// firstOf returns the first of some entries.
func firstOf(all entries) (id collection.StreamID, fields [][]byte, ok bool) {
	all(func(firstID collection.StreamID, firstFields [][]byte) bool {
		id, fields, ok = firstID, firstFields, true
		return false
	})
	return id, fields, ok
}

// stream returns the stream under the command's i-th key.
func (c *Call) stream(i int) *collection.Stream {
	return open(c, i, record.Stream, c.Txn.Collections().Stream)
}

func cmdXAdd(c *Call) {
	var trim trimming
	at, create := 2, true
	for n := 1; n > 0 && at < len(c.Args) && !c.Failed; at += n {
		n = trim.option(c, at)
		if n == 0 && c.Is(at, "NOMKSTREAM") {
			n, create = 1, false
		}
	}
	var wanted newID
	if at < len(c.Args) && !c.Failed {
		wanted = c.newIDArg(at)
	}
	trim.check(c)
	if fields := len(c.Args) - at - 1; fields < 2 || fields%2 != 0 {
		c.arityError()
	}
	if !wanted.anyMs && !wanted.anySeq && wanted.id == (collection.StreamID{}) {
		c.Fail("ERR The ID specified in XADD must be greater than 0-0")
	}
	if c.Failed {
		return
	}
	if !create && !c.Exists(0) {
		c.separate() // a command before may have created it
		c.W.Null()
		return
	}
	s := c.stream(0)
	id, ok := wanted.after(s.Last, uint64(c.Wall.UnixMilli()))
	switch {
	case s.Last == collection.MaxStreamID:
		c.Fail("ERR The stream has exhausted the last possible ID, unable to add more items")
	case !ok:
		c.Fail("ERR The ID specified in XADD is equal or smaller than the target stream top item")
	default:
		s.Add(id, c.Args[at+1:])
		c.Notify('t', "xadd", 0)
		c.trimStream(s, &trim)
		c.added(0)
		c.streamID(id)
	}
}

// streamID replies an ID.
func (c *Call) streamID(id collection.StreamID) {
	var text [41]byte
	c.W.Bulk(id.Append(text[:0]))
}

// entry replies an entry: its ID, and its fields with their values.
func (c *Call) entry(id collection.StreamID, fields [][]byte) {
	c.W.Array(2)
	c.streamID(id)
	c.W.Array(len(fields))
	for _, f := range fields {
		c.W.Bulk(f)
	}
}

// entries replies an array of entries. If count is not 0, they are at most that many.
func (c *Call) entries(all entries, count int64) {
	mark, n := c.W.Len(), int64(0)
	for id, fields := range all {
		c.entry(id, fields)
		n++
		if n == count {
			break
		}
	}
	c.arrayFrom(mark, n)
}

// arrayFrom makes an array of the n values that were replied from mark on.
func (c *Call) arrayFrom(mark int, n int64) {
	body := c.W.Len()
	c.W.Array(int(n))
	c.W.Hoist(mark, body)
}

func cmdXLen(c *Call) { c.W.Int(c.stream(0).Len()) }

func cmdXRange(c *Call) { c.xrange(2, 3, (*collection.Stream).Range) }

func cmdXRevRange(c *Call) { c.xrange(3, 2, (*collection.Stream).Back) }

// xrange executes XRANGE or XREVRANGE. The lower bound is argument first, the upper one last.
func (c *Call) xrange(first, last int,
	between func(s *collection.Stream, from, to collection.StreamID) entries) {
	count, none := int64(0), false
	from, to := c.boundArg(first, false), c.boundArg(last, true)
	c.Options(4, "COUNT", func(i int) {
		count = max(c.IntArg(i), 0)
		none = count == 0
	})
	switch {
	case c.Failed:
	case !c.Exists(0):
		c.W.Array(0)
	default:
		if s := c.stream(0); !none {
			c.entries(between(s, from, to), count)
			return
		}
		c.W.NullArray()
	}
}

func cmdXDel(c *Call) {
	s, deleted := c.stream(0), int64(0)
	if !c.Exists(0) && !s.Changed() {
		c.W.Int(0) // whatever the IDs are
		return
	}
	ids := c.appendStreamIDs(make([]collection.StreamID, 0, fewIDs), 2)
	if c.Failed {
		return
	}
	for _, id := range ids {
		if s.Delete(id) {
			deleted++
		}
	}
	if deleted > 0 {
		c.Notify('t', "xdel", 0)
	}
	c.W.Int(deleted)
}

func cmdXSetID(c *Call) {
	last, added, deleted := c.streamIDArg(2), int64(-1), collection.StreamID{}
	c.Options(3, "ENTRIESADDED", func(i int) {
		added = c.IntArg(i)
		if added < 0 {
			c.Fail("ERR entries_added must be positive")
		}
	}, "MAXDELETEDID", func(i int) {
		deleted = c.streamIDArg(i)
		if last.Compare(deleted) < 0 {
			c.Fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
		}
	})
	if !c.Failed && !c.Exists(0) {
		c.Fail(ErrNoKey)
	}
	if c.Failed {
		return
	}
	s := c.stream(0)
	past := s.StreamPast
	top, _, _ := firstOf(s.Back(collection.StreamID{}, collection.MaxStreamID))
	switch {
	case last.Compare(top) < 0:
		c.Fail("ERR The ID specified in XSETID is smaller than the target stream top item")
		return
	case added >= 0 && added < s.Len():
		c.Fail("ERR The entries_added specified in XSETID is smaller than the target stream length")
		return
	}
	past.Last = last
	if added >= 0 {
		past.Added = added
	}
	if deleted != (collection.StreamID{}) {
		past.MaxDeleted = deleted
	}
	s.SetPast(past)
	c.Notify('t', "xsetid", 0)
	c.W.OK()
}
