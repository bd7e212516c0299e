package coordinator

import (
	"bytes"
	"container/heap"
	"encoding/binary"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/sim/coroutine"
)

// sim is a cluster in memory on one goroutine. Everything that takes time is an event of a queue, and a seed decides
// when it happens. Times are virtual microseconds.
type sim struct {
	t     testing.TB
	rng   *rand.Rand
	now   atomic.Int64
	queue simQueue
	tasks *coroutine.Tasks
	order int
	nodes []*simNode
	cut   map[[2]int]bool // no message comes from one to the other
	dup   int             // one in so many writes arrives twice; 0: none
	fixed int64           // how long every message takes; 0: as chance has it
	n     int             // owners
	// steady: no message takes much longer than the others.
	steady bool
	sent   int // calls of peers
	fault  fault
	// lose says whether a message of a kind gets lost; nil: none.
	lose func(kind string, from, to int) bool
}

const simTimeout = 500_000

type simNode struct {
	sim      *sim
	i        int
	id       Node
	eng      *faultyEngine
	store    *replica.Store
	c        *Coordinator
	down     bool
	skew     int64 // ms
	suspects map[int]bool
	reached  map[int]record.HLC // when it lost sight of others, by its clock
}

type simEvent struct {
	at    int64
	order int
	f     func()
}

type simQueue []simEvent

func (q simQueue) Len() int { return len(q) }
func (q simQueue) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].order < q[j].order
}
func (q simQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *simQueue) Push(x any)   { *q = append(*q, x.(simEvent)) }
func (q *simQueue) Pop() any {
	e := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return e
}

type simOptions struct {
	nodes, n, r, w int
	sloppy         bool
}

func simID(i int) (id Node) {
	binary.BigEndian.PutUint64(id[:], uint64(i+1))
	return id
}

func newSim(t testing.TB, seed uint64, o simOptions) *sim {
	s := &sim{t: t, rng: rand.New(rand.NewPCG(seed, 7)), cut: map[[2]int]bool{}, n: o.n}
	s.tasks = coroutine.New(s.ages, s.timer)
	for i := range o.nodes {
		x := &simNode{sim: s, i: i, id: simID(i), eng: &faultyEngine{Engine: memory.New()}, suspects: map[int]bool{}, reached: map[int]record.HLC{}}
		x.skew = s.rng.Int64N(40)
		wall := func() int64 { return 1_700_000_000_000 + s.now.Load()/1000 + x.skew }
		x.store = replica.Open(replica.Options{Engine: x.eng, Clock: record.NewClock(wall), Actor: uint64(i + 1),
			Log: slog.New(slog.DiscardHandler), Replicated: true})
		x.store.SetActiveExpire(false)
		x.c = New(Options{Store: x.store, Peers: x, R: o.r, W: o.w, Sloppy: o.sloppy, Wall: wall, Ages: s.ages,
			Random: s.rng.Int64N, Tasks: s.tasks, General: seed%2 == 0}) // so that tests see both ways
		s.nodes = append(s.nodes, x)
	}
	for _, x := range s.nodes {
		x.c.SetMembers(x)
	}
	t.Cleanup(s.close)
	return s
}

// trust sets the status of the node.
func (x *simNode) trust(current, informed, lost bool) {
	until := map[bool]time.Duration{false: replica.Never, true: replica.Forever}
	x.store.Status().Set(until[current], until[informed], lost)
}

// eachSeed runs f as a subtest for each seed below n, so that the memory of one simulation is free before the next one
// begins. Short tests run only shortSeeds of them.
func eachSeed(t *testing.T, n int, f func(t *testing.T, seed uint64)) {
	if testing.Short() {
		n = min(n, shortSeeds)
	}
	seeds(t, n, f)
}

// seeds is eachSeed with the same number of seeds in short tests.
func seeds(t *testing.T, n int, f func(t *testing.T, seed uint64)) {
	for seed := range uint64(n) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { f(t, seed) })
	}
}

