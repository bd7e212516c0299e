package command

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// Copies executes commands on the copies of keys in a cluster. coordinator.Coordinator implements
// it and documents the methods. The arguments must not change until the end is reported. That may
// happen on any goroutine, even before the call returns.
type Copies interface {
	Start(x *coordinator.Call)
	Prefetch(keys []engine.Key)
	records
	Clear(slots *replica.SlotSet) (int64, error)
	ClearDatabase(d uint8) (int64, error)
	Evict(keys []engine.Key, done func(int, error))
	Logs() bool
}

// Quorums are the quorums of a cluster: each key has N owners, a read needs R and a write W copies.
// If Sloppy is set, other members replace owners that cannot be reached.
type Quorums struct {
	N, R, W int
	Sloppy  bool
}
