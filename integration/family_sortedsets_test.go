package integration

import (
	"strconv"
	"strings"
)

func sortedSetChoices() []choice {
	return []choice{
		{12, func(g *gen) unit { return one(append([]string{"ZADD", g.key()}, g.zaddArguments()...)...) }},
		{3, func(g *gen) unit { return one("ZINCRBY", g.key(), g.score(), g.member()) }},
		{3, func(g *gen) unit { return one(append([]string{"ZREM", g.key()}, g.elements()...)...) }},
		{2, func(g *gen) unit { return one("ZCARD", g.key()) }},
		{2, func(g *gen) unit { return one("ZSCORE", g.key(), g.element()) }},
		{4, func(g *gen) unit { return one(pick(g, "ZRANK", "ZREVRANK"), g.key(), g.element()) }},
		{2, func(g *gen) unit { return one(append([]string{"ZMSCORE", g.key()}, g.elements()...)...) }},
		{4, func(g *gen) unit {
			return one(pick(g, "ZCOUNT", "ZREMRANGEBYSCORE"), g.key(), g.scoreBound(), g.scoreBound())
		}},
		{2, func(g *gen) unit { return one("ZREMRANGEBYRANK", g.key(), g.rank(), g.rank()) }},
		{10, zrange},
		{3, func(g *gen) unit {
			return one(append([]string{pick(g, "ZPOPMIN", "ZPOPMAX"), g.key()}, g.popCount()...)...)
		}},
		{3, zmpop},
		{8, zcombine},
		{2, func(g *gen) unit {
			return one(append([]string{"ZRANDMEMBER", g.key()}, g.randomOptions("WITHSCORES")...)...)
		}},
		{2, func(g *gen) unit { return scanItems("ZSCAN", g.key(), g.itemScanOptions()) }},
		{1, func(g *gen) unit {
			return one(append([]string{"ZSCAN", g.key(), pick(g, "0", g.badCursor())}, g.itemScanOptions()...)...)
		}},
		{2, func(g *gen) unit { return one("SADD", g.key(), g.member(), g.member()) }},
		{1, largeSortedSet},
		{2, waitForMembers},
		{2, otherType},
		{1, func(g *gen) unit { return one("DEL", g.key()) }},
	}
}

// member returns an element that is so short that Redis stores its sorted set as a list. In other sorted sets it keeps
// -0 apart from 0, and ZSCAN shows 1e17 with an exponent.
func (g *gen) member() string {
	e := g.element()
	return e[:min(len(e), 64)]
}

// score returns a number in one of many spellings, or something that only looks like one. Large sorted sets get no -0,
// which Redis keeps apart from 0 there.
func (g *gen) score() string {
	s := g.anyScore()
	if n, err := strconv.ParseFloat(s, 64); g.mixed && err == nil && n == 0 {
		return "0"
	}
	return s
}

// weight returns a factor for scores. In large sorted sets it leads to no -0 either.
func (g *gen) weight() string {
	s := g.score()
	if !g.mixed {
		return s
	}
	s = strings.TrimPrefix(s, "-")
	if s == "0" {
		return "1"
	}
	return s
}

func (g *gen) anyScore() string {
	if g.oneIn(3) {
		return pick(g, g.number(), g.float(), "inf", "-inf", "+inf", "Infinity", "1e22", "1e17", "1e16", "0x1.8p1", "0x.8",
			"0x", "0x1p", "4.9e-324", "1e-5", "0.0001", "9007199254740993", "-0", "1.7976931348623157e308", "1e309")
	}
	return strconv.Itoa(g.IntN(9) - 2)
}

func (g *gen) scoreBound() string {
	if g.oneIn(12) {
		return pick(g, "(", "((1", "( 1", " 1", "1 ", "\t2", "1\x00x", "(1e999", "-1e999", "(nan", "  ")
	}
	return pick(g, "", "", "(") + g.score()
}

func (g *gen) rank() string {
	return pick(g, "0", "1", "2", "3", "5", "-1", "-2", "-4", "100", "-100", g.number())
}

