package command

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/command/internal/datatype"
)

func TestSets(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SADD s 3 1 2 1", ":3"},
		{"SMEMBERS s", `["1" "2" "3"]`},
		{"SCARD s", ":3"},
		{"SISMEMBER s 1", ":1"},
		{"SISMEMBER s 01", ":0"},
		{"SMISMEMBER s 1 x 3", "[:1 :0 :1]"},
		{"SREM s 1 x 1", ":1"},
		{"SMOVE s t 2", ":1"},
		{"SMOVE s t 2", ":0"},
		{"SMOVE t t 2", ":1"},
		{"SMOVE t t x", ":0"},
		{"SMOVE t s 2", ":1"},
		{"EXISTS t", ":0"}, // a set without members does not exist
		{"SREM s 2 3", ":2"},
		{"DBSIZE", ":0"},
	})
}

func TestSetsWithoutKey(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SET string v", "+OK"},
		{"SMEMBERS s", "[]"},
		{"SCARD s", ":0"},
		{"SISMEMBER s a", ":0"},
		{"SMISMEMBER s a b", "[:0 :0]"},
		{"SREM s a", ":0"},
		{"SMOVE s string a", ":0"},
		{"SPOP s", "nil"},
		{"SPOP s 3", "[]"},
		{"SRANDMEMBER s", "nil"},
		{"SRANDMEMBER s 3", "[]"},
		{"SRANDMEMBER s -3", "[]"},
		{"SSCAN s 0 FOO", `["0" []]`},
		{"SINTER s", "[]"},
		{"DBSIZE", ":1"},
	})
}

func TestSetsRefuse(t *testing.T) {
	const notInt = "-ERR value is not an integer or out of range"
	playInOneSlot(t, []genericStep{
		{"SET string v", "+OK"},
		{"SADD s a", ":1"},
		{"SADD string a", "-" + datatype.ErrWrongType},
		{"SMOVE s string a", "-" + datatype.ErrWrongType},
		{"SMOVE string s a", "-" + datatype.ErrWrongType},
		{"SINTER missing string", "-" + datatype.ErrWrongType},
		{"SUNIONSTORE s s string", "-" + datatype.ErrWrongType},
		{"SPOP string x", "-ERR value is out of range, must be positive"},
		{"SPOP s -1", "-ERR value is out of range, must be positive"},
		{"SPOP s 1 x", "-ERR syntax error"},
		{"SRANDMEMBER string x", notInt},
		{"SRANDMEMBER string x y", "-ERR syntax error"},
		{"SINTERCARD 0 s", "-ERR numkeys should be greater than 0"},
		{"SINTERCARD x s", "-ERR numkeys should be greater than 0"},
		{"SINTERCARD 2 s", "-ERR Number of keys can't be greater than number of args"},
		{"SINTERCARD 1 s LIMIT -1", "-ERR LIMIT can't be negative"},
		{"SINTERCARD 1 s LIMIT x", "-ERR LIMIT can't be negative"},
		{"SINTERCARD 1 s LIMIT", "-ERR syntax error"},
		{"SINTERCARD 1 string FOO", "-ERR syntax error"},
		{"SINTERCARD 1 string", "-" + datatype.ErrWrongType},
		{"SMEMBERS s", `["a"]`},
	})
}

func TestSetCombinations(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SADD a 1 2 3 4", ":4"},
		{"SADD b 3 4 5", ":3"},
		{"SADD c 4", ":1"},
		{"SET other v", "+OK"},
		{"SINTER a b", `["3" "4"]`},
		{"SINTER a b c", `["4"]`},
		{"SINTER a missing", "[]"},
		{"SUNION c b a missing", `["1" "2" "3" "4" "5"]`},
		{"SDIFF a b", `["1" "2"]`},
		{"SDIFF a b c missing", `["1" "2"]`},
		{"SDIFF a a", "[]"},
		{"SINTERCARD 2 a b", ":2"},
		{"SINTERCARD 2 a b LIMIT 1", ":1"},
		{"SINTERCARD 2 a b limit 0", ":2"},
		{"SINTERSTORE other a b", ":2"}, // replaces a value of another type
		{"SMEMBERS other", `["3" "4"]`},
		{"SUNIONSTORE a a b", ":5"}, // the destination may be one of the sources
		{"SMEMBERS a", `["1" "2" "3" "4" "5"]`},
		{"SDIFFSTORE a a missing", ":5"},
		{"SDIFFSTORE a missing a", ":0"},
		{"EXISTS a", ":0"},
	})
}

