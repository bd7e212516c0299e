package command

import (
	"runtime"
	"strings"
	"testing"
)

// allocated returns the number of bytes that the process allocates while f runs.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// TestRefusedBeforeAllocating sends short commands that ask for much memory to a standalone node.
func TestRefusedBeforeAllocating(t *testing.T) {
	notByCoordinator(t, "SORT has no GET")
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	c.do("SADD", "s", "m")
	c.do("HSET", "h", "f", strings.Repeat("v", 1<<20))
	c.do("ZADD", "z", "1", "m")
	c.do("SET", "k", strings.Repeat("v", 1<<20))
	c.do(append([]string{"RPUSH", "l"}, strings.Fields(strings.Repeat("1 ", 5000))...)...)
	const call = "EVAL return(redis.call(unpack(ARGV))) 0 "
	for command, want := range map[string]string{
		call + "SRANDMEMBER s -30000000":                         "ERR the count",
		call + "HRANDFIELD h -30000000":                          "ERR the count",
		call + "ZRANDMEMBER z -30000000 WITHSCORES":              "ERR the count",
		call + "MGET" + strings.Repeat(" k", 300):                "more than 256 MB",
		call + "HMGET h" + strings.Repeat(" f", 300):             "more than 256 MB",
		"MULTI; SRANDMEMBER s -30000000; EXEC":                   "ERR the count",
		"SORT l" + strings.Repeat(" GET x", 5000):                "ERR SORT would return",
		"SORT l" + strings.Repeat(" GET x", 5000) + " STORE out": "ERR SORT would return",
	} {
		var got string
		size := allocated(func() {
			for part := range strings.SplitSeq(command, "; ") {
				got = c.do(strings.Fields(part)...)
			}
		})
		if !strings.Contains(got, want) || size > 32<<20 {
			t.Errorf("%.70s allocates %d MB and returns %.80s", command, size>>20, got)
		}
	}
	if got := c.do(strings.Fields(call + "HRANDFIELD h -1000 WITHVALUES")...); !strings.Contains(got, "ERR the count") {
		t.Errorf("1000 repeated values of 1 MB: %.80s", got)
	}
	if got := c.do("EVAL", "return #redis.call('SRANDMEMBER', 's', -100000)", "0"); got != ":100000" {
		t.Errorf("a script gets %s of 100000 members", got)
	}
}

// TestHostileScriptsAreRefused sends a script of nested brackets in each way that compiles one.
func TestHostileScriptsAreRefused(t *testing.T) {
	n := newGenericNode(t, 2)
	c := dialGeneric(t, n.addr)
	text := "return " + strings.Repeat("(", 1<<20) + "1" + strings.Repeat(")", 1<<20)
	for _, command := range [][]string{
		{"SCRIPT", "LOAD", text}, {"EVAL", text, "1", "k"}, {"FUNCTION", "LOAD", "#!lua name=l\n" + text},
		{"EVAL", "return select(2, loadstring(ARGV[1]))", "0", text},
	} {
		var got string
		size := allocated(func() { got = c.do(command...) })
		if !strings.Contains(got, "too many syntax levels") || size > 64<<20 {
			t.Errorf("%.30q allocates %d MB and returns %.80s", command, size>>20, got)
		}
	}
}
