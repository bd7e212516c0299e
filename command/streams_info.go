package command

import "github.com/rldb/rldb/collection"

func streamInfoRow() row {
	return row{name: "xinfo", arity: -2, since: "5.0.0", complexity: "Depends on the subcommand.",
		summary: "Shows the state of a stream and its consumer groups.",
		sub: []row{
			{name: "stream", arity: -3, flags: readonly | typed, first: 2, access: "RO access", run: cmdXInfoStream,
				since: "5.0.0", complexity: "O(1), or O(N) for FULL with N returned entries.",
				syntax:  "key [full{FULL [COUNT=count:integer]}]",
				summary: "Returns facts about a stream, with FULL also its entries, groups and consumers."},
			{name: "groups", arity: 3, flags: readonly | typed, first: 2, access: "RO access", run: cmdXInfoGroups,
				since: "5.0.0", complexity: "O(N) with N groups.", syntax: "key",
				summary: "Returns the consumer groups of a stream."},
			{name: "consumers", arity: 4, flags: readonly | typed, first: 2, access: "RO access", run: cmdXInfoConsumers,
				since: "5.0.0", complexity: "O(N) with N consumers.", syntax: "key group",
				summary: "Returns the consumers of a group."},
			helpRow("5.0.0", ""),
		}}
}

// existingStream returns the stream of XINFO. If there is none, the handler ends.
func (c *call) existingStream() *collection.Stream {
	if !c.exists(0) {
		c.stop(errNoKey)
	}
	return c.stream(0)
}

// The methods below reply a name and its value.

func (c *call) namedInt(name string, n int64) {
	c.w.BulkString(name)
	c.w.Int(n)
}

func (c *call) namedBulk(name string, value []byte) {
	c.w.BulkString(name)
	c.w.Bulk(value)
}

func (c *call) namedID(name string, id collection.StreamID) {
	c.w.BulkString(name)
	c.streamID(id)
}

func cmdXInfoStream(c *call) {
	s, words, count := c.existingStream(), len(c.args), int64(10)
	full := words > 3
	if full && (words != 4 && words != 6 || !c.is(3, "FULL") || words == 6 && !c.is(4, "COUNT")) {
		c.subcommandError()
		return
	}
	if words == 6 {
		count = c.intArg(5)
		if count < 0 {
			count = 10
		}
	}
	if c.failed {
		return
	}
	if full {
		c.w.Map(9)
	} else {
		c.w.Map(10)
	}
	c.namedInt("length", s.Len())
	c.namedInt("radix-tree-keys", s.Blocks())
	c.namedInt("radix-tree-nodes", s.Blocks()+1)
	c.namedID("last-generated-id", s.Last)
	c.namedID("max-deleted-entry-id", s.MaxDeleted)
	c.namedInt("entries-added", s.Added)
	c.namedID("recorded-first-entry-id", s.First())
	if full {
		c.w.BulkString("entries")
		c.entries(s.Range(collection.StreamID{}, collection.MaxStreamID), count)
		c.fullGroups(s.Groups(), count)
		return
	}
	c.namedInt("groups", int64(len(s.Groups())))
	c.firstEntry("first-entry", s.Range(collection.StreamID{}, collection.MaxStreamID))
	c.firstEntry("last-entry", s.Back(collection.StreamID{}, collection.MaxStreamID))
}

func (c *call) firstEntry(name string, all entries) {
	c.w.BulkString(name)
	if id, fields, ok := firstOf(all); ok {
		c.entry(id, fields)
	} else {
		c.w.Null()
	}
}

// progress replies how many entries a group has read, and how many it has still to read.
func (c *call) progress(g *collection.Group) {
	c.w.BulkString("entries-read")
	c.intIf(g.Read, g.Read != collection.UnknownRead)
	c.w.BulkString("lag")
	c.intIf(g.Lag())
}

func (c *call) intIf(n int64, known bool) {
	if known {
		c.w.Int(n)
	} else {
		c.w.Null()
	}
}

// fullGroups replies groups with their consumers, and with at most count pending entries of each. 0 means
// all.
func (c *call) fullGroups(groups []*collection.Group, count int64) {
	c.w.BulkString("groups")
	c.w.Array(len(groups))
	for _, g := range groups {
		c.w.Map(7)
		c.namedBulk("name", g.Name)
		c.namedID("last-delivered-id", g.Last)
		c.progress(g)
		c.namedInt("pel-count", g.Pending())
		c.fullPending(g, nil, count)
		c.w.BulkString("consumers")
		c.w.Array(len(g.Consumers()))
		for _, consumer := range g.Consumers() {
			c.w.Map(4)
			c.namedBulk("name", consumer.Name)
			c.namedInt("seen-time", consumer.Seen)
			c.namedInt("pel-count", consumer.Pending)
			c.fullPending(g, consumer, count)
		}
	}
}

// fullPending replies the pending entries of a consumer, or those of all consumers with their names.
func (c *call) fullPending(g *collection.Group, of *collection.Consumer, count int64) {
	c.w.BulkString("pending")
	mark, n := c.w.Len(), int64(0)
	for p := range g.Of(of, collection.StreamID{}) {
		if of == nil {
			c.w.Array(4)
			c.streamID(p.ID)
			c.w.Bulk(p.Consumer.Name)
		} else {
			c.w.Array(3)
			c.streamID(p.ID)
		}
		c.w.Int(p.Time)
		c.w.Int(p.Count)
		n++
		if n == count {
			break
		}
	}
	c.arrayFrom(mark, n)
}

func cmdXInfoGroups(c *call) {
	groups := c.existingStream().Groups()
	c.w.Array(len(groups))
	for _, g := range groups {
		c.w.Map(6)
		c.namedBulk("name", g.Name)
		c.namedInt("consumers", int64(len(g.Consumers())))
		c.namedInt("pending", g.Pending())
		c.namedID("last-delivered-id", g.Last)
		c.progress(g)
	}
}

func cmdXInfoConsumers(c *call) {
	g, now := c.existingGroup(c.existingStream()), c.wall.UnixMilli()
	c.w.Array(len(g.Consumers()))
	for _, consumer := range g.Consumers() {
		c.w.Map(3)
		c.namedBulk("name", consumer.Name)
		c.namedInt("pending", consumer.Pending)
		c.namedInt("idle", max(now-consumer.Seen, 0))
	}
}
