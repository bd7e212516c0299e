package integration

import (
	"fmt"
	"slices"
)

// trackingChoices switch tracking on and off. Nothing is written, so there are no messages.
func trackingChoices() []choice {
	return []choice{
		{10, func(g *gen) unit {
			args := []string{"CLIENT", "TRACKING", pick(g, "ON", "ON", "on", "OFF", "maybe")}
			for range g.IntN(4) {
				args = append(args, pick(g, []string{"BCAST"}, []string{"bcast"}, []string{"OPTIN"}, []string{"OPTOUT"}, []string{"NOLOOP"},
					[]string{"PREFIX", pick(g, "a", "ab", "b", "")}, []string{"REDIRECT", pick(g, "999999", "x", "0")}, []string{"FOO"})...)
			}
			return one(args...)
		}},
		{4, func(g *gen) unit { return one("CLIENT", "CACHING", pick(g, "YES", "no", "maybe")) }},
		{6, func(g *gen) unit { return one("CLIENT", pick(g, "TRACKINGINFO", "TRACKINGINFO", "GETREDIR")) }},
		{1, func(g *gen) unit { return one("GET", g.key()) }},
	}
}

// invalidationSetup makes the first connection track all keys.
func invalidationSetup() []unit {
	return []unit{{{args: []string{"CLIENT", "TRACKING", "ON", "BCAST"}, check: func(ref, sub client) string {
		for _, cl := range []client{ref, sub} {
			for _, args := range [][]string{{"HELLO", "3"}, {"CLIENT", "TRACKING", "ON", "BCAST"}} {
				if err := cl[0].try(args...); err != nil {
					return err.Error()
				}
			}
		}
		return ""
	}}}}
}

// invalidationChoices run commands of other families on the second connection. The first one must be told of each
// key that they change.
func invalidationChoices() []choice {
	var all []choice
	for _, c := range mixedChoices() {
		all = append(all, choice{c.weight, func(g *gen) unit {
			u := slices.DeleteFunc(c.make(g), func(s step) bool { return s.check != nil })
			var keys []string
			for i := range u {
				u[i].on, keys = 1, append(keys, u[i].args...)
			}
			var before []string
			cluster := g.cluster
			return slices.Concat(unit{{args: []string{"DUMP"}, check: func(_, sub client) (why string) {
				before, why = contents(sub[1], keys, cluster)
				return why
			}}}, u, unit{{args: []string{"invalidations"}, check: func(ref, sub client) string {
				return checkInvalidations(ref, sub, keys, before, cluster)
			}}})
		}})
	}
	return all
}

// contents returns a digest of the value and the expiry of each key. A member of a cluster has digests only of its own
// copies, so it returns the whole values.
func contents(c *conn, keys []string, cluster bool) (all []string, why string) {
	var request []byte
	for _, key := range keys {
		value := []string{"DEBUG", "DIGEST-VALUE", key}
		if cluster {
			value = []string{"DUMP", key}
		}
		request = appendCommand(appendCommand(request, value...), "PEXPIRETIME", key)
	}
	frames, err := c.pipeline(request, 2*len(keys))
	if err != nil {
		return nil, err.Error()
	}
	for pair := range slices.Chunk(frames, 2) {
		all = append(all, string(pair[0].raw)+string(pair[1].raw))
	}
	return all, ""
}

// checkInvalidations checks that rldb tells of the keys that redis-server tells of, if they have changed. In a cluster a
// message may come after the reply to the write.
func checkInvalidations(ref, sub client, keys, before []string, cluster bool) string {
	want, err := invalidated(ref[0])
	if err != nil {
		return "redis-server: " + err.Error()
	}
	got, err := invalidated(sub[0])
	after, why := contents(sub[1], keys, cluster)
	for i := range after {
		if after[i] == before[i] || !slices.Contains(want, keys[i]) {
			continue
		}
		for cluster && err == nil && !slices.Contains(got, keys[i]) {
			var f frame
			f, err = sub[0].read()
			got = appendInvalidated(got, f)
		}
		if !slices.Contains(got, keys[i]) {
			return fmt.Sprintf("redis-server tells of %q, rldb of %q; error %v", want, got, err)
		}
	}
	if err != nil {
		return err.Error()
	}
	return why
}

// invalidated returns the keys in the messages that a connection has got so far.
func invalidated(c *conn) (keys []string, _ error) {
	f, err := c.do("PING")
	for ; err == nil && f.kind == '>'; f, err = c.read() {
		keys = appendInvalidated(keys, f)
	}
	return keys, err
}

// appendInvalidated appends the keys of a message.
func appendInvalidated(keys []string, message frame) []string {
	if len(message.elems) != 2 {
		return keys
	}
	for _, name := range message.elems[1].elems {
		keys = append(keys, name.str())
	}
	return keys
}
