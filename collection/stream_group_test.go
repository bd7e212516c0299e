package collection

import (
	"maps"
	"slices"
	"strings"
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
	name      string
	pending   map[StreamID]modelPending
	consumers map[string]int64 // when each was seen
}

func (m *groupModel) group() *Group { return m.s.Group([]byte(m.name)) }

func (m *groupModel) drawName() string {
	return rapid.SampledFrom([]string{"", "a", "a\x00", "b", "c", strings.Repeat("long", 70)}).Draw(m.t, "consumer")
}

func (m *groupModel) deliver() {
	name, id := m.drawName(), drawStreamID(m.t)
	p := modelPending{name, rapid.Int64Range(-5, 5).Draw(m.t, "time"), rapid.Int64Range(125, 130).Draw(m.t, "count")}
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
	if g.Pending() != int64(len(ids)) || len(g.Consumers()) != len(m.consumers) || g.ConsumerCount() != int64(len(m.consumers)) {
		m.t.Fatalf("%d pending entries, want %d; consumers %v", g.Pending(), len(ids), m.consumers)
	}
	if first, last, ok := g.Ends(); ok != (len(ids) > 0) || ok && (first != ids[0] || last != ids[len(ids)-1]) {
		m.t.Fatalf("Ends() = %v, %v, %v; the pending entries are %v", first, last, ok, ids)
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

// groupsModel has the models of some groups of one stream.
type groupsModel struct {
	t        *rapid.T
	s        *Stream
	store    pageStore
	advanced bool
	groups   map[string]*groupModel
}

func (m *groupsModel) drawName() string {
	return rapid.SampledFrom([]string{"g", "g", "g", "", "g\x00"}).Draw(m.t, "group")
}

// draw returns the model of a group, which it creates if there is none.
func (m *groupsModel) draw() *groupModel {
	name := m.drawName()
	g, known := m.groups[name]
	if added := m.s.AddGroup([]byte(name), StreamID{}, 0); added == known {
		m.t.Fatalf("AddGroup(%q) = %v", name, added)
	}
	if !known {
		g = &groupModel{t: m.t, s: m.s, name: name, pending: map[StreamID]modelPending{}, consumers: map[string]int64{}}
		m.groups[name] = g
	}
	return g
}

func (m *groupsModel) deleteGroup(*rapid.T) {
	name := m.drawName()
	if deleted := m.s.DeleteGroup([]byte(name)); deleted != (m.groups[name] != nil) {
		m.t.Fatalf("DeleteGroup(%q) = %v", name, deleted)
	}
	delete(m.groups, name)
}

func (m *groupsModel) reopen(t *rapid.T) {
	converts := m.advanced && m.s.Changed() && len(m.groups) > 0
	reopenStream(t, m.s, m.store)
	if indexed := m.s.Indexed(); indexed && !m.advanced || converts && !indexed {
		t.Fatalf("advanced is %v, but hasIndexes is %v", m.advanced, indexed)
	}
	m.advanced = m.advanced || rapid.Bool().Draw(t, "advance")
	if m.advanced {
		m.s.Advance()
	}
}

func (m *groupsModel) check(t *rapid.T) {
	var names []string
	for _, g := range m.s.Groups() {
		names = append(names, string(g.Name))
	}
	if want := slices.Sorted(maps.Keys(m.groups)); !slices.Equal(names, want) || m.s.GroupCount() != int64(len(want)) {
		t.Fatalf("the groups are %q, want %q", names, want)
	}
	for _, name := range names {
		m.groups[name].check(t)
	}
}

// TestGroupAgainstModel uses both layouts, and changes from one to the other.
func TestGroupAgainstModel(t *testing.T) {
	forEachStore(t, func(t *rapid.T, store pageStore) {
		s, _ := OpenStream(nil)
		m := &groupsModel{t: t, s: s, store: store, groups: map[string]*groupModel{}}
		m.reopen(t)
		t.Repeat(map[string]func(*rapid.T){
			"deliver":         func(*rapid.T) { m.draw().deliver() },
			"deliver more":    func(*rapid.T) { m.draw().deliver() },
			"acknowledge":     func(*rapid.T) { m.draw().acknowledge() },
			"delete consumer": func(*rapid.T) { m.draw().deleteConsumer() },
			"delete group":    m.deleteGroup,
			"add":             func(*rapid.T) { s.Add(s.Last.Next(), [][]byte{{}, make([]byte, 1000)}) },
			"reopen":          m.reopen,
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
