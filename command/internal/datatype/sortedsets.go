package datatype

// sortedSetRows returns the rows of the commands on sorted sets.
func sortedSetRows() []Row {
	rows := append(sortedSetMemberRows(), sortedSetRangeRows()...)
	return append(rows, sortedSetCombineRows()...)
}

// sortedSetMemberRows returns the rows of the commands that add, find and remove single members.
func sortedSetMemberRows() []Row {
	const (
		step    = "O(log(N)) with N members."
		each    = "O(log(N)) for each member in a sorted set of N."
		popped  = "O(log(N)*M) with N members, of which M are removed."
		scanned = "O(1) for each step, O(N) with N members for all of them."
		waits   = Write | Blocking
	)
	return []Row{
		{Name: "zadd", Arity: -4, Member: -1, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW update", Run: cmdZAdd,
			Since: "1.2.0", Complexity: each,
			Syntax:  "key [condition(NX|XX)] [comparison(GT|LT)] [CH] [INCR] data{score:double member}...",
			Summary: "Adds members to a sorted set, or changes their scores."},
		{Name: "zincrby", Arity: 4, Member: -1, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW access update", Run: cmdZIncrBy,
			Since: "1.2.0", Complexity: step, Syntax: "key increment:integer member",
			Summary: "Adds to the score of a member. A missing member counts as 0."},
		{Name: "zrem", Arity: -3, Member: 2, Flags: Write | Fast | Batchable, Access: "RW delete", Run: cmdZRem,
			Since: "1.2.0", Complexity: each, Syntax: "key member...",
			Summary: "Removes members from a sorted set, and returns how many there were."},
		{Name: "zcard", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO", Run: cmdZCard,
			Since: "1.2.0", Complexity: "O(1)", Syntax: "key", Summary: "Returns the number of members of a sorted set."},
		{Name: "zscore", Arity: 3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdZScore,
			Since: "1.2.0", Complexity: "O(1)", Syntax: "key member", Summary: "Returns the score of a member."},
		{Name: "zmscore", Arity: -3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdZMScore,
			Since: "6.2.0", Complexity: "O(N) with N members.", Syntax: "key member...",
			Summary: "Returns the scores of members."},
		{Name: "zrank", Arity: -3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdZRank,
			Since: "2.0.0", Complexity: step, Syntax: "key member [WITHSCORE]",
			Summary: "Returns the position of a member, counted from the lowest score."},
		{Name: "zrevrank", Arity: -3, Member: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdZRevRank,
			Since: "2.0.0", Complexity: step, Syntax: "key member [WITHSCORE]",
			Summary: "Returns the position of a member, counted from the highest score."},
		{Name: "zpopmin", Arity: -2, Flags: Write | Fast | Batchable, Access: "RW access delete", Run: cmdZPopMin,
			Since: "5.0.0", Complexity: popped, Syntax: "key [count:integer]",
			Summary: "Removes the members with the lowest scores, and returns them."},
		{Name: "zpopmax", Arity: -2, Flags: Write | Fast | Batchable, Access: "RW access delete", Run: cmdZPopMax,
			Since: "5.0.0", Complexity: popped, Syntax: "key [count:integer]",
			Summary: "Removes the members with the highest scores, and returns them."},
		{Name: "zmpop", Arity: -4, Flags: Write | Movable, Keys: NumKeysAt(1), Access: "RW access delete", Run: cmdZMPop,
			Since: "7.0.0", Complexity: "O(K)+O(log(N)*M) with K keys and N members, of which M are removed.",
			Syntax:  "numkeys:integer key... where(MIN|MAX) [COUNT=count:integer]",
			Summary: "Removes members from the first sorted set that is not empty, and returns them."},
		{Name: "bzpopmin", Arity: -3, Flags: waits | NoScript | Fast, First: 1, Last: -2, Access: "RW access delete",
			Run: cmdBZPopMin, Since: "5.0.0", Complexity: "O(K)+O(log(N)) with K keys and N members.",
			Syntax:  "key... timeout:double",
			Summary: "Waits until one of several sorted sets has members, then does what ZPOPMIN does."},
		{Name: "bzpopmax", Arity: -3, Flags: waits | NoScript | Fast, First: 1, Last: -2, Access: "RW access delete",
			Run: cmdBZPopMax, Since: "5.0.0", Complexity: "O(K)+O(log(N)) with K keys and N members.",
			Syntax:  "key... timeout:double",
			Summary: "Waits until one of several sorted sets has members, then does what ZPOPMAX does."},
		{Name: "bzmpop", Arity: -5, Flags: waits | Movable, Keys: NumKeysAt(2), Access: "RW access delete", Run: cmdBZMPop,
			Since: "7.0.0", Complexity: "O(K)+O(log(N)*M) with K keys and N members, of which M are removed.",
			Syntax:  "timeout:double numkeys:integer key... where(MIN|MAX) [COUNT=count:integer]",
			Summary: "Waits until one of several sorted sets has members, then does what ZMPOP does."},
		{Name: "zrandmember", Arity: -2, Flags: ReadOnly, Access: "RO access", Run: cmdZRandMember,
			Since: "6.2.0", Complexity: "O(N) with N returned members.", Syntax: "key [count:integer [WITHSCORES]]",
			Summary: "Returns random members. With a negative count, a member may occur several times."},
		{Name: "zscan", Arity: -3, Flags: ReadOnly, Access: "RO access", Run: cmdZScan,
			Since: "2.8.0", Complexity: scanned,
			Syntax:  "key cursor:integer [MATCH=pattern:pattern] [COUNT=count:integer]",
			Summary: "Lists the members of a sorted set with their scores in steps."},
	}
}

