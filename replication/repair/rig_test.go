package repair

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// A cluster of Repairs over memory engines in one process, in a bubble of fake time. Calls between them
// are function calls, which take latency and can fail.
const latency = time.Millisecond

type cluster struct {
	t      *testing.T
	n, w   int
	sloppy bool
	rate   int64
	slow   bool // engines finish transactions later
	// gainRate is Options.RebalanceRate.
	gainRate int64
	view     View // but for Self
	began    time.Time

	mu    sync.Mutex
	nodes map[ring.ID]*testNode
	down  map[[2]ring.ID]bool // the first considers the second down; calls between them fail
	calls map[string]int      // by kind
	sent  map[[2]ring.ID]int  // records written from one to the other
	ring  uint64              // of the next view
	keeps bool                // nodes keep marks
	quiet time.Duration       // Options.Quiet

	setAside func(context.Context) error // Options.SetAside
	told     []string                    // lines of the log
	bytes    int                         // of values, and of what pages list
	actor    uint64
	lose     func(kind string) bool // the answer of a call that was carried out
	heavy    map[string]bool        // names of records that no call can carry
	// refuse makes a call for reaping fail.
	refuse func(kind string, from, to ring.ID) bool
	// before is called before each call; it may be nil.
	before func(kind string, from, to ring.ID)
}

type testNode struct {
	id     ring.ID
	c      *cluster
	store  *replica.Store
	repair *Repair
	actor  uint64
	eng    engine.Engine
	marks  paper
	ring   uint64 // the ring that it uses

	stopped  chan struct{}
	sweeping sync.WaitGroup
}

// inCluster runs f in a cluster whose members are named by letters. The owners of a slot are n members from its
// number on.
func inCluster(t *testing.T, members string, set func(c *cluster), f func(c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, began: time.Now(), n: 3, w: 2, sloppy: true, nodes: map[ring.ID]*testNode{}, down: map[[2]ring.ID]bool{}, calls: map[string]int{}, sent: map[[2]ring.ID]int{}}
		c.setMembers(members)
		if set != nil {
			set(c)
		}
		for _, m := range members {
			c.start(byte(m), false)
		}
		defer c.close()
		f(c)
	})
}

func (c *cluster) setMembers(members string) {
	var ids []ring.ID
	for _, m := range []byte(members) {
		ids = append(ids, named(m))
	}
	owners := make([][]ring.ID, len(ids))
	for i := range ids {
		for j := range min(c.n, len(ids)) {
			owners[i] = append(owners[i], ids[(i+j)%len(ids)])
		}
	}
	c.view = View{Ring: c.ring, Members: ids, Owners: func(slot uint16) []ring.ID { return owners[int(slot)%len(ids)] }}
}

// newRepair completes the options with goroutines and the system's clock.
func newRepair(o Options) *Repair {
	o.Tasks, o.Random = task.NewReal(), rand.Uint64
	o.Wall = func() int64 { return time.Now().UnixMilli() }
	if o.Ages == nil {
		o.Ages = o.Tasks.Now
	}
	return New(o)
}

// start starts a node with an empty engine.
func (c *cluster) start(name byte, lost bool) *testNode { return c.startOn(name, lost, disk{}) }

// startOn starts a node on the content of a directory.
func (c *cluster) startOn(name byte, lost bool, d disk) *testNode {
	c.mu.Lock()
	c.actor++
	n := &testNode{id: named(name), c: c, actor: c.actor, stopped: make(chan struct{})}
	c.mu.Unlock()
	log := slog.New(slog.NewTextHandler(&lines{c: c, who: name}, nil))
	var eng engine.Engine = d.engine()
	if c.slow {
		eng = slowEngine{eng}
	}
	n.eng = eng
	n.store = replica.Open(replica.Options{
		Engine: eng, Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() }), Actor: n.actor, Log: log, Replicated: true, Manual: true,
	})
	n.sweeping.Go(n.sweeps)
	var keeper Keeper
	if c.keeps {
		n.marks.b = d.marks
		keeper = &n.marks
	}
	n.repair = newRepair(Options{Ages: c.ages, Store: n.store, Marks: keeper, SetAside: c.setAside, Quiet: c.quiet, Peers: n, N: c.n, W: c.w, Sloppy: c.sloppy, Lost: lost, Timeout: testTimeout, Rate: c.rate, RebalanceRate: c.gainRate, Log: log})
	c.mu.Lock()
	c.nodes[n.id] = n
	view := c.view
	c.mu.Unlock()
	view.Self = n.id
	n.adopt(&view)
	n.repair.Start()
	return n
}

// ages is the clock of ages, the same on all nodes.
func (c *cluster) ages() time.Duration { return time.Since(c.began) }

// sweeps calls Sweep once a second. The store would do it ten times as often, which would take most of the time of
// these tests.
func (n *testNode) sweeps() {
	for {
		select {
		case <-n.stopped:
			return
		case <-time.After(time.Second):
			n.store.Sweep()
		}
	}
}

// lines collects the log of a node.
type lines struct {
	c   *cluster
	who byte
}

func (l *lines) Write(b []byte) (int, error) {
	l.c.mu.Lock()
	defer l.c.mu.Unlock()
	l.c.told = append(l.c.told, string(l.who)+" "+string(b))
	return len(b), nil
}

// heard returns how many lines of a node's log contain a text.
func (c *cluster) heard(name byte, what string) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, line := range c.told {
		if line[0] == name && strings.Contains(line, what) {
			n++
		}
	}
	return n
}