// zaddArguments returns options and 1 to 4 members with scores.
func (g *gen) zaddArguments() []string {
	var out []string
	for g.oneIn(3) {
		out = append(out, pick(g, "NX", "XX", "GT", "LT", "CH", "INCR", "ch", "incr"))
	}
	for range 1 + g.IntN(4) {
		out = append(out, g.score(), g.member())
	}
	if g.oneIn(30) {
		out = out[:len(out)-1]
	}
	return out
}

// popCount returns the optional count of ZPOPMIN.
func (g *gen) popCount() []string {
	return pick(g, nil, nil, []string{"0"}, []string{"1"}, []string{"2"}, []string{"100"}, []string{"-1"}, []string{"x"},
		[]string{"1", "2"})
}

// limits returns the option LIMIT, or nothing.
func (g *gen) limits() []string {
	return pick(g, nil, nil, []string{"LIMIT", "0", "2"}, []string{"LIMIT", "1", "-1"}, []string{"limit", "2", "1"},
		[]string{"LIMIT", "-1", "2"}, []string{"LIMIT", "0", "0"}, []string{"LIMIT", "1"}, []string{"LIMIT", "x", "1"},
		[]string{"LIMIT", "100", "1"}, []string{"LIMIT", "1", "9223372036854775807"})
}

func zrange(g *gen) unit {
	switch g.IntN(5) {
	case 0:
		return one(append([]string{pick(g, "ZRANGE", "ZREVRANGE"), g.key(), g.rank(), g.rank()}, g.zrangeOptions()...)...)
	case 1:
		args := []string{"ZRANGE", g.key(), g.scoreBound(), g.scoreBound(), "BYSCORE"}
		return one(append(append(args, g.limits()...), g.zrangeOptions()...)...)
	case 2:
		args := []string{"ZRANGESTORE", g.key(), g.key(), g.scoreBound(), g.scoreBound(), "BYSCORE"}
		return one(append(append(args, g.limits()...), g.zrangeOptions()...)...)
	case 3:
		return one(append([]string{"ZRANGESTORE", g.key(), g.key(), g.rank(), g.rank()}, g.zrangeOptions()...)...)
	}
	args := []string{pick(g, "ZRANGEBYSCORE", "ZREVRANGEBYSCORE"), g.key(), g.scoreBound(), g.scoreBound()}
	return one(append(append(args, pick(g, nil, []string{"WITHSCORES"})...), g.limits()...)...)
}

func (g *gen) zrangeOptions() []string {
	return pick(g, nil, []string{"WITHSCORES"}, []string{"REV"}, []string{"REV", "withscores"}, []string{"REV", "REV"},
		[]string{"BYSCORE"}, []string{"FOO"}, g.limits())
}

func zmpop(g *gen) unit {
	keys := g.keysN(1 + g.IntN(3))
	count := pick(g, strconv.Itoa(len(keys)), strconv.Itoa(len(keys)), strconv.Itoa(len(keys)), "0", "-1", "9", "x")
	options := pick(g, nil, nil, []string{"COUNT", "1"}, []string{"count", "3"}, []string{"COUNT", "0"}, []string{"COUNT"},
		[]string{"COUNT", "x"}, []string{"COUNT", "1", "COUNT", "1"}, []string{"FOO"})
	args := append(append([]string{"ZMPOP", count}, keys...), pick(g, "MIN", "MAX", "min", "max", "MIN", "MAX", "FOO"))
	return one(append(args, options...)...)
}

