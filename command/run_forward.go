package command

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// In a cluster, an exact command runs on the leader of its slot. If that is another node, the command is forwarded: this
// file writes the request and reads the result, and run_forwarded.go is the other side. The client's own node checks its
// rights and counts the command.

// The kinds of requests.
const (
	forOne      = iota // a command on keys
	forWoken           // the command of a blocked client, again
	forExec            // a segment of a transaction
	forBatch           // the commands of a batch
	forDatabase        // a command on all keys of a database
)

// request begins a request with what the other node must know of the client.
func (c *call) request(msg *message, kind int, database uint8) *message {
	msg.reset()
	msg.put(kind, c.W.Proto(), selection(database, c.cl.numbering()), bit(c.cl.marked(markNoTouch)))
	msg.putWord([]byte(c.cl.account.Load().Name))
	return msg
}

// putCommand adds a command, and the text of the script or library that it names.
func (s *Server) putCommand(msg *message, r *row, args [][]byte) {
	msg.putWords(args)
	all, text := &s.admin.scripts, ""
	switch r.full {
	case "eval", "eval_ro":
		_, _ = all.learn(args[1], shaOf(args[1])) // for EVALSHA. The other node reports a mistake
	case "evalsha", "evalsha_ro":
		if x := all.find(args[1]); x != nil {
			text = x.text
		}
	case "fcall", "fcall_ro":
		if x := all.libraries.find(args[1]); x != nil {
			text = x.text
		}
	}
	msg.putWord([]byte(text))
}

// inCluster sets the request for a transaction in a cluster. has are the flags of its commands.
func (c *call) inCluster(x *coordinator.Call, step replica.Step, command coordinator.Command, has flag) {
	*x = coordinator.Call{}
	x.Txn = c.Txn
	x.Step = step
	x.Command = command
	x.Quorum = c.cl.quorum
	x.Recoverable = true
	c.describe(x, has)
	x.Anywhere = c.srv.Settings().Forward || c.Txn.Len() > 0 && c.Txn.KeyAt(0).Space != 0
	x.AnySlots = c.srv.Settings().ForwardAll || c.forwarded != nil // the client's own node has decided
	if c.Txn.Writes() {
		x.Written = c.cl.writes()
	}
}

// describe tells a request what kind of commands it has.
func (c *call) describe(x *coordinator.Call, has flag) {
	x.Collections, x.Looks, x.Exact = has&typed != 0, has&(blocking|noMandatoryKeys|watches) != 0, has&anyType != 0
	x.Separate = c.isSeparate(has)
}

// isSeparate returns coordinator.Call.Separate for the call's transaction. has are the flags of its commands. If a script
// adds a key, the log notices that.
func (c *call) isSeparate(has flag) bool {
	return c.row.has(batchable) || c.Txn.Len() == 1 && has&(blocking|watches) == 0
}

// clusterMode is mode in a cluster. Only a node's own engine can use that a read needs no values.
func (r *row) clusterMode(args [][]byte) engine.Mode {
	if r.has(readonly) {
		return replica.Read
	}
	return r.mode(args)
}

// Words implements coordinator.Command.
func (x *started) Words() [][]byte {
	c := &x.call
	if x.message == nil {
		x.message = new(message)
	}
	if c.batch != nil {
		msg := c.request(x.message, forBatch, c.Database)
		c.batch.put(msg)
		return msg.encode()
	}
	msg := c.request(x.message, forOne, c.Database)
	c.srv.putCommand(msg, c.row, c.Args)
	return msg.encode()
}

// Ran implements coordinator.Command.
func (x *started) Ran(result [][]byte) error {
	c, msg := &x.call, decodeMessage(result)
	c.unwait()
	f, waits := c.takeResult(&msg)
	x.found()
	if err := msg.end(); err != nil || !waits {
		return err
	}
	// The leader may have reported new elements already, so the client looks once more.
	c.beginWait(f)
	c.srv.waits.miss(c.blocked)
	return nil
}

// takeResult makes the result of a command on another node this call's. It returns what the command waits for.
func (c *call) takeResult(msg *message) (f datatype.WaitFor, waits bool) {
	c.dropEvents()
	c.called = nil // by a script's run on this node, which has not counted
	c.missed = append(c.missed, msg.places()...)
	c.W.Truncate(0)
	c.W.Raw(msg.word())
	c.Failed = msg.flag()
	c.hits = int32(msg.number())
	c.misses = int32(msg.number())
	c.versions = c.versions[:0]
	c.sighting = replica.InLog // a leader of version 0.2.0 does not say more
	for i := range msg.upTo(len(c.Keys)) {
		if c.row.has(readonly) {
			c.sighting = replica.Sighting(msg.number())
			continue
		}
		k := c.Txn.KeyAt(c.Keys[i])
		c.versions = append(c.versions, watch{watchedKey{k.Space, string(k.Name)}, msg.number()})
	}
	if c.batch != nil {
		c.batch.takeResults(msg, c.W.Len())
	}
	waits = msg.flag()
	if waits {
		f.Kind, f.Timeout, f.First = record.Type(msg.number()), time.Duration(msg.number()), msg.upTo(len(c.Keys))
		f.Gone, f.Args = string(msg.word()), msg.someWords()
		if len(f.Args) == 0 {
			f.Args = nil
		}
	}
	msg.takeChanged(c.Txn)
	return f, waits
}

