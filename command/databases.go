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

// There are replica.Databases databases. In a cluster, each but database 0 has one slot, and needs the setting forward.

// databaseRows returns the commands on databases.
func databaseRows() []row {
	return []row{
		{name: "select", arity: 2, flags: loading | stale | fast | anywhere, run: cmdSelect,
			group: "connection", since: "1.0.0", complexity: "O(1)", cats: "connection", syntax: "index:integer",
			summary: "Selects the database that the connection uses."},
		{name: "swapdb", arity: 3, flags: write | fast, run: cmdSwapDB,
			group: "server", since: "4.0.0", complexity: "O(N) with N clients that wait for keys of the two databases.", cats: "keyspace dangerous",
			syntax:  "index1:integer index2:integer",
			summary: "Exchanges the keys of two databases."},
		{name: "move", arity: 3, flags: write | fast, access: "RW access update", run: cmdMove, target: moveTarget,
			since: "1.0.0", complexity: "O(N) with a value of N bytes.", syntax: "key db:integer",
			summary: "Moves a key to another database, if that does not have it."},
		{name: "copy", arity: -3, flags: write | denyoom, first: 1, last: 2, access: "RO access;OW update",
			run: cmdCopy, target: copyTarget,
			since: "6.2.0", complexity: "O(N) with a value of N bytes.",
			syntax:  "source:key destination:key [DB=destination-db:integer] [REPLACE]",
			summary: "Copies the value and expiry of a key to another key."},
	}
}

const errDBIndex = "ERR DB index is out of range"

// database returns the number of the database that the connection uses.
func (cl *client) database() uint8 { return uint8(cl.selected.Load()) }

// databaseNamed returns the database with a number, if there is one.
func databaseNamed(word []byte) (d uint8, ok bool) {
	n, ok := datatype.ParseInt(word)
	return uint8(n), ok && n >= 0 && n < replica.Databases
}

// databaseArg returns argument i, the number of a database. In a cluster it must be 0, unless commands are forwarded.
func (c *call) databaseArg(i int) uint8 {
	n := c.IntArg(i)
	if n < math.MinInt32 || n > math.MaxInt32 {
		c.Fail(fmt.Sprintf("ERR value is out of range, value must between %d and %d", math.MinInt32, math.MaxInt32))
	}
	switch {
	case c.srv.cluster != nil && c.row.full == "copy" && n != int64(c.Database):
		c.Fail("ERR Copying to another database is not allowed in cluster mode")
	case c.row.full == "select" && !c.srv.maySelect(n):
		c.Fail("ERR SELECT is not allowed in cluster mode")
	case n < 0 || n >= replica.Databases:
		c.Fail(errDBIndex)
	}
	return uint8(n)
}

func (s *Server) maySelect(database int64) bool {
	return database == 0 || s.cluster == nil || s.Settings().Forward
}

func cmdSelect(c *call) {
	if d := c.databaseArg(1); !c.Failed {
		c.cl.selected.Store(uint32(d))
		c.W.OK()
	}
}

// selects returns the database after a queued command, which changes only with SELECT.
func (s *Server) selects(q *queued, now uint8) uint8 {
	if q.row.full == "select" {
		if d, ok := databaseNamed(q.args[1]); ok && s.maySelect(int64(d)) {
			return d
		}
	}
	return now
}

// targetFunc returns the database of a command's last key, if that may differ from the one that the
// connection uses. It may also add the position of that key.
type targetFunc func(args [][]byte, pos []int, selected uint8) (_ []int, database uint8)

// places are the positions of a command's keys among its words, and their databases.
type places struct {
	pos            []int
	selected, last uint8 // the database that the connection uses, and that of the last key
}

// places returns the places of a command's keys. It uses the memory of pos. If the words are invalid,
// there are none.
func (r *row) places(args [][]byte, pos []int, selected uint8) places {
	pos, ok := r.keyPositions(args, pos)
	if !ok {
		return places{pos: pos[:0]}
	}
	x := places{pos, selected, selected}
	if r.target != nil {
		x.pos, x.last = r.target(args, pos, selected)
	}
	return x
}

// key returns the i-th key.
func (x *places) key(args [][]byte, i int) engine.Key {
	return replica.KeyIn(x.database(i), args[x.pos[i]])
}

// database returns the database of the i-th key.
func (x *places) database(i int) uint8 {
	if i == len(x.pos)-1 {
		return x.last
	}
	return x.selected
}

