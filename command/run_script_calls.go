package command

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/lua"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Call implements lua.Host. It runs a command on the transaction of the script.
func (x *interpreter) Call(proto int, words [][]byte) (reply []byte, err error) {
	w := x.replies[proto-2]
	w.Truncate(0)
	c := x.newCall(w, words)
	r, known := x.recent.lookup(c.srv.table, words)
	if refusal := x.refusal(r, known); refusal != "" {
		w.Error(refusal)
		if !known {
			r = nil
		}
		x.note(r, 0, true)
		return w.Bytes(), nil
	}
	r = c.srv.rowToRun(r)
	c.row = r
	timing := x.recent.begin(r)
	if r.has(write) {
		x.wrote.Store(true)
	}
	if r.any(write|mayReplicate) && x.keepsTooMuch() {
		return nil, errKeepsTooMuch
	}
	if !r.keyed() {
		err = x.callWithoutKeys()
	} else {
		err = x.addKeys()
		if err == nil {
			err = x.decide()
		}
	}
	if w.TooLong() {
		return nil, lua.ErrMemory
	}
	if err == nil {
		x.note(r, timing.end(), false)
	}
	return w.Bytes(), err
}

// newCall resets the interpreter's call to a command of the script.
func (x *interpreter) newCall(w *resp.Writer, words [][]byte) *call {
	c, outer := &x.call, x.outer
	keys, pos, opened := c.Keys[:0], c.pos[:0], c.Opened[:0]
	*c = call{} // then set each field, because a literal would be built elsewhere and copied
	c.W, c.Args, c.Env = w, words, outer.Env
	c.Txn, c.Now, c.Wall = outer.Txn, outer.Now, outer.Wall
	c.Keys, c.pos, c.Opened = keys, pos, opened
	c.Database, c.Shared = x.database, &x.shared
	c.InExec, c.InScript = true, true
	c.s, c.cl, c.wk = outer.s, outer.cl, outer.wk
	c.srv, c.view, c.tracks = outer.srv, outer.view, outer.tracks
	c.collectEvents(outer.events)
	return c
}

// maxKept bounds the bytes of a script's writes and messages, which stay in memory until its end.
const maxKept = 1 << 30

var errKeepsTooMuch = errors.New("ERR the script was ended, because its writes and messages exceed 1 GB")

// keepsTooMuch counts a write or a message, and reports whether the script exceeds maxKept with it.
func (x *interpreter) keepsTooMuch() bool {
	const perWord = 32
	c := &x.call
	x.handed += int64(wordBytes(c.Args) + perWord*len(c.Args))
	// Scratched is an upper bound of Growth, and is quicker.
	return x.handed > maxKept || c.Txn.Scratched() > maxKept && c.Txn.Growth() > maxKept
}

// refusal returns the reason why a script must not call a command, or "".
func (x *interpreter) refusal(r *row, known bool) string {
	c := &x.call
	switch {
	case r == nil || !known:
		return "ERR Unknown Redis command called from script"
	case !r.arityOK(len(c.Args)):
		return "ERR Wrong number of args calling Redis command from script"
	case r.has(noscript) && !(r.full == "debug" && c.srv.debugScripts.Load()):
		return "ERR This Redis command is not allowed from script"
	}
	if refusal := c.deniedInScript(r); refusal != "" {
		return refusal
	}
	switch {
	case x.only && r.any(write|mayReplicate):
		return "ERR Write commands are not allowed from read-only scripts."
	case r.has(denyoom) && !x.allowOOM && c.srv.outOfMemory(c.Txn.Scratched()):
		return datatype.ErrOOM
	}
	return ""
}

