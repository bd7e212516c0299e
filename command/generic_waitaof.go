package command

import (
	"math"
	"sync/atomic"

	"github.com/rldb/rldb/resp"
)

// waitAOFRow returns the row of WAITAOF. This node syncs its files at once, so the client does not wait for the next
// regular sync. Nodes do not tell each other what they have synced, so no other node is counted.
func waitAOFRow() row {
	return row{name: "waitaof", arity: 4, flags: extension, run: cmdWaitAOF, cats: "connection", since: "7.2.0",
		complexity: "O(N) with N bytes that are not durable yet.",
		syntax:     "numlocal:integer numreplicas:integer timeout:integer",
		summary: "Makes all data durable on this node, and returns on how many disks it is: here, and on other nodes. " +
			"The second number is always 0, and a client that wants more waits until the timeout in milliseconds."}
}

func cmdWaitAOF(c *call) {
	local := c.IntArg(1)
	if local < 0 || local > 1 {
		c.Fail("ERR value is out of range, value must between 0 and 1")
	}
	others := c.IntIn(2, 0, math.MaxInt64, "ERR value is out of range, must be positive")
	timeout := c.timeoutArg(3)
	srv := c.srv
	if local > 0 && !srv.opt.Durable {
		c.Fail("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.")
	}
	if c.Failed {
		return
	}
	if others == 0 || c.InExec {
		c.runJob(false, func(w *resp.Writer, _ bool) error {
			if err := srv.store.Sync(); err != nil {
				return err
			}
			replyDisks(w, srv.opt.Durable)
			return nil
		})
		return
	}
	var synced atomic.Bool
	srv.background.start(func() { synced.Store(srv.store.Sync() == nil && srv.opt.Durable) })
	x := &waiting{cl: c.cl, row: c.row, timedOut: func(w *resp.Writer) { replyDisks(w, synced.Load()) }}
	srv.waits.join(x)
	srv.waits.block(x, c.s.Later(true), timeout)
}

// replyDisks replies on how many disks the data is: this node's, and those of other nodes.
func replyDisks(w *resp.Writer, synced bool) {
	w.Array(2)
	w.Int(int64(bit(synced)))
	w.Int(0)
}