const shortSeeds = 20

// close checks that nothing is left when all operations have ended.
func (s *sim) close() {
	s.run()
	for _, x := range s.nodes {
		if n := x.c.Counters(); n.Waiting != 0 || n.UnderWay != 0 {
			s.t.Errorf("node %d: %d wait, %d are under way, after all has ended", x.i, n.Waiting, n.UnderWay)
		} else {
			x.c.Close()
		}
		for i := range x.c.queues.shards {
			if m := &x.c.queues.shards[i].mu; len(m.keys) != 0 || len(m.ready) != 0 || m.draining {
				s.t.Errorf("node %d: a key's queue was left behind", x.i)
			}
		}
		x.store.Close()
	}
}

func (s *sim) after(us int64, f func()) {
	s.order++
	heap.Push(&s.queue, simEvent{s.now.Load() + us, s.order, f})
}

// ages is the clock of all nodes by which records grow old. They have been up for an hour.
func (s *sim) ages() time.Duration {
	return time.Hour + time.Duration(s.now.Load())*time.Microsecond
}

// timer is after, for tasks.
func (s *sim) timer(d time.Duration, f func()) (stop func()) {
	stopped := false
	s.after(d.Microseconds(), func() {
		if !stopped {
			f()
		}
	})
	return func() { stopped = true }
}

// step runs the next event.
func (s *sim) step() bool {
	if len(s.queue) == 0 {
		return false
	}
	e := heap.Pop(&s.queue).(simEvent)
	s.now.Store(max(s.now.Load(), e.at))
	e.f()
	return true
}

// settle runs the events of this moment.
func (s *sim) settle() {
	for len(s.queue) > 0 && s.queue[0].at <= s.now.Load() {
		s.step()
	}
}

// run runs all events.
func (s *sim) run() {
	for s.step() {
	}
}

// delay returns how long a message takes.
func (s *sim) delay() int64 {
	switch {
	case s.fixed > 0:
		return s.fixed
	case !s.steady && s.rng.IntN(8) == 0:
		return s.rng.Int64N(50_000)
	}
	return 100 + s.rng.Int64N(900)
}

// Self, Owners and Others implement Members: each slot is owned by the first nodes, in an order of its own.
func (x *simNode) Self() Node { return x.id }

func (x *simNode) Owners(slot uint16) (ids []Node) {
	n := min(x.sim.n, len(x.sim.nodes))
	for i := range n {
		ids = append(ids, x.sim.nodes[(int(slot)+i)%n].id)
	}
	return ids
}

func (x *simNode) Others(_ uint16, into []Node) []Node {
	for _, y := range x.sim.nodes[min(x.sim.n, len(x.sim.nodes)):] {
		into = append(into, y.id)
	}
	return into
}

// Version and Second implement Members: there is one ring.
func (x *simNode) Version() uint64      { return 0 }
func (x *simNode) Second(uint16) []Node { return nil }

func (s *sim) node(id Node) *simNode {
	return s.nodes[int(binary.BigEndian.Uint64(id[:]))-1]
}

// State implements Peers.
func (x *simNode) State(n Node) State {
	if x.suspects[x.sim.node(n).i] {
		return quorum.Down
	}
	return quorum.Up
}

