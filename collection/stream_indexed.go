package collection

import "encoding/binary"

// indexedGroups is the layout in which each group, consumer and pending entry is a small item of an index. A command
// reads and changes only the items that it needs. Groups and consumers have numbers, which are unique in the stream.
//
//	index      key                        value
//	groups     name                       number · last ID · 1 + entries read · consumers · pending entries
//	consumers  group's number · name      number · when it was last seen · pending entries
//	names      consumer's number          name
//	pending    group's number · ID        consumer's number · time · deliveries
//	owned      consumer's number · ID     time · deliveries
//
// A pending entry has its time and deliveries in both indexes, so that either order is read without the other.
type indexedGroups struct {
	s                                        *Stream
	groups, consumers, names, pending, owned index
	numbers                                  uint64 // the next number of a group or a consumer

	openGroups    opened[Group]
	openConsumers opened[Consumer]
	key, value    []byte // memory for one item
}

// opened has the groups or consumers that were decoded. Each is decoded once, so its pointer identifies it.
type opened[T any] struct {
	all      []*T // its capacity holds memory for more
	byNumber map[uint64]*T
}

// keepOpened bounds the groups and the consumers whose memory a stream keeps for its next use.
const keepOpened = 64

func (o *opened[T]) reset() {
	if len(o.all) > keepOpened {
		*o = opened[T]{}
	}
	o.all = o.all[:0]
	clear(o.byNumber)
}

// add returns memory for the one with a number. The caller must set all of it.
func (o *opened[T]) add(number uint64) *T {
	var x *T
	if n := len(o.all); n < cap(o.all) {
		x = o.all[:n+1][n]
	}
	if x == nil {
		x = new(T)
	}
	o.adopt(number, x)
	return x
}

func (o *opened[T]) adopt(number uint64, x *T) {
	if o.byNumber == nil {
		o.byNumber = map[uint64]*T{}
	}
	o.all, o.byNumber[number] = append(o.all, x), x
}

// indexes returns the indexes in the order that they have in the body.
func (x *indexedGroups) indexes() [5]*index {
	return [...]*index{&x.groups, &x.consumers, &x.names, &x.pending, &x.owned}
}

// reset forgets what was decoded.
func (x *indexedGroups) reset() {
	for _, t := range x.indexes() {
		t.placed = false
	}
	x.openGroups.reset()
	x.openConsumers.reset()
	if cap(x.key) > maxSpare {
		x.key = nil
	}
}

// newNumber returns a number that was not used before.
func (x *indexedGroups) newNumber() uint64 {
	x.numbers++
	return x.numbers - 1
}

// keep returns a copy of a name, which stays valid when its page changes.
func (x *indexedGroups) keep(name []byte) []byte {
	b := x.s.list.pages.mem.take(len(name))
	copy(b, name)
	return b
}

// keyOf returns a key that is a number and a name. It is valid until the next key is made.
func (x *indexedGroups) keyOf(number uint64, name []byte) []byte {
	x.key = append(appendNumber(x.key[:0], number), name...)
	return x.key
}

// idKey is keyOf for an ID.
func (x *indexedGroups) idKey(number uint64, id StreamID) []byte {
	x.key = appendIDKey(x.key[:0], number, id)
	return x.key
}

func (x *indexedGroups) decodeGroup(name, value []byte) *Group {
	d := streamDecoder{value}
	number := d.uvarint()
	g := x.openGroups.byNumber[number]
	if g == nil {
		g = x.openGroups.add(number)
		*g = Group{Name: x.keep(name), Last: d.id(StreamID{}), Read: int64(d.uvarint()) - 1, stream: x.s, number: number,
			consumers: int64(d.uvarint()), pending: int64(d.uvarint())}
	}
	return g
}

func (x *indexedGroups) storeGroup(g *Group) {
	b := appendID(binary.AppendUvarint(x.value[:0], g.number), StreamID{}, g.Last)
	for _, n := range [...]int64{g.Read + 1, g.consumers, g.pending} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	x.groups.set(g.Name, b)
	x.value, g.edited = b, false
}

func (x *indexedGroups) decodeConsumer(g *Group, name, value []byte) *Consumer {
	d := streamDecoder{value}
	number := d.number()
	c := x.openConsumers.byNumber[number]
	if c == nil {
		c = x.openConsumers.add(number)
		*c = Consumer{Name: x.keep(name), Seen: d.varint(), Pending: int64(d.uvarint()), number: number, group: g}
	}
	return c
}

func (x *indexedGroups) storeConsumer(c *Consumer) {
	x.value = binary.AppendUvarint(binary.AppendVarint(appendNumber(x.value[:0], c.number), c.Seen), uint64(c.Pending))
	x.consumers.set(x.keyOf(c.group.number, c.Name), x.value)
	c.edited = false
}

