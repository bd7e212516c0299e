package command

import (
	"testing"

	"github.com/rldb/rldb/command/internal/datatype"
)

// playScores is playInOneSlot in RESP2, where scores are strings.
func playScores(t *testing.T, table []genericStep) {
	t.Helper()
	inOneSlot(t)
	playIn(t, 2, table)
}

func TestZAdd(t *testing.T) {
	playScores(t, []genericStep{
		{"ZADD z 1 a 2 b 1 a", ":2"},
		{"ZADD z CH 1 a 3 b 4 c", ":2"},
		{"ZADD z NX 9 a 9 d", ":1"},
		{"ZADD z XX CH 8 d 8 e", ":1"},
		{"ZADD z GT CH 7 d 10 a 5 e", ":2"},
		{"ZADD z LT CH 9 d 9 a", ":1"},
		{"ZADD z INCR 1.5 a", `"10.5"`},
		{"ZADD z NX INCR 1 a", "nil"},
		{"ZADD z XX INCR 1 x", "nil"},
		{"ZADD z GT INCR -1 a", "nil"},
		{"ZADD z GT INCR 0 new", `"0"`},
		{"ZINCRBY z 2 a", `"12.5"`},
		{"ZINCRBY z 2 other", `"2"`},
		{"ZRANGE z 0 -1 WITHSCORES", `["new" "0" "other" "2" "b" "3" "c" "4" "e" "5" "d" "8" "a" "12.5"]`},
		{"ZREM z new other b missing", ":3"},
		{"ZCARD z", ":4"},
		{"ZREM z a c d e", ":4"},
		{"EXISTS z", ":0"},
		{"ZADD z XX 1 a", ":0"},
		{"EXISTS z", ":0"},
	})
}

func TestZAddErrors(t *testing.T) {
	playScores(t, []genericStep{
		{"SET s x", "+OK"},
		{"ZADD z inf a", ":1"},
		{"ZADD s 1", "-ERR wrong number of arguments for 'zadd' command"},
		{"ZADD s 1 a 2", "-ERR syntax error"},
		{"ZADD s NX CH", "-ERR syntax error"},
		{"ZADD s NX XX 1 a", "-ERR XX and NX options at the same time are not compatible"},
		{"ZADD s NX GT 1 a", "-ERR GT, LT, and/or NX options at the same time are not compatible"},
		{"ZADD s GT LT x a", "-ERR GT, LT, and/or NX options at the same time are not compatible"},
		{"ZADD s INCR 1 a 2 b", "-ERR INCR option supports a single increment-element pair"},
		{"ZADD s 1 a x b", "-ERR value is not a valid float"},
		{"ZADD s 1 a", "-" + datatype.ErrWrongType},
		{"ZADD z 1 b x c", "-ERR value is not a valid float"},
		{"ZINCRBY z -inf a", "-ERR resulting score is not a number (NaN)"},
		{"ZRANGE z 0 -1", `["a"]`},
	})
}

func TestZScore(t *testing.T) {
	inOneSlot(t)
	playIn(t, 2, []genericStep{
		{"ZADD z 0.1 a 1e22 b 1e16 c -inf d 0x1.8p1 e -1e-5 f", ":6"},
		{"ZMSCORE z a b c d e f g", `["0.10000000000000001" "1e+22" "10000000000000000" "-inf" "3" "-1.0000000000000001e-05" nil]`},
		{"ZSCORE z missing", "nil"},
		{"ZADD z2 -0 a 1e17 b", ":2"},
		{"ZSCORE z2 a", `"0"`},
		{"ZSCAN z2 0", `["0" ["a" "0" "b" "100000000000000000"]]`},
		{"ZMSCORE none a", "[nil]"},
		{"ZRANK z d", ":0"},
		{"ZREVRANK z d", ":5"},
		{"ZRANK z d WITHSCORE", `[:0 "-inf"]`},
		{"ZREVRANK z x", "nil"},
		{"ZRANK z x WITHSCORE", "*-1"},
		{"ZRANK z d SCORE", "-ERR syntax error"},
		{"ZRANK z d WITHSCORE x", "-ERR wrong number of arguments for 'zrank' command"},
	})
	playIn(t, 3, []genericStep{
		{"ZADD z 0.1 a inf b", ":2"},
		{"ZMSCORE z a b c", "[,0.10000000000000001 ,inf nil]"},
		{"ZRANGE z 0 -1 WITHSCORES", `[["a" ,0.10000000000000001] ["b" ,inf]]`},
		{"ZRANK z x WITHSCORE", "nil"},
		{"ZPOPMAX z", `["b" ,inf]`},
		{"ZPOPMIN z 5", `[["a" ,0.10000000000000001]]`},
	})
}

