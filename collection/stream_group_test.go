package collection

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// modelPending is a pending entry in a simple model of a group.
type modelPending struct {
	consumer    string
	time, count int64
}

// groupModel executes the same commands as a group.
type groupModel struct {
	t         *rapid.T
	s         *Stream
	pending   map[StreamID]modelPending
	consumers map[string]int64 // when each was seen
}

func (m *groupModel) group() *Group { return m.s.Group([]byte("g")) }

func (m *groupModel) drawName() string {
	return rapid.SampledFrom([]string{"", "a", "b", "c"}).Draw(m.t, "consumer")
}

func (m *groupModel) deliver() {
	name, id := m.drawName(), drawStreamID(m.t)
	p := modelPending{name, rapid.Int64Range(-5, 5).Draw(m.t, "time"), rapid.Int64Range(0, 5).Draw(m.t, "count")}
	c, added := m.group().See([]byte(name), p.time)
	if _, known := m.consumers[name]; known == added {
		m.t.Fatalf("See(%q) = %v", name, added)
	}
	m.consumers[name] = p.time
	for range rapid.SampledFrom([]int{1, 1, 1, 2*maxPart + 5}).Draw(m.t, "entries") {
		m.group().Set(Pending{ID: id, Consumer: c, Time: p.time, Count: p.count})
		m.pending[id] = p
		id = id.Next()
	}
}

func (m *groupModel) acknowledge() {
	id := drawStreamID(m.t)
	_, want := m.pending[id]
	if got := m.group().Acknowledge(id); got != want {
		m.t.Fatalf("Acknowledge(%v) = %v", id, got)
	}
	delete(m.pending, id)
}

func (m *groupModel) deleteConsumer() {
	name := m.drawName()
	c := m.group().Consumer([]byte(name))
	if _, known := m.consumers[name]; known != (c != nil) {
		m.t.Fatalf("Consumer(%q) = %v", name, c)
	}
	if c != nil {
		m.group().DeleteConsumer(c)
	}
	delete(m.consumers, name)
	maps.DeleteFunc(m.pending, func(_ StreamID, p modelPending) bool { return p.consumer == name })
}

func (m *groupModel) check(*rapid.T) {
	g, of := m.group(), map[string]int64{}
	ids := slices.SortedFunc(maps.Keys(m.pending), StreamID.Compare)
	start := drawStreamID(m.t)
	from, _ := slices.BinarySearchFunc(ids, start, StreamID.Compare)
	for _, p := range m.pending {
		of[p.consumer]++
	}
	for _, c := range g.Consumers() {
		if seen, known := m.consumers[string(c.Name)]; !known || seen != c.Seen || c.Pending != of[string(c.Name)] {
			m.t.Fatalf("consumer %+v: seen %d, pending %v", c, seen, of)
		}
	}
	for _, c := range g.Consumers() {
		var got []StreamID
		for p := range g.Of(c, start) {
			got = append(got, p.ID)
			if m.pending[p.ID] != (modelPending{string(p.Consumer.Name), p.Time, p.Count}) {
				m.t.Fatalf("%+v, want %+v", p, m.pending[p.ID])
			}
		}
		others := func(id StreamID) bool { return m.pending[id].consumer != string(c.Name) }
		if want := slices.DeleteFunc(slices.Clone(ids[from:]), others); !slices.Equal(got, want) {
			m.t.Fatalf("%v are pending for %s from %v on, want %v", got, c.Name, start, want)
		}
	}
	if g.Pending() != int64(len(ids)) || len(g.Consumers()) != len(m.consumers) {
		m.t.Fatalf("%d pending entries, want %d; consumers %v", g.Pending(), len(ids), m.consumers)
	}
	if from == len(ids) {
		return
	}
	for p := range g.From(ids[from]) {
		if want := m.pending[p.ID]; p.ID != ids[from] || want != (modelPending{string(p.Consumer.Name), p.Time, p.Count}) {
			m.t.Fatalf("%+v, want %v %+v", p, ids[from], want)
		}
		from++
	}
	if from != len(ids) {
		m.t.Fatalf("From ends before %v", ids[from])
	}
}

func TestGroupAgainstModel(t *testing.T) {
	forEachStore(t, func(t *rapid.T, store pageStore) {
		s, _ := OpenStream(nil)
		for _, name := range []string{"g", "a", "z"} {
			if !s.AddGroup([]byte(name), StreamID{}, 0) || s.AddGroup([]byte(name), StreamID{}, 0) {
				t.Fatalf("AddGroup(%q) must work once", name)
			}
		}
		m := &groupModel{t: t, s: s, pending: map[StreamID]modelPending{}, consumers: map[string]int64{}}
		t.Repeat(map[string]func(*rapid.T){
			"deliver":         func(*rapid.T) { m.deliver() },
			"acknowledge":     func(*rapid.T) { m.acknowledge() },
			"delete consumer": func(*rapid.T) { m.deleteConsumer() },
			"reopen":          func(t *rapid.T) { m.s = reopenStream(t, m.s, store) },
			"":                m.check,
		})
	})
}

// TestLag reads a stream while the greatest deleted entry is before, among and after the unread ones.
func TestLag(t *testing.T) {
	for _, x := range []struct {
		deleted uint64 // ID of the entry that is deleted before the group reads
		read    int    // number of entries that the group reads
		lag     int64  // -1: unknown
	}{
		{0, 0, 10}, {0, 4, 6}, {0, 10, 0},
		{1, 0, 9}, {1, 4, 5}, {5, 0, -1}, {5, 2, -1}, {5, 6, -1}, {5, 9, 0},
	} {
		s, _ := OpenStream(nil)
		for i := range uint64(10) {
			s.Add(StreamID{Ms: i + 1}, [][]byte{{}, {}})
		}
		s.Delete(StreamID{Ms: x.deleted})
		s.AddGroup(nil, StreamID{}, UnknownRead)
		g, left := s.Group(nil), x.read
		for id := range s.Range(StreamID{}, MaxStreamID) {
			if left == 0 {
				break
			}
			left--
			g.Deliver(id)
		}
		lag, known := g.Lag()
		if !known {
			lag = -1
		}
		if lag != x.lag {
			t.Errorf("%+v: the lag is %d; read %d", x, lag, g.Read)
		}
	}
}
