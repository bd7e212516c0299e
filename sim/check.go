package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// copyOf returns the record that a node has of a key, or nil.
func (n *node) copyOf(key string) []byte {
	k := replica.KeyOf([]byte(key))
	if i, found := n.disk.find(&k); found {
		return n.disk.slots[k.Slot][i].data
	}
	return nil
}

// ownersOf returns the nodes that own a key.
func (c *cluster) ownersOf(key string) (all []*node) {
	r := c.council.news().rings.Current
	for _, i := range r.Owners(keyOf(key).Slot) {
		for _, n := range c.nodes {
			if n.id == r.Members()[i].ID {
				all = append(all, n)
			}
		}
	}
	return all
}

// keys returns the keys of the run, without the objects.
func (c *cluster) keys() []string {
	switch {
	case c.o.Groups:
		return groupKeys
	case c.o.Schedule != nil:
		return c.pairs
	}
	return allKeys()
}

// difference describes a key whose owners have different records, or that another node has, or
// returns "".
func (c *cluster) difference() string {
	for _, key := range c.keys() {
		owners := c.ownersOf(key)
		for _, n := range c.nodes {
			switch own := n.copyOf(key); {
			case slices.Contains(owners, n):
				if first := owners[0].copyOf(key); !bytes.Equal(first, own) {
					return fmt.Sprintf("%s is %s at n%d and %s at n%d",
						key, describe(first), owners[0].number, describe(own), n.number)
				}
			case own != nil:
				return fmt.Sprintf("n%d holds %s, which is not its own: %s", n.number, key, describe(own))
			}
		}
	}
	if c.o.Logs {
		return c.logDifference()
	}
	return ""
}

func describe(data []byte) string {
	if data == nil {
		return "nothing"
	}
	dot := func(d record.Dot) string {
		return fmt.Sprintf("%x:%d.%d", d.Actor>>48, d.HLC.Milli()-epoch, uint16(d.HLC))
	}
	r := decode(data)
	var parts []string
	for _, d := range r.Vector {
		parts = append(parts, dot(d))
	}
	for i := range r.Values {
		parts = append(parts, fmt.Sprintf("%q(%s)", r.Values[i].Value, dot(r.Values[i].Dot)))
	}
	return fmt.Sprint(parts)
}

func decode(data []byte) (r record.Versioned) {
	if data != nil {
		if err := r.Decode(data); err != nil {
			panic(err)
		}
	}
	return r
}

// check compares the final records with each other, and with what clients were told.
func (c *cluster) check() {
	if what := c.difference(); what != "" {
		c.w.fault("owners are apart: %s", what)
	}
	for _, key := range allKeys() {
		c.checkKey(key)
	}
	c.checkFinalReads()
	for _, key := range allKeys() {
		if !c.o.Sloppy && (key[0] == 'r' || key[0] == '{') {
			c.checkStrict(key, c.history.byKey[key])
		}
	}
}

// final returns the values that a key has in the end, as they were first stored.
func (c *cluster) final(key string) (values []string) {
	r := decode(c.ownersOf(key)[0].copyOf(key))
	for i := range r.Values {
		m, known := c.history.minted[keyDot{key, r.Values[i].Dot}]
		if !known {
			c.w.fault("%s has a value that was never stored", key)
			continue
		}
		values = append(values, m.value)
	}
	return values
}

func (c *cluster) checkKey(key string) {
	ops := c.history.byKey[key]
	final := c.final(key)
	for _, v := range final {
		if o := c.history.writer[key+" "+v]; o == nil || o.end == no {
			c.w.fault("%s has %q at last, which was not written: %v", key, v, o)
		}
	}
	for _, o := range ops {
		at := slices.Index(o.keys, key)
		c.checkSeen(key, o, at)
		if o.end != ok || !o.writes() {
			continue
		}
		if o.values != nil && !slices.Contains(final, o.values[at]) {
			c.checkMissing(key, o, at, ops)
		}
		if o.verb != set && o.verb != setex && o.verb != put {
			c.checkOverwritten(key, o, at, final)
		}
	}
	if key[0] == 'x' {
		c.checkExpired(key, ops)
		c.checkLifetimes(key, ops)
	}
}

// checkSeen checks that a value had been written when it was read. The client of a refused operation has read nothing,
// whatever a run that did not count has seen.
func (c *cluster) checkSeen(key string, o *operation, at int) {
	if o.seen == nil || o.end == no {
		return
	}
	for _, v := range o.seen[at] {
		x := c.history.writer[key+" "+v]
		if x == nil || x.began > o.ended || x.end == no {
			c.w.fault("%v read %q, which was not written by then: %v", o, v, x)
		}
	}
}

