package collection

import (
	"fmt"
	"testing"
)

// countingStore counts the pages that are read and written.
type countingStore struct {
	pageStore
	reads, writes int
	frozen        bool // writes are only counted
}

func (s *countingStore) Read(name, page uint64) ([]byte, uint32) {
	s.reads++
	return s.pageStore.Read(name, page)
}

func (s *countingStore) Write(name, page uint64, ref uint32, b []byte) {
	s.writes++
	if !s.frozen {
		s.pageStore.Write(name, page, ref, b)
	}
}

// teamStream returns a stream with a group "team" of n consumers, each with ten pending entries, and n other groups.
func teamStream(n int, advanced bool) *Stream {
	s, _ := OpenStream(nil)
	if advanced {
		s.Advance()
	}
	s.AddGroup([]byte("team"), StreamID{}, 0)
	g := s.Group([]byte("team"))
	for i := range n {
		s.AddGroup(fmt.Append(nil, "group:", i), StreamID{}, 0)
		c, _ := g.See(fmt.Append(nil, "consumer:", i), 1)
		for range 10 {
			s.Add(StreamID{Ms: s.Last.Ms + 1}, [][]byte{[]byte("job"), make([]byte, 100)})
			g.Set(Pending{ID: s.Last, Consumer: c, Time: 1, Count: 1})
		}
	}
	return s
}

// TestGroupCosts checks that a command needs few pages and no memory among thousands of groups and consumers.
func TestGroupCosts(t *testing.T) {
	s, store := teamStream(3000, true), &countingStore{pageStore: pageStore{}}
	s.Use(store)
	body := s.Append(nil)
	store.frozen = true
	team, name := []byte("team"), []byte("consumer:1500")
	for _, x := range []struct {
		name          string
		reads, writes int
		run           func(g *Group)
	}{
		{"counts", 2, 0, func(g *Group) { _ = g.Pending() + g.ConsumerCount() }},
		{"entries of a consumer", 16, 0, func(g *Group) {
			for p := range g.Of(g.Consumer(name), StreamID{}) {
				s.Entry(p.ID)
			}
		}},
		{"acknowledge", 12, 4, func(g *Group) { g.Acknowledge(StreamID{Ms: 15_005}) }},
		{"deliver again", 12, 3, func(g *Group) {
			c, _ := g.See(name, 2)
			g.Set(Pending{ID: StreamID{Ms: 15_005}, Consumer: c, Time: 2, Count: 2})
		}},
		{"delete a consumer", 16, 8, func(g *Group) { g.DeleteConsumer(g.Consumer(name)) }},
	} {
		t.Run(x.name, func(t *testing.T) {
			allocs := testing.AllocsPerRun(10, func() {
				store.reads, store.writes = 0, 0
				if err := s.Reset(body); err != nil {
					t.Fatal(err)
				}
				s.Use(store)
				x.run(s.Group(team))
				s.Body()
			})
			if store.reads > x.reads || store.writes > x.writes || allocs > 0 {
				t.Errorf("%d pages read, %d written, %v allocations; want at most %d, %d and 0",
					store.reads, store.writes, allocs, x.reads, x.writes)
			}
		})
	}
}

// TestEntryCost checks that finding an entry reads one page of each level, although entries came at an uneven rate.
func TestEntryCost(t *testing.T) {
	s, _ := OpenStream(nil)
	s.Advance()
	const entries = 20_000
	idOf := func(i uint64) StreamID { return StreamID{Ms: 1 + i/100*(i/100)*(i/100), Seq: i % 100} }
	for i := range uint64(entries) {
		s.Add(idOf(i), [][]byte{[]byte("job"), make([]byte, 100)})
	}
	store := &countingStore{pageStore: pageStore{}}
	s.Use(store)
	body := s.Append(nil)
	for i := uint64(0); i < entries; i += 97 {
		store.reads = 0
		if err := s.Reset(body); err != nil {
			t.Fatal(err)
		}
		s.Use(store)
		if !s.Has(idOf(i)) || store.reads > 2 {
			t.Fatalf("entry %d is missing, or has taken %d pages", i, store.reads)
		}
	}
}

// TestConversionIsBounded checks that a stream changes its layout only when few items must move.
func TestConversionIsBounded(t *testing.T) {
	old := maxConverted
	t.Cleanup(func() { maxConverted = old })
	s := teamStream(3, false)
	maxConverted = indexedSize(s.Groups()) - 100 // more than one pending entry needs
	s.Advance()
	for i, want := range []bool{false, true} {
		s.Group([]byte("team")).Acknowledge(StreamID{Ms: uint64(i + 1)})
		before := describeStream(s)
		if err := s.Check(nil); err != nil || s.Indexed() != want || describeStream(s) != before {
			t.Errorf("after %d acknowledgements: %v, indexes %v\nbefore %s\n after %s", i+1, err, s.Indexed(), before, describeStream(s))
		}
	}
}

// TestConversionFitsInOneCommand checks that a stream whose layout changes stays below what one command may write in a
// cluster. Otherwise each write to its groups would fail.
func TestConversionFitsInOneCommand(t *testing.T) {
	s, _ := OpenStream(nil)
	s.AddGroup([]byte("team"), StreamID{}, 0)
	for i := range 80 {
		s.Group([]byte("team")).See(fmt.Appendf(make([]byte, 100<<10), "%d", i), 1)
	}
	s.Advance()
	if n := len(s.Append(nil)); n > 12<<20 {
		t.Errorf("8 MB of names have become %d bytes", n)
	}
}