// call sends a request to another node and its reply back. handle runs there. end is called once if no reply arrives in
// time.
func (x *simNode) call(kind string, to Node, handle func(y *simNode) func(), end func(error), keys ...engine.Key) {
	s, y := x.sim, x.sim.node(to)
	s.sent++
	if y.down && s.rng.IntN(2) == 0 {
		x.suspects[y.i] = true
		end(fmt.Errorf("refused: %w", ErrNotApplied)) // within the call
		return
	}
	over := false
	finish := func(f func(), err error) {
		if over {
			return
		}
		over = true
		if err != nil {
			x.suspects[y.i] = true
			end(err)
			return
		}
		f()
	}
	lost := x.down || s.cut[[2]int{x.i, y.i}] || s.lose != nil && s.lose(kind, x.i, y.i)
	held := 0
	var arrive func()
	arrive = func() {
		if lost || y.down {
			return
		}
		if kind == "write" && held < 20 && slices.ContainsFunc(keys, y.store.Status().Deciding) { // as remote.Server has it
			held++
			s.after(500, arrive)
			return
		}
		answer := handle(y)
		if s.cut[[2]int{y.i, x.i}] {
			return
		}
		s.after(s.delay(), func() { finish(answer, nil) })
	}
	s.after(s.delay(), arrive)
	if kind == "write" && s.dup > 0 && s.rng.IntN(s.dup) == 0 {
		s.after(s.delay()*20, arrive)
	}
	s.after(simTimeout, func() { finish(nil, fmt.Errorf("no answer from %d", y.i)) })
}

// refuses returns the error of a replica for requests by an old ring.
func (x *simNode) refuses(ring uint64) error {
	if newest := x.store.RingGate().Ring(); ring < newest && x.sim.fault != acceptsOldRings {
		return &OldRing{newest}
	}
	return nil
}

// Write implements Peers.
func (x *simNode) Write(to Node, w *WriteRequest, done func(WriteAnswer, error)) {
	w = copyRequest(w)
	kind := "write"
	if w.Conditional {
		kind = "conditional"
	}
	x.call(kind, to, func(y *simNode) func() {
		if err := y.refuses(w.Ring); err != nil {
			return func() { done(WriteAnswer{}, err) }
		}
		a := y.store1(w)
		return func() { done(a, nil) }
	}, func(err error) { done(WriteAnswer{}, err) }, keysOf(w.Records)...)
}

func copyRequest(w *WriteRequest) *WriteRequest {
	c := new(WriteRequest)
	c.Ring, c.Since, c.Conditional = w.Ring, w.Since, w.Conditional
	for _, e := range w.Records {
		e.Key.Name = bytes.Clone(e.Key.Name)
		e.Versioned = cloned(&e.Versioned)
		c.Records = append(c.Records, e)
	}
	for _, x := range w.Checks {
		x.Key.Name = bytes.Clone(x.Key.Name)
		x.Vector = slices.Clone(x.Vector)
		c.Checks = append(c.Checks, x)
	}
	return c
}

func copyKeys(keys []engine.Key) []engine.Key {
	keys = slices.Clone(keys)
	for i := range keys {
		keys[i].Name = bytes.Clone(keys[i].Name)
	}
	return keys
}

// Hash implements Peers.
func (x *simNode) Hash(to Node, ring uint64, keys []engine.Key, done func(HashAnswer, error)) {
	keys = copyKeys(keys)
	x.call("hash", to, func(y *simNode) func() {
		if err := y.refuses(ring); err != nil {
			return func() { done(HashAnswer{}, err) }
		}
		a := HashAnswer{Current: y.store.Status().Current()}
		for _, w := range y.records(keys) {
			a.Hashes = append(a.Hashes, w.Vector.Hash())
		}
		return func() { done(a, nil) }
	}, func(err error) { done(HashAnswer{}, err) })
}

// Fetch implements Peers.
func (x *simNode) Fetch(to Node, ring uint64, keys []engine.Key, done func([]record.Versioned, error)) {
	x.call("fetch", to, func(y *simNode) func() {
		if err := y.refuses(ring); err != nil {
			return func() { done(nil, err) }
		}
		ws := y.records(keys)
		return func() { done(ws, nil) }
	}, func(err error) { done(nil, err) })
}

// Digests implements Peers.
func (x *simNode) Digests(to Node, _ Ring, slots []uint16, done func([]uint64, error)) {
	x.call("digests", to, func(y *simNode) func() {
		digests := make([]uint64, len(slots))
		for i, slot := range slots {
			digests[i] = y.store.Digest(slot)
		}
		return func() { done(digests, nil) }
	}, func(err error) { done(nil, err) })
}

