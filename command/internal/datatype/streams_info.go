package datatype

import "github.com/rldb/rldb/collection"

func streamInfoRow() Row {
	return Row{Name: "xinfo", Arity: -2, Since: "5.0.0", Complexity: "Depends on the subcommand.",
		Summary: "Shows the state of a stream and its consumer groups.",
		Sub: []Row{
			{Name: "stream", Arity: -3, Flags: ReadOnly | Typed, First: 2, Access: "RO access", Run: cmdXInfoStream,
				Since: "5.0.0", Complexity: "O(1), or O(N) for FULL with N returned entries.",
				Syntax:  "key [full{FULL [COUNT=count:integer]}]",
				Summary: "Returns facts about a stream, with FULL also its entries, groups and consumers."},
			{Name: "groups", Arity: 3, Flags: ReadOnly | Typed, First: 2, Access: "RO access", Run: cmdXInfoGroups,
				Since: "5.0.0", Complexity: "O(N) with N groups.", Syntax: "key",
				Summary: "Returns the consumer groups of a stream."},
			{Name: "consumers", Arity: 4, Flags: ReadOnly | Typed, First: 2, Access: "RO access", Run: cmdXInfoConsumers,
				Since: "5.0.0", Complexity: "O(N) with N consumers.", Syntax: "key group",
				Summary: "Returns the consumers of a group."},
			helpOf("5.0.0"),
		}}
}

// existingStream returns the stream of XINFO. If there is none, the handler ends.
func (c *Call) existingStream() *collection.Stream {
	if !c.Exists(0) {
		c.stop(ErrNoKey)
	}
	return c.stream(0)
}

// The methods below reply a name and its value.

func (c *Call) namedInt(name string, n int64) {
	c.W.BulkString(name)
	c.W.Int(n)
}

func (c *Call) namedBulk(name string, value []byte) {
	c.W.BulkString(name)
	c.W.Bulk(value)
}

func (c *Call) namedID(name string, id collection.StreamID) {
	c.W.BulkString(name)
	c.streamID(id)
}

func cmdXInfoStream(c *Call) {
	s, words, count := c.existingStream(), len(c.Args), int64(10)
	full := words > 3
	if full && (words != 4 && words != 6 || !c.Is(3, "FULL") || words == 6 && !c.Is(4, "COUNT")) {
		c.SubcommandError()
		return
	}
	if words == 6 {
		count = c.IntArg(5)
		if count < 0 {
			count = 10
		}
	}
	if c.Failed {
		return
	}
	if full {
		c.W.Map(9)
	} else {
		c.W.Map(10)
	}
	c.namedInt("length", s.Len())
	c.namedInt("radix-tree-keys", s.Blocks())
	c.namedInt("radix-tree-nodes", s.Blocks()+1)
	c.namedID("last-generated-id", s.Last)
	c.namedID("max-deleted-entry-id", s.MaxDeleted)
	c.namedInt("entries-added", s.Added)
	c.namedID("recorded-first-entry-id", s.First())
	if full {
		c.W.BulkString("entries")
		c.entries(s.Range(collection.StreamID{}, collection.MaxStreamID), count)
		c.fullGroups(s.Groups(), count)
		return
	}
	c.namedInt("groups", s.GroupCount())
	c.firstEntry("first-entry", s.Range(collection.StreamID{}, collection.MaxStreamID))
	c.firstEntry("last-entry", s.Back(collection.StreamID{}, collection.MaxStreamID))
}

func (c *Call) firstEntry(name string, all entries) {
	c.W.BulkString(name)
	if id, fields, ok := firstOf(all); ok {
		c.entry(id, fields)
	} else {
		c.W.Null()
	}
}

// progress replies how many entries a group has read, and how many it has still to read.
func (c *Call) progress(g *collection.Group) {
	c.W.BulkString("entries-read")
	c.intIf(g.Read, g.Read != collection.UnknownRead)
	c.W.BulkString("lag")
	c.intIf(g.Lag())
}

func (c *Call) intIf(n int64, known bool) {
	if known {
		c.W.Int(n)
	} else {
		c.W.Null()
	}
}

// fullGroups replies groups with their consumers, and with at most count pending entries of each. 0 means
// all.
func (c *Call) fullGroups(groups []*collection.Group, count int64) {
	c.W.BulkString("groups")
	c.W.Array(len(groups))
	for _, g := range groups {
		c.W.Map(7)
		c.namedBulk("name", g.Name)
		c.namedID("last-delivered-id", g.Last)
		c.progress(g)
		c.namedInt("pel-count", g.Pending())
		c.fullPending(g, nil, count)
		c.W.BulkString("consumers")
		consumers := g.Consumers()
		c.W.Array(len(consumers))
		for _, consumer := range consumers {
			c.W.Map(4)
			c.namedBulk("name", consumer.Name)
			c.namedInt("seen-time", consumer.Seen)
			c.namedInt("pel-count", consumer.Pending)
			c.fullPending(g, consumer, count)
		}
	}
}

// fullPending replies the pending entries of a consumer, or those of all consumers with their names.
func (c *Call) fullPending(g *collection.Group, of *collection.Consumer, count int64) {
	c.W.BulkString("pending")
	mark, n := c.W.Len(), int64(0)
	for p := range g.Of(of, collection.StreamID{}) {
		if of == nil {
			c.W.Array(4)
			c.streamID(p.ID)
			c.W.Bulk(p.Consumer.Name)
		} else {
			c.W.Array(3)
			c.streamID(p.ID)
		}
		c.W.Int(p.Time)
		c.W.Int(p.Count)
		n++
		if n == count {
			break
		}
	}
	c.arrayFrom(mark, n)
}

func cmdXInfoGroups(c *Call) {
	groups := c.existingStream().Groups()
	c.W.Array(len(groups))
	for _, g := range groups {
		c.W.Map(6)
		c.namedBulk("name", g.Name)
		c.namedInt("consumers", g.ConsumerCount())
		c.namedInt("pending", g.Pending())
		c.namedID("last-delivered-id", g.Last)
		c.progress(g)
	}
}

func cmdXInfoConsumers(c *Call) {
	g, now := c.existingGroup(c.existingStream()), c.Wall.UnixMilli()
	consumers := g.Consumers()
	c.W.Array(len(consumers))
	for _, consumer := range consumers {
		c.W.Map(3)
		c.namedBulk("name", consumer.Name)
		c.namedInt("pending", consumer.Pending)
		c.namedInt("idle", max(now-consumer.Seen, 0))
	}
}
