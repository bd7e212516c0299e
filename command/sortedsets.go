package command

// sortedSetRows returns the rows of the commands on sorted sets.
func sortedSetRows() []row {
	rows := append(sortedSetMemberRows(), sortedSetRangeRows()...)
	return append(rows, sortedSetCombineRows()...)
}

// sortedSetMemberRows returns the rows of the commands that add, find and remove single members.
func sortedSetMemberRows() []row {
	const (
		step    = "O(log(N)) with N members."
		each    = "O(log(N)) for each member in a sorted set of N."
		popped  = "O(log(N)*M) with N members, of which M are removed."
		scanned = "O(1) for each step, O(N) with N members for all of them."
		waits   = write | blocking
	)
	return []row{
		{name: "zadd", arity: -4, member: -1, flags: write | denyoom | fast | joins, access: "RW update", run: cmdZAdd,
			since: "1.2.0", complexity: each,
			syntax:  "key [condition(NX|XX)] [comparison(GT|LT)] [CH] [INCR] data{score:double member}...",
			summary: "Adds members to a sorted set, or changes their scores."},
		{name: "zincrby", arity: 4, member: -1, flags: write | denyoom | fast | joins, access: "RW access update", run: cmdZIncrBy,
			since: "1.2.0", complexity: step, syntax: "key increment:integer member",
			summary: "Adds to the score of a member. A missing member counts as 0."},
		{name: "zrem", arity: -3, member: 2, flags: write | fast | joins, access: "RW delete", run: cmdZRem,
			since: "1.2.0", complexity: each, syntax: "key member...",
			summary: "Removes members from a sorted set, and returns how many there were."},
		{name: "zcard", arity: 2, flags: readonly | fast | joins, access: "RO", run: cmdZCard,
			since: "1.2.0", complexity: "O(1)", syntax: "key", summary: "Returns the number of members of a sorted set."},
		{name: "zscore", arity: 3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdZScore,
			since: "1.2.0", complexity: "O(1)", syntax: "key member", summary: "Returns the score of a member."},
		{name: "zmscore", arity: -3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdZMScore,
			since: "6.2.0", complexity: "O(N) with N members.", syntax: "key member...",
			summary: "Returns the scores of members."},
		{name: "zrank", arity: -3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdZRank,
			since: "2.0.0", complexity: step, syntax: "key member [WITHSCORE]",
			summary: "Returns the position of a member, counted from the lowest score."},
		{name: "zrevrank", arity: -3, member: 2, flags: readonly | fast | joins, access: "RO access", run: cmdZRevRank,
			since: "2.0.0", complexity: step, syntax: "key member [WITHSCORE]",
			summary: "Returns the position of a member, counted from the highest score."},
		{name: "zpopmin", arity: -2, flags: write | fast | joins, access: "RW access delete", run: cmdZPopMin,
			since: "5.0.0", complexity: popped, syntax: "key [count:integer]",
			summary: "Removes the members with the lowest scores, and returns them."},
		{name: "zpopmax", arity: -2, flags: write | fast | joins, access: "RW access delete", run: cmdZPopMax,
			since: "5.0.0", complexity: popped, syntax: "key [count:integer]",
			summary: "Removes the members with the highest scores, and returns them."},
		{name: "zmpop", arity: -4, flags: write | movable, keys: numKeysAt(1), access: "RW access delete", run: cmdZMPop,
			since: "7.0.0", complexity: "O(K)+O(log(N)*M) with K keys and N members, of which M are removed.",
			syntax:  "numkeys:integer key... where(MIN|MAX) [COUNT=count:integer]",
			summary: "Removes members from the first sorted set that is not empty, and returns them."},
		{name: "bzpopmin", arity: -3, flags: waits | noscript | fast, first: 1, last: -2, access: "RW access delete",
			run: cmdBZPopMin, since: "5.0.0", complexity: "O(K)+O(log(N)) with K keys and N members.",
			syntax:  "key... timeout:double",
			summary: "Waits until one of several sorted sets has members, then does what ZPOPMIN does."},
		{name: "bzpopmax", arity: -3, flags: waits | noscript | fast, first: 1, last: -2, access: "RW access delete",
			run: cmdBZPopMax, since: "5.0.0", complexity: "O(K)+O(log(N)) with K keys and N members.",
			syntax:  "key... timeout:double",
			summary: "Waits until one of several sorted sets has members, then does what ZPOPMAX does."},
		{name: "bzmpop", arity: -5, flags: waits | movable, keys: numKeysAt(2), access: "RW access delete", run: cmdBZMPop,
			since: "7.0.0", complexity: "O(K)+O(log(N)*M) with K keys and N members, of which M are removed.",
			syntax:  "timeout:double numkeys:integer key... where(MIN|MAX) [COUNT=count:integer]",
			summary: "Waits until one of several sorted sets has members, then does what ZMPOP does."},
		{name: "zrandmember", arity: -2, flags: readonly, access: "RO access", run: cmdZRandMember,
			since: "6.2.0", complexity: "O(N) with N returned members.", syntax: "key [count:integer [WITHSCORES]]",
			summary: "Returns random members. With a negative count, a member may occur several times."},
		{name: "zscan", arity: -3, flags: readonly, access: "RO access", run: cmdZScan,
			since: "2.8.0", complexity: scanned,
			syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			summary: "Lists the members of a sorted set with their scores in steps."},
	}
}