// addKeys finds the command's keys in the transaction, and adds those that the script has not
// declared.
func (x *interpreter) addKeys() error {
	c := &x.call
	at := c.row.places(c.Args, c.pos, c.Database, c.cl.numbering())
	c.pos = at.pos
	tracks := c.tracks && c.row.has(readonly)
	if tracks && !x.tracked { // as in Redis 7.0, the declared keys count as read
		x.tracked = true
		for _, i := range x.outer.Keys {
			c.remember(c.Txn.KeyAt(i))
		}
	}
	if len(at.pos) > 1 && c.Txn.InDraft() {
		c.Txn.Expect(at.keys(c.Args))
	}
	for i := range at.pos {
		if key := c.Txn.Named(at.database(i), c.Args[at.pos[i]]); key >= 0 && !tracks && !c.Txn.Replicated() {
			c.Keys = append(c.Keys, key)
			continue
		}
		k := at.key(c.Args, i)
		if tracks {
			c.remember(k)
		}
		switch t := c.Txn; {
		case c.srv.coordinator == nil, t.InDraft():
		case t.Len() > 0 && k.Slot != t.KeyAt(0).Slot && !c.srv.keepsToSlot():
			t.Span()
			return errAgain
		case t.Len() == 0 || k.Slot != t.KeyAt(0).Slot:
			c.Fail("ERR Script attempted to access a non local key in a cluster node")
			return nil
		case t.Replicated() && (!t.Has(k) || c.row.has(typed|write)):
			t.NeedLog()
			return errAgain
		}
		before := c.Txn.Len()
		key, found := c.Txn.More(k)
		if !found {
			return errAgain
		}
		c.Keys = append(c.Keys, key)
		if key == before && c.Txn.Writes() && c.Txn.Lapsed(key) { // beginEvents did not know this key
			c.Txn.Mark(key)
			c.Notify('x', "expired", len(c.Keys)-1)
		}
	}
	return nil
}

// decide runs the handler of a command on keys.
func (x *interpreter) decide() error {
	c := &x.call
	if c.Failed {
		return nil
	}
	err := c.srv.guarded(c.row.full, func() error {
		c.decide(c.Txn)
		return nil
	})
	switch {
	case err == errValueTooLarge:
		return err
	case err != nil:
		return errPanicked
	case c.Txn.NeedsLog(), !c.Txn.Replicated() && c.Txn.Again():
		return errAgain
	case x.shared.Lost():
		return errChangesLost
	case isLeaving(c.Txn): // the command is too large for the time with locks
		return errLeaving
	}
	return nil
}

// callWithoutKeys runs a command without keys. One that uses more of the store than the locked keys
// has to wait until nothing is locked.
func (x *interpreter) callWithoutKeys() error {
	c := &x.call
	switch {
	case c.row.full == "publish":
		x.keepMessage(channelTopic)
		return nil
	case c.row.full == "spublish":
		x.keepMessage(shardTopic)
		return nil
	case c.row.full == "swapdb" && x.outer.exec != nil:
		c.Fail("ERR SWAPDB is not available in scripts of a transaction")
		return nil
	case c.row.full == "select":
		if d := c.databaseArg(1); !c.Failed {
			x.database = d
			c.W.OK()
		}
		return nil
	case (c.row.full == "flushall" || c.row.full == "flushdb") && c.hasOneServer():
		return x.flush()
	case c.row.has(readonly) && x.flushed[replica.Unspread(c.Database)]:
		c.seesNoKeys = true
		c.row.run(c)
		return nil
	case c.runsInLog() && c.Txn.Replicated():
		c.Txn.NeedLog()
		return errAgain
	case c.srv.coordinator != nil && !c.row.has(anywhere) && !c.runsInLog() &&
		(c.Database == 0 || !c.row.has(readonly) || !c.Txn.Logged()):
		c.Fail("ERR a script in a cluster cannot call '" + c.row.full + "'")
		return nil
	case c.row.has(anywhere), c.Txn.Unlocked():
		c.row.run(c)
		return nil
	}
	return errLeaving
}

// flush runs FLUSHALL or FLUSHDB with forward all.
func (x *interpreter) flush() error {
	c := &x.call
	err := x.decide()
	for number := range uint8(replica.Databases) {
		if d := c.cl.numbering().stored(number); !c.Failed && c.flushes(d) {
			x.flushed[replica.Unspread(d)] = true
		}
	}
	return err
}

// hasOneServer reports whether a script runs in a cluster with forward all.
func (c *call) hasOneServer() bool {
	return c.coversCluster() && c.srv.Settings().ForwardAll && c.Txn.Len() > 0
}