// checkMissing checks an acknowledged write whose value is missing in the end. A write that may have
// seen the value must have overwritten it. Or it expired so long ago that it was reaped: at once, if
// the clock of the node that made it was an hour slow.
func (c *cluster) checkMissing(key string, o *operation, at int, ops []*operation) {
	if o.verb == setex && o.expire <= c.milli()-time.Minute.Milliseconds() {
		return
	}
	for _, x := range ops {
		if x == o || !x.writes() || x.end == no || x.ended < o.began {
			continue
		}
		switch x.verb {
		case put:
		case putTo, remove:
			if slices.Contains(x.of.seen[0], o.values[at]) {
				return
			}
		default:
			return
		}
	}
	c.w.fault("an acknowledged write is lost: %v; there is %s", o, describe(c.ownersOf(key)[0].copyOf(key)))
}

// checkOverwritten checks that the values are gone which an acknowledged write had seen and
// overwritten.
func (c *cluster) checkOverwritten(key string, o *operation, at int, final []string) {
	seen := o.seen
	if o.of != nil {
		seen = o.of.seen
	}
	for _, v := range seen[at] {
		if slices.Contains(final, v) {
			c.w.fault("%s has %q at last, which was overwritten: %v", key, v, o)
		}
	}
}

// version returns the write whose value an operation saw, or nil if it saw none.
func (c *cluster) version(key string, o *operation, at int) *operation {
	if len(o.seen[at]) == 0 {
		return nil
	}
	return c.history.writer[key+" "+o.seen[at][0]]
}

// checkStrict checks that a read sees what was acknowledged before it began, that no read goes back,
// and that no value is overwritten by two operations that have both seen it.
func (c *cluster) checkStrict(key string, ops []*operation) {
	swapped := map[string]*operation{}
	for _, o := range ops {
		at := slices.Index(o.keys, key)
		if o.seen == nil || o.end != ok {
			continue
		}
		saw := c.version(key, o, at)
		if o.verb != get && saw != nil {
			v := o.seen[at][0]
			if swapped[v] != nil {
				c.w.fault("%q of %s was overwritten twice: %v and %v", v, key, swapped[v], o)
			}
			swapped[v] = o
		}
		for _, x := range ops {
			c.checkOrder(key, o, saw, x)
		}
	}
}

// checkOrder checks that an operation o did not see an older version than an operation x that ended
// before o began. saw is the write that o saw. The version of x is its own write, or the one that it
// saw.
func (c *cluster) checkOrder(key string, o, saw, x *operation) {
	if x.end != ok || x.ended >= o.began {
		return
	}
	newer := x
	if !x.writes() {
		newer = c.version(key, x, slices.Index(x.keys, key))
		if newer == nil {
			return
		}
	}
	switch {
	case saw == newer:
	case saw == nil:
		if !c.deletedSince(key, newer, o) {
			c.w.fault("a read missed a write: %v saw nothing of %v", o, newer)
		}
	case saw.end == ok && saw.ended < newer.began:
		c.w.fault("a read went back: %v saw %v, and not %v", o, saw, newer)
	}
}

// deletedSince reports whether a DEL may have taken effect after a write and before the end of a
// read.
func (c *cluster) deletedSince(key string, write, read *operation) bool {
	return write.verb == del || slices.ContainsFunc(c.history.byKey[key], func(x *operation) bool {
		return x.verb == del && x.writes() && x.end != no && x.ended >= write.began && x.began <= read.ended
	})
}

// sawValue returns the value that a GET has seen, or "".
func (o *operation) sawValue() string {
	if o.verb != get || len(o.seen) == 0 || len(o.seen[0]) == 0 {
		return ""
	}
	return o.seen[0][0]
}

// checkExpired checks that a process does not return a value after it has treated it as expired.
func (c *cluster) checkExpired(key string, ops []*operation) {
	judged := map[*process]int64{} // the latest time at which each process has executed a command
	byStart := func(a, b *operation) int { return cmp.Compare(a.began, b.began) }
	for _, o := range slices.SortedStableFunc(slices.Values(ops), byStart) {
		if x := c.history.writer[key+" "+o.sawValue()]; x != nil && x.expire <= judged[o.at] {
			c.w.fault("an expired value was shown again: %v saw %v, which expired at %d; it has judged by %d before",
				o, x, x.expire, judged[o.at])
		}
		judged[o.at] = max(judged[o.at], o.now)
	}
}

// expiryTolerance is how much too early or too late a value may expire.
const expiryTolerance = time.Second

