package command

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

func TestScanTables(t *testing.T) {
	const nothing = `["0" []]`
	playTable(t, []genericStep{
		{"SCAN 0", nothing},
		{"KEYS *", "[]"},
		{"RANDOMKEY", "nil"},
		{"SET key v", "+OK"},
		{"RANDOMKEY", `"key"`},
		{"KEYS *", `["key"]`},
		{"KEYS k?y", `["key"]`},
		{"KEYS K*", "[]"},
		{`KEYS ""`, "[]"},
		{"SCAN 0", `["0" ["key"]]`},
		{`SCAN ""`, `["0" ["key"]]`},
		{`SCAN "0\x00x" MATCH [k]* COUNT 9223372036854775807 TYPE String`, `["0" ["key"]]`},
		{"SCAN 0 match k* MATCH x*", nothing}, // the last pattern counts
		{"SCAN 0 TYPE hash", nothing},
		{`SCAN 0 TYPE ""`, nothing},
		{"SCAN 0 TYPE hash TYPE string", `["0" ["key"]]`},
		{"SCAN x FOO", "-ERR invalid cursor"},
		{`SCAN " 0"`, "-ERR invalid cursor"},
		{"SCAN 18446744073709551616", "-ERR invalid cursor"},
		{"SCAN 0 COUNT 0", "-ERR syntax error"},
		{"SCAN 0 COUNT x FOO", "-ERR value is not an integer or out of range"},
		{"SCAN 0 COUNT 9223372036854775808", "-ERR value is not an integer or out of range"},
		{"SCAN 0 COUNT", "-ERR syntax error"},
		{"SCAN 0 FOO bar", "-ERR syntax error"},
		{"SCAN 0 MATCH * TYPE", "-ERR syntax error"},
		{"SCAN", "-ERR wrong number of arguments for 'scan' command"},
		{"KEYS", "-ERR wrong number of arguments for 'keys' command"},
		{"RANDOMKEY x", "-ERR wrong number of arguments for 'randomkey' command"},
		{"DEL key", ":1"},
		// Only a single star and the empty pattern match the empty name.
		{`SET "" v`, "+OK"},
		{"KEYS *", `[""]`},
		{"KEYS **", "[]"},
		{`KEYS ""`, `[""]`},
		{`SCAN 0 MATCH ""`, `["0" [""]]`},
		{"SCAN 0 MATCH *", `["0" [""]]`},
		{"SCAN 0 MATCH **", nothing},
		{"FLUSHALL x", "-ERR syntax error"},
		{"FLUSHDB ASYNC SYNC", "-ERR syntax error"},
		{"DBSIZE", ":1"},
		{"FLUSHDB async", "+OK"},
		{"DBSIZE", ":0"},
		{"FLUSHALL SYNC", "+OK"},
	})
}

// elements returns the strings of an array as genericConn.read shows it.
func elements(t testing.TB, array string) []string {
	t.Helper()
	var out []string
	rest := strings.TrimPrefix(array, "[")
	for rest != "]" {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			t.Fatalf("%q is not an array of strings: %v", array, err)
		}
		word, _ := strconv.Unquote(quoted)
		out = append(out, word)
		rest = strings.TrimPrefix(rest[len(quoted):], " ")
	}
	return out
}

// scanOnce runs one SCAN and returns the next cursor and the keys.
func scanOnce(t testing.TB, c *genericConn, words ...string) (next string, keys []string) {
	t.Helper()
	reply := c.do(words...)
	quoted, err := strconv.QuotedPrefix(strings.TrimPrefix(reply, "["))
	if err != nil {
		t.Fatalf("the reply to %v is %.200s", words, reply)
	}
	next, _ = strconv.Unquote(quoted)
	if n, err := strconv.ParseUint(next, 10, 64); err != nil || n >= uint64(replica.EndCursor) || replica.EndCursor > 1<<53 {
		t.Fatalf("cursor %s: %v", next, err)
	}
	return next, elements(t, strings.TrimSuffix(reply[len(quoted)+2:], "]"))
}

// TestScanGuarantee checks that an iteration lists every key that exists all the time exactly once,
// whatever other keys are added and deleted, and that it lists no key that never existed.
func TestScanGuarantee(t *testing.T) {
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	rapid.Check(t, func(t *rapid.T) {
		c.do("FLUSHALL")
		key := rapid.Custom(func(t *rapid.T) string {
			format := rapid.SampledFrom([]string{"%d", "{one slot}%d", "{another}%d"}).Draw(t, "format")
			return fmt.Sprintf(format, rapid.IntRange(0, 400).Draw(t, "n"))
		})
		present := map[string]bool{}
		for _, k := range rapid.SliceOfN(key, 0, 200).Draw(t, "keys") {
			c.do("SET", k, "v")
			present[k] = true
		}
		throughout, ever := maps.Clone(present), maps.Clone(present)
		listed := map[string]int{}
		for cursor := ""; cursor != "0"; {
			count := strconv.Itoa(rapid.SampledFrom([]int{1, 2, 10, 1000}).Draw(t, "count"))
			var keys []string
			cursor, keys = scanOnce(c.t, c, "SCAN", cursor, "COUNT", count)
			for _, k := range keys {
				listed[k]++
			}
			for range rapid.IntRange(0, 3).Draw(t, "changes") {
				k := key.Draw(t, "changed")
				if present[k] {
					c.do("DEL", k)
					delete(present, k)
					delete(throughout, k)
				} else {
					c.do("SET", k, "v")
					present[k], ever[k] = true, true
				}
			}
		}
		for k := range throughout {
			if listed[k] != 1 {
				t.Fatalf("%q existed all the time but was listed %d times", k, listed[k])
			}
		}
		for k := range listed {
			if !ever[k] {
				t.Fatalf("%q was listed but never existed", k)
			}
		}
	})
}

