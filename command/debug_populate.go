package command

import (
	"fmt"
	"math"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// populateAtOnce is the number of keys that DEBUG POPULATE creates in one transaction.
const populateAtOnce = 100

// cmdDebugPopulate creates the strings that do not exist yet.
func cmdDebugPopulate(c *call) {
	number := func(i int) int64 {
		if i >= len(c.Args) {
			return 0
		}
		return c.IntIn(i, 0, math.MaxInt64, "ERR value is out of range, must be positive")
	}
	count, prefix, size := number(2), "key", number(4)
	if len(c.Args) > 3 {
		prefix = string(c.Args[3])
	}
	switch {
	case c.srv.cluster != nil:
		c.Fail("ERR DEBUG POPULATE is not allowed in cluster mode")
	case size > c.srv.Settings().MaxBulk:
		c.Fail("ERR the size exceeds proto-max-bulk-len")
	}
	if c.Failed {
		return
	}
	srv, database := c.srv, c.Database
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		var upTo engine.Position
		for from := int64(0); from < count && !srv.background.ended.Load(); from += populateAtOnce {
			if srv.outOfMemory(populateAtOnce * size) {
				w.Error(datatype.ErrOOM)
				return nil
			}
			p := populator{size: int(size)}
			var t replica.Txn
			t.Reset(srv.store, replica.MetaOnly, srv.store.Now(time.Now()), &p)
			for i := from; i < min(from+populateAtOnce, count); i++ {
				t.Key(replica.KeyIn(database, fmt.Appendf(nil, "%s:%d", prefix, i)))
				p.values = append(p.values, fmt.Appendf(nil, "value:%d", i))
			}
			srv.store.Do(&t)
			if t.Err() != nil {
				return t.Err()
			}
			srv.store.Changed(int64(t.Changes()))
			upTo = t.Pos()
		}
		if err := srv.store.Commit(upTo); err != nil {
			return srv.inDoubt(err)
		}
		w.OK()
		return nil
	})
}

// populator is the step that stores the values of missing keys.
type populator struct {
	values [][]byte
	size   int // if it is not 0, values are cut to it, or filled up with zeros
}

// Decide implements replica.Step.
func (p *populator) Decide(t *replica.Txn) {
	for i, v := range p.values {
		if t.Exists(i) {
			continue
		}
		if p.size > 0 {
			b := make([]byte, p.size)
			copy(b, v)
			v = b
		}
		t.Set(i, v, 0)
	}
}

// Done implements replica.Step.
func (*populator) Done(*replica.Txn) {}