func TestZRange(t *testing.T) {
	playScores(t, []genericStep{
		{"ZADD z 1 a 2 b 3 c 4 d 5 e", ":5"},
		{"ZRANGE z 1 -2", `["b" "c" "d"]`},
		{"ZRANGE z 1 2 REV", `["d" "c"]`},
		{"ZREVRANGE z -1 -1 WITHSCORES", `["a" "1"]`},
		{"ZRANGE z 3 1", "[]"},
		{"ZRANGE z (1 4 BYSCORE LIMIT 1 -1", `["c" "d"]`},
		{"ZRANGE z 4 (1 BYSCORE REV LIMIT 1 1 WITHSCORES", `["c" "3"]`},
		{"ZRANGEBYSCORE z -inf +inf LIMIT 0 2", `["a" "b"]`},
		{"ZREVRANGEBYSCORE z +inf -inf LIMIT 4 2", `["a"]`},
		{"ZRANGEBYSCORE z 0 9 LIMIT -1 2", "[]"},
		{"ZRANGEBYSCORE z 3 2", "[]"},
		{"ZCOUNT z 2 (4", ":2"},
		{"ZRANGESTORE z2 z 4 2 BYSCORE REV LIMIT 0 2", ":2"},
		{"ZRANGE z2 0 -1 WITHSCORES", `["c" "3" "d" "4"]`},
		{"ZRANGESTORE z2 z 9 9", ":0"},
		{"EXISTS z2", ":0"},
		{"ZREMRANGEBYSCORE z (1 2", ":1"},
		{"ZREMRANGEBYRANK z -1 -1", ":1"},
		{"ZRANGE z 0 -1", `["a" "c" "d"]`},
	})
}

func TestZRangeByLex(t *testing.T) {
	playScores(t, []genericStep{
		{`ZADD z 0 a 0 b 0 ab 0 c 0 ""`, ":5"},
		{"ZRANGEBYLEX z - +", `["" "a" "ab" "b" "c"]`},
		{"ZRANGEBYLEX z [a (b", `["a" "ab"]`},
		{"ZREVRANGEBYLEX z + (a LIMIT 1 2", `["b" "ab"]`},
		{"ZRANGE z + [b BYLEX REV", `["c" "b"]`},
		{"ZLEXCOUNT z [ [a", ":2"},
		{"ZLEXCOUNT z + -", ":0"},
		{"ZREMRANGEBYLEX z - (b", ":3"},
		{"ZCARD z", ":2"},
	})
}

func TestZRangeErrors(t *testing.T) {
	const notFloat, notName = "-ERR min or max is not a float", "-ERR min or max not valid string range item"
	playScores(t, []genericStep{
		{"SET s x", "+OK"},
		{"ZRANGE s 0 x", "-ERR value is not an integer or out of range"},
		{"ZRANGE s 0 1 LIMIT 0 1", "-ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"},
		{"ZRANGE s 0 1 BYLEX WITHSCORES", "-ERR syntax error, WITHSCORES not supported in combination with BYLEX"},
		{"ZRANGE s 0 1 BYLEX BYSCORE", "-ERR syntax error"},
		{"ZRANGE s 0 1 REV REV", "-ERR syntax error"},
		{"ZRANGE s 0 1 LIMIT 1", "-ERR syntax error"},
		{"ZREVRANGE s 0 1 REV", "-ERR syntax error"},
		{"ZRANGESTORE d s 0 1 WITHSCORES", "-ERR syntax error"},
		{"ZRANGEBYSCORE s nan 1", notFloat},
		{"ZCOUNT s 1 (x", notFloat},
		{"ZRANGEBYLEX s a +", notName},
		{`ZLEXCOUNT s - ""`, notName},
		{"ZRANGE s 0 1", "-" + datatype.ErrWrongType},
	})
}

func TestZPop(t *testing.T) {
	playScores(t, []genericStep{
		{"SET s x", "+OK"},
		{"ZADD z 1 a 2 b 3 c 4 d 5 e", ":5"},
		{"ZPOPMIN z", `["a" "1"]`},
		{"ZPOPMAX z 2", `["e" "5" "d" "4"]`},
		{"ZPOPMIN z 0", "[]"},
		{"ZPOPMIN none", "[]"},
		{"ZPOPMIN s -1", "-ERR value is out of range, must be positive"},
		{"ZPOPMIN s 1 2", "-ERR syntax error"},
		{"ZMPOP 2 none z MAX", `["z" [["c" "3"]]]`},
		{"ZMPOP 2 none z MIN COUNT 9", `["z" [["b" "2"]]]`},
		{"ZMPOP 2 none z MIN", "*-1"},
		{"ZMPOP 0 z MIN", "-ERR numkeys should be greater than 0"},
		{"ZMPOP 1 z MIN COUNT 0", "-ERR count should be greater than 0"},
		{"ZMPOP 3 z s MIN", "-ERR syntax error"},
		{"ZMPOP 1 z MIDDLE", "-ERR syntax error"},
		{"ZMPOP 2 z s MIN", "-" + datatype.ErrWrongType},
	})
}

