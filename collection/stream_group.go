package collection

import "iter"

// Group is a consumer group. Each entry of the stream is delivered to one of its consumers, and is
// pending until that acknowledges it.
type Group struct {
	Name []byte
	// Last is the ID up to which entries were delivered, and Read how many entries had been added up to
	// there, or UnknownRead. Move changes them.
	Last StreamID
	Read int64

	stream             *Stream
	consumers, pending int64        // their numbers
	number             uint64       // in indexedGroups
	listed             *listedGroup // in listedGroups
	edited             bool         // its fields were changed since it was stored
}

// UnknownRead is the number of entries that a group has read if that is unknown.
const UnknownRead = -1

// Consumer is a member of a group.
type Consumer struct {
	Name    []byte
	Seen    int64 // when it last asked for entries, in Unix ms
	Pending int64 // number of its pending entries

	group  *Group
	number uint64 // distinguishes the consumers of a group
	edited bool   // its fields were changed since it was stored
}

// Pending is an entry that was delivered to a consumer, which has not acknowledged it.
type Pending struct {
	ID       StreamID
	Consumer *Consumer
	Time     int64 // of the last delivery, in Unix ms
	Count    int64 // of deliveries
}

// groupLayout stores the groups of a stream. Its callers keep the counts in groups and consumers up to date.
type groupLayout interface {
	groupCount() int64
	appendGroups(all []*Group) []*Group // by name
	group(name []byte) *Group           // nil if there is none
	addGroup(g *Group)
	deleteGroup(g *Group)

	consumersOf(g *Group) []*Consumer         // by name
	consumer(g *Group, name []byte) *Consumer // nil if there is none
	addConsumer(c *Consumer)
	deleteConsumer(c *Consumer) // it has no pending entries

	find(g *Group, id StreamID) (p Pending, found bool)
	// set and remove return the consumer for which the entry was pending, or nil.
	set(g *Group, p Pending) (previous *Consumer)
	remove(g *Group, id StreamID) (previous *Consumer)
	// next returns the first pending entry from an ID on: of a consumer, or of the group if c is nil.
	next(g *Group, c *Consumer, from StreamID) (p Pending, ok bool)
	// last returns the ID of the last pending entry. There must be one.
	last(g *Group) StreamID

	// settle stores the changes of the fields of groups and consumers.
	settle()
	// check checks what only the layout knows. It returns the number of its elements in the stream's list.
	check(groups []*Group) (elements int64, err error)
}

// Groups returns the groups, ordered by name. The result is valid until the next call.
func (s *Stream) Groups() []*Group {
	s.groups = s.layout.appendGroups(s.groups[:0])
	return s.groups
}

// GroupCount returns the number of groups.
func (s *Stream) GroupCount() int64 { return s.layout.groupCount() }

// Group returns the group with a name, or nil.
func (s *Stream) Group(name []byte) *Group { return s.layout.group(name) }

// AddGroup creates a group, and reports whether its name was free. Its consumers get the entries after
// last, up to which read entries were added.
func (s *Stream) AddGroup(name []byte, last StreamID, read int64) bool {
	if s.Group(name) != nil {
		return false
	}
	s.convert()
	s.layout.addGroup(&Group{Name: name, Last: last, Read: read, stream: s})
	s.changed = true
	return true
}

// DeleteGroup deletes a group, and reports whether it existed.
func (s *Stream) DeleteGroup(name []byte) bool {
	g := s.Group(name)
	if g != nil {
		s.layout.deleteGroup(g)
		s.changed = true
	}
	return g != nil
}

// edit notes that fields of the group change.
func (g *Group) edit() { g.edited, g.stream.changed = true, true }

// Move sets the ID after which the group goes on, and how many entries were added up to there.
func (g *Group) Move(last StreamID, read int64) {
	g.Last, g.Read = last, read
	g.edit()
}

// Pending returns the number of pending entries.
func (g *Group) Pending() (n int64) { return g.pending }

// ConsumerCount returns the number of consumers.
func (g *Group) ConsumerCount() int64 { return g.consumers }

// Consumers returns the consumers, ordered by name. It reads all of them.
func (g *Group) Consumers() []*Consumer { return g.stream.layout.consumersOf(g) }

// Consumer returns the consumer with a name, or nil.
func (g *Group) Consumer(name []byte) *Consumer { return g.stream.layout.consumer(g, name) }

// See notes that a consumer has asked for entries. If it does not exist, See creates it.
func (g *Group) See(name []byte, now int64) (c *Consumer, added bool) {
	c = g.Consumer(name)
	if c == nil {
		c = &Consumer{Name: name, Seen: now, group: g}
		g.stream.layout.addConsumer(c)
		g.consumers++
		g.edit()
		return c, true
	}
	c.edited = c.edited || c.Seen != now
	c.Seen, g.stream.changed = now, true
	return c, false
}

// DeleteConsumer deletes a consumer with its pending entries, and returns their number.
func (g *Group) DeleteConsumer(c *Consumer) (pending int64) {
	for p := range g.Of(c, StreamID{}) {
		g.Acknowledge(p.ID)
		pending++
	}
	g.stream.layout.deleteConsumer(c)
	g.consumers--
	g.edit()
	return pending
}

// Find returns the pending entry with an ID.
func (g *Group) Find(id StreamID) (p Pending, found bool) { return g.stream.layout.find(g, id) }

// Set makes an entry pending, or changes a pending one.
func (g *Group) Set(p Pending) {
	previous := g.stream.layout.set(g, p)
	g.stream.changed = true
	if previous != p.Consumer {
		previous.own(-1)
		p.Consumer.own(1)
	}
}

// Acknowledge removes a pending entry, and reports whether there was one.
func (g *Group) Acknowledge(id StreamID) bool {
	previous := g.stream.layout.remove(g, id)
	previous.own(-1)
	return previous != nil
}

// own adds n to the numbers of pending entries of a consumer and its group. c may be nil.
func (c *Consumer) own(n int64) {
	if c != nil {
		c.Pending += n
		c.edited = true
		c.group.pending += n
		c.group.edit()
	}
}

// From returns the pending entries from an ID on. They may change meanwhile.
func (g *Group) From(id StreamID) iter.Seq[Pending] { return g.Of(nil, id) }

// Of returns the pending entries of a consumer, or of all consumers if it is nil, like From.
func (g *Group) Of(c *Consumer, id StreamID) iter.Seq[Pending] {
	return func(yield func(Pending) bool) { g.each(c, id, yield) }
}

func (g *Group) each(c *Consumer, id StreamID, yield func(Pending) bool) {
	p, ok := g.stream.layout.next(g, c, id)
	for ok && yield(p) && p.ID != MaxStreamID {
		p, ok = g.stream.layout.next(g, c, p.ID.Next())
	}
}

// Ends returns the IDs of the first and the last pending entry. ok is false if there is none.
func (g *Group) Ends() (first, last StreamID, ok bool) {
	p, ok := g.stream.layout.next(g, nil, StreamID{})
	if !ok {
		return first, last, false
	}
	return p.ID, g.stream.layout.last(g), true
}
