package integration

import "strings"

// difference is a command whose replies are not compared byte for byte. Errors are, in spite of an entry. This file
// has the only list of differences: keep it short.
type difference struct {
	what string // the command, or the command and its subcommand, in upper case
	why  string
	how  compare
}

// cannotBeEqual are replies that differ even between two redis-servers.
func cannotBeEqual() []difference {
	const expiry = "time passes between the two servers; families without relative expiries compare exactly"
	return []difference{
		{what: "TTL", why: "time passes between the two servers", how: within(5)},
		{what: "PTTL", why: "time passes between the two servers", how: within(5000)},
		{what: "EXPIRETIME", why: expiry, how: within(5)},
		{what: "PEXPIRETIME", why: expiry, how: within(5000)},
		{what: "WAITAOF", why: "the time of a sync differs; WAITAOF 1 0 0 waits for it and is exact", how: sameLength},
		{what: "TIME", why: "time passes between the two servers", how: sameKind},
		{what: "KEYS", why: "the order does not matter", how: sameSet},
		{what: "PUBSUB CHANNELS", why: "the order does not matter", how: sameSet},
		{what: "PUBSUB SHARDCHANNELS", why: "the order does not matter", how: sameSet},
		{what: "FUNCTION STATS", why: "Redis lists its engine LUA, without libraries; rldb has no engine",
			how: sameKind},
		{what: "SCAN", why: "order and cursors do not matter; scanAll compares whole iterations", how: sameKind},
		{what: "HGETALL", why: "large hashes have no order; smallHash compares the order of small ones", how: samePairs},
		{what: "HKEYS", why: "as HGETALL", how: sameSet},
		{what: "HVALS", why: "as HGETALL", how: sameSet},
		{what: "HRANDFIELD", why: "random", how: sameLength},
		{what: "HSCAN", why: "as SCAN; scanItems compares whole iterations", how: sameKind},
		{what: "SMEMBERS", why: "sets have no order; smallIntegers compares those that have one", how: sameSet},
		{what: "SINTER", why: "as SMEMBERS", how: sameSet},
		{what: "SUNION", why: "as SMEMBERS", how: sameSet},
		{what: "SDIFF", why: "as SMEMBERS", how: sameSet},
		{what: "SRANDMEMBER", why: "random", how: sameLength},
		{what: "SPOP", why: "random; popMembers uses keys of its own", how: sameLength},
		{what: "SSCAN", why: "as SCAN; scanItems compares whole iterations", how: sameKind},
		{what: "ZRANDMEMBER", why: "random", how: sameLength},
		{what: "ZSCAN", why: "as SCAN; scanItems compares whole iterations", how: sameKind},
		{what: "XPENDING", why: "time passes between the two servers", how: sameButTimes},
		{what: "XINFO STREAM", why: "as XPENDING; and the nodes of Redis's radix tree are its own", how: sameButTimes},
		{what: "XINFO CONSUMERS", why: "as XPENDING", how: sameButTimes},
		{what: "RANDOMKEY", why: "random; checkRandomKey checks that the key exists", how: sameKind},
		{what: "DUMP", why: "rldb writes other encodings of the same format; TestFilesOfRedis exchanges payloads", how: sameKind},
		{what: "HELLO", why: "ids, versions and modules differ", how: sameFields("server", "proto", "mode", "role")},
		{what: "CLIENT ID", why: "the ids differ", how: sameKind},
		{what: "CLIENT INFO", why: "ids, ports and buffers differ", how: sameKind},
		{what: "CLIENT LIST", why: "ids, ports and buffers differ", how: sameKind},
		{what: "ACL GENPASS", why: "random", how: sameKind},
		{what: "ACL LOG", why: "times and ports differ", how: sameBut("age-seconds", "client-info")},
		{what: "CONFIG GET", why: "the order does not matter", how: samePairs},
		{what: "INFO", why: "facts about the process; checkInfo checks the fields", how: sameKind},
		{what: "ROLE", why: "the replication offsets differ", how: sameKind},
		{what: "LASTSAVE", why: "a time", how: sameKind},
		{what: "LOLWUT", why: "it shows the version", how: sameKind},
		{what: "OBJECT IDLETIME", why: "time passes between the two servers", how: sameKind},
		{what: "MEMORY USAGE", why: "engines need different memory for a key", how: sameKind},
		{what: "MEMORY STATS", why: "facts about the process", how: sameKind},
		{what: "MEMORY DOCTOR", why: "advice about the process", how: sameKind},
		{what: "MEMORY MALLOC-STATS", why: "the allocators differ", how: sameKind},
		{what: "SLOWLOG GET", why: "durations", how: sameKind},
		{what: "SLOWLOG LEN", why: "durations", how: sameKind},
		{what: "LATENCY LATEST", why: "durations", how: sameKind},
		{what: "LATENCY HISTORY", why: "durations", how: sameKind},
		{what: "LATENCY HISTOGRAM", why: "durations", how: sameKind},
		{what: "LATENCY RESET", why: "counts events that depend on durations", how: sameKind},
		{what: "LATENCY DOCTOR", why: "advice about the process", how: sameKind},
		{what: "COMMAND", why: "rldb has fewer commands; testCommandTable compares the rows", how: sameKind},
		{what: "COMMAND COUNT", why: "rldb has fewer commands", how: sameKind},
		{what: "COMMAND LIST", why: "rldb has fewer commands", how: sameKind},
		{what: "COMMAND INFO", why: "testCommandTable compares the rows", how: sameKind},
		{what: "COMMAND DOCS", why: "rldb has its own texts", how: sameKind},
	}
}

