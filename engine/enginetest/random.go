package enginetest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/engine"
)

// testRandom executes random operations on an engine and on its twin.
func testRandom(t *testing.T, open Open) {
	dir := t.TempDir()
	runs := 0
	rapid.Check(t, func(rt *rapid.T) {
		runs++
		e := open(t, fmt.Sprintf("%s/%d", dir, runs))
		defer closeEngine(t, e)
		if rapid.Bool().Draw(rt, "reluctant") {
			e = Reluctant(e)
		}
		m := machine{engine: e, twin: twin{}}
		rt.Repeat(map[string]func(*rapid.T){
			"":         m.check,
			"one":      m.one,
			"many":     m.many,
			"more":     m.more,
			"fill":     m.fill,
			"thin":     m.thin,
			"scan":     m.scan,
			"drop":     m.drop,
			"prefetch": m.prefetch,
		})
		if err := m.twin.compare(e); err != nil {
			rt.Fatal(err)
		}
	})
}

// prefetch announces some keys. That must not change anything.
func (m *machine) prefetch(rt *rapid.T) {
	mode := rapid.SampledFrom([]engine.Mode{engine.Read, engine.Write, engine.MetaOnly}).Draw(rt, "mode")
	m.engine.Prefetch(rapid.SliceOfN(drawKey, 0, 40).Draw(rt, "keys"), mode)
}

// machine is the engine under test and its twin. Its methods are the random operations.
type machine struct {
	engine engine.Engine
	twin   twin
}

// These slots are in several shards, however an engine divides them. Many of the names are equal.
var (
	drawSlot  = rapid.SampledFrom([]uint16{0, 1, 64, 65, 8191, 8192, engine.Slots - 1})
	drawPlace = rapid.Custom(func(rt *rapid.T) Place {
		return Place{drawSlot.Draw(rt, "slot"), rapid.SampledFrom([]uint8{0, 0, 1, engine.SpaceCount - 1}).Draw(rt, "space")}
	})
	drawHash = rapid.SampledFrom([]uint64{
		0, 1, 1 << 26, 1 << 31, 1 << 32, 1 << 58, 1 << 63, 1<<63 + 1, math.MaxUint64 - 1, math.MaxUint64,
	})
	drawName = rapid.OneOf(
		rapid.SampledFrom([]string{"", "\x00", "\x00\x00", "a", "b", "key", "\xff\xfe", "{tag}1", "{tag}2"}),
		rapid.Custom(func(rt *rapid.T) string {
			return string(NameWithHash(drawHash.Draw(rt, "hash"), rapid.Uint64Range(0, 5).Draw(rt, "n")))
		}),
		rapid.Custom(func(rt *rapid.T) string { return fmt.Sprint("k", rapid.IntRange(0, 40).Draw(rt, "k")) }),
		rapid.Custom(func(rt *rapid.T) string {
			return string(make([]byte, rapid.SampledFrom([]int{15, 127, 128, 129, 300, 20000}).Draw(rt, "length")))
		}),
	)
	drawKey = rapid.Custom(func(rt *rapid.T) engine.Key {
		return drawPlace.Draw(rt, "place").Key(drawName.Draw(rt, "name"))
	})
	drawKeys = rapid.SliceOfNDistinct(drawKey, 0, 20, func(k engine.Key) string {
		return fmt.Sprint(k.Slot, " ", k.Space, " ", string(k.Name))
	})
	drawLength = rapid.OneOf(
		rapid.IntRange(0, 300),
		rapid.SampledFrom([]int{0, 1, 63, 64, 127, 128, 4095, 4096, 16383, 16384, 131072, 140000}),
	)
	drawMeta = rapid.Custom(func(rt *rapid.T) (m engine.Meta) {
		for i := range m {
			m[i] = rapid.Byte().Draw(rt, "meta")
		}
		return m
	})
)

// drawBytes draws only the length and the first byte, because drawing each byte is slow.
func drawBytes(rt *rapid.T, what string) []byte {
	b := make([]byte, drawLength.Draw(rt, what))
	seed := rapid.Byte().Draw(rt, "seed")
	for i := range b {
		b[i] = seed + byte(i)*7
	}
	return b
}

// plan is a change that is drawn before the old entry is known. If reuse is true, its Body is the part
// of the old value between from and to, which are fractions of the length.
type plan struct {
	change   engine.Change
	reuse    bool
	from, to float64
}

func drawPlan(rt *rapid.T) plan {
	actions := []engine.Action{engine.Keep, engine.Put, engine.Put, engine.Put, engine.Delete}
	p := plan{change: engine.Change{Action: rapid.SampledFrom(actions).Draw(rt, "action")}}
	if p.change.Action == engine.Put {
		p.change.Meta = drawMeta.Draw(rt, "meta")
		p.change.Head = drawBytes(rt, "head")
		p.change.Body = drawBytes(rt, "body")
		p.reuse = rapid.Bool().Draw(rt, "reuse")
		p.from = rapid.Float64Range(0, 1).Draw(rt, "from")
		p.to = rapid.Float64Range(p.from, 1).Draw(rt, "to")
	}
	return p
}

func drawPlans(rt *rapid.T, n int) []plan {
	plans := make([]plan, n)
	for i := range plans {
		plans[i] = drawPlan(rt)
	}
	return plans
}

func (p plan) against(old []byte) engine.Change {
	if p.reuse && len(old) > 0 && len(old) < 1<<20 {
		n := float64(len(old))
		p.change.Body = old[int(p.from*n):int(p.to*n)]
	}
	return p.change
}