// Page implements Peers.
func (x *simNode) Page(to Node, _ Ring, slot uint16, from, end uint64, most int, done func([]replica.Listed, uint64, bool, error)) {
	x.call("page", to, func(y *simNode) func() {
		var answer func()
		y.store.StartRange(slot, from, end, most, func(page []replica.Listed, next uint64, more bool, err error) {
			answer = func() { done(page, next, more, err) }
		})
		return answer
	}, func(err error) { done(nil, 0, false, err) })
}

type recordsFunc func(*replica.Records)

func (f recordsFunc) Decide(r *replica.Records) { f(r) }
func (f recordsFunc) Done(*replica.Records)     {}

func (x *simNode) do(mode engine.Mode, keys []engine.Key, f func(*replica.Records)) {
	var r replica.Records
	r.Reset(x.store, mode, recordsFunc(f))
	for _, k := range keys {
		r.Key(k)
	}
	x.store.DoRecords(&r)
	if r.Err() != nil {
		x.sim.t.Fatal(r.Err())
	}
}

func (x *simNode) records(keys []engine.Key) (ws []record.Versioned) {
	x.do(replica.Read, keys, func(r *replica.Records) {
		for i := range keys {
			w, err := r.Versioned(i)
			if err != nil {
				x.sim.t.Fatal(err)
			}
			ws = append(ws, cloned(w))
		}
	})
	return ws
}

// store1 does what a replica does with a write.
func (x *simNode) store1(w *WriteRequest) (a WriteAnswer) {
	var keys []engine.Key
	for i := range w.Records {
		keys = append(keys, w.Records[i].Key)
	}
	n := len(keys)
	for i := range w.Checks {
		keys = append(keys, w.Checks[i].Key)
	}
	a.Held, a.Weak = make([]HeldAnswer, n), w.Conditional && x.store.Status().Lost()
	a.Unsure = !w.Conditional && x.store.Status().Lost()
	x.do(replica.Write, keys, func(r *replica.Records) {
		for i := range keys {
			a.Refused = a.Refused || w.Conditional && x.store.Status().Deciding(keys[i])
		}
		for i := range w.Checks {
			old, _ := r.Versioned(n + i)
			a.Refused = a.Refused || !old.Accepts(w.Checks[i].Vector)
		}
		for i := range n {
			old, _ := r.Versioned(i)
			if w.Conditional && !old.Accepts(w.Records[i].Versioned.Vector) {
				a.Refused = true
				a.Held[i].Vector = slices.Clone(old.Vector)
			}
		}
		for i := range n {
			if !a.Refused {
				old, _ := r.Versioned(i)
				known := old.Vector.Covers(w.Records[i].Versioned.Vector)
				mergeInto(r, i, &w.Records[i].Versioned, &a.Held[i])
				merged, values := record.Merge(old, &w.Records[i].Versioned), w.Records[i].Versioned.Values
				a.Held[i].Known = known || len(values) > 0 && merged.Shows(values[0].Dot)
			}
		}
	})
	return a
}

// spoil damages a node's copy of a key: it changes a byte of the value.
func (x *simNode) spoil(key string) {
	t := engine.Txn{Keys: []engine.Key{replica.KeyOf([]byte(key))}, Mode: engine.Write, Step: spoiler{}}
	if !x.eng.Try(&t) || t.Err != nil {
		x.sim.t.Fatal("the engine does not do it")
	}
}

type spoiler struct{}

func (spoiler) Decide(t *engine.Txn) {
	b := bytes.Clone(t.Old[0].Value)
	b[len(b)-1] ^= 1
	t.New[0] = engine.Change{Action: engine.Put, Meta: t.Old[0].Meta, Body: b}
}
func (spoiler) Done(*engine.Txn) {}

// whole returns a node's record of a key.
func (x *simNode) whole(key string) record.Versioned {
	return x.records([]engine.Key{replica.KeyOf([]byte(key))})[0]
}
