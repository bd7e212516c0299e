package datatype

import (
	"slices"
	"testing"
)

func TestMSetEXKeys(t *testing.T) {
	for _, tc := range []struct {
		words []string
		want  []int
		ok    bool
	}{
		{[]string{"MSETEX", "2", "a", "1", "b", "2", "EX", "5"}, []int{2, 4}, true},
		{[]string{"MSETEX", "1", "a", "1"}, []int{2}, true},
		{[]string{"MSETEX", "2", "a", "1", "b"}, nil, false},
		{[]string{"MSETEX", "x", "a", "1"}, nil, false},
		{[]string{"MSETEX", "2147483647", "a", "1"}, nil, false},
	} {
		var args [][]byte
		for _, w := range tc.words {
			args = append(args, []byte(w))
		}
		if got, ok := msetEXKeys(args, nil); ok != tc.ok || !slices.Equal(got, tc.want) {
			t.Errorf("%v: %v %v", tc.words, got, ok)
		}
	}
}
