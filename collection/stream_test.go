package collection

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// modelEntry is an entry of a simple model of a stream: a slice.
type modelEntry struct {
	id     StreamID
	fields string
}

// streamModel executes the same commands as a stream.
type streamModel struct {
	t       *rapid.T
	s       *Stream
	store   pageStore // nil: all pages are in the body
	entries []modelEntry
	past    StreamPast
}

func drawStreamID(t *rapid.T) StreamID {
	if rapid.IntRange(0, 20).Draw(t, "extreme") == 0 {
		return rapid.SampledFrom([]StreamID{{}, MaxStreamID, {Ms: math.MaxUint64}, {Seq: math.MaxUint64}}).Draw(t, "ID")
	}
	return StreamID{rapid.Uint64Range(0, 20).Draw(t, "ms"), rapid.Uint64Range(0, 20).Draw(t, "seq")}
}

func (m *streamModel) add() {
	names := rapid.SampledFrom([][]string{{"a"}, {"a", "b"}, {"b", "a"}, {""}, {"a", "a", "a"}}).Draw(m.t, "names")
	value := rapid.SliceOfN(rapid.Byte(), 0, 60).Draw(m.t, "value")
	later := rapid.Bool().Draw(m.t, "later")
	var fields [][]byte
	for _, name := range names {
		fields = append(fields, []byte(name), value)
	}
	for range rapid.SampledFrom([]int{1, 1, 1, 30, 120}).Draw(m.t, "number of entries") {
		id := m.s.Last.Next()
		if later {
			id = StreamID{id.Ms + 1, 0}
		}
		m.s.Add(id, fields)
		m.entries = append(m.entries, modelEntry{id, fmt.Sprintf("%q", fields)})
		m.past.Last, m.past.Added = id, m.past.Added+1
	}
}

func (m *streamModel) delete() {
	id := drawStreamID(m.t)
	if len(m.entries) > 0 && rapid.Bool().Draw(m.t, "existing") {
		id = rapid.SampledFrom(m.entries).Draw(m.t, "entry").id
	}
	before := len(m.entries)
	m.entries = slices.DeleteFunc(m.entries, func(e modelEntry) bool { return e.id == id })
	existed := len(m.entries) < before
	if existed && id.Compare(m.past.MaxDeleted) > 0 {
		m.past.MaxDeleted = id
	}
	if got := m.s.Delete(id); got != existed {
		m.t.Fatalf("Delete(%v) = %v", id, got)
	}
}

func (m *streamModel) trim() {
	trim := Trimming{MaxLen: rapid.Int64Range(0, 200).Draw(m.t, "max length")}
	if rapid.Bool().Draw(m.t, "by ID") {
		trim = Trimming{MaxLen: math.MaxInt64, MinID: drawStreamID(m.t)}
	}
	wanted := 0 // so many must go
	for wanted < len(m.entries) && trim.deletes(m.entries[wanted].id, int64(len(m.entries)-wanted)) {
		wanted++
	}
	trim.Rough = rapid.Bool().Draw(m.t, "rough")
	if trim.Rough && rapid.Bool().Draw(m.t, "limited") {
		trim.Limit = rapid.Int64Range(1, 300).Draw(m.t, "limit")
	}
	deleted := int(m.s.Trim(trim))
	switch {
	case deleted > wanted, !trim.Rough && deleted < wanted, trim.Limit > 0 && deleted > int(trim.Limit),
		trim.Limit == 0 && wanted-deleted >= maxBlockEntries:
		m.t.Fatalf("%+v has deleted %d entries of %d, but %d should go", trim, deleted, len(m.entries), wanted)
	}
	m.entries = m.entries[deleted:]
}

func (m *streamModel) reopen() {
	m.s = reopenStream(m.t, m.s, m.store)
	if rapid.Bool().Draw(m.t, "advanced") {
		m.s.Advance()
	}
}

// reopenStream resets a stream to its body.
func reopenStream(t *rapid.T, s *Stream, store pageStore) *Stream {
	err := s.Reset(s.Append(nil))
	if err != nil || s.Changed() {
		t.Fatal(err, s.Changed())
	}
	if store != nil {
		s.Use(store)
	}
	if err := s.Check(nil); err != nil {
		t.Fatal(err)
	}
	return s
}

func (m *streamModel) check(*rapid.T) {
	if m.s.Len() != int64(len(m.entries)) || m.s.StreamPast != m.past {
		m.t.Fatalf("%d entries and %+v, want %d and %+v", m.s.Len(), m.s.StreamPast, len(m.entries), m.past)
	}
	from, to := drawStreamID(m.t), drawStreamID(m.t)
	var want, got, back []modelEntry
	for _, e := range m.entries {
		if e.id.Compare(from) >= 0 && e.id.Compare(to) <= 0 {
			want = append(want, e)
		}
	}
	for id, fields := range m.s.Range(from, to) {
		got = append(got, modelEntry{id, fmt.Sprintf("%q", fields)})
	}
	for id, fields := range m.s.Back(from, to) {
		back = append(back, modelEntry{id, fmt.Sprintf("%q", fields)})
	}
	for _, id := range []StreamID{from, from.Next(), to} {
		i := slices.IndexFunc(m.entries, func(e modelEntry) bool { return e.id == id })
		fields, found := m.s.Entry(id)
		if found != (i >= 0) || m.s.Has(id) != found || found && fmt.Sprintf("%q", fields) != m.entries[i].fields {
			m.t.Fatalf("Entry(%v) = %q, %v", id, fields, found)
		}
	}
	slices.Reverse(back)
	if !slices.Equal(got, want) || !slices.Equal(back, want) {
		m.t.Fatalf("from %v to %v\n got %v\nback %v\nwant %v", from, to, got, back, want)
	}
}

