package collection

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func words(s string) (all [][]byte) {
	for _, w := range strings.Fields(s) {
		all = append(all, []byte(w))
	}
	return all
}

func TestSmallOrder(t *testing.T) {
	tests := []struct{ add, remove, want string }{
		{"c a b", "", "c a b"},
		{"c a b a", "a", "c b"},
		{"c a b", "c a b", ""},
		{"10 9 -3 100000 8", "", "-3 8 9 10 100000"},
		{"10 9 300 8", "300", "8 9 10"},
		{"10 9 x 8", "", "9 10 x 8"},
		{"10 9 010 8", "", "9 10 010 8"},
		{"2 1 9223372036854775808", "", "1 2 9223372036854775808"},
	}
	for _, x := range tests {
		s := new(Set)
		if err := s.Reset(nil); err != nil {
			t.Fatal(err)
		}
		for _, m := range words(x.add) {
			s.Add(m)
		}
		for _, m := range words(x.remove) {
			s.Remove(m)
		}
		if got := slices.Collect(s.All()); fmt.Sprintf("%s", got) != "["+x.want+"]" {
			t.Errorf("%s without %s: got %s, want %s", x.add, x.remove, got, x.want)
		}
	}
}

func TestHashKeepsOrder(t *testing.T) {
	h, _ := OpenHash(nil)
	for i, field := range words("name age city name age") {
		h.Set(field, []byte(strings.Repeat("x", i)))
	}
	var got []string
	for field, value := range h.All() {
		got = append(got, fmt.Sprintf("%s=%s", field, value))
	}
	if want := []string{"name=xxx", "age=xxxx", "city=xx"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestBodySize checks the sizes that docs/ promises.
func TestBodySize(t *testing.T) {
	h, _ := OpenHash(nil)
	z, _ := OpenSortedSet(nil)
	s, _ := OpenSet(nil)
	l, _ := OpenList(nil)
	for i := range 100 {
		h.Set(fmt.Appendf(nil, "field%03d", i), fmt.Appendf(nil, "value%03d", i))
		z.Set(fmt.Appendf(nil, "member:%09d", i), float64(i))
		l.Insert(int64(i), fmt.Appendf(nil, "element:%08d", i))
	}
	for i := range 500 {
		s.Add(fmt.Append(nil, i))
	}
	for _, x := range []struct {
		name string
		v    Value
		most int
	}{{"hash", h, 1605}, {"sorted set", z, 2105}, {"set of integers", s, 1005}, {"list", l, 1605}} {
		if n := len(x.v.Append(nil)); n > x.most {
			t.Errorf("%s: the body has %d bytes, want at most %d", x.name, n, x.most)
		}
	}
}

func TestEncoding(t *testing.T) {
	long := []byte(strings.Repeat("x", 65))
	hash := func(f func(h *Hash)) string {
		h, _ := OpenHash(nil)
		h.Limit(2, 64)
		f(h)
		h, _ = OpenHash(h.Append(nil))
		return h.Encoding()
	}
	set := func(f func(s *Set)) string {
		s, _ := OpenSet(nil)
		s.Limit(2, 0)
		f(s)
		s, _ = OpenSet(s.Append(nil))
		return s.Encoding()
	}
	sortedSet := func(f func(z *SortedSet)) string {
		z, _ := OpenSortedSet(nil)
		z.Limit(2, 64)
		f(z)
		z, _ = OpenSortedSet(z.Append(nil))
		return z.Encoding()
	}
	tests := []struct{ name, got, want string }{
		{"two fields", hash(func(h *Hash) {
			h.Set([]byte("a"), long[1:])
			h.Set([]byte("b"), nil)
		}), "listpack"},
		{"a long value", hash(func(h *Hash) { h.Set([]byte("a"), long) }), "hashtable"},
		{"three fields, two of them deleted", hash(func(h *Hash) {
			for _, f := range words("a b c") {
				h.Set(f, nil)
			}
			h.Delete([]byte("a"))
			h.Delete([]byte("b"))
		}), "hashtable"},
		{"integers", set(func(s *Set) {
			s.Add([]byte("1"))
			s.Add([]byte("2"))
		}), "intset"},
		{"three integers", set(func(s *Set) {
			s.Add([]byte("1"))
			s.Add([]byte("2"))
			s.Add([]byte("3"))
		}), "hashtable"},
		{"a word, removed", set(func(s *Set) {
			s.Add([]byte("1"))
			s.Add([]byte("a"))
			s.Remove([]byte("a"))
		}), "hashtable"},
		{"two members", sortedSet(func(z *SortedSet) {
			z.Set(long[1:], 1)
			z.Set([]byte("b"), 2)
		}), "listpack"},
		{"a long member", sortedSet(func(z *SortedSet) { z.Set(long, 1) }), "skiplist"},
	}
	for _, x := range tests {
		if x.got != x.want {
			t.Errorf("%s: got %s, want %s", x.name, x.got, x.want)
		}
	}
}

func TestInteger(t *testing.T) {
	for _, x := range []struct {
		text string
		ok   bool
	}{
		{"0", true}, {"-1", true}, {"9223372036854775807", true}, {"-9223372036854775808", true},
		{"", false}, {"-", false}, {"-0", false}, {"00", false}, {"01", false}, {"+1", false}, {" 1", false},
		{"1a", false}, {"9223372036854775808", false}, {"-9223372036854775809", false}, {"99999999999999999999", false},
	} {
		i, ok := parseInteger([]byte(x.text))
		if ok != x.ok || ok && fmt.Sprint(i) != x.text {
			t.Errorf("%q: got %d, %v", x.text, i, ok)
		}
	}
	for n := 1; n <= 8; n++ {
		for _, i := range []int64{-1 << (8*n - 1), -1, 0, 1, 1<<(8*n-1) - 1} {
			b := make([]byte, n)
			putInteger(b, i)
			if readInteger(b) != i || integerSize(i) > n {
				t.Errorf("%d in %d bytes: got %d, size %d", i, n, readInteger(b), integerSize(i))
			}
		}
	}
}
