package replica

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// TestMore adds keys while a step decides, with an engine that refuses each of them at first. The step
// runs again from the beginning, and its changes count once.
func TestMore(t *testing.T) {
	for _, mode := range []engine.Mode{Write, MetaOnly} {
		b := newRig(t, false)
		b.useEngine(enginetest.Reluctant(b.eng))
		const keys = 3 * scanKeys
		key := func(i int) engine.Key { return KeyOf(fmt.Append(nil, "key", i)) }
		elsewhere := key(0)
		elsewhere.Space = 3
		runs := 0
		run := func(want, next string) *Txn {
			var x Txn
			x.Reset(b.Store, mode, b.ms, txnStep(func(x *Txn) {
				runs++
				for i := range keys {
					n, ok := x.More(key(i))
					if !ok {
						return
					}
					if again, ok := x.More(key(i)); !ok || again != n || n != i {
						t.Fatalf("key %d has the indexes %d and %d, %v", i, n, again, ok)
					}
					if data, found := x.Get(n); found != (want != "") || mode == Write && string(data) != want {
						t.Fatalf("key %d is %q, %v, want %q", i, data, found, want)
					}
					x.Set(n, []byte(next), 0)
				}
				if n, ok := x.More(elsewhere); ok && n != keys {
					t.Fatalf("a key of another space has the index %d", n)
				} else if ok {
					x.Set(n, []byte("elsewhere"), 0)
				}
			}))
			x.Key(key(0))
			b.Do(&x)
			return &x
		}
		for _, step := range [][2]string{{"", "first"}, {"first", "second"}} {
			runs = 0
			if x := run(step[0], step[1]); x.Err() != nil || x.Changes() != keys+1 || runs <= keys {
				t.Errorf("mode %d: %d changes in %d runs, error %v", mode, x.Changes(), runs, x.Err())
			}
		}
		if n := b.eng.Stats().Keys; n != keys+1 || b.eng.Len(elsewhere.Slot, 3) != 1 {
			t.Errorf("mode %d: %d entries, %d in the other space", mode, n, b.eng.Len(elsewhere.Slot, 3))
		}
		b.end()
	}
}

// TestMoreWithOtherKeys adds as many keys in a second run as in the first one, but others. Each has one index.
func TestMoreWithOtherKeys(t *testing.T) {
	b, runs := newRig(t, false), 0
	var x Txn
	x.Reset(b.Store, Write, b.ms, txnStep(func(x *Txn) {
		runs++
		key := func(i int) engine.Key { return KeyOf(fmt.Append(nil, "{a}", runs, i)) }
		for i := 1; i < scanKeys; i++ {
			x.More(key(i))
		}
		if n, _ := x.More(key(1)); n != 1 {
			t.Errorf("run %d: the key has the indexes 1 and %d", runs, n)
		}
		x.More(KeyOf([]byte("b"))) // its shard is not locked in the first run
	}))
	x.Key(KeyOf([]byte("a")))
	b.Do(&x)
	if runs != 2 {
		t.Errorf("the step has run %d times", runs)
	}
	b.end()
}
