package replica_test

import (
	"fmt"
	"maps"
	"strconv"
	"testing"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// contents returns the strings of a database.
func contents(t testing.TB, s *replica.Store, c *clock, d uint8) map[string]string {
	t.Helper()
	all := map[string]string{}
	var x replica.Txn
	x.Reset(s, replica.Read, c.now(), step(func(x *replica.Txn) {
		for i := range x.Len() {
			v, _ := x.Get(i)
			all[string(x.Name(i))] = string(v)
		}
	}))
	_, err := s.Scan(replica.Database(d), 0, 1000, c.now(), true, func(name []byte, _ record.Type) {
		x.Key(replica.KeyIn(d, []byte(string(name))))
	})
	s.Do(&x)
	if err != nil || x.Err() != nil {
		t.Fatal(err, x.Err())
	}
	return all
}

// TestSwapBeforeDecision swaps two databases after a transaction has found its keys. It must then use
// those that have the same names and databases now.
func TestSwapBeforeDecision(t *testing.T) {
	for _, long := range []bool{false, true} { // it runs without locks
		t.Run(fmt.Sprintf("long=%v", long), func(t *testing.T) {
			s, c := open(t)
			runs := 0
			swap := func() {
				if _, err := s.Swap(0, 3); err != nil {
					t.Error(err)
				}
			}
			var x replica.Txn
			x.Reset(s, replica.Write, c.now(), step(func(x *replica.Txn) {
				if long && !x.Unlocked() {
					x.Leave()
					return
				}
				for i := range x.Len() {
					x.Set(i, fmt.Append(nil, "in ", x.KeyAt(i).Space), 0)
				}
				i, ok := x.More(replica.KeyIn(3, []byte("more")))
				if !ok {
					return
				}
				x.Set(i, []byte("in 3"), 0)
				runs++
				if long && runs <= 2 {
					swap() // the transaction finds out when it stores its changes
				}
			}))
			want := map[uint8]map[string]string{0: {}, 3: {"more": "in 3"}}
			for i := range 20 {
				d := uint8(3 * (i % 2))
				name := strconv.Itoa(i)
				x.Key(replica.KeyIn(d, []byte(name)))
				want[d][name] = fmt.Sprint("in ", d)
			}
			swap()
			s.Do(&x)
			if x.Err() != nil {
				t.Fatal(x.Err())
			}
			for d, want := range want {
				if got := contents(t, s, c, d); !maps.Equal(got, want) {
					t.Errorf("database %d has %v, want %v", d, got, want)
				}
			}
		})
	}
}

// TestSwapDuringScan swaps two databases with keys of the same names between the steps of an iteration,
// which must return them all.
func TestSwapDuringScan(t *testing.T) {
	s, c := open(t)
	const keys = 50
	var x replica.Txn
	x.Reset(s, replica.Write, c.now(), step(func(x *replica.Txn) {
		for i := range x.Len() {
			x.Set(i, nil, 0)
		}
	}))
	for i := range keys {
		x.Key(replica.KeyIn(0, []byte(strconv.Itoa(i))))
		x.Key(replica.KeyIn(1, []byte(strconv.Itoa(i))))
	}
	s.Do(&x)
	for swapAt := range keys {
		got, cursor := map[string]bool{}, replica.Cursor(0)
		for steps := 0; steps == 0 || cursor != 0; steps++ {
			if steps == swapAt {
				if _, err := s.Swap(0, 1); err != nil {
					t.Fatal(err)
				}
			}
			var err error
			cursor, err = s.Scan(nil, cursor, 1, c.now(), true, func(name []byte, _ record.Type) { got[string(name)] = true })
			if err != nil || steps > 3*keys {
				t.Fatalf("step %d, error %v", steps, err)
			}
		}
		if len(got) != keys {
			t.Fatalf("with a swap before step %d, an iteration returns %d of %d keys", swapAt, len(got), keys)
		}
	}
}

// TestSlotAt checks that a key keeps the slot of its database when that is in another space.
func TestSlotAt(t *testing.T) {
	s, c := open(t)
	for swaps := range 2 {
		for _, d := range []uint8{0, 3, 4} {
			var x replica.Txn
			x.Reset(s, replica.Read, c.now(), nil)
			k := replica.KeyIn(d, []byte("key"))
			if got := x.SlotAt(x.Key(k)); got != k.Slot {
				t.Errorf("after %d swaps, the key of database %d has slot %d, want %d", swaps, d, got, k.Slot)
			}
		}
		if _, err := s.Swap(0, 3); err != nil {
			t.Fatal(err)
		}
	}
}
