package replica

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// smallPages makes the pages of strings small for a test.
func smallPages(t *testing.T) {
	page, most := stringPage, mostInRecord
	t.Cleanup(func() { stringPage, mostInRecord = page, most })
	stringPage, mostInRecord = 8, 20
}

// TestEditedStrings compares strings with slices, with several changes in each transaction.
func TestEditedStrings(t *testing.T) {
	smallPages(t)
	s := openPaged(t, memory.New())
	defer s.Close()
	var model [2][]byte
	rapid.Check(t, func(r *rapid.T) {
		type change struct {
			kind, key, at int
			part          []byte
		}
		changes := rapid.SliceOfN(rapid.Custom(func(r *rapid.T) change {
			return change{rapid.IntRange(0, 7).Draw(r, "kind"), rapid.IntRange(0, 1).Draw(r, "key"),
				rapid.IntRange(0, 70).Draw(r, "at"), rapid.SliceOfN(rapid.Byte(), 1, 30).Draw(r, "part")}
		}), 1, 6).Draw(r, "changes")
		before := model
		s.do(Write, func(x *Txn) {
			model = [2][]byte{bytes.Clone(before[0]), bytes.Clone(before[1])}
			for _, c := range changes {
				switch v := &model[c.key]; {
				case c.kind == 0:
					x.Set(c.key, c.part, 0)
					*v = bytes.Clone(c.part)
				case c.kind == 1 && *v != nil:
					x.Move(c.key, 1-c.key)
					model[1-c.key], *v = *v, nil
				case c.kind == 2 && *v != nil:
					x.SetExpiry(c.key, 2e12)
				default:
					x.Edit(c.key, c.at, c.part)
					*v = append(*v, make([]byte, max(c.at+len(c.part)-len(*v), 0))...)
					copy((*v)[c.at:], c.part)
				}
			}
		}, "a", "b")
		s.do(Read, func(x *Txn) {
			for i, want := range model {
				got, _ := x.Get(i)
				from := min(changes[0].at, len(want))
				if part := x.Part(i, from, len(want)); !x.Again() && (!bytes.Equal(got, want) || !bytes.Equal(part, want[from:])) {
					r.Fatalf("key %d has %x and from %d on %x, want %x", i, got, from, part, want)
				}
			}
		}, "a", "b")
	})
	if faults := faultsOf(t, liveReader{s.Store}); len(faults) > 0 {
		t.Error(faults)
	}
	s.do(MetaOnly, func(x *Txn) { x.Set(0, nil, 0) }, "a")
	s.do(MetaOnly, func(x *Txn) { x.Delete(0) }, "b")
	for s.Freeing() {
		s.FreePages()
	}
	if n := s.eng.Stats().Keys; n != 1 {
		t.Errorf("%d entries are left for one key", n)
	}
}

// TestDamagedPagesOfAString checks that reads, back-ups and Check notice a page that is lost or wrong.
func TestDamagedPagesOfAString(t *testing.T) {
	smallPages(t)
	text := bytes.Repeat([]byte("x"), 40)
	for name, damage := range map[string]engine.Change{
		"none":  {},
		"lost":  {Action: engine.Delete},
		"short": {Action: engine.Put, Body: text[:7]},
		"wrong": {Action: engine.Put, Body: []byte("12345678")},
	} {
		s := openPaged(t, memory.New())
		var page engine.Key
		s.do(Write, func(x *Txn) {
			x.Edit(0, 0, text)
			name, _ := x.PagesOf(0)
			page, _ = pageID{name, 2}.key(nil)
		}, "k")
		done := make(chan struct{})
		step := alteration{func(c *engine.Change, _ engine.Entry) { *c = damage }, done}
		s.Store.do(&engine.Txn{Keys: []engine.Key{page}, Mode: Write, Step: step}, done)

		var x Txn
		x.Reset(s.Store, Read, s.clock.Milli(), stepFunc(func(x *Txn) { x.Get(0) }))
		x.Key(KeyOf([]byte("k")))
		s.Do(&x)
		saved := false
		err := ReadStopped(liveReader{s.Store}, s.clock.Milli(), func(k *StoppedKey) error {
			saved = slices.Equal(k.String, text)
			return nil
		}, func(string) {})
		got := fmt.Sprint(errors.Is(x.Err(), engine.ErrCorrupt), len(faultsOf(t, liveReader{s.Store})) > 0, !saved, err)
		if bad := name != "none"; got != fmt.Sprint(bad, bad, bad, nil) {
			t.Errorf("%s: a read fails, Check reports, a back-up lacks it, its error: %s", name, got)
		}
		s.Close()
	}
}

// TestRecordsFreePages checks that no page or note is left after Records has removed a string in pages.
func TestRecordsFreePages(t *testing.T) {
	smallPages(t)
	s := openPaged(t, memory.New())
	defer s.Close()
	s.do(Write, func(x *Txn) { x.Edit(0, 0, make([]byte, 40)) }, "k")
	var r Records
	r.Reset(s.Store, Write, recordStep(func(r *Records) { r.Drop(0) }))
	r.Key(KeyOf([]byte("k")))
	s.DoRecords(&r)
	for s.Freeing() {
		s.FreePages()
	}
	if n := s.eng.Stats().Keys; n != 0 || r.Err() != nil {
		t.Errorf("%d entries are left; the error is %v", n, r.Err())
	}
}

// TestNoPagesBeforeAdvance checks that a store writes the old format while older members may read it.
func TestNoPagesBeforeAdvance(t *testing.T) {
	smallPages(t)
	s := openPaged(t, memory.New())
	defer s.Close()
	s.Retreat()
	s.do(Write, func(x *Txn) { x.Edit(0, 100, []byte("x")) }, "k")
	if n := s.eng.Stats().Keys; n != 1 {
		t.Errorf("the string has %d entries", n)
	}
}
