package enginetest

import (
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
)

// counter is a Toucher that counts accesses.
type counter struct{}

// Touch implements engine.Toucher.
func (counter) Touch(u engine.Use) engine.Use { return u + 1 }

// Cache tests an engine that implements engine.Cache: a Use survives new values of any size, and the memory of
// removed entries is free at once.
func Cache(t *testing.T, open Open) {
	e := opened(t, open)
	c, k := e.(engine.Cache), Key(7, "k")
	if _, found := c.Use(k, counter{}); found {
		t.Error("a missing entry has a Use")
	}
	_, err := Do(e, engine.Write, []engine.Key{k}, func(x *engine.Txn) {
		x.New[0] = engine.Change{Action: engine.Put, Use: 0xf20100}
	})
	must(t, err)
	for i, size := range []int{1, 2, 500, 300_000, 1} {
		_, err := put(e, k, engine.Meta{}, strings.Repeat("v", size))
		must(t, err)
		if u, _ := c.Use(k, counter{}); u != 0xf20100+engine.Use(i) {
			t.Errorf("after %d accesses and a value of %d bytes, the Use is %v", i, size, u)
		}
	}

	const n = 2000
	name := func(i int) engine.Key { return Key(7, strings.Repeat("n", 200)+strconv.Itoa(i)) }
	for i := range n {
		_, err := put(e, name(i), engine.Meta{}, "v")
		must(t, err)
	}
	full := c.HeldBytes()
	for i := 0; i < n; i += 10 {
		must(t, remove(e, name(i)))
	}
	if freed := full - c.HeldBytes(); freed < n/10*200 {
		t.Errorf("%d entries with names of 200 bytes have freed %d bytes", n/10, freed)
	}
}