// checkLifetimes checks that values live as long as requested, whichever nodes set and read them.
func (c *cluster) checkLifetimes(key string, ops []*operation) {
	for _, x := range ops {
		if x.verb != setex || x.end != ok || !x.settled {
			continue
		}
		for _, o := range ops {
			if o.verb != get || o.end != ok || !o.settled || o.began < x.began {
				continue
			}
			passed := time.Duration(o.now-x.now) * time.Millisecond // by the clocks of the nodes
			// A leader reads its clock at some time during the command.
			if off := passed - min(max(passed, o.began-x.ended), o.ended-x.began); off.Abs() > expiryTolerance {
				c.w.fault("a time to live is off by %v: %v judged by %v", off, x, o)
				return
			}
			if o.began > x.ended+x.ttl+expiryTolerance && o.sawValue() == x.values[0] {
				c.w.fault("a value lives for too long: %v saw %v", o, x)
				return
			}
		}
	}
}

// checkFinalReads checks that each owner of a key returns the value that it has.
func (c *cluster) checkFinalReads() {
	for _, key := range allKeys() {
		r := decode(c.ownersOf(key)[0].copyOf(key))
		for _, n := range c.ownersOf(key) {
			if n.process == nil {
				continue
			}
			o := &operation{verb: get, keys: []string{key}, at: n.process}
			o.start(c.history)
			for end := c.w.now + 2*time.Second; o.end == under && c.w.now < end; {
				c.w.run(c.w.now + 5*time.Millisecond)
			}
			want := ""
			if v := r.Winner(o.now); v != nil {
				want = string(v.Value)
			}
			if o.end != ok || o.sawValue() != want {
				c.w.fault("at last %v, where %s holds %q: %v", o, key, want, o.err)
			}
		}
	}
}

// checkReaped checks that, without further faults, all nodes forget which keys are deleted or
// expired and which versions were overwritten, and nothing else. A record can be dated ahead, if its
// node did not know the time. It is kept until that time, so it is only compared between its owners.
func (c *cluster) checkReaped() {
	want, ahead := map[string][]byte{}, map[string]bool{}
	for _, key := range allKeys() {
		n := c.ownersOf(key)[0]
		ahead[key] = n.datedAhead(key)
		if !n.dead(key) {
			want[key] = n.copyOf(key)
		}
	}
	for end := c.w.now + settleTime; c.unreaped() != "" && c.w.now < end; {
		c.w.run(c.w.now + 500*time.Millisecond)
	}
	if what := c.unreaped(); what != "" {
		c.w.fault("dead or long records are not reaped within %v: %s", settleTime, what)
	}
	c.w.run(c.w.now + 2*time.Second) // a record that is left somewhere would spread
	for _, key := range allKeys() {
		first := c.ownersOf(key)[0].copyOf(key)
		for _, n := range c.ownersOf(key) {
			if got := n.copyOf(key); !bytes.Equal(got, first) || !ahead[key] && !c.preserved(want[key], got) {
				c.w.fault("%s is %s at n%d after reaping, and was %s", key, describe(got), n.number, describe(want[key]))
			}
		}
	}
}

// preserved reports whether reaping has kept what it must keep of a record. The record is unchanged,
// or it was long and still has the same values and the same greatest time, so that later writes are
// newer for every node.
func (c *cluster) preserved(was, is []byte) bool {
	if bytes.Equal(was, is) {
		return true
	}
	x, y := decode(was), decode(is)
	return x.Spent() > c.o.MostSpent && y.Spent() <= c.o.MostSpent && y.Vector.Max() == x.Vector.Max() &&
		slices.EqualFunc(x.Values, y.Values, func(v, u record.Value) bool {
			return v.Dot == u.Dot && v.ExpireAt == u.ExpireAt && v.Cut == u.Cut && bytes.Equal(v.Value, u.Value)
		})
}

// dead reports whether all values that a node has of a key are deleted or expired.
func (n *node) dead(key string) bool {
	r := decode(n.copyOf(key))
	alive := func(v record.Value) bool { return !v.Expired(n.process.time.milli()) }
	return !r.IsZero() && !slices.ContainsFunc(r.Values, alive)
}

// datedAhead reports whether a version that a node has of a key is later than the node's time.
func (n *node) datedAhead(key string) bool {
	r := decode(n.copyOf(key))
	return !r.IsZero() && r.Vector.Max().Milli() > n.process.time.milli()+record.MaxAhead
}

// unreaped describes a record that is dead or has a long version vector, or returns "".
func (c *cluster) unreaped() string {
	for _, key := range allKeys() {
		for _, n := range c.nodes {
			if r := decode(n.copyOf(key)); !n.datedAhead(key) && (n.dead(key) || r.Spent() > c.o.MostSpent) {
				return fmt.Sprintf("n%d holds %s: %s", n.number, key, describe(n.copyOf(key)))
			}
		}
	}
	return ""
}
