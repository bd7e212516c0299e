package replica

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
)

// liveReader reads the entries of a store that nobody changes.
type liveReader struct{ *Store }

func (r liveReader) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	s := engine.Scan{Slot: slot, Space: space, Visit: visitFunc(visit)}
	r.scan(&s, true)
	return s.Err
}

func (r liveReader) Get(k engine.Key) (engine.Entry, error) {
	all, err := r.read([]engine.Key{k})
	return all[0], err
}

type visitFunc func(engine.Key, engine.Meta)

func (f visitFunc) Visit(k engine.Key, e engine.Entry) bool {
	f(k, e.Meta)
	return true
}

// faultsOf returns what Check reports.
func faultsOf(t *testing.T, r engine.Reader) (faults []string) {
	t.Helper()
	if err := Check(r, func(fault string) { faults = append(faults, fault) }); err != nil {
		t.Fatal(err)
	}
	return faults
}

func openPaged(t *testing.T, e engine.Engine) pagedStore {
	return pagedStore{t, Open(Options{Engine: e, Clock: record.NewClock(func() int64 { return 1e12 }), Actor: 1, Manual: true})}
}

// TestCheck damages a store, and looks for the fault that Check must report.
func TestCheck(t *testing.T) {
	s := openPaged(t, memory.New())
	defer s.Close()
	fill := func(z *collection.SortedSet) {
		for i := range 3000 {
			z.Set(fmt.Append(nil, "member:", i), float64(i))
		}
	}
	// alter changes an entry of a space, the middle one of the first slot that has any.
	alter := func(space uint8, f func(c *engine.Change, old engine.Entry)) {
		var keys []engine.Key
		for slot := range uint16(engine.Slots) {
			err := liveReader{s.Store}.Each(slot, space, func(k engine.Key, _ engine.Meta) {
				k.Name = slices.Clone(k.Name)
				keys = append(keys, k)
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		done := make(chan struct{})
		x := engine.Txn{Keys: keys[len(keys)/2:][:1], Mode: engine.Write, Step: alteration{f, done}}
		s.Store.do(&x, done)
	}
	remove := func(c *engine.Change, _ engine.Entry) { c.Action = engine.Delete }
	for _, test := range []struct {
		space uint8
		f     func(c *engine.Change, old engine.Entry)
		want  string
	}{
		{pageSpace, remove, `key "big": page * is missing`},
		{pageSpace, func(c *engine.Change, old engine.Entry) {
			*c = engine.Change{Action: engine.Put, Meta: old.Meta, Body: slices.Clone(old.Value[:len(old.Value)-1])}
		}, `key "big": page * is damaged`},
		{noteSpace, remove, `key "big": the note of its pages is missing`},
		{0, func(c *engine.Change, old engine.Entry) {
			*c = engine.Change{Action: engine.Put, Meta: old.Meta, Body: slices.Clone(old.Value[:20])}
		}, `key "big": the record is damaged: *`},
		{0, remove, `key "big": there is a note of its pages, but the key has none`},
		{0, remove, `the former key "big": pages that it does not use: *`},
	} {
		s.change("big", fill)
		if faults := faultsOf(t, liveReader{s.Store}); len(faults) > 0 {
			t.Fatalf("nothing is wrong, but Check reports %q", faults)
		}
		alter(test.space, test.f)
		faults := faultsOf(t, liveReader{s.Store})
		if !slices.ContainsFunc(faults, func(f string) bool {
			ok, _ := filepath.Match(test.want, f)
			return ok
		}) {
			t.Errorf("Check reports %q, want %q", faults, test.want)
		}
		if err := s.Empty(); err != nil {
			t.Fatal(err)
		}
	}
}

// alteration is a step that changes one entry.
type alteration struct {
	f    func(c *engine.Change, old engine.Entry)
	done chan struct{}
}

func (a alteration) Decide(t *engine.Txn) { a.f(&t.New[0], t.Old[0]) }
func (a alteration) Done(*engine.Txn)     { close(a.done) }
