package coordinator

import (
	"testing"

	"github.com/rldb/rldb/record"
)

// TestACoverIsNoSibling checks RLDB.PUT and RLDB.DEL after a FLUSHALL.
func TestACoverIsNoSibling(t *testing.T) {
	cover := new(record.Versioned).Cover(record.Dot{Actor: 11, HLC: 30})
	put := contextWrite{value: record.NewValue([]byte("v"), 0)}
	put.merge(&cover, record.Dot{Actor: 12, HLC: 40})
	if put.siblings != 1 {
		t.Errorf("a PUT counts %d values, want 1", put.siblings)
	}
	del := contextWrite{deletes: true, context: cover.Vector, hasContext: true}
	changes, err := del.decide([]found{{record: cover}})
	if len(changes) > 0 || err != nil {
		t.Errorf("a DEL decides on %d changes, error %v", len(changes), err)
	}
}
