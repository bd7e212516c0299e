package main

// appGroup is some data, and the rows that are measured on it at each size.
type appGroup struct {
	name  string
	unit  string // what the size counts
	sizes []int
	fills []appFill
	rows  []appRow
}

// appFill creates data by running an operation several times, in order.
type appFill struct {
	count string // an [amount]
	key   string
	steps []step
}

// appRow is an operation of an application. It must leave the data fit for any row of its group, in any round.
type appRow struct {
	name  string
	key   string // may have placeholders, but no hash tag; all steps go to its node
	steps []step

	clients  int       // 0 means appClients
	stepwise bool      // a client waits for each reply; otherwise it sends appDepth operations at once
	before   []appFill // restores or checks the data before each measurement
	// workers is the loop of each of n more clients. Its first step blocks. An operation includes the work of one of
	// them, so the row must be stepwise.
	workers []step
	// producer is what one more client does meanwhile, about once a millisecond. It is not counted as an operation.
	producer []step
}

// Steps and fills that are used more than once.
var (
	enqueue = step{
		"EVALSHA <sha:enqueue> 3 {<key>}:counter {<key>}:waiting {<key>}:events {<key>}:job: " + jobOptions +
			" <text:300> <now>", ">= 1",
	}
	addEntry   = step{"XADD <key> * job <text:100>", "bytes 3"}
	createTeam = appFill{"1", "stream", []step{{"XGROUP CREATE <key> team 0 MKSTREAM", "OK"}}}
	takeToken  = step{"EVALSHA <sha:bucket> 1 <key> 10 100 <now>", "values 2"}
	schedule   = step{"EVALSHA <sha:schedule> 2 <key> {<key>}:queue <now>", "= n"}
	prolong    = step{"EXPIRE <key> 3600<rand:100>", "= 1"}
	setValue   = step{"SET <key> <text:n> EX 36000", "OK"}
	newKey     = []step{
		{"SET {<key>}:<i> <text:n> EX 36000", "OK"}, {"GET {<key>}:<i>", "bytes n"}, {"DEL {<key>}:<i>", "= 1"},
	}
	largeStrings = []appFill{{"16", "string:<i>", []step{setValue}}}
	checkStrings = []appFill{{"16", "string:<i>", []step{{"STRLEN <key>", ">= n"}}}}
	pagesOfKeys  = []appFill{{"n/100", "page:<i>", []step{{"MSET <times:100> {<key>}:<j> <text:64>", "OK"}}}}
	collections  = []appFill{
		{"n/100", "hash", []step{{"HSET <key> <times:100> field:<e> <text:30>", "= 100"}}},
		{"n/100", "set", []step{{"SADD <key> <times:100> member:<e>", "= 100"}}},
		{"n/100", "list", []step{{"RPUSH <key> <times:100> <text:100>", ">= 100"}}},
		{"n/100", "sorted", []step{{"ZADD <key> <times:100> <e> member:<e>", "= 100"}}},
		{"n", "stream", []step{addEntry}},
	}
)

