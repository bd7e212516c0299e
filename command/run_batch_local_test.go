package command

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestJoinedCommands compares the replies to pipelines on few keys, whose commands run together, with
// those to the same commands sent one by one, and what both leave behind.
func TestJoinedCommands(t *testing.T) {
	together, single := startNode(t).dial(), startNode(t).dial()
	word := rapid.Custom(func(t *rapid.T) string {
		text := rapid.SampledFrom([]string{"a", "b", "7", "-1", "2.5", "nan", strings.Repeat("long", 200)})
		x, y := text.Draw(t, "x"), text.Draw(t, "y")
		lists := []string{"LPUSH 1 " + x, "RPUSH 1 " + x + " " + y, "LPUSHX 1 " + x, "LPOP 1", "RPOP 1 " + x, "RPOP 1 2", "LLEN 1",
			"LRANGE 1 0 -1", "LINDEX 1 " + x, "LSET 1 " + x + " " + y, "DEL 1", "LPUSH 1"}
		hashes := []string{"HSET 2 " + x + " " + y, "HSET 2 " + x, "HGET 2 " + x, "HDEL 2 " + x + " " + y, "HINCRBY 2 " + x + " " + y,
			"HINCRBYFLOAT 2 " + x + " " + y, "HLEN 2", "HSETNX 2 " + x + " " + y, "HMGET 2 " + x + " " + y, "HGETALL 2"}
		sets := []string{"SADD 3 " + x, "SADD 3 " + x + " " + y, "SREM 3 " + x, "SISMEMBER 3 " + x, "SCARD 3", "SPOP 3 99", "SPOP 3 0",
			"SMISMEMBER 3 " + x + " " + y, "SMOVE 3 3 " + x}
		sorted := []string{"ZADD 4 " + x + " " + y, "ZADD 4 1 a " + x + " " + y, "ZADD 4 INCR " + x + " " + y, "ZINCRBY 4 " + x + " " + y,
			"ZREM 4 " + x, "ZSCORE 4 " + x, "ZCARD 4", "ZRANK 4 " + x, "ZPOPMIN 4", "ZPOPMAX 4 2", "ZRANGE 4 0 -1 WITHSCORES"}
		texts := []string{"SET 5 " + x, "SET 5 " + x + " NX", "SET 5 " + x + " GET", "SET 5 " + x + " EX " + y, "GET 5", "SETNX 5 " + x,
			"INCR 5", "INCRBY 5 " + x, "INCRBYFLOAT 5 " + x, "GETSET 5 " + x, "STRLEN 5", "SETEX 5 " + x + " " + y, "DEL 5", "LPUSH 5 " + x, "TTL 5"}
		id := rapid.SampledFrom([]string{"1-1", "1-2", "2-1", "3-*", "5"}).Draw(t, "ID")
		streams := []string{"XADD 6 " + id + " a " + x, "XADD 6 " + id + " a " + y, "XADD 6 NOMKSTREAM " + id + " b " + y,
			"XADD 6 MAXLEN 2 " + id + " a " + x, "XDEL 6 " + id, "XDEL 6 " + x, "XACK 6 g " + id, "XLEN 6", "XRANGE 6 - +", "XREVRANGE 6 + - COUNT 1",
			"XGROUP CREATE 6 g 0", "XREADGROUP GROUP g c COUNT 2 STREAMS 6 >", "DEL 6"}
		others := []string{"SET 1 x", "GET 2", "LPUSH 3 " + x, "SADD 1 " + x, "HSET 4 a b", "EXPIRE 1 100", "EXPIRE 2 100", "EXPIRE 3 100", "EXPIRE 4 100", "EXPIRE 2 -1", "TTL 1", "CLIENT REPLY SKIP",
			"PING", "MULTI", "EXEC"}
		kind := rapid.SampledFrom([][]string{lists, hashes, sets, sorted, texts, streams}).Draw(t, "kind")
		commands := rapid.SliceOfN(rapid.SampledFrom(kind), 1, 12).Draw(t, "commands")
		if rapid.IntRange(0, 9).Draw(t, "other") == 0 {
			commands = append(commands, rapid.SampledFrom(others).Draw(t, "command"))
		}
		return strings.Join(commands, "\n")
	})
	rapid.Check(t, func(rt *rapid.T) {
		commands := strings.Split(strings.Join(rapid.SliceOfN(word, 1, 6).Draw(rt, "pipeline"), "\n"), "\n")
		commands = append(commands, "CLIENT REPLY ON", "DISCARD", "LRANGE 1 0 -1", "HGETALL 2", "SORT 3 ALPHA", "ZRANGE 4 0 -1 WITHSCORES", "XRANGE 6 - +",
			"TYPE 1", "TTL 1", "TTL 2", "TTL 3", "TTL 4", "FLUSHALL", "PING end")
		var want []string
		skips := false
		for _, c := range commands {
			single.send(c)
			if silent := skips || c == "CLIENT REPLY SKIP"; !silent {
				want = append(want, single.read())
			}
			skips = c == "CLIENT REPLY SKIP"
		}
		together.send(commands...)
		for i := range want {
			if got := together.read(); got != want[i] {
				rt.Fatalf("reply %d in\n%s\nis %q, want %q", i, strings.Join(commands, "\n"), got, want[i])
			}
		}
	})
	calls := regexp.MustCompile(`cmdstat_(\w+:calls=\d+),.*(,rejected_calls=\d+,failed_calls=\d+)`)
	got, want := calls.FindAllString(together.do("INFO commandstats"), -1), calls.FindAllString(single.do("INFO commandstats"), -1)
	times := regexp.MustCompile(`usec[^,]*=[^,]*,`)
	for i := range want {
		if got, want := times.ReplaceAllString(got[i], ""), times.ReplaceAllString(want[i], ""); got != want {
			t.Errorf("the statistics are %s, want %s", got, want)
		}
	}
}
