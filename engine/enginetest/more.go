package enginetest

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rldb/rldb/engine"
)

// testManyMore reads and changes many entries that a transaction adds while it decides. The number of calls
// of Decide must not grow with the number of entries.
func testManyMore(t *testing.T, open Open) {
	const entries, most = 10_000, 20
	e := opened(t, open)
	w := twin{}
	key := func(i int) engine.Key { return Place{uint16(i % 50), uint8(i % 2)}.Key(fmt.Sprint(i)) }
	value := engine.Change{Action: engine.Put, Body: make([]byte, 100)}
	change := func(what string, by int, ch engine.Change) {
		t.Helper()
		s := &step{done: make(chan struct{}, 2), decide: func(x *engine.Txn) {
			for i := range entries {
				if i%by > 0 {
					if old, ok := x.Peek(key(i)); !ok {
						return
					} else if fault := w.differs(key(i), old, engine.Write); fault != "" {
						t.Error(fault)
					}
				} else if n, ok := x.More(key(i)); !ok {
					return
				} else {
					x.New[n] = ch
				}
			}
		}}
		_, err := do(e, engine.Write, nil, s)
		must(t, err)
		if s.again > most {
			t.Errorf("%s %d entries, Decide was called %d times", what, entries, s.again+1)
		}
		for i := 0; i < entries; i += by {
			w.apply(key(i), ch)
		}
		must(t, w.compare(e))
	}
	change("putting", 1, value)
	change("deleting some of", 3, engine.Change{Action: engine.Delete})
}

// testMoreTooLarge checks that a name that is too long ends the transaction, and changes nothing.
func testMoreTooLarge(t *testing.T, open Open) {
	e := opened(t, open)
	vast := vastBytes(t)
	_, err := Do(e, engine.Write, []engine.Key{Key(1, "a")}, func(x *engine.Txn) {
		x.New[0] = engine.Change{Action: engine.Put}
		if _, ok := x.More(engine.Key{Slot: 2, Name: vast}); ok {
			t.Error("More has added a key that is too large")
		}
	})
	if !errors.Is(err, engine.ErrTooLarge) {
		t.Errorf("More with a key of %d bytes: error %v", len(vast), err)
	}
	must(t, twin{{Slot: 1}: nil, {Slot: 2}: nil}.compare(e))
}

// Upgrade tests when the directory of an engine is upgraded, and that it stays so.
func Upgrade(t *testing.T, open Open) {
	other := Place{7, 1}.Key("k")
	for what, first := range map[string]func(x *engine.Txn){
		"an entry of another space": func(x *engine.Txn) { x.New[0] = engine.Change{Action: engine.Put} },
		"a call of Upgrade":         func(x *engine.Txn) { x.Upgrade() },
	} {
		dir := t.TempDir()
		e := open(t, dir)
		want := func(when string, upgraded bool) {
			t.Helper()
			if got := e.(engine.Upgrader).Upgraded(); got != upgraded {
				t.Errorf("%s: Upgraded is %v", when, got)
			}
		}
		want("at first", false)
		_, err := put(e, Key(7, "k"), engine.Meta{}, "value")
		must(t, err)
		must(t, remove(e, other))
		closeEngine(t, e)
		e = open(t, dir)
		want("after a string", false)
		_, err = Do(e, engine.Write, []engine.Key{other}, first)
		must(t, err)
		want("after "+what, true)
		closeEngine(t, e)
		e = open(t, dir)
		want("after "+what+" and a restart", true)
		wantValue(t, e, Key(7, "k"), "value")
		e.(engine.Advancer).Advance()
		if e.(engine.Advancer).Advanced() {
			t.Errorf("after %s: Advance alone has changed the format", what)
		}
		_, err = Do(e, engine.Write, []engine.Key{other}, first)
		must(t, err)
		closeEngine(t, e)
		e = open(t, dir)
		if !e.(engine.Advancer).Advanced() {
			t.Errorf("after Advance and %s: the directory has an earlier format", what)
		}
		closeEngine(t, e)
	}
}
