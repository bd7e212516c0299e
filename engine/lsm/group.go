package lsm

import "github.com/rldb/rldb/engine"

// group has the changes of the transactions that one batch will commit, and of each key only the last value.
// Transactions add to the open group of the cache. The committer seals it, stores it, and retires it before it
// seals the next one.
type group struct {
	pos     engine.Position // of all its transactions
	changes []change
}

// change is the change of a key by a group.
type change struct {
	of     *cached
	before []byte // the value that the previous groups leave in Pebble, if known is true
	after  []byte
	known  bool
	blind  bool // a transaction has replaced the value without reading it
}

// stage adds the changes of t to the open group, all at once, and returns its position. The cache has the new
// values from now on.
func (c *valueCache) stage(t *engine.Txn) engine.Position {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range t.New {
		if !changes(t, i) {
			continue
		}
		var value []byte
		if ch := &t.New[i]; ch.Action == engine.Put {
			value = appendValue(c.buffers.get(valueSize(ch)), ch)
		}
		c.set(&t.Keys[i], value, t.Mode == engine.MetaOnly)
	}
	return c.open.pos
}

// changes reports whether t changes key i.
func changes(t *engine.Txn, i int) bool {
	return t.New[i].Action == engine.Put || t.New[i].Action == engine.Delete && t.Old[i].Found
}

// set gives k a new value. The caller must hold mu.
func (c *valueCache) set(k *engine.Key, value []byte, blind bool) {
	x := c.find(k)
	known := x != nil
	if !known {
		x = c.insert(k, nil)
	}
	if x.group == 0 {
		c.clean.Add(-x.size())
		c.dirty.Add(x.size())
	}
	c.dirty.Add(int64(cap(value)))
	if x.group == c.open.pos {
		c.dirty.Add(-int64(cap(x.value)))
		c.buffers.put(x.value) // the committer has never seen it
	} else {
		x.group, x.index = c.open.pos, len(c.open.changes)
		c.open.changes = append(c.open.changes, change{of: x, before: x.value, known: known})
	}
	ch := &c.open.changes[x.index]
	x.value, ch.after, ch.blind = value, value, ch.blind || blind
}

// seal returns the open group, and opens the next one with the memory of spare. It returns false instead if
// the group is empty, unless force is true.
func (c *valueCache) seal(spare []change, force bool) (g group, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.open.changes) == 0 && !force {
		return group{}, false
	}
	g, c.open = c.open, group{pos: c.open.pos + 1, changes: spare[:0]}
	return g, true
}

// retire makes the keys of a group clean, now that Pebble has it. Those that have changed again stay dirty.
func (c *valueCache) retire(g group) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range g.changes {
		c.dirty.Add(-int64(cap(g.changes[i].before)))
		c.buffers.put(g.changes[i].before)
		x := g.changes[i].of
		if x.group != g.pos {
			continue
		}
		x.group = 0
		c.dirty.Add(-x.size())
		c.clean.Add(x.size())
		if !c.fits(x.name, x.value) {
			c.remove(x)
		}
	}
	clear(g.changes)
	c.makeRoom()
}
