package coordinator

import (
	"slices"
	"testing"

	"github.com/rldb/rldb/engine"
	"pgregory.net/rapid"
)

func turnKeys(hashes ...uint64) (keys []engine.Key) {
	for _, h := range hashes {
		keys = append(keys, engine.Key{Slot: 5, Hash: h})
	}
	return keys
}

// TestKeyQueues: calls on several keys, some with the same hash, end in any order. Of two calls with a common key, the
// earlier one acquires it first. A call that need not wait runs at once. Nothing is left at the end.
func TestKeyQueues(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type call struct {
			ticket
			keys   []engine.Key
			runs   int
			behind bool
		}
		var s keyQueues
		var open []*call // in the order of their starts, not over
		overlap := func(a, b *call) bool {
			return slices.ContainsFunc(a.keys, func(k engine.Key) bool {
				return slices.ContainsFunc(b.keys, func(l engine.Key) bool { return k.Hash == l.Hash })
			})
		}
		check := func() {
			for i, c := range open {
				free := !slices.ContainsFunc(open[:i], func(b *call) bool { return overlap(b, c) })
				if free != (c.runs == 1) || c.runs > 1 {
					t.Fatalf("call %d of %d ran %d times, free %v", i, len(open), c.runs, free)
				}
			}
		}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if len(open) > 0 && rapid.Bool().Draw(t, "end") {
				var running []int
				for i, c := range open {
					if c.runs == 1 && !c.behind {
						running = append(running, i)
					}
				}
				i := rapid.SampledFrom(running).Draw(t, "which")
				c := open[i]
				open = slices.Delete(open, i, i+1)
				s.release(&c.ticket)
			} else {
				c := &call{behind: rapid.IntRange(0, 3).Draw(t, "behind") == 0}
				c.keys = turnKeys(rapid.SliceOfN(rapid.Uint64Range(1, 4), 1, 3).Draw(t, "keys")...)
				open = append(open, c)
				if c.behind {
					s.behind(c.keys, func() {
						c.runs++
						open = slices.DeleteFunc(open, func(o *call) bool { return o == c })
					})
				} else {
					s.acquire(&c.ticket, c.keys, func() { c.runs++ })
				}
			}
			check()
		}
		for len(open) > 0 {
			i := slices.IndexFunc(open, func(c *call) bool { return c.runs == 1 })
			c := open[i]
			open = slices.Delete(open, i, i+1)
			s.release(&c.ticket)
			check()
		}
		if n := s.waiting.Load(); n != 0 || len(s.shards[5].mu.keys) != 0 {
			t.Fatalf("%d wait, %d queues are left", n, len(s.shards[5].mu.keys))
		}
	})
}

// TestKeyQueuesAreBounded: a long queue of calls that end as soon as they begin needs no deep stack, and does not occupy a
// goroutine for long.
func TestKeyQueuesAreBounded(t *testing.T) {
	var later []func()
	s := keyQueues{later: func(run func()) { later = append(later, run) }}
	keys, first, ran := turnKeys(7), new(ticket), 0
	s.acquire(first, keys, func() {})
	for range maxWaiting {
		x := new(ticket)
		if !s.acquire(x, keys, func() {
			ran++
			s.release(x)
		}) {
			t.Fatal("refused too early")
		}
	}
	if s.acquire(new(ticket), keys, func() {}) || s.behind(keys, func() {}) {
		t.Fatal("more than maxWaiting calls wait")
	}
	other := new(ticket)
	if !s.acquire(other, turnKeys(8), func() {}) {
		t.Fatal("a call that need not wait is refused")
	}
	s.release(other)
	s.release(first)
	for before := 0; ; before = ran {
		if ran-before > maxRuns {
			t.Fatalf("%d ran at once", ran-before)
		}
		if len(later) == 0 {
			break
		}
		run := later[0]
		later = later[1:]
		run()
	}
	if ran != maxWaiting || s.waiting.Load() != 0 || len(s.shards[5].mu.keys) != 0 {
		t.Fatalf("%d ran, %d wait", ran, s.waiting.Load())
	}
}
