package datatype

import (
	"math"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// limit tells a collection what a small one is, or how large a stream's blocks may be. This must happen
// before it changes.
func (c *Call) limit(v collection.Value) {
	all := c.settings()
	switch s := &all.Small; v := v.(type) {
	case *collection.Hash:
		v.Limit(int64(s.HashFields), int(s.HashBytes))
	case *collection.Set:
		v.Limit(int64(s.SetIntegers), 0)
	case *collection.SortedSet:
		v.Limit(int64(s.SortedMembers), int(s.SortedBytes))
	case *collection.Stream:
		v.Limit(int64(all.BlockEntries), int(min(all.BlockBytes, math.MaxInt)))
		if c.Txn.Advanced() {
			v.Advance()
		}
	}
}

// EncodingOf returns the encoding that Redis uses for a value: that of a string which was set as a
// whole, or that of a collection with the same history.
func EncodingOf(kind record.Type, data []byte) string {
	if kind == record.String {
		return stringEncoding(data)
	}
	v, _ := replica.OpenCollection(kind, data)
	if v, ok := v.(interface{ Encoding() string }); ok {
		return v.Encoding()
	}
	return "stream"
}

// maxEmbedded is the length of the longest value that Redis stores inside its object.
const maxEmbedded = 44

func stringEncoding(v []byte) string {
	if _, ok := ParseInt(v); ok {
		return "int"
	}
	if len(v) <= maxEmbedded {
		return "embstr"
	}
	return "raw"
}
