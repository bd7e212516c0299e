package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// logOf returns the entries that a node has of a slot's log.
func (n *node) logOf(slot uint16) []stored {
	spaces := replica.Spaces(slot)
	return slices.DeleteFunc(slices.Clone(n.disk.slots[slot]), func(s stored) bool { return !slices.Contains(spaces, s.key.Space) })
}

// logDifference is difference for the logs.
func (c *cluster) logDifference() string {
	same := func(a, b stored) bool { return a.key.Is(&b.key) && a.meta == b.meta && bytes.Equal(a.data, b.data) }
	for _, key := range slices.Concat(c.keys(), allObjects()) {
		slot, owners := keyOf(key).Slot, c.ownersOf(key)
		first := owners[0].logOf(slot)
		for _, n := range c.nodes {
			switch own := n.logOf(slot); {
			case slices.Contains(owners, n) && !slices.EqualFunc(own, first, same):
				return fmt.Sprintf("the log of %s has %d entries at n%d, and %d others at n%d",
					key, len(first), owners[0].number, len(own), n.number)
			case !slices.Contains(owners, n) && n.in && len(own) > 0:
				return fmt.Sprintf("n%d has the log of %s, which is not its own", n.number, key)
			}
		}
	}
	return ""
}

// finalRead has an operation carried out by each owner of its key in turn.
func (c *cluster) finalRead(v verb, key string) {
	for _, n := range c.ownersOf(key) {
		o := &operation{verb: v, keys: []string{key}}
		c.await(o, n.process, 2*time.Second)
		if o.end != ok {
			c.w.fault("at last %v: %v", o, o.err)
		}
	}
}

// await starts an operation, and waits for its end for some time.
func (c *cluster) await(o *operation, at *process, most time.Duration) {
	o.startAt(at, c.history)
	for end := c.w.now + most; o.end == under && c.w.now < end; {
		c.w.run(c.w.now + time.Millisecond)
	}
}

// checkLogs is check for a run with logs. Its last reads are part of the histories.
func (c *cluster) checkLogs() {
	for _, key := range allObjects() {
		c.finalRead(size, key)
		ops := slices.Clone(c.history.byKey[key])
		if typeOf(key) == record.List {
			c.finalRead(size, key+"+")
			second := slices.Clone(c.history.byKey[key+"+"])
			ops = append(ops, slices.DeleteFunc(second, func(o *operation) bool { return o.verb == shift })...)
		}
		c.checkLinear(key, ops, objectModel)
	}
	for _, key := range allKeys() {
		if key[0] == 's' { // it stays plain
			c.checkKey(key)
			continue
		}
		if len(c.history.byKey[key]) == 0 {
			continue
		}
		c.finalRead(get, key)
		ops := c.history.byKey[key]
		for _, o := range ops {
			c.checkSeen(key, o, slices.Index(o.keys, key))
		}
		last := ops[len(ops)-1]
		for _, o := range ops[len(ops)-c.o.N:] {
			if key[0] != 'x' && o.sawValue() != last.sawValue() {
				c.w.fault("owners are apart: %v and %v", o, last)
			}
		}
		switch {
		case key[0] == 'x':
			c.checkLifetimes(key, ops)
		case !c.o.Sloppy:
			c.checkStrict(key, ops)
			c.checkLinear(key, ops, registerModel(key))
		}
	}
}

// checkLinear checks that one server could have given the answers.
func (c *cluster) checkLinear(key string, ops []*operation, model porcupine.Model) {
	var history []porcupine.Operation
	for _, o := range ops {
		if o.end == no {
			continue
		}
		x := porcupine.Operation{Input: o, Call: 2 * int64(o.began), Return: math.MaxInt64}
		if o.end == ok {
			x.Return = 2*int64(o.ended) + 1
		}
		history = append(history, x)
	}
	switch porcupine.CheckOperationsTimeout(model, history, searchTime) {
	case porcupine.Illegal:
		ops = slices.DeleteFunc(slices.Clone(ops), func(o *operation) bool { return o.end == no })
		slices.SortFunc(ops, func(a, b *operation) int { return cmp.Compare(a.number, b.number) })
		var text strings.Builder
		for _, o := range ops {
			fmt.Fprint(&text, "\n    ", o)
		}
		c.w.fault("the history of %s is not linearizable:%s", key, &text)
	case porcupine.Unknown:
		c.undecided++
	}
}

