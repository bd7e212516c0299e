package command

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/command/internal/datatype"
)

// sharingCommands are commands in which K is a key, E an element and N a number or no number. Many of them fail.
var sharingCommands = strings.Split("HSET K E E,HSETNX K E E,HINCRBY K E N,HINCRBYFLOAT K E N,HDEL K E E,HGET K E,HLEN K,"+
	"LPUSH K E E,RPUSH K E,LPOP K,RPOP K N,LSET K N E,LINSERT K BEFORE E E,LINSERT K E E E,LREM K N E,LTRIM K N N,"+
	"LMOVE K K LEFT RIGHT,LMPOP 2 K K RIGHT COUNT N,LRANGE K N N,SADD K E E,SREM K E,SMOVE K K E,SUNIONSTORE K K K,"+
	"SCARD K,ZADD K N E N E,ZINCRBY K N E,ZREM K E,ZPOPMIN K,ZPOPMAX K N,ZREMRANGEBYRANK K N N,ZREMRANGEBYSCORE K N N,"+
	"ZRANGESTORE K K N N,ZUNIONSTORE K 2 K K,ZRANK K E,ZMPOP 1 K MIN COUNT N,DEL K,EXPIRE K 1000,PEXPIREAT K 1,PERSIST K,"+
	"RENAME K K,COPY K K REPLACE,TYPE K,EXISTS K,SORT K ALPHA BY E GET *->1,SORT K ALPHA STORE K,OBJECT ENCODING K", ",")

// sharingKeys is the number of keys that they use.
const sharingKeys = 12

// randomSharing returns random commands that first make some collections with pages.
func randomSharing(r *rand.Rand) (commands [][]string) {
	for i := range 200 {
		element := fmt.Sprint(i, strings.Repeat("e", 100))
		commands = append(commands, []string{"HSET", "0", element, "1"}, []string{"RPUSH", "1", element},
			[]string{"SADD", "2", element}, []string{"ZADD", "3", "1", element})
	}
	for range 600 {
		words := strings.Fields(sharingCommands[r.IntN(len(sharingCommands))])
		for i, word := range words {
			switch word {
			case "K":
				words[i] = fmt.Sprint(r.IntN(sharingKeys))
			case "E":
				words[i] = fmt.Sprint(r.IntN(4))
			case "N":
				words[i] = []string{"0", "1", "2", "-1", "-2", "x", "inf", "-inf"}[r.IntN(8)]
			}
		}
		commands = append(commands, words)
	}
	return commands
}

// TestSharedCollections runs the same commands one by one, in an EXEC and in a script.
func TestSharedCollections(t *testing.T) {
	const script = `local at = 1
		while ARGV[at] do
			redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
			at = at + ARGV[at] + 1
		end`
	inOneSlot(t)
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	contents := func() (all string) {
		for key := range sharingKeys {
			for _, read := range []string{"HGETALL %d", "LRANGE %d 0 -1", "SORT %d ALPHA", "ZRANGE %d 0 -1 WITHSCORES", "PERSIST %d"} {
				all += c.do(strings.Fields(fmt.Sprintf(read, key))...) + "\n"
			}
		}
		c.do("FLUSHALL")
		return all
	}
	for seed := range uint64(5) {
		commands := randomSharing(rand.New(rand.NewPCG(seed, 0)))
		var replies []string
		eval := []string{"EVAL", script, "0"}
		for _, words := range commands {
			replies = append(replies, c.do(words...))
			eval = append(append(eval, fmt.Sprint(len(words))), words...)
		}
		want := contents()
		c.do("MULTI")
		for _, words := range commands {
			c.do(words...)
		}
		if c.do("EXEC") != fmt.Sprint(replies) || contents() != want {
			t.Errorf("seed %d: an EXEC has other replies or results than its commands alone", seed)
		}
		if reply := c.do(eval...); contents() != want {
			t.Errorf("seed %d: a script that replies %s has other results than its commands alone", seed, reply)
		}
	}
}

