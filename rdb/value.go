package rdb

import (
	"bytes"
	"cmp"
	"slices"
)

// Type is the type of a value.
type Type uint8

// The types of values.
const (
	String Type = iota
	List
	Set
	SortedSet
	Hash
	Stream
	Module  // a module's own type, which has no content here
	Library // the text of a library of functions; it belongs to no key
)

// String returns the name that TYPE uses.
func (t Type) String() string {
	return [...]string{"string", "list", "set", "zset", "hash", "stream", "module", "library"}[t]
}

// Key is a key with its value, or a library.
type Key struct {
	Database int
	Name     []byte
	ExpireAt int64 // Unix ms; 0: never
	Value
}

// Value is the value of a key.
type Value struct {
	Type Type
	// Items are the bytes of a string or a library, the elements or members, or the fields and values of a hash in turn.
	Items  [][]byte
	Scores []float64 // of the members of a sorted set
	Log    *Log      // of a stream
	// Lost names what the input had and the Value has not, or is empty.
	Lost string
}

// ID is the ID of an entry of a stream.
type ID struct{ Ms, Seq uint64 }

// Compare returns -1, 0 or 1 if id is below, at or above another one.
func (id ID) Compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Ms, other.Ms), cmp.Compare(id.Seq, other.Seq))
}

// Log is the content of a stream.
type Log struct {
	Entries          []Entry // ascending
	Last, MaxDeleted ID
	Added            int64
	Groups           []Group
}

// Entry is an entry of a stream.
type Entry struct {
	ID     ID
	Fields [][]byte // names and values in turn
}

// Group is a consumer group.
type Group struct {
	Name      []byte
	Last      ID
	Read      int64 // -1: unknown
	Consumers []Consumer
	Pending   []Pending // ascending
}

// Consumer is a member of a group.
type Consumer struct {
	Name []byte
	Seen int64 // Unix ms
}

// Pending is an entry that was delivered and not acknowledged.
type Pending struct {
	ID       ID
	Consumer int   // index in the group's Consumers
	Time     int64 // of the last delivery, Unix ms
	Count    int64 // of deliveries
}

// Empty reports whether v is a collection without items, which does not exist as a key.
func (v *Value) Empty() bool { return v.Type != Stream && v.Type != Module && len(v.Items) == 0 }

// Size returns about the number of bytes that v has.
func (v *Value) Size() int {
	n := sizeOf(v.Items) + 8*len(v.Scores)
	if v.Log != nil {
		for i := range v.Log.Entries {
			n += 16 + sizeOf(v.Log.Entries[i].Fields)
		}
		for i := range v.Log.Groups {
			n += 48 * (1 + len(v.Log.Groups[i].Pending) + len(v.Log.Groups[i].Consumers))
		}
	}
	return n
}

func sizeOf(items [][]byte) (n int) {
	for _, x := range items {
		n += len(x) + 2
	}
	return n
}

// Equal reports whether two values hold the same data. The order in sets and hashes does not count. Nor do the times and
// the read counters of a stream's groups, which servers set by their own clocks and estimates.
func (v *Value) Equal(w *Value) bool {
	if v.Type != w.Type || len(v.Items) != len(w.Items) {
		return false
	}
	switch v.Type {
	case Set, SortedSet, Hash:
		return slices.EqualFunc(v.sorted(), w.sorted(), func(a, b member) bool {
			return bytes.Equal(a.name, b.name) && bytes.Equal(a.value, b.value) && a.score == b.score
		})
	case Stream:
		return v.Log.equal(w.Log)
	}
	return slices.EqualFunc(v.Items, w.Items, bytes.Equal)
}

// member is an item of a set, a sorted set or a hash.
type member struct {
	name, value []byte
	score       float64
}

func (v *Value) sorted() (all []member) {
	for i := 0; i < len(v.Items); i++ {
		m := member{name: v.Items[i]}
		switch v.Type {
		case Hash:
			i++
			m.value = v.Items[i]
		case SortedSet:
			m.score = v.Scores[i]
		}
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b member) int { return bytes.Compare(a.name, b.name) })
	return all
}

func (l *Log) equal(m *Log) bool {
	sameEntry := func(a, b Entry) bool { return a.ID == b.ID && slices.EqualFunc(a.Fields, b.Fields, bytes.Equal) }
	sameGroup := func(g, h Group) bool {
		return bytes.Equal(g.Name, h.Name) && g.Last == h.Last &&
			slices.EqualFunc(g.Consumers, h.Consumers, func(a, b Consumer) bool { return bytes.Equal(a.Name, b.Name) }) &&
			slices.EqualFunc(g.Pending, h.Pending, func(a, b Pending) bool {
				return a.ID == b.ID && a.Consumer == b.Consumer && a.Count == b.Count
			})
	}
	return l.Last == m.Last && l.MaxDeleted == m.MaxDeleted && l.Added == m.Added &&
		slices.EqualFunc(l.Entries, m.Entries, sameEntry) && slices.EqualFunc(l.Groups, m.Groups, sameGroup)
}
