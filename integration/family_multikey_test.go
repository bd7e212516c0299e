package integration

import (
	"slices"
	"strconv"
)

// multiKeyKinds are the groups of commands whose keys multiKeyChoices uses.
var multiKeyKinds = []string{"string", "hash", "set", "sorted-set", "list", "stream", "geo"}

// keyOf returns one of four keys of a kind, or rarely one of another kind.
func (g *gen) keyOf(kind string) string {
	if g.oneIn(40) {
		kind = pick(g, multiKeyKinds...)
	}
	return kind + ":" + strconv.Itoa(g.IntN(4))
}

// fillKind adds up to n items to a key. With more than a few hundred its value has several pages.
func fillKind(g *gen, kind, key string, n int) unit {
	if kind == "string" {
		return one("SET", key, g.text(1+g.IntN(100*n)))
	}
	return addItems(g, kind, key, n)
}

// multiKeySetup makes a small and a large value of each kind, and what SORT looks up.
func multiKeySetup() (units []unit) {
	g := newGen(2, 2)
	for _, kind := range multiKeyKinds {
		units = append(units, fillKind(g, kind, kind+":0", 5), fillKind(g, kind, kind+":1", 1500))
	}
	for i := range 8 {
		n := strconv.Itoa(i)
		units = append(units, unit{cmd("RPUSH", "numbers", n), cmd("SET", "weight:"+n, strconv.Itoa(i*5%8)), cmd("HSET", "object:"+n, "f", "v"+n)})
	}
	return units
}

// multiKeyChoices use several keys at once: by themselves, in transactions, and in scripts that declare them or do not.
func multiKeyChoices() []choice {
	return []choice{
		{12, func(g *gen) unit {
			kind := pick(g, multiKeyKinds...)
			return fillKind(g, kind, g.keyOf(kind), pick(g, 3, 20, 400, 1500))
		}},
		{25, func(g *gen) unit { return one(g.multiKeyCommand()...) }},
		{10, func(g *gen) unit {
			kind := pick(g, multiKeyKinds...)
			if kind == "sorted-set" || kind == "geo" {
				return one(readingWith("zset", g.keyOf(kind))...)
			}
			return one(readingWith(kind, g.keyOf(kind))...)
		}},
		{6, multiKeyTransaction},
		{10, multiKeyScript},
		{4, keyspaceScript},
		{3, visitDatabase},
		{1, func(*gen) unit { return unit{cmd("SWAPDB", "0", "1"), cmd("DBSIZE"), cmd("SWAPDB", "1", "0")} }},
		{2, func(g *gen) unit { return unit{cmd("KEYS", pick(g, "*", "s*", "*:1")), cmd("DBSIZE")} }},
		{1, func(g *gen) unit { return scanAll(g.scanOptions()) }},
	}
}

// multiKeyCommand returns a command whose reply does not depend on the order in a hash or a set.
func (g *gen) multiKeyCommand() []string {
	kind := pick(g, multiKeyKinds...)
	same := func() string { return g.keyOf(kind) }
	of := func(kind string) func() string { return func() string { return g.keyOf(kind) } }
	text, list, set := of("string"), of("list"), of("set")
	zset, geo, stream := of("sorted-set"), of("geo"), of("stream")
	side := func() string { return pick(g, "LEFT", "RIGHT") }
	hll := func() string { return "hll:" + strconv.Itoa(g.IntN(3)) }
	return pick(g, [][]string{
		{pick(g, "RENAME", "RENAMENX"), same(), same()},
		{"COPY", same(), same(), "REPLACE"},
		{"COPY", same(), same(), "REPLACE"},
		{"COPY", same(), same(), "DB", pick(g, "1", "2"), "REPLACE"},
		{"MOVE", same(), pick(g, "1", "2")},
		{pick(g, "DEL", "UNLINK", "EXISTS", "EXISTS", "TOUCH"), same(), text(), list()},
		{"EXPIREAT", same(), "4102444800"},
		{"MGET", text(), text(), text(), "weight:1"},
		{pick(g, "MSET", "MSETNX"), text(), g.value(), text(), g.value()},
		{"BITOP", pick(g, "AND", "OR", "XOR"), text(), text(), text()},
		{"LCS", "weight:1", text(), "LEN"},
		{"LMOVE", list(), list(), side(), side()},
		{"RPOPLPUSH", list(), list()},
		{"LMPOP", "3", list(), list(), list(), side(), "COUNT", pick(g, "1", "200")},
		{"SMOVE", set(), set(), g.item()},
		{pick(g, "SINTERSTORE", "SUNIONSTORE", "SUNIONSTORE", "SDIFFSTORE"), set(), set(), set()},
		{"SINTERCARD", "2", set(), set()},
		{pick(g, "ZINTERSTORE", "ZUNIONSTORE", "ZUNIONSTORE", "ZDIFFSTORE"), zset(), "2", zset(), pick(g, zset(), set())},
		{pick(g, "ZINTER", "ZUNION", "ZDIFF"), "2", zset(), zset()},
		{"ZRANGESTORE", zset(), zset(), "0", pick(g, "3", "-2")},
		{"ZMPOP", "2", zset(), zset(), pick(g, "MIN", "MAX"), "COUNT", pick(g, "1", "200")},
		{"GEOSEARCHSTORE", geo(), geo(), "FROMLONLAT", "0", "0", "BYRADIUS", "1500", "km"},
		{"XREAD", "COUNT", "3", "STREAMS", stream(), stream(), "0", "0"},
		{"PFADD", hll(), g.item(), g.item()},
		{pick(g, "PFMERGE", "PFCOUNT"), hll(), hll()},
		{"SORT", "numbers", "BY", "weight:*", "GET", "object:*->f", "GET", "#"},
		{"SORT", "numbers", "BY", "weight:*", "GET", "weight:*", "STORE", list()},
		{"SORT", pick(g, list(), set()), "ALPHA", "STORE", list()},
	}...)
}

