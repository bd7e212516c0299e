package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// The check of a run with groups looks for one order of all transactions, in which each has read what the earlier ones have
// written, and which respects real time. Values are unique, so the search rarely has a choice.

// effect is what a transaction may have done at one moment.
type effect struct {
	x      *transaction
	run    *run // nil if it is blind
	uses   []use
	needed bool          // it has happened
	likely time.Duration // when
}

func (e *effect) String() string { return fmt.Sprint(e.x, ": ", e.uses) }

// keyValue is a value of a key.
type keyValue struct{ key, value string }

// effects returns those of all transactions, in their likely order.
func (g *groups) effects() (all []*effect) {
	for _, x := range g.transactions {
		switch {
		case x.end == no:
		case x.blind != nil:
			all = append(all, &effect{x: x, uses: x.blind, needed: x.end == ok && (x.sure || g.undisturbed(x)), likely: x.began})
			if x.name == flush { // it deletes the logged keys, and then the plain ones
				all = append(all, &effect{x: x, uses: x.blind, likely: x.began})
			}
		case x.end == ok:
			all = append(all, &effect{x, x.result, x.result.uses, true, x.result.began})
		case !x.reads:
			for _, r := range x.runs {
				all = append(all, &effect{x, r, r.uses, false, r.began})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *effect) int { return cmp.Compare(a.likely, b.likely) })
	return all
}

// undisturbed reports whether no other transaction may have written the key of a flush meanwhile.
func (g *groups) undisturbed(x *transaction) bool {
	writes := func(r *run) bool {
		return slices.ContainsFunc(r.uses, func(u use) bool { return u.key == flushed && u.writes })
	}
	return !slices.ContainsFunc(g.transactions, func(y *transaction) bool {
		sets := y.sure && y.keys[0] == flushed
		return y.began <= x.ended && y.ended >= x.began && (sets || slices.ContainsFunc(y.runs, writes))
	})
}

// trace marks the effects as needed that alone explain what a needed one has read. It reports whether each value has a writer.
func (g *groups) trace(all []*effect) bool {
	writers := map[keyValue][]*effect{}
	var open []*effect
	for _, e := range all {
		for _, u := range e.uses {
			if at := (keyValue{u.key, u.value}); u.writes {
				writers[at] = append(writers[at], e)
			}
		}
		if e.needed {
			open = append(open, e)
		}
	}
	for i := 0; i < len(open); i++ {
		for _, u := range open[i].uses {
			switch by := writers[keyValue{u.key, u.saw}]; {
			case u.saw == "":
			case len(by) == 0:
				g.w.fault("there is no order: %v has read %v from a run that must not count", open[i], u)
				return false
			case len(by) == 1 && !by[0].needed:
				by[0].needed, open = true, append(open, by[0])
			}
		}
	}
	return true
}

// checkOrder checks that one server could have given the answers, and what the runs that count have seen and published.
func (g *groups) checkOrder() {
	all := g.effects()
	if !g.trace(all) {
		return
	}
	s := newSearch(all)
	if !s.extend(0) {
		verdict := "there is no order"
		if len(s.deadEnds) > mostDeadEnds {
			verdict = "the search for an order gives up"
		}
		g.w.fault("%s: %s", verdict, s.stuck)
		return
	}
	counts := map[*run]bool{}
	for _, e := range s.order {
		if r := e.run; r != nil {
			counts[r] = true
			g.checkRun(r)
		}
	}
	for _, r := range g.runs {
		if r.published > 0 && !counts[r] && r.x.blind == nil && !r.x.reads && r.x.end == ok { // a read may be sent again
			g.w.fault("a message is published by a run that does not count: %v of %v", r, r.x)
		}
	}
	g.casesOfOrder(s.order)
}

// checkRun checks a run that counts. With an early answer or a receipt, a leader may die before it publishes.
func (g *groups) checkRun(r *run) {
	if r.wrong != "" {
		g.w.fault("%s: %v", r.wrong, r.x)
	}
	if r.published > 1 || r.published == 0 && r.inGroup && r.x.publishes() && r.x.end == ok && !r.recovered {
		g.w.fault("a message is published %d times: %v", r.published, r.x)
	}
}

// cell is the state of a key.
type cell struct {
	value    string
	expireAt int64
	watches  uint64 // that have begun since its last change
}

// search is a depth-first search for an order of effects.
type search struct {
	all     []*effect
	placed  []byte // 1 for each effect in order
	order   []*effect
	ran     map[*transaction]bool // a run of it is in order
	cells   map[string]cell
	readers map[keyValue]int // needed effects that are not placed

	deadEnds map[string]bool
	deepest  int
	stuck    string // why the longest order cannot go on
}

// mostDeadEnds ends a search. Right histories need far fewer.
const mostDeadEnds = 500_000

func newSearch(all []*effect) *search {
	s := &search{all: all, placed: make([]byte, len(all)), deepest: -1}
	s.ran, s.cells = map[*transaction]bool{}, map[string]cell{}
	s.readers, s.deadEnds = map[keyValue]int{}, map[string]bool{}
	for _, e := range all {
		s.countReads(e, 1)
	}
	return s
}

func (s *search) countReads(e *effect, n int) {
	for _, u := range e.uses {
		if e.needed && u.saw != "" {
			s.readers[keyValue{u.key, u.saw}] += n
		}
	}
}

// extend reports whether the order can be completed. latest is the last beginning of a transaction in it.
func (s *search) extend(latest time.Duration) bool {
	var first *effect // of the needed ones, by its end
	for i, e := range s.all {
		if e.needed && s.placed[i] == 0 && (first == nil || e.x.ended < first.x.ended) {
			first = e
		}
	}
	if first == nil {
		return true
	}
	if len(s.deadEnds) > mostDeadEnds || len(s.deadEnds) > 0 && (s.deadEnds[s.state()] || s.hopeless(latest)) {
		return false
	}
	candidates := s.candidates(latest, first.x.ended)
	for _, i := range candidates {
		e := s.all[i]
		before := make([]cell, len(e.uses))
		for n, u := range e.uses {
			before[n] = s.cells[u.key]
		}
		s.mark(i, 1)
		fits := s.apply(e)
		if fits && s.extend(max(latest, e.x.began)) {
			return true
		}
		s.mark(i, -1)
		harmless := fits && e.needed && !slices.ContainsFunc(candidates, func(n int) bool { return s.all[n].x.ended < e.x.began })
		for n, u := range e.uses {
			harmless = harmless && !u.writes && u.watches == 0 && s.cells[u.key] == before[n]
			s.cells[u.key] = before[n]
		}
		if harmless { // no later place is better for a read
			break
		}
	}
	s.deadEnd(first)
	return false
}

// hopeless reports whether a needed effect has found a key missing, which nothing can remove any more.
func (s *search) hopeless(latest time.Duration) bool {
	missed, removable := map[string]bool{}, map[string]bool{}
	for i, e := range s.all {
		if s.placed[i] == 1 || e.x.ended < latest {
			continue
		}
		for _, u := range e.uses {
			missed[u.key] = missed[u.key] || e.needed && u.reads && u.saw == ""
			removable[u.key] = removable[u.key] || u.writes && (u.value == "" || u.expireAt != 0)
		}
	}
	return slices.ContainsFunc(groupKeys, func(key string) bool {
		return missed[key] && !removable[key] && s.cells[key].value != "" && s.cells[key].expireAt == 0
	})
}

// candidates returns the effects that real time allows as the next one, the needed ones first.
func (s *search) candidates(latest, firstEnd time.Duration) []int {
	var needed, others []int
	for i, e := range s.all {
		switch {
		case s.placed[i] == 1 || e.x.began > firstEnd || e.x.ended < latest || e.run != nil && s.ran[e.x]:
		case e.needed:
			needed = append(needed, i)
		case slices.ContainsFunc(e.uses, func(u use) bool { return u.writes }):
			others = append(others, i)
		}
	}
	return append(needed, others...)
}

// mark adds an effect to the order (1), or removes the last one (-1).
func (s *search) mark(i, n int) {
	e := s.all[i]
	s.countReads(e, -n)
	s.ran[e.x], s.placed[i] = n > 0, byte(max(n, 0))
	if n > 0 {
		s.order = append(s.order, e)
	} else {
		s.order = s.order[:len(s.order)-1]
	}
}

// apply changes the cells, and reports whether the effect fits them. No value may go before all its readers are placed.
// An expired value stays gone, because time does not go back in a slot.
func (s *search) apply(e *effect) bool {
	for _, u := range e.uses {
		was := s.cells[u.key]
		c := was
		if c.expireAt != 0 && e.run != nil && c.expireAt <= e.run.now {
			c = cell{}
		}
		if u.reads && u.saw != c.value || c.watches&u.watched != u.watched {
			return false
		}
		if u.writes {
			c = cell{value: u.value, expireAt: u.expireAt}
		}
		if c.value != was.value && s.readers[keyValue{u.key, was.value}] > 0 {
			return false
		}
		c.watches |= u.watches
		s.cells[u.key] = c
	}
	return true
}

func (s *search) state() string {
	b := slices.Clone(s.placed)
	for _, key := range groupKeys {
		c := s.cells[key]
		b = append(append(b, c.value...), 0, byte(c.watches%251))
	}
	return string(b)
}

// deadEnd notes that the order cannot be completed. first is the needed effect that has ended first.
func (s *search) deadEnd(first *effect) {
	s.deadEnds[s.state()] = true
	if len(s.order) <= s.deepest {
		return
	}
	s.deepest, s.stuck = len(s.order), fmt.Sprint("nothing leads to ", first.x)
	for _, u := range first.uses {
		c := s.cells[u.key]
		if u.writes || u.saw != c.value || c.watches&u.watched != u.watched {
			s.stuck += fmt.Sprintf("\n    it has %v, where the key is %q, with %d readers to come", u, c.value, s.readers[keyValue{u.key, c.value}])
		}
	}
}
