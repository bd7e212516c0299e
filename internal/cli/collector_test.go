package cli

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cycles := make(chan uint64)
		defer close(cycles)
		var percent, released atomic.Int64
		percent.Store(defaultPercent)
		go collector{cycles, func(p int) int { return int(percent.Swap(int64(p))) }, func() { released.Add(1) }}.pace()
		for i, step := range []struct {
			after             time.Duration
			live              uint64 // in MB
			percent, released int64
		}{
			{0, 1, 100, 0},
			{time.Second, 1, 100, 0},
			{time.Millisecond, 1, 600, 0},
			{time.Second, 8, 300, 0},
			{time.Second, 100, 100, 0},
			{time.Millisecond, 100, 100, 0},
			{time.Minute, 1, 100, 0},
			{time.Millisecond, 1, 600, 0},
			{time.Minute, 1, 100, 1},
		} {
			<-time.After(step.after)
			cycles <- step.live << 20
			synctest.Wait()
			if percent.Load() != step.percent || released.Load() != step.released {
				t.Fatalf("after cycle %d GOGC is %d, and memory was released %d times", i, percent.Load(), released.Load())
			}
		}
	})
}

// TestIdleNodeStaysCalm checks that the collection which gives the room back does not count as a frequent one.
func TestIdleNodeStaysCalm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cycles := make(chan uint64, 1)
		defer close(cycles)
		var percent, released atomic.Int64
		go collector{cycles, func(p int) int { return int(percent.Swap(int64(p))) }, func() {
			released.Add(1)
			cycles <- 1 << 20
		}}.pace()
		cycles <- 1 << 20
		cycles <- 1 << 20
		<-time.After(10*calm + time.Second)
		if percent.Load() != defaultPercent || released.Load() != 1 {
			t.Errorf("GOGC is %d, and memory was released %d times", percent.Load(), released.Load())
		}
	})
}

// TestCyclesAreReported does not end if the reports stop.
func TestCyclesAreReported(t *testing.T) {
	cycles := make(chan uint64, 1)
	reportCycles(cycles)
	for range 3 {
		runtime.GC()
		if live := <-cycles; live == 0 {
			t.Error("the heap is empty")
		}
	}
}
