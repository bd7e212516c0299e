package command

import (
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// call is a command that is being executed. Handlers work with it. A worker reuses its call, so
// nothing in it may be kept after the handler returns, least of all the arguments.
//
// The handler of a command on keys runs while its keys are locked; the call is the step of the
// transaction. In get, set and del, i is the number of a key among the command's arguments, from 0.
type call struct {
	w    *resp.Writer
	args [][]byte // args[0] is the name
	row  *row
	s    *resp.Session
	cl   *client
	wk   *worker
	srv  *Server
	now  int64 // Unix ms, by the clock that decides expiry
	wall time.Time
	view *Topology // the view that applies to the whole command; nil on a standalone node

	database uint8 // the one that the connection uses

	key    engine.Key   // the only key, if it is already known: see ahead
	txn    *replica.Txn // the transaction on the keys
	keys   []int        // index in txn of the command's i-th key
	pos    []int        // scratch space for the positions of keys among args
	failed bool         // the reply is an error
	ended  bool         // a rejected EXEC has already ended its transaction
	inExec bool         // part of an EXEC, so it must not promise a reply
	exec   *exec        // the EXEC that it is part of
	script bool         // called by a script
	tracks bool         // the keys that it reads are remembered: see tracking
	events *events      // nil if none are published

	// pending says that the command continues in later turns of the session. Whoever sets it must
	// do at the end of the command what execute does otherwise.
	pending  bool
	opened   []opened // collections
	from     int      // where the reply starts, while the command runs in its session's turn
	mark     int      // where the reply of a handler on keys starts
	stopped  bool     // by stop
	joined   bool     // runs together with others: see joined
	bundle   *bundle  // nil unless it stands for several commands
	versions []watch  // the versions that WATCH has read
	blocked  *waiting // the command has called wait
	missed   []place  // what it has missed by waits of runs that do not count
	woken    *woken   // nil unless the command runs again after a wait
	served   *served  // nil unless another node has forwarded the command

	hits, misses int32 // keys that a readonly command found and did not find

	called *called // by the script that the command runs; nil if it runs none
}

// get returns the string under the command's i-th key. If the key has a value of another type, the
// handler ends with WRONGTYPE.
func (c *call) get(i int) (data []byte, ok bool) {
	if c.txn.Type(c.keys[i]) != record.String && c.exists(i) {
		c.stop(errWrongType)
	}
	return c.txn.Get(c.keys[i])
}

// stop ends the handler. Its reply is only this error, or the one with which it has failed before.
func (c *call) stop(text string) {
	if !c.failed {
		c.failInstead(c.mark, text)
	}
	c.stopped = true
	panic(text) // runHandler recovers from it
}

// runHandler runs the handler of a command on keys, while they are locked.
func (c *call) runHandler() {
	c.opened = c.opened[:0]
	c.handle()
	if len(c.opened) > 0 && !c.failed {
		c.store()
	}
}

// handle runs the handler. The collections that it has opened stay open.
func (c *call) handle() {
	c.mark, c.failed = c.w.Len(), false
	defer c.recover()
	c.row.run(c)
}

// store stores the collections that handlers have changed.
func (c *call) store() {
	defer c.recover()
	c.save()
}

// recover ends a handler that has panicked on purpose: it has called stop, or a collection is damaged, or
// a page of it cannot be had now. In the last case, the transaction decides again later.
func (c *call) recover() {
	switch e := recover(); {
	case e == nil:
	case c.txn.Again():
		c.w.Truncate(c.mark)
		c.failed = true // so that this run does not count
	case c.stopped:
	case e == any(collection.ErrFormat), len(c.opened) > 0 && collection.IsDamage(e):
		c.srv.log.Error("the collection under a key is damaged", "command", c.row.full, "err", e)
		c.failInstead(c.mark, errDamaged)
	default:
		panic(e)
	}
	c.stopped = false
}

// inScript reports whether a script runs the command.
func (c *call) inScript() bool { return c.inExec && c.exec == nil }

// exists reports whether the i-th key has a value.
func (c *call) exists(i int) bool { return c.txn.Exists(c.keys[i]) }

// expireAt returns the time at which the i-th key expires in Unix ms, or 0 if it does not expire.
func (c *call) expireAt(i int) int64 { return c.txn.ExpireAt(c.keys[i]) }

// set sets the value of the i-th key. replica.Txn.Set says who owns data.
func (c *call) set(i int, data []byte, expireAt int64) {
	if !c.exists(i) {
		c.notify('n', "new", i)
	}
	c.replaced(i)
	c.txn.Set(c.keys[i], data, expireAt)
}

// del deletes the i-th key.
func (c *call) del(i int) {
	c.replaced(i)
	c.txn.Delete(c.keys[i])
}

// scratch returns memory that stays valid as long as the transaction needs it for a value.
func (c *call) scratch(n int) []byte { return c.txn.Scratch(n) }
