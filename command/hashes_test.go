package command

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rldb/rldb/command/internal/datatype"
)

func TestHashes(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HSET h a 1 b 2 a 3", ":2"},
		{"HGETALL h", `["a" "3" "b" "2"]`},
		{"HSET h c 4 b 5", ":1"},
		{"HKEYS h", `["a" "b" "c"]`},
		{"HVALS h", `["3" "5" "4"]`},
		{"HMSET h a x", "+OK"},
		{"HGET h a", `"x"`},
		{"HGET h missing", "nil"},
		{"HMGET h a missing a", `["x" nil "x"]`},
		{"HSETNX h a 1", ":0"},
		{`HSETNX h "" ""`, ":1"},
		{`HGET h ""`, `""`},
		{"HLEN h", ":4"},
		{"HEXISTS h a", ":1"},
		{"HEXISTS h missing", ":0"},
		{"HSTRLEN h a", ":1"},
		{"HSTRLEN h missing", ":0"},
		{`HDEL h a missing a ""`, ":2"},
		{"HDEL h b c", ":2"},
		{"EXISTS h", ":0"}, // a hash without fields does not exist
	})
}

func TestHashesWithoutKey(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HGET h a", "nil"},
		{"HMGET h a b", "[nil nil]"},
		{"HGETALL h", "[]"},
		{"HKEYS h", "[]"},
		{"HVALS h", "[]"},
		{"HLEN h", ":0"},
		{"HEXISTS h a", ":0"},
		{"HSTRLEN h a", ":0"},
		{"HDEL h a", ":0"},
		{"HRANDFIELD h", "nil"},
		{"HRANDFIELD h 5", "[]"},
		{"HRANDFIELD h -5 WITHVALUES", "[]"},
		{"HSCAN h 0 FOO", `["0" []]`},
		{"DBSIZE", ":0"},
	})
}

func TestHashesRefuse(t *testing.T) {
	const notInt = "-ERR value is not an integer or out of range"
	playInOneSlot(t, []genericStep{
		{"SET s v", "+OK"},
		{"HSET h a x", ":1"},
		{"HSET h a 1 b", "-ERR wrong number of arguments for 'hset' command"},
		{"HMSET s a 1 b", "-ERR wrong number of arguments for 'hmset' command"},
		{"HSET s a 1", "-" + datatype.ErrWrongType},
		{"HGETALL s", "-" + datatype.ErrWrongType},
		{"HMGET s a b", "-" + datatype.ErrWrongType},
		{"HINCRBY s a 1", "-" + datatype.ErrWrongType},
		{"HINCRBY s a x", notInt},
		{"HINCRBY h a 1", "-ERR hash value is not an integer"},
		{"HINCRBYFLOAT h a 1", "-ERR hash value is not a float"},
		{"HINCRBYFLOAT s a x", "-ERR value is not a valid float"},
		{"HRANDFIELD s x", notInt},
		{"HRANDFIELD s 1 FOO", "-ERR syntax error"},
		{"HRANDFIELD s", "-" + datatype.ErrWrongType},
		{"HRANDFIELD h 4611686018427387904 WITHVALUES", "-ERR value is out of range"},
		{"HRANDFIELD h -9223372036854775808",
			"-ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"},
		{"HSCAN s x", "-ERR invalid cursor"},
		{"HSCAN s 0 FOO", "-" + datatype.ErrWrongType},
		{"HSCAN h 0 FOO", "-ERR syntax error"},
		{"HSCAN h 0 COUNT 0", "-ERR syntax error"},
		{"HSCAN h 0 TYPE hash", "-ERR syntax error"},
		{"GET h", "-" + datatype.ErrWrongType},
		{"APPEND h x", "-" + datatype.ErrWrongType},
		{"INCRBY h x", notInt}, // the first error counts
		{"HGETALL h", `["a" "x"]`},
	})
}

func TestHashIncrements(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HINCRBY h n 5", ":5"},
		{"HINCRBY h n -7", ":-2"},
		{"HINCRBY h n -9223372036854775807", "-ERR increment or decrement would overflow"},
		{"HINCRBYFLOAT h n 0.5", `"-1.5"`},
		{"HINCRBY h n 1", "-ERR hash value is not an integer"},
		{"HINCRBYFLOAT h f 1e2", `"100"`},
		{"HINCRBY h f 1", ":101"},
		{"HSET h inf inf", ":1"},
		{"HINCRBYFLOAT h f inf", "-ERR value is NaN or Infinity"},
		{"HINCRBYFLOAT h inf 1", "-ERR increment would produce NaN or Infinity"},
		{"HGETALL h", `["n" "-1.5" "f" "101" "inf" "inf"]`},
	})
}

