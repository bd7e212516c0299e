package replica

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// owners are the leader and a follower of the slots of database 1, whose keys need no move.
type owners struct {
	*testing.T
	leader, follower *Logged
	state            slotlog.State
}

func openOwners(t *testing.T, advanced bool) *owners {
	open := func() *Logged {
		s := Open(Options{Engine: memory.New(), Clock: record.NewClock(func() int64 { return 1e12 }),
			Actor: 10, Replicated: true, Manual: true})
		t.Cleanup(func() { s.Close() })
		l := s.OpenLogged(time.Minute)
		if advanced {
			s.Advance()
		}
		return l
	}
	return &owners{T: t, leader: open(), follower: open(), state: slotlog.State{Version: slotlog.Version{Term: 5}, Promised: 5}}
}

// lead runs a step at the leader, and returns the changes for the follower.
func (o *owners) lead(key string, step stepFunc) []byte {
	o.state.Version.N++
	x, j := new(Txn), &Journal{Version: o.state.Version, Most: 15 << 20}
	x.Reset(o.leader.plain, Write, 1e12, step)
	x.Key(KeyIn(1, []byte(key)))
	o.leader.Bind(x, x.Binding(step), j)
	o.leader.store.Do(x)
	if x.Err() != nil || !j.Wrote {
		o.Fatalf("nothing was written: %v", x.Err())
	}
	return j.Changes
}

// write runs a step at the leader, has the follower store it, and returns the bytes of its changes.
func (o *owners) write(key string, step stepFunc) int {
	var got results
	changes := o.lead(key, step)
	o.follower.Apply(&Sent{Slot: KeyIn(1, nil).Slot, Changes: changes, To: o.state, Done: &got})
	if len(got) != 1 || got[0].Err != nil {
		o.Fatalf("the follower has the results %v", got)
	}
	return len(changes)
}

// wantEqual compares the entries of both.
func (o *owners) wantEqual() {
	o.Helper()
	var entries [2]string
	slot := KeyIn(1, nil).Slot
	for i, l := range []*Logged{o.leader, o.follower} {
		for _, space := range Spaces(slot) {
			l.List(slot, Range{Space: space, Last: 1<<64 - 1}, 1<<20, true, func(x Listing, err error) {
				entries[i] += fmt.Sprintln(x, err)
			})
		}
		entries[i] += fmt.Sprint(l.plain.Keys(), l.garbage.Load())
	}
	if entries[0] != entries[1] {
		o.Error("the follower's entries differ from the leader's")
	}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(n)}).Read(b)
	return b
}

func hashStep(expireAt int64, f func(*collection.Hash)) stepFunc {
	return func(x *Txn) {
		body, _ := x.Get(0)
		h, _ := x.Collections().Hash(body)
		h.Use(x.Pages())
		f(h)
		x.SetAs(record.Hash, 0, h.Append(nil), expireAt)
	}
}

func sortedStep(f func(*collection.SortedSet)) stepFunc {
	return func(x *Txn) {
		body, _ := x.Get(0)
		z, _ := x.Collections().SortedSet(body)
		z.Use(x.Pages())
		f(z)
		x.SetAs(record.SortedSet, 0, z.Append(nil), 0)
	}
}

