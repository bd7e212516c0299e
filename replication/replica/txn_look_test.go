package replica

import (
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// TestLook reads keys that are not part of the transaction, with an engine that refuses each of them at first.
func TestLook(t *testing.T) {
	b := newRig(t, false)
	b.useEngine(enginetest.Reluctant(b.eng))
	const keys = 3 * scanKeys
	key := func(i int) engine.Key { return KeyOf(fmt.Append(nil, "key", i)) }
	do := func(step func(x *Txn)) {
		var x Txn
		x.Reset(b.Store, Write, b.ms, txnStep(step))
		x.Key(key(0))
		b.Do(&x)
		if x.Err() != nil || x.Len() > 1 && x.Changes() < keys {
			t.Fatalf("%d keys, error %v", x.Len(), x.Err())
		}
	}
	look := func(x *Txn) {
		for i := range keys + 1 {
			_, data, found, ok := x.Look(key(i))
			if !ok {
				return
			}
			want := fmt.Sprint("value", i)
			if i == 0 && found { // changed by this transaction
				want = "new"
			}
			if found != (i < keys && i != 3) || found && string(data) != want {
				t.Errorf("key %d is %q, %v, want %q", i, data, found, want)
			}
		}
	}
	do(func(x *Txn) {
		for i := range keys {
			n, ok := x.More(key(i))
			if !ok {
				return
			}
			expireAt := int64(0)
			if i == 3 {
				expireAt = b.ms + 1
			}
			x.Set(n, fmt.Append(nil, "value", i), expireAt)
		}
	})
	b.ms += 2
	do(func(x *Txn) {
		x.Set(0, []byte("new"), 0)
		look(x)
	})
	b.end()
}