func TestHashRandomFields(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HSET h a 1", ":1"},
		{"HRANDFIELD h", `"a"`},
		{"HRANDFIELD h 0", "[]"},
		{"HRANDFIELD h 3", `["a"]`},
		{"HRANDFIELD h -3", `["a" "a" "a"]`},
		{"HSET h b 2 c 3", ":2"},
		{"HRANDFIELD h 3", `["a" "b" "c"]`},
	})
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("HSET", "h", "a", "1")
	if got := c.do("HRANDFIELD", "h", "-2", "WITHVALUES"); got != `["a" "1" "a" "1"]` {
		t.Errorf("RESP2: %s", got)
	}
	c.do("HELLO", "3")
	if got := c.do("HRANDFIELD", "h", "-2", "withvalues"); got != `[["a" "1"] ["a" "1"]]` {
		t.Errorf("RESP3: %s", got)
	}
}

func TestHashScan(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HSET h a 1 b 2 ab 3", ":3"},
		{"HSCAN h 0", `["0" ["a" "1" "b" "2" "ab" "3"]]`},
		{"HSCAN h 0 MATCH a* COUNT 100", `["0" ["a" "1" "ab" "3"]]`},
		{"HSCAN h 0 COUNT 1 MATCH x", `["0" []]`},
	})
}

// TestHashModel compares a hash with a map.
func TestHashModel(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	rapid.Check(t, func(t *rapid.T) {
		c.do("DEL", "h")
		want := map[string]string{}
		for range rapid.IntRange(1, 60).Draw(t, "commands") {
			field := rapid.StringN(0, 3, 80).Draw(t, "field")
			if _, exists := want[field]; rapid.Bool().Draw(t, "set") {
				value := rapid.StringN(0, 3, 80).Draw(t, "value")
				if got := c.do("HSET", "h", field, value); got != ":"+string('0'+byte(1-bit(exists))) {
					t.Fatalf("HSET %q: %s", field, got)
				}
				want[field] = value
			} else {
				if got := c.do("HDEL", "h", field); got != ":"+string('0'+byte(bit(exists))) {
					t.Fatalf("HDEL %q: %s", field, got)
				}
				delete(want, field)
			}
		}
		got := map[string]string{}
		for pair := range slices.Chunk(elements(c.t, c.do("HGETALL", "h")), 2) {
			got[pair[0]] = pair[1]
		}
		if !maps.Equal(got, want) {
			t.Fatalf("the hash is %q, want %q", got, want)
		}
	})
}

// TestCollectionsKeepTheirExpiry checks that a change of a collection does not change its expiry,
// and that commands on all types work on it.
func TestCollectionsKeepTheirExpiry(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"HSET h a 1", ":1"},
		{"EXPIREAT h 4102444800", ":1"},
		{"HSET h b 2", ":1"},
		{"HDEL h a", ":1"},
		{"EXPIRETIME h", ":4102444800"},
		{"COPY h copy", ":1"},
		{"EXPIRETIME copy", ":4102444800"},
		{"PERSIST copy", ":1"},
		{"TTL copy", ":-1"},
		{"RENAME h s", "+OK"},
		{"HGETALL s", `["b" "2"]`},
		{"TYPE s", "+hash"},
		{"SADD s a", "-" + datatype.ErrWrongType},
		{"SET s x", "+OK"},
		{"TYPE s", "+string"},
		{"EXPIRE copy -1", ":1"},
		{"HLEN copy", ":0"},
	})
}

func TestScanByType(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"SET string v", "+OK"},
		{"HSET hash a 1", ":1"},
		{"SADD set a", ":1"},
		{"SCAN 0 TYPE hash", `["0" ["hash"]]`},
		{"SCAN 0 TYPE SET", `["0" ["set"]]`},
		{"SCAN 0 TYPE string", `["0" ["string"]]`},
		{"SCAN 0 TYPE zset", `["0" []]`},
		{"SCAN 0 TYPE nonsense", `["0" []]`},
	})
}

// TestHashesInTransactions checks that a command sees what earlier ones of its transaction did.
func TestHashesInTransactions(t *testing.T) {
	playInOneSlot(t, []genericStep{
		{"MULTI", "+OK"},
		{"HSET h a 1", "+QUEUED"},
		{"HINCRBY h a 1", "+QUEUED"},
		{"GET h", "+QUEUED"},
		{"HGETALL h", "+QUEUED"},
		{"HDEL h a", "+QUEUED"},
		{"EXISTS h", "+QUEUED"},
		{"EXEC", "[:1 :2 -" + datatype.ErrWrongType + ` ["a" "2"] :1 :0]`},
	})
}

func TestLargeHash(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	value := strings.Repeat("v", 100_000)
	for _, field := range []string{"a", "b", "c"} {
		c.do("HSET", "h", field, value+field)
	}
	if got := c.do("HGET", "h", "b"); got != `"`+value+`b"` {
		t.Errorf("the value has %d bytes", len(got))
	}
}

// TestDeleteRenamedCollection deletes a large collection after RENAME. Its pages belong to another slot then, so the
// handler runs a second time.
func TestDeleteRenamedCollection(t *testing.T) {
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	words := []string{"HSET", "h"}
	for i := range 2000 {
		words = append(words, strconv.Itoa(i), strings.Repeat("v", 100))
	}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		c.do(words...)
		c.do("RENAME", "h", name)
		for _, want := range []string{":1", ":0"} {
			if got := c.do("DEL", name); got != want {
				t.Errorf("DEL %s replies %s, want %s", name, got, want)
			}
		}
	}
}
