package command

import (
	"bytes"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// FuzzForwarded checks that no request of another node makes its reader fail, or yields a command that cannot run.
func FuzzForwarded(f *testing.F) {
	srv := newGenericNode(f, 2).srv
	apart := []byte{0xff}
	seed := func(kind int, numbers []int, command string) {
		msg := newMessage()
		msg.put(kind, 2, 1, 0)
		msg.putWord([]byte("default"))
		msg.put(numbers...)
		msg.putWords(bytes.Fields([]byte(command)))
		msg.putWord(nil)
		if _, err := srv.newForwarded(msg.encode()); err != nil {
			f.Fatalf("%s: %v", command, err)
		}
		f.Add(bytes.Join(msg.encode(), apart))
	}
	seed(forOne, nil, "HSET key field value")
	seed(forDatabase, nil, "KEYS *")
	seed(forExec, []int{0, 0, 0, 1, 1}, "INCR key")
	f.Fuzz(func(t *testing.T, data []byte) {
		x, err := srv.newForwarded(bytes.Split(data, apart))
		if err != nil {
			return
		}
		all := x.exec.segment
		if x.kind != forExec {
			all = []queued{{row: x.call.row, args: x.call.Args}}
		}
		for _, q := range all {
			if !q.row.arityOK(len(q.args)) {
				t.Errorf("%q was accepted", q.args)
			}
		}
	})
}

func TestRemovedCommand(t *testing.T) {
	srv := &Server{}
	srv.table, _ = newTable()
	if !srv.RemoveCommand("FlushDB") || !srv.RemoveCommand("flushdb") || srv.RemoveCommand("nothing") {
		t.Error("RemoveCommand must report whether rldb has the command")
	}
	args := [][]byte{[]byte("FLUSHDB")}
	if r, _ := srv.table.lookup(args); r != nil {
		t.Error("clients can still use FLUSHDB")
	}
	if srv.rowOf(args) == nil {
		t.Error("other nodes cannot use FLUSHDB, which FLUSHALL needs")
	}
}

// TestResultsOfAFailedBundle has a batch whose error is shorter than the replies that it replaces.
func TestResultsOfAFailedBundle(t *testing.T) {
	const errorSize = 40
	b, msg := batch{commands: []batchCommand{{end: 100}, {end: 200}}}, newMessage()
	b.putResults(msg, errorSize)
	got := decodeMessage(msg.encode())
	b.takeResults(&got, errorSize)
	if got.end() != nil {
		t.Error(got.end())
	}
}

// refusingCopies refuses all calls, and counts those that read and those that write.
type refusingCopies struct {
	Copies
	reads, writes atomic.Int32
}

func (*refusingCopies) Logs() bool { return true }

func (r *refusingCopies) Start(x *coordinator.Call) {
	if x.Txn.Writes() {
		r.writes.Add(1)
	} else {
		r.reads.Add(1)
	}
	x.Txn.Begin(x.Step)
	x.Txn.Finish(&coordinator.Error{Text: "TRYAGAIN"}, 0, 0)
}

// TestNoWriteIsForwardedAsRead checks each row that can write. A node sends a read again if its answer is lost, so a
// write that went as one could take effect twice.
func TestNoWriteIsForwardedAsRead(t *testing.T) {
	copies := new(refusingCopies)
	n, _, _ := startCopies(t, func(s *Server) { copies.Copies, s.coordinator = s.coordinator, copies })
	n.set(func(s *Settings) { s.Forward = true })
	c := n.dial()
	// These rows never reach a log: they are refused in a cluster, or change only the node.
	local := []string{"swapdb", "function|delete", "function|flush", "function|load", "function|restore"}
	for _, r := range allOf(n.srv.table) {
		scripts := r.keyed() && r.has(mayReplicate) && !r.has(readonly)
		if !r.has(write) && !scripts || r.has(wholeRecord) || slices.Contains(local, r.full) {
			continue
		}
		name := strings.Split(r.full, "|")
		command := strings.Join(name, " ") + strings.Repeat(" 1", max(r.arity, -r.arity)-len(name))
		switch {
		case r.name == "xreadgroup":
			command = "XREADGROUP GROUP g c STREAMS s >"
		case r.keys != nil:
			command += " 1" // after a number of keys
		}
		for _, commands := range [][]string{{command}, {"MULTI", command, "EXEC"}, {command, command}} {
			c.do("SELECT 1")
			c.send(commands...)
			for range commands {
				c.read()
			}
			if reads, writes := copies.reads.Swap(0), copies.writes.Swap(0); reads > 0 || writes == 0 {
				t.Errorf("%q has started %d reads and %d writes", commands, reads, writes)
			}
		}
	}
}

// allOf returns the rows of a table with their subcommands.
func allOf(t *table) (rows []*row) {
	for _, r := range t.rows {
		rows = append(rows, r)
		if r.table != nil {
			rows = append(rows, r.table.rows...)
		}
	}
	return rows
}

// TestAForwardedScriptPublishesOnce has a script whose run on this node has not counted, and that another node has run again.
func TestAForwardedScriptPublishesOnce(t *testing.T) {
	c := &call{called: &called{messages: []publication{{channelTopic, []byte("channel"), []byte("text")}}}}
	c.W, c.Txn = resp.NewWriter(2, nil), new(replica.Txn)
	there := &forwarded{call: &call{srv: new(Server)}}
	there.call.W, there.call.Txn = resp.NewWriter(2, nil), new(replica.Txn)
	msg := decodeMessage(there.result(nil))
	c.takeResult(&msg)
	if err := msg.end(); err != nil || c.called != nil {
		t.Errorf("this node would publish %v, too; error %v", c.called, err)
	}
}
