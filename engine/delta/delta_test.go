package delta

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rldb/rldb/engine"
	"pgregory.net/rapid"
)

// items returns a page of n similar items, from number from on.
func items(from, n int) (b []byte) {
	for i := range n {
		b = fmt.Appendf(b, "\x0d\x08player:%06d%08d", (from+i)*7919%1000003, from+i)
	}
	return b
}

const itemSize = 23

func noise(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

func roundTrip(t rapid.TB, old, head, body []byte, most int) (size int, ok bool) {
	t.Helper()
	b, ok := Append([]byte("before"), old, head, body, most)
	edit, found := bytes.CutPrefix(b, []byte("before"))
	if !found || len(edit) > most || !ok && len(edit) > 0 {
		t.Fatalf("Append with a bound of %d returned %q, %v", most, b, ok)
	}
	if !ok {
		return 0, false
	}
	got, err := Apply(nil, old, edit)
	if err != nil || !bytes.Equal(got, slices.Concat(head, body)) {
		t.Fatalf("the edit %q makes %q, %v; want %q and %q", edit, got, err, head, body)
	}
	return len(edit), true
}

func TestSizes(t *testing.T) {
	page, text := items(0, 150), noise(1, 10_000)
	at := func(i int) int { return i * itemSize }
	for _, c := range []struct {
		name            string
		old, head, body []byte
		most            int
	}{
		{"nothing", page, nil, bytes.Clone(page), 0},
		{"a head", slices.Concat([]byte("head-1-head"), text), []byte("head-2-head"), text, 3},
		{"a longer head", slices.Concat([]byte("head"), text), []byte("head-expiry"), text, 24},
		{"a shorter head", slices.Concat([]byte("head-expiry"), text), []byte("head"), text, 4},
		{"an insertion", slices.Concat([]byte{1}, page), nil,
			slices.Concat([]byte{2}, page[:at(70)], items(900, 1), page[at(70):]), 32},
		{"a removal", slices.Concat([]byte{1}, page), nil, slices.Concat([]byte{0}, page[:at(70)], page[at(71):]), 8},
		{"a move forward", page, nil, slices.Concat(page[:at(10)], page[at(11):at(90)], items(10, 1), page[at(90):]), 32},
		{"a move back", page, nil, slices.Concat(page[:at(10)], items(90, 1), page[at(10):at(90)], page[at(91):]), 32},
		{"a queue", text, nil, slices.Concat(noise(2, 800), text[:9200]), 810},
		{"a log", text, nil, slices.Concat(text[800:], noise(2, 800)), 810},
		{"three bytes", text, nil, slices.Concat(text[:9], []byte{0}, text[10:20], []byte{0}, text[21:9000], []byte{0}, text[9001:]), 10},
	} {
		if size, ok := roundTrip(t, c.old, c.head, c.body, 1<<20); !ok || size > c.most {
			t.Errorf("%s: the edit has %d bytes, want at most %d", c.name, size, c.most)
		}
	}
	if _, ok := roundTrip(t, text, nil, noise(2, len(text)), len(text)/2); ok {
		t.Error("another value has a short edit")
	}
}

func TestEdits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		part := rapid.OneOf(
			rapid.SliceOfN(rapid.ByteRange(0, 2), 0, 60),
			rapid.Map(rapid.IntRange(0, 60), func(n int) []byte { return items(n, n) }),
			rapid.Map(rapid.IntRange(0, 1500), func(n int) []byte { return noise(byte(n), n) }))
		old := slices.Concat(rapid.SliceOfN(part, 0, 4).Draw(t, "old")...)
		is := bytes.Clone(old)
		for range rapid.IntRange(0, 5).Draw(t, "changes") {
			from := rapid.IntRange(0, len(is)).Draw(t, "from")
			to := rapid.IntRange(from, len(is)).Draw(t, "to")
			is = slices.Concat(is[:from], part.Draw(t, "added"), is[to:])
		}
		head := rapid.IntRange(0, min(40, len(is))).Draw(t, "head")
		size, ok := roundTrip(t, old, is[:head], is[head:], 1<<20)
		most := rapid.IntRange(0, size+1).Draw(t, "most")
		if _, fits := roundTrip(t, old, is[:head], is[head:], most); !ok || fits != (most >= size) {
			t.Fatalf("an edit of %d bytes (%v) fits into %d: %v", size, ok, most, fits)
		}
	})
}

