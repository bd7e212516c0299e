package command

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/command/internal/datatype"
)

func TestSort(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SORT missing", "[]"},
		{"SADD s 10 9 1 2", ":4"},
		{"SORT s", `["1" "2" "9" "10"]`},
		{"SORT s DESC", `["10" "9" "2" "1"]`},
		{"SORT s DESC ASC", `["1" "2" "9" "10"]`},
		{"SORT s ALPHA", `["1" "10" "2" "9"]`},
		{"SORT s LIMIT 1 2", `["2" "9"]`},
		{"SORT s LIMIT -1 2", `["1" "2"]`},
		{"SORT s LIMIT 3 -1", `["10"]`},
		{"SORT s LIMIT 9 9", "[]"},
		{"SORT s LIMIT 1 0", "[]"},
		{"SORT_RO s DESC", `["10" "9" "2" "1"]`},
		{"SORT s STORE list", ":4"},
		{"SORT list BY nosort", `["1" "2" "9" "10"]`},
		{"SORT list BY nosort DESC LIMIT 1 2", `["9" "2"]`},
		{"SORT missing STORE list", ":0"},
		{"EXISTS list", ":0"},
		{"SADD words b a", ":2"},
		{"SORT words", "-ERR One or more scores can't be converted into double"},
		{"SORT words BY nosort STORE list", ":2"}, // the order of a set is not stored
		{"SORT list BY nosort", `["a" "b"]`},
	})
}

func TestSortByOtherKeys(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SADD s 1 2 3", ":3"},
		{"MSET w1 30 w2 20 w3 10 n1 one n3 three", "+OK"},
		{"HSET h1 f 5 name a", ":2"},
		{"HSET h2 f 7", ":1"},
		{"SORT s BY w*", `["3" "2" "1"]`},
		{"RPUSH list 3 1 2", ":3"},
		{"SORT list BY nosort BY w*", `["3" "1" "2"]`}, // the first BY has turned sorting off
		{"SORT list BY w* BY nosort", `["3" "1" "2"]`},
		{"SORT s BY w* GET n*", `["three" nil "one"]`},
		{"SORT s BY w* GET # GET n*", `["3" "three" "2" nil "1" "one"]`},
		{"SORT s BY h*->f", `["3" "1" "2"]`}, // a missing value counts as 0
		{"SORT s GET h*->name", `["a" nil nil]`},
		{"SORT s GET h*", "[nil nil nil]"},
		{"SORT s GET constant", "[nil nil nil]"},
		{"SORT s BY n* ALPHA", `["2" "1" "3"]`},
		{"SORT s BY n*", "-ERR One or more scores can't be converted into double"},
		{"SORT s GET n* STORE list", ":3"},
		{"SORT list BY nosort", `["one" "" "three"]`},
	})
}

func TestSortErrors(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SET string v", "+OK"},
		{"HSET hash a 1", ":1"},
		{"SORT string", "-" + datatype.ErrWrongType},
		{"SORT hash", "-" + datatype.ErrWrongType},
		{"SORT string FOO", "-ERR syntax error"},
		{"SORT string LIMIT 1", "-ERR syntax error"},
		{"SORT string LIMIT x 1", "-ERR value is not an integer or out of range"},
		{"SORT string BY", "-ERR syntax error"},
		{"SORT_RO string STORE x", "-ERR syntax error"},
	})
}

// TestSortModel compares SORT with a sorted slice.
func TestSortModel(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	rapid.Check(t, func(t *rapid.T) {
		c.do("DEL", "s")
		numbers := rapid.SliceOfNDistinct(rapid.IntRange(-1000, 1000), 1, 100, rapid.ID).Draw(t, "numbers")
		for _, n := range numbers {
			c.do("SADD", "s", fmt.Sprint(n))
		}
		slices.Sort(numbers)
		from, count := rapid.IntRange(0, 100).Draw(t, "from"), rapid.IntRange(0, 100).Draw(t, "count")
		want := []string{}
		for i := from; i < min(from+count, len(numbers)); i++ {
			want = append(want, fmt.Sprint(numbers[i]))
		}
		got := elements(c.t, c.do("SORT", "s", "LIMIT", fmt.Sprint(from), fmt.Sprint(count)))
		if !slices.Equal(got, want) {
			t.Fatalf("%q, want %q", got, want)
		}
	})
}
