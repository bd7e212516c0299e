package command

import (
	"bytes"
	"sync"
	"time"

	"github.com/rldb/rldb/lua"
	"github.com/rldb/rldb/resp"
)

// Call implements lua.Host. It runs a command on the transaction of the script.
func (x *interpreter) Call(proto int, words [][]byte) (reply []byte, err error) {
	c, outer, w := &x.call, x.outer, x.replies[proto-2]
	w.Truncate(0)
	keys, pos := c.keys[:0], c.pos[:0]
	*c = call{w: w, args: words, s: outer.s, cl: outer.cl, wk: outer.wk, srv: outer.srv, now: outer.now,
		wall: outer.wall, view: outer.view, txn: outer.txn, keys: keys, pos: pos, inExec: true, script: true,
		events: outer.events, tracks: outer.tracks, database: x.database}
	r, known := c.srv.table.lookup(words)
	if refusal := x.refusal(r, known); refusal != "" {
		w.Error(refusal)
		if !known {
			r = nil
		}
		x.note(r, 0, true)
		return w.Bytes(), nil
	}
	c.row = r
	began := time.Since(x.began)
	if r.has(write) {
		x.wrote.Store(true)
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
		x.note(r, time.Since(x.began)-began, false)
	}
	return w.Bytes(), err
}

// refusal returns the reason why a script must not call a command, or "".
func (x *interpreter) refusal(r *row, known bool) string {
	c := &x.call
	switch {
	case r == nil || !known:
		return "ERR Unknown Redis command called from script"
	case !r.arityOK(len(c.args)):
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
	case r.has(denyoom) && !x.allowOOM && c.srv.outOfMemory(c.txn.Scratched()):
		return errOOM
	}
	return ""
}

// addKeys finds the command's keys in the transaction, and adds those that the script has not
// declared.
func (x *interpreter) addKeys() error {
	c := &x.call
	at := c.row.places(c.args, c.pos, c.database)
	c.pos = at.pos
	tracks := c.tracks && c.row.has(readonly)
	if tracks && !x.tracked { // as in Redis 7.0, the declared keys count as read
		x.tracked = true
		for _, i := range x.outer.keys {
			c.remember(c.txn.KeyAt(i))
		}
	}
	for i := range at.pos {
		k := at.key(c.args, i)
		if tracks {
			c.remember(k)
		}
		switch t := c.txn; {
		case c.srv.coordinator == nil:
		case t.Len() == 0 || k.Slot != t.KeyAt(0).Slot:
			c.fail("ERR Script attempted to access a non local key in a cluster node")
			return nil
		case t.Replicated() && (!t.Has(k) || c.row.has(typed|write)):
			t.NeedLog()
			return errAgain
		}
		before := c.txn.Len()
		key, found := c.txn.More(k)
		if !found {
			return errAgain
		}
		c.keys = append(c.keys, key)
		if key == before && c.txn.Writes() && c.txn.Lapsed(key) { // beginEvents did not know this key
			c.txn.Mark(key)
			c.notify('x', "expired", len(c.keys)-1)
		}
	}
	return nil
}

// decide runs the handler of a command on keys.
func (x *interpreter) decide() error {
	c := &x.call
	if c.failed {
		return nil
	}
	err := c.srv.guarded(c.row.full, func() error {
		c.decide(c.txn)
		return nil
	})
	switch {
	case err == errValueTooLarge:
		return err
	case err != nil:
		return errPanicked
	case c.txn.NeedsLog(), !c.txn.Replicated() && c.txn.Again():
		return errAgain
	case c.txn.Left() && !c.txn.Unlocked(): // the command is too large for the time with locks
		return errLeaving
	}
	return nil
}

// callWithoutKeys runs a command without keys. One that uses more of the store than the locked keys
// has to wait until nothing is locked.
func (x *interpreter) callWithoutKeys() error {
	c := &x.call
	switch {
	case c.row.full == "publish" && c.srv.reservesChannel(c.args[1]):
		c.fail(errSentinelChannel)
		return nil
	case c.row.full == "publish":
		x.messages = append(x.messages, message{channelTopic, c.args[1], c.args[2]})
		c.w.Int(int64(c.srv.hub.receivers(c.args[1])))
		return nil
	case c.row.full == "spublish":
		x.messages = append(x.messages, message{shardTopic, c.args[1], c.args[2]})
		c.w.Int(int64(c.srv.hub.listeners(shardTopic, c.args[1])))
		return nil
	case c.row.full == "swapdb" && x.outer.exec != nil:
		c.fail("ERR SWAPDB is not available in scripts of a transaction")
		return nil
	case c.row.full == "select":
		if d := c.databaseArg(1); !c.failed {
			x.database = d
			c.w.OK()
		}
		return nil
	case c.srv.coordinator != nil && !c.row.has(anywhere) && (c.database == 0 || !c.row.has(readonly) || !c.txn.Logged()):
		c.fail("ERR a script in a cluster cannot call '" + c.row.full + "'")
		return nil
	case c.row.has(anywhere), c.txn.Unlocked():
		c.row.run(c)
		return nil
	}
	return errLeaving
}

// message is what a script has published.
type message struct {
	kind          topicKind
	channel, text []byte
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
		c.called.messages = append(c.called.messages, message{m.kind, bytes.Clone(m.channel), bytes.Clone(m.text)})
	}
}

// inTurn returns the session if the command runs in its turn, or else nil.
func (c *call) inTurn() *resp.Session {
	if c.w != c.s.Writer() {
		return nil
	}
	return c.s
}

// publishAll sends the messages of a script. from is the session in whose turn that happens, or nil.
func (s *Server) publishAll(messages []message, from *resp.Session) {
	for _, m := range messages {
		if s.cluster != nil && m.kind == channelTopic {
			s.cluster.Publish(m.channel, m.text)
		}
		s.hub.publish(m.kind, m.channel, m.text, from)
	}
}

// called are the commands that a script has called. They are counted and shown to monitors when the
// script has ended, because it may have to run again before.
type called struct {
	samples []sample
	lines   [][]byte // for monitors
	failure []byte   // the last error reply

	messages []message // that are still to be published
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
	if reply := c.w.Bytes(); len(reply) > 0 && reply[0] == '-' {
		s.failed, s.code = !rejected, errorCodeAt(c.w, 0)
		a.failure = append(a.failure[:0], bytes.TrimRight(reply, "\r\n")...)
	}
	a.samples = append(a.samples, s)
	if !rejected && c.srv.monitors.any() && !r.any(skipMonitor|admin) {
		a.lines = append(a.lines, monitorLine(time.Now(), c.database, "lua", c.withoutSecrets()))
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
