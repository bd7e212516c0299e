package datatype

import (
	"slices"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// Shared keeps collections open between the commands of a script or an EXEC, so that each is copied and encoded once.
//
// Only the body of such a key is out of date in the transaction. A command that creates or empties a collection
// stores that at once, so it is always right whether a key exists, which type it has and when it expires.
//
// The changes of one command cannot be taken back. So a handler must not fail after it has changed a collection.
type Shared struct {
	open []shared // once there are maxShared, one that is used moves to the end
	lost bool
}

// shared is a collection that stays open.
type shared struct {
	key      int // index in the transaction
	kind     record.Type
	value    collection.Value
	body     []byte // from which it was opened
	unstored bool   // an earlier command has changed it
}

// maxShared is the number of collections that stay open between two commands.
const maxShared = 8

// Reset forgets all collections. It must be called before the first command.
func (s *Shared) Reset() {
	clear(s.open)
	s.open, s.lost = s.open[:0], false
}

// Empty reports whether no collection is open.
func (s *Shared) Empty() bool { return len(s.open) == 0 }

// Lost reports whether changes of earlier commands are lost, because their collection is damaged. The caller must then
// abandon the transaction.
func (s *Shared) Lost() bool { return s.lost }

// index returns the index in s.open of a key's collection, or -1.
func (s *Shared) index(key int) int {
	for i := len(s.open) - 1; i >= 0; i-- {
		if s.open[i].key == key {
			return i
		}
	}
	return -1
}

// remove removes the i-th collection and returns it.
func (s *Shared) remove(i int) shared {
	x := s.open[i]
	s.open = slices.Delete(s.open, i, i+1)
	return x
}

// find returns the open collection of a key that has a body, or nil.
func (s *Shared) find(key int, body []byte) collection.Value {
	i := s.index(key)
	switch {
	case i < 0:
		return nil
	case !s.open[i].isOf(body):
		s.remove(i)
		return nil
	case i < len(s.open)-1 && len(s.open) >= maxShared:
		x := s.remove(i)
		s.open = append(s.open, x)
		return x.value
	}
	return s.open[i].value
}

// isOf reports whether the collection was opened from this memory. Otherwise its key was deleted or replaced since.
func (x *shared) isOf(body []byte) bool { return len(body) == len(x.body) && &body[0] == &x.body[0] }

// discard forgets the collections of a command that was interrupted in the middle of a change.
func (c *Call) discard() {
	if c.Shared == nil {
		return
	}
	for _, o := range c.Opened {
		if i := c.Shared.index(c.Keys[o.i]); i >= 0 && c.Shared.remove(i).unstored {
			c.Shared.lost = true
		}
	}
}

// StoreShared stores the shared collections. It must be called after the last command, and before a command that may
// read keys which it does not name. It may panic like a handler.
func (c *Call) StoreShared() { c.storeOldest(0) }

// StoreSharedKeys is StoreShared for the keys of the command. It must be called before a command that reads their
// bodies without opening them.
func (c *Call) StoreSharedKeys() {
	for _, key := range c.Keys {
		if i := c.Shared.index(key); i >= 0 {
			c.storeShared(i)
		}
	}
}

// storeOldest stores shared collections until n are left.
func (c *Call) storeOldest(n int) {
	for len(c.Shared.open) > n {
		c.storeShared(0)
	}
}

// storeShared stores the i-th shared collection, which then is not shared any more.
func (c *Call) storeShared(i int) {
	s := c.Shared
	x := s.remove(i)
	if body, _ := c.Txn.Get(x.key); !x.unstored || !x.isOf(body) {
		return
	}
	lost := s.lost
	s.lost = true // if a page is damaged
	c.Txn.SetAs(x.kind, x.key, bodyOf(x.value), c.Txn.ExpireAt(x.key))
	s.lost = lost
}
