package replica

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/record"
)

// TestTombstonesDoNotThinSamples samples a store in which most slots have only a tombstone, as after many evictions.
func TestTombstonesDoNotThinSamples(t *testing.T) {
	b := &harness{t: t, ms: 1_700_000_000_000}
	b.mint = record.NewClock(func() int64 { return b.ms })
	b.Store = Open(Options{Engine: memory.New(), Actor: 1, Replicated: true, Manual: true, Clock: b.mint, Log: slog.New(slog.DiscardHandler)})
	defer b.Close()
	var none record.Versioned
	for i := range 10_000 {
		w := none.Delete(b.dot(1, &none))
		if i < 100 {
			w = none.Put(b.dot(1, &none), record.NewValue([]byte("v"), 0))
		}
		b.put(fmt.Sprint("k", i), w)
	}
	x, found := b.NewSampler(), 0
	for range 100 {
		x.Sample(5, false, b.ms, func(engine.Key, eviction.Use, int64) bool {
			found++
			return true
		})
	}
	if found != 500 {
		t.Errorf("100 samples of 5 keys have found %d", found)
	}
}
