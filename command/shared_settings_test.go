package command

import (
	"fmt"
	"slices"
	"testing"
)

// TestSharedSettings checks which of the values of other members a node takes.
func TestSharedSettings(t *testing.T) {
	n, _ := startMember(t, func(s *Settings) { s.Forward = true })
	for _, step := range []struct {
		name  string
		stamp int
		text  string
		taken bool
	}{
		{"maxmemory-policy", 5, "allkeys-lfu", true},
		{"maxmemory-policy", 4, "volatile-ttl", false},
		{"maxmemory-policy", 5, "allkeys-lfu", false},
		{"maxmemory-policy", 5, "allkeys-lru", true},
		{"notify-keyspace-events", 1, "KE", true},
		{"maxclients", 9, "1", false},
		{"lua-time-limit", 9, "1", false}, // only with forward all
	} {
		before := len(n.config.Get("*"))
		err := n.srv.MergeSettings(fmt.Appendf(nil, `{%q:{"Stamp":%d,"Text":%q}}`, step.name, step.stamp, step.text))
		if taken := len(n.config.Get("*")) > before; taken != step.taken || err != nil {
			t.Errorf("%v: taken %v, error %v", step, taken, err)
		}
	}
	if n.srv.MergeSettings([]byte("{")) == nil {
		t.Error("a malformed message is accepted")
	}
}

// TestNothingSharedWithoutForward checks that settings and events leave a node only with forward.
func TestNothingSharedWithoutForward(t *testing.T) {
	for _, forward := range []bool{false, true} {
		n, f := startMember(t, func(s *Settings) { s.Forward, s.Events = forward, "$E" })
		c, key := n.dial(2), keyIn(t, 0, 100)
		c.do("config", "set", "NOTIFY-keyspace-events", "$E")
		c.do("set", key, "v")
		sent := slices.Contains(f.published(), "__keyevent@0__:set "+key)
		if shared := n.srv.SharedSettings() != nil; shared != forward || sent != forward {
			t.Errorf("forward %v: the setting is shared: %v, the event is sent: %v", forward, shared, sent)
		}
	}
}

// TestOwnChangeEndsWithForwardAll checks that a member agrees with the others again, after it has changed a setting alone.
func TestOwnChangeEndsWithForwardAll(t *testing.T) {
	x := startSharer(t)
	x.c.do("config", "set", "slowlog-max-len", "1")
	x.srv.shared.mu.Lock()
	theirs := fmt.Appendf(nil, `{"slowlog-max-len":{"Stamp":%d,"Text":"1"}}`, x.srv.shared.values["slowlog-max-len"].Stamp)
	x.srv.shared.mu.Unlock()
	x.setForwardAll(false)
	x.c.do("config", "set", "slowlog-max-len", "2")
	x.setForwardAll(true)
	err := x.srv.MergeSettings(theirs)
	if changes := x.config.Get("slowlog-max-len"); err != nil || changes[len(changes)-1][1] != "1" {
		t.Errorf("the changes are %v: %v", changes, err)
	}
}
