package ring

import (
	"reflect"
	"slices"
	"testing"
)

func TestRestoredDiff(t *testing.T) {
	a := Member{ID: ID{1}, Weight: 1, Tokens: []Token{100 << slotShift}}
	b := Member{ID: ID{2}, Weight: 1, Tokens: []Token{200 << slotShift}}
	from, to := New([]Member{a}, 1), New([]Member{a, b}, 1)
	want := []Change{{From: 101, To: 200, Before: []ID{a.ID}, After: []ID{b.ID}}}
	if got := Diff(from, to); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	c := Change{Before: []ID{{1}, {2}}, After: []ID{{2}, {3}}}
	if !slices.Equal(c.Gains(), []ID{{3}}) || !slices.Equal(c.Loses(), []ID{{1}}) {
		t.Errorf("in %v, %v gain and %v lose", c, c.Gains(), c.Loses())
	}
	if got := New([]Member{a, b}, 3).Copies(); got != 2 {
		t.Errorf("two members hold %d copies", got)
	}
}