func (c *cluster) stop(name byte) {
	n := c.node(name)
	c.mu.Lock()
	delete(c.nodes, n.id)
	c.mu.Unlock()
	n.repair.Close()
	close(n.stopped)
	n.sweeping.Wait()
	time.Sleep(2 * testTimeout) // fake time, in which everything under way ends
	if err := n.store.Close(); err != nil {
		c.t.Error(err)
	}
}

func (c *cluster) close() {
	for id := range c.nodes {
		c.stop(id[0])
	}
}

func (c *cluster) node(name byte) *testNode {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[named(name)]
}

// changeView gives every node a new view.
func (c *cluster) changeView(members string) {
	c.setMembers(members)
	for _, n := range c.nodes {
		v := c.view
		v.Self = n.id
		n.adopt(&v)
	}
}

// suspect makes some nodes consider another one down, and the other way round.
func (c *cluster) suspect(name byte, by string) {
	for _, b := range []byte(by) {
		c.oneWay(b, name)
		c.oneWay(name, b)
	}
}

func (c *cluster) oneWay(from, to byte) {
	if n := c.node(from); n != nil {
		n.repair.MemberDown(named(to))
	}
	c.mu.Lock()
	c.down[[2]ring.ID{named(from), named(to)}] = true
	c.mu.Unlock()
}

func (c *cluster) answers(name byte, to string) {
	for _, b := range []byte(to) {
		c.mu.Lock()
		delete(c.down, [2]ring.ID{named(b), named(name)})
		delete(c.down, [2]ring.ID{named(name), named(b)})
		c.mu.Unlock()
		for _, p := range [][2]byte{{b, name}, {name, b}} {
			if n := c.node(p[0]); n != nil {
				n.repair.MemberUp(named(p[1]))
			}
		}
	}
}

// wait lets fake time pass until all are current, and fails after a minute.
func (c *cluster) wait(what string, f func() bool) {
	c.t.Helper()
	for range 6000 {
		if f() {
			return
		}
		time.Sleep(10 * time.Millisecond)
		synctest.Wait()
	}
	c.t.Fatalf("not within a minute: %s", what)
}

func (c *cluster) waitCurrent() {
	c.t.Helper()
	c.wait("all are current", func() bool {
		for _, n := range c.nodes {
			if !n.repair.Current() {
				return false
			}
		}
		return true
	})
}

// foreign returns the number of hints.
func (c *cluster) foreign() (n int64) {
	for _, x := range c.nodes {
		n += x.repair.Counters().Foreign
	}
	return n
}

// sentTo returns how many records one node has sent to another.
func (c *cluster) sentTo(from, to byte) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sent[[2]ring.ID{named(from), named(to)}]
}

func keyOf(slot uint16, i int) engine.Key {
	name := fmt.Appendf(nil, "key %d %d", slot, i)
	return engine.Key{Slot: slot, Hash: engine.Hash(name), Name: name}
}

// merging stores a record like the write of another node.
type merging struct {
	w *record.Versioned
	m record.Versioned
}

func (s *merging) Decide(t *replica.Records) {
	ours, err := t.Versioned(0)
	if err != nil {
		panic(err)
	}
	s.m = record.Merge(ours, s.w)
	if s.m.Vector.Hash() != t.Hash(0) {
		t.Put(0, &s.m)
	}
}
func (s *merging) Done(*replica.Records) {}

func (n *testNode) store1(k engine.Key, w *record.Versioned) {
	var t replica.Records
	t.Reset(n.store, engine.Write, &merging{w: w})
	t.Key(k)
	n.store.DoRecords(&t)
	if t.Err() != nil {
		panic(t.Err())
	}
}

// get returns a node's record.
func (n *testNode) get(k engine.Key) record.Versioned {
	b, err := n.repair.read([]engine.Key{k}, 1<<30)
	if err != nil {
		panic(err)
	}
	if len(b.entries) == 0 {
		return record.Versioned{}
	}
	return b.entries[0].Versioned
}

// set overwrites what the first of some nodes holds with a value, or with a delete if it is "", on all of them.
func (c *cluster) set(k engine.Key, value string, nodes string) record.Versioned {
	first := c.node(nodes[0])
	old := first.get(k)
	dot := record.Dot{Actor: first.actor, HLC: first.store.Clock().After(old.Floor(nil), time.Now().UnixMilli())}
	w := old.Delete(dot)
	if value != "" {
		w = old.Put(dot, record.NewValue([]byte(value), 0))
	}
	for _, m := range []byte(nodes) {
		c.node(m).store1(k, &w)
	}
	return w
}

// show returns the values of a record on each node.
func (c *cluster) show(k engine.Key) string {
	var all []string
	for _, m := range c.view.Members {
		n := c.node(m[0])
		if n == nil {
			continue
		}
		w := n.get(k)
		text := fmt.Sprintf("%c:", m[0])
		if w.IsZero() {
			text += "nothing"
		} else if len(w.Values) == 0 {
			text += "deleted"
		}
		for i := range w.Values {
			text += "[" + string(w.Values[i].Value) + "]"
		}
		all = append(all, text)
	}
	return strings.Join(all, " ")
}

func (c *cluster) want(k engine.Key, want string) {
	c.t.Helper()
	if got := c.show(k); got != want {
		c.t.Fatalf("%s\nwant %s", got, want)
	}
}

func (c *cluster) waitFor(what, names string) {
	c.t.Helper()
	c.wait(what, func() bool {
		for _, m := range []byte(names) {
			if !c.node(m).repair.Current() {
				return false
			}
		}
		return true
	})
}
