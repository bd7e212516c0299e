package sim

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// With Options.Logs, clients also work on objects: a counter and a collection of each type, in database 0 and in
// database 1. The name of an object is "o", its type, and its database. A list has a second key, with "+" appended.
//
// Clients add and remove items. An item is many elements, so that a few items need pages.

// The commands on objects. The result of each is a number.
const (
	add   verb = "ADD"   // adds an item, or 1 to a counter; the result is the size then
	drop  verb = "DROP"  // removes an item; the result is 1 if it was there
	pop   verb = "POP"   // removes the first item of a list; the result is that item, or 0
	shift verb = "SHIFT" // moves the first item of a list to the end of its second key; the result as for pop
	size  verb = "SIZE"  // the result is the size
	wipe  verb = "WIPE"  // deletes the object; the result is its size before
)

const (
	elements    = 16 // of an item
	elementSize = 240
)

// The seed decides how pages are split, and so how often a disk is read.
func init() { collection.SetSeed(17) }

var objectTypes = []record.Type{record.String, record.Hash, record.List, record.Set, record.SortedSet, record.Stream}

func allObjects() (names []string) {
	for _, kind := range objectTypes {
		names = append(names, fmt.Sprintf("{o%d0}", kind), fmt.Sprintf("{o%d1}", kind))
	}
	return names
}

func isObject(key string) bool      { return strings.HasPrefix(key, "{o") }
func typeOf(key string) record.Type { return record.Type(key[2] - '0') }

// keyOf returns the key with a name.
func keyOf(name string) engine.Key {
	if isObject(name) {
		return replica.KeyIn(name[3]-'0', []byte(name))
	}
	return replica.KeyOf([]byte(name))
}

// object returns a random operation on an object.
func (x *clients) object() *operation {
	w, all := x.c.w, allObjects()
	key := all[w.chance.IntN(len(all))]
	if w.one(2) { // some must be busy
		key = all[x.c.o.Seed%uint64(len(all))]
	}
	if x.c.o.Contest {
		key = all[x.spell()%len(all)]
	}
	o, kind := &operation{verb: size, keys: []string{key}}, typeOf(key)
	switch n := w.chance.IntN(40); {
	case n < 20:
		x.count++
		o.verb, o.item = add, x.count
		x.items[key] = append(x.items[key], x.count)
	case n < 21:
		o.verb = wipe
	case n < 30 || kind == record.String || len(x.items[key]) == 0:
	case kind != record.List:
		o.verb, o.item = drop, x.items[key][w.chance.IntN(len(x.items[key]))]
	case n < 33:
		o.verb, o.keys = shift, []string{key, key + "+"}
	case n < 35:
		o.verb, o.keys = pop, []string{key + "+"}
	default:
		o.verb = pop
	}
	return o
}

func element(item, i int) []byte {
	b := fmt.Appendf(nil, "%d %d ", item, i)
	return append(b, bytes.Repeat([]byte{byte('a' + item%26)}, elementSize-len(b))...)
}

func itemOf(element []byte) int {
	text, _, _ := bytes.Cut(element, []byte(" "))
	item, _ := strconv.Atoi(string(text))
	return item
}

// decideObject is the Decide of an operation on an object. A result of -1 says that an item was torn.
func (o *operation) decideObject(t *replica.Txn) {
	defer func() {
		if r := recover(); r != nil && !t.Again() {
			panic(r)
		}
	}()
	kind := typeOf(o.keys[0])
	if kind == record.String {
		o.count(t)
		return
	}
	if t.Replicated() { // it only reads, and the key is not logged
		o.result = 0
		return
	}
	v := openObject(t, 0, kind)
	switch before := v.Len(); o.verb {
	case add, drop:
		for i := range elements {
			o.change(v, i)
		}
		o.result = items(v.Len())
		if o.verb == drop {
			o.result = items(before - v.Len())
		}
	case pop, shift:
		o.pop(t, v.(*collection.List))
	default:
		o.result = items(before)
	}
	storeObject(t, 0, kind, v)
	if o.verb == wipe {
		t.Delete(0)
	}
}

func items(n int64) int {
	if n%elements != 0 {
		return -1
	}
	return int(n / elements)
}

