package command

import (
	"bytes"
	"testing"
)

// FuzzForwarded checks that no request of another node makes its reader fail, or yields a command that cannot run.
func FuzzForwarded(f *testing.F) {
	srv := newGenericNode(f, 2).srv
	apart := []byte{0xff}
	seed := func(kind int, numbers []int, command string) {
		l := newLetter()
		l.put(kind, 2, 1, 0)
		l.putWord([]byte("default"))
		l.put(numbers...)
		l.putWords(bytes.Fields([]byte(command)))
		l.putWord(nil)
		if _, err := srv.newServed(l.sealed()); err != nil {
			f.Fatalf("%s: %v", command, err)
		}
		f.Add(bytes.Join(l.sealed(), apart))
	}
	seed(forOne, nil, "HSET key field value")
	seed(forDatabase, nil, "KEYS *")
	seed(forExec, []int{0, 0, 0, 1, 1}, "INCR key")
	f.Fuzz(func(t *testing.T, data []byte) {
		x, err := srv.newServed(bytes.Split(data, apart))
		if err != nil {
			return
		}
		all := x.exec.part
		if x.kind != forExec {
			all = []queued{{row: x.call.row, args: x.call.args}}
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

// TestResultsOfAFailedBundle has a bundle whose error is shorter than the replies that it replaces.
func TestResultsOfAFailedBundle(t *testing.T) {
	const errorSize = 40
	b, l := bundle{members: []member{{end: 100}, {end: 200}}}, newLetter()
	b.putResults(l, errorSize)
	got := openLetter(l.sealed())
	if b.takeResults(&got, errorSize); got.end() != nil {
		t.Error(got.end())
	}
}
