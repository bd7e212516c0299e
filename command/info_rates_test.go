package command

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestRates simulates times with and without traffic.
func TestRates(t *testing.T) {
	var r rates
	now := time.Unix(1000, 0)
	commands := int64(0)
	step := func(d time.Duration, n int64) {
		now = now.Add(d)
		r.note(moment{at: now, commands: commands, in: commands * 100})
		commands += n
	}
	rate := func() float64 {
		ops, in, _ := r.rate(moment{at: now, commands: commands, in: commands * 100})
		if diff := in - 100*ops; diff > 0.001 || diff < -0.001 {
			t.Errorf("%v commands, %v bytes", ops, in)
		}
		return ops
	}
	if got := rate(); got != 0 {
		t.Errorf("before anything: %v", got)
	}
	step(0, 160)
	if got := rate(); got != 100 {
		t.Errorf("160 commands in the first moment: %v, want 100 per second over the window", got)
	}
	for range 100 {
		step(100*time.Millisecond, 50)
	}
	now = now.Add(100 * time.Millisecond)
	if got := rate(); got < 499 || got > 501 {
		t.Errorf("50 commands each 100 ms: %v", got)
	}
	now = now.Add(800 * time.Millisecond)
	if got := rate(); got < 225 || got > 255 {
		t.Errorf("the same, and then 0.8 s without commands: %v", got)
	}
	now = now.Add(time.Second)
	if got := rate(); got != 0 {
		t.Errorf("after a window without commands: %v", got)
	}
	step(time.Hour, 16)
	if got := rate(); got != 10 {
		t.Errorf("16 commands after an hour without any: %v, want 10 per second over the window", got)
	}
	r.reset()
	if got := rate(); got != 0 {
		t.Errorf("after a reset: %v", got)
	}
}

// TestRatesAgainstModel compares the rates with a model that remembers every command, for traffic
// without gaps.
func TestRatesAgainstModel(t *testing.T) {
	for seed := range uint64(20) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		var r rates
		var times []time.Time
		now, due := time.Unix(1000, 0), time.Time{}
		for range 5000 {
			now = now.Add(time.Duration(rnd.Int64N(int64(2 * time.Millisecond))))
			if !now.Before(due) {
				r.note(moment{at: now, commands: int64(len(times))})
				due = now.Add(rateEvery)
			}
			times = append(times, now)
		}
		got, _, _ := r.rate(moment{at: now, commands: int64(len(times))})
		from := now.Add(-rateWindow)
		first := slices.IndexFunc(times, func(t time.Time) bool { return t.After(from) })
		want := float64(len(times)-first) / rateWindow.Seconds()
		if got < want*0.95 || got > want*1.05 {
			t.Errorf("seed %d: %v commands a second, want about %v", seed, got, want)
		}
	}
}

// TestObserve checks that measurements are taken at intervals, whichever worker ends a batch.
func TestObserve(t *testing.T) {
	n := startAdminNode(t)
	c := n.dial(2)
	for i := range 100 {
		c.do("set", fmt.Sprint("key", i), strings.Repeat("v", 1000))
	}
	a := &n.srv.admin
	at := time.Now().Add(time.Hour)
	a.observe(n.srv, at)
	if peak := a.rates.peak.Load(); peak < 100_000 {
		t.Errorf("the peak is %d bytes", peak)
	}
	taken := a.rates.taken
	a.observe(n.srv, at.Add(rateEvery-1))
	if a.rates.taken != taken {
		t.Error("measured again too soon")
	}
	a.observe(n.srv, at.Add(rateEvery))
	if a.rates.taken != taken+1 {
		t.Error("did not measure again")
	}
}

func TestHistogramUpTo(t *testing.T) {
	var h histogram
	var all []time.Duration
	rnd := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		d := time.Duration(rnd.Int64N(1 << rnd.IntN(38)))
		all = append(all, d)
		h.add(d, 1)
	}
	for exp := range 38 {
		bound := time.Duration(1<<exp - 1)
		if exp < 3 {
			continue // below 8 ns each value has a bucket of its own
		}
		want := int64(0)
		for _, d := range all {
			if d <= bound {
				want++
			}
		}
		if got := h.upTo(bound); got != want {
			t.Errorf("%d are at most %d ns, want %d", got, bound, want)
		}
	}
}

func TestLoopRates(t *testing.T) {
	var r rates
	now := time.Unix(1000, 0)
	r.note(moment{at: now, rounds: 10, busy: time.Second})
	perSecond, each := r.loops(moment{at: now.Add(time.Second), rounds: 170, busy: time.Second + 320*time.Microsecond})
	if perSecond != 100 || each != 2*time.Microsecond {
		t.Errorf("160 rounds of 2 µs in the window: %v a second, each %v", perSecond, each)
	}
}