func TestStreamAgainstModel(t *testing.T) {
	forEachStore(t, func(t *rapid.T, store pageStore) {
		s, err := OpenStream(nil)
		if err != nil {
			t.Fatal(err)
		}
		m := &streamModel{t: t, s: reopenStream(t, s, store), store: store}
		t.Repeat(map[string]func(*rapid.T){
			"add":    func(*rapid.T) { m.add() },
			"delete": func(*rapid.T) { m.delete() },
			"trim":   func(*rapid.T) { m.trim() },
			"reopen": func(*rapid.T) { m.reopen() },
			"":       m.check,
		})
	})
}

// forEachStore runs a property test with all pages in the body, and with small pages outside of it.
func forEachStore(t *testing.T, test func(t *rapid.T, store pageStore)) {
	t.Run("inside", func(t *testing.T) { rapid.Check(t, func(t *rapid.T) { test(t, nil) }) })
	t.Run("outside", func(t *testing.T) {
		setSizes(t, 200, 50, 150, 4)
		rapid.Check(t, func(t *rapid.T) { test(t, pageStore{}) })
	})
}

func TestStreamIsSmall(t *testing.T) {
	s, _ := OpenStream(nil)
	for i := range uint64(10) {
		s.Add(StreamID{Ms: 1_700_000_000_000 + 40*i}, [][]byte{[]byte("user"), []byte("ada"), []byte("action"), []byte("login")})
	}
	if n := len(s.Append(nil)); n > 200 {
		t.Errorf("10 entries need %d bytes", n)
	}
}

func TestStreamIDs(t *testing.T) {
	for _, x := range []struct {
		id, next StreamID
		text     string
	}{
		{StreamID{}, StreamID{0, 1}, "0-0"},
		{StreamID{5, 7}, StreamID{5, 8}, "5-7"},
		{StreamID{5, math.MaxUint64}, StreamID{6, 0}, "5-18446744073709551615"},
		{MaxStreamID, StreamID{}, "18446744073709551615-18446744073709551615"},
	} {
		if got := x.id.Next(); got != x.next {
			t.Errorf("after %v comes %v", x.id, got)
		}
		if got := x.next.Prev(); got != x.id {
			t.Errorf("before %v comes %v", x.next, got)
		}
		if got := string(x.id.Append(nil)); got != x.text {
			t.Errorf("%v is written as %s", x.id, got)
		}
	}
}

// FuzzStream opens any bytes. If they are a stream, it must have the same content after it was encoded
// again.
func FuzzStream(f *testing.F) {
	s, _ := OpenStream(nil)
	for i := range uint64(3) {
		s.Add(StreamID{Ms: i + 1}, [][]byte{[]byte("name"), []byte("value")})
	}
	s.Delete(StreamID{Ms: 2})
	s.AddGroup([]byte("group"), StreamID{}, 0)
	g := s.Group([]byte("group"))
	c, _ := g.See([]byte("consumer"), 5)
	g.Set(Pending{ID: StreamID{Ms: 1}, Consumer: c, Time: 7, Count: 1})
	f.Add(s.Append(nil))
	s.Advance()
	f.Add(s.Append(nil))
	f.Add(teamStream(8, true).Append(nil)) // its trees have branches
	f.Fuzz(func(t *testing.T, body []byte) {
		defer func() {
			if r := recover(); r != nil && !IsDamage(r) {
				panic(r)
			}
		}()
		s, err := OpenStream(body)
		if err != nil {
			return
		}
		before := describeStream(s)
		s, err = OpenStream(s.Append(nil))
		if after := describeStream(s); err != nil || after != before {
			t.Fatalf("%v\nbefore %s\n after %s", err, before, after)
		}
		whole := s.Check(nil) == nil
		s.Advance()
		for _, g := range s.Groups() {
			c, _ := g.See([]byte("other"), 6)
			g.Set(Pending{ID: StreamID{Ms: 1}, Consumer: c})
			g.Ends()
			g.DeleteConsumer(g.Consumers()[0])
		}
		s.DeleteGroup([]byte("group"))
		if err := s.Check(nil); whole && err != nil {
			t.Errorf("Check has accepted a stream that changes have damaged: %v", err)
		}
	})
}

// describeStream returns all of a stream's content.
func describeStream(s *Stream) string {
	text := fmt.Sprintf("%+v %d", s.StreamPast, s.Len())
	for id, fields := range s.Range(StreamID{}, MaxStreamID) {
		text += fmt.Sprintf(" %v%q", id, fields)
	}
	for _, g := range s.Groups() {
		text += fmt.Sprintf(" group %q %v %d", g.Name, g.Last, g.Read)
		for _, c := range g.Consumers() {
			text += fmt.Sprintf(" %q %d %d", c.Name, c.Seen, c.Pending)
		}
		for p := range g.From(StreamID{}) {
			text += fmt.Sprintf(" %v %q %d %d", p.ID, p.Consumer.Name, p.Time, p.Count)
		}
	}
	return text
}

// TestEntryBelowDeletedOne looks for an entry whose ID is below the last one that the block before it has had.
func TestEntryBelowDeletedOne(t *testing.T) {
	s, _ := OpenStream(nil)
	s.Limit(2, 0)
	fields := [][]byte{{}, {}}
	s.Add(StreamID{Ms: 1}, fields)
	s.Add(StreamID{Ms: 9}, fields)
	s.Delete(StreamID{Ms: 9})
	s.SetPast(StreamPast{Last: StreamID{Ms: 1}})
	s.Add(StreamID{Ms: 2}, fields)
	if !s.Has(StreamID{Ms: 1}) || !s.Has(StreamID{Ms: 2}) {
		t.Error("an entry is missing")
	}
}
