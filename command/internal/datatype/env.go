package datatype

import (
	"sync/atomic"

	"github.com/rldb/rldb/eviction"
)

// Env is all that handlers know of their node. Its fields are set before the first command, except the atomic ones.
type Env struct {
	Settings atomic.Pointer[Settings]
	// InCluster says that database 0 is spread over the nodes of a cluster.
	InCluster bool
	// MaxChange is the number of bytes by which one command may grow a value that must be sent to other nodes. It is 0
	// if keys have no copies on other nodes.
	MaxChange atomic.Int64
	// Awaited is the number of keys for which clients wait.
	Awaited *atomic.Int32
	// ClockAhead returns the difference between Unix time and the clock that decides expiry: see [replica.Store.Ahead].
	ClockAhead func() int64
	// KeepsUse reports whether the store records when keys are used.
	KeepsUse func() bool
}

// Settings are the settings that handlers use. They are replaced as a whole.
type Settings struct {
	MaxBulk      int64 // proto-max-bulk-len
	BlockEntries int   // stream-node-max-entries
	BlockBytes   int64 // stream-node-max-bytes
	Small        Small
	Eviction     eviction.Policy
	Events       string // the letters of notify-keyspace-events, without A
	AnySlots     bool   // a command in a cluster may use keys of several slots
}

// settings returns the current settings.
func (c *Call) settings() *Settings { return c.Env.Settings.Load() }

// Small are the largest sizes for which a collection has Redis's encoding of a small one. How it is
// stored does not depend on them.
type Small struct {
	HashFields    int
	HashBytes     int64 // of a field or a value
	SetIntegers   int
	SortedMembers int
	SortedBytes   int64 // of a member
	SparseBytes   int64 // of a HyperLogLog; how it is stored does depend on this
}
