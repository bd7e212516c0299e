package replica

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/bitcask"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"pgregory.net/rapid"
)

// growSome continues to fill trees, with small pages, and may stop anywhere.
func growSome(t *rapid.T, s *Store, g **grower) {
	if *g == nil {
		*g = &grower{store: s}
	}
	(*g).rest, (*g).page = 0, rapid.IntRange(1, 3).Draw(t, "page")
	left := rapid.IntRange(0, 12).Draw(t, "pages")
	(*g).round(func() bool {
		left--
		return left < 0
	})
}

// checkParts compares the digests of a slot's parts with the model, both the stored ones and those
// that are computed from entries.
func (w model) checkParts(t rapid.TB, s *Store, slot uint16) {
	t.Helper()
	if !s.replicated {
		return
	}
	var records []Listed
	for name, r := range w {
		if k := KeyOf([]byte(name)); k.Slot == slot {
			records = append(records, Listed{k, r.Vector.Hash()})
		}
	}
	parts := []Part{{}}
	for _, l := range records {
		for bits := uint8(fanBits); bits < MostBits; bits += fanBits {
			if bits < 20 || bits > 56 {
				parts = append(parts, Part{l.Key.Hash &^ (^uint64(0) >> bits), bits})
			}
		}
	}
	for _, p := range parts {
		var want [Fan]uint64
		for _, l := range records {
			for i := range Fan {
				if c := p.Child(i); l.Key.Hash >= c.From && !c.ends(l.Key.Hash) {
					want[i] ^= contributionOf(&l.Key, l.Hash)
				}
			}
		}
		if !p.Valid() {
			t.Fatalf("%+v is not a valid part", p)
		}
		got, looked, ok, err := below(s, slot, p, len(records))
		if err != nil || !ok || got != want || looked > len(records) {
			t.Fatalf("slot %d: below %+v are %x (of %d, %v, %v), want %x", slot, p, got, looked, ok, err, want)
		}
	}
	if len(records) > 0 && s.slots[slot].tree.Load() == nil {
		if _, looked, ok, _ := below(s, slot, Part{}, len(records)-1); ok || looked != len(records)-1 {
			t.Fatalf("%d records were read although only one less is allowed (%v)", looked, ok)
		}
	}
	if done, err := s.CheckDigests(slot); err != nil || !done {
		t.Fatalf("checked: %v, %v", done, err)
	}
}

// below calls StartBelow and waits for its result.
func below(s *Store, slot uint16, p Part, most int) (sums [Fan]uint64, looked int, ok bool, err error) {
	ended := make(chan struct{})
	s.StartBelow(slot, p, most, func(b Below, e error) {
		sums = b.Sums
		looked = b.Looked
		ok = b.Versioned
		err = e
		close(ended)
	})
	<-ended
	return sums, looked, ok, err
}

// TestTreeAgainstScan checks the digests of parts for every engine, after any writes, deletes,
// drops, expiries and sweeps, while trees grow, shrink and are partly filled, and after a restart.
func TestTreeAgainstScan(t *testing.T) {
	for name, open := range treeEngines(t) {
		t.Run(name, func(t *testing.T) { rapid.Check(t, func(rt *rapid.T) { treeAgainstScan(rt, open(rt)) }) })
	}
}

