package integration

// configDefaults resets the settings that the family changes.
func configDefaults() []unit {
	return []unit{
		one("CONFIG", "SET", "maxmemory", "0"), one("CONFIG", "SET", "timeout", "0"),
		one("CONFIG", "SET", "tcp-keepalive", "300"), one("CONFIG", "SET", "slowlog-log-slower-than", "10000"),
		one("CONFIG", "SET", "slowlog-max-len", "128"), one("CONFIG", "SET", "proto-max-bulk-len", "536870912"),
		one("CONFIG", "SET", "latency-monitor-threshold", "0"), one("CONFIG", "SET", "notify-keyspace-events", ""),
		one("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory-samples", "5", "lfu-log-factor", "10", "lfu-decay-time", "1",
			"acllog-max-len", "128", "acl-pubsub-default", "resetchannels", "tracking-table-max-keys", "1000000"),
	}
}

func configChoices() []choice {
	return []choice{
		{6, func(g *gen) unit { return one("CONFIG", "GET", g.configName()) }},
		{2, func(g *gen) unit { return one("CONFIG", "GET", g.configName(), g.configName(), g.configName()) }},
		{8, func(g *gen) unit { return g.configSet() }},
		{1, func(g *gen) unit {
			return unit{cmd("CONFIG", "SET", "timeout", "77", "slowlog-max-len", pick(g, "x", "5")),
				cmd("CONFIG", "GET", "timeout")}
		}},
		{1, func(*gen) unit { return one("CONFIG", "SET", "timeout", "1", "timeout", "2") }},
		{1, func(*gen) unit { return one("CONFIG", "SET", "timeout", "1", "nosuch", "2") }},
		{1, func(g *gen) unit { return one("CONFIG", "SET", pick(g, "nosuch", "", "time*", "nosuch\x00"), "1") }},
		{1, func(g *gen) unit { return one("CONFIG", "SET", "timeout", "5", pick(g, "timeout", "nosuch")) }},
		{1, func(g *gen) unit {
			return one("CONFIG", "SET", pick(g, "databases", "cluster-enabled", "unixsocket"), "yes")
		}},
		{4, func(g *gen) unit {
			letters := pick(g, "", "A", "AKE", "KEA", "Kg$", "xEz", "gg", "mKEn", "AKEnm", "nA", "g$lshzxetdE", "dtexzhsl$g",
				"Q", "a", " ", "K E")
			return unit{cmd("CONFIG", "SET", "notify-keyspace-events", letters), cmd("CONFIG", "GET", "notify-*")}
		}},
		{4, func(g *gen) unit {
			name := pick(g, "maxmemory-samples", "lfu-log-factor", "lfu-decay-time", "acllog-max-len", "tracking-table-max-keys")
			return unit{cmd("CONFIG", "SET", name, pick(g, "1", "20", "x", "1.5", "")), cmd("CONFIG", "GET", name)}
		}},
		{1, func(g *gen) unit {
			return unit{cmd("CONFIG", "SET", "acl-pubsub-default", pick(g, "allchannels", "ResetChannels", "x")), cmd("CONFIG", "GET", "acl*")}
		}},
		{1, func(*gen) unit { return one("CONFIG", "RESETSTAT") }},
		{1, func(*gen) unit { return one("CONFIG", "REWRITE") }},
		{1, func(g *gen) unit { return one("CONFIG", pick(g, "HELP", "FOO", "GET", "SET", "")) }},
	}
}

func (g *gen) configName() string {
	name := pick(g, "save", "appendonly", "databases", "maxmemory", "maxmemory-policy", "timeout", "tcp-keepalive",
		"proto-max-bulk-len", "slowlog-log-slower-than", "slowlog-max-len", "cluster-enabled", "notify-keyspace-events",
		"requirepass", "TIMEOUT", "Slowlog-Max-Len", "slowlog-*", "SLOWLOG-*", "tcp-keepaliv?", "proto-max-bulk-le[n]",
		"nosuch", "", "nosuch*", "latency-monitor-threshold", "time[o]ut", "database?")
	if g.cluster && (name == "cluster-enabled" || name == "appendonly") { // these say how the servers were started
		return g.configName()
	}
	return name
}

func (g *gen) configSet() unit {
	name := pick(g, "maxmemory", "timeout", "tcp-keepalive", "slowlog-log-slower-than", "slowlog-max-len",
		"proto-max-bulk-len",
		"latency-monitor-threshold", "Timeout")
	value := pick(g, "0", "1", "100", "1000000", "-1", "-2", "abc", "", "1.5", "1mb", "100mb", "1k", "1kb", "2g",
		"1gb", "3B", "4x",
		"2147483647", "2147483648", "4294967296", "+1", " 1", "1 mb", "-1mb", "1048576")
	if value == "" && (name == "maxmemory" || name == "proto-max-bulk-len") {
		value = "zz" // an empty size is 0 for Redis, and an error for rldb
	}
	return unit{cmd("CONFIG", "SET", name, value), cmd("CONFIG", "GET", name)}
}