// TestBytesForFollowers bounds the mean length of the changes for small changes of large values.
func TestBytesForFollowers(t *testing.T) {
	const members, size = 5000, 1_000_000
	member := func(i int) []byte { return fmt.Append(nil, "player:", i%members) }
	session := hashStep(2e12, func(h *collection.Hash) {
		for i := range 10 {
			h.Set(fmt.Append(nil, "field", i), randomBytes(1000+i))
			h.Set(fmt.Append(nil, "count", i), []byte("0"))
		}
	})
	board := sortedStep(func(z *collection.SortedSet) {
		for i := range members {
			z.Set(member(i*7919), float64(i*31%members))
		}
	})
	large := stepFunc(func(x *Txn) { x.Set(0, randomBytes(size), 2e12) })
	for _, tt := range []struct {
		name   string
		create stepFunc
		change func(i int) stepFunc
		most   int
	}{
		{"HSET and EXPIRE", session, func(i int) stepFunc {
			return hashStep(2e12+int64(i)*1000, func(h *collection.Hash) {
				h.Set([]byte("count1"), fmt.Append(nil, i*i))
				h.Set([]byte("count8"), fmt.Append(nil, i))
			})
		}, 110},
		{"ZADD", board, func(i int) stepFunc {
			return sortedStep(func(z *collection.SortedSet) { z.Set(member(i*7919), float64(i*104729%members)+0.5) })
		}, 300},
		{"EXPIRE", large, func(i int) stepFunc { return func(x *Txn) { x.SetExpiry(0, 2e12+int64(i)*1000) } }, 60},
		{"SETBIT", large, func(i int) stepFunc { return func(x *Txn) { x.Edit(0, i*104729%size, []byte{byte(i)}) } }, 90},
		{"APPEND", large, func(int) stepFunc { return func(x *Txn) { x.Edit(0, x.Size(0), []byte("0123456789")) } }, 100},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const changes = 100
			o, sum := openOwners(t, true), 0
			o.write("key", tt.create)
			o.write("key", tt.change(0)) // a string moves to pages
			for i := range changes {
				sum += o.write("key", tt.change(i+1))
			}
			t.Logf("%d bytes", sum/changes)
			if sum/changes > tt.most {
				t.Errorf("a change takes %d bytes, want at most %d", sum/changes, tt.most)
			}
			o.wantEqual()
		})
	}
}

// TestNoDifferencesForOlderVersions checks that a cluster that has not advanced gets only what version 0.2.0 can read.
func TestNoDifferencesForOlderVersions(t *testing.T) {
	for _, advanced := range []bool{false, true} {
		o := openOwners(t, advanced)
		o.write("key", func(x *Txn) { x.Set(0, bytes.Repeat([]byte("v"), 1000), 0) })
		var c slotlog.Change
		r := slotlog.NewReader(o.lead("key", func(x *Txn) { x.Edit(0, 500, []byte("w")) }))
		r.Change(&c)
		if !c.Edits() || (c.Hunks() != nil) != advanced {
			t.Errorf("advanced: %v; the change is %+v", advanced, c)
		}
	}
}

// TestLaterWrites has a follower store runs of writes that change, remove and create the same entries.
func TestLaterWrites(t *testing.T) {
	smallPages(t)
	for _, advanced := range []bool{false, true} {
		o, random := openOwners(t, advanced), rand.New(rand.NewPCG(1, 2))
		for range 60 {
			var all [][]byte
			for range 1 + random.IntN(12) {
				kind, at, part := random.IntN(8), random.IntN(300), randomBytes(1+random.IntN(40))
				all = append(all, o.lead(fmt.Sprint(random.IntN(3)), func(x *Txn) {
					switch {
					case kind == 0 && x.Exists(0):
						x.Delete(0)
					case kind == 1:
						x.Set(0, bytes.Repeat(part, 10), 2e12)
					default:
						x.Edit(0, at, part)
					}
				}))
			}
			var got results
			o.follower.Apply(&Sent{Slot: KeyIn(1, nil).Slot, Changes: all[0], Later: all[1:], To: o.state, Done: &got})
			if len(got) != 1 || got[0].Err != nil {
				t.Fatalf("the follower has the results %v", got)
			}
		}
		o.wantEqual()
	}
}

// TestAKeyExistsWithinARun checks that WATCH can notice a key that one write creates and a later one removes.
func TestAKeyExistsWithinARun(t *testing.T) {
	o, k := openOwners(t, true), KeyIn(1, []byte("key"))
	created := o.lead("key", func(x *Txn) { x.Set(0, []byte("v"), 0) })
	removed := o.lead("key", func(x *Txn) { x.Delete(0) })
	before := o.follower.store.versionOfMissing(&k).Load()
	o.follower.Apply(&Sent{Slot: k.Slot, Changes: created, Later: [][]byte{removed}, To: o.state, Done: new(results)})
	if o.follower.store.versionOfMissing(&k).Load() == before {
		t.Error("the missing key has its earlier version")
	}
}
