package sim

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/rldb/rldb/ring"
)

// Options describe a run. OptionsOf draws them from a seed.
type Options struct {
	Seed      uint64
	Nodes     int
	N, R, W   int
	Sloppy    bool
	Fsync     fsync
	SlowDisks bool
	Overlap   bool // more than one node may be away at a time
	Clients   int
	Think     time.Duration // the longest pause of a client between two operations
	Work      time.Duration // how long clients work while faults are injected
	Pace      time.Duration // the longest time between two faults
	Wipes     bool          // disks are wiped more often
	Copies    bool          // disks are replaced by old copies more often
	Lull      bool          // there is a pause between faults
	Changes   bool          // members join and leave
	Pipelines bool          // clients send the commands on some keys together
	Long      bool          // the coordinator does not use its quick ways
	Logs      bool          // the slots have logs, as when all members have them. Clients then also work on objects
	Contest   bool          // each owner takes itself for the primary, and all clients use the same few keys for a while
	Groups    bool          // clients run transactions on several slots, and faults are aimed at their steps; needs Logs
	Receipts  bool          // nodes recover the results of forwarded writes, as with forward all; needs Logs
	Older     int           // so many nodes run version 0.2.0 until their first restart
	Schedule  *Schedule     // if not nil, it takes the place of the clients and of the faults above
	Finale    Finale        // what an operator does after the checks, before they are repeated
	MostSpent int           // number of entries in a version vector that no value needs and that are kept
	Bugs      Bugs          // planted faults
	Repeat    string        // a command that repeats the run, for reports; may be empty
	Trace     io.Writer     // gets the trace, if not nil
}

// OptionsOf draws the options of a seed.
func OptionsOf(seed uint64) Options {
	r := rand.New(rand.NewPCG(seed, 0x6f7074))
	o := Options{
		Seed: seed, Nodes: 3 + r.IntN(4), N: 3, R: 2, W: 2,
		Sloppy: r.IntN(2) == 0, Fsync: fsync(r.IntN(2)), SlowDisks: r.IntN(2) == 0,
		Pipelines: seed%5 < 3, Changes: seed%2 == 1, Long: seed/2%2 == 1, MostSpent: 1 + int(seed/4%2), Overlap: r.IntN(3) == 0,
		Clients: 3 + r.IntN(4), Think: time.Duration(20+r.IntN(80)) * time.Millisecond,
		Work: time.Duration(4+r.IntN(6)) * time.Second, Pace: time.Duration(200+r.IntN(1200)) * time.Millisecond,
	}
	o.Finale = finaleOf(seed)
	o.Lull = r.IntN(3) == 0
	if o.Lull {
		o.Work += lullTime
	}
	return o
}

// OptionsWithLogs is OptionsOf for a run with logs. Every fourth one has five copies.
func OptionsWithLogs(seed uint64) Options {
	o := OptionsOf(seed)
	o.Logs, o.Think = true, o.Think/2
	o.Receipts = seed%2 == 1
	if seed/8%4 == 3 {
		o.Nodes = max(o.Nodes, 5)
		o.N = 5
		o.R = 3
		o.W = 3
	}
	return o
}

// OptionsOfAContest is OptionsWithLogs for a short run in which leaders depose one another all the time.
func OptionsOfAContest(seed uint64) Options {
	o := OptionsWithLogs(seed)
	o.Contest = true
	o.Lull = false
	o.Think = 12 * time.Millisecond
	o.Work = 3 * time.Second
	o.Pace = 300 * time.Millisecond
	if o.Finale == Shrinking { // it waits for a copy, which may never end while the leader keeps changing: see docs/BUGS.md
		o.Finale = NoFinale
	}
	return o
}

func (o *Options) String() string {
	mode := "strict"
	if o.Sloppy {
		mode = "sloppy"
	}
	return fmt.Sprintf("seed %d: %d nodes, N=%d R=%d W=%d %s, fsync %v, slow disks %v, overlapping faults %v,"+
		" %d clients for %v", o.Seed, o.Nodes, o.N, o.R, o.W, mode, o.Fsync, o.SlowDisks, o.Overlap, o.Clients, o.Work)
}

// cluster is a run.
type cluster struct {
	w       *world
	o       *Options
	net     *network
	nodes   []*node
	history *history
	harm    *harm
	council *council
	groups  *groups // nil unless Options.Groups is set

	pairs     []string      // the keys of a Schedule
	healed    time.Duration // when the last fault had ended
	undecided int           // see Result
}

// Result is the result of a run.
type Result struct {
	Faults  []string // the failed checks
	Sum     uint64   // checksum of the trace
	Lines   int
	Tail    string // the end of the trace
	Ops, OK int    // numbers of operations of clients, and of those that succeeded
	Took    time.Duration
	Harm    map[string]int // number of injected faults by kind
	Cases   map[string]int // of a run with groups: how often it has reached each of them
	// The numbers of dead records that were deleted, and of long ones that were shortened, before everything was
	// healed. They are those of the processes that ran then.
	Reaped, Shortened int64
	Undecided         int // number of histories for which the search for an order has taken too long
	Lost              int // number of transactions that power losses have undone
}

