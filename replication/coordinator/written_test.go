package coordinator

import (
	"testing"

	"github.com/rldb/rldb/replication/replica"
)

func TestWritten(t *testing.T) {
	s := newSim(t, 7, three)
	s.fixed = 1000
	var w Written
	if n, ended := w.Copies(); n != 0 || !ended {
		t.Fatal(n, ended)
	}
	s.lose = func(kind string, from, to int) bool { return false }
	told := 0
	s.must(func(done func(error)) { s.nodes[0].setWith("k", "v", Call{Written: &w}, done) })
	w.Notify(2, func() { told++ })
	if n, ended := w.Copies(); n != 1 || ended || told != 0 {
		t.Fatal(n, ended, told)
	}
	s.run()
	if n, ended := w.Copies(); n != 2 || !ended || told != 1 {
		t.Fatal(n, ended, told)
	}
	w.Notify(2, func() { told++ })
	if told != 2 {
		t.Fatal("what is there already is not told")
	}
	// One node does not answer: no more will come.
	s.lose = func(kind string, from, to int) bool { return to == 2 }
	s.must(func(done func(error)) { s.nodes[0].setWith("k", "w", Call{Written: &w}, done) })
	cancel := w.Notify(2, func() { told = 100 })
	cancel()
	w.Notify(2, func() { told++ })
	if told != 2 {
		t.Fatal("told too early")
	}
	s.run()
	if n, ended := w.Copies(); n != 1 || !ended || told != 3 {
		t.Fatal(n, ended, told)
	}
	s.lose = nil
	s.forget()
	// A command that is under way, and a conditional one.
	s.nodes[0].start([]string{"n"}, replica.Write, Call{Written: &w}, func(t *replica.Txn) { t.Set(0, []byte("1"), 0) }, func(error) {})
	if _, ended := w.Copies(); ended {
		t.Fatal("a write is under way")
	}
	s.run()
	if n, ended := w.Copies(); n != 2 || !ended {
		t.Fatal(n, ended)
	}
	// One that writes nothing changes nothing.
	s.must(func(done func(error)) {
		s.nodes[0].start([]string{"n"}, replica.Write, Call{Written: &w}, func(t *replica.Txn) {}, done)
	})
	if n, ended := w.Copies(); n != 2 || !ended {
		t.Fatal(n, ended)
	}
}

func TestWrittenFollows(t *testing.T) {
	s := newSim(t, 7, three)
	s.fixed = 1000
	var shared, early, late Written
	s.must(func(done func(error)) { s.nodes[0].setWith("k", "v", Call{Written: &shared}, done) })
	early.Follow(&shared, 0)
	if n, ended := early.Copies(); n != 1 || ended {
		t.Fatal(n, ended)
	}
	told := false
	early.Notify(2, func() { told = true })
	s.run()
	late.Follow(&shared, 0)
	late.Follow(new(Written), 0) // it has written nothing
	for _, w := range []*Written{&early, &late} {
		if n, ended := w.Copies(); n != 2 || !ended || !told {
			t.Error(n, ended, told)
		}
	}
}
