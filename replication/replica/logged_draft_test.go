package replica

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// drafting is a group whose draft fetches from the leader of some owners.
type drafting struct {
	*owners
	draft   *Draft
	fetches int
}

var someGroup = slotlog.Group{Term: 5, N: 9}

func (o *owners) newDraft(most int) *drafting {
	d := &drafting{owners: o}
	d.draft = o.follower.NewDraft(d, most, HotPages{})
	return d
}

func (d *drafting) Failure(uint16) error { return engine.ErrBroken }

func (d *drafting) Fetch(keys []engine.Key) {
	d.fetches++
	for _, k := range keys {
		f, err := d.leader.NewFetch([]engine.Key{k})
		if err != nil {
			d.Fatal(err)
		}
		if f.Txn == nil {
			f.Read(func(engine.Position, error) {})
		} else {
			d.leader.Bind(f.Txn, f.Txn.Binding(f), new(Journal))
			d.leader.store.Do(f.Txn)
		}
		if n, err := d.draft.Add([]engine.Key{k}, f.Answer); n != 1 || err != nil {
			d.Fatal(n, err)
		}
	}
}

// run runs a step on the key k of databases 1 and 2.
func (d *drafting) run(step stepFunc) error {
	x := new(Txn)
	x.Reset(d.follower.plain, Write, 1e12, step)
	x.Key(KeyIn(1, []byte("k")))
	x.Key(KeyIn(2, []byte("k")))
	err := d.draft.Decide(x, x.Binding(step))
	if err == nil {
		_, err = d.draft.Keep(x)
	}
	return err
}

// each makes a write at the leader of each slot that the draft has changed, and has the follower store it.
func (d *drafting) each(write func(slot uint16, changes []byte, j *Journal, done func(engine.Position, error))) {
	all := d.draft.Changes()
	for _, slot := range slices.Sorted(maps.Keys(all)) {
		d.state.Version.N++
		j, ended := &Journal{Version: d.state.Version, Most: 15 << 20}, make(chan error, 2)
		write(slot, all[slot], j, func(_ engine.Position, err error) { ended <- err })
		if err := <-ended; err != nil || !j.Wrote {
			d.Fatalf("nothing was written: %v", err)
		}
		done := func(_ engine.Position, err error) { ended <- err }
		d.follower.Apply(&Sent{Slot: slot, Changes: j.Changes, To: d.state, Done: finishing{j, done}})
		if err := <-ended; err != nil {
			d.Fatal(err)
		}
	}
}

func (d *drafting) prepare() {
	d.each(func(slot uint16, changes []byte, j *Journal, done func(engine.Position, error)) {
		d.leader.Prepare(slot, someGroup, changes, j, done)
	})
}

func (d *drafting) finish(committed bool) {
	d.each(func(slot uint16, _ []byte, j *Journal, done func(engine.Position, error)) {
		d.leader.Finish(slot, committed, j, done)
	})
}

// values returns what a new draft finds under both keys.
func (o *owners) values() (found string) {
	_ = o.newDraft(1000).run(func(x *Txn) {
		first, _ := x.Get(0)
		second, _ := x.Get(1)
		found = fmt.Sprintf("%s,%s", first, second)
	})
	return found
}

func (o *owners) wantIntent(want slotlog.Group) {
	o.Helper()
	for _, l := range []*Logged{o.leader, o.follower} {
		l.Intent(KeyIn(1, nil).Slot, func(g slotlog.Group, err error) {
			if g != want || err != nil {
				o.Errorf("the intent is that of %v (%v), want %v", g, err, want)
			}
		})
	}
}

func TestIntentCountsOnlyWhenCommitted(t *testing.T) {
	for committed, want := range map[bool]string{true: "ab,old", false: "old,"} {
		o := openOwners(t, true)
		o.write("k", func(x *Txn) { x.Set(0, []byte("old"), 0) })
		d := o.newDraft(1 << 20)
		for _, step := range []stepFunc{
			func(x *Txn) { x.Move(0, 1) },
			func(x *Txn) { x.Edit(0, x.Size(0), []byte("a")) },
			func(x *Txn) { x.Edit(0, x.Size(0), []byte("b")) },
		} {
			if err := d.run(step); err != nil {
				t.Fatal(err)
			}
		}
		d.prepare()
		o.wantIntent(someGroup)
		if got := o.values(); got != "old," {
			t.Errorf("the values beside the intent are %q", got)
		}
		d.finish(committed)
		o.wantIntent(slotlog.Group{})
		o.wantEqual()
		if got := o.values(); got != want {
			t.Errorf("committed is %v, and the values are %q", committed, got)
		}
	}
}