// TestSharedCollectionInTrouble changes a list whose pages are not needed before the last command has ended.
func TestSharedCollectionInTrouble(t *testing.T) {
	const script = "redis.call('llen', KEYS[1]) redis.call('lpush', KEYS[2], 'a') return redis.call('rpush', KEYS[1], 'a')"
	for _, x := range []struct {
		trouble         int32
		eval, exec, len string
	}{
		{cold, ":101", "[:101 :2 :102]", ":2"},
		{missing, "-" + datatype.ErrDamaged, "-" + datatype.ErrDamaged, ":0"},
	} {
		e, c := startPaged(t)
		e.trouble.Store(x.trouble)
		eval := c.do("EVAL", script, "2", "large", "small")
		c.do("MULTI")
		c.do("LLEN", "large")
		c.do("LPUSH", "small", "a")
		c.do("RPUSH", "large", "a")
		exec := c.do("EXEC")
		if length := c.do("LLEN", "small"); eval != x.eval || exec != x.exec || length != x.len {
			t.Errorf("got %s, %s and %s, want %s, %s and %s", eval, exec, length, x.eval, x.exec, x.len)
		}
	}
}

// TestSortSeesSharedHashes sorts by hashes that earlier commands of the same transaction have changed.
func TestSortSeesSharedHashes(t *testing.T) {
	notByCoordinator(t, "SORT has no patterns")
	c := dialGeneric(t, newGenericNode(t, 2).addr)
	c.do("RPUSH", "ids", "a")
	c.do("HSET", "of:a", "n", "0")
	for _, sort := range []string{"SORT", "SORT_RO"} {
		c.do("MULTI")
		c.do("HSET", "of:a", "n", "exec")
		c.do(sort, "ids", "ALPHA", "GET", "of:*->n")
		if got, want := c.do("EXEC"), `[:0 ["exec"]]`; got != want {
			t.Errorf("%s in an EXEC: got %s, want %s", sort, got, want)
		}
		const script = "redis.call('HSET', 'of:a', 'n', 'eval') return redis.call(ARGV[1], 'ids', 'ALPHA', 'GET', 'of:*->n')"
		if got, want := c.do("EVAL", script, "0", sort), `["eval"]`; got != want {
			t.Errorf("%s in a script: got %s, want %s", sort, got, want)
		}
	}
}

// interrupter is a handler of a log that calls a function once, at the next line of a script.
type interrupter struct {
	lineCounter
	next *atomic.Pointer[func()]
}

func (h interrupter) Handle(_ context.Context, r slog.Record) error {
	if r.Message != "a script says" {
		return nil
	}
	f := h.next.Swap(nil)
	if f != nil {
		(*f)()
	}
	return nil
}

// TestSharedCollectionMeetsAConflict removes pages of a list while a transaction without locks has changes for them.
func TestSharedCollectionMeetsAConflict(t *testing.T) {
	notByCoordinator(t, "a transaction without locks keeps its slot to itself")
	const (
		leave = "redis.call('DBSIZE') "
		push  = "redis.call('LLEN', KEYS[1]) local n = redis.call('RPUSH', KEYS[1], 'a') "
		pause = "redis.log(redis.LOG_WARNING, 'pause') "
	)
	var next atomic.Pointer[func()]
	n := newGenericNodeOn(t, testEngine(), 2, func(s *Server) {
		s.log = slog.New(interrupter{lineCounter{Handler: slog.DiscardHandler}, &next})
	})
	c, other := dialGeneric(t, n.addr), dialGeneric(t, n.addr)
	trim := func() { other.do("LTRIM", "l", "0", "49") }
	for _, x := range []struct {
		commands [][]string
		want     string
	}{
		{[][]string{{"EVAL", leave + push + pause + "return n", "1", "l"}}, ":51"},
		{[][]string{{"EVAL", leave + push + pause + "return redis.call('LINDEX', KEYS[1], -1)", "1", "l"}}, `"a"`},
		{[][]string{{"MULTI"}, {"EVAL", leave + pause + "return 1", "1", "l"}, {"LLEN", "l"}, {"RPUSH", "l", "a"}, {"EXEC"}}, "[:1 :50 :51]"},
	} {
		c.do("DEL", "l")
		for range 100 {
			c.do("RPUSH", "l", strings.Repeat("x", 1000))
		}
		next.Store(&trim)
		got := ""
		for _, words := range x.commands {
			got = c.do(words...)
		}
		if length := c.do("LLEN", "l"); got != x.want || length != ":51" {
			t.Errorf("%v: got %s and the length %s, want %s and :51", x.commands, got, length, x.want)
		}
	}
}
