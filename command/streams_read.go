package command

import (
	"slices"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

func streamReadRows() []row {
	const (
		cost    = "O(N) with N returned entries."
		options = "[COUNT=count:integer] [BLOCK=milliseconds:integer] "
	)
	return []row{
		{name: "xread", arity: -4, flags: readonly | blocking | movable, keys: streamKeys, access: "RO access",
			run: cmdXRead, since: "5.0.0", complexity: cost, syntax: options + "STREAMS=streams{key... id...}",
			summary: "Returns the entries of streams after the given IDs. It can wait for new ones."},
		{name: "xreadgroup", arity: -7, flags: write | blocking | movable, keys: streamKeys, access: "RO access",
			run: cmdXRead, since: "5.0.0", complexity: cost,
			syntax: "GROUP=group-consumer{group consumer} " + options + "[NOACK] STREAMS=streams{key... id...}",
			summary: "Delivers new entries of streams to a consumer of a group, or returns those that it has not " +
				"acknowledged."},
	}
}

// streamsAt returns the position after the word STREAMS in XREAD or XREADGROUP, or 0 if it is missing
// or follows an invalid option.
func streamsAt(args [][]byte) int {
	for i := 1; i < len(args); i++ {
		switch indexFold(args[i], []string{"STREAMS", "NOACK", "COUNT", "BLOCK", "GROUP"}) {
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

// streamKeys is the keysFunc of XREAD and XREADGROUP. After STREAMS come the keys, and as many IDs.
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

func (c *call) streamReadArgs() streamRead {
	r := streamRead{streams: streamsAt(c.args)}
	known := []any{
		"COUNT", func(i int) { r.count = max(c.intArg(i), 0) },
		"BLOCK", func(i int) {
			if c.inScript() {
				c.fail("ERR " + clean(c.args[0]) + " command is not allowed with BLOCK option from scripts")
			}
			r.block, r.timeout = true, c.millisArg(i)
		},
	}
	for i := 1; i != r.streams-1 && !c.failed; {
		switch {
		case i == len(c.args):
			c.fail(errSyntax)
		case c.is(i, "GROUP") && i+2 < len(c.args):
			c.onlyXReadGroup("GROUP")
			r.group = i + 1
			i += 3
		case c.is(i, "NOACK"):
			c.onlyXReadGroup("NOACK")
			r.noAck = true
			i++
		default:
			n := c.option(i, known)
			if n == 0 {
				c.fail(errSyntax)
			}
			i += n
		}
	}
	switch words := len(c.args) - r.streams; {
	case words == 0:
		c.fail(errSyntax)
	case words%2 != 0:
		c.fail("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.")
	case r.group == 0 && c.row.name == "xreadgroup":
		c.fail("ERR Missing GROUP option for XREADGROUP")
	}
	return r
}

// millisArg returns argument i, a timeout in milliseconds. 0 means no timeout.
func (c *call) millisArg(i int) time.Duration {
	ms := c.intOr(i, "ERR timeout is not an integer or out of range")
	if ms < 0 {
		c.fail("ERR timeout is negative")
	}
	return time.Duration(min(ms, maxPause.Milliseconds())) * time.Millisecond
}

func (c *call) onlyXReadGroup(option string) {
	if c.row.name != "xreadgroup" {
		c.fail("ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.")
	}
}

// newEntries is the ID after which XREADGROUP reads if it gets ">": the entries that are new to the
// group. After it there are no others.
var newEntries = collection.MaxStreamID

// starts returns the IDs after which the command reads its streams.
func (r *streamRead) starts(c *call) []collection.StreamID {
	after := make([]collection.StreamID, len(c.keys))
	for i := range c.awaited() {
		if r.group > 0 && c.stream(i).Group(c.args[r.group]) == nil {
			if c.woken != nil {
				c.stop("NOGROUP the consumer group this client was blocked on no longer exists")
			}
			c.stop(noGroup(c.args[r.streams+i], c.args[r.group]) + " in XREADGROUP with GROUP option")
		}
		after[i] = r.start(c, i)
		if c.failed {
			break
		}
	}
	return after
}

// start returns the ID after which the command reads the i-th stream.
func (r *streamRead) start(c *call, i int) collection.StreamID {
	s, at := c.stream(i), r.streams+len(c.keys)+i
	switch id := string(c.args[at]); {
	case id == "$" && r.group > 0:
		c.fail("ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this " +
			"consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return " +
			"an empty result set.")
	case id == "$":
		return s.Last
	case id == ">" && r.group == 0:
		c.fail("ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.")
	case id == ">":
		return newEntries
	}
	return c.streamIDArg(at)
}

func cmdXRead(c *call) {
	r := c.streamReadArgs()
	if c.failed {
		return
	}
	after := r.starts(c)
	if c.failed {
		return
	}
	mark, found := c.w.Len(), 0
	for i := range c.awaited() {
		before := c.w.Len()
		if c.w.Proto() == 2 {
			c.w.Array(2)
		}
		c.w.Bulk(c.args[r.streams+i])
		if r.read(c, i, after[i]) {
			found++
		} else {
			c.w.Truncate(before)
		}
	}
	switch body := c.w.Len(); {
	case found == 0 && r.block:
		r.wait(c, after)
	case found == 0:
		c.w.NullArray()
	case c.w.Proto() == 2:
		c.w.Array(found)
		c.w.Hoist(mark, body)
	default:
		c.w.Map(found)
		c.w.Hoist(mark, body)
	}
}

// wait blocks the client until one of the streams has entries after the given IDs.
func (r *streamRead) wait(c *call, after []collection.StreamID) {
	f := waitFor{kind: record.Stream, timeout: r.timeout}
	switch {
	case c.woken != nil:
	case r.group > 0:
		f.gone = "UNBLOCKED the stream key no longer exists"
	default: // $ is the end of the stream now, not later
		f.args = slices.Clone(c.args)
		for i, id := range after {
			f.args[r.streams+len(after)+i] = id.Append(nil)
		}
	}
	c.wait(f)
}

// streamWishes returns what a blocked XREAD or XREADGROUP wants from each of its streams.
func (c *call) streamWishes() []wish {
	r := c.streamReadArgs()
	wishes := make([]wish, len(c.keys))
	for i := range wishes {
		if r.group > 0 {
			wishes[i] = wish{source: ">" + string(c.args[r.group]), after: newEntries}
		} else {
			wishes[i].after = c.streamIDArg(r.streams + len(wishes) + i)
		}
	}
	return wishes
}

// read replies the entries of the i-th stream after an ID. It reports whether the stream is part of the
// reply.
func (r *streamRead) read(c *call, i int, after collection.StreamID) bool {
	s := c.stream(i)
	if r.group > 0 {
		if after != newEntries {
			r.history(c, i, after)
			return true
		}
		after = s.Group(c.args[r.group]).Last
	}
	var found []collection.StreamID
	c.entries(func(yield func(collection.StreamID, [][]byte) bool) {
		for id, fields := range s.After(after) {
			found = append(found, id)
			if !yield(id, fields) {
				return
			}
		}
	}, r.count)
	if r.group > 0 && len(found) > 0 {
		r.deliver(c, i, found)
	}
	return len(found) > 0
}

// deliver notes that the consumer has received entries that are new to the group.
func (r *streamRead) deliver(c *call, i int, ids []collection.StreamID) {
	g := c.stream(i).Group(c.args[r.group])
	p := collection.Pending{Consumer: c.consumer(g, c.args[r.group+1], i), Time: c.wall.UnixMilli(), Count: 1}
	for _, id := range ids {
		g.Deliver(id)
		if !r.noAck {
			p.ID = id
			g.Set(p)
		}
	}
}

// history replies the entries after an ID that the consumer has received but not acknowledged. An entry
// that was deleted has no fields.
func (r *streamRead) history(c *call, i int, after collection.StreamID) {
	s := c.stream(i)
	g := s.Group(c.args[r.group])
	consumer, mark, n := c.consumer(g, c.args[r.group+1], i), c.w.Len(), int64(0)
	for p := range g.Of(consumer, after.Next()) {
		if id, fields, ok := firstOf(s.Range(p.ID, p.ID)); ok {
			c.entry(id, fields)
			p.Time, p.Count = c.wall.UnixMilli(), p.Count+1
			g.Set(p)
		} else {
			c.w.Array(2)
			c.streamID(p.ID)
			c.w.NullArray()
		}
		n++
		if n == r.count {
			break
		}
	}
	c.arrayFrom(mark, n)
}