// sortedSetRangeRows returns the rows of the commands on ranges.
func sortedSetRangeRows() []Row {
	const (
		found   = "O(log(N)+M) with N members, of which M are returned."
		removed = "O(log(N)+M) with N members, of which M are removed."
		counted = "O(log(N)) with N members."
		limit   = " [LIMIT=limit{offset:integer count:integer}]"
		ranks   = "key start:integer stop:integer"
	)
	read := func(name, since, syntax, summary string, run Handler) Row {
		return Row{Name: name, Arity: -4, Flags: ReadOnly, Access: "RO access", Run: run,
			Since: since, Complexity: found, Syntax: syntax, Summary: summary}
	}
	count := func(name, since, syntax, summary string, run Handler) Row {
		return Row{Name: name, Arity: 4, Flags: ReadOnly | Fast, Access: "RO access", Run: run,
			Since: since, Complexity: counted, Syntax: syntax, Summary: summary}
	}
	remove := func(name, since, syntax, summary string, run Handler) Row {
		return Row{Name: name, Arity: 4, Flags: Write, Access: "RW delete", Run: run,
			Since: since, Complexity: removed, Syntax: syntax, Summary: summary}
	}
	return []Row{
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
		{Name: "zrangestore", Arity: -5, Flags: Write | DenyOOM, Last: 2, Access: "OW update;RO access",
			Run: cmdZRangeStore, Since: "6.2.0", Complexity: "O(log(N)+M) with N members, of which M are stored.",
			Syntax:  "dst:key src:key min max [by(BYSCORE|BYLEX)] [REV]" + limit,
			Summary: "Stores the members in a range as a sorted set."},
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
func sortedSetCombineRows() []Row {
	const (
		unions    = "O(N)+O(M*log(M)) with N members in all, and M in the result."
		inters    = "O(N*K)+O(M*log(M)) with N members in the smallest of K sorted sets, and M in the result."
		diffs     = "O(L+(N-K)*log(N)) with L members in all, N in the first sorted set, and K in the result."
		numkeys   = "numkeys:integer key..."
		weights   = " [WEIGHTS=weight:integer...] [AGGREGATE=aggregate(SUM|MIN|MAX)]"
		notStored = " [WITHSCORES]"
	)
	reply := func(name, since, complexity, options, summary string, run Handler) Row {
		return Row{Name: name, Arity: -3, Flags: ReadOnly | Movable, Keys: NumKeysAt(1), Access: "RO access", Run: run,
			Since: since, Complexity: complexity, Syntax: numkeys + options, Summary: summary}
	}
	store := func(name, since, complexity, options, summary string, run Handler) Row {
		return Row{Name: name, Arity: -4, Flags: Write | DenyOOM | Movable, First: 1, Last: 1, Step: 1,
			Keys: destinationAndNumKeys, Access: "OW update;RO access", Run: run,
			Since: since, Complexity: complexity, Syntax: "destination:key " + numkeys + options, Summary: summary}
	}
	return []Row{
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

// destinationAndNumKeys is the KeysFunc of ZUNIONSTORE and its relatives: a key, and the number of
// keys that follow.
func destinationAndNumKeys(args [][]byte, pos []int) ([]int, bool) {
	return NumKeysAt(2)(args, append(pos, 1))
}
