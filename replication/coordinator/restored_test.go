package coordinator

import (
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

func TestRestoredDeciding(t *testing.T) {
	store := replica.Open(replica.Options{
		Engine: memory.New(), Clock: record.NewClock(func() int64 { return 1 }), Actor: 1, Manual: true,
	})
	defer store.Close()
	c := New(Options{Store: store})
	k := replica.KeyOf([]byte("k"))
	for _, want := range []bool{true, false} {
		store.Status().Decide([]engine.Key{k}, want)
		if got := c.Deciding(k); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
