package sim

import (
	"slices"
	"time"

	"github.com/rldb/rldb/collection"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// A recovery may lose acknowledged writes, but nothing that a survivor holds. So the history begins again: writes of
// what the survivors hold take the place of all earlier operations. The usual checks then apply.

// operatorDelay is the time from the loss of a majority to the recovery. All commands under way end meanwhile.
const operatorDelay = 7 * time.Second

// recover loses at least half of the members while clients work, gives them up, and replaces them.
func (c *cluster) recover() {
	w, h, all := c.w, c.harm, c.members()
	left := 1 + w.chance.IntN(len(all)/2)
	survivors, lost := slices.Clone(all[:left]), all[left:]
	if w.one(2) {
		survivors = append(survivors, c.beginChange(lost[0])...)
	}
	c.council.stalled = true
	c.work(w.now + finaleWork)
	w.run(w.now + w.between(0, finaleWork/2))
	h.isolate(survivors[0], finaleWork/2) // so that the survivors differ
	w.run(w.now + w.between(0, finaleWork/2))
	for _, n := range lost {
		if !n.died {
			n.die()
		}
	}
	h.note("recovery", "only %d of %d members survive", left, len(all))
	w.run(w.now + finaleWork + operatorDelay)

	c.restartHistory(survivors)
	for _, n := range lost {
		n.in = false
	}
	c.council.stalled = false
	w.tell("RING the members that do not answer are given up")
	c.council.publish(c.council.news().rings, c.council.news().second)
	for _, old := range lost {
		if slices.ContainsFunc(survivors, func(n *node) bool { return n.peer == old.peer }) {
			continue
		}
		w.after(w.between(0, finaleWork), func() { h.join(c.addNode(), old.peer) })
	}
	c.workWithFaults()
	w.run(w.now + finaleWork)
	c.workWithFaults() // the first clients may have found too few members
	c.endFinale()
}

// beginChange begins a change of the ring: a node joins, or a member that is to be lost leaves, or is replaced. It
// returns the newcomers.
func (c *cluster) beginChange(doomed *node) (newcomers []*node) {
	switch c.w.chance.IntN(3) {
	case 0:
		doomed.wish = change.Leave
	case 1:
		newcomers = append(newcomers, c.addNode())
		c.harm.join(newcomers[0], newcomers[0].peer)
	case 2:
		doomed.die()
		newcomers = append(newcomers, c.addNode())
		c.harm.join(newcomers[0], doomed.peer)
	}
	c.w.run(c.w.now + councilEvery)
	return newcomers
}

// restartHistory replaces the operations on each key by writes of what the survivors hold.
func (c *cluster) restartHistory(survivors []*node) {
	h := c.history
	for _, key := range allKeys() {
		h.byKey[key] = c.heldWrites(key, survivors)
	}
	if !c.o.Logs {
		return
	}
	for _, key := range allObjects() {
		h.byKey[key] = c.heldItems(key, survivors)
		if typeOf(key) == record.List {
			h.byKey[key+"+"] = c.heldItems(key+"+", survivors)
		}
	}
}

// heldWrites returns writes of the values that the survivors have of a string, all at the same time.
//
// The plain values must stay. With logs, a string may have values in the log, in a claim and in its plain record, and
// which one counts depends on moves that are under way. So each of them may or may not take effect.
func (c *cluster) heldWrites(key string, survivors []*node) (writes []*operation) {
	var merged record.Versioned
	for _, n := range survivors {
		own := decode(n.copyOf(key))
		merged = record.Merge(&merged, &own)
	}
	var values []string
	for i := range merged.Values {
		values = append(values, c.history.minted[keyDot{key, merged.Values[i].Dot}].value)
	}
	mayBeLogged := c.o.Logs && key[0] != 's'
	if mayBeLogged {
		values = append(values, loggedValues(key, survivors)...)
	}
	for _, v := range slices.Compact(slices.Sorted(slices.Values(values))) {
		o := *c.history.writer[key+" "+v]
		o.keys = []string{key}
		o.values = []string{v}
		o.seen = nil
		o.of = nil
		o.settled = false
		o.began, o.ended, o.end = 0, c.w.now, ok
		if o.verb != setex {
			o.verb = set
		}
		if mayBeLogged {
			o.ended, o.end = forever, maybe
		}
		c.history.writer[key+" "+v] = &o
		writes = append(writes, &o)
	}
	return writes
}

// loggedValues returns the values that nodes have of a string in their logs and claims.
func loggedValues(key string, nodes []*node) (values []string) {
	for _, n := range nodes {
		p := n.process
		p.locally(p.store.Holders(0)[0], engine.Read, keyOf(key), func(t *replica.Txn) {
			if v, ok := t.Get(0); ok {
				values = append(values, string(v))
			}
		})
		for _, s := range n.logOf(keyOf(key).Slot) {
			claim, err := slotlog.DecodeClaim(s.data)
			r, notRecord := record.Decode(s.data)
			switch {
			case string(s.key.Name) != key:
			case err == nil && claim.Value != nil && !claim.Parked:
				values = append(values, string(claim.Value.Value))
			case notRecord == nil && r.Dot.Actor != slotlog.Shown: // it is parked
				values = append(values, string(r.Value))
			}
		}
	}
	return values
}

// heldItems returns operations that build an object as the newest copy among the survivors has it.
func (c *cluster) heldItems(key string, survivors []*node) (adds []*operation) {
	p := newestLog(keyOf(key).Slot, survivors)
	if p == nil {
		return nil
	}
	var held []int
	p.locally(p.store.Holders(0)[0], engine.Read, keyOf(key), func(t *replica.Txn) { held = itemsOf(t, typeOf(key)) })
	for i, item := range held {
		o := &operation{verb: add, keys: []string{key}, at: p, item: item, result: i + 1}
		o.began, o.ended, o.end = time.Duration(i), time.Duration(i), ok
		adds = append(adds, o)
	}
	return adds
}

// newestLog returns the process with the newest complete copy of a slot's log, or nil if no node has one.
func newestLog(slot uint16, nodes []*node) (newest *process) {
	var version slotlog.Version
	for _, n := range nodes {
		p := n.process
		p.atOnce = true
		p.store.Logged().State(slot, func(s slotlog.State, _ error) {
			if !s.Incomplete && s.Version.Compare(version) > 0 {
				newest, version = p, s.Version
			}
		})
		p.atOnce = false
	}
	return newest
}

// itemsOf returns the items of an object. Later clients name only those of lists, so the others are just numbered.
func itemsOf(t *replica.Txn, kind record.Type) (held []int) {
	if kind == record.String {
		counter := operation{verb: size}
		counter.count(t)
		return make([]int, counter.result)
	}
	v := openObject(t, 0, kind)
	for i := range items(v.Len()) {
		if l, ok := v.(*collection.List); ok {
			held = append(held, itemOf(l.At(int64(i*elements))))
		} else {
			held = append(held, i+1)
		}
	}
	return held
}