// sortedSetRangeRows returns the rows of the commands on ranges.
func sortedSetRangeRows() []row {
	const (
		found   = "O(log(N)+M) with N members, of which M are returned."
		removed = "O(log(N)+M) with N members, of which M are removed."
		counted = "O(log(N)) with N members."
		limit   = " [LIMIT=limit{offset:integer count:integer}]"
		ranks   = "key start:integer stop:integer"
	)
	read := func(name, since, syntax, summary string, run handler) row {
		return row{name: name, arity: -4, flags: readonly, access: "RO access", run: run,
			since: since, complexity: found, syntax: syntax, summary: summary}
	}
	count := func(name, since, syntax, summary string, run handler) row {
		return row{name: name, arity: 4, flags: readonly | fast, access: "RO access", run: run,
			since: since, complexity: counted, syntax: syntax, summary: summary}
	}
	remove := func(name, since, syntax, summary string, run handler) row {
		return row{name: name, arity: 4, flags: write, access: "RW delete", run: run,
			since: since, complexity: removed, syntax: syntax, summary: summary}
	}
	return []row{
		read("zrange", "1.2.0", "key start stop [by(BYSCORE|BYLEX)] [REV]"+limit+" [WITHSCORES]",
			"Returns the members in a range of positions, scores or names.", cmdZRange),
		read("zrevrange", "1.2.0", ranks+" [WITHSCORES]",
			"Returns the members in a range of positions, from the highest score on.", cmdZRevRange),
		read("zrangebyscore", "1.0.5", "key min:double max:double [WITHSCORES]"+limit,
			"Returns the members in a range of scores.", cmdZRangeByScore),
		read("zrevrangebyscore", "2.2.0", "key max:double min:double [WITHSCORES]"+limit,
			"Returns the members in a range of scores, from the highest one on.", cmdZRevRangeByScore),
		read("zrangebylex", "2.8.9", "key min max"+limit,
			"Returns the members in a range of names. All scores must be equal.", cmdZRangeByLex),
		read("zrevrangebylex", "2.8.9", "key max min"+limit,
			"Returns the members in a range of names, from the last one on. All scores must be equal.", cmdZRevRangeByLex),
		{name: "zrangestore", arity: -5, flags: write | denyoom, last: 2, access: "OW update;RO access",
			run: cmdZRangeStore, since: "6.2.0", complexity: "O(log(N)+M) with N members, of which M are stored.",
			syntax:  "dst:key src:key min max [by(BYSCORE|BYLEX)] [REV]" + limit,
			summary: "Stores the members in a range as a sorted set."},
		count("zcount", "2.0.0", "key min:double max:double",
			"Counts the members in a range of scores.", cmdZCount),
		count("zlexcount", "2.8.9", "key min max",
			"Counts the members in a range of names. All scores must be equal.", cmdZLexCount),
		remove("zremrangebyrank", "2.0.0", ranks, "Removes the members in a range of positions.", cmdZRemRangeByRank),
		remove("zremrangebyscore", "1.2.0", "key min:double max:double",
			"Removes the members in a range of scores.", cmdZRemRangeByScore),
		remove("zremrangebylex", "2.8.9", "key min max",
			"Removes the members in a range of names. All scores must be equal.", cmdZRemRangeByLex),
	}
}

// sortedSetCombineRows returns the rows of the commands on several sorted sets.
func sortedSetCombineRows() []row {
	const (
		unions    = "O(N)+O(M*log(M)) with N members in all, and M in the result."
		inters    = "O(N*K)+O(M*log(M)) with N members in the smallest of K sorted sets, and M in the result."
		diffs     = "O(L+(N-K)*log(N)) with L members in all, N in the first sorted set, and K in the result."
		numkeys   = "numkeys:integer key..."
		weights   = " [WEIGHTS=weight:integer...] [AGGREGATE=aggregate(SUM|MIN|MAX)]"
		notStored = " [WITHSCORES]"
	)
	reply := func(name, since, complexity, options, summary string, run handler) row {
		return row{name: name, arity: -3, flags: readonly | movable, keys: numKeysAt(1), access: "RO access", run: run,
			since: since, complexity: complexity, syntax: numkeys + options, summary: summary}
	}
	store := func(name, since, complexity, options, summary string, run handler) row {
		return row{name: name, arity: -4, flags: write | denyoom | movable, first: 1, last: 1, step: 1,
			keys: destinationAndNumKeys, access: "OW update;RO access", run: run,
			since: since, complexity: complexity, syntax: "destination:key " + numkeys + options, summary: summary}
	}
	return []row{
		reply("zunion", "6.2.0", unions, weights+notStored,
			"Returns the members that are in one of the sorted sets.", cmdZUnion),
		reply("zinter", "6.2.0", inters, weights+notStored,
			"Returns the members that are in all of the sorted sets.", cmdZInter),
		reply("zdiff", "6.2.0", diffs, notStored,
			"Returns the members of the first sorted set that are in none of the others.", cmdZDiff),
		reply("zintercard", "7.0.0", "O(N*K) with N members in the smallest of K sorted sets.", " [LIMIT=limit:integer]",
			"Counts the members that are in all of the sorted sets.", cmdZInterCard),
		store("zunionstore", "2.0.0", unions, weights,
			"Stores the members that are in one of the sorted sets.", cmdZUnionStore),
		store("zinterstore", "2.0.0", inters, weights,
			"Stores the members that are in all of the sorted sets.", cmdZInterStore),
		store("zdiffstore", "6.2.0", diffs, "",
			"Stores the members of the first sorted set that are in none of the others.", cmdZDiffStore),
	}
}

// destinationAndNumKeys is the keysFunc of ZUNIONSTORE and its relatives: a key, and the number of
// keys that follow.
func destinationAndNumKeys(args [][]byte, pos []int) ([]int, bool) {
	return numKeysAt(2)(args, append(pos, 1))
}
