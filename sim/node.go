package sim

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
	"github.com/rldb/rldb/sim/coroutine"
)

// node is one machine of the cluster. It outlives its processes.
type node struct {
	w       *world
	net     *network
	o       *Options
	number  int
	id      ring.ID
	disk    *disk
	powered bool // the machine runs, so it resets connections to processes that have ended
	boot    int  // number of power losses
	slow    bool
	older   bool          // its next process runs version 0.2.0
	lag     int           // it hears only one in so many news of the ring; 0: all
	skew    time.Duration // of its wall clock
	saved   *clock.Saved  // the time of its last process, as saved on the disk
	actor   uint64        // for a planted fault: the name of all its processes in dots
	process *process      // nil if none runs
	aside   *disk         // the disk at the time when the logs of a former membership were set aside
	history *history
	council *council
	member
}

// process is one run of rldb on a node.
type process struct {
	node    *node
	number  uint64 // unique in the cluster
	alive   bool
	older   bool     // it runs version 0.2.0: see versions.go
	stopped bool     // by SIGSTOP
	held    []func() // what must happen when it continues
	atOnce  bool     // the disk answers immediately, because the caller cannot wait for events
	flushes int      // as long as there are any, the disk answers immediately, too
	idle    bool     // a call of replication.Idle is due

	tasks       *coroutine.Tasks
	links       []*link // by number of the node; nil for its own
	lastID      uint64  // of a call or connection
	store       *replica.Store
	engine      *store
	time        *timekeeper
	clock       *record.Clock
	replication *replication.Node
	news        *news               // the newest that it knows
	members     coordinator.Members // the members by which commands are routed
	group       slotlog.Group       // the last one that it has begun as the sequencer
	ops         []*operation        // operations of clients that have not ended
}

// epoch is the time of the wall clock at the beginning of a run, in Unix ms.
const epoch = 1_700_000_000_000

// How often a process does these things. The disk is synced only with fsync everysec.
const (
	syncEvery         = time.Second
	sweepEvery        = time.Second
	completenessEvery = time.Second
)

// start starts a process with the data on the disk, if the node is a member.
func (n *node) start() {
	if !n.in || n.died {
		return
	}
	w := n.w
	w.order++
	p := &process{node: n, number: w.order, alive: true}
	n.process, n.powered = p, true
	n.chooseVersion(p)
	w.tell("n%d starts: %d keys", n.number, n.disk.keys)
	log := slog.New(&logs{w: w, name: fmt.Sprintf("n%d", n.number)})
	p.tasks = p.newTasks()
	p.keepsTime()
	p.clock = record.NewClock(p.time.milli)
	p.clock.SetKnown(p.time.ready())
	n.o.Bugs.beforeStart(n.disk)
	p.openStore(log)
	p.links = newLinks(p, len(n.net.nodes))
	p.replicate(log)
	p.news = n.kept
	p.setView(n.view(p.news))
	p.replication.Adopt()
	p.every(completenessEvery, p.noteCompleteness)
	p.replication.Start()
	p.every(lookEvery, p.lookAtLinks)
	p.after(w.between(0, gossipEvery), p.gossips)
	p.after(w.between(0, syncEvery), func() { p.every(syncEvery, p.sync) })
	p.after(w.between(0, sweepEvery), func() { p.every(sweepEvery, p.sweep) })
}

func (p *process) openStore(log *slog.Logger) {
	n, w := p.node, p.node.w
	p.engine = &store{
		d: n.disk, fsync: n.o.Fsync, slow: p.diskDelay, seen: n.history.stored(n),
		later: func(d time.Duration, f func()) { p.after(d, f) },
	}
	n.o.Bugs.engine(p)
	actor := w.chance.Uint64() | 1
	if n.o.Bugs.SameActor {
		if n.actor == 0 {
			n.actor = actor
		}
		actor = n.actor
	}
	p.atOnce = true
	p.store = replica.Open(replica.Options{
		Engine: p.engine, Clock: p.clock, Actor: actor, Log: log, Replicated: true, Manual: true,
		Random: w.chance.Uint64, MostSpent: n.o.MostSpent,
	})
	p.atOnce = false
}