// Run runs a cluster and checks it.
func Run(o Options) Result {
	t := &trace{to: o.Trace}
	c := newCluster(&o, t)
	c.w.tell("%v", &o)
	c.begin()
	c.harm = newHarm(c)
	switch {
	case o.Groups:
		c.groups.play()
	case o.Schedule != nil:
		c.playRounds()
	default:
		c.work(c.w.now + o.Work)
		c.harm.begin(c.w.now + o.Work)
		c.w.run(c.w.now + o.Work + patience + time.Second)
	}
	r := Result{Harm: c.harm.done}
	for _, n := range c.nodes {
		if n.process != nil {
			x := n.process.replication.Status().Repair
			r.Reaped, r.Shortened = r.Reaped+x.Reaped, r.Shortened+x.Shortened
		}
	}
	if o.Schedule == nil && !o.Groups {
		c.harm.end()
	}
	c.checkAtRest()
	if len(c.w.faults) == 0 {
		c.playFinale()
	}
	r.Undecided = c.undecided
	r.Faults = c.w.faults
	r.Sum = t.sum
	r.Lines = t.lines
	r.Tail = t.last(shownLines)
	r.Took = c.w.now
	for _, x := range c.history.ops {
		r.Ops++
		if x.end == ok {
			r.OK++
		}
	}
	if o.Groups {
		c.groups.count(&r)
	}
	for _, n := range c.nodes {
		r.Lost += n.disk.lost
	}
	c.end()
	return r
}

// checkAtRest waits until the cluster is in its final state, and checks it.
func (c *cluster) checkAtRest() {
	c.healed = c.w.now
	if !c.settle() {
		return
	}
	switch {
	case c.o.Groups:
		c.groups.check()
	case c.o.Schedule != nil:
		c.checkPairs()
	case c.o.Logs:
		c.checkLogs()
		c.checkTidy()
	default:
		c.check()
		c.checkReaped()
	}
}

// shownLines is the number of lines in Result.Tail.
const shownLines = 60

// tokens is the number of tokens that each member has.
const tokens = 4

func newCluster(o *Options, t *trace) *cluster {
	w := newWorld(o.Seed, t)
	all := o.Nodes
	if o.Changes {
		all += newcomers
	}
	c := &cluster{w: w, o: o, net: newNetwork(w, all), history: newHistory(w)}
	var members []ring.Member
	for i := range all {
		n := &node{w: w, net: c.net, o: o, number: i, disk: newDisk(), history: c.history, powered: true}
		n.in, n.peer = i < o.Nodes, fmt.Sprint("host", i)
		n.older = i < o.Older
		n.skew = w.between(-50*time.Millisecond, 50*time.Millisecond)
		if w.one(3) {
			n.skew = w.between(-3*time.Hour, 3*time.Hour)
		}
		binary.BigEndian.PutUint64(n.id[:], uint64(i+1))
		c.nodes = append(c.nodes, n)
		if !n.in {
			continue
		}
		m := ring.Member{ID: n.id}
		for range tokens {
			m.Tokens = append(m.Tokens, ring.Token(w.chance.Uint64()))
		}
		members = append(members, m)
	}
	c.net.nodes = c.nodes
	if o.Groups {
		c.groups = newGroups(c)
	}
	c.council = newCouncil(c, members)
	for _, n := range c.nodes {
		n.council = c.council
	}
	c.council.look()
	return c
}

// begin starts all members and gives them time to find each other.
func (c *cluster) begin() {
	for _, n := range c.nodes {
		n.start()
	}
	c.w.run(2 * time.Second)
}

// end ends all processes.
func (c *cluster) end() {
	for _, n := range c.nodes {
		if n.process != nil {
			n.process.end()
		}
	}
}

const settleTime = 120 * time.Second

// settle waits until the cluster is in its final state. It returns false if that takes too long.
func (c *cluster) settle() bool {
	quiet := 0
	for end := c.w.now + settleTime; c.w.now < end; {
		c.w.run(c.w.now + 500*time.Millisecond)
		if c.unsettled() != "" {
			quiet = 0
			continue
		}
		quiet++
		if quiet == 3 {
			return true
		}
	}
	c.w.fault("the cluster does not come to rest within %v: %s", settleTime, c.unsettled())
	return false
}

// unsettled returns why the cluster is not in its final state, or "".
func (c *cluster) unsettled() string {
	if what := c.council.unsettled(); what != "" {
		return what
	}
	for _, n := range c.nodes {
		switch p := n.process; {
		case !n.in:
		case p == nil:
			return fmt.Sprintf("n%d is down", n.number)
		case !p.replication.Current() || c.o.Logs && p.replication.Status().Repair.CatchingUp:
			return fmt.Sprintf("n%d is not current: %s", n.number, p.replication.Status().Repair.Reason)
		case len(p.ops) > 0:
			return fmt.Sprintf("n%d has not ended %v", n.number, p.ops[0])
		}
	}
	return c.difference()
}
