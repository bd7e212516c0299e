package command

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/ring"
)

// forwarded is a command that another node has forwarded. It runs with a client that has no connection.
type forwarded struct {
	kind    int
	call    *call
	exec    exec // has the call. Only forExec uses the rest
	session resp.Session
	client  client
	request coordinator.Call
	from    ring.ID
	done    func(result [][]byte, pos engine.Position, err error)

	woken     datatype.Woken
	waits     *datatype.WaitFor  // the command has found nothing
	libraries []*library         // that differ from this node's
	scripts   map[string]*script // that this node lacks, by their SHA-1

	memory forwardedMemory
}

// forwardedMemory is what a forwarded command keeps for the next one.
type forwardedMemory struct {
	txn       *replica.Txn
	batch     batch
	reply     []byte
	result    message
	keys, pos []int
}

// spareForwarded has forwarded commands that have ended.
var spareForwarded = sync.Pool{New: func() any { return &forwarded{memory: forwardedMemory{txn: new(replica.Txn)}} }}

// free keeps a simple command's memory after its end. Others may still refer to the client of another one.
func (x *forwarded) free() {
	c, m := x.call, x.memory
	if x.kind == forExec || !c.row.has(batchable) || cap(c.W.Bytes()) > keepArgs {
		return
	}
	clear(m.batch.words)
	m.result.reset()
	m.reply, m.keys, m.pos = c.W.Bytes()[:0], c.Keys[:0], c.pos[:0]
	*x = forwarded{}
	x.memory = m
	spareForwarded.Put(x)
}

// Serve starts a command that another node has forwarded: see exact.Options.Serve.
func (s *Server) Serve(b *coordinator.Batch, request [][]byte, done func(result [][]byte, pos engine.Position, err error)) {
	if s.serveMark(b, request, done) {
		return
	}
	x, err := s.newForwarded(request)
	if err != nil {
		done(nil, 0, err)
		return
	}
	c, has := x.call, x.call.flags()
	if x.kind == forExec || x.kind == forOne && c.row.full != "rldb.dump" { // SYNC needs its dumps, whatever their size
		c.W.SetLimit(s.replyLimit())
	}
	x.from, x.done = b.From, done
	switch x.kind {
	case forExec:
		x.exec.claim(x.exec.segment)
		has = x.exec.flags()
	case forDatabase:
		s.claimDatabase(c.Txn, c.row, c.Database, x)
	case forWoken:
		has |= blocking // a probe, too, must run in the log
		fallthrough
	default:
		c.claim()
	}
	c.inCluster(&x.request, x, nil, has)
	x.request.Batch, x.request.Written = b, nil
	x.request.Overwrite = x.kind == forOne && c.row.isOverwrite(c.Args)
	s.coordinator.Start(&x.request)
}

// runInternal is Serve for a request of this node about one command, which no client has sent.
func (s *Server) runInternal(request [][]byte, done func(result [][]byte, pos engine.Position, err error)) {
	x, err := s.newForwarded(request)
	if err != nil {
		done(nil, 0, err)
		return
	}
	c := x.call
	x.done = done
	c.claim()
	switch {
	case s.coordinator != nil:
		c.inCluster(&x.request, x, internalCall{c, request}, c.flags())
		x.request.Anywhere = true
		s.coordinator.Start(&x.request)
	default:
		s.store.Start(c.Txn, x)
	}
}

// internalCall is a command of runInternal that another node has to run.
type internalCall struct {
	call    *call
	request [][]byte
}

func (a internalCall) Words() [][]byte { return a.request }

func (a internalCall) Ran(result [][]byte) error {
	msg := decodeMessage(result)
	a.call.takeResult(&msg)
	return msg.end()
}