// count decides on a counter.
func (o *operation) count(t *replica.Txn) {
	text, _ := t.Get(0)
	o.result, _ = strconv.Atoi(string(text))
	switch o.verb {
	case add:
		o.result++
		t.Set(0, []byte(strconv.Itoa(o.result)), 0)
	case wipe:
		t.Delete(0)
	}
}

// change adds or removes element i of the operation's item.
func (o *operation) change(v collection.Value, i int) {
	e, adds := element(o.item, i), o.verb == add
	switch v := v.(type) {
	case *collection.List:
		v.Insert(v.Len(), e)
	case *collection.Hash:
		if adds {
			v.Set(e[:16], e)
		} else {
			v.Delete(e[:16])
		}
	case *collection.Set:
		if adds {
			v.Add(e)
		} else {
			v.Remove(e)
		}
	case *collection.SortedSet:
		if adds {
			v.Set(e, float64(i))
		} else {
			v.Remove(e)
		}
	case *collection.Stream:
		changeStream(v, e, adds)
	}
}

func changeStream(s *collection.Stream, e []byte, adds bool) {
	if adds {
		s.Add(s.Last.Next(), [][]byte{[]byte("e"), e})
		return
	}
	for id, fields := range s.Range(collection.StreamID{}, s.Last) {
		if bytes.Equal(fields[1], e) {
			s.Delete(id)
			return
		}
	}
}

// pop takes the first item of a list.
func (o *operation) pop(t *replica.Txn, l *collection.List) {
	o.result = 0
	if l.Len() == 0 {
		return
	}
	o.result = itemOf(l.At(0))
	for i := range int64(elements) {
		if i >= l.Len() || !bytes.Equal(l.At(i), element(o.result, int(i))) {
			o.result = -1
			return
		}
	}
	l.Delete(0, elements)
	if o.verb == shift {
		to := openObject(t, 1, record.List).(*collection.List)
		for i := range elements {
			to.Insert(to.Len(), element(o.result, i))
		}
		storeObject(t, 1, record.List, to)
	}
}

func openObject(t *replica.Txn, i int, kind record.Type) collection.Value {
	body, _ := t.Get(i)
	v, err := replica.OpenCollection(kind, body)
	if err != nil {
		panic(err)
	}
	v.(interface{ Use(collection.Pages) }).Use(t.Pages())
	return v
}

func storeObject(t *replica.Txn, i int, kind record.Type, v collection.Value) {
	if s, ok := v.(interface{ Settle() }); ok {
		s.Settle()
	}
	switch {
	case !v.Changed():
	case v.Len() == 0:
		t.Delete(i)
	default:
		t.SetAs(kind, i, v.Append(nil), 0)
	}
}

// Words implements coordinator.Command. The other node finds the operation in the history.
func (o *operation) Words() [][]byte { return [][]byte{[]byte(strconv.Itoa(o.number))} }

// Ran implements coordinator.Command.
func (o *operation) Ran(result [][]byte) error {
	if o.end != under {
		return nil
	}
	_, err := fmt.Sscan(string(result[0]), &o.result, &o.wrote, &o.now)
	o.seen = nil
	if len(result) > 1 {
		o.seen = make([][]string, len(o.keys))
	}
	for i, v := range result[1:] {
		if len(v) > 0 {
			o.seen[i] = []string{string(v)}
		}
	}
	return err
}

// serve runs an operation that another node has forwarded.
func (p *process) serve(b *coordinator.Batch, words [][]byte, done func([][]byte, engine.Position, error)) {
	number, _ := strconv.Atoi(string(words[0]))
	o := *p.node.history.ops[number]
	o.at = p
	o.end = under
	o.seen = nil
	o.batch = b
	o.served = func(t *replica.Txn) { done(o.results(), t.Pos(), t.Err()) }
	o.transact()
}

// results returns what Ran reads.
func (o *operation) results() [][]byte {
	result := [][]byte{fmt.Append(nil, o.result, o.wrote, o.now)}
	for _, seen := range o.seen {
		result = append(result, []byte(strings.Join(seen, "")))
	}
	return result
}

// Foresee implements exact.EarlyResult.
func (o *operation) Foresee() [][]byte {
	if o.verb == get || o.verb == set || o.verb == setex { // they may come to the log late
		return nil
	}
	return o.results()
}

// Result implements exact.Receipted.
func (o *operation) Result() [][]byte { return o.results() }

// Publishes implements exact.Receipted.
func (o *operation) Publishes() bool { return false }
