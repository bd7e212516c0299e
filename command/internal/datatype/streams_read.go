package datatype

import (
	"slices"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

func streamReadRows() []Row {
	const (
		cost    = "O(N) with N returned entries."
		options = "[COUNT=count:integer] [BLOCK=milliseconds:integer] "
	)
	return []Row{
		{Name: "xread", Arity: -4, Flags: ReadOnly | Blocking | Movable, Keys: streamKeys, Access: "RO access",
			Run: cmdXRead, Since: "5.0.0", Complexity: cost, Syntax: options + "STREAMS=streams{key... id...}",
			Summary: "Returns the entries of streams after the given IDs. It can wait for new ones."},
		{Name: "xreadgroup", Arity: -7, Flags: Write | Blocking | Movable, Keys: streamKeys, Access: "RO access",
			Run: cmdXRead, Since: "5.0.0", Complexity: cost,
			Syntax: "GROUP=group-consumer{group consumer} " + options + "[NOACK] STREAMS=streams{key... id...}",
			Summary: "Delivers new entries of streams to a consumer of a group, or returns those that it has not " +
				"acknowledged."},
	}
}

// streamsAt returns the position after the word STREAMS in XREAD or XREADGROUP, or 0 if it is missing
// or follows an invalid option.
func streamsAt(args [][]byte) int {
	for i := 1; i < len(args); i++ {
		switch IndexFold(args[i], []string{"STREAMS", "NOACK", "COUNT", "BLOCK", "GROUP"}) {
		case 0:
			return i + 1
		case 1:
		case 2, 3:
			i++
		case 4:
			i += 2
		default:
			return 0
		}
	}
	return 0
}

// streamKeys is the KeysFunc of XREAD and XREADGROUP. After STREAMS come the keys, and as many IDs.
func streamKeys(args [][]byte, pos []int) ([]int, bool) {
	at := streamsAt(args)
	n := len(args) - at
	if at == 0 || n == 0 || n%2 != 0 {
		return pos, false
	}
	for i := range n / 2 {
		pos = append(pos, at+i)
	}
	return pos, true
}

// streamRead is the options of XREAD and XREADGROUP.
type streamRead struct {
	count   int64 // of entries from each stream; 0: all
	block   bool  // wait for new entries
	timeout time.Duration
	noAck   bool
	group   int // the position of the group, which the consumer follows; 0 for XREAD
	streams int // the position of the first key
}

func (c *Call) streamReadArgs() streamRead {
	r := streamRead{streams: streamsAt(c.Args)}
	known := []any{
		"COUNT", func(i int) { r.count = max(c.IntArg(i), 0) },
		"BLOCK", func(i int) {
			if c.InScript {
				c.Fail("ERR " + Clean(c.Args[0]) + " command is not allowed with BLOCK option from scripts")
			}
			r.block, r.timeout = true, c.millisArg(i)
		},
	}
	for i := 1; i != r.streams-1 && !c.Failed; {
		switch {
		case i == len(c.Args):
			c.Fail(ErrSyntax)
		case c.Is(i, "GROUP") && i+2 < len(c.Args):
			c.onlyXReadGroup("GROUP")
			r.group = i + 1
			i += 3
		case c.Is(i, "NOACK"):
			c.onlyXReadGroup("NOACK")
			r.noAck = true
			i++
		default:
			n := c.Option(i, known)
			if n == 0 {
				c.Fail(ErrSyntax)
			}
			i += n
		}
	}
	switch words := len(c.Args) - r.streams; {
	case words == 0:
		c.Fail(ErrSyntax)
	case words%2 != 0:
		c.Fail("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
	case r.group == 0 && c.Row.Name == "xreadgroup":
		c.Fail("ERR Missing GROUP option for XREADGROUP")
	}
	return r
}

// millisArg returns argument i, a timeout in milliseconds. 0 means no timeout.
func (c *Call) millisArg(i int) time.Duration {
	ms := c.IntOr(i, "ERR timeout is not an integer or out of range")
	if ms < 0 {
		c.Fail("ERR timeout is negative")
	}
	return time.Duration(min(ms, maxTimeout.Milliseconds())) * time.Millisecond
}

func (c *Call) onlyXReadGroup(option string) {
	if c.Row.Name != "xreadgroup" {
		c.Fail("ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.")
	}
}

// newEntries is the ID after which XREADGROUP reads if it gets ">": the entries that are new to the
// group. After it there are no others.
var newEntries = collection.MaxStreamID

// starts sets the IDs after which the command reads its streams.
func (r *streamRead) starts(c *Call, after []collection.StreamID) {
	for i := range c.awaited() {
		if r.group > 0 && c.stream(i).Group(c.Args[r.group]) == nil {
			if c.Woken != nil {
				c.stop("NOGROUP the consumer group this client was blocked on no longer exists")
			}
			c.stop(noGroup(c.Args[r.streams+i], c.Args[r.group]) + " in XREADGROUP with GROUP option")
		}
		after[i] = r.start(c, i)
		if c.Failed {
			break
		}
	}
}

// start returns the ID after which the command reads the i-th stream.
func (r *streamRead) start(c *Call, i int) collection.StreamID {
	s, at := c.stream(i), r.streams+len(c.Keys)+i
	switch id := string(c.Args[at]); {
	case id == "$" && r.group > 0:
		c.Fail("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this " +
			"consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return " +
			"an empty result set.")
	case id == "$":
		return s.Last
	case id == ">" && r.group == 0:
		c.Fail("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
	case id == ">":
		return newEntries
	}
	return c.streamIDArg(at)
}

func cmdXRead(c *Call) {
	r := c.streamReadArgs()
	if c.Failed {
		return
	}
	after := slices.Grow(make([]collection.StreamID, 0, fewIDs), len(c.Keys))[:len(c.Keys)]
	r.starts(c, after)
	if c.Failed {
		return
	}
	mark, found := c.W.Len(), 0
	for i := range c.awaited() {
		before := c.W.Len()
		if c.W.Proto() == 2 {
			c.W.Array(2)
		}
		c.W.Bulk(c.Args[r.streams+i])
		if r.read(c, i, after[i]) {
			found++
		} else {
			c.W.Truncate(before)
		}
	}
	switch body := c.W.Len(); {
	case found == 0 && r.block:
		r.wait(c, after)
	case found == 0:
		c.W.NullArray()
	case c.W.Proto() == 2:
		c.W.Array(found)
		c.W.Hoist(mark, body)
	default:
		c.W.Map(found)
		c.W.Hoist(mark, body)
	}
}

// wait blocks the client until one of the streams has entries after the given IDs.
func (r *streamRead) wait(c *Call, after []collection.StreamID) {
	f := WaitFor{Kind: record.Stream, Timeout: r.timeout}
	switch {
	case c.Woken != nil:
	case r.group > 0:
		f.Gone = "UNBLOCKED the stream key no longer exists"
	default: // $ is the end of the stream now, not later
		f.Args = slices.Clone(c.Args)
		for i, id := range after {
			f.Args[r.streams+len(after)+i] = id.Append(nil)
		}
	}
	c.wait(f)
}

// StreamWishes returns what a blocked XREAD or XREADGROUP wants from each of its streams.
func (c *Call) StreamWishes() []Wish {
	r := c.streamReadArgs()
	wishes := make([]Wish, len(c.Keys))
	for i := range wishes {
		if r.group > 0 {
			wishes[i] = Wish{Source: ">" + string(c.Args[r.group]), After: newEntries}
		} else {
			wishes[i].After = c.streamIDArg(r.streams + len(wishes) + i)
		}
	}
	return wishes
}

// read replies the entries of the i-th stream after an ID. It reports whether the stream is part of the
// reply.
func (r *streamRead) read(c *Call, i int, after collection.StreamID) bool {
	s := c.stream(i)
	var g *collection.Group
	if r.group > 0 {
		g = s.Group(c.Args[r.group])
		if after != newEntries {
			r.history(c, i, g, after)
			return true
		}
		after = g.Last
	}
	mark, n := c.W.Len(), int64(0)
	found := make([]collection.StreamID, 0, fewIDs)
	for id, fields := range s.After(after) {
		c.entry(id, fields)
		if g != nil {
			found = append(found, id)
		}
		n++
		if n == r.count {
			break
		}
	}
	if len(found) > 0 {
		r.deliver(c, i, g, found)
	}
	c.arrayFrom(mark, n)
	return n > 0
}

// deliver notes that the consumer has received entries that are new to the group.
func (r *streamRead) deliver(c *Call, i int, g *collection.Group, ids []collection.StreamID) {
	p := collection.Pending{Consumer: c.consumer(g, c.Args[r.group+1], i), Time: c.Wall.UnixMilli(), Count: 1}
	for _, id := range ids {
		g.Deliver(id)
		if !r.noAck {
			p.ID = id
			g.Set(p)
		}
	}
	if c.Woken != nil {
		c.Woken.Drained = g.Last == c.stream(i).Last
	}
}

// history replies the entries after an ID that the consumer has received but not acknowledged. An entry
// that was deleted has no fields.
func (r *streamRead) history(c *Call, i int, g *collection.Group, after collection.StreamID) {
	s := c.stream(i)
	consumer, mark, n := c.consumer(g, c.Args[r.group+1], i), c.W.Len(), int64(0)
	for p := range g.Of(consumer, after.Next()) {
		if fields, ok := s.Entry(p.ID); ok {
			c.entry(p.ID, fields)
			p.Time, p.Count = c.Wall.UnixMilli(), p.Count+1
			g.Set(p)
		} else {
			c.W.Array(2)
			c.streamID(p.ID)
			c.W.NullArray()
		}
		n++
		if n == r.count {
			break
		}
	}
	c.arrayFrom(mark, n)
}
