package clock

import (
	"testing"
	"time"
)

// TestSteady lets the machine sleep, sets its wall clock back and forth, and lets it sleep unnoticed for short times.
func TestSteady(t *testing.T) {
	now := reading{mono: 0, wall: 1000 * time.Hour, boot: 5 * time.Hour}
	asked := 0
	s := &Steady{read: func() reading {
		asked++
		return now
	}}
	s.look()
	asked = 0
	for _, x := range []struct {
		what              string
		runs, sleeps, set time.Duration
		asks              int
	}{
		{what: "it runs", runs: time.Hour},
		{what: "it sleeps", runs: time.Second, sleeps: 2 * time.Hour, asks: 1},
		{what: "it runs again", runs: time.Minute},
		{what: "its wall clock is set back", set: -time.Hour, asks: 1},
		{what: "and forth", runs: time.Millisecond, set: time.Hour, asks: 1},
		{what: "it sleeps for a moment", sleeps: maxUnnoticed},
		{what: "and for another one", sleeps: time.Millisecond, asks: 1},
	} {
		before := asked
		now.mono += x.runs
		now.boot += x.runs + x.sleeps
		now.wall += x.runs + x.sleeps + x.set
		got := s.at(now.mono, now.wall)
		if off := now.boot + 1 - got; off < 0 || off > maxUnnoticed {
			t.Errorf("%s: the clock shows %v, the system's %v", x.what, got, now.boot)
		}
		if asked-before != x.asks {
			t.Errorf("%s: the system was asked %d times, want %d", x.what, asked-before, x.asks)
		}
	}
}

// TestSteadyRuns compares a Steady with the clock of the system.
func TestSteadyRuns(t *testing.T) {
	s := NewSteady()
	before := s.readAll()
	got := s.Now()
	after := s.readAll()
	if got < before.boot-maxUnnoticed || got > after.boot+maxUnnoticed {
		t.Errorf("the clock shows %v, the system's %v to %v", got, before.boot, after.boot)
	}
}
