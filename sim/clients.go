package sim

import (
	"fmt"
	"slices"
	"time"
)

// clients simulates clients that work on a few keys of each sort. All values are different.
//
//	r…     registers: SET, GET, DEL and SWAP
//	rare…  the same, but used so rarely that some stay deleted until they are reaped
//	m…     pairs of registers in one slot, written together
//	s…     RLDB.PUT, RLDB.GET, RLDB.DEL
//	x…     values that expire
type clients struct {
	c     *cluster
	until time.Duration
	last  map[string]*operation // the last show of each key that succeeded
	puts  map[string]int        // number of puts without a context since then
	items map[string][]int      // those that clients have tried to add to each object
	count int
}

var keySorts = []struct {
	sort   string
	n      int
	weight int // how often the sort is used
}{{"r", 6, 6}, {"rare", 50, 1}, {"m", 2, 2}, {"s", 3, 3}, {"x", 3, 2}}

// work starts the clients.
func (c *cluster) work(until time.Duration) {
	x := &clients{c: c, until: until, last: map[string]*operation{}, puts: map[string]int{}, items: map[string][]int{}}
	x.count = 100 * len(c.history.ops) // above the values of earlier clients
	for range c.o.Clients {
		c.w.after(c.w.between(0, 50*time.Millisecond), x.next)
	}
}

// next begins an operation of a client. The client continues after its end.
func (x *clients) next() {
	w := x.c.w
	if w.now > x.until {
		return
	}
	again := func() { w.after(w.between(time.Millisecond, x.c.o.Think), x.next) }
	if !x.begin(x.draw(), again) {
		w.after(20*time.Millisecond, x.next)
	}
}

// begin begins an operation at a node, usually an owner of the key. It returns false if there is
// none.
func (x *clients) begin(o *operation, then func()) bool {
	w := x.c.w
	var all []*process
	for _, n := range x.c.nodes {
		if p := n.process; p != nil && p.time.ready() && (p.owns(keyOf(o.keys[0]).Slot) || w.one(20)) {
			all = append(all, p)
		}
	}
	if len(all) == 0 {
		return false
	}
	o.at = all[w.chance.IntN(len(all))]
	if o.at.stopped { // the operation begins when the process continues, long after the client has given up
		w.after(patience, then)
	} else {
		o.then = then
	}
	if more := x.following(o); more != nil {
		o.at.do(func() { startPipeline(append(more, o), o.at, x.c.history) })
	} else {
		o.at.do(func() { o.start(x.c.history) })
	}
	return true
}

// following returns further operations for a pipeline with an operation, or nil.
func (x *clients) following(o *operation) (more []*operation) {
	if !x.c.o.Pipelines || o.keys[0][0] != 'r' || o.verb == del {
		return nil
	}
	for _, n := range x.c.w.chance.Perm(keySorts[0].n)[:3] {
		next := &operation{verb: o.verb, keys: []string{fmt.Sprint("r", n)}}
		if o.values != nil {
			next.values = []string{x.value()}
		}
		if next.keys[0] != o.keys[0] {
			more = append(more, next)
		}
	}
	return more
}

// draw returns a random operation.
func (x *clients) draw() *operation {
	w := x.c.w
	if x.c.o.Logs && w.one(2) {
		return x.object()
	}
	if x.c.o.Contest && w.one(3) {
		return x.pair(fmt.Sprint("m", x.spell()%2))
	}
	if x.c.o.Contest {
		return x.register(fmt.Sprint("rare", x.spell()%50))
	}
	total := 0
	for _, s := range keySorts {
		total += s.weight
	}
	at := w.chance.IntN(total)
	for _, s := range keySorts {
		at -= s.weight
		if at >= 0 {
			continue
		}
		key := fmt.Sprint(s.sort, w.chance.IntN(s.n))
		switch s.sort {
		case "m":
			return x.pair(key)
		case "s":
			return x.siblings(key)
		case "x":
			return x.expiring(key)
		}
		return x.register(key)
	}
	panic("unreachable")
}

// spell returns a number that chooses the keys of a contest. Each is new at first, and gets a few dozen operations.
func (x *clients) spell() int { return int(x.c.w.now / (100 * time.Millisecond)) }

func (x *clients) value() string {
	x.count++
	return fmt.Sprint("v", x.count)
}

func (x *clients) register(key string) *operation {
	switch n := x.c.w.chance.IntN(20); {
	case n < 7:
		return &operation{verb: set, keys: []string{key}, values: []string{x.value()}}
	case n < 13:
		return &operation{verb: get, keys: []string{key}}
	case n < 16:
		return &operation{verb: del, keys: []string{key}}
	}
	return &operation{verb: swap, keys: []string{key}, values: []string{x.value()}}
}

func (x *clients) pair(key string) *operation {
	keys := []string{"{" + key + "}a", "{" + key + "}b"}
	switch x.c.w.chance.IntN(4) {
	case 0:
		return &operation{verb: set, keys: keys, values: []string{x.value(), x.value()}}
	case 1:
		return &operation{verb: swap, keys: keys, values: []string{x.value(), x.value()}}
	case 2:
		return &operation{verb: del, keys: keys[:1]}
	}
	return &operation{verb: get, keys: keys}
}

func (x *clients) siblings(key string) *operation {
	last := x.last[key]
	switch n := x.c.w.chance.IntN(10); {
	case n < 3 || last == nil:
		o := &operation{verb: show, keys: []string{key}}
		x.c.w.after(0, func() { x.remember(o) })
		return o
	case n < 6 && len(last.seen[0])+x.puts[key] < 8: // far below the number from which the oldest are dropped
		x.puts[key]++
		return &operation{verb: put, keys: []string{key}, values: []string{x.value()}}
	case n < 9:
		return &operation{verb: putTo, keys: []string{key}, values: []string{x.value()}, of: last, vector: last.vector}
	}
	return &operation{verb: remove, keys: []string{key}, of: last, vector: last.vector}
}

// remember keeps a show that succeeds, because later operations need its context.
func (x *clients) remember(o *operation) {
	then := o.then
	o.then = func() {
		if o.end == ok {
			x.last[o.keys[0]], x.puts[o.keys[0]] = o, 0
		}
		if then != nil {
			then()
		}
	}
}

func (x *clients) expiring(key string) *operation {
	w := x.c.w
	switch n := w.chance.IntN(8); {
	case n < 3:
		ttl := w.between(20*time.Millisecond, 2*time.Second)
		return &operation{verb: setex, keys: []string{key}, values: []string{x.value()}, ttl: ttl}
	case n < 7:
		return &operation{verb: get, keys: []string{key}}
	}
	return &operation{verb: del, keys: []string{key}}
}

// allKeys returns all keys that clients use.
func allKeys() (keys []string) {
	for _, s := range keySorts {
		for i := range s.n {
			key := fmt.Sprint(s.sort, i)
			if s.sort == "m" {
				keys = append(keys, "{"+key+"}a", "{"+key+"}b")
			} else {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return keys
}