func TestFullDraftKeepsEarlierChanges(t *testing.T) {
	o := openOwners(t, true)
	d := o.newDraft(1000)
	for range 100 { // a key that changes again needs no more room
		if err := d.run(func(x *Txn) { x.Set(0, []byte("fits"), 0) }); err != nil {
			t.Fatal(err)
		}
	}
	err := d.run(func(x *Txn) {
		x.Delete(0)
		x.Set(1, make([]byte, 1000), 0)
	})
	d.prepare()
	d.finish(true)
	if got := o.values(); err != ErrDraftFull || got != "fits," {
		t.Errorf("the error is %v, and the values are %q", err, got)
	}
}

// TestPagesFollowTheirKey moves large values to another slot. Its log must have all their pages.
func TestPagesFollowTheirKey(t *testing.T) {
	const fields = 3000
	for name, create := range map[string]stepFunc{
		"string": func(x *Txn) { x.Edit(0, 300_000, randomBytes(50_000)) },
		"hash": hashStep(0, func(h *collection.Hash) {
			for i := range fields {
				h.Set(fmt.Append(nil, i), randomBytes(100))
			}
		}),
	} {
		o := openOwners(t, true)
		o.write("k", create)
		pages := func(database uint8) int64 { return o.leader.store.eng.Len(KeyIn(database, nil).Slot, pageSpace) }
		before, d := pages(1), o.newDraft(1<<20)
		if err := d.run(func(x *Txn) { x.Move(0, 1) }); err != nil {
			t.Fatal(err)
		}
		d.prepare()
		d.finish(true)
		if before < 20 || pages(2) != before || o.leader.garbage.Load() != 1 || d.fetches > 10 {
			t.Errorf("%s: %d of %d pages were copied with %d fetches; %d values are garbage",
				name, pages(2), before, d.fetches, o.leader.garbage.Load())
		}
		err := o.newDraft(1000).run(func(x *Txn) {
			body, _ := x.Get(1)
			whole := bytes.HasSuffix(body, randomBytes(50_000))
			if name == "hash" {
				h, _ := x.Collections().Hash(body)
				h.Use(x.Pages())
				_, whole = h.Get(fmt.Append(nil, fields/2))
			}
			if named, _ := x.PagesOf(1); !whole || uint16(named&slotMask) != x.KeyAt(1).Slot {
				t.Errorf("%s: the value is not whole, or its pages are elsewhere", name)
			}
		})
		if err != nil {
			t.Error(err)
		}
	}
}

func TestCommitEntries(t *testing.T) {
	o := openOwners(t, true)
	commit := func(g slotlog.Group, c slotlog.Commit) {
		o.leader.Commit(g, c, &Journal{Version: o.state.Version}, func(_ engine.Position, err error) {
			if err != nil {
				t.Fatal(err)
			}
		})
	}
	want := func(g slotlog.Group, slots ...uint16) {
		t.Helper()
		o.leader.Committed(g, func(got []uint16, err error) {
			if err != nil || !slices.Equal(got, slots) {
				t.Errorf("%v has the slots %v (%v), want %v", g, got, err, slots)
			}
		})
	}
	first, second := someGroup, someGroup.Next()
	commit(first, slotlog.Commit{Slots: []uint16{0, 7}})
	want(first, 0, 7)
	want(second)
	commit(second, slotlog.Commit{Slots: []uint16{8}, Finished: []slotlog.Group{first, first}})
	want(first)
	want(second, 8)
	commit(slotlog.Group{}, slotlog.Commit{Finished: []slotlog.Group{second}})
	want(second)
	want(slotlog.Group{})
}

func FuzzFetched(f *testing.F) {
	keys := []engine.Key{KeyIn(1, []byte("a")), KeyIn(1, []byte("b"))}
	first := appendEntry([]byte{1, 2}, &keys[0], &engine.Entry{Found: true, Value: []byte("value")})
	f.Add(first)
	f.Add(appendEntry(append(first, 0, 0), &keys[1], new(engine.Entry)))
	f.Fuzz(func(t *testing.T, answer []byte) {
		if all, err := decodeFetched(keys, answer); err == nil && (len(all) == 0 || len(all) > len(keys)) {
			t.Fatalf("%d entries for %d keys", len(all), len(keys))
		}
		_ = ChangedKeys(keys[0].Slot, answer)
	})
}

func TestHotPagesComeWithTheKeys(t *testing.T) {
	o, hot := openOwners(t, true), HotPages{}
	o.write("k", hashStep(0, func(h *collection.Hash) {
		for i := range 3000 {
			h.Set(fmt.Append(nil, i), randomBytes(100))
		}
	}))
	var fetches [3]int
	for i := range fetches {
		d := &drafting{owners: o}
		d.draft = o.follower.NewDraft(d, 1<<20, hot)
		if err := d.run(hashStep(0, func(h *collection.Hash) { h.Set([]byte("7"), nil) })); err != nil {
			t.Fatal(err)
		}
		fetches[i] = d.fetches
	}
	if fetches[0] <= 2 || fetches[1] != 2 || fetches[2] != 2 { // one for each key
		t.Errorf("the drafts have fetched %v times", fetches)
	}
}
