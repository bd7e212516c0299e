package command

import (
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// call is a command that is being executed, with its client and its node. Handlers of commands on values get only the
// embedded Call. A worker reuses its call, so nothing in it may be kept after the handler returns.
//
// The call of a command on keys is the step of its transaction.
type call struct {
	datatype.Call

	row  *row
	s    *resp.Session
	cl   *client
	wk   *worker
	srv  *Server
	view *Topology // the view that applies to the whole command; nil on a standalone node

	key    engine.Key // the only key, if it is already known: see ahead
	pos    []int      // scratch space for the positions of keys among args
	ended  bool       // a rejected EXEC has already ended its transaction
	exec   *exec      // the EXEC that it is part of
	tracks bool       // the keys that it reads are remembered: see tracking
	events *events    // nil if none are published; set by collectEvents

	// pending says that the command continues in later turns of the session. Whoever sets it must
	// do at the end of the command what execute does otherwise.
	pending   bool
	from      int        // where the reply starts, while the command runs in its session's turn
	batch     *batch     // nil unless it stands for several commands
	versions  []watch    // the versions that WATCH has read
	blocked   *waiting   // the command waits for elements
	missed    []place    // what it has missed by waits of runs that do not count
	forwarded *forwarded // nil unless another node has forwarded the command

	sighting replica.Sighting // what a read has found in a cluster, if anybody asks

	hits, misses int32 // keys that a readonly command found and did not find

	seesNoKeys bool // the script that calls it has flushed the database, which the store does not show yet

	called    *called // by the script that the command runs; nil if it runs none
	scriptEnd error   // by which SCRIPT KILL or its time limit has ended the script, which must not run again; may be nil
}

// runHandler runs the handler of a command on keys, while they are locked.
func (c *call) runHandler() {
	c.Opened = c.Opened[:0]
	c.handle()
	if len(c.Opened) > 0 && !c.Failed {
		c.store()
	}
}

// handle runs the handler. The collections that it has opened stay open.
func (c *call) handle() {
	c.Mark, c.Failed = c.W.Len(), false
	defer c.recover()
	if c.Shared != nil {
		c.unshare()
	}
	c.row.run(c)
}

// store stores the collections that handlers have changed.
func (c *call) store() {
	defer c.recover()
	c.Save()
}

// recover ends a handler that has panicked on purpose. It must be deferred.
func (c *call) recover() {
	e := recover()
	if e == nil {
		return
	}
	if damaged := c.Interrupted(e); damaged && !c.Txn.Overtaken() {
		c.srv.log.Error("the collection under a key is damaged", "command", c.row.full, "err", e)
	}
}

// followTime gives the call the time of its transaction, which the log of a slot moves forward while the call waits.
func (c *call) followTime(t *replica.Txn) {
	if t.Now() > c.Now {
		c.Now, c.Wall = t.Now(), time.Now()
	}
}
