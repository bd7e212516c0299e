package datatype

import "github.com/rldb/rldb/collection"

func streamPendingRows() []Row {
	return []Row{
		{Name: "xack", Arity: -4, Flags: Write | Fast | Batchable, Access: "RW update", Run: cmdXAck,
			Since: "5.0.0", Complexity: "O(N) with N IDs.", Syntax: "key group id...",
			Summary: "Acknowledges entries that a consumer group has received, and returns how many were pending."},
		{Name: "xpending", Arity: -3, Flags: ReadOnly | BatchableLocally, Access: "RO access", Run: cmdXPending,
			Since: "5.0.0", Complexity: "O(N) with N returned entries.",
			Syntax:  "key group [IDLE=min-idle-time:integer start end count:integer [consumer]]",
			Summary: "Returns the pending entries of a consumer group, or a summary of them."},
		{Name: "xclaim", Arity: -6, Flags: Write | Fast | BatchableLocally, Access: "RW update", Run: cmdXClaim,
			Since: "5.0.0", Complexity: "O(N) with N IDs.",
			Syntax: "key group consumer min-idle-time:integer id... [IDLE=ms:integer] [TIME=unix-time-milliseconds:unix-time] " +
				"[RETRYCOUNT=count:integer] [FORCE] [JUSTID] [LASTID=last-id]",
			Summary: "Gives pending entries to another consumer, as if it had received them."},
		{Name: "xautoclaim", Arity: -6, Flags: Write | Fast | BatchableLocally, Access: "RW delete", Run: cmdXAutoClaim,
			Since: "6.2.0", Complexity: "O(N) with N pending entries that it looks at.",
			Syntax:  "key group consumer min-idle-time:integer start [COUNT=count:integer] [JUSTID]",
			Summary: "Gives the entries that have been pending for long to another consumer."},
	}
}

func noGroup(key, group []byte) string {
	return "NOGROUP No such key '" + Clean(key) + "' or consumer group '" + Clean(group) + "'"
}

// group returns the group that argument 2 names. If it does not exist, the handler ends.
func (c *Call) group() *collection.Group {
	g := c.stream(0).Group(c.Args[2])
	if g == nil {
		c.stop(noGroup(c.Args[1], c.Args[2]))
	}
	return g
}

// consumer returns the consumer with a name, which has asked for entries of the i-th key. If it does not
// exist, it is created.
func (c *Call) consumer(g *collection.Group, name []byte, i int) *collection.Consumer {
	consumer, added := g.See(name, c.Wall.UnixMilli())
	if added {
		c.Notify('t', "xgroup-createconsumer", i)
	}
	return consumer
}

func cmdXAck(c *Call) {
	g, n := c.stream(0).Group(c.Args[2]), int64(0)
	if g == nil {
		c.W.Int(0) // whatever the IDs are
		return
	}
	ids := c.appendStreamIDs(make([]collection.StreamID, 0, fewIDs), 3)
	if c.Failed {
		return
	}
	for _, id := range ids {
		if g.Acknowledge(id) {
			n++
		}
	}
	c.W.Int(n)
}

func cmdXPending(c *Call) {
	words := len(c.Args)
	if words == 3 {
		c.pendingSummary()
		return
	}
	if words < 6 || words > 9 {
		c.Fail(ErrSyntax)
		return
	}
	idle, at := int64(0), 3
	if c.Is(3, "IDLE") {
		idle, at = c.IntArg(4), 5
	}
	if words < at+3 {
		c.Fail(ErrSyntax)
		return
	}
	count := max(c.IntArg(at+2), 0)
	from, to := c.boundArg(at, false), c.boundArg(at+1, true)
	if c.Failed {
		return
	}
	g, now := c.group(), c.Wall.UnixMilli()
	var of *collection.Consumer
	if at+3 < words {
		of = g.Consumer(c.Args[at+3])
		if of == nil {
			c.W.Array(0)
			return
		}
	}
	mark, n := c.W.Len(), int64(0)
	for p := range g.Of(of, from) {
		if n == count || p.ID.Compare(to) > 0 {
			break
		}
		if idle != 0 && now-p.Time < idle {
			continue
		}
		n++
		c.W.Array(4)
		c.streamID(p.ID)
		c.W.Bulk(p.Consumer.Name)
		c.W.Int(max(now-p.Time, 0))
		c.W.Int(p.Count)
	}
	c.arrayFrom(mark, n)
}

// pendingSummary replies the number of pending entries of a group, the first and the last one, and how
// many each consumer has.
func (c *Call) pendingSummary() {
	g := c.group()
	c.W.Array(4)
	c.W.Int(g.Pending())
	first, last, ok := g.Ends()
	if !ok {
		c.W.Null()
		c.W.Null()
		c.W.NullArray()
		return
	}
	c.streamID(first)
	c.streamID(last)
	mark, n := c.W.Len(), int64(0)
	for _, consumer := range g.Consumers() {
		if consumer.Pending > 0 {
			n++
			c.W.Array(2)
			c.W.Bulk(consumer.Name)
			c.W.BulkInt(consumer.Pending)
		}
	}
	c.arrayFrom(mark, n)
}
