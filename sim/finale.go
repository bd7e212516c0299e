package sim

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/replication/replica"
)

// Finale is a step of an operator that follows the checks of a run. Clients work meanwhile, and the checks are
// repeated afterwards.
type Finale uint8

// The finales.
const (
	NoFinale    Finale = iota
	ForcedJoin         // a member is removed by force, and joins again with its data: CLUSTER JOIN with FORCE
	Recovery           // a majority of the members is lost, and the others go on: CLUSTER RECOVER FORCE
	Shrinking          // members leave until fewer than N are left, and others join
	RollingLoss        // each member in turn loses its data as soon as it is safe to stop
	Blocking           // clients wait for the items of a list; only with logs
)

// finaleOf returns the finale of a seed. The modulus has no factor in common with those of the other options.
func finaleOf(seed uint64) Finale {
	switch seed % 29 {
	case 3:
		return Recovery
	case 5:
		return ForcedJoin
	case 7, 19:
		return Shrinking
	case 11, 23:
		return RollingLoss
	case 13:
		return Blocking
	}
	return NoFinale
}

// finaleWork is how long clients work in one part of a finale.
const finaleWork = 2 * time.Second

func (c *cluster) playFinale() {
	switch c.o.Finale {
	case ForcedJoin:
		c.joinByForce()
	case Recovery:
		c.recover()
	case Shrinking:
		c.shrink()
	case RollingLoss:
		c.rollOver()
	case Blocking:
		if c.o.Logs {
			c.block()
		}
	}
}

// members returns the nodes that are members, in random order.
func (c *cluster) members() []*node {
	all := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.in })
	c.w.chance.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// addNode returns a further machine that is to join.
func (c *cluster) addNode() *node {
	number := len(c.nodes)
	n := &node{w: c.w, net: c.net, o: c.o, number: number, disk: newDisk(), history: c.history, council: c.council}
	n.wish, n.peer = change.Join, fmt.Sprint("host", number)
	binary.BigEndian.PutUint64(n.id[:], uint64(number+1))
	for i, other := range c.nodes {
		c.net.cut[i] = append(c.net.cut[i], false)
		if p := other.process; p != nil {
			p.links = append(p.links, newLinks(p, number+1)[number])
		}
	}
	c.net.cut = append(c.net.cut, make([]bool, number+1))
	c.nodes = append(c.nodes, n)
	c.net.nodes = c.nodes
	return n
}

// workWithFaults lets clients work for finaleWork from now on, and injects faults that lose no data.
func (c *cluster) workWithFaults() {
	w, h := c.w, c.harm
	c.work(w.now + finaleWork)
	for range 3 {
		w.after(w.between(0, finaleWork), func() {
			n, d := c.members()[0], w.between(50*time.Millisecond, time.Second)
			switch w.chance.IntN(3) {
			case 0:
				h.kill(n, d)
			case 1:
				h.cutLink(n, d)
			case 2:
				h.messages(d)
			}
		})
	}
}

// endFinale lets the clients and the faults of workWithFaults end, and checks the cluster.
func (c *cluster) endFinale() {
	c.w.run(c.w.now + finaleWork + patience)
	c.harm.end()
	c.checkAtRest()
}

// strayKey is a plain key that only the node has which joins by force.
const strayKey = "stray"

// joinByForce removes a member without its data, and lets it join again under a new ID with its disk. Its plain
// records must reach their owners. Its logs must be set aside whole, and must not disturb those of the cluster.
// (The keys that were set aside are merged with ordinary commands, which is no part of the simulation.)
func (c *cluster) joinByForce() {
	w, old := c.w, c.members()[0]
	c.work(w.now + finaleWork/2)
	w.run(w.now + finaleWork/2)
	old.process.locally(old.process.store, engine.Write, keyOf(strayKey), func(t *replica.Txn) { t.Set(0, []byte("v"), 0) })
	held := old.disk.copied()
	c.harm.note("forced join", "n%d is removed by force, with %d keys", old.number, held.keys)
	old.die()
	c.council.remove(old)
	w.run(w.now + w.between(0, time.Second))

	n := c.addNode()
	n.disk, n.boot = held.copied(), old.boot
	c.harm.join(n, n.peer)
	c.workWithFaults()
	c.endFinale()
	if c.ownersOf(strayKey)[0].copyOf(strayKey) == nil {
		w.fault("the plain key that n%d has joined with is lost", n.number)
	}
	n.checkSetAside(held)
}

// setAside is exact.Options.SetAside. As in a real node, the first copy counts.
func (n *node) setAside(context.Context, string) error {
	if n.aside == nil {
		n.aside = n.disk.copied()
	}
	return nil
}

// checkSetAside checks that the node has set aside all entries that the objects' logs had on a disk.
func (n *node) checkSetAside(held *disk) {
	same := func(a, b stored) bool { return a.key.Is(&b.key) && a.meta == b.meta && bytes.Equal(a.data, b.data) }
	before, aside := &node{disk: held}, &node{disk: newDisk()}
	if n.aside != nil {
		aside.disk = n.aside
	}
	for _, key := range allObjects() {
		slot := keyOf(key).Slot
		if !slices.EqualFunc(before.logOf(slot), aside.logOf(slot), same) {
			n.w.fault("n%d has dropped the log of %s, and has not set it aside", n.number, key)
		}
	}
}

// localStep is a replica.Step that only decides.
type localStep func(*replica.Txn)

func (f localStep) Decide(t *replica.Txn) { f(t) }
func (localStep) Done(*replica.Txn)       {}

// locally runs a transaction on this process's own copy of a key.
func (p *process) locally(s *replica.Store, mode engine.Mode, key engine.Key, decide localStep) {
	t := new(replica.Txn)
	t.Reset(s, mode, p.time.milli(), decide)
	t.Key(key)
	p.atOnce = true
	s.Do(t)
	p.atOnce = false
	if t.Err() != nil {
		p.node.w.fault("n%d cannot use its own copy of %s: %v", p.node.number, key.Name, t.Err())
	}
}
