package datatype

import (
	"bytes"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
)

// This file converts between the values of keys and those of package rdb.

// Export returns the value of the i-th key, which must exist.
func (c *Call) Export(i int) *rdb.Value {
	switch c.Txn.Type(c.Keys[i]) {
	case record.List:
		return ExportCollection(c.list(i))
	case record.Set:
		return ExportCollection(c.members(i))
	case record.Hash:
		return ExportCollection(c.hash(i))
	case record.SortedSet:
		return ExportCollection(c.sortedSet(i))
	case record.Stream:
		return ExportCollection(c.stream(i))
	}
	data, _ := c.Get(i)
	return &rdb.Value{Type: rdb.String, Items: [][]byte{data}}
}

// ExportCollection returns a collection as an RDB file has it. The result refers to the collection's memory.
func ExportCollection(x collection.Value) *rdb.Value {
	v := new(rdb.Value)
	switch x := x.(type) {
	case *collection.List:
		v.Type = rdb.List
		for _, element := range x.From(0) {
			v.Items = append(v.Items, element)
		}
	case *collection.Set:
		v.Type = rdb.Set
		for member := range x.All() {
			v.Items = append(v.Items, bytes.Clone(member)) // integers share their memory
		}
	case *collection.Hash:
		v.Type = rdb.Hash
		for field, value := range x.All() {
			v.Items = append(v.Items, field, value)
		}
	case *collection.SortedSet:
		v.Type = rdb.SortedSet
		for member, score := range x.From(0) {
			v.Items, v.Scores = append(v.Items, member), append(v.Scores, score)
		}
	case *collection.Stream:
		v.Type, v.Log = rdb.Stream, exportedStream(x)
	}
	return v
}

func exportedStream(s *collection.Stream) *rdb.Log {
	l := &rdb.Log{Last: rdb.ID(s.Last), MaxDeleted: rdb.ID(s.MaxDeleted), Added: s.Added}
	for id, fields := range s.Range(collection.StreamID{}, collection.MaxStreamID) {
		own := make([][]byte, len(fields))
		for i, field := range fields {
			own[i] = bytes.Clone(field)
		}
		l.Entries = append(l.Entries, rdb.Entry{ID: rdb.ID(id), Fields: own})
	}
	for _, g := range s.Groups() {
		to, index := rdb.Group{Name: g.Name, Last: rdb.ID(g.Last), Read: g.Read}, map[*collection.Consumer]int{}
		for i, x := range g.Consumers() {
			to.Consumers, index[x] = append(to.Consumers, rdb.Consumer{Name: x.Name, Seen: x.Seen}), i
		}
		for p := range g.From(collection.StreamID{}) {
			to.Pending = append(to.Pending, rdb.Pending{ID: rdb.ID(p.ID), Consumer: index[p.Consumer], Time: p.Time, Count: p.Count})
		}
		l.Groups = append(l.Groups, to)
	}
	return l
}

// imported returns the type and the data for a value that is not empty. ok is false if it has a member twice.
func (c *Call) imported(v *rdb.Value) (kind record.Type, data []byte, ok bool) {
	if v.Type == rdb.String {
		return record.String, v.Items[0], true
	}
	kind, x := FillCollection(v, func(x collection.Value) {
		c.limit(x)
		c.usePages(x)
	})
	if n := len(v.Items) >> bit(kind == record.Hash); kind != record.Stream && x.Len() != int64(n) {
		return kind, nil, false
	}
	return kind, x.Append(nil), true
}

// FillCollection returns a collection with the items of a value. It calls prepare while that is empty.
func FillCollection(v *rdb.Value, prepare func(collection.Value)) (record.Type, collection.Value) {
	switch v.Type {
	case rdb.List:
		l := fresh(prepare, collection.OpenList)
		for _, element := range v.Items {
			l.Insert(l.Len(), element)
		}
		return record.List, l
	case rdb.Set:
		s := fresh(prepare, collection.OpenSet)
		for _, member := range v.Items {
			s.Add(member)
		}
		return record.Set, s
	case rdb.Hash:
		h := fresh(prepare, collection.OpenHash)
		for i := 0; i < len(v.Items); i += 2 {
			h.Set(v.Items[i], v.Items[i+1])
		}
		return record.Hash, h
	case rdb.SortedSet:
		z := fresh(prepare, collection.OpenSortedSet)
		for i, member := range v.Items {
			z.Set(member, v.Scores[i])
		}
		return record.SortedSet, z
	}
	return record.Stream, fillStream(fresh(prepare, collection.OpenStream), v.Log)
}

func fresh[T collection.Value](prepare func(collection.Value), open func(body []byte) (T, error)) T {
	v, _ := open(nil)
	prepare(v)
	return v
}

func fillStream(s *collection.Stream, l *rdb.Log) *collection.Stream {
	for _, e := range l.Entries {
		s.Add(collection.StreamID(e.ID), e.Fields)
	}
	s.SetPast(collection.StreamPast{Last: collection.StreamID(l.Last), MaxDeleted: collection.StreamID(l.MaxDeleted), Added: l.Added})
	for _, g := range l.Groups {
		s.AddGroup(g.Name, collection.StreamID(g.Last), g.Read)
		to := s.Group(g.Name)
		consumers := make([]*collection.Consumer, len(g.Consumers))
		for i, x := range g.Consumers {
			consumers[i], _ = to.See(x.Name, x.Seen)
		}
		for _, p := range g.Pending {
			to.Set(collection.Pending{ID: collection.StreamID(p.ID), Consumer: consumers[p.Consumer], Time: p.Time, Count: p.Count})
		}
	}
	return s
}
