package datatype

import (
	"bytes"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// keyPattern is an argument of BY or GET, which says where the value of an element is. Its first
// star stands for the element:
//
//	weight_*        the string under a key
//	object_*->name  the field of a hash
//	#               the element itself
type keyPattern struct {
	self          bool
	constant      bool // there is no star, so there are no values
	before, after []byte
	field         []byte // nil: the value is a string
	name          []byte // memory for the name of a key
	hash          *collection.Hash
}

func newKeyPattern(text []byte) (p keyPattern) {
	p.self = string(text) == "#"
	before, after, star := bytes.Cut(text, []byte("*"))
	p.constant = !star
	if key, field, ok := bytes.Cut(after, []byte("->")); ok && len(field) > 0 {
		after, p.field, p.hash = key, field, new(collection.Hash)
	}
	p.before, p.after = before, after
	return p
}

// look returns the value of a key that the command does not name. If it cannot be read now, the handler ends,
// and runs again later.
func (c *Call) look(name []byte) (kind record.Type, data []byte, found bool) {
	kind, data, found, ok := c.Txn.Look(replica.KeyIn(c.Database, name))
	if !ok {
		c.runAgain()
	}
	return kind, data, found
}

// runAgain ends a handler whose transaction must decide again.
func (c *Call) runAgain() {
	c.W.Truncate(c.Mark)
	c.stopped = true
	panic("a value is missing") // see Interrupted
}

// nameOf returns the name of an element's key. It is valid until the next call.
func (p *keyPattern) nameOf(element []byte) []byte {
	p.name = append(append(append(p.name[:0], p.before...), element...), p.after...)
	return p.name
}

// expect announces the keys that some patterns name for the elements, if those may be on other nodes. The handler ends
// if it must run elsewhere for that.
func (c *Call) expect(elements [][]byte, patterns ...keyPattern) {
	for i := range patterns {
		p := &patterns[i]
		if p.constant || len(elements) == 0 || !c.distributed() {
			continue
		}
		if !c.Txn.Span() {
			c.runAgain()
		}
		c.Txn.Expect(func(yield func(engine.Key) bool) {
			for _, e := range elements {
				if !yield(replica.KeyIn(c.Database, p.nameOf(e))) {
					return
				}
			}
		})
	}
}

// lookUp returns the value of an element. ok is false if there is none.
func (c *Call) lookUp(p *keyPattern, element []byte) (v []byte, ok bool) {
	if p.self {
		return element, true
	}
	if p.constant {
		return nil, false
	}
	kind, v, ok := c.look(p.nameOf(element))
	switch {
	case ok && p.field == nil && kind == record.String:
		return v, true
	case ok && p.field != nil && kind == record.Hash:
		if p.hash.Reset(v) != nil {
			c.stop(ErrDamaged)
		}
		c.usePages(p.hash)
		return p.hash.Get(p.field)
	}
	return nil, false
}
