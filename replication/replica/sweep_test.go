package replica

import (
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/record"
)

// TestAnIdleSweepHardlyAsksForTheTime checks that an idle sweep reads the clock once, not once for
// each slot.
func TestAnIdleSweepHardlyAsksForTheTime(t *testing.T) {
	var asked atomic.Int64
	e := newPicky()
	defer e.Engine.Close()
	s := Open(Options{Engine: e, Actor: 1, Replicated: true, Log: slog.New(slog.DiscardHandler), Clock: record.NewClock(func() int64 {
		asked.Add(1)
		return 1_700_000_000_000
	})})
	defer s.Close()
	s.SetActiveExpire(false) // only this test runs the sweep
	before := asked.Load()
	newSweeper(s).round(func() bool { return false })
	// A round that the store's own sweep had started may read the clock too.
	if n := asked.Load() - before; n < 1 || n > 10 {
		t.Errorf("the sweep read the clock %d times", n)
	}
}

// TestAManualStoreSweepsWhenItIsTold checks that a Manual store sweeps only when Sweep is called.
func TestAManualStoreSweepsWhenItIsTold(t *testing.T) {
	now := int64(1_700_000_000_000)
	e := newPicky()
	defer e.Engine.Close()
	s := Open(Options{
		Engine: e, Actor: 1, Replicated: true, Manual: true, Log: slog.New(slog.DiscardHandler),
		Clock: record.NewClock(func() int64 { return now }),
	})
	defer s.Close()
	var r Records
	r.Reset(s, Write, recordStep(func(r *Records) {
		var none record.Versioned
		w := none.Put(record.Dot{Actor: 1, HLC: s.Clock().Next()}, record.NewValue([]byte("v"), now+10))
		r.Put(0, &w)
	}))
	r.Key(KeyOf([]byte("k")))
	s.DoRecords(&r)
	if r.Err() != nil {
		t.Fatal(r.Err())
	}
	cut := func() (cut bool) {
		r.Reset(s, Read, recordStep(func(r *Records) {
			w, _ := r.Versioned(0)
			cut = w.Values[0].Cut
		}))
		r.Key(KeyOf([]byte("k")))
		s.DoRecords(&r)
		return cut
	}
	s.Sweep()
	if cut() {
		t.Fatal("a value that has not expired lost its bytes")
	}
	now += 10 + cutAfter
	if cut() {
		t.Fatal("the store swept although Sweep was not called")
	}
	s.Sweep()
	if !cut() {
		t.Fatal("an expired value kept its bytes")
	}
}