// treeEngines returns functions that open engines. Each call of the inner function opens the same
// engine again.
func treeEngines(t *testing.T) map[string]func(*rapid.T) func() engine.Engine {
	var n atomic.Int64
	dir := t.TempDir()
	must := func(t *rapid.T, e engine.Engine, err error) engine.Engine {
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	return map[string]func(*rapid.T) func() engine.Engine{
		"memory": func(t *rapid.T) func() engine.Engine {
			e := &noting{Engine: memory.New()}
			t.Cleanup(func() { e.Engine.Close() })
			return func() engine.Engine { return e }
		},
		"bitcask": func(t *rapid.T) func() engine.Engine {
			at := fmt.Sprint(dir, "/bitcask", n.Add(1))
			return func() engine.Engine {
				e, err := bitcask.Open(bitcask.Options{Dir: at, Fsync: engine.FsyncNo, ReadPool: 2})
				return must(t, e, err)
			}
		},
		"lsm": func(t *rapid.T) func() engine.Engine {
			at := fmt.Sprint(dir, "/lsm", n.Add(1))
			return func() engine.Engine {
				e, err := lsm.Open(lsm.Options{Dir: at, Fsync: engine.FsyncNo, MemtableBytes: 1 << 20, CacheBytes: 1 << 20, Workers: 2})
				return must(t, e, err)
			}
		},
	}
}

func treeAgainstScan(t *rapid.T, open func() engine.Engine) {
	ms := int64(1_700_000_000_000)
	clock := record.NewClock(func() int64 { return ms })
	start := func() *Store {
		return Open(Options{Engine: open(), Actor: 1, Clock: clock, Replicated: true, Manual: rapid.Bool().Draw(t, "manual"), partKeys: 2, Log: slog.New(slog.DiscardHandler)})
	}
	s := start()
	s.SetActiveExpire(false)
	defer func() { s.Close() }()
	var grown *grower
	held := model{}
	slot := KeyOf([]byte("{a}0")).Slot
	for range rapid.IntRange(1, 8).Draw(t, "steps") {
		switch rapid.SampledFrom([]string{"put", "put", "put", "drop", "sweep", "grow", "grow", "restart"}).Draw(t, "what") {
		case "put":
			putSome(t, s, held, ms)
		case "drop":
			var names []string
			for i := range 200 {
				if name := fmt.Sprint("{a}", i); rapid.Bool().Draw(t, "drop") {
					names = append(names, name)
				}
			}
			changeSome(t, s, names, func(r *Records, i int, name string) {
				r.Drop(i)
				delete(held, name)
			})
		case "sweep":
			ms += cutAfter + 10
			newSweeper(s).round(func() bool { return false })
		case "grow":
			growSome(t, s, &grown)
		case "restart":
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			grown, s = nil, start()
			s.SetActiveExpire(false)
		}
		held.checkParts(t, s, slot)
	}
}

// putSome writes tombstones and values, some with an expiry.
func putSome(t *rapid.T, s *Store, held model, ms int64) {
	from, n := rapid.IntRange(0, 150).Draw(t, "from"), rapid.IntRange(1, 50).Draw(t, "n")
	ttl := rapid.SampledFrom([]int64{0, 5}).Draw(t, "ttl")
	deleted := rapid.Bool().Draw(t, "deleted")
	var names []string
	for i := range n {
		names = append(names, fmt.Sprint("{a}", from+i))
	}
	changeSome(t, s, names, func(r *Records, i int, name string) {
		w, at := held[name], ms+ttl
		if ttl == 0 {
			at = 0
		}
		dot := record.Dot{Actor: s.Actor(), HLC: s.Clock().After(w.Vector.Max(), ms)}
		m := w.Put(dot, record.NewValue([]byte("v"), at))
		if deleted {
			m = w.Delete(dot)
		}
		r.Put(i, &m)
		held[name] = copied(&m)
	})
}

func changeSome(t *rapid.T, s *Store, names []string, f func(r *Records, i int, name string)) {
	if len(names) == 0 {
		return
	}
	var r Records
	r.Reset(s, MetaOnly, recordStep(func(r *Records) {
		for i, name := range names {
			f(r, i, name)
		}
	}))
	for _, name := range names {
		r.Key(KeyOf([]byte(name)))
	}
	s.DoRecords(&r)
	if r.Err() != nil {
		t.Fatal(r.Err())
	}
}

// TestTreeWhileWritten writes to a slot from many goroutines while its tree is computed again and
// again.
func TestTreeWhileWritten(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	slot := KeyOf([]byte("{a}0")).Slot
	write := func(w, i int) {
		var r Records
		r.Reset(b.Store, MetaOnly, recordStep(func(r *Records) {
			w := (&record.Versioned{}).Put(record.Dot{Actor: uint64(w + 1), HLC: b.Clock().Next()}, record.NewValue(nil, 0))
			if i%5 == 0 {
				r.Drop(0)
			} else {
				r.Put(0, &w)
			}
		}))
		r.Key(KeyOf(fmt.Append(nil, "{a}", (i*7+w*50)%300)))
		b.DoRecords(&r)
	}
	for i := range 300 { // a slot with few keys has no tree
		write(0, i)
	}
	var wg sync.WaitGroup
	stop := make(chan struct{})
	for w := range 4 {
		wg.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
					write(w, i)
				}
			}
		})
	}
	ready, g := 0, &grower{store: b.Store, page: 16}
	for i := 0; ready < 300 && i < 1_000_000; i++ {
		if i%2 == 0 {
			b.slots[slot].forget()
		}
		g.slot, g.rest = int(slot), 0
		g.tend(slot, func() bool { return false })
		if x := b.slots[slot].tree.Load(); x != nil && x.ready.Load() {
			ready++
		}
	}
	close(stop)
	wg.Wait()
	g.tend(slot, func() bool { return false })
	if done, err := b.CheckDigests(slot); err != nil || !done || ready < 300 {
		t.Errorf("checked: %v, %v; %d of the trees were ready", done, err, ready)
	}
}

