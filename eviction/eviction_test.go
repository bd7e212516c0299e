package eviction

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

const minute = 60_000

func TestIdle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		at, idle := rapid.Int64Range(1<<30, 1<<33).Draw(t, "second"), rapid.Int64Range(-5, LongestIdle).Draw(t, "idle")
		want := max(idle, 0)
		if got := Idle(UsedAt(at*1000), (at+idle)*1000); got != want && (at%(1<<24) != 0 || got != want-1) {
			t.Fatalf("got %d", got)
		}
	})
}

func TestCount(t *testing.T) {
	const now = 1 << 40
	for _, tt := range []struct {
		factor, accesses int
		decay, later     int64
		least, most      uint8
	}{
		{0, 0, 1, 0, 5, 5}, {0, 100, 1, 0, 105, 105}, {0, 1000, 1, 0, 255, 255}, {10, 1000, 1, 0, 8, 35},
		{0, 10, 1, 4 * minute, 11, 11}, {0, 10, 2, 4 * minute, 13, 13}, {0, 10, 0, 99 * minute, 15, 15},
		{0, 10, 1, 99 * minute, 0, 0}, {0, 10, 1, -minute, 15, 15},
	} {
		p := Policy{Order: LeastFrequent, LogFactor: tt.factor, DecayMinutes: tt.decay}
		u := p.Fresh(now)
		for range tt.accesses {
			u = p.Touch(u, now)
		}
		if got := p.Count(u, now+tt.later); got < tt.least || got > tt.most {
			t.Errorf("%+v: %d", tt, got)
		}
	}
}

func TestScore(t *testing.T) {
	const now = 1 << 40
	for name, first := range map[string]struct{ use, other Use }{
		"allkeys-lru":  {UsedAt(now - minute), UsedAt(now)},
		"volatile-lfu": {Counted(6, now), Counted(7, now)},
		"volatile-ttl": {UsedAt(now), UsedAt(now - minute)},
	} {
		if p := Named(name); p.Score(first.use, now+1, now) <= p.Score(first.other, now+2, now) || p.Volatile != (name[0] == 'v') {
			t.Errorf("%s is %+v, or prefers the wrong key", name, p)
		}
	}
}

// TestPool checks that a pool returns the best candidates, each one once.
func TestPool(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		scores := rapid.SliceOf(rapid.Uint64Range(0, 40)).Draw(t, "scores")
		var p Pool
		var name []byte
		for _, score := range scores {
			name = strconv.AppendUint(name[:0], score, 10)
			p.Add(Candidate{Name: name, Score: score}, 4)
		}
		slices.Sort(scores)
		scores = slices.Compact(scores)
		for _, want := range slices.Backward(scores[max(len(scores)-4, 0):]) {
			if c, _ := p.Take(); string(c.Name) != strconv.FormatUint(want, 10) {
				t.Fatalf("got %q, want %d", c.Name, want)
			}
		}
		if c, ok := p.Take(); ok {
			t.Fatalf("%q is left", c.Name)
		}
	})
}