func TestZCombine(t *testing.T) {
	playScores(t, []genericStep{
		{"ZADD x 1 a 2 b 3 c", ":3"},
		{"ZADD y 10 b 20 c 30 d", ":3"},
		{"SADD s c d", ":2"},
		{"ZUNION 2 x y WITHSCORES", `["a" "1" "b" "12" "c" "23" "d" "30"]`},
		{"ZUNION 2 x y WEIGHTS 2 -1 AGGREGATE MIN WITHSCORES", `["d" "-30" "c" "-20" "b" "-10" "a" "2"]`},
		{"ZINTER 3 x y s WITHSCORES", `["c" "24"]`},
		{"ZINTER 2 x y AGGREGATE MAX WITHSCORES", `["b" "10" "c" "20"]`},
		{"ZINTERCARD 2 x y", ":2"},
		{"ZINTERCARD 2 x y LIMIT 1", ":1"},
		{"ZDIFF 3 x s none WITHSCORES", `["a" "1" "b" "2"]`},
		{"ZDIFFSTORE d 2 y x", ":1"},
		{"ZUNIONSTORE d 2 d s", ":2"},
		{"ZRANGE d 0 -1 WITHSCORES", `["c" "1" "d" "31"]`},
		{"ZINTERSTORE d 2 x none", ":0"},
		{"EXISTS d", ":0"},
		{"ZADD i inf a", ":1"},
		{"ZUNION 2 i i WEIGHTS 1 -1 WITHSCORES", `["a" "0"]`},
	})
}

func TestZCombineErrors(t *testing.T) {
	playScores(t, []genericStep{
		{"ZADD x 1 a", ":1"},
		{"SET s x", "+OK"},
		{"ZUNION 0 x", "-ERR at least 1 input key is needed for 'zunion' command"},
		{"ZUNIONSTORE d x x", "-ERR value is not an integer or out of range"},
		{"ZUNION 3 x s", "-ERR syntax error"},
		{"ZUNION 1 s FOO", "-" + datatype.ErrWrongType},
		{"ZUNION 1 x WEIGHTS", "-ERR syntax error"},
		{"ZUNION 1 x WEIGHTS x", "-ERR weight value is not a float"},
		{"ZUNION 1 x AGGREGATE AVG", "-ERR syntax error"},
		{"ZUNIONSTORE d 1 x WITHSCORES", "-ERR syntax error"},
		{"ZDIFF 1 x WEIGHTS 1", "-ERR syntax error"},
		{"ZINTERCARD 1 x LIMIT -1", "-ERR LIMIT can't be negative"},
	})
}

func TestWaitingForMembers(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		lowest, highest, several := n.blocked("BZPOPMIN none z 0"), n.blocked("BZPOPMAX z 0"), n.blocked("BZMPOP 0 2 none z MAX COUNT 9")
		n.do(genericStep{"ZADD z 1 a 2 b 3 c 4 d", ":4"}, genericStep{"EXISTS z", ":0"})
		n.gets(lowest, `["z" "a" "1"]`)
		n.gets(highest, `["z" "d" "4"]`)
		n.gets(several, `["z" [["c" "3"] ["b" "2"]]]`)
		for _, adds := range []string{"ZINCRBY z 5 a", "ZUNIONSTORE z 1 s", "ZRANGESTORE z s 0 0"} {
			n.do(genericStep{"ZADD s 5 a", ":1"})
			c := n.blocked("BZPOPMIN z 0")
			n.c.do(genericStep{cmd: adds}.words(t)...)
			n.gets(c, `["z" "a" "5"]`)
			n.do(genericStep{"DEL s", ":1"})
		}
	})
	playScores(t, []genericStep{
		{"SET s x", "+OK"},
		{"BZPOPMIN s x", "-ERR timeout is not a float or out of range"},
		{"BZPOPMIN none s 0", "-" + datatype.ErrWrongType},
		{"BZMPOP -1 0 s MIN", "-ERR timeout is negative"},
		{"BZMPOP 0 0 s MIN", "-ERR numkeys should be greater than 0"},
		{"BZPOPMIN none 0.001", "*-1"},
		{"BZMPOP 0.001 1 none MIN", "*-1"},
	})
}