// TestTreeEndsInAWrite checks that the tree includes a write after the last record that happens
// just when the tree is completed.
func TestTreeEndsInAWrite(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	var names []string
	for i := range 40 {
		names = append(names, fmt.Sprint("{a}", i))
	}
	slices.SortFunc(names, func(x, y string) int { return cmp.Compare(KeyOf([]byte(x)).Hash, KeyOf([]byte(y)).Hash) })
	put := func(name string) {
		b.put(name, (&record.Versioned{}).Put(b.dot(1, &record.Versioned{}), record.NewValue(nil, 0)))
	}
	for _, name := range names[:39] {
		put(name)
	}
	slot := KeyOf([]byte(names[0])).Slot
	b.eng.scanned = func() {
		b.eng.scanned = nil
		put(names[39])
	}
	g := &grower{store: b.Store, page: treePage}
	g.tend(slot, func() bool { return false })
	for range 2 {
		if done, err := b.CheckDigests(slot); !done || err != nil {
			t.Fatalf("checked: %v, %v", done, err)
		}
		g.tend(slot, func() bool { return false })
	}
	if x := b.slots[slot].tree.Load(); x == nil || !x.ready.Load() {
		t.Error("there is no tree at the end")
	}
}

// TestTreeBounds checks the number of stored parts for a number of records.
func TestTreeBounds(t *testing.T) {
	s := &Store{replicated: true, partKeys: partKeys}
	for _, c := range []struct {
		records    int64
		have, want uint8
	}{
		{0, 0, 0}, {1024, 0, 0}, {1025, 0, 4}, {16 << 10, 4, 4}, {16<<10 + 1, 4, 8}, {1 << 40, 12, 16},
		{256, 4, 4}, {255, 4, 0}, {4 << 10, 8, 8}, {4<<10 - 1, 8, 4}, {0, 16, 0},
	} {
		if got := s.bitsFor(c.records, c.have); got != c.want {
			t.Errorf("%d records, %d bits: %d bits, want %d", c.records, c.have, got, c.want)
		}
	}
}

func TestParts(t *testing.T) {
	for p, want := range map[Part]bool{
		{}: true, {0, 4}: true, {1 << 60, 4}: true, {1 << 59, 4}: false, {0, 3}: false, {1, 0}: false,
		{1, 64}: true, {1 << 4, 60}: true, {1, 60}: false, {0, 68}: false,
	} {
		if p.Valid() != want {
			t.Errorf("%+v is valid: %v", p, !want)
		}
	}
	last := Part{}
	for range 16 {
		last = last.Child(15)
	}
	if last != (Part{^uint64(0), 64}) || last.Next() != 0 || (Part{}).Next() != 0 {
		t.Errorf("the last part is %+v, and ends at %x", last, last.Next())
	}
}

// TestCheckDigestsSees checks that CheckDigests finds a wrong digest.
func TestCheckDigestsSees(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	k := KeyOf([]byte("{a}0"))
	for i := range 20 {
		b.put(fmt.Sprint("{a}", i), (&record.Versioned{}).Put(b.dot(1, &record.Versioned{}), record.NewValue(nil, 0)))
	}
	b.slots[k.Slot].fold(k.Hash, 1)
	if done, err := b.CheckDigests(k.Slot); !done || err == nil {
		t.Errorf("the slot's: %v, %v", done, err)
	}
	b.slots[k.Slot].fold(k.Hash, 1)
	(&grower{store: b.Store, page: treePage}).round(func() bool { return false })
	if done, err := b.CheckDigests(k.Slot); !done || err != nil {
		t.Errorf("%v, %v", done, err)
	}
	b.slots[k.Slot].tree.Load().fold(k.Hash, 1)
	if done, err := b.CheckDigests(k.Slot); !done || err == nil {
		t.Errorf("a part's: %v, %v", done, err)
	}
}
