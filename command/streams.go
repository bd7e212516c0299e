package command

import (
	"iter"
	"slices"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// streamRows returns the rows of the commands on streams. Most topics have a file streams_*.go.
func streamRows() []row {
	return slices.Concat(streamEntryRows(), streamReadRows(), streamPendingRows(), []row{streamGroupRow(), streamInfoRow()})
}

func streamEntryRows() []row {
	const trim = "[strategy(MAXLEN|MINID) [operator] threshold [LIMIT=count:integer]]"
	return []row{
		{name: "xadd", arity: -5, flags: write | denyoom | fast | joins, access: "RW update", run: cmdXAdd,
			since: "5.0.0", complexity: "O(1), or O(N) if it deletes N entries.",
			syntax:  "key [NOMKSTREAM] " + trim + " id data{field value}...",
			summary: "Adds an entry to a stream and returns its ID."},
		{name: "xlen", arity: 2, flags: readonly | fast | joins, access: "RO", run: cmdXLen,
			since: "5.0.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the number of entries of a stream."},
		{name: "xrange", arity: -4, flags: readonly | joins, access: "RO access", run: cmdXRange,
			since: "5.0.0", complexity: "O(N) with N returned entries.", syntax: "key start end [COUNT=count:integer]",
			summary: "Returns the entries with IDs between two."},
		{name: "xrevrange", arity: -4, flags: readonly | joins, access: "RO access", run: cmdXRevRange,
			since: "5.0.0", complexity: "O(N) with N returned entries.", syntax: "key end start [COUNT=count:integer]",
			summary: "Returns the entries with IDs between two, the last one first."},
		{name: "xdel", arity: -3, flags: write | fast | joins, access: "RW delete", run: cmdXDel,
			since: "5.0.0", complexity: "O(N) with N IDs.", syntax: "key id...",
			summary: "Deletes entries of a stream, and returns how many existed."},
		{name: "xtrim", arity: -4, flags: write, access: "RW delete", run: cmdXTrim,
			since: "5.0.0", complexity: "O(N) with N deleted entries.", syntax: "key " + trim[1:len(trim)-1],
			summary: "Deletes the first entries of a stream, and returns how many."},
		{name: "xsetid", arity: -3, flags: write | denyoom | fast, access: "RW update", run: cmdXSetID,
			since: "5.0.0", complexity: "O(1)",
			syntax:  "key last-id [ENTRIESADDED=entries-added:integer] [MAXDELETEDID=max-deleted-id]",
			summary: "Sets what a stream remembers of its past, such as the last ID."},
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
func (c *call) stream(i int) *collection.Stream {
	return open(c, i, record.Stream, collection.OpenStream)
}

func cmdXAdd(c *call) {
	var trim trimming
	at, create := 2, true
	for n := 1; n > 0 && at < len(c.args) && !c.failed; at += n {
		n = trim.option(c, at)
		if n == 0 && c.is(at, "NOMKSTREAM") {
			n, create = 1, false
		}
	}
	var wanted newID
	if at < len(c.args) && !c.failed {
		wanted = c.newIDArg(at)
	}
	trim.check(c)
	if fields := len(c.args) - at - 1; fields < 2 || fields%2 != 0 {
		c.arityError()
	}
	if !wanted.anyMs && !wanted.anySeq && wanted.id == (collection.StreamID{}) {
		c.fail("ERR The ID specified in XADD must be greater than 0-0")
	}
	if c.failed {
		return
	}
	if !create && !c.exists(0) {
		c.separate() // a command before may have created it
		c.w.Null()
		return
	}
	s := c.stream(0)
	id, ok := wanted.after(s.Last, uint64(c.wall.UnixMilli()))
	switch {
	case s.Last == collection.MaxStreamID:
		c.fail("ERR The stream has exhausted the last possible ID, unable to add more items")
	case !ok:
		c.fail("ERR The ID specified in XADD is equal or smaller than the target stream top item")
	default:
		s.Add(id, c.args[at+1:])
		c.notify('t', "xadd", 0)
		c.trimStream(s, &trim)
		c.added(0)
		c.streamID(id)
	}
}

// streamID replies an ID.
func (c *call) streamID(id collection.StreamID) {
	var text [41]byte
	c.w.Bulk(id.Append(text[:0]))
}

// entry replies an entry: its ID, and its fields with their values.
func (c *call) entry(id collection.StreamID, fields [][]byte) {
	c.w.Array(2)
	c.streamID(id)
	c.w.Array(len(fields))
	for _, f := range fields {
		c.w.Bulk(f)
	}
}

// entries replies an array of entries. If count is not 0, they are at most that many.
func (c *call) entries(all entries, count int64) {
	mark, n := c.w.Len(), int64(0)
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
func (c *call) arrayFrom(mark int, n int64) {
	body := c.w.Len()
	c.w.Array(int(n))
	c.w.Hoist(mark, body)
}

func cmdXLen(c *call) { c.w.Int(c.stream(0).Len()) }

func cmdXRange(c *call) { c.xrange(2, 3, (*collection.Stream).Range) }

func cmdXRevRange(c *call) { c.xrange(3, 2, (*collection.Stream).Back) }

// xrange executes XRANGE or XREVRANGE. The lower bound is argument first, the upper one last.
func (c *call) xrange(first, last int,
	between func(s *collection.Stream, from, to collection.StreamID) entries) {
	count, none := int64(0), false
	from, to := c.boundArg(first, false), c.boundArg(last, true)
	c.options(4, "COUNT", func(i int) {
		count = max(c.intArg(i), 0)
		none = count == 0
	})
	switch {
	case c.failed:
	case !c.exists(0):
		c.w.Array(0)
	default:
		if s := c.stream(0); !none {
			c.entries(between(s, from, to), count)
			return
		}
		c.w.NullArray()
	}
}

func cmdXDel(c *call) {
	s, deleted := c.stream(0), int64(0)
	if !c.exists(0) && !s.Changed() {
		c.w.Int(0) // whatever the IDs are
		return
	}
	ids := c.streamIDs(2)
	if c.failed {
		return
	}
	for _, id := range ids {
		if s.Delete(id) {
			deleted++
		}
	}
	if deleted > 0 {
		c.notify('t', "xdel", 0)
	}
	c.w.Int(deleted)
}

func cmdXSetID(c *call) {
	last, added, deleted := c.streamIDArg(2), int64(-1), collection.StreamID{}
	c.options(3, "ENTRIESADDED", func(i int) {
		added = c.intArg(i)
		if added < 0 {
			c.fail("ERR entries_added must be positive")
		}
	}, "MAXDELETEDID", func(i int) {
		deleted = c.streamIDArg(i)
		if last.Compare(deleted) < 0 {
			c.fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
		}
	})
	if !c.failed && !c.exists(0) {
		c.fail(errNoKey)
	}
	if c.failed {
		return
	}
	s := c.stream(0)
	past := s.StreamPast
	top, _, _ := firstOf(s.Back(collection.StreamID{}, collection.MaxStreamID))
	switch {
	case last.Compare(top) < 0:
		c.fail("ERR The ID specified in XSETID is smaller than the target stream top item")
		return
	case added >= 0 && added < s.Len():
		c.fail("ERR The entries_added specified in XSETID is smaller than the target stream length")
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
	c.notify('t', "xsetid", 0)
	c.w.OK()
}