func (x *indexedGroups) settle() {
	for _, g := range x.openGroups.all {
		if g.edited {
			x.storeGroup(g)
		}
	}
	for _, c := range x.openConsumers.all {
		if c.edited {
			x.storeConsumer(c)
		}
	}
}

func (x *indexedGroups) groupCount() int64 { return x.groups.n }

func (x *indexedGroups) appendGroups(all []*Group) []*Group {
	x.key = x.key[:0]
	for {
		name, value, ok := x.groups.from(x.key, 0)
		if !ok {
			return all
		}
		all = append(all, x.decodeGroup(name, value))
		x.key = append(append(x.key[:0], name...), 0)
	}
}

func (x *indexedGroups) group(name []byte) *Group {
	value, found := x.groups.get(name)
	if !found {
		return nil
	}
	return x.decodeGroup(name, value)
}

func (x *indexedGroups) addGroup(g *Group) {
	g.number = x.newNumber()
	x.openGroups.adopt(g.number, g)
	x.storeGroup(g)
}

func (x *indexedGroups) deleteGroup(g *Group) {
	for _, c := range x.consumersOf(g) {
		x.owned.deleteAll(c.number)
		x.names.delete(x.keyOf(c.number, nil))
		c.edited = false
	}
	x.consumers.deleteAll(g.number)
	x.pending.deleteAll(g.number)
	x.groups.delete(g.Name)
	g.edited = false
}

func (x *indexedGroups) consumersOf(g *Group) (all []*Consumer) {
	x.keyOf(g.number, nil)
	for {
		key, value, ok := x.consumers.from(x.key, numberSize)
		if !ok {
			return all
		}
		all = append(all, x.decodeConsumer(g, key[numberSize:], value))
		x.key = append(append(x.key[:0], key...), 0)
	}
}

func (x *indexedGroups) consumer(g *Group, name []byte) *Consumer {
	value, found := x.consumers.get(x.keyOf(g.number, name))
	if !found {
		return nil
	}
	return x.decodeConsumer(g, name, value)
}

// numbered returns the consumer with a number.
func (x *indexedGroups) numbered(g *Group, number uint64) *Consumer {
	c := x.openConsumers.byNumber[number]
	if c == nil {
		name, _ := x.names.get(x.keyOf(number, nil))
		c = x.consumer(g, name)
	}
	if c == nil || c.number != number || c.group != g {
		panic(ErrFormat)
	}
	return c
}

func (x *indexedGroups) addConsumer(c *Consumer) {
	c.number = x.newNumber()
	x.openConsumers.adopt(c.number, c)
	x.names.set(x.keyOf(c.number, nil), c.Name)
	x.storeConsumer(c)
}

func (x *indexedGroups) deleteConsumer(c *Consumer) {
	x.consumers.delete(x.keyOf(c.group.number, c.Name))
	x.names.delete(x.keyOf(c.number, nil))
	c.edited = false
}

// decodePending decodes a value of pending, or one of owned if c is not nil.
func (x *indexedGroups) decodePending(g *Group, c *Consumer, id StreamID, value []byte) Pending {
	d := streamDecoder{value}
	if c == nil {
		c = x.numbered(g, d.number())
	}
	return Pending{ID: id, Consumer: c, Time: d.varint(), Count: int64(d.uvarint())}
}

func (x *indexedGroups) find(g *Group, id StreamID) (p Pending, found bool) {
	value, found := x.pending.get(x.idKey(g.number, id))
	if !found {
		return p, false
	}
	return x.decodePending(g, nil, id, value), true
}

func (x *indexedGroups) set(g *Group, p Pending) (previous *Consumer) {
	old, found := x.find(g, p.ID)
	x.value = binary.AppendUvarint(binary.AppendVarint(appendNumber(x.value[:0], p.Consumer.number), p.Time), uint64(p.Count))
	x.pending.store(x.idKey(g.number, p.ID), x.value, found)
	if found && old.Consumer != p.Consumer {
		x.owned.delete(x.idKey(old.Consumer.number, p.ID))
	}
	x.owned.set(x.idKey(p.Consumer.number, p.ID), x.value[numberSize:])
	return old.Consumer
}

func (x *indexedGroups) remove(g *Group, id StreamID) (previous *Consumer) {
	old, found := x.find(g, id)
	if found {
		x.pending.drop()
		x.owned.delete(x.idKey(old.Consumer.number, id))
	}
	return old.Consumer
}

func (x *indexedGroups) next(g *Group, c *Consumer, from StreamID) (p Pending, ok bool) {
	t, number := &x.pending, g.number
	if c != nil {
		t, number = &x.owned, c.number
	}
	key, value, ok := t.from(x.idKey(number, from), numberSize)
	if !ok {
		return p, false
	}
	return x.decodePending(g, c, idIn(key), value), true
}

func (x *indexedGroups) last(g *Group) StreamID {
	return idIn(x.pending.upTo(x.idKey(g.number, MaxStreamID)))
}
