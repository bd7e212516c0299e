package command

import "slices"

// stringRows returns the commands on strings. Their handlers are in the files strings_*.go.
func stringRows() []row { return slices.Concat(valueRows(), partRows(), numberRows(), manyRows()) }

// valueRows returns the commands that read or write a whole value.
func valueRows() []row {
	return []row{
		{name: "get", arity: 2, flags: readonly | fast | joins, access: "RO access", run: cmdGet,
			since: "1.0.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the value of a key."},
		{name: "set", arity: -3, flags: write | denyoom | metaOnly | joins, access: "RW access update variable_flags",
			run: cmdSet, reads: setReads, overwrites: setOverwrites,
			since: "1.0.0", complexity: "O(1)",
			syntax: "key value [condition(NX|XX|IFEQ=ifeq-value|IFNE=ifne-value|IFDEQ=ifdeq-digest|" +
				"IFDNE=ifdne-digest)] [GET] [expiration(" + expiryOptions + "|KEEPTTL)]",
			summary: "Sets the value of a key. Options add a condition or an expiry, or return the old value."},
		{name: "setnx", arity: 3, flags: write | denyoom | fast | metaOnly | joins, access: "OW insert", run: cmdSetNX,
			since: "1.0.0", complexity: "O(1)", syntax: "key value",
			summary: "Sets the value of a key if it does not exist."},
		{name: "setex", arity: 4, flags: write | denyoom | metaOnly | joins, access: "OW update", run: setFor(lifeEX),
			overwrites: alwaysOverwrites,
			since:      "2.0.0", complexity: "O(1)", syntax: "key seconds:integer value",
			summary: "Sets the value of a key, with an expiry in seconds."},
		{name: "psetex", arity: 4, flags: write | denyoom | metaOnly | joins, access: "OW update", run: setFor(lifePX),
			overwrites: alwaysOverwrites,
			since:      "2.6.0", complexity: "O(1)", syntax: "key milliseconds:integer value",
			summary: "Sets the value of a key, with an expiry in milliseconds."},
		{name: "getset", arity: 3, flags: write | denyoom | fast | joins, access: "RW access update", run: cmdGetSet,
			since: "1.0.0", complexity: "O(1)", syntax: "key value",
			summary: "Sets the value of a key and returns the old one."},
		{name: "getdel", arity: 2, flags: write | fast, access: "RW access delete", run: cmdGetDel,
			since: "6.2.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the value of a key and deletes the key."},
		{name: "getex", arity: -2, flags: write | fast, access: "RW access update", run: cmdGetEX,
			since: "6.2.0", complexity: "O(1)",
			syntax: "key [expiration(EX=seconds:integer|PX=milliseconds:integer|EXAT=unix-time-seconds:unix-time|" +
				"PXAT=unix-time-milliseconds:unix-time|PERSIST)]",
			summary: "Returns the value of a key and changes its expiry."},
		{name: "digest", arity: 2, flags: readonly | fast | ours, access: "RO access", run: cmdDigest,
			since: "8.4.0", complexity: "O(N) with a value of N bytes.", syntax: "key",
			summary: "Returns the XXH3 hash of a key's value as 16 hexadecimal digits."},
		{name: "delex", arity: -2, flags: write | fast | metaOnly | ours, access: "RW delete variable_flags",
			run: cmdDelEX, reads: delEXReads,
			since: "8.4.0", complexity: "O(1), or O(N) to compare or hash a value of N bytes.",
			syntax:  "key [condition(IFEQ=ifeq-value|IFNE=ifne-value|IFDEQ=ifdeq-digest|IFDNE=ifdne-digest)]",
			summary: "Deletes a key if its value, or the hash of its value, equals or differs from the given one."},
	}
}

