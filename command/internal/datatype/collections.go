package datatype

import (
	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
)

// A handler opens the collections under its keys with hash, list, set and sortedSet, and changes
// them. They are stored when it has returned. A collection that is empty then is deleted.

// ErrWrongType is the reply to a command on a key of another type.
const ErrWrongType = "WRONGTYPE Operation against a key holding the wrong kind of value"

// TypeNames are the types of values as TYPE returns them.
var TypeNames = [...]string{
	record.String: "string", record.Hash: "hash", record.List: "list", record.Set: "set",
	record.SortedSet: "zset", record.Stream: "stream",
}

// Opened is a collection that the running command has opened.
type Opened struct {
	i     int // it is under the command's i-th key
	kind  record.Type
	Value collection.Value
	fresh bool // it replaces what is under the key

	shared bool // it stays open: see Shared
	reused bool // an earlier command has opened it
}

func (c *Call) hash(i int) *collection.Hash {
	return open(c, i, record.Hash, c.Txn.Collections().Hash)
}

func (c *Call) list(i int) *collection.List {
	return open(c, i, record.List, c.Txn.Collections().List)
}

func (c *Call) members(i int) *collection.Set {
	return open(c, i, record.Set, c.Txn.Collections().Set)
}

func (c *Call) sortedSet(i int) *collection.SortedSet {
	return open(c, i, record.SortedSet, c.Txn.Collections().SortedSet)
}

// open opens the collection under the command's i-th key, or an empty one if there is no key. If
// the key has a value of another type, the handler ends with WRONGTYPE.
func open[T collection.Value](c *Call, i int, kind record.Type, load func(body []byte) (T, error)) T {
	key := c.Keys[i]
	for _, o := range c.Opened {
		if v, ok := o.Value.(T); ok && c.Keys[o.i] == key {
			return v
		}
		c.separate()
	}
	var body []byte
	if c.Exists(i) {
		if c.Txn.Type(key) != kind {
			c.stop(ErrWrongType)
		}
		body, _ = c.Txn.Get(key)
	}
	shares := c.Shared != nil && len(body) > 0 && kind != record.Stream
	if shares {
		if v, ok := c.Shared.find(key, body).(T); ok {
			c.Opened = append(c.Opened, Opened{i: i, kind: kind, Value: v, shared: true, reused: true})
			return v
		}
	}
	v, err := load(body)
	if err != nil {
		c.stop(ErrDamaged)
	}
	c.limit(v)
	c.usePages(v)
	c.Opened = append(c.Opened, Opened{i: i, kind: kind, Value: v, shared: shares})
	if shares {
		c.Shared.open = append(c.Shared.open, shared{key: key, kind: kind, value: v, body: body})
	}
	return v
}

// isMissing reports whether a collection of a type counts as missing. Only a stream exists without
// items.
func isMissing(kind record.Type, v collection.Value) bool {
	return v.Len() == 0 && kind != record.Stream
}

// replace stores a collection under the command's i-th key, in place of whatever is there, when the
// handler has returned. An empty one deletes the key.
func (c *Call) replace(i int, kind record.Type, v collection.Value) {
	c.Opened = append(c.Opened, Opened{i: i, kind: kind, Value: v, fresh: true})
	c.added(i)
}

// Save stores the collections that the command has changed. It sends the event of a key that is
// deleted.
func (c *Call) Save() {
	for i := range c.Opened {
		o := &c.Opened[i]
		if o.reused {
			continue
		}
		if v, ok := o.Value.(interface{ Settle() }); ok {
			v.Settle() // finds damaged pages before anything is stored
		}
	}
	for i := range c.Opened {
		switch o := &c.Opened[i]; {
		case !o.fresh && !o.Value.Changed():
		case o.shared && o.Value.Len() > 0:
			c.Shared.open[c.Shared.index(c.Keys[o.i])].unstored = true
		case !isMissing(o.kind, o.Value):
			expireAt := int64(0)
			if !o.fresh {
				expireAt = c.ExpireAt(o.i)
			}
			if !c.Exists(o.i) {
				c.Notify('n', "new", o.i)
			}
			if o.fresh {
				c.usePages(o.Value)
			}
			c.Txn.SetAs(o.kind, c.Keys[o.i], bodyOf(o.Value), expireAt)
		case c.Exists(o.i):
			c.Del(o.i)
			c.Notify('g', "del", o.i)
		}
	}
	if c.Shared != nil {
		c.storeOldest(maxShared)
	}
}

// MustStore reports whether the open collection must be stored before the next command. If its key is gone with its
// expiry, that command may create another one.
func (c *Call) MustStore() bool {
	o := c.Opened
	return len(o) > 0 && (isMissing(o[0].kind, o[0].Value) && o[0].Value.Changed() || c.Txn.Collections().Full())
}
