package rdb

import (
	"math"
	"slices"
	"strconv"
)

// packings are the encodings that are one packed string.
var packings = map[byte]struct {
	of     Type
	unpack unpacker
}{
	asHashZipmap: {Hash, zipmap}, asHashZiplist: {Hash, ziplist}, asHashListpack: {Hash, listpack},
	asListZiplist: {List, ziplist}, asIntset: {Set, intset}, asSetListpack: {Set, listpack},
	asSortedZiplist: {SortedSet, ziplist}, asSortedListpack: {SortedSet, listpack},
}

// value reads a value in an encoding. It leaves out the fields of a hash that have expired at now, in Unix ms.
func (in *input) value(encoding byte, now int64) (v Value) {
	switch encoding {
	case asString:
		v = Value{Type: String, Items: [][]byte{in.string()}}
	case asList:
		v = Value{Type: List, Items: in.strings(1)}
	case asSet:
		v = Value{Type: Set, Items: in.strings(1)}
	case asHash:
		v = Value{Type: Hash, Items: in.strings(2)}
	case asSortedText, asSortedSet:
		v = in.sortedSet(encoding == asSortedText)
	case asListZiplists, asListListpacks:
		v = in.packedList(encoding == asListZiplists)
	case asStream1, asStream2, asStream3:
		v = Value{Type: Stream, Log: in.stream(encoding)}
	case asExpiringHash1, asExpiringHash2, asExpiringListpack1, asExpiringListpack2:
		v = in.expiringHash(encoding, now)
	case asModule:
		v = Value{Type: Module, Lost: "its type " + moduleName(in.number()) + " belongs to a module"}
		in.skipModule()
	case asOldModule:
		in.fail("only the module of the type %s can find the end of its value", moduleName(in.number()))
	default:
		v = in.packed(encoding)
	}
	if v.Type == Hash && len(v.Items)%2 != 0 || slices.ContainsFunc(v.Scores, math.IsNaN) {
		in.fail("a field has no value, or a score is not a number")
	}
	return v
}

// strings reads a count, and n strings for each.
func (in *input) strings(n int) (all [][]byte) {
	for range in.each {
		for range n {
			all = append(all, in.string())
		}
	}
	return all
}

func (in *input) sortedSet(text bool) Value {
	v := Value{Type: SortedSet}
	for range in.each {
		v.Items = append(v.Items, in.string())
		if text {
			v.Scores = append(v.Scores, in.textScore())
		} else {
			v.Scores = append(v.Scores, math.Float64frombits(in.uint64()))
		}
	}
	return v
}

func (in *input) packedList(old bool) Value {
	const single = 1 // a part that is one element
	v := Value{Type: List}
	for range in.each {
		switch {
		case old:
			v.Items = in.unpack(v.Items, ziplist)
		case in.number() == single:
			v.Items = append(v.Items, in.string())
		default:
			v.Items = in.unpack(v.Items, listpack)
		}
	}
	return v
}

func (in *input) packed(encoding byte) Value {
	p, known := packings[encoding]
	if !known {
		in.fail("a value has the unknown type %d", encoding)
		return Value{}
	}
	items := in.unpack(nil, p.unpack)
	if p.of != SortedSet {
		return Value{Type: p.of, Items: items}
	}
	v := Value{Type: SortedSet}
	for pair := range slices.Chunk(items, 2) {
		if len(pair) < 2 {
			in.fail("a member has no score")
			break
		}
		v.Items, v.Scores = append(v.Items, pair[0]), append(v.Scores, in.parseScore(pair[1]))
	}
	return v
}

// expiringHash reads a hash whose fields may have expiries.
func (in *input) expiringHash(encoding byte, now int64) Value {
	v, base := Value{Type: Hash}, int64(1)
	if encoding >= asExpiringHash2 {
		base = int64(in.uint64()) // the earliest expiry
	}
	add := func(field, value []byte, expireAt int64) {
		if expireAt == 0 || expireAt > now {
			v.Items = append(v.Items, field, value)
		}
		if expireAt > now {
			v.Lost = "its fields have expiries of their own"
		}
	}
	if encoding == asExpiringHash1 || encoding == asExpiringHash2 {
		for range in.each {
			expireAt := int64(in.number())
			if expireAt != 0 {
				expireAt += base - 1
			}
			add(in.string(), in.string(), expireAt)
		}
		return v
	}
	for x := range slices.Chunk(in.unpack(nil, listpack), 3) {
		expireAt, err := strconv.ParseInt(string(x[len(x)-1]), 10, 64)
		if len(x) < 3 || err != nil {
			in.fail("a field has no expiry")
			break
		}
		add(x[0], x[1], expireAt)
	}
	return v
}

// moduleName returns the name in the number of a module's type: nine letters of six bits, above ten bits of a version.
func moduleName(id uint64) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	var name []byte
	for shift := 58; shift >= 10; shift -= 6 {
		name = append(name, letters[id>>shift&63])
	}
	return string(name)
}

// skipModule reads up to the end of a module's data, each part of which says what it is.
func (in *input) skipModule() {
	for kind := in.number(); kind != 0; kind = in.number() {
		switch kind {
		case 1, 2:
			in.number()
		case 3:
			in.fixed(4)
		case 4:
			in.fixed(8)
		case 5:
			in.string()
		default:
			in.fail("the data of a module has a part of the unknown kind %d", kind)
		}
	}
}
