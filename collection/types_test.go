package collection

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

type hashModel struct {
	*Hash
	want map[string]string
}

func (m *hashModel) step(r *run) {
	if m.want == nil {
		m.want = map[string]string{}
	}
	field := r.element()
	old, found := m.want[string(field)]
	switch r.upTo(9) {
	case 0, 1, 2, 3, 4:
		value := r.element()
		r.same("Set", m.Set(field, value), !found)
		m.want[string(field)] = string(value)
	case 5, 6:
		r.same("Delete", m.Delete(field), found)
		delete(m.want, string(field))
	case 7:
		value, ok := m.Get(field)
		r.same("Get", ok, found)
		r.same("Get", r.borrow(value), old)
	case 8:
		if m.Len() > 0 {
			field, value := m.Random()
			r.same("Random", r.borrow(value), m.want[r.borrow(field)])
		}
	case 9:
		seen := map[string]bool{}
		scan(r, func(cursor uint64) uint64 {
			return m.Scan(cursor, int64(r.upTo(10)), func(field, value []byte) {
				r.same("Scan", r.borrow(value), m.want[r.borrow(field)])
				seen[string(field)] = true
			})
		})
		r.same("Scan", len(seen), len(m.want))
	}
	r.same("Len", m.Len(), len(m.want))
}

func (m *hashModel) compare(r *run) {
	r.same("All", maps.Collect(texts(r, m.All())), m.want)
}

// scan calls a function with cursors until it returns 0.
func scan(r *run, f func(cursor uint64) uint64) {
	for cursor := uint64(0); ; {
		next := f(cursor)
		if next == 0 {
			return
		}
		if next <= cursor || next >= 1<<53 {
			r.Fatalf("cursor %d follows %d", next, cursor)
		}
		cursor = next
	}
}

func texts(r *run, all func(func(a, b []byte) bool)) func(func(a, b string) bool) {
	return func(yield func(a, b string) bool) {
		all(func(a, b []byte) bool { return yield(r.borrow(a), r.borrow(b)) })
	}
}

type setModel struct {
	*Set
	want map[string]bool
}

func (m *setModel) step(r *run) {
	if m.want == nil {
		m.want = map[string]bool{}
	}
	member := r.element()
	found := m.want[string(member)]
	switch r.upTo(9) {
	case 0, 1, 2, 3, 4:
		r.same("Add", m.Add(member), !found)
		m.want[string(member)] = true
	case 5:
		r.same("Remove", m.Remove(member), found)
		delete(m.want, string(member))
	case 6:
		if m.Len() > 0 {
			r.same("Random", m.want[r.borrow(m.Random())], true)
			m.Pop(func(member []byte) {
				r.same("Pop", m.want[string(member)], true)
				delete(m.want, string(member))
			})
		}
	case 7, 8:
		r.same("Has", m.Has(member), found)
	case 9:
		seen := map[string]bool{}
		scan(r, func(cursor uint64) uint64 {
			return m.Scan(cursor, int64(r.upTo(10)), func(member []byte) { seen[r.borrow(member)] = true })
		})
		r.same("Scan", seen, m.want)
	}
	r.same("Len", m.Len(), len(m.want))
}

func (m *setModel) compare(r *run) {
	var got []string
	for member := range m.All() {
		got = append(got, r.borrow(member))
	}
	slices.Sort(got)
	r.same("All", got, slices.Sorted(maps.Keys(m.want)))
}

type listModel struct {
	*List
	want []string
}

func (m *listModel) step(r *run) {
	n, element := len(m.want), r.element()
	i := r.upTo(n)
	switch r.upTo(11) {
	case 10, 11:
		m.useEnds(r)
	case 0, 1, 2:
		m.Insert(int64(i), element)
		m.want = slices.Insert(m.want, i, string(element))
	case 3:
		m.Insert(0, element)
		m.want = slices.Insert(m.want, 0, string(element))
	case 4, 5:
		m.Insert(int64(n), element)
		m.want = append(m.want, string(element))
	case 6:
		if i < n {
			m.Replace(int64(i), element)
			m.want[i] = string(element)
		}
	case 7:
		if i < n {
			r.same("At", r.borrow(m.At(int64(i))), m.want[i])
			m.Pop(int64(i), func(element []byte) { r.same("Pop", string(element), m.want[i]) })
			m.want = slices.Delete(m.want, i, i+1)
		}
	case 8:
		count := r.upTo(min(n-i, 12))
		m.Delete(int64(i), int64(count))
		m.want = slices.Delete(m.want, i, i+count)
	case 9:
		m.compare(r)
	}
	r.same("Len", m.Len(), len(m.want))
}