// txn executes a transaction on both, and compares the old entries. The transaction begins with the first
// own keys, and adds the other ones by More or Add. It also reads some keys by Peek.
func (m *machine) txn(rt *rapid.T, mode engine.Mode, keys []engine.Key, own int, peeked []engine.Key, plans []plan) {
	want := make([]Record, len(keys))
	for i, k := range keys {
		want[i], _ = m.twin.get(k)
	}
	var fault string
	pos, err := Do(m.engine, mode, keys[:own:own], func(t *engine.Txn) {
		fault = ""
		for i, k := range keys[own:] {
			var known engine.Entry
			if k.Hash%2 == 0 && mode == engine.Write {
				known, _ = t.Peek(k)
			}
			if n, ok := t.Add(&k, known.Ref); !ok {
				return
			} else if n != own+i {
				fault = fmt.Sprintf("key %d has the index %d", own+i, n)
				return
			}
			if known.Found { // Add may leave it out
				t.Old[own+i].Meta = known.Meta
			}
		}
		for _, k := range peeked {
			old, ok := t.Peek(k)
			if !ok {
				return
			}
			fault = cmp.Or(fault, m.twin.differs(k, old, mode))
		}
		for i, old := range t.Old {
			fault = cmp.Or(fault, m.twin.differs(keys[i], old, mode))
			if mode != engine.Read {
				t.New[i] = plans[i].against(old.Value)
				if mode == engine.MetaOnly {
					t.New[i] = plans[i].change
				}
			}
		}
	})
	if err != nil {
		rt.Fatalf("transaction: %v", err)
	}
	if fault != "" {
		rt.Fatal(fault)
	}
	if err := Await(m.engine, pos); err != nil {
		rt.Fatalf("Await: %v", err)
	}
	for i, k := range keys {
		switch mode {
		case engine.Write:
			m.twin.apply(k, plans[i].against([]byte(want[i].Value)))
		case engine.MetaOnly:
			m.twin.apply(k, plans[i].change)
		}
	}
}

var drawMode = rapid.SampledFrom([]engine.Mode{engine.Read, engine.Write, engine.Write, engine.MetaOnly})

func (m *machine) one(rt *rapid.T) {
	m.txn(rt, drawMode.Draw(rt, "mode"), []engine.Key{drawKey.Draw(rt, "key")}, 1, nil, []plan{drawPlan(rt)})
}

func (m *machine) many(rt *rapid.T) {
	keys := drawKeys.Draw(rt, "keys")
	m.txn(rt, drawMode.Draw(rt, "mode"), keys, len(keys), nil, drawPlans(rt, len(keys)))
}

// more executes a transaction that gets some of its keys by More and Peek.
func (m *machine) more(rt *rapid.T) {
	keys, peeked := drawKeys.Draw(rt, "keys"), rapid.SliceOfN(drawKey, 0, 5).Draw(rt, "peeked")
	own := rapid.IntRange(0, min(len(keys), 2)).Draw(rt, "own")
	m.txn(rt, drawMode.Draw(rt, "mode"), keys, own, peeked, drawPlans(rt, len(keys)))
}

// change makes a change without reading.
func (m *machine) change(rt *rapid.T, k engine.Key, ch engine.Change) {
	m.txn(rt, engine.Write, []engine.Key{k}, 1, nil, []plan{{change: ch}})
}

// fill adds many small keys to a place.
func (m *machine) fill(rt *rapid.T) {
	at := drawPlace.Draw(rt, "place")
	first, n := rapid.IntRange(0, 500).Draw(rt, "first"), rapid.IntRange(1, 300).Draw(rt, "n")
	for i := first; i < first+n; i++ {
		m.change(rt, at.Key(fmt.Sprint("fill", i)), engine.Change{Action: engine.Put, Head: fmt.Append(nil, i)})
	}
}

// thin deletes every second key of a place, or all.
func (m *machine) thin(rt *rapid.T) {
	at, every := drawPlace.Draw(rt, "place"), rapid.IntRange(1, 2).Draw(rt, "every")
	for i, r := range m.twin.sorted(at, 0, everything, false) {
		if i%every == 0 {
			m.change(rt, at.Key(r.Name), engine.Change{Action: engine.Delete})
		}
	}
}

func (m *machine) scan(rt *rapid.T) {
	at := drawPlace.Draw(rt, "place")
	from := rapid.OneOf(drawHash, rapid.Uint64()).Draw(rt, "from")
	if rs := m.twin.sorted(at, 0, everything, false); len(rs) > 0 && rapid.Bool().Draw(rt, "at a key") {
		from = engine.Hash([]byte(rapid.SampledFrom(rs).Draw(rt, "key").Name)) + rapid.Uint64Range(0, 1).Draw(rt, "after")
	}
	limit := rapid.SampledFrom([]int{1, 2, 10, everything}).Draw(rt, "limit")
	values := rapid.Bool().Draw(rt, "values")
	got, err := ScanAll(m.engine, at, from, limit, values)
	if err != nil {
		rt.Fatalf("scan: %v", err)
	}
	if want := m.twin.sorted(at, from, limit, values); !slices.Equal(got, want) {
		rt.Fatalf("scan of %v from %x gave\n%.2000q\nwant\n%.2000q", at, from, got, want)
	}
}

func (m *machine) drop(rt *rapid.T) {
	at := drawPlace.Draw(rt, "place")
	if err := m.engine.Drop(at.Slot, at.Space); err != nil {
		rt.Fatalf("Drop: %v", err)
	}
	delete(m.twin, at)
	if err := m.twin.comparePlace(m.engine, at); err != nil {
		rt.Fatal(err)
	}
}

func (m *machine) check(rt *rapid.T) {
	want, _ := m.twin.total()
	if got := m.engine.Stats().Keys; got != want {
		rt.Fatalf("Stats has %d keys, want %d", got, want)
	}
}
