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
			return slices.Concat(unit{{args: []string{"DUMP"}, check: func(_, sub client) (why string) {
				before, why = contents(sub[1], keys)
				return why
			}}}, u, unit{{args: []string{"invalidations"}, check: func(ref, sub client) string {
				return checkInvalidations(ref, sub, keys, before)
			}}})
		}})
	}
	return all
}

// contents returns a digest of the value and the expiry of each key.
func contents(c *conn, keys []string) (all []string, why string) {
	var request []byte
	for _, key := range keys {
		request = appendCommand(appendCommand(request, "DEBUG", "DIGEST-VALUE", key), "PEXPIRETIME", key)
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

// checkInvalidations checks that rldb tells of the keys that redis-server tells of, if they have changed.
func checkInvalidations(ref, sub client, keys, before []string) string {
	var told [2][]string
	for i, c := range []*conn{ref[0], sub[0]} {
		f, err := c.do("PING")
		for ; err == nil && f.kind == '>'; f, err = c.read() {
			for _, name := range f.elems[1].elems {
				told[i] = append(told[i], name.str())
			}
		}
		if err != nil {
			return err.Error()
		}
	}
	after, why := contents(sub[1], keys)
	for i := range after {
		if after[i] != before[i] && slices.Contains(told[0], keys[i]) && !slices.Contains(told[1], keys[i]) {
			return fmt.Sprintf("redis-server tells of %q, rldb of %q", told[0], told[1])
		}
	}
	return why
}
