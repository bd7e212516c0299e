package command

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// debugObject replies what DEBUG OBJECT shows of a key's value. DEBUG has no keys that dispatch knows
// of, so it runs a transaction of its own.
func (c *call) debugObject(name []byte) {
	store, now, key := c.srv.store, c.Now, replica.KeyIn(c.Database, bytes.Clone(name))
	c.runJob(true, func(w *resp.Writer, wait bool) error {
		o, t := new(shownObject), new(replica.Txn)
		for _, holder := range store.Holders(key.Space) {
			t.Reset(holder, replica.Read, now, o)
			t.Key(key)
			if wait {
				holder.Do(t)
			} else if !holder.Try(t) {
				return replica.ErrWait
			}
			if t.Err() != nil || o.encoding != "" {
				break
			}
		}
		switch {
		case t.Err() != nil:
			return t.Err()
		case o.encoding == "":
			return errors.New("no such key")
		}
		w.Status(fmt.Sprintf("Value at:0x0 refcount:1 encoding:%s serializedlength:%d lru:0 lru_seconds_idle:0",
			o.encoding, o.size))
		return nil
	})
}

// shownObject is the step that reads the value for DEBUG OBJECT.
type shownObject struct {
	encoding string // "" if there is no key
	size     int
}

func (o *shownObject) Decide(t *replica.Txn) {
	if v, ok := t.Get(0); ok {
		o.encoding, o.size = datatype.EncodingOf(t.Type(0), v), len(v)
	}
}

func (o *shownObject) Done(*replica.Txn) {}
