package datatype

import (
	"math"

	"github.com/rldb/rldb/collection"
)

// claim says how XCLAIM or XAUTOCLAIM gives pending entries to the consumer that argument 3 names.
type claim struct {
	minIdle int64 // how long an entry must have been pending, in ms
	now     int64
	time    int64 // the new time of the last delivery
	count   int64 // the new number of deliveries; -1: one more than before
	justID  bool  // reply only IDs, and do not count the delivery

	stream  *collection.Stream
	group   *collection.Group
	to      *collection.Consumer // nil until it has got an entry
	claimed int64                // number of entries that were given
}

func (c *Call) newClaim(minIdle int64) claim {
	now := c.Wall.UnixMilli()
	return claim{minIdle: max(minIdle, 0), now: now, time: now, count: -1}
}

// take gives an entry to the consumer and replies it, unless it was delivered a short time ago.
func (x *claim) take(c *Call, p collection.Pending) {
	if p.Consumer != nil && x.minIdle > 0 && x.now-p.Time < x.minIdle {
		return
	}
	if x.to == nil {
		x.to = c.consumer(x.group, c.Args[3], 0)
	}
	p.Consumer, p.Time = x.to, x.time
	if x.count >= 0 {
		p.Count = x.count
	} else if !x.justID {
		p.Count++
	}
	x.group.Set(p)
	x.claimed++
	if x.justID {
		c.streamID(p.ID)
		return
	}
	fields, _ := x.stream.Entry(p.ID)
	c.entry(p.ID, fields)
}

func cmdXClaim(c *Call) {
	s, g := c.stream(0), c.group()
	x := c.newClaim(c.IntOr(4, "ERR Invalid min-idle-time argument for XCLAIM"))
	x.stream, x.group = s, g
	ids := make([]collection.StreamID, 0, fewIDs)
	at := 5
	for ; at < len(c.Args); at++ {
		id, ok := parseStreamID(c.Args[at], 0)
		if !ok {
			break // an option
		}
		ids = append(ids, id)
	}
	last, force := x.options(c, at)
	if c.Failed {
		return
	}
	if last.Compare(g.Last) > 0 {
		g.Move(last, g.Read)
	}
	mark := c.W.Len()
	for _, id := range ids {
		p, pending := g.Find(id)
		switch {
		case !s.Has(id):
			g.Acknowledge(id) // it was deleted
		case pending:
			x.take(c, p)
		case force:
			x.take(c, collection.Pending{ID: id, Count: 1})
		}
	}
	c.arrayFrom(mark, x.claimed)
}

// options parses the options of XCLAIM, which are the arguments from i on.
func (x *claim) options(c *Call, i int) (last collection.StreamID, force bool) {
	known := []any{
		"FORCE", &force, "JUSTID", &x.justID,
		"IDLE", func(i int) { x.time = x.now - c.IntOr(i, "ERR Invalid IDLE option argument for XCLAIM") },
		"TIME", func(i int) { x.time = c.IntOr(i, "ERR Invalid TIME option argument for XCLAIM") },
		"RETRYCOUNT", func(i int) { x.count = c.IntOr(i, "ERR Invalid RETRYCOUNT option argument for XCLAIM") },
		"LASTID", func(i int) { last = c.streamIDArg(i) },
	}
	for i < len(c.Args) && !c.Failed {
		n := c.Option(i, known)
		if n == 0 {
			c.Fail("ERR Unrecognized XCLAIM option '" + Clean(c.Args[i]) + "'")
		}
		i += n
	}
	if x.time < 0 || x.time > x.now {
		x.time = x.now // the client's clock is ahead
	}
	return last, force
}

// lookAt is how many pending entries XAUTOCLAIM looks at for each one that it may return.
const lookAt = 10

func cmdXAutoClaim(c *Call) {
	x := c.newClaim(c.IntOr(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM"))
	from, count := c.boundArg(5, false), int64(100)
	c.Options(6, "JUSTID", &x.justID, "COUNT", func(i int) {
		count = c.IntIn(i, 1, math.MaxInt64/16, "ERR COUNT must be > 0")
	})
	if c.Failed {
		return
	}
	s, g, mark := c.stream(0), c.group(), c.W.Len()
	x.stream, x.group = s, g
	var next collection.StreamID
	var deleted []collection.StreamID
	left := count * lookAt
	for p := range g.From(from) {
		if left == 0 || x.claimed+int64(len(deleted)) == count {
			next = p.ID
			break
		}
		left--
		if s.Has(p.ID) {
			x.take(c, p)
			continue
		}
		g.Acknowledge(p.ID)
		deleted = append(deleted, p.ID)
	}
	body := c.W.Len()
	c.W.Array(3)
	c.streamID(next)
	c.W.Array(int(x.claimed))
	c.W.Hoist(mark, body)
	c.W.Array(len(deleted))
	for _, id := range deleted {
		c.streamID(id)
	}
}