// partRows returns the commands that read or change a part of a value.
func partRows() []row {
	return []row{
		{name: "append", arity: 3, flags: write | denyoom | fast | partly, access: "RW insert", run: cmdAppend,
			since: "2.0.0", complexity: "O(N), N being the new length.", syntax: "key value",
			summary: "Appends bytes to the value of a key. A missing key counts as empty."},
		{name: "strlen", arity: 2, flags: readonly | fast | partly, access: "RO", run: cmdStrLen,
			since: "2.2.0", complexity: "O(1)", syntax: "key",
			summary: "Returns the length of a key's value in bytes."},
		{name: "getrange", arity: 4, flags: readonly | partly, access: "RO access", run: cmdGetRange,
			since: "2.4.0", complexity: "O(N) with N bytes answered.", syntax: "key start:integer end:integer",
			summary: "Returns the bytes of a value between two offsets, including both."},
		{name: "substr", arity: 4, flags: readonly | partly, access: "RO access", run: cmdGetRange,
			since: "1.0.0", complexity: "O(N) with N bytes answered.", syntax: "key start:integer end:integer",
			summary: "The old name of GETRANGE."},
		{name: "setrange", arity: 4, flags: write | denyoom | partly, access: "RW update", run: cmdSetRange,
			grows: setRangeGrows,
			since: "2.2.0", complexity: "O(N), N being the new length.", syntax: "key offset:integer value",
			summary: "Overwrites a part of a value from an offset on. Zero bytes fill a gap before it."},
		{name: "lcs", arity: -3, flags: readonly, first: 1, last: 2, access: "RO access", run: cmdLCS,
			since: "7.0.0", complexity: "O(N*M) with values of N and M bytes.",
			syntax:  "key1:key key2:key [LEN] [IDX] [MINMATCHLEN=len:integer] [WITHMATCHLEN]",
			summary: "Finds the longest common subsequence of two values."},
	}
}

// numberRows returns the commands on numbers.
func numberRows() []row {
	counter := write | denyoom | fast
	return []row{
		{name: "incr", arity: 2, flags: counter | joins, access: "RW access update", run: func(c *call) { addInt(c, 1) },
			since: "1.0.0", complexity: "O(1)", syntax: "key",
			summary: "Adds 1 to the integer value of a key. A missing key counts as 0."},
		{name: "decr", arity: 2, flags: counter | joins, access: "RW access update", run: func(c *call) { addInt(c, -1) },
			since: "1.0.0", complexity: "O(1)", syntax: "key",
			summary: "Subtracts 1 from the integer value of a key. A missing key counts as 0."},
		{name: "incrby", arity: 3, flags: counter | joins, access: "RW access update", run: cmdIncrBy,
			since: "1.0.0", complexity: "O(1)", syntax: "key increment:integer",
			summary: "Adds a number to the integer value of a key. A missing key counts as 0."},
		{name: "decrby", arity: 3, flags: counter | joins, access: "RW access update", run: cmdDecrBy,
			since: "1.0.0", complexity: "O(1)", syntax: "key decrement:integer",
			summary: "Subtracts a number from the integer value of a key. A missing key counts as 0."},
		{name: "incrbyfloat", arity: 3, flags: counter | joins, access: "RW access update", run: cmdIncrByFloat,
			since: "2.6.0", complexity: "O(1)", syntax: "key increment:double",
			summary: "Adds a number to the floating-point value of a key. A missing key counts as 0."},
		{name: "increx", arity: -2, flags: counter | ours, access: "RW access update", run: cmdIncrEX,
			since: "8.8.0", complexity: "O(1)",
			syntax: "key [increment(BYFLOAT=float:double|BYINT=integer:integer)] [LBOUND=lowerbound] " +
				"[UBOUND=upperbound] [SATURATE] [expiration(" + expiryOptions + "|PERSIST)] [ENX]",
			summary: "Adds a number to the value of a key, within bounds, and changes its expiry. Returns the new " +
				"value and the number that was added."},
	}
}

// manyRows returns the commands on many values.
func manyRows() []row {
	return []row{
		{name: "mget", arity: -2, flags: readonly | fast, first: 1, last: -1, access: "RO access", run: cmdMGet,
			since: "1.0.0", complexity: "O(N) with N keys.", syntax: "key...",
			summary: "Returns the values of several keys."},
		{name: "mset", arity: -3, flags: write | denyoom | metaOnly, first: 1, last: -1, step: 2, access: "OW update",
			run: cmdMSet, overwrites: alwaysOverwrites,
			since: "1.0.1", complexity: "O(N) with N keys.", syntax: "data{key value}...",
			summary: "Sets the values of several keys atomically."},
		{name: "msetnx", arity: -3, flags: write | denyoom | metaOnly, first: 1, last: -1, step: 2,
			access: "OW insert", run: cmdMSetNX,
			since: "1.0.1", complexity: "O(N) with N keys.", syntax: "data{key value}...",
			summary: "Sets the values of several keys atomically if none of them exists."},
		{name: "msetex", arity: -4, flags: write | denyoom | metaOnly | movable | ours, keys: msetEXKeys,
			access: "OW update", run: cmdMSetEX, overwrites: msetEXOverwrites,
			since: "8.4.0", complexity: "O(N) with N keys.",
			syntax: "numkeys:integer data{key value}... [condition(NX|XX)] [expiration(" + expiryOptions + "|" +
				"KEEPTTL)]",
			summary: "Sets the values of several keys atomically, with a common expiry. Options require that all " +
				"or none of them exist."},
	}
}
