package conf

import "math"

// Small is the largest sizes for which OBJECT ENCODING returns Redis's encoding of a small
// collection. How rldb stores collections does not depend on them.
type Small struct {
	HashFields    int
	HashBytes     int64 // of a field or a value
	SetIntegers   int
	SortedMembers int
	SortedBytes   int64 // of a member
	SparseBytes   int64 // of a HyperLogLog; how it is stored does depend on this
}

func encodingKeys(c *Config) []row {
	s := &c.Small
	return []row{
		{name: "hash-max-listpack-entries", alias: "hash-max-ziplist-entries", def: "512", live: true,
			kind: number[int]{&s.HashFields, 1, 0, math.MaxInt64}, doc: "most fields of a hash that is a listpack"},
		{name: "hash-max-listpack-value", alias: "hash-max-ziplist-value", def: "64", live: true,
			kind: size{&s.HashBytes, 0, math.MaxInt64}, doc: "longest field or value of such a hash, in bytes"},
		{name: "list-max-listpack-size", alias: "list-max-ziplist-size", def: "-2", live: true,
			kind: number[int]{&c.ListNodeSize, 1, math.MinInt32, math.MaxInt32},
			doc:  "accepted for programs that set it; every list is a quicklist"},
		{name: "list-compress-depth", def: "0", live: true, kind: number[int]{&c.ListCompressDepth, 1, 0, math.MaxInt32},
			doc: "accepted for programs that set it; lists are not compressed"},
		{name: "set-max-intset-entries", def: "512", live: true,
			kind: number[int]{&s.SetIntegers, 1, 0, math.MaxInt64}, doc: "most members of a set that is an intset"},
		{name: "zset-max-listpack-entries", alias: "zset-max-ziplist-entries", def: "128", live: true,
			kind: number[int]{&s.SortedMembers, 1, 0, math.MaxInt64},
			doc:  "most members of a sorted set that is a listpack"},
		{name: "zset-max-listpack-value", alias: "zset-max-ziplist-value", def: "64", live: true,
			kind: size{&s.SortedBytes, 0, math.MaxInt64}, doc: "longest member of such a sorted set, in bytes"},
		{name: "hll-sparse-max-bytes", def: "3000", live: true, kind: size{&s.SparseBytes, 0, math.MaxInt64},
			doc: "longest HyperLogLog that is stored in the sparse form, which is shorter and slower"},
	}
}
