package command

import (
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// exportRows returns the commands with which a back-up is made.
func exportRows() []row {
	return []row{
		{name: "rldb.keys", arity: 4, flags: extension | admin | noscript | noMulti, run: cmdRldbKeys, since: "7.0.0",
			complexity: "O(N) with N keys in the reply.", cats: "keyspace",
			syntax:  "database:integer cursor:integer count:integer",
			summary: "Lists the keys of which this node has a copy, from a cursor on: the next cursor, and each key with its own."},
		{name: "rldb.dump", arity: -2, flags: extension | readonly | noTouch, access: "RO access", run: cmdRldbDump, since: "7.0.0",
			complexity: "O(N) with a value of N bytes.", cats: "keyspace", syntax: "key [version:integer]",
			summary: "Returns the version of a key, its expiry in Unix milliseconds and what DUMP returns, or only the version " +
				"if that is the given one."},
	}
}

func cmdRldbKeys(c *call) {
	number := uint8(c.IntIn(1, 0, replica.Databases-1, errDBIndex))
	from, count := c.CursorArg(2), c.IntIn(3, 1, manyKeys, "ERR the count must be between 1 and 10000")
	if c.Failed {
		return
	}
	store, now, database := c.srv.store, c.Now, c.srv.heldAs(number)
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		names, next, err := listKeys(store, replica.Database(database), replica.Cursor(from), int(count), now)
		if err != nil {
			return err
		}
		w.Array(1 + 2*len(names))
		w.Int(int64(next))
		for _, name := range names {
			w.BulkString(name)
			w.Int(int64(store.CursorOf(database, []byte(name))))
		}
		return nil
	})
}

// listKeys returns about count keys from a cursor on, and the next cursor. It may wait for a disk.
func listKeys(s *replica.Store, slots *replica.SlotSet, from replica.Cursor, count int, now int64) (
	names []string, next replica.Cursor, err error) {
	for next = from; ; {
		next, err = s.Scan(slots, next, min(count-len(names), scanPage), now, true, func(name []byte, _ record.Type) {
			names = append(names, string(name))
		})
		if err != nil || next == 0 || len(names) >= count {
			return names, next, err
		}
	}
}

func cmdRldbDump(c *call) {
	if len(c.Args) > 3 {
		c.Fail(datatype.WrongArity(c.row.full))
	}
	known, version := int64(0), int64(c.Txn.Version(c.Keys[0]))
	if len(c.Args) == 3 {
		known = c.IntArg(2)
	}
	switch {
	case c.Failed:
	case !c.Exists(0):
		c.W.NullArray()
	case len(c.Args) == 3 && known == version:
		c.W.Array(1)
		c.W.Int(version)
	case !c.LeaveToCopy(0):
		payload, at := rdb.Dump(c.Export(0)), c.ExpireAt(0)
		if at != 0 {
			at = c.ToUnix(at)
		}
		c.W.Array(3)
		c.W.Int(version)
		c.W.Int(at)
		c.W.Bulk(payload)
	}
}