// replicate opens the process's part in replication, as main does, with the planted faults.
func (p *process) replicate(log *slog.Logger) {
	n, o, bugs := p.node, p.node.o, &p.node.o.Bugs
	own := replication.Options{
		Store: p.store, Transport: p, N: o.N, R: o.R, W: o.W, Sloppy: o.Sloppy, Lost: !p.complete(), Marks: n.disk,
		Timeout: timeout, Quiet: quiet, Tasks: p.tasks, Ages: p.age, Wall: p.time.milli, Random: n.w.chance.Uint64,
		Log: log, Publish: func(channel, message []byte) {}, Observe: func(t record.HLC) { p.clock.Observe(t) },
		General: o.Long, Faults: bugs.between(p),
	}
	if o.Logs {
		// A newcomer has never been in another cluster here, so it cannot tell by that that it has lost nothing.
		own.Logs = &replication.Logs{Keeper: &n.disk.logs, Serve: p.serve, Lost: n.disk.logs != nil && !p.intact()}
		own.Logs.SetAside = n.setAside
		own.Logs.Spans = func() bool { return o.Receipts }
	}
	if g := n.council.c.groups; g != nil {
		g.wire(p, &own)
	}
	if o.Schedule != nil && o.Schedule.Pieces {
		own.Faults.Logs.SmallParts = true
	}
	own.Faults.Logs.ParksAll = o.Seed%3 != 1
	if bugs.NoMarks {
		own.Marks = nil
	}
	p.atOnce = true
	p.replication = replication.New(own)
	p.atOnce = false
}

// complete reports whether the disk has everything that the node has acknowledged, by the rule of
// main.
func (p *process) complete() bool {
	return p.store.Stats().Keys > 0 && p.intact()
}

// intact reports whether the disk says that it has lost nothing.
func (p *process) intact() bool {
	n := p.node
	return repair.IsComplete(n.disk.completeness, strconv.Itoa(n.boot)) || n.o.Bugs.TailCounts
}

// noteCompleteness notes on the disk whether the node lacks data.
func (p *process) noteCompleteness() {
	n := p.node
	n.disk.completeness = repair.CompletenessLine(p.replication.Lost(), n.o.Fsync == always, strconv.Itoa(n.boot))
}

func (p *process) sync() {
	if p.node.o.Fsync == everysec {
		p.node.disk.sync()
	}
}

func (p *process) sweep() {
	p.atOnce = true // Sweep cannot wait for events
	p.store.Sweep()
	p.atOnce = false
}

// diskDelay returns how long the next access of the disk takes.
func (p *process) diskDelay() time.Duration {
	w := p.node.w
	switch {
	case p.atOnce || p.flushes > 0 || p.store != nil && p.store.Sealed(): // Store.Empty cannot wait for events either
		return 0
	case p.node.slow && w.one(2):
		return w.between(time.Millisecond, 60*time.Millisecond)
	case p.node.o.SlowDisks && w.one(6):
		return w.between(50*time.Microsecond, 4*time.Millisecond)
	}
	return 0
}

func (p *process) now() time.Duration { return p.node.w.now }

// Dead records are reaped thirty times as soon as in a real node. To make this as safe, records also
// age thirty times as fast.
const (
	haste = 30
	quiet = time.Minute / haste
)

func (p *process) age() time.Duration { return haste * p.node.w.now }

// do calls f in the process. If the process is stopped, it calls f when the process continues, and
// never if the process has ended.
func (p *process) do(f func()) {
	switch {
	case !p.alive:
	case p.stopped:
		p.held = append(p.held, f)
	default:
		f()
	}
}

