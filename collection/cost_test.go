package collection

import (
	"fmt"
	"strings"
	"testing"
)

// countedPages counts the pages that are written.
type countedPages struct {
	pageStore
	written int
}

func (s *countedPages) Write(name, page uint64, ref uint32, b []byte) {
	s.written++
	s.pageStore.Write(name, page, ref, b)
}

// TestCostOfChanges checks how many pages a small change writes, and that the body stays small.
func TestCostOfChanges(t *testing.T) {
	h, l, z := new(Hash), new(List), new(SortedSet)
	session := func() {
		h.Set([]byte("visit"), []byte("0"))
		h.Set([]byte("profile"), make([]byte, 5000))
		h.Set([]byte("basket"), make([]byte, 5000))
	}
	queue := func() {
		for range 100 {
			l.Insert(0, make([]byte, 100))
		}
	}
	board := func() {
		for i := range 10_000 {
			z.Set(fmt.Append(nil, "player:", i), float64(i))
		}
	}
	for _, x := range []struct {
		name string
		v    interface {
			Reset(body []byte) error
			Use(store Pages)
			Body() []byte
		}
		fill        func()
		change      func(i int)
		pages, body int
	}{
		{"a field beside large ones", h, session, func(i int) { h.Set([]byte("visit"), fmt.Append(nil, i)) }, 1, 100},
		{"a capped list", l, queue, func(int) {
			l.Insert(0, []byte(strings.Repeat("x", 100)))
			l.Delete(100, 1)
		}, 2, 100},
		{"a score in its leaf", z, board, func(i int) { z.Set([]byte("player:5000"), 5000+float64(i)/4) }, 2, 8000},
		{"a score in another leaf, which is split", z, board, func(i int) { z.Set([]byte("player:5000"), float64(i*3000)) }, 6, 8000},
	} {
		store := &countedPages{pageStore: pageStore{}}
		var body []byte
		for i := range 4 {
			if err := x.v.Reset(body); err != nil {
				t.Fatal(err)
			}
			x.v.Use(store)
			store.written = 0
			if i == 0 {
				x.fill()
			} else {
				x.change(i)
			}
			body = append([]byte(nil), x.v.Body()...)
		}
		if store.written == 0 || store.written > x.pages || len(body) > x.body {
			t.Errorf("%s: %d pages and a body of %d bytes, want at most %d and %d", x.name, store.written, len(body), x.pages, x.body)
		}
	}
}

// TestRoomInLeavesByScore: a set that was loaded in order takes a member anywhere without a split.
func TestRoomInLeavesByScore(t *testing.T) {
	z, _ := OpenSortedSet(nil)
	for i := range 5000 {
		z.Set(fmt.Appendf(nil, "player:%d", 10000+i), float64(i))
		z.Settle()
	}
	before := z.base().pages.next
	for i := 0; i < 20; i++ {
		z.Set(fmt.Appendf(nil, "player:%d", 10000+i), float64(500+200*i))
		z.Settle()
	}
	if n := z.base().pages.next - before; n > 0 {
		t.Errorf("20 moves have added %d pages", n)
	}
}
