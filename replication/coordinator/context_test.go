package coordinator

import (
	"errors"
	"testing"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

func (s *sim) rldbGet(node int, key string) (w record.Versioned, err error) {
	err = s.end(func(done func(error)) {
		s.nodes[node].c.Get(replica.KeyOf([]byte(key)), Quorum{}, func(g Got) {
			w = g.Record
			done(g.Err)
		})
	})
	return w, err
}

// TestTwentyPutsWithOneContext: each coordinator accepts at most one of them, and all together accept at least one.
// There are as many siblings as were accepted.
func TestTwentyPutsWithOneContext(t *testing.T) {
	eachSeed(t, 20, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, three)
		s.mustSet(0, "k", "first")
		s.run()
		w, err := s.rldbGet(1, "k")
		if err != nil {
			t.Fatal(err)
		}
		var ok [3]int
		ended := 0
		for i := range 20 {
			node := s.rng.IntN(3)
			s.nodes[node].c.Put(replica.KeyOf([]byte("k")), w.Vector, true, []byte{byte(i)}, 0, Quorum{}, nil, func(v record.Vector, err error) {
				ended++
				switch {
				case err == nil && v.Covers(w.Vector):
					ok[node]++
				case !errors.Is(err, ErrStale):
					t.Fatalf("seed %d: %v, %v", seed, v, err)
				}
			})
		}
		s.run()
		all := ok[0] + ok[1] + ok[2]
		if ended != 20 || all == 0 || max(ok[0], ok[1], ok[2]) > 1 {
			t.Fatalf("seed %d: %v were accepted, %d of 20 have ended", seed, ok, ended)
		}
		for i := range 3 {
			if got, err := s.rldbGet(i, "k"); err != nil || len(got.Values) != all {
				t.Fatalf("seed %d: node %d: %v, %+v, and %d were accepted", seed, i, err, got, all)
			}
		}
	})
}

func TestPutAndDeleteWithContext(t *testing.T) {
	s := newSim(t, 5, three)
	k := replica.KeyOf([]byte("k"))
	put := func(node int, ctx record.Vector, has bool, v string) (record.Vector, error) {
		var next record.Vector
		err := s.end(func(done func(error)) {
			s.nodes[node].c.Put(k, ctx, has, []byte(v), 0, Quorum{}, nil, func(v record.Vector, err error) {
				next = v
				done(err)
			})
		})
		return next, err
	}
	a, err := put(0, nil, false, "a")
	if err != nil {
		t.Fatal(err)
	}
	beside, err := put(1, nil, false, "b") // a sibling
	if err != nil {
		t.Fatal(err)
	}
	_, err = put(1, beside, true, "c")
	if !errors.Is(err, ErrStale) {
		t.Fatalf("the context of who has not seen a: %v", err)
	}
	_, err = put(2, a, true, "c")
	if !errors.Is(err, ErrStale) {
		t.Fatalf("an overtaken context: %v", err)
	}
	w, _ := s.rldbGet(0, "k")
	if len(w.Values) != 2 {
		t.Fatalf("%+v", w)
	}
	_, err = put(2, w.Vector, true, "c")
	if err != nil {
		t.Fatal(err)
	}
	w, _ = s.rldbGet(1, "k")
	if len(w.Values) != 1 || string(w.Values[0].Value) != "c" {
		t.Fatalf("%+v", w)
	}
	del := func(ctx record.Vector) (removed int, err error) {
		err = s.end(func(done func(error)) {
			s.nodes[1].c.Delete(k, ctx, Quorum{}, nil, func(n int, err error) {
				removed = n
				done(err)
			})
		})
		return removed, err
	}
	if n, err := del(a); n != 0 || err != nil {
		t.Fatal(n, err) // what it has seen is gone already
	}
	if _, err := put(0, nil, false, "d"); err != nil {
		t.Fatal(err)
	}
	if n, err := del(w.Vector); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	if v := s.mustGet(2, "k"); v != "d" {
		t.Fatalf("%q: what the context had not seen stays", v)
	}
	w, _ = s.rldbGet(1, "k")
	if len(w.Values) != 1 {
		t.Fatalf("%+v", w)
	}
	if n, err := del(w.Vector); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	if v := s.mustGet(2, "k"); v != "" {
		t.Fatal(v)
	}
	if n := s.nodes[1].c.Counters(); n.SiblingsMade != 1 {
		t.Errorf("%+v", n)
	}
}
