package rdb

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"
)

// The entries of a stream are in listpacks. Each has the ID from which its entries count, and begins with the numbers of
// its entries and of its deleted ones, the names of fields that entries may share, and a 0. An entry is its flags, the
// two differences of its ID, its fields, and the number of these items.

// The flags of an entry.
const (
	deleted     = 1
	sharesNames = 2
)

func (in *input) id() ID { return ID{in.number(), in.number()} }

func rawID(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }

func (in *input) stream(encoding byte) *Log {
	l := new(Log)
	for range in.each {
		base := in.string()
		b := block{items: in.unpack(nil, listpack), bad: len(base) != 16}
		if !b.bad {
			l.Entries = b.entries(l.Entries, rawID(base))
		}
		if b.bad {
			in.fail("the entries of a stream are damaged")
		}
	}
	in.number() // the length, which Redis 5 could get wrong
	l.Last, l.Added = in.id(), int64(len(l.Entries))
	if encoding != asStream1 {
		in.id() // of the first entry
		l.MaxDeleted, l.Added = in.id(), int64(in.number())
	}
	for range in.each {
		l.Groups = append(l.Groups, in.group(encoding))
	}
	if !l.inOrder() {
		in.fail("the entries or groups of a stream are out of order")
	}
	return l
}

func (l *Log) inOrder() bool {
	var last ID
	for i := range l.Entries {
		if l.Entries[i].ID.Compare(last) <= 0 {
			return false
		}
		last = l.Entries[i].ID
	}
	return last.Compare(l.Last) <= 0 && l.Added >= 0 && ascending(l.Groups, func(a, b Group) int { return bytes.Compare(a.Name, b.Name) })
}

// ascending reports whether each item is above the one before.
func ascending[T any](all []T, compare func(a, b T) int) bool {
	for i := 1; i < len(all); i++ {
		if compare(all[i-1], all[i]) >= 0 {
			return false
		}
	}
	return true
}

// block reads the items of a stream's listpack.
type block struct {
	items [][]byte
	bad   bool
}

func (b *block) take(n int64) [][]byte {
	if n < 0 || n > int64(len(b.items)) {
		b.items, b.bad = nil, true
		return nil
	}
	taken := b.items[:n:n]
	b.items = b.items[n:]
	return taken
}

func (b *block) int() int64 {
	n, err := strconv.ParseInt(string(bytes.Join(b.take(1), nil)), 10, 64)
	b.bad = b.bad || err != nil
	return n
}

// entries appends the entries that are not deleted.
func (b *block) entries(to []Entry, base ID) []Entry {
	b.take(2)
	names := b.take(b.int())
	for b.take(1); len(b.items) > 0 && !b.bad; b.take(1) {
		flags, e := b.int(), Entry{ID: ID{base.Ms + uint64(b.int()), base.Seq + uint64(b.int())}}
		if flags&sharesNames == 0 {
			e.Fields = b.take(2 * b.int())
		} else {
			for i, value := range b.take(int64(len(names))) {
				e.Fields = append(e.Fields, names[i], value)
			}
		}
		b.bad = b.bad || len(e.Fields) == 0
		if flags&deleted == 0 {
			to = append(to, e)
		}
	}
	return to
}

func (in *input) group(encoding byte) Group {
	g := Group{Name: in.string(), Last: in.id(), Read: -1}
	if encoding != asStream1 {
		g.Read = max(int64(in.number()), -1)
	}
	for range in.each {
		g.Pending = append(g.Pending, Pending{ID: rawID(in.fixed(16)), Consumer: -1, Time: int64(in.uint64()), Count: int64(in.number())})
	}
	for range in.each {
		g.Consumers = append(g.Consumers, Consumer{in.string(), int64(in.uint64())})
		if encoding == asStream3 {
			in.uint64() // when it last got an entry
		}
		for range in.each {
			i, found := slices.BinarySearchFunc(g.Pending, rawID(in.fixed(16)), func(p Pending, id ID) int { return p.ID.Compare(id) })
			if !found {
				in.fail("a consumer has an entry that is not pending")
				break
			}
			g.Pending[i].Consumer = len(g.Consumers) - 1
		}
	}
	if slices.ContainsFunc(g.Pending, func(p Pending) bool { return p.Consumer < 0 || p.Count < 0 }) ||
		!ascending(g.Pending, func(a, b Pending) int { return a.ID.Compare(b.ID) }) ||
		!ascending(g.Consumers, func(a, b Consumer) int { return bytes.Compare(a.Name, b.Name) }) {
		in.fail("the consumers or pending entries of a group are damaged")
	}
	return g
}