// multiKeyTransaction may watch some keys, of which the other connection may change one.
func multiKeyTransaction(g *gen) (u unit) {
	if g.oneIn(2) {
		u = unit{cmd("WATCH", g.keyOf("list"), g.keyOf("string"), g.keyOf("hash"))}
		u = append(u, pick(g, step{on: 1, args: []string{"RPUSH", g.keyOf("list"), "x"}},
			step{on: 1, args: []string{"SET", g.keyOf("string"), "x"}}, step{on: 1, args: []string{"DEL", g.keyOf("hash")}}))
	}
	u = append(u, cmd("MULTI"))
	for range 1 + g.IntN(6) {
		u = append(u, cmd(g.multiKeyCommand()...))
	}
	return append(u, cmd("EXEC"))
}

// multiKeyScript calls some commands. It declares none of their keys, or some keys that they may use.
func multiKeyScript(g *gen) unit {
	const script = `local replies, at = {}, 1
while at <= #ARGV do
	table.insert(replies, redis.pcall(unpack(ARGV, at + 1, at + ARGV[at])))
	at = at + ARGV[at] + 1
end
return replies`
	var keys, args []string
	for range 1 + g.IntN(4) {
		command := g.multiKeyCommand()
		keys = append(keys, command[1:min(3, len(command))]...)
		args = append(append(args, strconv.Itoa(len(command))), command...)
	}
	keys = keys[:pick(g, 0, 1, len(keys))]
	return one(slices.Concat([]string{"EVAL", script, strconv.Itoa(len(keys))}, keys, args)...)
}

// keyspaceScript finds keys by itself: in other keys, with KEYS, or with SCAN.
func keyspaceScript(g *gen) unit {
	return one("EVAL", pick(g,
		`local sum = 0
for _, n in ipairs(redis.call('LRANGE', 'numbers', 0, -1)) do sum = sum + redis.call('INCRBY', 'weight:' .. n, 8) end
return sum`,
		`local keys = redis.call('KEYS', ARGV[1])
table.sort(keys)
return {keys, redis.call('DBSIZE')}`,
		`local n = 0
for _, key in ipairs(redis.call('KEYS', ARGV[2] .. '*')) do n = n + redis.call('DEL', key) end
return n`,
		`local seen, n, cursor = {}, 0, '0'
repeat
	local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1], 'COUNT', 20)
	for _, key in ipairs(page[2]) do
		if not seen[key] then seen[key], n = true, n + 1 end
	end
	cursor = page[1]
until cursor == '0'
return n`,
		`return string.match(redis.call('INFO', 'keyspace'), 'db0:keys=(%d+)')`,
	), "0", pick(g, "*", "s*", "*:1"), g.keyOf("string"))
}

// visitDatabase works in another database, and brings a key back from there.
func visitDatabase(g *gen) unit {
	kind := pick(g, multiKeyKinds...)
	return unit{
		cmd("SELECT", pick(g, "1", "2")), cmd("KEYS", "*"), cmd(g.multiKeyCommand()...),
		pick(g, cmd("MOVE", g.keyOf(kind), "0"), cmd("COPY", g.keyOf(kind), g.keyOf(kind), "DB", "0", "REPLACE")),
		cmd("SELECT", "0"),
	}
}