// addKeys adds the keys of a command to a transaction. It returns their positions among the words and
// their indexes in the transaction. selected is the database that the connection uses.
func (r *row) addKeys(t *replica.Txn, selected uint8, args [][]byte, pos, keys []int) (_, _ []int) {
	x := r.places(args, pos, selected)
	if t.Replicated() { // another database has another log, so the handler will refuse it
		x.last = selected
	}
	var k engine.Key // set in place, because copying a key that was just built stalls the processor
	for i, p := range x.pos {
		replica.SetKey(&k, x.database(i), args[p])
		keys = append(keys, t.Key(k))
	}
	return x.pos, keys
}

// moveTarget adds the key of MOVE in the other database.
func moveTarget(args [][]byte, pos []int, selected uint8) ([]int, uint8) {
	if d, ok := databaseNamed(args[2]); ok {
		return append(pos, 1), d
	}
	return pos, selected
}

// copyTarget finds the option DB of COPY.
func copyTarget(args [][]byte, pos []int, selected uint8) ([]int, uint8) {
	for i := 3; i+1 < len(args); i++ {
		if datatype.EqualFold(args[i], "DB") {
			i++
			if d, ok := databaseNamed(args[i]); ok {
				selected = d
			}
		}
	}
	return pos, selected
}

func cmdMove(c *call) {
	if c.srv.cluster != nil {
		c.Fail("ERR MOVE is not allowed in cluster mode")
	}
	c.databaseArg(2)
	switch {
	case c.Failed:
	case c.SameKey():
		c.Fail(errSameObject)
	case !c.Exists(0) || c.Exists(1):
		c.W.Int(0)
	default:
		c.MoveValue()
		c.Notify('g', "move_from", 0)
		c.Notify('g', "move_to", 1)
		c.W.Int(1)
	}
}

func cmdSwapDB(c *call) {
	if c.srv.cluster != nil {
		c.Fail("ERR SWAPDB is not allowed in cluster mode")
	}
	a := c.IntIn(1, math.MinInt32, math.MaxInt32, "ERR invalid first DB index")
	b := c.IntIn(2, math.MinInt32, math.MaxInt32, "ERR invalid second DB index")
	if min(a, b) < 0 || max(a, b) >= replica.Databases {
		c.Fail(errDBIndex)
	}
	if c.Failed || a == b {
		c.OK()
		return
	}
	srv, store, wake := c.srv, c.srv.store, c.wakesIn(uint8(a), uint8(b))
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		if err := srv.touchWatched(uint8(a), uint8(b)); err != nil {
			return err
		}
		pos, err := store.Swap(uint8(a), uint8(b))
		if err != nil {
			return err
		}
		srv.InvalidateAll()
		err = store.Commit(pos)
		if err != nil {
			return srv.inDoubt(err)
		}
		wake()
		w.OK()
		return nil
	})
	if c.InScript && !c.Failed {
		c.Txn.Swapped(uint8(a), uint8(b))
	}
}

// touchWatched makes EXEC fail for the clients that watch a key of two databases which are about to be
// swapped, if one of these has the key. The versions of the keys are not enough: they are the same again
// after two swaps.
func (s *Server) touchWatched(a, b uint8) error {
	for _, cl := range s.clients.list() {
		names := cl.watchedIn(a, b)
		if len(names) == 0 {
			continue
		}
		var t replica.Txn
		found := false
		t.Reset(s.store, replica.MetaOnly, s.store.Now(time.Now()), anyExists{&found})
		for _, name := range names {
			t.Key(replica.KeyIn(a, []byte(name)))
			t.Key(replica.KeyIn(b, []byte(name)))
		}
		s.store.Do(&t)
		if t.Err() != nil {
			return t.Err()
		}
		if found {
			cl.touch()
		}
	}
	return nil
}

// anyExists is the step that reports whether one of the keys exists.
type anyExists struct{ found *bool }

// Decide implements replica.Step.
func (x anyExists) Decide(t *replica.Txn) {
	*x.found = false
	for i := range t.Len() {
		*x.found = *x.found || t.Exists(i)
	}
}

// Done implements replica.Step.
func (anyExists) Done(*replica.Txn) {}

const errSameObject = "ERR source and destination objects are the same"

func cmdCopy(c *call) {
	replace := false
	c.Options(3, "REPLACE", &replace, "DB", func(i int) { c.databaseArg(i) })
	switch {
	case c.Failed:
	case c.SameKey():
		c.Fail(errSameObject)
	case !c.Exists(0):
		c.Notify('m', "keymiss", 0)
		c.W.Int(0)
	case c.Exists(1) && !replace:
		c.W.Int(0)
	case c.LeaveToCopy(0):
	default:
		c.CopyValue(c.Spread(c.Txn.Type(c.Keys[0]), c.Inlined(0)))
		c.Notify('g', "copy_to", 1)
		c.W.Int(1)
	}
}
