package command

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// CLUSTER SPREAD writes the mark of a database (see replica.Spread) in the log of the database's slot. That log runs one
// job at a time, so no key can arrive between the check for keys and the mark. databases_members.go says how the members
// learn of it.

// forMark is the kind of the request of a markCall.
const forMark = 16

// markState is the result of a markCall. The numbers are sent to other nodes, and must not change.
type markState uint8

const (
	markMissing markState = iota
	markExists
	markRefusedForKeys
	markRefusedForAge
)

func spreadRow() row {
	return row{name: "spread", arity: 3, flags: extension | admin | noscript | noMulti, run: inCluster(cmdClusterSpread),
		since: "7.0.0", complexity: "O(N) with N members.", syntax: "db:integer",
		summary: "Makes an empty database use the slots of its keys' names in place of one slot, for good."}
}

func cmdClusterSpread(c *call) {
	srv, database := c.srv, replica.Unspread(c.databaseArg(2))
	switch {
	case c.Failed:
	case srv.keepsToSlot():
		c.Fail("ERR spread databases need forward all")
	case database == 0:
		c.W.OK() // its keys are in the slots of their names
	default:
		c.runWaiting(func(w *resp.Writer, _ bool) error {
			w.OK()
			return srv.spreadDatabase(database)
		})
	}
}

// spreadDatabase writes the mark of a database, and tells the members that can be reached.
func (s *Server) spreadDatabase(database uint8) error {
	cluster := s.topology.Load().Cluster
	state, err := s.runMark(database, true)
	switch {
	case err != nil && strings.Contains(err.Error(), errMessage.Error()), err == nil && state == markRefusedForAge:
		return &coordinator.Error{Text: "ERR a database can be spread when all members are upgraded, and " +
			"CLUSTER INFO shows rldb_formats_advanced:1"}
	case err != nil:
		s.compareNumberings() // the mark may have been written
		return err
	case state != markExists:
		return &coordinator.Error{Text: "ERR only an empty database can be spread, and this one has keys"}
	}
	s.learnSpread(cluster, 1<<database)
	ctx, cancel := context.WithTimeout(s.changes.ctx, compareTime)
	defer cancel()
	s.askAll(ctx, s.topology.Load(), askNumbering, s.putNumbering(newMessage()))
	return nil
}

// markCall is the transaction that reads the mark of a database, or writes it.
type markCall struct {
	srv      *Server
	database uint8
	writes   bool
	state    markState
	done     func(*replica.Txn)
}

// start starts the transaction. b is that of Server.Serve, or nil if the call is this node's own.
func (m *markCall) start(b *coordinator.Batch) {
	t, mode := new(replica.Txn), replica.Read
	if m.writes {
		mode = replica.Write
	}
	t.Reset(m.srv.store, mode, m.srv.store.Now(time.Now()), m)
	t.Key(replica.MarkKey(m.database))
	x := &coordinator.Call{Txn: t, Step: m, Batch: b, Anywhere: true}
	if b == nil {
		x.Command = m
	}
	m.srv.coordinator.Start(x)
}

// Decide implements replica.Step.
func (m *markCall) Decide(t *replica.Txn) {
	switch {
	case t.Exists(0):
		m.state = markExists
	case !m.writes:
		m.state = markMissing
	case !t.Advanced():
		m.state = markRefusedForAge
	case m.srv.store.KeysIn(replica.Database(m.database)) > 0:
		m.state = markRefusedForKeys
	default:
		t.Set(0, []byte("1"), 0)
		m.state = markExists
	}
}

// Done implements replica.Step.
func (m *markCall) Done(t *replica.Txn) { m.done(t) }

// Words implements coordinator.Command.
func (m *markCall) Words() [][]byte {
	msg := newMessage()
	msg.put(forMark, int(m.database), bit(m.writes))
	return msg.encode()
}

// Ran implements coordinator.Command.
func (m *markCall) Ran(result [][]byte) error {
	msg := decodeMessage(result)
	m.state = markState(msg.upTo(int(markRefusedForAge)))
	return msg.end()
}

// runMark runs a markCall, and waits for it.
func (s *Server) runMark(database uint8, writes bool) (markState, error) {
	ended := make(chan error, 1)
	m := &markCall{srv: s, database: database, writes: writes, done: func(t *replica.Txn) { ended <- t.Err() }}
	m.start(nil)
	err := <-ended
	return m.state, err
}

// serveMark is Serve for the request of a markCall. It returns false if the request is another one.
func (s *Server) serveMark(b *coordinator.Batch, request [][]byte, done func([][]byte, engine.Position, error)) bool {
	msg := decodeMessage(request)
	if msg.number() != forMark {
		return false
	}
	m := &markCall{srv: s, database: uint8(msg.upTo(replica.Databases - 1)), writes: msg.flag()}
	if msg.end() != nil || m.database == 0 {
		done(nil, 0, errMessage)
		return true
	}
	m.done = func(t *replica.Txn) {
		result := newMessage()
		result.put(int(m.state))
		done(result.encode(), t.Pos(), forSender(t.Err()))
	}
	m.start(b)
	return true
}

// spreadDatabases writes the numbers of the spread databases, for CLUSTER INFO.
func (w *infoWriter) spreadDatabases() {
	var all []string
	for number := range uint8(replica.Databases) {
		if replica.IsSpread(w.srv.numbering().stored(number)) {
			all = append(all, strconv.Itoa(int(number)))
		}
	}
	if len(all) > 0 {
		w.Field("rldb_spread_databases", strings.Join(all, ","))
	}
}

// flushSpread deletes the keys of all spread databases in the whole cluster.
func (s *Server) flushSpread() error {
	for number := range uint8(replica.Databases) {
		d := s.heldAs(number)
		if !replica.IsSpread(d) {
			continue
		}
		if err := s.flushCluster(d, d); err != nil {
			return fmt.Errorf("database %d: %w", number, err)
		}
	}
	return nil
}

// heldAs returns the database in which this node has its copies of the keys that clients know under a number. It may have
// got spread keys before it has learned of their mark.
func (s *Server) heldAs(number uint8) uint8 {
	d := s.numbering().stored(number)
	if !replica.ByName(d) && s.store.HasSpreadKeys(d) {
		return replica.Spread(d)
	}
	return d
}