func TestList(t *testing.T) {
	type added struct {
		Slot    uint16
		Space   uint8
		Name    []byte
		Check   Check
		Was, Is engine.Meta
		Edit    []byte
	}
	var l List
	rapid.Check(t, func(t *rapid.T) {
		all := rapid.SliceOf(rapid.Make[added]()).Draw(t, "items")
		l.Reset()
		for i := range all {
			a := &all[i]
			a.Slot, a.Space = a.Slot%engine.Slots, a.Space%engine.SpaceCount
			l.Add(&engine.Key{Slot: a.Slot, Space: a.Space, Name: a.Name}, a.Check, &a.Was, &a.Is, a.Edit)
		}
		err := Each(l.Bytes(), func(it *Item) error {
			a := all[0]
			all = all[1:]
			it.ApplyMeta(&a.Was)
			key := engine.Key{Slot: a.Slot, Space: a.Space, Hash: engine.Hash(a.Name), Name: a.Name}
			if !it.Key.Is(&key) || it.Check != a.Check || a.Was != a.Is || !bytes.Equal(it.Edit, a.Edit) {
				t.Fatalf("got %+v, want %+v", it, a)
			}
			return nil
		})
		if err != nil || len(all) > 0 {
			t.Fatalf("%d items are missing: %v", len(all), err)
		}
	})
}

func FuzzEdit(f *testing.F) {
	f.Add(items(0, 9), items(1, 9))
	f.Add([]byte("old"), []byte{1, 3, 'x', 2})
	f.Fuzz(func(t *testing.T, old, b []byte) {
		if value, _ := Apply(nil, old, b); len(value) > len(old)+len(b) {
			t.Fatalf("%d and %d bytes have become %d", len(old), len(b), len(value))
		}
		roundTrip(t, old, b[:len(b)/8], b[len(b)/8:], len(b))
	})
}

func FuzzList(f *testing.F) {
	var l List
	l.Add(&engine.Key{Slot: 7, Space: 16, Name: []byte("name")}, 1, &engine.Meta{}, &engine.Meta{1}, []byte{0, 2, 'x'})
	f.Add(l.Bytes())
	f.Fuzz(func(t *testing.T, list []byte) {
		_ = Each(list, func(it *Item) error {
			it.ApplyMeta(new(engine.Meta))
			if it.Key.Space >= engine.SpaceCount || it.Key.Slot >= engine.Slots || len(it.Key.Name) > len(list) {
				t.Fatalf("key %+v", it.Key)
			}
			return nil
		})
	})
}

func BenchmarkMove(b *testing.B) {
	old := items(0, 45)
	is := slices.Concat(old[:10*itemSize], items(30, 1), old[10*itemSize:30*itemSize], old[31*itemSize:])
	var edit []byte
	for b.Loop() {
		edit, _ = Append(edit[:0], old, nil, is, 500)
	}
}

// TestBytesBetweenAllItems has a page whose short items get their lengths, or lose them.
func TestBytesBetweenAllItems(t *testing.T) {
	var bare, sized []byte
	for i := range 50 {
		item := fmt.Appendf(nil, "%04xplayer:%06d", i*977, i)
		bare = append(bare, item...)
		sized = append(append(sized, 4, 13), item...)
	}
	for _, x := range [][2][]byte{{bare, sized}, {sized, bare}} {
		edit, ok := Append(nil, x[0], nil, x[1], len(bare)/3)
		got, err := Apply(nil, x[0], edit)
		if !ok || err != nil || !bytes.Equal(got, x[1]) {
			t.Errorf("from %d to %d bytes: the edit has %d, %v, %v", len(x[0]), len(x[1]), len(edit), ok, err)
		}
	}
}
