package replica

import (
	"testing"

	"github.com/rldb/rldb/record"
)

func TestAValueBelowACoverIsDue(t *testing.T) {
	const now = 1e12
	var none record.Versioned
	cover := none.Cover(record.Dot{Actor: 11, HLC: 30})
	hidden := none.Put(record.Dot{Actor: 12, HLC: 10}, record.NewValue([]byte("hidden"), 0))
	merged := record.Merge(&cover, &hidden)
	s := &Store{replicated: true}
	if s.dueAt(shownBy(&merged, now)) > now {
		t.Error("the sweep does not cut the hidden value")
	}
	if shownBy(&cover, now) != nothing {
		t.Error("a cover does not count as a tombstone")
	}
}