// useEnds adds and removes elements at both ends, as the commands of a pipeline do.
func (m *listModel) useEnds(r *run) {
	element, last := r.element(), r.chance(2)
	for range r.upTo(40) {
		if r.chance(5) {
			element = r.element()
		}
		if r.chance(5) {
			last = !last
		}
		n := len(m.want)
		switch push := r.chance(2); {
		case push && last:
			m.Insert(int64(n), element)
			m.want = append(m.want, string(element))
		case push:
			m.Insert(0, element)
			m.want = slices.Insert(m.want, 0, string(element))
		case n > 0 && last:
			m.Pop(int64(n-1), func(element []byte) { r.same("Pop", string(element), m.want[n-1]) })
			m.want = m.want[:n-1]
		case n > 0:
			m.Pop(0, func(element []byte) { r.same("Pop", string(element), m.want[0]) })
			m.want = slices.Delete(m.want, 0, 1)
		}
		r.same("Len", m.Len(), len(m.want))
	}
}

func (m *listModel) compare(r *run) {
	from := r.upTo(len(m.want))
	next := from
	for i, element := range m.From(int64(from)) {
		r.same("position", i, next)
		r.same("From", r.borrow(element), m.want[i])
		next++
	}
	r.same("end of From", next, len(m.want))
	next = from - 1
	for i, element := range m.Back(int64(next)) {
		r.same("position", i, next)
		r.same("Back", r.borrow(element), m.want[i])
		next--
	}
	r.same("end of Back", next, -1)
}

type sortedSetModel struct {
	*SortedSet
	want []scored
}

type scored struct {
	member string
	score  float64
}

func (a scored) compare(b scored) int {
	return cmp.Or(cmp.Compare(a.score, b.score), strings.Compare(a.member, b.member))
}

func (m *sortedSetModel) step(r *run) {
	member := r.element()
	i := slices.IndexFunc(m.want, func(x scored) bool { return x.member == string(member) })
	switch r.upTo(12) {
	case 0, 1, 2, 3, 4, 11, 12:
		x := scored{string(member), score(r)}
		r.same("Set", m.Set(member, x.score), i < 0)
		if i >= 0 {
			if m.want[i].score == x.score {
				return // 0 does not replace -0
			}
			m.want = slices.Delete(m.want, i, i+1)
		}
		at, _ := slices.BinarySearchFunc(m.want, x, scored.compare)
		m.want = slices.Insert(m.want, at, x)
	case 5:
		r.same("Remove", m.Remove(member), i >= 0)
		if i >= 0 {
			m.want = slices.Delete(m.want, i, i+1)
		}
	case 6:
		from := r.upTo(len(m.want))
		n := r.upTo(min(len(m.want)-from, 12))
		m.Delete(int64(from), int64(n))
		m.want = slices.Delete(m.want, from, from+n)
	case 7:
		rank, ok := m.Rank(member)
		r.same("Rank", ok, i >= 0)
		r.same("Rank", rank, i)
		if ok {
			got, score := m.At(rank)
			r.same("At", scored{r.borrow(got), score}, m.want[i])
			m.Pop(rank, func(member []byte, score float64) { r.same("Pop", scored{string(member), score}, m.want[i]) })
			m.want = slices.Delete(m.want, i, i+1)
		}
	case 8:
		x := scored{string(member), score(r)}
		want, _ := slices.BinarySearchFunc(m.want, x, scored.compare)
		got := m.Search(func(member []byte, score float64) bool { return scored{string(member), score}.compare(x) < 0 })
		r.same("Search", got, want)
	case 9:
		m.compare(r)
	case 10:
		for range r.upTo(min(len(m.want), 5)) {
			m.Pop(0, func(member []byte, score float64) { r.same("Pop", scored{string(member), score}, m.want[0]) })
			m.want = m.want[1:]
		}
	}
	r.same("Len", m.Len(), len(m.want))
}

func score(r *run) float64 {
	if r.chance(3) {
		return rapid.Float64().Draw(r.T, "score")
	}
	return float64(r.upTo(20) - 3)
}

func (m *sortedSetModel) compare(r *run) {
	from := r.upTo(len(m.want))
	var got []scored
	for member, score := range m.From(int64(from)) {
		got = append(got, scored{r.borrow(member), score})
	}
	r.same("From", got, m.want[from:])
	got = nil
	for member, score := range m.Back(int64(from - 1)) {
		got = append(got, scored{r.borrow(member), score})
	}
	slices.Reverse(got)
	r.same("Back", got, m.want[:from])
	for _, x := range m.want {
		score, ok := m.Score([]byte(x.member))
		r.same("Score", scored{x.member, score}, x)
		r.same("Score", ok, true)
	}
	seen := map[string]float64{}
	scan(r, func(cursor uint64) uint64 {
		return m.Scan(cursor, int64(r.upTo(10)), func(member []byte, score float64) { seen[r.borrow(member)] = score })
	})
	r.same("Scan", len(seen), len(m.want))
}