// TestManyKeys checks commands on more than manyKeys keys, which run in the background. Later
// commands must see their effects.
func TestManyKeys(t *testing.T) {
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	const total = manyKeys + 500
	want := make([]string, total)
	for i := range want {
		want[i] = fmt.Sprintf("key %d", i)
		c.send("SET", want[i], "v")
	}
	for range want {
		c.read()
	}
	slices.Sort(want)
	sorted := func(keys []string) []string {
		slices.Sort(keys)
		return keys
	}

	c.send("KEYS", "*")
	c.send("KEYS", "key 77?")
	c.send("SCAN", "0", "COUNT", "1000000", "MATCH", "key*")
	c.send("GET", "key 1")
	if got := sorted(elements(t, c.read())); !slices.Equal(got, want) {
		t.Errorf("KEYS lists %d keys of %d", len(got), total)
	}
	if got := elements(t, c.read()); len(got) != 10 {
		t.Errorf("KEYS with a pattern lists %q", got)
	}
	reply := c.read()
	if got := sorted(elements(t, strings.TrimSuffix(strings.TrimPrefix(reply, `["0" `), "]"))); !slices.Equal(got, want) {
		t.Errorf("SCAN lists %d keys of %d", len(got), total)
	}
	if got := c.read(); got != `"v"` {
		t.Errorf("the GET after it: %s", got)
	}

	c.send("MULTI")
	c.send("SET", "one more", "v")
	c.send("KEYS", "one*")
	c.send("FLUSHALL")
	c.send("DBSIZE")
	c.send("SET", "key 2", "w")
	c.send("EXEC")
	for range 6 {
		c.read()
	}
	if got, want := c.read(), `[+OK ["one more"] +OK :0 +OK]`; got != want {
		t.Errorf("EXEC: got %s, want %s", got, want)
	}

	for i := range total {
		c.send("SET", fmt.Sprintf("key %d", i), "v")
	}
	c.send("FLUSHALL", "ASYNC")
	c.send("DBSIZE")
	for range total {
		c.read()
	}
	if got := c.read() + c.read(); got != "+OK:0" {
		t.Errorf("FLUSHALL and DBSIZE: %s", got)
	}
}

// TestKeysBeyondTheOutputLimit checks that a reply beyond the limit closes the client and does
// nothing else.
func TestKeysBeyondTheOutputLimit(t *testing.T) {
	n := newGenericNode(t, 2)
	c, other := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	for i := range 1000 {
		c.do("SET", fmt.Sprintf("key %d", i), "v")
	}
	lim := resp.DefaultLimits()
	lim.Normal.Hard = 5000
	n.front.SetLimits(lim)
	c.send("KEYS", "*")
	if b, err := io.ReadAll(c.r); len(b) > 0 || err != nil && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %q, %v", b, err)
	}
	if got := other.do("GET", "key 7"); got != `"v"` {
		t.Errorf("another client: %s", got)
	}
}

// brokenEngine cannot scan. It reports as many keys as the test wants.
type brokenEngine struct {
	engine.Engine
	keys atomic.Int64
}

func (e *brokenEngine) TryScan(s *engine.Scan) bool {
	s.Err = engine.ErrFull
	return true
}
func (e *brokenEngine) Len(uint16, uint8) int64 { return 1 }
func (e *brokenEngine) Stats() engine.Stats     { return engine.Stats{Keys: e.keys.Load()} }

func TestScansThatFail(t *testing.T) {
	e := &brokenEngine{Engine: memory.New()}
	c := dialGeneric(t, newGenericNodeOn(t, e, 2).addr)
	for _, keys := range []int64{1, manyKeys + 1} { // at once, and in the background
		e.keys.Store(keys)
		for _, cmd := range []string{"KEYS *", "SCAN 0 COUNT 1000000", "RANDOMKEY", "FLUSHALL"} {
			if got, want := c.do(strings.Fields(cmd)...), "-ERR engine: no room left"; got != want {
				t.Errorf("%s: got %s, want %s", cmd, got, want)
			}
		}
	}
}
