package command

import (
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// TestReadsAfterALateRead lets the first read of a pipeline find a flag that was set after the other reads had begun.
func TestReadsAfterALateRead(t *testing.T) {
	for name, pipeline := range map[string][]string{
		"a batch":             {"GET flag", "GET data", "GET other"},
		"single commands":     {"MGET flag", "MGET data", "MGET other"},
		"a batch behind one":  {"MGET flag", "GET data", "GET other"},
		"a key is read twice": {"GET data", "GET flag", "GET data"},
	} {
		t.Run(name, func(t *testing.T) {
			n, f := startForwarding(t)
			reader, writer, open := n.dial(), n.dial(), make(chan struct{})
			f.set(func() {
				f.hold = func(x *coordinator.Call) {
					if !x.Txn.Writes() && string(x.Txn.Name(0)) == "flag" {
						<-open
					}
				}
			})
			reader.send(pipeline...)
			eventually(t, "all reads have begun", func() bool { return f.began() == len(pipeline) })
			writer.play([]exchange{{"SET data 1", "+OK\r\n"}, {"SET other 1", "+OK\r\n"}, {"SET flag 1", "+OK\r\n"}})
			close(open)
			flagged := false
			for _, command := range pipeline {
				flagged = flagged || strings.HasSuffix(command, "flag")
				if reply := reader.read(); flagged && !strings.HasSuffix(reply, bulkOf("1")) {
					t.Errorf("%s: %q", command, reply)
				}
			}
			if calls := f.takeCalls(); strings.Count(calls, "read") > 3*len(pipeline) || strings.Contains(calls, "known") {
				t.Errorf("the calls were %q", calls)
			}
		})
	}
}

// TestReadsAfterAReadFromTheDisk is TestReadsAfterALateRead on a standalone node. The data is on the disk, too, or in memory.
func TestReadsAfterAReadFromTheDisk(t *testing.T) {
	for _, quick := range []string{"", "data"} {
		n, e := startSlowNode(t)
		e.set(func() { e.quick = quick })
		reader, writer := n.dial(), n.dial()
		writer.do("MSET data 0 flag 0")
		v := newValve(t, e, "first")
		reader.send("MGET first flag", "GET data", "GET other", "GET data", "GET last")
		eventually(t, "later reads have begun", func() bool { return v.came("other") && (quick == "" || v.came("last")) })
		writer.play([]exchange{{"SET data 1", "+OK\r\n"}, {"SET flag 1", "+OK\r\n"}})
		v.letGo("first")
		reader.want("*2\r\n$-1\r\n"+bulkOf("1"), bulkOf("1"), "$-1\r\n", bulkOf("1"), "$-1\r\n")
	}
}

// lateCopies hands its calls to the test. They are all reads of one key.
type lateCopies struct {
	*fakeCopies
	calls chan *coordinator.Call
}

func (f lateCopies) Start(x *coordinator.Call) {
	if x.Parts == nil {
		f.calls <- x
		return
	}
	x.Txn.Begin(x.Step)
	for i := range x.Parts.Len() {
		f.calls <- x.Parts.Part(i)
	}
	x.Txn.Finish(nil, 0, 0)
}

// answerWith ends a read with a value that was written at a time.
func answerWith(x *coordinator.Call, written time.Time) {
	var w record.Versioned
	w = w.Put(record.Dot{Actor: 1, HLC: record.HLC(written.UnixMilli()) << 16}, record.NewValue([]byte("v"), 0))
	x.Txn.Begin(x.Step)
	x.Txn.Load(0, &w, false)
	x.Txn.RunStep()
	x.Txn.Finish(nil, 0, 0)
}

// TestRoundsOfReads checks how many keys each round trip reads, if all values come from other nodes.
func TestRoundsOfReads(t *testing.T) {
	const keys = 6
	recent := time.Now().Add(time.Hour) // however slow the test is
	for _, x := range []struct {
		name    string
		written func(round int) time.Time
		rounds  []int
	}{
		{"old values", func(int) time.Time { return time.Now().Add(-time.Hour) }, []int{6}},
		{"recent values", func(int) time.Time { return recent }, []int{6, 5}},
		{"values that change", func(round int) time.Time { return recent.Add(time.Duration(round) * time.Second) }, []int{6, 5, 4, 3, 1, 1}},
	} {
		for _, kind := range []struct {
			command string
			keys    int
		}{{"GET k%d", 1}, {"MGET k%d", 1}, {"MGET k%d l%[1]d", 2}} {
			t.Run(x.name+"/"+kind.command, func(t *testing.T) {
				f := lateCopies{calls: make(chan *coordinator.Call, 2*keys)}
				n, _, _ := startCopies(t, func(s *Server) {
					f.fakeCopies = s.coordinator.(*fakeCopies)
					s.coordinator = f
				})
				n.set(func(s *Settings) { s.Forward, s.ForwardAll = true, true })
				p := n.dial()
				p.send(numbered(kind.command, keys)...)
				for round, commands := range x.rounds {
					want := commands * kind.keys
					eventually(t, "the round has begun", func() bool { return len(f.calls) >= want })
					n.front.Each(func(*resp.Session) bool { return true })
					if len(f.calls) != want {
						t.Errorf("round %d reads %d keys, want %d", round, len(f.calls), want)
					}
					var calls []*coordinator.Call
					for len(f.calls) > 0 {
						calls = append(calls, <-f.calls)
					}
					for _, call := range calls {
						answerWith(call, x.written(round))
					}
				}
				for range keys {
					if reply := p.read(); !strings.HasSuffix(reply, bulkOf("v")) {
						t.Errorf("a reply is %q", reply)
					}
				}
			})
		}
	}
}
