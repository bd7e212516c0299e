package integration

import "strconv"

func objectChoices() []choice {
	return []choice{
		{6, encodingAfterSet},
		{3, func(g *gen) unit { return one("SET", g.key(), g.value(), "EX", g.seconds()) }},
		{1, func(g *gen) unit { return one("APPEND", g.key(), g.value()) }},
		// In Redis, the encoding of a value depends on the commands that have changed it, which rldb does not know.
		{2, func(g *gen) unit {
			return unit{{args: []string{"OBJECT", "ENCODING", g.key()}, how: errorsExact(sameKind)}}
		}},
		{4, encodingOfCollection},
		{2, func(g *gen) unit { return one("OBJECT", "REFCOUNT", g.key()) }},
		{2, func(g *gen) unit { return one("OBJECT", "IDLETIME", g.key()) }},
		{2, func(g *gen) unit { return one("OBJECT", "FREQ", g.key()) }},
		{1, func(g *gen) unit { return one("OBJECT", pick(g, "HELP", "help")) }},
		{2, func(g *gen) unit {
			return one(append([]string{"OBJECT", pick(g, "FOO", "", "ENCODING", "encoding", "HELP", "FREQ")},
				g.keysN(g.IntN(3))...)...)
		}},
		{3, func(g *gen) unit { return one("MEMORY", "USAGE", g.key()) }},
		{2, func(g *gen) unit {
			return one("MEMORY", "USAGE", g.key(), pick(g, "SAMPLES", "samples", "FOO"),
				pick(g, "0", "5", "-1", "x", strconv.Itoa(g.IntN(10))))
		}},
		{1, func(g *gen) unit { return one("MEMORY", pick(g, "DOCTOR", "STATS", "HELP", "FOO", "PURGE")) }},
		{1, func(g *gen) unit { return one("DEL", g.key()) }},
	}
}

// policyChoices set a policy of eviction, and look at how a new key was used. With these settings, each access counts.
func policyChoices() []choice {
	return []choice{{1, func(g *gen) unit {
		policy := pick(g, "allkeys-lru", "allkeys-lfu", "Volatile-LFU", "volatile-ttl", "allkeys-random", "volatile-random",
			"volatile-lru", "noeviction", "lru")
		u := unit{cmd("CONFIG", "SET", "maxmemory-policy", policy, "lfu-log-factor", "0", "lfu-decay-time", "0"),
			cmd("CONFIG", "GET", "maxmemory-policy"), cmd("DEL", "k"), cmd("SET", "k", "v")}
		for range g.IntN(5) {
			u = append(u, pick(g, cmd("GET", "k"), cmd("TOUCH", "k"), cmd("EXISTS", "k"), cmd("TTL", "k"), cmd("TYPE", "k"),
				cmd("APPEND", "k", "v"), cmd("STRLEN", "k"), cmd("OBJECT", "REFCOUNT", "k")))
		}
		return append(u, cmd("OBJECT", "FREQ", "k"), cmd("OBJECT", "IDLETIME", "k"))
	}}}
}

// encodingOfCollection reads the encoding of a new collection after each change, sometimes around the largest size of a
// small one.
func encodingOfCollection(g *gen) unit {
	g.serial++
	key := "collection" + strconv.Itoa(g.serial)
	add, remove, size := "HSET", "HDEL", pick(g, 1, 1, 1, 511)
	integers := false
	switch g.IntN(3) {
	case 1:
		add, remove, integers = "SADD", "SREM", g.oneIn(2)
	case 2:
		add, remove, size = "ZADD", "ZREM", pick(g, 1, 1, 1, 127)
	}
	items := func(first, n int) (out []string) {
		for i := first; i < first+n; i++ {
			element := strconv.Itoa(i)
			if !integers && n == 1 {
				element = g.element()
			}
			switch add {
			case "HSET":
				out = append(out, element, "v")
			case "ZADD":
				out = append(out, strconv.Itoa(i), element)
			default:
				out = append(out, element)
			}
		}
		return out
	}
	var u unit
	for i := range 4 {
		u = append(u, cmd(append([]string{add, key}, items(1000*i, size)...)...), cmd("OBJECT", "ENCODING", key))
		size = 1
	}
	return append(u, cmd(remove, key, "0"), cmd("OBJECT", "ENCODING", key), cmd("DEL", key))
}

// encodingAfterSet reads the encoding of a value that one command has stored.
func encodingAfterSet(g *gen) unit {
	key := g.key()
	set := pick(g,
		cmd("SET", key, g.value()),
		cmd("SET", key, g.value(), "EX", g.seconds()),
		cmd("MSET", key, g.value()),
		cmd("SETEX", key, g.seconds(), g.value()),
		cmd("GETSET", key, g.value()),
		cmd("SET", key, g.integer()),
	)
	return unit{set, cmd("OBJECT", "ENCODING", key), cmd("OBJECT", pick(g, "encoding", "Encoding"), key),
		cmd("STRLEN", key)}
}