func zcombine(g *gen) unit {
	name := pick(g, "ZUNION", "ZINTER", "ZDIFF", "ZINTERCARD", "ZUNIONSTORE", "ZINTERSTORE", "ZDIFFSTORE")
	keys := g.keysN(1 + g.IntN(4))
	args := []string{name}
	if len(name) > 10 || name == "ZDIFFSTORE" {
		args = append(args, g.key())
	}
	args = append(args, pick(g, strconv.Itoa(len(keys)), strconv.Itoa(len(keys)), strconv.Itoa(len(keys)),
		strconv.Itoa(len(keys)), g.rank()))
	args = append(args, keys...)
	if g.oneIn(3) {
		args = append(args, "WEIGHTS")
		for range keys {
			args = append(args, g.weight())
		}
	}
	return one(append(args, pick(g, nil, nil, []string{"AGGREGATE", "MIN"}, []string{"aggregate", "max"},
		[]string{"AGGREGATE", "SUM"}, []string{"AGGREGATE", "AVG"}, []string{"AGGREGATE"}, []string{"WITHSCORES"},
		[]string{"WITHSCORES"}, []string{"LIMIT", "1"}, []string{"LIMIT", "0"}, []string{"LIMIT", "-1"}, []string{"FOO"})...)...)
}

// waitForMembers lets the first connection wait while the second one adds members.
func waitForMembers(g *gen) unit {
	command := append(append([]string{pick(g, "BZPOPMIN", "BZPOPMAX")}, g.keysN(1+g.IntN(3))...), "0")
	if g.oneIn(3) {
		command = []string{"BZMPOP", "0", "2", g.key(), g.key(), pick(g, "MIN", "MAX"), "COUNT", "2"}
	}
	return whileBlocked(command, unit{cmd(append([]string{"ZADD", g.key()}, g.zaddArguments()...)...),
		cmd("ZUNIONSTORE", g.key(), "2", g.key(), g.key()), cmd("ZINCRBY", g.key(), "1", g.member())}, "TIMEOUT")
}

// largeSortedSet uses a sorted set that Redis does not store as a list.
func largeSortedSet(g *gen) unit {
	const key = "large"
	args := []string{"ZADD", key}
	for range 150 {
		args = append(args, strconv.Itoa(g.IntN(40)), g.text(4))
	}
	return unit{cmd(args...), cmd("ZRANGEBYSCORE", key, g.scoreBound(), g.scoreBound()),
		cmd("ZRANGE", key, "-20", "-1", "REV", "WITHSCORES"), cmd("ZREMRANGEBYSCORE", key, "(7", "9"),
		cmd("ZINTERSTORE", g.key(), "2", key, g.key()), cmd("ZDIFF", "2", key, g.key(), "WITHSCORES"),
		cmd("ZPOPMAX", key, "30"), cmd("DEL", key)}
}

// lexChoices use sorted sets whose members all have the same score, because ranges of names are undefined for others.
func lexChoices() []choice {
	key := func(g *gen) string { return "lex" + strconv.Itoa(g.IntN(4)) }
	bound := (*gen).lexBound
	return []choice{
		{6, func(g *gen) unit {
			args := []string{"ZADD", key(g)}
			for _, member := range g.elements() {
				args = append(args, "0", member)
			}
			return one(args...)
		}},
		{1, func(g *gen) unit { return one("ZREM", key(g), g.element()) }},
		{2, func(g *gen) unit { return one("ZLEXCOUNT", key(g), bound(g), bound(g)) }},
		{1, func(g *gen) unit { return one("ZREMRANGEBYLEX", key(g), bound(g), bound(g)) }},
		{4, func(g *gen) unit {
			args := []string{pick(g, "ZRANGEBYLEX", "ZREVRANGEBYLEX"), key(g), bound(g), bound(g)}
			return one(append(append(args, g.limits()...), pick(g, nil, nil, nil, []string{"WITHSCORES"})...)...)
		}},
		{4, func(g *gen) unit {
			args := []string{"ZRANGE", key(g), bound(g), bound(g), "BYLEX"}
			return one(append(append(args, g.limits()...), g.zrangeOptions()...)...)
		}},
		{2, func(g *gen) unit {
			return one(append([]string{"ZRANGESTORE", key(g), key(g), bound(g), bound(g), "BYLEX"}, g.limits()...)...)
		}},
	}
}

// lexBound returns a bound of a range of names.
func (g *gen) lexBound() string {
	if g.oneIn(15) {
		return pick(g, "", "a", "+a", "-\x00", "+\x00a", "(", "[", "1", "\x00")
	}
	return pick(g, "-", "+", "["+g.element(), "("+g.element())
}