// Words implements coordinator.Command.
func (k *waker) Words() [][]byte {
	c := &k.call
	msg := c.request(new(message), forWoken, c.Database)
	msg.put(k.Key, int(k.Kind))
	msg.putWord([]byte(k.Gone))
	c.srv.putCommand(msg, c.row, c.Args)
	return msg.encode()
}

// Ran implements coordinator.Command.
func (k *waker) Ran(result [][]byte) error {
	msg := decodeMessage(result)
	f, waits := k.call.takeResult(&msg)
	k.Idle, k.late = waits, false
	k.Drained = false                  // the next client must find nothing itself, because only then the leader wakes this node again
	k.unsure = waits && f.Timeout == 0 // a leader of an older version forgets this node after 2 s
	k.add(k.call.missed)
	k.call.missed = nil
	return msg.end()
}

var ping = [][]byte{[]byte("PING")}

// Words implements coordinator.Command. Commands without keys run here, so others take their places.
func (x *exec) Words() [][]byte {
	c := &x.call
	msg := c.request(new(message), forExec, 0)
	msg.put(bit(x.begun), len(x.queue), len(x.checks))
	for _, k := range slices.SortedFunc(maps.Keys(x.watched), watchedKey.compare)[:len(x.checks)] {
		msg.put(int(k.database))
		msg.putNumber(x.watched[k])
		msg.putWord([]byte(k.name))
	}
	msg.put(len(x.segment))
	for _, q := range x.segment {
		msg.put(int(q.database))
		if !q.row.keyed() {
			q.args = ping
		}
		c.srv.putCommand(msg, q.row, q.args)
	}
	return msg.encode()
}

// Ran implements coordinator.Command.
func (x *exec) Ran(words [][]byte) error {
	msg, w := decodeMessage(words), x.call.W
	x.call.dropEvents()
	x.call.missed = msg.places()
	w.Truncate(x.from)
	w.Raw(msg.word())
	size := w.Len() - x.from
	x.aborted = msg.flag()
	x.body = x.from + msg.upTo(size)
	x.results = x.results[:0]
	x.panicked = nil
	if text := msg.word(); len(text) > 0 {
		x.panicked = endedScript(text)
	}
	for range msg.upTo(len(x.segment)) {
		x.results = append(x.results, result{
			end: x.from + msg.upTo(size), failed: msg.flag(), hits: int32(msg.number()), misses: int32(msg.number()),
		})
	}
	msg.takeChanged(x.call.Txn)
	return msg.end()
}

// atLeader returns the handler of a command on all keys of a database. In a cluster, only the leader of its slot knows
// those of a database other than 0.
func atLeader(run handler) handler {
	return func(c *call) {
		if c.srv.coordinator == nil || c.Database == 0 || c.forwarded != nil || c.InScript {
			run(c)
			return
		}
		srv, database, r := c.srv, c.Database, c.row
		msg := c.request(new(message), forDatabase, database)
		_, args := copyWords(nil, nil, c.Args)
		srv.putCommand(msg, c.row, args)
		c.runJob(false, func(w *resp.Writer, _ bool) error { return srv.askLeader(w, r, database, msg.encode()) })
	}
}

// databaseRequest is a command on all keys of a database, on its way to the leader.
type databaseRequest struct {
	words  [][]byte
	result [][]byte // nil: this node is the leader
	ended  chan struct{}
}

func (q *databaseRequest) Words() [][]byte     { return q.words }
func (q *databaseRequest) Decide(*replica.Txn) {}
func (q *databaseRequest) Done(*replica.Txn)   { close(q.ended) }
func (q *databaseRequest) Ran(result [][]byte) error {
	_, q.result = copyWords(nil, [][]byte{}, result)
	return nil
}

// claimDatabase starts the transaction that takes a command on all keys of a database to its leader. It changes nothing
// itself, but has the mode of the command: a read is sent again if its answer is lost, and a write must not be.
func (s *Server) claimDatabase(t *replica.Txn, r *row, database uint8, step replica.Step) {
	t.Reset(s.store, r.mode(nil), s.store.Now(time.Now()), step)
	t.Key(replica.KeyIn(database, nil))
}

// askLeader has the leader of a database run a request with a command of row r, and writes the reply.
func (s *Server) askLeader(w *resp.Writer, r *row, database uint8, request [][]byte) error {
	q, t := &databaseRequest{words: request, ended: make(chan struct{})}, new(replica.Txn)
	s.claimDatabase(t, r, database, q)
	s.coordinator.Start(&coordinator.Call{Txn: t, Step: q, Command: q, Anywhere: true})
	<-q.ended
	if t.Err() != nil {
		return t.Err()
	}
	if q.result == nil {
		x, err := s.newForwarded(request)
		if err != nil {
			return err
		}
		q.result = x.runOnDatabase()
	}
	w.Raw(bytes.Join(q.result, nil))
	return nil
}
