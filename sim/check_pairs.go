package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// grow adds a member to a set, unless the key has a string. Like swap it shows the previous value.
const grow verb = "GROW"

// isSet reports whether a value that an operation has seen is a set. Each of its members follows a plus sign.
func isSet(value string) bool { return strings.HasPrefix(value, "+") }

// shown returns the value of key i.
func shown(t *replica.Txn, i int) (value string, found bool) {
	v, found := t.Get(i)
	if !found || t.Type(i) == record.String {
		return string(v), found
	}
	set := openObject(t, i, record.Set).(*collection.Set)
	for m := range set.All() {
		value = withMember(value, string(m))
	}
	return value, true
}

func withMember(set, member string) string {
	members := append(strings.Split(set, "+"), member)
	slices.Sort(members)
	return strings.Join(members, "+")
}

// grow decides on an operation of that verb, and reports whether it writes.
func (o *operation) grow(t *replica.Txn) bool {
	if t.Exists(0) && t.Type(0) != record.Set {
		return false
	}
	set := openObject(t, 0, record.Set)
	set.(*collection.Set).Add([]byte(o.values[0]))
	storeObject(t, 0, record.Set, set)
	return true
}

// checkPairs is check for a run with a Schedule.
func (c *cluster) checkPairs() {
	for keys := range slices.Chunk(c.pairs, 2) {
		var ops []*operation
		for _, key := range keys {
			c.finalRead(get, key)
			c.checkLastWrite(key)
			for _, o := range c.history.byKey[key] {
				if o.keys[0] == key {
					ops = append(ops, c.promised(o))
				}
			}
		}
		c.checkLinear(fmt.Sprint(keys), ops, pairModel)
	}
}

// promised returns an operation without what sloppy quorums do not promise: a GET during the faults may see anything, and a
// SET may take effect late, or never.
func (c *cluster) promised(o *operation) *operation {
	x := *o
	switch {
	case !c.o.Sloppy || o.end != ok:
	case o.verb == set:
		x.end = maybe
	case o.verb == get && o.began < c.healed:
		x.end = no
	}
	return &x
}

// closeTimes is how far the clocks of two nodes may be apart. Without a majority they decide which write is the later one.
const closeTimes = 3 * time.Millisecond

// checkLastWrite checks that a write which has begun after all others is there at last. A collection may hide a SET.
func (c *cluster) checkLastWrite(key string) {
	ops := c.history.byKey[key]
	last := ops[len(ops)-1]
	for _, o := range ops {
		overlaps := func(x *operation) bool { return x != o && x.end != no && x.writes() && x.ended > o.began-closeTimes }
		if o.end != ok || !o.wrote || o.values == nil || last.end != ok || slices.ContainsFunc(ops, overlaps) {
			continue
		}
		final := last.sawValue()
		if !slices.Contains(strings.Split(final, "+"), o.values[slices.Index(o.keys, key)]) && !(o.verb == set && isSet(final)) {
			c.w.fault("an acknowledged write is lost: %v; at last %v", o, last)
		}
	}
}

// pairModel has the values of two keys as its state.
var pairModel = porcupine.Model{
	Init: func() any { return [2]string{} },
	Step: func(state, input, _ any) (bool, any) {
		o, values := input.(*operation), state.([2]string)
		for i, key := range o.keys {
			v := &values[key[len(key)-1]-'a']
			if o.end == ok && o.verb != set && strings.Join(o.seen[i], "") != *v {
				return false, nil
			}
			switch {
			case o.verb == set, o.verb == swap:
				*v = o.values[i]
			case o.verb == del:
				*v = ""
			case o.verb == grow && (*v == "" || isSet(*v)):
				*v = withMember(*v, o.values[i])
			}
		}
		return true, values
	},
}
