package remote

import (
	"errors"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/coordinator"
)

// TestOldRecordsAreNotStored checks records that arrive late, and those whose receiver was paused before it could
// store them.
func TestOldRecordsAreNotStored(t *testing.T) {
	n := newNode(t)
	now := 100 * time.Second
	n.server.o.Now = func() time.Duration { return now }
	for _, c := range []struct {
		born time.Duration
		ok   bool
	}{{100 * time.Second, true}, {71 * time.Second, true}, {70 * time.Second, false}, {-time.Hour, false}} {
		n.born = c.born
		before := n.eng.written()
		_, err := n.put(false, []string{"k"}, value(dot(uint64(now-c.born), 1), "v"))
		if (err == nil) != c.ok || c.ok != (n.eng.written() > before) {
			t.Errorf("read at %v: %v, %d entries were written", c.born, err, n.eng.written()-before)
		}
		if err != nil && (!errors.Is(err, coordinator.ErrTooOld) || !errors.Is(err, coordinator.ErrNotApplied)) {
			t.Errorf("read at %v: %v", c.born, err)
		}
	}
	// The node is paused for a minute before it stores the record.
	n.born = now
	asked := 0
	n.server.o.Now = func() time.Duration {
		asked++
		return now + time.Minute
	}
	if _, err := n.put(true, []string{"k"}, value(dot(9, 9), "v")); !errors.Is(err, coordinator.ErrTooOld) || asked != 1 {
		t.Errorf("%v, the clock was looked at %d times", err, asked)
	}
	if _, err := n.fetch("k"); err != nil {
		t.Errorf("a fetch: %v", err)
	}
}
