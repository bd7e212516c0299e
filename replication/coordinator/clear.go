package coordinator

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

const (
	clearPage  = 256  // keys that are deleted at once, all of one slot
	clearRead  = 16   // those that this node lacks, because they are read first
	clearAhead = 8    // pages that are deleted at the same time
	clearSlots = 1024 // slots that are compared with other members at once
)

// Clear deletes all keys of some slots (FLUSHALL), a page at a time, and returns how many it has deleted. Clear ends at
// the first error, and keys that are written in the meantime may stay. It waits, so it needs a goroutine of its own.
//
// Some keys may be missing here, because they were written while this node was away, or because it has lost them.
// Repair would bring them back later. So Clear also deletes the keys that only other members have. As many members must
// reply as a read needs.
func (c *Coordinator) Clear(slots *replica.SlotSet) (int64, error) {
	x := &clearing{c: c, pages: task.NewCalls[cleared](c.o.Tasks)}
	var all []uint16
	for slot := range uint16(engine.Slots) {
		if slots.Has(slot) {
			all = append(all, slot)
		}
	}
	var err error
	x.done.keys, err = c.clearLogged(0, all)
	for some := range slices.Chunk(all, clearSlots) {
		if err == nil {
			err = x.clearSlots(some)
		}
	}
	x.awaitPages(0)
	err = cmp.Or(x.done.err, err, c.store.Commit(x.done.pos))
	var answer *Error
	if err != nil && x.done.sent && !errors.As(err, &answer) {
		err = c.inDoubt(err) // some keys are deleted, or may be
	}
	return x.done.keys, err
}

// clearing is a Clear under way.
type clearing struct {
	c     *Coordinator
	pages *task.Calls[cleared]
	done  cleared // the sum of the pages that have ended
}

// cleared is the result of the deletion of a page.
type cleared struct {
	keys int64
	sent bool // deletions were sent to other nodes
	pos  engine.Position
	err  error // the first one
}

// clearSlots starts to delete the keys of some slots.
func (x *clearing) clearSlots(slots []uint16) error {
	others, err := x.compare(slots)
	if err != nil {
		return err
	}
	for i, slot := range slots {
		for _, node := range others[i] {
			if err := x.clearMissing(slot, node); err != nil {
				return err
			}
		}
		if err := x.clearOwn(slot); err != nil {
			return err
		}
	}
	return nil
}

// clearOwn starts to delete the keys of a slot that this node has.
func (x *clearing) clearOwn(slot uint16) error {
	for left := x.c.store.SlotKeys(slot); left > 0; left -= clearPage { // however many are written in the meantime
		var keys []engine.Key
		if err := x.c.store.ScanSlot(slot, clearPage, x.c.milli(), true, func(name []byte, _ record.Type) {
			keys = append(keys, replica.KeyOf(slices.Clone(name)))
		}); err != nil {
			return err
		}
		if len(keys) > 0 {
			x.startPage(keys, false)
		}
		if len(keys) < clearPage {
			break
		}
		x.awaitPages(0) // otherwise the next scan would return the same keys
	}
	return x.done.err
}

// startPage starts to delete keys of one slot. If readFirst is set, it deletes what a quorum holds, and not only what
// this node holds.
func (x *clearing) startPage(keys []engine.Key, readFirst bool) {
	x.awaitPages(clearAhead - 1)
	x.pages.Start(func(done func(cleared)) {
		x.c.run(func() {
			r, err := x.c.routeOf(keys[0].Slot, Quorum{}, false)
			if err != nil {
				done(cleared{err: err})
				return
			}
			w := newOverwrite(r, keys, x.decide)
			w.readFirst, w.clears = readFirst, true
			err = w.runAlone(nil)
			done(cleared{int64(len(w.records)), w.stored, w.pos, err})
			w.countRest()
		})
	})
}

// decide deletes all keys that have a value, or may have one.
//
// A SET that has arrived below such a value is about to be reissued. A tombstone would uncover it, and the log could take
// it twice. So with the logs the keys get covers.
func (x *clearing) decide(old []found) (changes []change, _ error) {
	var cover func(*record.Versioned, record.Dot) record.Versioned
	if x.c.o.Log != nil && x.c.o.Log.TakesStrings() {
		cover = (*record.Versioned).Cover
	}
	for i := range old {
		if old[i].damaged || old[i].record.Winner(x.c.milli()) != nil {
			changes = append(changes, change{key: i, deletes: true, merge: cover})
		}
	}
	return changes, nil
}

// awaitPages waits until at most that many pages are under way.
func (x *clearing) awaitPages(most int) {
	for x.pages.Open() > most {
		page, sum := x.pages.Next(), &x.done
		sum.sent, sum.pos, sum.err = sum.sent || page.sent, max(sum.pos, page.pos), cmp.Or(sum.err, page.err)
		if page.err == nil {
			sum.keys += page.keys
		}
	}
}

