package command

import (
	"regexp"
	"strings"
	"testing"
)

// TestCallsOfScriptsAreCounted compares the statistics of scripts with those of redis-server 7.0.15, also
// for scripts that run again without locks.
func TestCallsOfScriptsAreCounted(t *testing.T) {
	notByCoordinator(t, "a script cannot use several slots")
	for _, before := range []string{"", "for i = 1, 200000 do end "} {
		c := startAdminNode(t).dial(2)
		run := func(words ...string) string { return c.do(append([]string{"EVAL"}, words...)...) }
		run(before+"redis.call('set', 'a', '1') redis.call('get', 'a') redis.pcall('get', 'b') return redis.call('lpush', 'a', 1)", "0")
		run(before+"return redis.call('nosuch')", "0")
		run(before+"return redis.pcall('get')", "0")
		run(before+"return redis.error_reply('MINE x')", "0")
		run(before+"error('x')", "0")
		c.do("MULTI")
		run(before+"return redis.call('get', 'a')", "1", "a")
		run("return redis.call('get', 'b')", "1", "b")
		c.do("EXEC")
		c.do("EVAL_RO", "return redis.call('get', KEYS[1])", "1", "a")
		_, f := infoOf(t, c.text("INFO", "everything"))
		for name, want := range map[string]string{
			"total_commands_processed": "17", "total_error_replies": "5", "keyspace_hits": "3", "keyspace_misses": "2",
			"errorstat_ERR": "count=3", "errorstat_MINE": "count=1", "errorstat_WRONGTYPE": "count=1",
			"cmdstat_eval": "calls=7,.*,rejected_calls=0,failed_calls=5", "cmdstat_get": "calls=5,.*,rejected_calls=1,failed_calls=0",
			"cmdstat_lpush": "calls=1,.*,rejected_calls=0,failed_calls=1", "cmdstat_set": "calls=1,.*",
		} {
			if !regexp.MustCompile("^" + want + "$").MatchString(f[name]) {
				t.Errorf("%q: %s is %q, want %s", before, name, f[name], want)
			}
		}
	}
}

// TestManyCallsOfScript checks that all calls of a script count that has too many to keep.
func TestManyCallsOfScript(t *testing.T) {
	c := startAdminNode(t).dial(2)
	c.do("EVAL", "for i = 1, 2500 do redis.call('ping') end", "0")
	_, f := infoOf(t, c.text("INFO", "everything"))
	if !strings.HasPrefix(f["cmdstat_ping"], "calls=") || f["cmdstat_ping"] < "calls=2500" {
		t.Errorf("PING: %s, want 2500 calls, or more if the script has run again", f["cmdstat_ping"])
	}
}

// TestMonitorShowsScripts checks that a monitor sees a script, and then the commands that it calls.
func TestMonitorShowsScripts(t *testing.T) {
	notByCoordinator(t, "a cluster has one database")
	n := startNode(t)
	m, a := n.dial(), n.dial()
	m.do("MONITOR")
	a.do(`EVAL "redis.call('set', KEYS[1], 5) redis.call('select', 3) redis.pcall('get') return redis.call('get', 'x')" 1 k`)
	a.do("PING")
	for _, want := range []string{` [0 127.0.0.1:`, ` [0 lua] "set" "k" "5"`, ` [0 lua] "select" "3"`, ` [3 lua] "get" "x"`, ` "PING"`} {
		if line := m.read(); !strings.Contains(line, want) {
			t.Errorf("%q, want %q", line, want)
		}
	}
}