func appendID(b []byte, id ID) []byte { return appendNumber(appendNumber(b, id.Ms), id.Seq) }

func appendRawID(b []byte, id ID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, id.Ms), id.Seq)
}

// Bounds of a listpack of entries, as Redis has them by default.
const (
	blockEntries = 100
	blockBytes   = 4096
)

func (l *Log) append(b []byte) []byte {
	var blocks [][]Entry
	for rest := l.Entries; len(rest) > 0; {
		n := 1
		for size := sizeOf(rest[0].Fields); n < min(len(rest), blockEntries) && size < blockBytes; n++ {
			size += sizeOf(rest[n].Fields)
		}
		blocks, rest = append(blocks, rest[:n]), rest[n:]
	}
	b = appendNumber(b, uint64(len(blocks)))
	for _, entries := range blocks {
		b = appendBlock(b, entries)
	}
	var first ID
	if len(l.Entries) > 0 {
		first = l.Entries[0].ID
	}
	b = appendID(appendID(appendID(appendNumber(b, uint64(len(l.Entries))), l.Last), first), l.MaxDeleted)
	b = appendNumber(appendNumber(b, uint64(l.Added)), uint64(len(l.Groups)))
	for i := range l.Groups {
		b = l.Groups[i].append(b)
	}
	return b
}

func appendBlock(b []byte, entries []Entry) []byte {
	var p packer
	base, shared := entries[0].ID, entries[0].Fields
	p.int(int64(len(entries)))
	p.int(0)
	p.int(int64(len(shared) / 2))
	for i := 0; i < len(shared); i += 2 {
		p.string(shared[i])
	}
	p.int(0)
	for _, e := range entries {
		shares, before := len(e.Fields) == len(shared), p.items
		for i := 0; i < len(shared) && shares; i += 2 {
			shares = bytes.Equal(e.Fields[i], shared[i])
		}
		if shares {
			p.int(sharesNames)
		} else {
			p.int(0)
		}
		p.int(int64(e.ID.Ms - base.Ms))
		p.int(int64(e.ID.Seq - base.Seq))
		if !shares {
			p.int(int64(len(e.Fields) / 2))
		}
		for i, s := range e.Fields {
			if !shares || i%2 == 1 {
				p.string(s)
			}
		}
		p.int(int64(p.items - before))
	}
	return p.appendTo(appendString(b, appendRawID(nil, base)))
}

func (g *Group) append(b []byte) []byte {
	b = appendNumber(appendID(appendString(b, g.Name), g.Last), uint64(g.Read))
	b = appendNumber(b, uint64(len(g.Pending)))
	own := make([][]ID, len(g.Consumers))
	for _, p := range g.Pending {
		b = appendNumber(binary.LittleEndian.AppendUint64(appendRawID(b, p.ID), uint64(p.Time)), uint64(p.Count))
		own[p.Consumer] = append(own[p.Consumer], p.ID)
	}
	b = appendNumber(b, uint64(len(g.Consumers)))
	for i, c := range g.Consumers {
		b = appendNumber(binary.LittleEndian.AppendUint64(appendString(b, c.Name), uint64(c.Seen)), uint64(len(own[i])))
		for _, id := range own[i] {
			b = appendRawID(b, id)
		}
	}
	return b
}
