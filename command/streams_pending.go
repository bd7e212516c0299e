package command

import "github.com/rldb/rldb/collection"

func streamPendingRows() []row {
	return []row{
		{name: "xack", arity: -4, flags: write | fast | joins, access: "RW update", run: cmdXAck,
			since: "5.0.0", complexity: "O(N) with N IDs.", syntax: "key group id...",
			summary: "Acknowledges entries that a consumer group has received, and returns how many were pending."},
		{name: "xpending", arity: -3, flags: readonly, access: "RO access", run: cmdXPending,
			since: "5.0.0", complexity: "O(N) with N returned entries.",
			syntax:  "key group [IDLE=min-idle-time:integer start end count:integer [consumer]]",
			summary: "Returns the pending entries of a consumer group, or a summary of them."},
		{name: "xclaim", arity: -6, flags: write | fast, access: "RW update", run: cmdXClaim,
			since: "5.0.0", complexity: "O(N) with N IDs.",
			syntax: "key group consumer min-idle-time:integer id... [IDLE=ms:integer] [TIME=unix-time-milliseconds:unix-time] " +
				"[RETRYCOUNT=count:integer] [FORCE] [JUSTID] [LASTID=last-id]",
			summary: "Gives pending entries to another consumer, as if it had received them."},
		{name: "xautoclaim", arity: -6, flags: write | fast, access: "RW delete", run: cmdXAutoClaim,
			since: "6.2.0", complexity: "O(N) with N pending entries that it looks at.",
			syntax:  "key group consumer min-idle-time:integer start [COUNT=count:integer] [JUSTID]",
			summary: "Gives the entries that have been pending for long to another consumer."},
	}
}

func noGroup(key, group []byte) string {
	return "NOGROUP No such key '" + clean(key) + "' or consumer group '" + clean(group) + "'"
}

// group returns the group that argument 2 names. If it does not exist, the handler ends.
func (c *call) group() *collection.Group {
	g := c.stream(0).Group(c.args[2])
	if g == nil {
		c.stop(noGroup(c.args[1], c.args[2]))
	}
	return g
}

// consumer returns the consumer with a name, which has asked for entries of the i-th key. If it does not
// exist, it is created.
func (c *call) consumer(g *collection.Group, name []byte, i int) *collection.Consumer {
	consumer, added := g.See(name, c.wall.UnixMilli())
	if added {
		c.notify('t', "xgroup-createconsumer", i)
	}
	return consumer
}

func cmdXAck(c *call) {
	g, n := c.stream(0).Group(c.args[2]), int64(0)
	if g == nil {
		c.w.Int(0) // whatever the IDs are
		return
	}
	ids := c.streamIDs(3)
	if c.failed {
		return
	}
	for _, id := range ids {
		if g.Acknowledge(id) {
			n++
		}
	}
	c.w.Int(n)
}

func cmdXPending(c *call) {
	words := len(c.args)
	if words == 3 {
		c.pendingSummary()
		return
	}
	if words < 6 || words > 9 {
		c.fail(errSyntax)
		return
	}
	idle, at := int64(0), 3
	if c.is(3, "IDLE") {
		idle, at = c.intArg(4), 5
	}
	if words < at+3 {
		c.fail(errSyntax)
		return
	}
	count := max(c.intArg(at+2), 0)
	from, to := c.boundArg(at, false), c.boundArg(at+1, true)
	if c.failed {
		return
	}
	g, now := c.group(), c.wall.UnixMilli()
	var of *collection.Consumer
	if at+3 < words {
		of = g.Consumer(c.args[at+3])
		if of == nil {
			c.w.Array(0)
			return
		}
	}
	mark, n := c.w.Len(), int64(0)
	for p := range g.Of(of, from) {
		if n == count || p.ID.Compare(to) > 0 {
			break
		}
		if idle != 0 && now-p.Time < idle {
			continue
		}
		n++
		c.w.Array(4)
		c.streamID(p.ID)
		c.w.Bulk(p.Consumer.Name)
		c.w.Int(max(now-p.Time, 0))
		c.w.Int(p.Count)
	}
	c.arrayFrom(mark, n)
}

// pendingSummary replies the number of pending entries of a group, the first and the last one, and how
// many each consumer has.
func (c *call) pendingSummary() {
	g := c.group()
	c.w.Array(4)
	c.w.Int(g.Pending())
	first, last, ok := g.Ends()
	if !ok {
		c.w.Null()
		c.w.Null()
		c.w.NullArray()
		return
	}
	c.streamID(first)
	c.streamID(last)
	mark, n := c.w.Len(), int64(0)
	for _, consumer := range g.Consumers() {
		if consumer.Pending > 0 {
			n++
			c.w.Array(2)
			c.w.Bulk(consumer.Name)
			c.w.BulkInt(consumer.Pending)
		}
	}
	c.arrayFrom(mark, n)
}
