package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/change"
)

// Schedule describes a run of short rounds. In each, seven commands on two new keys of one slot go through all nodes,
// while faults follow one another within milliseconds. Messages overtake each other in any case.
type Schedule struct {
	Lossy    bool   // calls fail, before or after they have arrived
	Restarts bool   // processes are killed, and start again at once
	Cuts     bool   // the network is split
	Wipes    bool   // a node loses its data
	Copies   bool   // a node gets an old copy of its data
	Pieces   bool   // copies of logs are sent one entry at a time
	Only     []verb // the commands; nil: all
	Rounds   int

	script func(*player) // if not nil, it takes the place of the rounds
}

const (
	roundCommands = 7
	roundSteps    = 400 // after these the faults of a round end
)

// OptionsOfASchedule returns the options of a run with n owners for each key. Other nodes are there if they can stand in.
func OptionsOfASchedule(seed uint64, n int, s Schedule, sloppy, changes bool) Options {
	o := Options{
		Seed: seed, Nodes: n, N: n, R: n/2 + 1, W: n/2 + 1, Sloppy: sloppy, Changes: changes, Fsync: fsync(seed / 2 % 2),
		SlowDisks: seed%4 == 3, Logs: true, Contest: seed%3 > 0, MostSpent: 1, Schedule: &s,
	}
	if sloppy {
		o.Nodes += 2
	}
	return o
}

// player plays the rounds of a schedule.
type player struct {
	*cluster
	*Schedule
	side   []bool
	backup []backup // by the number of the node
	values int
}

// playRounds is the work of a run with a Schedule.
func (c *cluster) playRounds() {
	p := &player{cluster: c, Schedule: c.o.Schedule, side: make([]bool, len(c.nodes)), backup: make([]backup, len(c.nodes))}
	if p.script != nil {
		p.script(p)
		p.heal()
		return
	}
	if c.o.Seed%2 == 1 {
		c.nodes[0].lag = 10
	}
	for i := 0; i < p.Rounds && len(c.w.faults) == 0; i++ {
		keys := []string{fmt.Sprintf("{p%d}a", i), fmt.Sprintf("{p%d}b", i)}
		c.pairs = append(c.pairs, keys...)
		if c.o.Changes && c.council.unsettled() == "" {
			p.replaceOwner()
		}
		p.round(keys)
		if !c.harm.intact && i%4 == 3 {
			c.harm.intact = c.settle()
		}
	}
}

func (p *player) round(keys []string) {
	w, from := p.w, len(p.history.ops)
	pace := 250 * time.Microsecond << w.chance.IntN(4)
	p.net.late, p.net.lateBy = 2+w.chance.IntN(6), w.between(time.Millisecond, 20*time.Millisecond)
	if p.Lossy {
		p.net.fail = 4 + w.chance.IntN(20)
	}
	open := func() bool {
		return slices.ContainsFunc(p.history.ops[from:], func(o *operation) bool { return o.end == under })
	}
	for step := 0; step < roundSteps && (len(p.history.ops) < from+roundCommands || open()); step++ {
		switch n, k := p.nodes[w.chance.IntN(len(p.nodes))], w.chance.IntN(60); {
		case n.process == nil:
		case k == 0 && p.Restarts && step < roundSteps/5:
			p.restart(n, "is killed", n.disk)
		case k == 1 && p.harm.intact:
			p.lose(n)
		case k == 2 && p.Copies && p.backup[n.number].disk == nil:
			p.backup[n.number] = backup{n.disk.copied(), w.now}
		case k == 3 && p.Cuts:
			p.side[n.number] = true
			p.split()
		case k < 6 && w.one(4):
			clear(p.side)
			p.split()
		case k < 12 && len(p.history.ops) < from+roundCommands && n.process.time.ready():
			p.send(n.process, keys)
		default:
			w.run(w.now + w.between(0, pace))
		}
	}
	p.heal()
	for _, key := range keys {
		owners := p.ownersOf(key)
		if n := owners[w.chance.IntN(len(owners))]; n.process != nil && n.process.time.ready() {
			p.await(&operation{verb: get, keys: []string{key}}, n.process, 50*time.Millisecond)
		}
	}
}

// heal ends the faults of the network.
func (p *player) heal() {
	clear(p.side)
	p.net.heal()
	p.split()
	p.w.run(p.w.now + 5*time.Millisecond)
}

// send begins a random command. Some get the company of one on the other key.
func (p *player) send(at *process, keys []string) {
	o := p.command(keys)
	if len(o.keys) > 1 || o.verb == del || o.verb == grow || !p.w.one(3) {
		o.startAt(at, p.history)
		return
	}
	other := &operation{verb: o.verb, keys: []string{keys[1-slices.Index(keys, o.keys[0])]}}
	if o.values != nil {
		other.values = []string{o.values[0] + "b"}
	}
	startPipeline([]*operation{o, other}, at, p.history)
}

// command returns a random operation.
func (p *player) command(keys []string) *operation {
	w, verbs := p.w, p.Only
	if verbs == nil {
		verbs = []verb{get, get, set, set, del, swap, swap, grow}
	}
	o := &operation{verb: verbs[w.chance.IntN(len(verbs))], keys: keys[:1]}
	switch {
	case o.verb == swap && w.one(2):
		o.keys = keys
	case w.one(4):
		o.keys = keys[1:]
	}
	for i := 0; i < len(o.keys) && o.verb != get && o.verb != del; i++ {
		p.values++
		o.values = append(o.values, fmt.Sprint("v", p.values))
	}
	return o
}

// restart kills a node's process, and starts another one on a disk.
func (p *player) restart(n *node, what string, d *disk) {
	p.harm.note("restart", "n%d %s, and starts again", n.number, what)
	n.process.end()
	n.disk = d
	n.start()
	for _, other := range p.nodes {
		if other != n && other.process != nil {
			other.process.links[n.number].drop()
		}
	}
	p.split()
}

// lose replaces a node's disk by an empty one, or by an old copy.
func (p *player) lose(n *node) {
	switch old := &p.backup[n.number]; {
	case p.Copies && old.disk != nil && p.w.now-old.at > copyAge:
		p.restart(n, "gets an old copy of its disk", old.disk)
		*old, p.harm.intact = backup{}, false
	case p.Wipes && p.w.one(2):
		p.restart(n, "is wiped", n.disk.wiped())
		p.harm.intact = false
	}
}

// split makes the links follow the sides at once, without waiting for timeouts.
func (p *player) split() {
	for _, from := range p.nodes {
		for _, to := range p.nodes {
			cut := p.side[from.number] != p.side[to.number]
			p.net.cut[from.number][to.number] = cut
			if from.process == nil || to.process == nil || from == to {
				continue
			}
			switch l := from.process.links[to.number]; {
			case cut && (l.up || l.trying):
				l.drop()
			case !cut && !l.connected:
				l.connect()
				from.process.after(10*time.Millisecond, l.ping) // the answer has the time
			}
		}
	}
}

// replaceOwner has a node join, or leave if there is one too many.
func (p *player) replaceOwner() {
	for _, n := range p.nodes {
		p.harm.leave(n)
		if n.in && n.wish == change.Leave {
			return
		}
	}
	if n := p.harm.newcomer(); n != nil {
		p.harm.join(n, n.peer)
	}
}