// appGroups is the table of the apps workload. [step] explains the placeholders and the replies.
var appGroups = []appGroup{
	{
		name: "jobs", unit: "queued job", sizes: []int{100, 10_000},
		fills: []appFill{
			{"n", "list", []step{{"LPUSH <key> <text:200>", ">= 1"}}},
			{"n", "queue", []step{enqueue}},
		},
		rows: []appRow{
			{name: "LPUSH + RPOP", key: "list", steps: []step{
				{"LPUSH <key> <text:200>", ">= n"}, {"RPOP <key>", "bytes 200"},
			}},
			{name: "LPUSH + LMOVE + LREM", key: "list", stepwise: true, steps: []step{
				{"LPUSH <key> <text:200>", ">= n"},
				{"LMOVE <key> {<key>}:running RIGHT LEFT", "bytes 200"},
				{"LREM {<key>}:running -1 <first>", "= 1"},
			}},
			{name: "scripts that add, start and finish", key: "queue", stepwise: true, steps: []step{
				enqueue,
				{"EVALSHA <sha:start> 3 {<key>}:waiting {<key>}:running {<key>}:events {<key>}:job: <now>", "values 13"},
				{"EVALSHA <sha:finish> 3 {<key>}:running {<key>}:done {<key>}:events {<key>}:job: <first> <now>", "= 1"},
			}},
		},
	},
	{
		name: "waiting-workers", unit: "worker", sizes: []int{20, 200},
		rows: []appRow{
			{
				name: "LPUSH + BRPOP", key: "list", clients: 1, stepwise: true,
				steps:   []step{{"LPUSH <key> <text:200>", ">= 1"}},
				workers: []step{{"BRPOP {<key>}:urgent <key> 0", "values 2"}},
			},
			{
				name: "LPUSH + BLMOVE + LREM", key: "list", clients: 1, stepwise: true,
				steps: []step{{"LPUSH <key> <text:200>", ">= 1"}},
				workers: []step{
					{"BLMOVE <key> {<key>}:running RIGHT LEFT 0", "bytes 200"}, {"LREM {<key>}:running -1 <first>", "= 1"},
				},
			},
		},
	},
	{
		// Each consumer has ten pending entries. The ten oldest entries belong to none of them: XAUTOCLAIM moves those.
		name: "consumers", unit: "consumer", sizes: []int{10, 10_000},
		fills: []appFill{
			createTeam,
			{"10", "stream", []step{addEntry, {"XREADGROUP GROUP team rescuer:0 STREAMS <key> >", "values 4"}}},
			{"n*10", "stream", []step{addEntry}},
			{"n", "stream", []step{{"XREADGROUP GROUP team consumer:<i> COUNT 10 STREAMS <key> >", "values 31"}}},
		},
		rows: []appRow{
			{name: "XADD + XREADGROUP + XACK", key: "stream", stepwise: true, steps: []step{
				addEntry,
				{"XREADGROUP GROUP team consumer:<rand:n> COUNT 1 STREAMS <key> >", "values 4"},
				{"XACK <key> team <second>", "= 1"},
			}},
			{name: "XAUTOCLAIM of 10", key: "stream", steps: []step{
				{"XAUTOCLAIM <key> team rescuer:<rand:8> 0 0 COUNT 10", "values 31"},
			}},
			{name: "XPENDING of a consumer", key: "stream", steps: []step{
				{"XPENDING <key> team - + 10 consumer:<rand:n>", "values 40"},
			}},
			{name: "XREADGROUP of its pending entries", key: "stream", steps: []step{
				{"XREADGROUP GROUP team consumer:<rand:n> COUNT 10 STREAMS <key> 0", "values 31"},
			}},
			{name: "XINFO GROUPS", key: "stream", steps: []step{{"XINFO GROUPS <key>", "values 10"}}},
		},
	},
	{
		name: "waiting-consumers", unit: "consumer", sizes: []int{10, 1000},
		fills: []appFill{createTeam},
		rows: []appRow{{
			name: "XADD + XREADGROUP + XACK", key: "stream", clients: 1, stepwise: true,
			steps: []step{addEntry},
			workers: []step{
				{"XREADGROUP GROUP team consumer:<client> COUNT 1 BLOCK 0 STREAMS <key> >", "values 4"},
				{"XACK <key> team <second>", "= 1"},
			},
		}},
	},
	{
		name: "sessions", unit: "byte", sizes: []int{1000, 10_000},
		fills: []appFill{{"500", "session:<i>", []step{
			{"HSET <key> user <i> visit 0 profile <text:n/2> basket <text:n/2>", "= 4"}, prolong,
		}}},
		rows: []appRow{
			{name: "HGETALL + EXPIRE", key: "session:<rand:500>", steps: []step{{"HGETALL <key>", "values 8"}, prolong}},
			{name: "HSET + EXPIRE", key: "session:<rand:500>", steps: []step{{"HSET <key> visit <i>", "= 0"}, prolong}},
		},
	},
	{
		name: "leaderboards", unit: "player", sizes: []int{10_000, 1_000_000},
		fills: []appFill{{"n/100", "board", []step{{"ZADD <key> <times:100> <e> player:<e>", "= 100"}}}},
		rows: []appRow{
			{name: "ZADD", key: "board", steps: []step{{"ZADD <key> <rand:n> player:<rand:n>", "= 0"}}},
			{name: "ZINCRBY", key: "board", steps: []step{{"ZINCRBY <key> 3 player:<rand:n>", "bytes 1"}}},
			{name: "ZREVRANK", key: "board", steps: []step{{"ZREVRANK <key> player:<rand:n>", ">= 0"}}},
			{name: "ZRANGE of the top 100", key: "board", steps: []step{{"ZRANGE <key> 0 99 REV WITHSCORES", "values 200"}}},
		},
	},
	{
		name: "caches", unit: "byte", sizes: []int{1000, 100_000},
		fills: []appFill{{"200", "cached:<i>", []step{setValue}}},
		rows: []appRow{
			{name: "GET", key: "cached:<rand:200>", steps: []step{{"GET <key>", "bytes n"}}},
			{name: "SET EX", key: "cached:<rand:200>", steps: []step{setValue}},
		},
	},
	{
		// The fill uses each slot once, because the first command of a slot costs more in a cluster.
		name: "new-keys", unit: "byte", sizes: []int{1000, 100_000},
		fills: []appFill{{"128", "tag:<i>", newKey}},
		rows:  []appRow{{name: "SET EX + GET + DEL", key: "tag:<rand:128>", steps: newKey}},
	},
	{
		name: "scripts", unit: "key", sizes: []int{100, 10_000},
		fills: []appFill{{"n", "user:<i>", []step{takeToken}}},
		rows: []appRow{
			{name: "token bucket", key: "user:<rand:n>", steps: []step{takeToken}},
			{name: "lock and release", key: "user:<rand:n>", steps: []step{
				{"SET {<key>}:lock:<client> owner:<i> NX PX 60000", "OK"},
				{"EVALSHA <sha:release> 1 {<key>}:lock:<client> owner:<i>", "= 1"},
			}},
		},
	},
	{
		name: "lua", unit: "item", sizes: []int{100, 1000},
		rows: []appRow{
			{name: "loop of arithmetic", key: "lua:<client>", stepwise: true, steps: []step{
				{"EVALSHA <sha:arithmetic> 1 <key> <n>", "= n"},
			}},
			{name: "loops over tables", key: "lua:<client>", stepwise: true, steps: []step{
				{"EVALSHA <sha:tables> 1 <key> <n>", "= n"},
			}},
			{name: "cjson", key: "lua:<client>", stepwise: true, steps: []step{
				{"EVALSHA <sha:recode> 1 <key> <json:n>", ">= n*48"},
			}},
		},
	},
	{
		name: "contended", unit: "due job", sizes: []int{100, 1000},
		fills: []appFill{{"n", "schedule", []step{{"ZADD <key> 0 job:<i>", "= 1"}}}},
		rows: []appRow{
			{name: "script alone", key: "schedule", clients: 1, stepwise: true, steps: []step{schedule}},
			{
				name: "script beside a producer", key: "schedule", clients: 1, stepwise: true, steps: []step{schedule},
				producer: []step{{"LPUSH {<key>}:queue job:<i>", ">= 1"}},
			},
		},
	},
	{
		// The replies about bits cannot show that a key is missing, so STRLEN checks the strings before those rows.
		name: "large-strings", unit: "byte", sizes: []int{100_000, 1_000_000},
		fills: largeStrings,
		rows: []appRow{
			{name: "SETBIT", key: "string:<rand:16>", before: checkStrings, steps: []step{
				{"SETBIT <key> <rand:n*8> <rand:2>", ">= 0"},
			}},
			{name: "GETBIT", key: "string:<rand:16>", before: checkStrings, steps: []step{
				{"GETBIT <key> <rand:n*8>", ">= 0"},
			}},
			{name: "SETRANGE", key: "string:<rand:16>", steps: []step{{"SETRANGE <key> <rand:n/2> <text:20>", ">= n"}}},
			{name: "EXPIRE", key: "string:<rand:16>", steps: []step{prolong}},
			{name: "APPEND", key: "string:<rand:16>", before: largeStrings, steps: []step{{"APPEND <key> <text:10>", ">= n"}}},
		},
	},
	{
		name: "elements", unit: "element", sizes: []int{100, 500, 10_000},
		fills: collections,
		rows: []appRow{
			{name: "HGET", key: "hash", steps: []step{{"HGET <key> field:<rand:n>", "bytes 30"}}},
			{name: "HSET", key: "hash", steps: []step{{"HSET <key> field:<rand:n> <text:30>", "= 0"}}},
			{name: "SISMEMBER", key: "set", steps: []step{{"SISMEMBER <key> member:<rand:n>", "= 1"}}},
			{name: "LPUSH + LTRIM", key: "list", steps: []step{
				{"LPUSH <key> <text:100>", ">= n"}, {"LTRIM <key> 0 <n>", "OK"},
			}},
			{name: "ZADD", key: "sorted", steps: []step{{"ZADD <key> <rand:n> member:<rand:n>", "= 0"}}},
			{name: "XADD MAXLEN ~", key: "stream", steps: []step{{"XADD <key> MAXLEN ~ <n> * job <text:100>", "bytes 3"}}},
		},
	},
	{
		name: "replies", unit: "element", sizes: []int{1000, 10_000},
		fills: collections,
		rows: []appRow{
			{name: "HGETALL", key: "hash", stepwise: true, steps: []step{{"HGETALL <key>", "values n*2"}}},
			{name: "SMEMBERS", key: "set", stepwise: true, steps: []step{{"SMEMBERS <key>", "values n"}}},
			{name: "LRANGE", key: "list", stepwise: true, steps: []step{{"LRANGE <key> 0 -1", "values n"}}},
		},
	},
	{
		name: "mget", unit: "key", sizes: []int{10_000, 1_000_000},
		fills: pagesOfKeys,
		rows: []appRow{
			{name: "MGET of 100", key: "page:<rand:n/100>", steps: []step{{"MGET <times:100> {<key>}:<j>", "values 100"}}},
		},
	},
	{
		name: "info", unit: "key", sizes: []int{1000, 100_000},
		fills: pagesOfKeys,
		rows: []appRow{
			{name: "INFO", key: "page:0", stepwise: true, steps: []step{{"INFO", "bytes 500"}}},
			{name: "DBSIZE", key: "page:0", stepwise: true, steps: []step{{"DBSIZE", ">= 100"}}},
		},
	},
}