func TestSetPop(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SADD s a", ":1"},
		{"SRANDMEMBER s", `"a"`},
		{"SRANDMEMBER s 2", `["a"]`},
		{"SRANDMEMBER s -2", `["a" "a"]`},
		{"SRANDMEMBER s 0", "[]"},
		{"SPOP s 0", "[]"},
		{"SPOP s", `"a"`},
		{"EXISTS s", ":0"},
		{"SADD s 1 2 3", ":3"},
		{"SPOP s 3", `["1" "2" "3"]`},
		{"EXISTS s", ":0"},
	})
}

// TestSetsModel compares the combinations of sets with loops over all members.
func TestSetsModel(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	member := rapid.Map(rapid.IntRange(0, 30), func(n int) string { return fmt.Sprint("m", n) })
	rapid.Check(t, func(t *rapid.T) {
		c.do("FLUSHALL")
		var keys []string
		var sets [][]string
		for i := range rapid.IntRange(1, 6).Draw(t, "sets") {
			set := rapid.SliceOfDistinct(member, rapid.ID).Draw(t, "set")
			keys, sets = append(keys, fmt.Sprint("s", i)), append(sets, set)
			if len(set) > 0 {
				c.do(append([]string{"SADD", keys[i]}, set...)...)
			}
		}
		for name, keeps := range map[string]func(in []bool) bool{
			"SINTER": func(in []bool) bool { return !slices.Contains(in, false) },
			"SUNION": func(in []bool) bool { return slices.Contains(in, true) },
			"SDIFF":  func(in []bool) bool { return in[0] && !slices.Contains(in[1:], true) },
		} {
			var want []string
			for n := range 31 {
				m := fmt.Sprint("m", n)
				in := make([]bool, len(sets))
				for i, set := range sets {
					in[i] = slices.Contains(set, m)
				}
				if keeps(in) {
					want = append(want, m)
				}
			}
			slices.Sort(want)
			got := elements(c.t, c.do(append([]string{name}, keys...)...))
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Fatalf("%s of %q is %q, want %q", name, sets, got, want)
			}
			if n := c.do(append([]string{name + "STORE", "to"}, keys...)...); n != fmt.Sprint(":", len(want)) {
				t.Fatalf("%sSTORE: %s, want %d", name, n, len(want))
			}
			got = elements(c.t, c.do("SMEMBERS", "to"))
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Fatalf("%sSTORE stores %q, want %q", name, got, want)
			}
		}
	})
}

// TestSetPopAndRandom checks that random members are members, and that SPOP removes what it returns.
func TestSetPopAndRandom(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	rapid.Check(t, func(t *rapid.T) {
		c.do("DEL", "s")
		left := map[string]bool{}
		for n := range rapid.IntRange(1, 50).Draw(t, "size") {
			left[fmt.Sprint("m", n)] = true
			c.do("SADD", "s", fmt.Sprint("m", n))
		}
		for len(left) > 0 {
			n := rapid.IntRange(1, 10).Draw(t, "count")
			for _, m := range elements(c.t, c.do("SRANDMEMBER", "s", fmt.Sprint(n))) {
				if !left[m] {
					t.Fatalf("SRANDMEMBER returns %q", m)
				}
			}
			popped := elements(c.t, c.do("SPOP", "s", fmt.Sprint(n)))
			if len(popped) != min(n, len(left)) {
				t.Fatalf("SPOP %d returns %s, and there were %d", n, strings.Join(popped, " "), len(left))
			}
			for _, m := range popped {
				if !left[m] {
					t.Fatalf("SPOP returns %q", m)
				}
				delete(left, m)
			}
			if got := c.do("SCARD", "s"); got != fmt.Sprint(":", len(left)) {
				t.Fatalf("%s members are left, want %d", got, len(left))
			}
		}
	})
}

// TestCountUpToLimit counts members of which most are in one set only, so that the limit is reached at the end.
func TestCountUpToLimit(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SADD a 1 2 3 4 5 6 7 8 9 10 text", ":11"},
		{"SADD b 5 6 7 8 9 10 11 12 13 14 text", ":11"},
		{"SINTERCARD 2 a b LIMIT 3", ":3"},
		{"SINTERCARD 2 a b LIMIT 6", ":6"},
		{"SINTERCARD 2 a b LIMIT 9", ":7"},
		{"ZINTERCARD 2 a b LIMIT 6", ":6"},
	})
}
