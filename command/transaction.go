package command

import (
	"cmp"
	"strings"
)

func transactionRows() []row {
	const base = noscript | loading | stale | queueless
	return []row{
		{name: "multi", arity: 1, flags: base | fast | allowBusy, run: cmdMulti,
			since: "1.2.0", complexity: "O(1)",
			summary: "Starts a transaction. Further commands are queued until EXEC."},
		{name: "exec", arity: 1, flags: base | skipSlowlog | endsMulti, run: cmdExec,
			since: "1.2.0", complexity: "Depends on the queued commands.",
			summary: "Executes all queued commands atomically."},
		{name: "discard", arity: 1, flags: base | fast | allowBusy | endsMulti, run: cmdDiscard,
			since: "2.0.0", complexity: "O(N) with N queued commands.",
			summary: "Drops the queued commands and the watched keys."},
		{name: "watch", arity: -2, flags: noTouch | watches | base | fast | allowBusy, first: 1, last: -1,
			access: "RO", run: cmdWatch, after: watchFound, since: "2.2.0", complexity: "O(1) for every key.",
			summary: "Makes the next EXEC fail if one of the keys changes before it.", syntax: "key..."},
		{name: "unwatch", arity: 1, flags: noscript | loading | stale | fast | allowBusy | anywhere, run: cmdUnwatch,
			since: "2.2.0", complexity: "O(1)",
			summary: "Drops the watched keys."},
	}
}

const (
	errExecAbort   = "EXECABORT Transaction discarded because of previous errors."
	errQueueTooBig = "ERR the transaction exceeds client-query-buffer-limit"
	errWatchTooBig = "ERR the watched keys exceed client-query-buffer-limit"
)

func cmdMulti(c *call) {
	if c.cl.multi {
		c.Fail("ERR MULTI calls can not be nested")
		return
	}
	c.cl.multi = true
	c.cl.queueN.Store(0)
	c.W.OK()
}

func cmdDiscard(c *call) {
	if !c.cl.multi {
		c.Fail("ERR DISCARD without MULTI")
		return
	}
	c.cl.dropQueue()
	c.cl.dropWatches()
	c.W.OK()
}

// watchCost is the approximate memory of a watched key besides its name.
const watchCost = 64

// watchedKey is the name of a key that WATCH has read, with its database.
type watchedKey struct {
	database uint8
	name     string
}

func (k watchedKey) compare(o watchedKey) int {
	return cmp.Or(cmp.Compare(k.database, o.database), strings.Compare(k.name, o.name))
}

// watch is what WATCH has read.
type watch struct {
	key     watchedKey
	version uint64
}

// cmdWatch runs while its keys are locked and reads their versions.
func cmdWatch(c *call) {
	for _, i := range c.Keys {
		k := c.Txn.KeyAt(i)
		c.versions = append(c.versions, watch{watchedKey{k.Space, string(k.Name)}, c.Txn.Version(i)})
	}
}

// watchFound stores the watched keys. Their number is bounded like the queue. A key that is watched
// already keeps its version.
func watchFound(c *call) {
	cl := c.cl
	if cl.multi {
		c.Fail("ERR WATCH inside MULTI is not allowed")
		return
	}
	size := int64(0)
	for _, v := range c.versions {
		size += int64(len(v.key.name)) + watchCost
	}
	if limit := c.srv.Settings().MaxQuery; limit > 0 && cl.watchMem+size > limit {
		c.Fail(errWatchTooBig)
		return
	}
	cl.mu.Lock()
	if cl.watched == nil {
		cl.watched = map[watchedKey]uint64{}
	}
	for _, v := range c.versions {
		if _, ok := cl.watched[v.key]; !ok {
			cl.watched[v.key] = v.version
			cl.watchMem += int64(len(v.key.name)) + watchCost
		}
	}
	cl.watchN.Store(int32(len(cl.watched)))
	cl.mu.Unlock()
	cl.weigh()
	c.W.OK()
}

func cmdUnwatch(c *call) {
	c.cl.dropWatches()
	c.W.OK()
}

// enqueue queues a command for EXEC. client-query-buffer-limit bounds the queue, like an unfinished
// command. After an error in the transaction nothing more is stored.
func (c *call) enqueue() {
	cl := c.cl
	if cl.doomed {
		c.W.Status("QUEUED")
		return
	}
	size := int64(64 + wordBytes(c.Args) + 24*len(c.Args))
	if limit := c.srv.Settings().MaxQuery; limit > 0 && cl.queueMem.Load()+size > limit {
		c.wk.reject(c, errQueueTooBig)
		return
	}
	_, args := copyWords(nil, make([][]byte, 0, len(c.Args)), c.Args)
	cl.queue = append(cl.queue, queued{row: c.row, args: args})
	flags := c.row.flags
	if c.runsReader() {
		flags &^= mayReplicate
	}
	cl.queueHas |= flags
	cl.queueN.Store(int32(len(cl.queue)))
	cl.queueMem.Add(size)
	cl.weigh()
	c.W.Status("QUEUED")
}

// wantsMemory reports whether a command is rejected if there is no memory left. Then a client in
// MULTI may only end its transaction, because its queue must not grow.
func (cl *client) wantsMemory(r *row) bool {
	switch {
	case !cl.multi:
		return r.has(denyoom)
	case r.has(endsMulti):
		return r.full == "exec" && cl.queueHas&denyoom != 0
	}
	return true
}

// abortExec ends the transaction of a rejected EXEC and returns the error reply. It sends the EXEC
// to the monitors, because they saw MULTI.
func (c *call) abortExec(why string) string {
	c.cl.dropQueue()
	c.cl.dropWatches()
	if c.srv.monitors.any() {
		c.srv.monitors.feed(c)
	}
	return "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(why, "ERR ")
}
