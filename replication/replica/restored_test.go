package replica_test

import (
	"testing"

	"github.com/rldb/rldb/replication/replica"
)

type recordStep func(*replica.Records)

func (f recordStep) Decide(r *replica.Records) { f(r) }
func (f recordStep) Done(*replica.Records)     {}

func TestRestoredNames(t *testing.T) {
	s, c := open(t)
	k := replica.KeyOf([]byte("k"))
	var txn replica.Txn
	txn.Reset(s, replica.Blind, c.now(), step(func(x *replica.Txn) { x.Set(0, []byte("v"), 0) }))
	if i := txn.First(k); i != 0 || txn.Hash(i) != k.Hash {
		t.Errorf("the first key has the index %d and the hash %x, want 0 and %x", i, txn.Hash(i), k.Hash)
	}
	s.Do(&txn)

	got := ""
	var records replica.Records
	records.Reset(s, replica.Read, recordStep(func(r *replica.Records) {
		if w, err := r.Whole(0); err == nil && len(w.Values) == 1 {
			got = string(r.At(0).Name) + "=" + string(w.Values[0].Value)
		}
	}))
	records.Key(k)
	s.DoRecords(&records)
	if got != "k=v" {
		t.Errorf("the record is %q, want k=v", got)
	}

	if page, _, more, err := s.Page(k.Slot, 0, 10); len(page) != 1 || page[0].Key.Hash != k.Hash || more || err != nil {
		t.Errorf("the page is %v, %v, %v; want the key alone", page, more, err)
	}
	listed := make(chan int, 1)
	s.StartPage(k.Slot, k.Hash+1, 10, func(page []replica.Listed, _ uint64, _ bool, _ error) { listed <- len(page) })
	if n := <-listed; n != 0 {
		t.Errorf("%d records follow the only one", n)
	}

	s.Gate().Raise(5)
	if _, ok := s.RingGate().Enter(4); ok {
		t.Error("a write of an older ring has entered")
	}
}