// searchTime bounds the search for an order of one history. It grows quickly with the operations whose outcome is unknown.
const searchTime = 5 * time.Second

// objectModel has the items of an object's two keys as its state. Those of a counter are all 0.
var objectModel = porcupine.Model{
	Init: func() any { return [2][]int{} },
	Equal: func(a, b any) bool {
		x, y := a.([2][]int), b.([2][]int)
		return slices.Equal(x[0], y[0]) && slices.Equal(x[1], y[1])
	},
	Step: func(state, input, _ any) (bool, any) {
		o, keys, result := input.(*operation), state.([2][]int), 0
		first, kind := &keys[0], typeOf(o.keys[0])
		if strings.HasSuffix(o.keys[0], "+") {
			first = &keys[1]
		}
		result = len(*first)
		switch o.verb {
		case add:
			at, item := result, o.item
			if kind == record.String {
				item = 0
			} else if kind != record.List {
				at, _ = slices.BinarySearch(*first, item)
			}
			*first, result = slices.Insert(slices.Clone(*first), at, item), result+1
		case drop:
			*first = slices.DeleteFunc(slices.Clone(*first), func(item int) bool { return item == o.item })
			result -= len(*first)
		case wipe:
			*first = nil
		case pop, shift:
			if result > 0 {
				result, *first = (*first)[0], (*first)[1:]
			}
			if result > 0 && o.verb == shift {
				keys[1] = append(slices.Clone(keys[1]), result)
			}
		}
		return o.end != ok || o.result == result, keys
	},
}

// registerModel has the value of a key as its state.
func registerModel(key string) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, _ any) (bool, any) {
			o := input.(*operation)
			at := slices.Index(o.keys, key)
			right := o.end != ok || o.verb == set || strings.Join(o.seen[at], "") == state
			switch o.verb {
			case set, swap:
				state = o.values[at]
			case del:
				state = ""
			}
			return right, state
		},
	}
}

// checkTidy checks that, without further commands, the logs keep nothing but values, and that these are sound.
func (c *cluster) checkTidy() {
	left := func() string {
		for _, n := range c.nodes {
			if p := n.process; n.in && (p.replication.Status().Logs.Claims > 0 || p.store.Freeing()) {
				return fmt.Sprintf("n%d has %d claims, or removed pages", n.number, p.replication.Status().Logs.Claims)
			}
		}
		return cmp.Or(c.unreaped(), c.unsettled())
	}
	for end := c.w.now + settleTime; left() != "" && c.w.now < end; {
		c.w.run(c.w.now + 500*time.Millisecond)
	}
	if what := left(); what != "" {
		c.w.fault("not everything is removed within %v: %s", settleTime, what)
	}
	for _, n := range c.nodes {
		if !n.in {
			continue
		}
		if err := replica.Check(n.disk, func(fault string) { c.w.fault("n%d: %s", n.number, fault) }); err != nil {
			c.w.fault("n%d: %v", n.number, err)
		}
	}
}

// Each and Get implement engine.Reader.
func (d *disk) Each(slot uint16, space uint8, f func(engine.Key, engine.Meta)) error {
	for _, s := range d.slots[slot] {
		if s.key.Space == space {
			f(s.key, s.meta)
		}
	}
	return nil
}

func (d *disk) Get(k engine.Key) (engine.Entry, error) {
	at, found := d.find(&k)
	if !found {
		return engine.Entry{}, nil
	}
	s := &d.slots[k.Slot][at]
	return engine.Entry{Found: true, Meta: s.meta, Value: s.data}, nil
}
