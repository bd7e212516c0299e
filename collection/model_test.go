package collection

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// subject is a collection beside a simple model of it.
type subject interface {
	Value
	Reset(body []byte) error
	// step does something random with both, and compares the results.
	step(r *run)
	// compare compares their contents.
	compare(r *run)
	base() *common
}

// run is a test with random operations.
type run struct {
	*rapid.T
	lent  []loan
	store pageStore
	next  [][]byte // the next results of element
}

// pageStore stores pages outside of bodies.
type pageStore map[[2]uint64][]byte

func (s pageStore) Name() uint64 { return uint64(len(s)) + 1e6 }

func (s pageStore) Read(name, page uint64) ([]byte, uint32) { return s[[2]uint64{name, page}], 0 }

func (s pageStore) Ahead(uint64, []uint64) {}

func (s pageStore) ReadAll(name uint64, pages []uint64, to []Stored) {
	for i, page := range pages {
		to[i].Bytes, to[i].Ref = s.Read(name, page)
	}
}

func (s pageStore) Write(name, page uint64, _ uint32, b []byte) {
	s[[2]uint64{name, page}] = bytes.Clone(b)
	if b == nil {
		delete(s, [2]uint64{name, page})
	}
}

// loan is memory that a collection has returned. It must not change until the transaction ends.
type loan struct {
	got  []byte
	want string
}

func (r *run) borrow(b []byte) string {
	r.lent = append(r.lent, loan{b, string(b)})
	return string(b)
}

func (r *run) same(what string, got, want any) {
	r.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		r.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func (r *run) chance(n int) bool { return rapid.IntRange(1, n).Draw(r.T, "chance") == 1 }

func (r *run) upTo(n int) int { return rapid.IntRange(0, n).Draw(r.T, "number") }

// element returns an element: often a short one or an integer, so that many collide.
func (r *run) element() []byte {
	if len(r.next) > 0 {
		x := r.next[0]
		r.next = r.next[1:]
		return x
	}
	n := r.upTo(150)
	switch r.upTo(19) {
	case 0:
		return []byte(strings.Repeat("long", n))
	case 1:
		return rapid.SampledFrom([][]byte{{}, []byte("-0"), []byte("-"), []byte("007"), []byte("+1"),
			[]byte("9223372036854775807"), []byte("9223372036854775808"), []byte("-9223372036854775808"),
			[]byte("-9223372036854775809"), []byte("18446744073709551617")}).Draw(r.T, "special")
	case 2, 3, 4, 5:
		return fmt.Append(nil, "field:", n)
	case 6:
		return fmt.Append(nil, n*n*n*n*n-1000)
	}
	return fmt.Append(nil, n-20)
}

// reopen ends a transaction: the body is encoded and opened again.
func (r *run) reopen(s subject) {
	if r.chance(10) {
		s.base().Inline()
	}
	var body []byte
	if r.chance(2) {
		body = s.base().Body()
	} else {
		body = s.Append([]byte("head"))[4:]
	}
	for _, x := range r.lent {
		if string(x.got) != x.want {
			r.Fatalf("returned memory has changed from %q to %q", x.want, x.got)
		}
	}
	r.lent = r.lent[:0]
	if s.Len() == 0 {
		body = nil
	}
	if err := s.Reset(bytes.Clone(body)); err != nil {
		r.Fatal(err)
	}
	name, _ := NameOf(body)
	maps.DeleteFunc(r.store, func(k [2]uint64, _ []byte) bool { return k[0] != name }) // as for a removed record
	if r.store != nil {
		s.base().Use(r.store)
	}
}

// setSizes sets the sizes of pages during a test.
func setSizes(t *testing.T, only, leaf, branch, scored int) {
	old, most := sizes, mostInside
	t.Cleanup(func() { sizes, mostInside = old, most })
	mostInside, sizes.cached = 500, 2
	sizes.only = only
	sizes.leaf = leaf
	sizes.branch = branch
	sizes.scored = scored
}

func TestModel(t *testing.T) {
	subjects := map[string]func() subject{
		"hash": func() subject { return &hashModel{Hash: new(Hash)} },
		"set":  func() subject { return &setModel{Set: new(Set)} },
		"list": func() subject { return &listModel{List: new(List)} },
		"zset": func() subject { return &sortedSetModel{SortedSet: new(SortedSet)} },
	}
	for name, create := range subjects {
		t.Run(name+"/small pages", func(t *testing.T) {
			setSizes(t, 80, 50, 150, 4)
			rapid.Check(t, func(t *rapid.T) { testModel(t, create(), nil) })
		})
		t.Run(name+"/pages outside", func(t *testing.T) {
			setSizes(t, 80, 50, 150, 4)
			rapid.Check(t, func(t *rapid.T) { testModel(t, create(), pageStore{}) })
		})
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) { testModel(t, create(), nil) })
		})
	}
}

func testModel(t *rapid.T, s subject, store pageStore) {
	r := &run{T: t, store: store}
	if err := s.Reset(nil); err != nil {
		t.Fatal(err)
	}
	for range rapid.IntRange(1, 200).Draw(t, "steps") {
		if x, ok := s.(interface{ Expect([][]byte) }); ok && len(r.next) == 0 && r.chance(5) {
			var next [][]byte
			for range r.upTo(mostExpected + 2) {
				next = append(next, r.element())
			}
			r.next = next
			x.Expect(next)
		}
		s.step(r)
		if r.chance(4) { // not always, because it makes the changes that are only noted
			checkPages(t, s.base())
		}
		if r.chance(10) {
			r.reopen(s)
			checkPages(t, s.base())
		}
	}
	s.compare(r)
	r.reopen(s)
	s.compare(r)
}
