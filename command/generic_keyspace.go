package command

import (
	"errors"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// keyspaceRows returns the commands on all keys.
func keyspaceRows() []row {
	const flushes = "O(N) with N keys."
	return []row{
		{name: "keys", arity: 2, flags: readonly, run: onAllKeys(cmdKeys),
			since: "1.0.0", complexity: "O(N) with N keys.", syntax: "pattern:pattern", cats: "keyspace dangerous",
			summary: "Lists the keys that match a pattern. It checks every key; SCAN does that in small steps."},
		{name: "scan", arity: -2, flags: readonly, run: onAllKeys(cmdScan),
			since: "2.8.0", complexity: "O(1) for each step, O(N) with N keys for all of them.",
			syntax:  "cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer] [TYPE=type]",
			summary: "Lists keys in steps. Each reply has the cursor for the next step, or 0 at the end."},
		{name: "randomkey", arity: 1, flags: readonly, run: onAllKeys(cmdRandomKey),
			since: "1.0.0", complexity: "O(1)",
			summary: "Returns a random key."},
		{name: "dbsize", arity: 1, flags: readonly | fast, run: onAllKeys(cmdDBSize), group: "server", cats: "keyspace",
			since: "1.0.0", complexity: "O(1)",
			summary: "Returns the number of keys, including expired ones that were not yet removed."},
		{name: "flushall", arity: -1, flags: write, run: cmdFlush, group: "server", cats: "keyspace dangerous",
			since: "1.0.0", complexity: flushes, syntax: "[async(ASYNC|SYNC)]",
			summary: "Deletes the keys of all databases, and replies when that is done."},
		{name: "flushdb", arity: -1, flags: write, run: onAllKeys(cmdFlush), group: "server", cats: "keyspace dangerous",
			since: "1.0.0", complexity: flushes, syntax: "[async(ASYNC|SYNC)]",
			summary: "Deletes all keys of the database, and replies when that is done."},
	}
}

// onAllKeys returns the handler of a command on all keys of a database. It runs at the database's leader, unless it asks
// the members itself.
func onAllKeys(run handler) handler {
	forwarding := atLeader(run)
	return func(c *call) {
		if c.coversCluster() {
			run(c)
		} else {
			forwarding(c)
		}
	}
}

func cmdRandomKey(c *call) {
	if c.coversCluster() {
		srv, database := c.srv, c.Database
		c.runWaiting(func(w *resp.Writer, _ bool) error {
			name, err := srv.randomInCluster(database)
			if name == nil {
				w.Null()
			} else {
				w.Bulk(name)
			}
			return err
		})
		return
	}
	store, slots, now := c.srv.store, c.slots(), c.Now
	c.runJob(true, func(w *resp.Writer, wait bool) error {
		name, ok, err := store.Random(slots, now, wait)
		switch {
		case err != nil:
			return err
		case ok:
			w.Bulk(name)
		default:
			w.Null()
		}
		return nil
	})
}

func cmdDBSize(c *call) {
	if !c.coversCluster() {
		c.W.Int(c.srv.store.KeysIn(c.slots()))
		return
	}
	srv, database := c.srv, c.Database
	c.runWaiting(func(w *resp.Writer, _ bool) error {
		all, err := srv.countCluster(database, keyspacePatience)
		w.Int(all[replica.Unspread(database)].keys)
		return err
	})
}

// cmdFlush deletes the keys of a database, or of all databases. Keys that other clients write
// meanwhile may remain.
func cmdFlush(c *call) {
	if len(c.Args) > 2 || len(c.Args) == 2 && !c.Is(1, "ASYNC") && !c.Is(1, "SYNC") {
		c.Fail(datatype.ErrSyntax)
		return
	}
	if c.coversCluster() && c.InScript {
		c.flushInGroup()
		return
	}
	if c.coversCluster() {
		srv, first, last := c.srv, c.Database, c.Database
		if c.row.full == "flushall" {
			first, last = 0, replica.Spread(replica.Databases-1)
		}
		c.runWaiting(func(w *resp.Writer, _ bool) error {
			w.OK()
			return srv.flushCluster(first, last)
		})
		return
	}
	if c.srv.coordinator != nil {
		c.flushCopies()
		return
	}
	srv, wk, cl := c.srv, c.wk, c.cl
	store := srv.store
	slots := c.slots()
	var upTo engine.Position
	databases := []uint8{c.Database}
	if c.row.full == "flushall" {
		slots, databases = replica.All, databases[:0]
		for d := range uint8(replica.Databases) {
			databases = append(databases, d)
		}
	}
	if c.InScript && c.Txn.Borrows(databases) {
		c.Fail("ERR the script has moved a large collection out of a database, which it cannot flush now")
		return
	}
	wake := c.wakesIn(databases...)
	c.runJob(!c.srv.large(), func(w *resp.Writer, wait bool) error {
		pos, err := store.Clear(slots, wait)
		upTo = max(upTo, pos) // also counts what the first attempt did before it had to wait
		if !errors.Is(err, replica.ErrWait) {
			srv.InvalidateAll()
		}
		switch {
		case err != nil && !errors.Is(err, replica.ErrWait) && upTo != 0:
			return srv.inDoubt(err) // some keys are deleted
		case err != nil:
			return err
		case wait:
			err = store.Commit(upTo)
			if err != nil {
				err = srv.inDoubt(err)
			}
		default:
			wk.dependsOn(cl, upTo, true)
		}
		if err == nil {
			wake()
			w.OK()
		}
		return err
	})
	if c.InScript && !c.Failed {
		c.Txn.Cleared(databases)
	}
}

// flushCopies is cmdFlush in a cluster. It deletes, on all nodes, the keys of the slots whose primary is this node.
// Clients that know no cluster ask only one node, so with forward it covers all slots that this node owns, and all other
// databases.
func (c *call) flushCopies() {
	srv, view, selected := c.srv, c.view, c.Database
	all := c.row.full == "flushall"
	forwards := srv.Settings().Forward
	var slots *replica.SlotSet
	if view != nil {
		slots = view.mine
		if forwards {
			slots = view.owned
		}
	}
	var others [replica.Databases][][]byte // the requests for databases that other nodes may lead
	for d := uint8(1); all && d < replica.Databases; d++ {
		if srv.numbering().spread()>>d&1 != 0 {
			continue
		}
		if view == nil || forwards || view.advertised(replica.KeyIn(d, nil).Slot) {
			msg := c.request(new(message), forDatabase, d)
			srv.putCommand(msg, srv.table.all["flushdb"], [][]byte{[]byte("FLUSHDB")})
			others[d] = msg.encode()
		}
	}
	c.runJob(false, func(w *resp.Writer, _ bool) (err error) {
		var n int64
		if all || selected == 0 {
			n, err = srv.coordinator.Clear(slots)
		} else {
			n, err = srv.coordinator.ClearDatabase(selected)
		}
		srv.store.Changed(n)
		srv.InvalidateAll()
		for d, request := range others {
			if err != nil || request == nil || !srv.coordinator.Logs() {
				continue
			}
			reply := resp.NewWriter(2, nil)
			err = srv.askLeader(reply, srv.table.all["flushdb"], uint8(d), request)
			if err == nil && reply.Bytes()[0] == '-' {
				w.Raw(reply.Bytes())
				return nil
			}
		}
		if err == nil && all {
			err = srv.flushSpread()
		}
		if err == nil {
			w.OK()
		}
		return err
	})
}
