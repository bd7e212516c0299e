package cli

import (
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// The data is outside of Go's heap, so that heap is small, and Go's default collects it after every few megabytes. Scripts
// make so much garbage in a millisecond. So the heap gets more room while collections are frequent.
const (
	heapRoom       = 24 << 20              // bytes of garbage between two collections, if they are frequent
	frequent       = 50 * time.Millisecond // collections that follow each other within this time are frequent
	calm           = 10 * time.Second      // after this time without a collection, the room goes back to the system
	defaultPercent = 100                   // Go's GOGC
	leastHeap      = 4 << 20               // Go multiplies this size by GOGC too, and collects no smaller heap
)

// limitMemory makes Go collect garbage more often when its own memory nears nine tenths of the bytes that the process may
// use, unless GOMEMLIMIT is set. allowed is 0 if it is unknown.
func limitMemory(allowed int64, log *slog.Logger) {
	if os.Getenv("GOMEMLIMIT") != "" || allowed == 0 {
		return
	}
	limit := allowed / 10 * 9
	debug.SetMemoryLimit(limit)
	log.Debug("Go's memory limit is set", "bytes", limit)
}

// collector is the part of Go's runtime that pace controls.
type collector struct {
	cycles     <-chan uint64 // gets the bytes of live objects after a collection
	setPercent func(int) (previous int)
	release    func()
}

// paceCollector starts a goroutine that paces the garbage collector until the process ends, unless GOGC is set.
func paceCollector() {
	if os.Getenv("GOGC") != "" {
		return
	}
	cycles := make(chan uint64, 1)
	reportCycles(cycles)
	go collector{cycles, debug.SetGCPercent, debug.FreeOSMemory}.pace()
}

// reportCycles sends the bytes of live objects after each collection, if the channel has room.
func reportCycles(cycles chan<- uint64) {
	runtime.AddCleanup(new(*byte), func(cycles chan<- uint64) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		reportCycles(cycles)
		select {
		case cycles <- live[0].Value.Uint64():
		default:
		}
	}, cycles)
}

// pace runs until cycles is closed.
func (c collector) pace() {
	var previous time.Time
	for live := range c.cycles {
		if time.Since(previous) >= frequent {
			previous = time.Now()
			continue
		}
		c.giveRoom(live)
		previous = time.Time{} // the next report may be that of release, which collects too
	}
}

// giveRoom keeps heapRoom free until the node is calm, or until the heap is so large that it gets as much anyway.
func (c collector) giveRoom(live uint64) {
	timer := time.NewTimer(calm)
	defer timer.Stop()
	percent := defaultPercent
	for open := true; open && live < heapRoom; timer.Reset(calm) {
		// Only whole steps count, because each change stops all goroutines.
		if p := int(heapRoom/max(live, leastHeap)) * defaultPercent; p != percent {
			percent = p
			c.setPercent(p)
		}
		select {
		case live, open = <-c.cycles:
		case <-timer.C:
			c.release() // first, because a lower percentage may start another collection
			c.setPercent(defaultPercent)
			return
		}
	}
	if percent != defaultPercent {
		c.setPercent(defaultPercent)
	}
}
