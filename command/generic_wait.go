package command

import (
	"math"
	"time"

	"github.com/rldb/rldb/resp"
)

// waitRow returns the row of WAIT. In a cluster it counts the other nodes that hold the
// connection's last write. It ends early if no more nodes can follow. A standalone node has no
// replicas, so a client that waits for one waits until the timeout.
func waitRow() row {
	return row{name: "wait", arity: 3, flags: noscript | anywhere, run: cmdWait, cats: "connection",
		since: "3.0.0", complexity: "O(1)", syntax: "numreplicas:integer timeout:integer",
		summary: "Waits until a number of other nodes hold the connection's last write, or until a timeout in " +
			"milliseconds. Returns how many nodes hold it."}
}

func cmdWait(c *call) {
	n, timeout := c.IntArg(1), c.timeoutArg(2)
	if c.Failed {
		return
	}
	of := c.srv.following(c.cl)
	have, ended := 0, false
	if of != nil {
		have, ended = of.Copies()
	} else {
		ended = c.srv.coordinator != nil // the client has written nothing
	}
	if n <= int64(have) || ended || c.InExec {
		c.W.Int(int64(have))
		return
	}
	c.waitForCopies(of, int(min(n, math.MaxInt32)), timeout)
}

// followed is a write that WAIT can follow: a coordinator.Written.
type followed interface {
	Copies() (others int, ended bool)
	Notify(n int, f func()) (cancel func())
}

// lastWrite returns the client's last write, or nil if it has not written to a cluster.
func (cl *client) lastWrite() followed {
	if cl.written == nil {
		return nil
	}
	return cl.written
}

// timeoutArg returns argument i, a number of milliseconds. It is at most maxPause.
func (c *call) timeoutArg(i int) time.Duration {
	ms := c.IntOr(i, "ERR timeout is not an integer or out of range")
	if ms < 0 {
		c.Fail("ERR timeout is negative")
	}
	return time.Duration(min(ms, maxPause.Milliseconds())) * time.Millisecond
}

// waitForCopies blocks the client until n other nodes hold the write or the timeout has passed. of is
// nil if no copies will follow. A timeout of 0 means no timeout.
func (c *call) waitForCopies(of followed, n int, timeout time.Duration) {
	w := &c.srv.waits
	x := &waiting{cl: c.cl, row: c.row, timedOut: func(w *resp.Writer) {
		have := 0
		if of != nil {
			have, _ = of.Copies()
		}
		w.Int(int64(have))
	}}
	w.join(x)
	w.block(x, c.s.Later(true), timeout)
	if of != nil {
		w.cancelWith(x, of.Notify(n, func() { w.end(x, false) }))
	}
}
