package command

import "testing"

// A script that takes long works on copies of the pages of a large collection.
func TestLongScriptChangesLargeCollection(t *testing.T) {
	inOneSlot(t)
	playTable(t, []genericStep{
		{`EVAL "for i = 1, 20000 do redis.call('RPUSH', KEYS[1], i) end return redis.call('LLEN', KEYS[1])" 1 l`, ":20000"},
		{`EVAL "for i = 1, 300000 do end redis.call('LSET', KEYS[1], 10000, 'x') return #redis.call('LPOP', 'l', 5000)" 1 l`, ":5000"},
		{"LLEN l", ":15000"},
		{"LINDEX l 5000", `"x"`},
	})
}

// TestScriptsKeepBoundedMessages publishes one string again and again. The interpreter's own count does not see the
// messages, because the script could drop each string.
func TestScriptsKeepBoundedMessages(t *testing.T) {
	inOneSlot(t)
	playTable(t, []genericStep{
		{`EVAL "redis.call('SET', KEYS[1], 1) local s = ('x'):rep(1e6) for i = 1, 1100 do redis.call('PUBLISH', 'c', s) end" 1 k`,
			"-" + errKeepsTooMuch.Error()},
		{"EXISTS k", ":0"},
	})
}