// newForwarded reads a request.
func (s *Server) newForwarded(request [][]byte) (*forwarded, error) {
	msg, x := decodeMessage(request), spareForwarded.Get().(*forwarded)
	c, cl, m := &x.exec.call, &x.client, &x.memory
	x.kind, x.call, cl.s = msg.upTo(forDatabase), c, &x.session
	*c = call{
		Call: datatype.Call{Env: &s.env, Txn: m.txn, Keys: m.keys, Wall: time.Now()},
		s:    cl.s, cl: cl, srv: s, view: s.topology.Load(), pos: m.pos, forwarded: x,
	}
	c.W = resp.NewWriter(max(msg.upTo(3), 2), m.reply)
	database, numbers := msg.selection()
	c.Database = database
	c.Now = s.store.Now(c.Wall)
	cl.renumber(numbers)
	cl.use(database)
	cl.mark(markNoTouch, msg.flag())
	account := s.users.Get(string(msg.word()))
	if account == nil {
		return nil, &coordinator.Error{Text: "NOPERM the node that leads the key's slot does not know this user"}
	}
	cl.account.Store(account)
	if s.Settings().Events != "" {
		c.collectEvents(&x.exec.events)
	}
	if x.kind != forBatch { // a batch has a list of its own
		msg.words = slices.Clone(msg.words)
	}
	switch x.kind {
	case forExec:
		x.readExec(&msg)
	case forBatch:
		c.batch = &m.batch
		c.batch.read(s, c.Database, &msg)
		c.row, c.Args = c.batch.commands[0].row, c.batch.words[:c.batch.commands[0].to]
	case forWoken:
		x.woken = datatype.Woken{Key: msg.upTo(math.MaxInt32), Kind: record.Type(msg.number()), Gone: string(msg.word())}
		c.Woken = &x.woken
		fallthrough
	default:
		c.row, c.Args = x.readCommand(&msg)
		msg.bad = msg.bad || c.row.onValues() == (x.kind == forDatabase)
	}
	return x, msg.end()
}

// rowOf returns the row of a command, or nil if it is malformed.
func (s *Server) rowOf(args [][]byte) *row {
	if len(args) == 0 {
		return nil
	}
	r, known := s.table.lookup(args)
	if r == nil { // this node's clients may not use it, but those of the other node may
		r = s.table.all[strings.ToLower(string(args[0]))]
		known = r != nil && r.table == nil
	}
	if known && r.arityOK(len(args)) {
		return r
	}
	return nil
}

// readCommand reads what putCommand has written.
func (x *forwarded) readCommand(msg *message) (*row, [][]byte) {
	srv, args, text := x.call.srv, msg.someWords(), msg.word()
	r := srv.rowOf(args)
	if r == nil || r.has(wholeRecord) {
		msg.bad = true
		return srv.table.all["ping"], ping
	}
	r = cmp.Or(r.withAll, r)
	switch all := &srv.admin.scripts; {
	case len(text) == 0:
	case r.full == "evalsha", r.full == "evalsha_ro":
		if all.find(args[1]) == nil {
			x.borrowScript(text)
		}
	case r.full == "fcall", r.full == "fcall_ro":
		if own := all.libraries.find(args[1]); own == nil || own.text != string(text) {
			if theirs, err := all.compileLibrary(string(text), loader{srv.log}); err == nil {
				x.libraries = append(x.libraries, theirs)
			}
		}
	}
	return r, args
}

// readExec reads what exec.Words has written.
func (x *forwarded) readExec(msg *message) {
	e := &x.exec
	e.call.InExec, e.call.exec, e.call.row = true, e, x.call.srv.table.all["exec"]
	e.begun, e.further, e.watched = msg.flag(), msg.upTo(math.MaxInt32), map[watchedKey]uint64{}
	for range msg.upTo(len(msg.words)) {
		database, version := msg.database(), msg.number()
		e.watched[watchedKey{database, string(msg.word())}] = version
	}
	for range msg.upTo(len(msg.words)) {
		q := queued{database: msg.database()}
		q.row, q.args = x.readCommand(msg)
		e.segment = append(e.segment, q)
	}
}

// Decide implements replica.Step.
func (x *forwarded) Decide(t *replica.Txn) {
	c := x.call
	x.waits = nil
	switch x.kind {
	case forOne, forBatch:
		c.decideAlone(t)
		if c.row.has(readonly) && len(c.Keys) > 0 {
			c.sighting = t.Sighting()
		}
	case forExec:
		x.exec.Decide(t)
	case forWoken:
		if x.woken.Key >= len(c.Keys) {
			c.FailInstead(0, storeError(errMessage))
		} else {
			c.decideWoken(t)
			if x.woken.Idle {
				t.Abandon()
				x.waits = &datatype.WaitFor{Kind: x.woken.Kind, Timeout: watchPolls * pollEvery} // for so long this node will wake the other
			}
		}
	}
	if f := x.waits; f != nil && t.InOneSlot() { // otherwise the client looks at each slot
		for _, k := range c.Keys {
			key := t.KeyAt(k)
			c.srv.waits.watch(placeAt(&key, f.Kind), x.from)
		}
	}
}

