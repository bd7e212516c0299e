package datatype

import (
	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/replication/replica"
)

// ErrDamaged is the reply to a command on a collection that cannot be read.
const ErrDamaged = "ERR the value of a key is damaged: it does not have the format of its type"

// usePages lets a collection store pages outside of its record.
func (c *Call) usePages(v collection.Value) {
	if v, ok := v.(interface{ Use(collection.Pages) }); ok {
		v.Use(c.Txn.Pages())
	}
}

// bodyOf returns the body of a collection, which may refer to the collection's memory.
func bodyOf(v collection.Value) []byte {
	if v, ok := v.(interface{ Body() []byte }); ok {
		return v.Body()
	}
	return v.Append(nil)
}

// Inlined returns the value of the i-th key with all pages that are outside of its record.
func (c *Call) Inlined(i int) []byte {
	kind := c.Txn.Type(c.Keys[i])
	body, _ := c.Txn.Get(c.Keys[i])
	if !replica.HasPages(kind, body) {
		return body
	}
	v, err := replica.OpenCollection(kind, body)
	if err != nil {
		c.stop(ErrDamaged)
	}
	c.usePages(v)
	v.(interface{ Inline() }).Inline()
	return v.Append(nil)
}