// intended are replies that differ on purpose. The test does not send SET with options of Redis 8 (IFEQ, …), which
// 7.0 does not know, SET with an expiry in the past where keys are counted (see futureMillis), and CONFIG SET of
// numbers around 2^63, for which the limits differ.
func intended() []difference {
	return []difference{
		{what: "OBJECT REFCOUNT", why: "rldb does not share objects; Redis shares small integers", how: sameKind},
		{what: "ACL GETUSER", why: "rules on commands keep their order, as in Redis 7.2; ACL DRYRUN compares their effect",
			how: sameBut("commands", "selectors")},
		{what: "ACL LIST", why: "as ACL GETUSER", how: sameLength},
		{what: "ACL HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "OBJECT HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "CLIENT HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "COMMAND HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "CONFIG HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "MEMORY HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "SLOWLOG HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "LATENCY HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "PUBSUB HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "FUNCTION HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "XGROUP HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "XINFO HELP", why: "rldb has its own texts", how: sameHelp},
		{what: "DEBUG HELP", why: "rldb has its own texts", how: sameHelp},
	}
}

// stricterProtocol are the cases of protocol_diff_test.go that redis-server accepts, and why rldb returns a protocol
// error.
func stricterProtocol() map[string]string {
	const ends = "rldb checks that lines and bulks end in CR LF"
	return map[string]string{
		"multibulk length: int64 min":   "a count has at most 18 digits",
		"multibulk length: 1M and one":  "a command has at most 1,048,576 arguments, as before Redis 7.0",
		"wrong end of a bulk":           ends,
		"bulk end is any two bytes":     ends,
		"count ends in CR and any byte": ends,
	}
}

// longer are the commands that accept more words than in redis-server 7.0.
func longer() map[string]string {
	const why = "Redis 7.2 added WITHSCORE"
	return map[string]string{"zrank": why, "zrevrank": why}
}

// notSent are the commands that the differential test does not send, and why, or where they are tested.
func notSent() map[string]string {
	const (
		ends    = "it ends the server; TestShutdown of package command"
		cluster = "redis-server refuses it without cluster mode; rldb answers as a cluster of one node"
		sync    = "rldb refuses Redis replication"
	)
	return map[string]string{
		"shutdown": ends, "sync": "TestFilesOfRedis", "psync": sync, "replconf": "TestFilesOfRedis", "failover": sync,
		"replicaof": sync, "slaveof": sync, "restore-asking": cluster,
		"cluster": cluster, "readonly": cluster, "readwrite": cluster, "asking": cluster,
		"migrate":      "it connects to another server; rldb does not have it",
		"monitor":      "it has no end; TestMonitor",
		"acl":          "it would lock the test out; the family users",
		"module":       "rldb has no modules",
		"pfdebug":      "it is internal",
		"pfselftest":   "redis-server needs seconds for it",
		"bgrewriteaof": "the memory engine has nothing to rewrite",
		"script|debug": "scripts cannot be debugged", "script|help": "rldb has its own texts",
		"function|load": "TestFunctions of package command", "function|dump": "TestFilesOfRedis",
		"function|restore": "TestFilesOfRedis",
		"client|tracking":  "its messages are no replies; the families tracking and invalidations",
		"client|caching":   "as CLIENT TRACKING",
		"save":             "the memory engine has nothing to save",
		"bgsave":           "the memory engine has nothing to save",
		"lastsave":         "the memory engine has nothing to save",
	}
}

// forCluster adapts commands to the differences of a cluster. It leaves out ACL LOG and DEBUG DIGEST, which describe one
// node. WAIT counts copies, which redis-server does not have. PFCOUNT by itself only reads in a cluster, so a script
// follows it, which keeps the count in the value as Redis does.
func forCluster(u unit) (adapted unit) {
	for _, s := range u {
		switch words := strings.ToUpper(strings.Join(s.args[:min(2, len(s.args))], " ")); {
		case words == "ACL LOG", strings.HasPrefix(words, "DEBUG DIGEST"), strings.HasPrefix(words, "WAIT ") && len(u) > 1:
		case strings.HasPrefix(words, "WAIT "):
			s.how = errorsExact(sameKind)
			adapted = append(adapted, s)
		case strings.HasPrefix(words, "PFCOUNT ") && len(s.args) == 2 && (len(u) == 1 || u[0].args[0] != "MULTI"):
			adapted = append(adapted, s, step{on: s.on, args: []string{"EVAL", "return redis.pcall('pfcount', KEYS[1])", "1", s.args[1]}})
		default:
			adapted = append(adapted, s)
		}
	}
	return adapted
}

// comparisons has a comparison for each difference.
type comparisons map[string]compare

func newComparisons() comparisons {
	c := comparisons{}
	for _, d := range append(cannotBeEqual(), intended()...) {
		c[d.what] = errorsExact(d.how)
	}
	return c
}

// of returns the comparison for the replies to a command.
func (c comparisons) of(args []string) compare {
	if len(args) > 1 {
		if how := c[strings.ToUpper(args[0]+" "+args[1])]; how != nil {
			return how
		}
	}
	if len(args) > 0 {
		if how := c[strings.ToUpper(args[0])]; how != nil {
			return how
		}
	}
	return sameBytes
}