// runsInLog reports whether a script in a cluster may call a command without keys that asks all members, or takes long.
func (c *call) runsInLog() bool {
	switch c.row.full {
	case "pubsub|channels", "pubsub|shardchannels", "memory|stats", "memory|doctor", "pfselftest":
		return c.hasOneServer()
	}
	return (c.row.has(readonly) || c.row.full == "info") && c.coversCluster() && c.Txn.Len() > 0
}

// publication is what a script has published.
type publication struct {
	kind          topicKind
	channel, text []byte
}

// keepMessage runs PUBLISH or SPUBLISH. The message is sent later.
func (x *interpreter) keepMessage(kind topicKind) {
	c := &x.call
	if refusal := c.srv.publicationRefusal(kind, c.Args[1], c.Args[2]); refusal != "" {
		c.Fail(refusal)
		return
	}
	x.messages = append(x.messages, publication{kind, c.Args[1], c.Args[2]})
	c.W.Int(int64(c.srv.receivers(kind, c.Args[1])))
}

// publish sends the messages of a script when it has ended, because it may have to run again before.
// In a cluster they wait for the end of the command, for the same reason.
func (x *interpreter) publish() {
	c := x.outer
	if c.srv.coordinator == nil {
		c.srv.publishAll(x.messages, c.inTurn())
		return
	}
	for _, m := range x.messages {
		c.called.messages = append(c.called.messages, publication{m.kind, bytes.Clone(m.channel), bytes.Clone(m.text)})
	}
}

// inTurn returns the session if the command runs in its turn, or else nil.
func (c *call) inTurn() *resp.Session {
	if c.W != c.s.Writer() {
		return nil
	}
	return c.s
}

// publishAll sends the messages of a script. from is the session in whose turn that happens, or nil.
func (s *Server) publishAll(messages []publication, from *resp.Session) {
	for _, m := range messages {
		s.publish(m.kind, m.channel, m.text, from, nil)
	}
}

// called are the commands that a script has called. They are counted and shown to monitors when the
// script has ended, because it may have to run again before.
type called struct {
	samples []sample
	lines   [][]byte // for monitors
	failure []byte   // the last error reply

	messages []publication // that are still to be published
}

// maxCalled bounds what is kept of them. A script that calls more commands has them counted earlier.
const maxCalled = 1024

var calledPool = sync.Pool{New: func() any { return new(called) }}

func (a *called) reset() {
	clear(a.lines)
	a.samples, a.lines, a.failure = a.samples[:0], a.lines[:0], a.failure[:0]
}

// note notes the command that the script has called, after its reply. r is nil if it is unknown.
func (x *interpreter) note(r *row, took time.Duration, rejected bool) {
	c, a := &x.call, x.outer.called
	s := sample{row: r, took: took, rejected: rejected, hits: c.hits, misses: c.misses}
	if reply := c.W.Bytes(); len(reply) > 0 && reply[0] == '-' {
		s.failed, s.code = !rejected, errorCodeAt(c.W, 0)
		a.failure = append(a.failure[:0], bytes.TrimRight(reply, "\r\n")...)
	}
	a.samples = append(a.samples, s)
	if !rejected && c.srv.monitors.any() && !r.any(skipMonitor|admin) {
		a.lines = append(a.lines, monitorLine(time.Now(), c.cl.numbering().shown(c.Database), "lua", c.withoutSecrets()))
	}
	if len(a.samples) == maxCalled {
		c.srv.stats.add(a.samples)
		c.srv.monitors.push(x.outer.s, a.lines)
		a.reset()
	}
}

// counted reports whether a script's reply is the error of a command that it has called. Such an error
// counts once.
func (a *called) counted(reply []byte) bool {
	return len(a.failure) > 0 && bytes.HasPrefix(reply, a.failure)
}

// calledByScript counts the commands that c, which has ended, has called.
func (w *worker) calledByScript(c *call) {
	w.samples = append(w.samples, c.called.samples...)
	w.srv.monitors.push(c.s, c.called.lines)
	w.srv.publishAll(c.called.messages, c.inTurn())
	c.called.reset()
	c.called.messages = nil
	calledPool.Put(c.called)
	c.called = nil
}
