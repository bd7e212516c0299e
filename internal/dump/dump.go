// Package dump turns the entries of an engine into the keys of an RDB file. "rldb backup --dir" and a member that sets
// its keys aside share it. It must not know where the keys go.
package dump

import (
	"math"

	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/replication/replica"
)

// Keys visits the keys that a reader shows at the node's time now. Unix time is later than that by ahead, in ms. The
// keys get the numbers of the databases that clients of a node with defaultDatabase see.
func Keys(r engine.Reader, now, ahead int64, defaultDatabase uint8, visit func(*rdb.Key) error, report func(fault string)) error {
	return replica.ReadStopped(r, now, func(x *replica.StoppedKey) error {
		number := replica.Exchange(x.Database, defaultDatabase)
		k := &rdb.Key{Database: int(number), Name: x.Name, Value: rdb.Value{Type: rdb.String, Items: [][]byte{x.String}}}
		if x.Collection != nil {
			k.Value = *command.ExportCollection(x.Collection)
		}
		if x.ExpireAt != 0 {
			k.ExpireAt = min(x.ExpireAt, math.MaxInt64-max(ahead, 0)) + ahead
		}
		return visit(k)
	}, report)
}