// Foresee implements exact.EarlyResult, for simple read-modify-writes whose end nobody here waits for.
func (x *forwarded) Foresee() [][]byte {
	c, r := x.call, &x.request
	if x.kind != forOne && x.kind != forBatch || !c.row.has(batchable) || !c.Txn.Writes() || r.Overwrite ||
		len(c.Txn.Marked()) > 0 || c.events != nil {
		return nil
	}
	return x.result(nil)
}

// Result implements exact.Receipted.
func (x *forwarded) Result() [][]byte { return x.result(nil) }

// Publishes implements exact.Receipted.
func (x *forwarded) Publishes() bool {
	for a := range x.scriptRuns {
		if len(a.messages) > 0 {
			return true
		}
	}
	return false
}

// scriptRuns yields what the scripts of the last run have called, if that counts.
func (x *forwarded) scriptRuns(yield func(*called) bool) {
	if x.kind != forExec {
		if x.call.called != nil {
			yield(x.call.called)
		}
		return
	}
	for _, r := range x.exec.results {
		if r.called != nil && x.exec.panicked == nil && !yield(r.called) {
			return
		}
	}
}

// Done implements replica.Step.
func (x *forwarded) Done(t *replica.Txn) {
	c, srv, pos := x.call, x.call.srv, t.Pos()
	c.sendEvents(t)
	t.Trim()
	switch err := t.Err(); {
	case err != nil:
		x.done(nil, 0, forSender(err))
	case x.kind == forDatabase:
		if !srv.background.spawn(func() { x.done(x.runOnDatabase(), pos, nil) }) {
			x.done(nil, 0, coordinator.ErrElsewhere)
		}
	default:
		srv.store.Changed(int64(t.Changes()))
		places := srv.waits.placesOf(t)
		for a := range x.scriptRuns {
			srv.calledElsewhere(a)
		}
		result := x.result(srv.waits.unwatch(places, x.from))
		srv.wakeAt(places, func() {
			x.done(result, pos, nil)
			x.free()
		})
	}
}

// runOnDatabase runs a command on all keys of a database. Its result is the reply.
func (x *forwarded) runOnDatabase() [][]byte {
	c := x.call
	if err := c.srv.guarded(c.row.full, func() error {
		c.row.run(c)
		return nil
	}); err != nil {
		c.FailInstead(0, storeError(err))
	}
	return [][]byte{c.W.Bytes()}
}

// result returns what takeResult or exec.Ran reads. It begins with the places at which the command has added elements
// for clients of its own node. So that node serves them before it replies, as a standalone node does.
func (x *forwarded) result(added []place) [][]byte {
	c, msg := x.call, x.memory.result.reset()
	msg.put(len(added))
	for _, at := range added {
		msg.put(int(at.database), int(at.kind))
		msg.putWord([]byte(at.name))
	}
	msg.putWord(c.W.Bytes())
	if x.kind == forExec {
		x.putExec(msg)
		msg.putChanged(c.Txn)
		return msg.encode()
	}
	msg.put(bit(c.Failed), int(c.hits), int(c.misses), len(c.versions)+bit(c.sighting != 0))
	if c.sighting != 0 { // in the place of a version, which reads do not have
		msg.putNumber(uint64(c.sighting))
	}
	for _, v := range c.versions {
		msg.putNumber(v.version)
	}
	if c.batch != nil {
		c.batch.putResults(msg, c.W.Len())
	}
	msg.put(bit(x.waits != nil))
	if x.waits != nil {
		msg.put(int(x.waits.Kind), int(x.waits.Timeout), x.waits.First)
		msg.putWord([]byte(x.waits.Gone))
		msg.putWords(x.waits.Args)
	}
	msg.putChanged(c.Txn)
	return msg.encode()
}

func (x *forwarded) putExec(msg *message) {
	e, failure := &x.exec, ""
	if ended, ok := e.panicked.(endedScript); ok {
		failure = string(ended)
	} else if e.panicked != nil {
		failure = storeError(e.panicked)
	}
	msg.put(bit(e.aborted), min(e.body, e.call.W.Len()), len(e.results))
	msg.putWord([]byte(failure))
	for _, r := range e.results {
		msg.put(r.end, bit(r.failed), int(r.hits), int(r.misses))
	}
}

// calledElsewhere ends the script of a forwarded command.
func (s *Server) calledElsewhere(a *called) {
	s.stats.add(a.samples)
	s.monitors.push(nil, a.lines)
	s.publishAll(a.messages, nil)
}
