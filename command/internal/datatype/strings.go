package datatype

import "slices"

// stringRows returns the commands on strings. Their handlers are in the files strings_*.go.
func stringRows() []Row { return slices.Concat(valueRows(), partRows(), numberRows(), manyRows()) }

// valueRows returns the commands that read or write a whole value.
func valueRows() []Row {
	return []Row{
		{Name: "get", Arity: 2, Flags: ReadOnly | Fast | Batchable, Access: "RO access", Run: cmdGet,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the value of a key."},
		{Name: "set", Arity: -3, Flags: Write | DenyOOM | MetaOnly | Batchable, Access: "RW access update variable_flags",
			Run: cmdSet, Reads: setReads, Overwrites: setOverwrites,
			Since: "1.0.0", Complexity: "O(1)",
			Syntax: "key value [condition(NX|XX|IFEQ=ifeq-value|IFNE=ifne-value|IFDEQ=ifdeq-digest|" +
				"IFDNE=ifdne-digest)] [GET] [expiration(" + ExpiryOptions + "|KEEPTTL)]",
			Summary: "Sets the value of a key. Options add a condition or an expiry, or return the old value."},
		{Name: "setnx", Arity: 3, Flags: Write | DenyOOM | Fast | MetaOnly | Batchable, Access: "OW insert", Run: cmdSetNX,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key value",
			Summary: "Sets the value of a key if it does not exist."},
		{Name: "setex", Arity: 4, Flags: Write | DenyOOM | MetaOnly | Batchable, Access: "OW update", Run: setFor(lifeEX),
			Overwrites: alwaysOverwrites,
			Since:      "2.0.0", Complexity: "O(1)", Syntax: "key seconds:integer value",
			Summary: "Sets the value of a key, with an expiry in seconds."},
		{Name: "psetex", Arity: 4, Flags: Write | DenyOOM | MetaOnly | Batchable, Access: "OW update", Run: setFor(lifePX),
			Overwrites: alwaysOverwrites,
			Since:      "2.6.0", Complexity: "O(1)", Syntax: "key milliseconds:integer value",
			Summary: "Sets the value of a key, with an expiry in milliseconds."},
		{Name: "getset", Arity: 3, Flags: Write | DenyOOM | Fast | Batchable, Access: "RW access update", Run: cmdGetSet,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key value",
			Summary: "Sets the value of a key and returns the old one."},
		{Name: "getdel", Arity: 2, Flags: Write | Fast, Access: "RW access delete", Run: cmdGetDel,
			Since: "6.2.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the value of a key and deletes the key."},
		{Name: "getex", Arity: -2, Flags: Write | Fast, Access: "RW access update", Run: cmdGetEX,
			Since: "6.2.0", Complexity: "O(1)",
			Syntax: "key [expiration(EX=seconds:integer|PX=milliseconds:integer|EXAT=unix-time-seconds:unix-time|" +
				"PXAT=unix-time-milliseconds:unix-time|PERSIST)]",
			Summary: "Returns the value of a key and changes its expiry."},
		{Name: "digest", Arity: 2, Flags: ReadOnly | Fast | Extension, Access: "RO access", Run: cmdDigest,
			Since: "8.4.0", Complexity: "O(N) with a value of N bytes.", Syntax: "key",
			Summary: "Returns the XXH3 hash of a key's value as 16 hexadecimal digits."},
		{Name: "delex", Arity: -2, Flags: Write | Fast | MetaOnly | Extension, Access: "RW delete variable_flags",
			Run: cmdDelEX, Reads: delEXReads,
			Since: "8.4.0", Complexity: "O(1), or O(N) to compare or hash a value of N bytes.",
			Syntax:  "key [condition(IFEQ=ifeq-value|IFNE=ifne-value|IFDEQ=ifdeq-digest|IFDNE=ifdne-digest)]",
			Summary: "Deletes a key if its value, or the hash of its value, equals or differs from the given one."},
	}
}

// partRows returns the commands that read or change a part of a value.
func partRows() []Row {
	return []Row{
		{Name: "append", Arity: 3, Flags: Write | DenyOOM | Fast | Partial, Access: "RW insert", Run: cmdAppend,
			Since: "2.0.0", Complexity: "O(N) with N bytes appended.", Syntax: "key value",
			Summary: "Appends bytes to the value of a key. A missing key counts as empty."},
		{Name: "strlen", Arity: 2, Flags: ReadOnly | Fast | Partial, Access: "RO", Run: cmdStrLen,
			Since: "2.2.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the length of a key's value in bytes."},
		{Name: "getrange", Arity: 4, Flags: ReadOnly | Partial, Access: "RO access", Run: cmdGetRange,
			Since: "2.4.0", Complexity: "O(N) with N bytes answered.", Syntax: "key start:integer end:integer",
			Summary: "Returns the bytes of a value between two offsets, including both."},
		{Name: "substr", Arity: 4, Flags: ReadOnly | Partial, Access: "RO access", Run: cmdGetRange,
			Since: "1.0.0", Complexity: "O(N) with N bytes answered.", Syntax: "key start:integer end:integer",
			Summary: "The old name of GETRANGE."},
		{Name: "setrange", Arity: 4, Flags: Write | DenyOOM | Partial, Access: "RW update", Run: cmdSetRange,
			Grows: setRangeGrows,
			Since: "2.2.0", Complexity: "O(N) with N bytes written.", Syntax: "key offset:integer value",
			Summary: "Overwrites a part of a value from an offset on. Zero bytes fill a gap before it."},
		{Name: "lcs", Arity: -3, Flags: ReadOnly, First: 1, Last: 2, Access: "RO access", Run: cmdLCS,
			Since: "7.0.0", Complexity: "O(N*M) with values of N and M bytes.",
			Syntax:  "key1:key key2:key [LEN] [IDX] [MINMATCHLEN=len:integer] [WITHMATCHLEN]",
			Summary: "Finds the longest common subsequence of two values."},
	}
}

// numberRows returns the commands on numbers.
func numberRows() []Row {
	counter := Write | DenyOOM | Fast
	return []Row{
		{Name: "incr", Arity: 2, Flags: counter | Batchable, Access: "RW access update", Run: func(c *Call) { addInt(c, 1) },
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Adds 1 to the integer value of a key. A missing key counts as 0."},
		{Name: "decr", Arity: 2, Flags: counter | Batchable, Access: "RW access update", Run: func(c *Call) { addInt(c, -1) },
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Subtracts 1 from the integer value of a key. A missing key counts as 0."},
		{Name: "incrby", Arity: 3, Flags: counter | Batchable, Access: "RW access update", Run: cmdIncrBy,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key increment:integer",
			Summary: "Adds a number to the integer value of a key. A missing key counts as 0."},
		{Name: "decrby", Arity: 3, Flags: counter | Batchable, Access: "RW access update", Run: cmdDecrBy,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key decrement:integer",
			Summary: "Subtracts a number from the integer value of a key. A missing key counts as 0."},
		{Name: "incrbyfloat", Arity: 3, Flags: counter | Batchable, Access: "RW access update", Run: cmdIncrByFloat,
			Since: "2.6.0", Complexity: "O(1)", Syntax: "key increment:double",
			Summary: "Adds a number to the floating-point value of a key. A missing key counts as 0."},
		{Name: "increx", Arity: -2, Flags: counter | Extension, Access: "RW access update", Run: cmdIncrEX,
			Since: "8.8.0", Complexity: "O(1)",
			Syntax: "key [increment(BYFLOAT=float:double|BYINT=integer:integer)] [LBOUND=lowerbound] " +
				"[UBOUND=upperbound] [SATURATE] [expiration(" + ExpiryOptions + "|PERSIST)] [ENX]",
			Summary: "Adds a number to the value of a key, within bounds, and changes its expiry. Returns the new " +
				"value and the number that was added."},
	}
}

// manyRows returns the commands on many values.
func manyRows() []Row {
	return []Row{
		{Name: "mget", Arity: -2, Flags: ReadOnly | Fast, First: 1, Last: -1, Access: "RO access", Run: cmdMGet,
			Since: "1.0.0", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Returns the values of several keys."},
		{Name: "mset", Arity: -3, Flags: Write | DenyOOM | MetaOnly, First: 1, Last: -1, Step: 2, Access: "OW update",
			Run: cmdMSet, Overwrites: alwaysOverwrites,
			Since: "1.0.1", Complexity: "O(N) with N keys.", Syntax: "data{key value}...",
			Summary: "Sets the values of several keys atomically."},
		{Name: "msetnx", Arity: -3, Flags: Write | DenyOOM | MetaOnly, First: 1, Last: -1, Step: 2,
			Access: "OW insert", Run: cmdMSetNX,
			Since: "1.0.1", Complexity: "O(N) with N keys.", Syntax: "data{key value}...",
			Summary: "Sets the values of several keys atomically if none of them exists."},
		{Name: "msetex", Arity: -4, Flags: Write | DenyOOM | MetaOnly | Movable | Extension, Keys: msetEXKeys,
			Access: "OW update", Run: cmdMSetEX, Overwrites: msetEXOverwrites,
			Since: "8.4.0", Complexity: "O(N) with N keys.",
			Syntax: "numkeys:integer data{key value}... [condition(NX|XX)] [expiration(" + ExpiryOptions + "|" +
				"KEEPTTL)]",
			Summary: "Sets the values of several keys atomically, with a common expiry. Options require that all " +
				"or none of them exist."},
	}
}
