package replica

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
)

type stepFunc func(t *Txn)

// Decide implements Step. A missing page makes the step panic.
func (f stepFunc) Decide(t *Txn) {
	defer func() {
		if t.Again() {
			_ = recover()
		}
	}()
	f(t)
}

func (f stepFunc) Done(*Txn) {}

// pagedStore is a store with large sorted sets.
type pagedStore struct {
	*testing.T
	*Store
}

func (s pagedStore) do(mode engine.Mode, step stepFunc, keys ...string) {
	s.Helper()
	var x Txn
	x.Reset(s.Store, mode, s.clock.Milli(), step)
	for _, k := range keys {
		x.Key(KeyOf([]byte(k)))
	}
	s.Do(&x)
	if x.Err() != nil {
		s.Fatal(x.Err())
	}
}

// change opens the sorted set under a key, and stores what f makes of it.
func (s pagedStore) change(key string, f func(z *collection.SortedSet)) {
	s.Helper()
	s.do(Write, func(x *Txn) {
		z := s.open(x, 0)
		f(z)
		x.SetAs(record.SortedSet, 0, z.Append(nil), 0)
	}, key)
}

func (s pagedStore) open(x *Txn, i int) *collection.SortedSet {
	body, _ := x.Get(i)
	z, err := collection.OpenSortedSet(body)
	if err != nil {
		s.Fatal(err)
	}
	z.Use(x.Pages())
	return z
}

// entries returns the number of entries in a space.
func (s pagedStore) entries(space uint8) (n int64) {
	for slot := range uint16(engine.Slots) {
		n += s.eng.Len(slot, space)
	}
	return n
}

func (s pagedStore) check(key string, want int64) {
	s.Helper()
	s.do(Read, func(x *Txn) {
		z := s.open(x, 0)
		n := int64(0)
		for member, score := range z.From(0) {
			if got, ok := z.Score(member); !ok || got != score {
				s.Fatalf("%s has score %v, and %v by member", member, score, got)
			}
			n++
		}
		if n != want || z.Len() != want {
			s.Fatalf("%s has %d members, counts %d, want %d", key, n, z.Len(), want)
		}
	}, key)
}

func TestPagesOutsideOfRecords(t *testing.T) {
	s := pagedStore{t, Open(Options{Engine: memory.New(), Clock: record.NewClock(func() int64 { return 1e12 }), Actor: 1, Manual: true})}
	defer s.Close()
	const members = 5000
	for i := range members {
		s.change("a", func(z *collection.SortedSet) { z.Set(fmt.Append(nil, "member:", i), float64(i%100)) })
	}
	s.check("a", members)
	pages := s.entries(pageSpace)
	if pages < 100 || s.Keys() != 1 {
		t.Fatalf("%d pages are outside of the record, and there are %d keys", pages, s.Keys())
	}

	rename := func(x *Txn) {
		body, _ := x.Get(0)
		x.SetAs(record.SortedSet, 1, append([]byte(nil), body...), 0)
		x.Delete(0)
	}
	s.do(Write, rename, "a", "b")
	s.Sweep()
	s.check("b", members)
	if n := s.entries(pageSpace); n != pages {
		t.Errorf("after a key was renamed, there are %d pages, not %d", n, pages)
	}

	for name, remove := range map[string]func(){
		"deleted":     func() { s.do(MetaOnly, func(x *Txn) { x.Delete(0) }, "b") },
		"overwritten": func() { s.do(MetaOnly, func(x *Txn) { x.Set(0, []byte("text"), 0) }, "b") },
		"cleared": func() {
			if _, err := s.Clear(nil, true); err != nil {
				t.Fatal(err)
			}
		},
		"removed by the transaction that made it": func() {
			s.do(Write, func(x *Txn) {
				z := s.open(x, 0)
				for i := range members {
					z.Set(fmt.Append(nil, "member:", i), float64(i))
				}
				x.SetAs(record.SortedSet, 0, z.Append(nil), 0)
				x.Delete(0)
				x.Delete(1)
			}, "new", "b")
		},
		"emptied": func() {
			s.do(Write, func(x *Txn) {
				z := s.open(x, 0)
				z.Delete(0, z.Len())
				x.Delete(0)
			}, "b")
		},
	} {
		s.do(Write, func(x *Txn) { x.Delete(0) }, "b")
		s.change("b", func(z *collection.SortedSet) {
			for i := range members {
				z.Set(fmt.Append(nil, "member:", i), float64(i))
			}
		})
		s.check("b", members)
		remove()
		s.Sweep()
		if n, notes := s.entries(pageSpace), s.entries(garbageSpace)+s.entries(noteSpace); n != 0 || notes != 0 {
			t.Errorf("%s: %d pages remain, and %d notes", name, n, notes)
		}
	}
}

// TestPagesLeaveLittleGarbage adds members to a large hash. Only the split of a page may allocate.
func TestPagesLeaveLittleGarbage(t *testing.T) {
	s := Open(Options{Engine: memory.New(), Clock: record.NewClock(func() int64 { return 1e12 }), Actor: 1, Manual: true})
	defer s.Close()
	const batch = 32
	var x Txn
	key, field, n := []byte("h"), make([]byte, 8), uint64(0)
	step := stepFunc(func(x *Txn) {
		body, _ := x.Get(0)
		h, err := x.Collections().Hash(body)
		if err != nil {
			t.Fatal(err)
		}
		h.Use(x.Pages())
		for i := range uint64(batch) {
			binary.BigEndian.PutUint64(field, n+i)
			h.Set(field, field)
		}
		x.SetAs(record.Hash, 0, h.Body(), 0)
	})
	add := func() {
		x.Reset(s, Write, s.clock.Milli(), step)
		x.Key(KeyOf(key))
		s.Do(&x)
		if x.Err() != nil {
			t.Fatal(x.Err())
		}
		n += batch
	}
	for range 300 {
		add()
	}
	if got := testing.AllocsPerRun(200, add); got > batch/4 {
		t.Errorf("%v allocations for %d members", got, batch)
	}
}
