package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// loggingCopies is a fakeCopies that says that the logs are in use.
type loggingCopies struct{ *fakeCopies }

func (loggingCopies) Logs() bool { return true }

// startForwarding is startCopies with forward yes.
func startForwarding(t *testing.T) (*node, *fakeCopies) {
	n, f, _ := startCopies(t, func(s *Server) { s.coordinator = loggingCopies{s.coordinator.(*fakeCopies)} })
	n.set(func(s *Settings) { s.Forward = true })
	return n, f
}

// numbered returns n commands that differ in a number.
func numbered(format string, n int) (commands []string) {
	for i := range n {
		commands = append(commands, fmt.Sprintf(format, i))
	}
	return commands
}

// TestWhichCommandsRunTogether counts the calls that begin before the first one has ended.
func TestWhichCommandsRunTogether(t *testing.T) {
	for _, x := range []struct {
		name     string
		before   string
		pipeline []string
		moved    bool // forward is off
		want     int
	}{
		{name: "writes in two slots", pipeline: []string{"HSET job f v", "RPUSH queue job"}, want: 1},
		{name: "the same for a cluster client", pipeline: []string{"HSET job f v", "RPUSH queue job"}, moved: true, want: 2},
		{name: "writes in one log", pipeline: []string{"DEL {a}1", "RPUSH {a}2 x", "DEL {a}3 {a}4"}, want: 3},
		{name: "a plain write and the log", pipeline: []string{"SET {a}1 v", "RPUSH {a}2 x"}, want: 1},
		{name: "the log and a plain read", pipeline: []string{"RPUSH {a}2 x", "GET {a}1"}, want: 1},
		{name: "a read and a write", pipeline: []string{"GET a", "SET b v"}, want: 1},
		{name: "reads", pipeline: []string{"GET a", "HGET b f", "EXISTS c"}, want: 3},
		{name: "reads after a write", pipeline: []string{"SET a v", "GET b", "GET c"}, want: 1},
		{name: "writes of one key", pipeline: []string{"SET a 1", "SET a 2", "SET a 3"}, want: 3},
		{name: "a few plain writes", pipeline: numbered("SET k%d v", bulkWrites-1), want: 1},
		{name: "a bulk load", pipeline: numbered("SET k%d v", bulkWrites+1), want: bulkWrites + 1},
		{name: "a push after a bulk load", pipeline: append(numbered("SET k%d v", bulkWrites), "RPUSH q x"), want: bulkWrites},
		{name: "many writes of two keys", pipeline: strings.Split(strings.Repeat("SET data 1,SET flag 1,", 8)+"PING", ","), want: 1},
		{name: "a message after a write", pipeline: []string{"HSET job f v", "PUBLISH c m", "HSET job f w"}, want: 1},
		{name: "database 1", before: "SELECT 1", pipeline: []string{"GET a", "SET a v", "RPUSH b x", "LLEN b"}, want: 4},
	} {
		t.Run(x.name, func(t *testing.T) {
			n, f := startForwarding(t)
			n.set(func(s *Settings) { s.Forward = !x.moved })
			p, open := n.dial(), make(chan struct{})
			if x.before != "" {
				p.do(x.before)
			}
			f.set(func() { f.hold = func(*coordinator.Call) { <-open } })
			p.send(x.pipeline...)
			eventually(t, "the first command is under way", func() bool { return f.began() > 0 })
			n.front.Each(func(*resp.Session) bool { return true })
			if f.began() != x.want {
				t.Errorf("the running calls are %q, want %d", f.takeCalls(), x.want)
			}
			close(open)
			for range x.pipeline {
				if reply := p.read(); reply[0] == '-' {
					t.Error(reply)
				}
			}
		})
	}
}

// failingCopies fails the calls on keys that begin with "down".
type failingCopies struct{ *fakeCopies }

func (f failingCopies) Start(x *coordinator.Call) {
	switch {
	case x.Parts != nil:
		x.Txn.Begin(x.Step)
		for i := range x.Parts.Len() {
			f.Start(x.Parts.Part(i))
		}
		x.Txn.Finish(nil, 0, 0)
	case strings.HasPrefix(string(x.Txn.Name(0)), "down"):
		x.Txn.Begin(x.Step)
		x.Txn.Finish(&coordinator.Error{Text: "CLUSTERDOWN nothing was applied"}, 0, 0)
	default:
		f.fakeCopies.Start(x)
	}
}

// TestSplitCommandsThatFail checks that an error says "nothing was applied" only if that is so.
func TestSplitCommandsThatFail(t *testing.T) {
	n, _, _ := startCopies(t, func(s *Server) { s.coordinator = failingCopies{s.coordinator.(*fakeCopies)} })
	n.set(func(s *Settings) { s.Forward, s.ForwardAll = true, true })
	const down = "-CLUSTERDOWN nothing was applied\r\n"
	n.dial().play([]exchange{
		{"MSET down1 v down2 v", down},
		{"MSET a v down1 v", "-NOQUORUM the command took effect for some of its keys, and failed for another: " + down[1:]},
		{"MGET a down1", down},
		{"EXISTS a down1", down},
		{"DEL a down1", down},
		{"WATCH a down1", down},
		{"MSET a w b", "-ERR wrong number of arguments for 'mset' command\r\n"},
		{"MGET a b", "*2\r\n$1\r\nv\r\n$-1\r\n"},
	})
}