func (p *process) after(d time.Duration, f func()) *event {
	return p.node.w.after(d, func() { p.do(f) })
}

// every calls f now, and then again each time that d has passed.
func (p *process) every(d time.Duration, f func()) {
	f()
	p.after(d, func() { p.every(d, f) })
}

// newTasks returns the tasks of this process. When it ends, they are abandoned where they wait.
func (p *process) newTasks() *coroutine.Tasks {
	return coroutine.New(p.now, func(d time.Duration, f func()) (stop func()) { return p.after(d, f).stop })
}

// stop and resume are SIGSTOP and SIGCONT.
func (p *process) stop() { p.stopped = true }

func (p *process) resume() {
	p.stopped = false
	held := p.held
	p.held = nil
	for _, f := range held {
		p.do(f)
	}
}

// end kills the process. The operations of its clients end without an answer.
func (p *process) end() {
	p.alive, p.node.process = false, nil
	p.tasks.Abandon()
	for _, x := range slices.Clone(p.ops) {
		x.over(errGone)
	}
}

func (p *process) setView(v *replication.View) {
	p.time.join(v)
	p.replication.SetView(v)
	p.noteCompleteness() // the node may lack slots that it has in the new view
}

// owns reports whether commands for a slot are routed to this process.
func (p *process) owns(slot uint16) bool { return slices.Contains(p.members.Owners(slot), p.node.id) }

// linkTo returns the link to a node, or nil.
func (p *process) linkTo(id ring.ID) *link {
	for _, l := range p.links {
		if l != nil && p.node.net.nodes[l.to].id == id {
			return l
		}
	}
	return nil
}

// Up implements replication.Transport.
func (p *process) Up(id ring.ID) bool {
	l := p.linkTo(id)
	return l != nil && l.up
}

// NotSent implements replication.Transport.
func (p *process) NotSent(err error) bool { return err == errUnsent }

// Start implements replication.Transport.
func (p *process) Start(to ring.ID, since time.Duration, request []byte, done func([]byte, error)) {
	if err := p.lacks(request); err != nil {
		done(nil, err)
		return
	}
	if l := p.linkTo(to); l != nil {
		l.start(since, request, p.node.o.Bugs.answers(request, done))
		return
	}
	done(nil, errUnsent)
}

// gatherTime is how long Gather waits for more requests, at most.
const gatherTime = 200 * time.Microsecond

// Gather implements replication.Transport. Requests of the same moment leave together, as they do on
// a connection that is written to once a round.
func (p *process) Gather(to ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	p.after(p.node.w.between(0, gatherTime), func() {
		since, b := request(nil)
		p.Start(to, since, b, done)
	})
}

// receive handles a message from another process.
func (p *process) receive(m message) {
	reply := func(k kind, id uint64, data []byte) {
		if p.alive {
			p.node.net.send(message{kind: k, from: m.to, to: m.from, conn: m.conn, id: id, about: m.about, data: data})
		}
	}
	switch m.kind {
	case gossip:
		if p.node.lag == 0 || p.node.w.one(p.node.lag) {
			p.learn(p.node.council.all[m.id])
		}
	case hello:
		reply(welcome, p.number, nil)
	case ping:
		reply(pong, m.id, p.time.reading())
	case call:
		if err := p.lacks(m.data); err != nil {
			reply(failure, m.id, []byte(err.Error()))
			return
		}
		p.replication.Handle(p.node.net.nodes[m.from].id, m.since, slices.Clone(m.data), func(data []byte, err error) {
			if err != nil {
				reply(failure, m.id, []byte(err.Error()))
				return
			}
			reply(answer, m.id, slices.Clone(data))
		})
		if !p.idle {
			p.idle = true
			p.after(p.node.w.between(0, gatherTime), func() {
				p.idle = false
				p.replication.Idle()
			})
		}
	default:
		if l := p.links[m.from]; l != nil {
			l.receive(m)
		}
	}
}
