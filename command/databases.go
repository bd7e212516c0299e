package command

import (
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// There are replica.Databases databases. In a cluster, each but database 0 needs the setting forward, and has one slot
// until it is spread.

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

// databaseArg returns the stored database that argument i names. In a cluster it must be 0, unless commands are forwarded.
func (c *call) databaseArg(i int) uint8 {
	n := c.IntArg(i)
	if n < math.MinInt32 || n > math.MaxInt32 {
		c.Fail(fmt.Sprintf("ERR value is out of range, value must between %d and %d", math.MinInt32, math.MaxInt32))
	}
	switch {
	case c.srv.keepsToSlot() && c.row.full == "copy" && n != int64(c.cl.numbering().shown(c.Database)):
		c.Fail("ERR Copying to another database is not allowed in cluster mode")
	case c.row.full == "select" && !c.srv.maySelect(n):
		c.Fail("ERR SELECT is not allowed in cluster mode")
	case n < 0 || n >= replica.Databases:
		c.Fail(errDBIndex)
	}
	return c.cl.numbering().stored(uint8(n) % replica.Databases)
}

// keepsToSlot reports whether a transaction can use the keys of only one slot.
func (s *Server) keepsToSlot() bool {
	return (s.cluster != nil || s.coordinator != nil) && !s.Settings().ForwardAll
}

// rowToRun returns the row by which a command of this node's clients or scripts runs.
func (s *Server) rowToRun(r *row) *row {
	if r.withAll != nil && s.holder != nil && s.Settings().ForwardAll {
		return r.withAll
	}
	return r
}

func (s *Server) maySelect(database int64) bool {
	return database == 0 || s.cluster == nil || s.Settings().Forward
}

func cmdSelect(c *call) {
	if d := c.databaseArg(1); !c.Failed {
		c.cl.use(d)
		c.W.OK()
	}
}

// selects returns the database after a queued command, which changes only with SELECT.
func (c *call) selects(q *queued, now uint8) uint8 {
	if q.row.full == "select" {
		if d, ok := c.cl.numbering().named(q.args[1]); ok && c.srv.maySelect(int64(d)) {
			return d
		}
	}
	return now
}

// targetFunc returns the database of a command's last key, if that may differ from the one that the
// connection uses. It may also add the position of that key.
type targetFunc func(args [][]byte, pos []int, selected uint8, n numbering) (_ []int, database uint8)

// places are the positions of a command's keys among its words, and their databases.
type places struct {
	pos            []int
	selected, last uint8 // the database that the connection uses, and that of the last key
}

// places returns the places of a command's keys. It uses the memory of pos. If the words are invalid,
// there are none.
func (r *row) places(args [][]byte, pos []int, selected uint8, n numbering) places {
	pos, ok := r.keyPositions(args, pos)
	if !ok {
		return places{pos: pos[:0]}
	}
	x := places{pos, selected, selected}
	if r.target != nil {
		x.pos, x.last = r.target(args, pos, selected, n)
	}
	return x
}

// key returns the i-th key.
func (x *places) key(args [][]byte, i int) engine.Key {
	return replica.KeyIn(x.database(i), args[x.pos[i]])
}

// keys yields all keys.
func (x places) keys(args [][]byte) iter.Seq[engine.Key] {
	return func(yield func(engine.Key) bool) {
		for i := range x.pos {
			if !yield(x.key(args, i)) {
				return
			}
		}
	}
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
func (r *row) addKeys(c *call, selected uint8, args [][]byte, pos, keys []int) (_, _ []int) {
	t, x := c.Txn, r.places(args, pos, selected, c.cl.numbering())
	if r.target != nil && c.srv.keepsToSlot() { // another database has another log, so the handler will refuse it
		x.last = selected
	}
	var k engine.Key // set in place, because copying a key that was just built stalls the processor
	for i, p := range x.pos {
		replica.SetKey(&k, x.database(i), args[p])
		keys = append(keys, t.Key(k))
	}
	if r.anchors != nil {
		for _, k := range r.anchors(args, c.cl.numbering()) {
			t.Key(k)
		}
	}
	return x.pos, keys
}

// moveTarget adds the key of MOVE in the other database.
func moveTarget(args [][]byte, pos []int, selected uint8, n numbering) ([]int, uint8) {
	if d, ok := n.named(args[2]); ok {
		return append(pos, 1), d
	}
	return pos, selected
}

// copyTarget finds the option DB of COPY.
func copyTarget(args [][]byte, pos []int, selected uint8, n numbering) ([]int, uint8) {
	for i := 3; i+1 < len(args); i++ {
		if datatype.EqualFold(args[i], "DB") {
			i++
			if d, ok := n.named(args[i]); ok {
				selected = d
			}
		}
	}
	return pos, selected
}

func cmdMove(c *call) {
	if c.srv.keepsToSlot() {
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

// swapArgs returns the stored databases that SWAPDB names.
func (c *call) swapArgs() (a, b uint8) {
	first := c.IntIn(1, math.MinInt32, math.MaxInt32, "ERR invalid first DB index")
	second := c.IntIn(2, math.MinInt32, math.MaxInt32, "ERR invalid second DB index")
	if min(first, second) < 0 || max(first, second) >= replica.Databases {
		c.Fail(errDBIndex)
		return 0, 0
	}
	return c.cl.numbering().stored(uint8(first)), c.cl.numbering().stored(uint8(second))
}

func cmdSwapDB(c *call) {
	if c.srv.cluster != nil {
		c.Fail("ERR SWAPDB is not allowed in cluster mode")
	}
	a, b := c.swapArgs()
	if c.Failed || a == b {
		c.OK()
		return
	}
	srv, store, wake := c.srv, c.srv.store, c.wakesIn(a, b)
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		if err := srv.touchWatched(a, b); err != nil {
			return err
		}
		pos, err := store.Swap(a, b)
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
		c.Txn.Swapped(a, b)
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