// compared is what a member reports about its copies of some slots.
type compared struct {
	node    Node
	slots   []uint16
	indexes []int           // of the slots
	targets []quorum.Target // the member as a replica of each slot
	current bool
	digests []uint64 // parallel to slots; nil: the member has not replied
	newer   uint64   // the decision that it uses, if it rejects an older one
}

// compare returns, for each slot, the members whose copy differs from this node's. It fails if fewer members reply than
// a read of a key needs, because then it is not known which keys there are.
func (x *clearing) compare(slots []uint16) (others [][]Node, err error) {
	for restarts := 0; ; restarts++ {
		var newer uint64
		others, newer, err = x.compareOnce(slots)
		if err == nil || newer == 0 || restarts == maxRestarts || !x.c.awaitRing(x.c.o.Tasks, newer) {
			return others, err
		}
	}
}

// compareOnce also returns the newer decision that other members use, if any does.
func (x *clearing) compareOnce(slots []uint16) (others [][]Node, newer uint64, err error) {
	c := x.c
	routes, heard := make([]route, len(slots)), make([]int, len(slots))
	var members []*compared
	for i, slot := range slots {
		r, err := c.routeOf(slot, Quorum{}, false)
		if err != nil {
			return nil, 0, err
		}
		routes[i] = r.covering()
		self, targets := routes[i].readers()
		if self.Current || c.o.Sloppy {
			heard[i] = 1
		}
		for _, t := range targets {
			at := slices.IndexFunc(members, func(m *compared) bool { return m.node == t.Node })
			if at < 0 {
				at = len(members)
				members = append(members, &compared{node: t.Node})
			}
			m := members[at]
			m.slots, m.indexes, m.targets = append(m.slots, slot), append(m.indexes, i), append(m.targets, t)
		}
	}
	var all task.Group
	for _, m := range members {
		all.Go(c.o.Tasks, func() { m.ask(c, routes[0].ring) })
	}
	all.Wait()
	others = make([][]Node, len(slots))
	for _, m := range members {
		newer = max(newer, m.newer)
		for j, digest := range m.digests {
			i, t := m.indexes[j], m.targets[j]
			if digest != c.store.Digest(m.slots[j]) {
				others[i] = append(others[i], m.node)
			}
			if t.Count != quorum.Second && (c.o.Sloppy || t.Owner() && m.current) {
				heard[i]++
			}
		}
	}
	for i, r := range routes {
		if need := min(r.R, len(r.owners)); heard[i] < need {
			return nil, newer, &Error{quorum.ClusterDown.ReadError(heard[i], need)}
		}
	}
	return others, 0, nil
}

// ask asks for the digests, and before that whether the member is current: a hash of any key tells that.
func (m *compared) ask(c *Coordinator, ring uint64) {
	hash, err := task.Await(context.Background(), c.o.Tasks, func(done func(HashAnswer, error)) {
		c.o.Peers.Hash(m.node, ring, []engine.Key{replica.KeyOf([]byte("any"))}, done)
	})
	m.current = hash.Current
	if err == nil {
		m.digests, err = task.Await(context.Background(), c.o.Tasks, func(done func([]uint64, error)) {
			c.o.Peers.Digests(m.node, Ring{Number: ring}, m.slots, done)
		})
	}
	m.newer = newerRing(err)
	if err != nil || len(m.digests) != len(m.slots) {
		m.digests = nil
	}
}

// clearMissing starts to delete the keys of a slot that a member has and this node does not.
func (x *clearing) clearMissing(slot uint16, node Node) error {
	for from, more := uint64(0), true; more && x.done.err == nil; {
		page, err := task.Await(context.Background(), x.c.o.Tasks, func(done func([]replica.Listed, error)) {
			end := func(l []replica.Listed, next uint64, m bool, err error) {
				if m && next <= from {
					err = cmp.Or(err, errAnswer)
				}
				from, more = next, m
				done(l, err)
			}
			x.c.o.Peers.Page(node, Ring{Number: x.c.version()}, slot, from, 0, clearPage, end)
		})
		if err != nil {
			return errUnlisted
		}
		keys, err := x.missing(page)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(keys, clearRead) {
			x.startPage(some, true)
		}
	}
	return x.done.err
}

// missing returns the keys of a page that this node does not have as the member has them, and that its own scan does
// not return.
func (x *clearing) missing(page []replica.Listed) (missing []engine.Key, err error) {
	if len(page) == 0 {
		return nil, nil
	}
	keys := make([]engine.Key, len(page))
	for i := range page {
		keys[i] = page[i].Key
	}
	_, err = x.c.local(x.c.o.Tasks, replica.Read, keys, func(r *replica.Records) {
		missing = nil
		for i := range page {
			w, err := r.Versioned(i)
			if err != nil || w.Winner(x.c.milli()) == nil && (page[i].Hash == 0 || w.Vector.Hash() != page[i].Hash) {
				missing = append(missing, keys[i])
			}
		}
	})
	return missing, err
}
