package sim

import (
	"fmt"
	"time"
)

// harm injects faults at random times, one after the other or, with Options.Overlap, several at
// once.
//
// It must not cause a loss that the product allows: a write may be lost if W of the nodes that have
// it lose their disks. So a disk is wiped, or loses what was not synced, only if all copies were
// equal since the last such loss.
type harm struct {
	c      *cluster
	until  time.Duration
	intact bool // all copies were equal since the last loss of data
	done   map[string]int
	away   int            // number of nodes that are down, stopped or cut off
	lull   time.Duration  // when the pause of lullTime begins; 0 if there is none, or it has begun
	kept   map[int]backup // the newest backup of each node
}

// backup is a copy of a node's disk. It can be mistaken for the node's last state only if it is
// older than copyAge, because the node notes newer states on its disk.
type backup struct {
	disk *disk
	at   time.Duration
}

const copyAge = quiet / 3

// lullTime is the length of a pause between faults. In this time dead records are reaped while
// clients work and more faults are to come.
const lullTime = 4 * quiet

func newHarm(c *cluster) *harm {
	return &harm{c: c, intact: true, done: map[string]int{}, kept: map[int]backup{}}
}

func (h *harm) begin(until time.Duration) {
	h.until = until
	if h.c.o.Lull {
		h.lull = h.c.w.now + (until-h.c.w.now-lullTime)/2
	}
	h.next()
	if h.c.o.Changes {
		h.changeMembers()
	}
	h.look()
}

// look makes backups, and notes when all copies are equal again.
func (h *harm) look() {
	w := h.c.w
	if !h.intact && h.away == 0 && h.c.unsettled() == "" {
		h.intact = true
		w.tell("all copies are equal")
	}
	for _, n := range h.c.nodes {
		if n.process != nil && w.one(20) {
			h.kept[n.number] = backup{n.disk.copied(), w.now}
		}
	}
	if w.now < h.until {
		w.after(200*time.Millisecond, h.look)
	}
}

// next injects the next fault after a while.
func (h *harm) next() {
	w := h.c.w
	wait := w.between(10*time.Millisecond, h.c.o.Pace)
	if h.lull > 0 && w.now >= h.lull {
		h.lull, wait = 0, lullTime
	}
	w.after(wait, func() {
		if w.now < h.until {
			h.one()
			h.next()
		}
	})
}

// note counts a fault and writes it to the trace.
func (h *harm) note(what, format string, args ...any) {
	h.done[what]++
	h.c.w.tell("HARM %s", fmt.Sprintf(format, args...))
}

// takeAway counts one more node as away, until back. It returns false if enough nodes are away.
func (h *harm) takeAway() bool {
	if h.away > 0 && !(h.c.o.Overlap && h.away < 2) {
		return false
	}
	h.away++
	return true
}

// back calls f after d. Then one node less is away.
func (h *harm) back(d time.Duration, f func()) {
	h.c.w.after(d, func() {
		f()
		h.away--
	})
}

// one injects one fault.
func (h *harm) one() {
	w := h.c.w
	n := h.c.nodes[w.chance.IntN(len(h.c.nodes))]
	d := w.between(50*time.Millisecond, 3*time.Second)
	switch k := w.chance.IntN(20); {
	case n.running() && n.process.older && k < 15: // an upgrade
		h.kill(n, d/4)
	case h.c.o.Wipes && w.one(3):
		h.wipe(n, d)
	case h.c.o.Copies && w.one(3):
		h.restore(n, d)
	case k < 3:
		h.kill(n, d)
	case k < 5:
		h.power(n, d)
	case k < 7:
		h.wipe(n, d)
	case k < 8:
		h.restore(n, d)
	case k < 10:
		h.pause(n, d)
	case k < 12:
		h.isolate(n, d)
	case k < 14:
		h.cutLink(n, d)
	case k < 15:
		h.split(d)
	case k < 18:
		h.messages(d)
	case k < 19:
		h.slow(n, d)
	default:
		h.clock(n)
	}
}

// running reports whether a node has a process that is not stopped.
func (n *node) running() bool { return n.process != nil && !n.process.stopped }

// restart ends a node's process, and starts another one after d.
func (h *harm) restart(n *node, d time.Duration) {
	n.process.end()
	h.back(d, n.start)
}

// kill is kill -9. The system still has everything that was written.
func (h *harm) kill(n *node, d time.Duration) {
	if n.running() && h.takeAway() {
		h.note("kill", "n%d is killed for %v", n.number, d)
		h.restart(n, d)
	}
}

// power is a power loss. The last transactions that were not synced are lost.
func (h *harm) power(n *node, d time.Duration) {
	loses := h.c.o.Fsync != always
	if !n.running() || loses && !h.intact || !h.takeAway() {
		return
	}
	h.restart(n, d)
	keep := h.c.w.chance.IntN(len(n.disk.undo) + 1)
	h.note("power", "n%d loses its power for %v, and %d transactions", n.number, d, len(n.disk.undo)-keep)
	if loses {
		h.intact = false
	}
	n.powered = false
	n.boot++
	n.disk.loseUnsynced(keep)
}

// wipe kills a node and wipes its data.
func (h *harm) wipe(n *node, d time.Duration) {
	if !n.running() || !h.intact {
		return
	}
	if !h.takeAway() {
		if !h.c.o.Overlap {
			return
		}
		h.away++ // one more may be away: W nodes have each write, and only this one loses its disk
	}
	h.note("wipe", "n%d is killed for %v, and its disk is wiped: %d keys", n.number, d, n.disk.keys)
	h.intact = false
	h.restart(n, d)
	n.disk = n.disk.wiped()
}

// restore kills a node and replaces its disk with an old copy.
func (h *harm) restore(n *node, d time.Duration) {
	old, kept := h.kept[n.number]
	if n.running() && h.intact && kept && h.c.w.now-old.at > copyAge && h.takeAway() {
		h.note("restore", "n%d is killed for %v, and its disk is what it was at %.4f: %d keys",
			n.number, d, old.at.Seconds(), old.disk.keys)
		h.intact = false
		h.restart(n, d)
		n.disk = old.disk.copied()
	}
}

// pause is SIGSTOP, and SIGCONT after d.
func (h *harm) pause(n *node, d time.Duration) {
	if !n.running() || !h.takeAway() {
		return
	}
	p := n.process
	h.note("pause", "n%d is stopped for %v", n.number, d)
	p.stop()
	h.back(d, func() {
		h.c.w.tell("n%d goes on", n.number)
		p.resume()
	})
}

// cut cuts directions of the network for d. of returns whether the fault affects messages from one
// node to another, and if so, whether they are lost. If they are not, an earlier cut of this
// direction ends.
func (h *harm) cut(d time.Duration, of func(from, to int) (affected, lost bool)) {
	set := func(cut bool) {
		for from := range h.c.nodes {
			for to := range h.c.nodes {
				if affected, lost := of(from, to); affected {
					h.c.net.cut[from][to] = cut && lost
				}
			}
		}
	}
	set(true)
	h.back(d, func() { set(false) })
}

// isolate cuts a node off, in both directions or in one.
func (h *harm) isolate(n *node, d time.Duration) {
	if !h.takeAway() {
		return
	}
	k := h.c.w.chance.IntN(4)
	in, out := k != 0, k != 1
	h.note("isolate", "n%d is cut off for %v: in %v, out %v", n.number, d, in, out)
	h.cut(d, func(from, to int) (affected, lost bool) {
		return from != to && (from == n.number || to == n.number), in && to == n.number || out && from == n.number
	})
}

// cutLink cuts the link between two nodes, in both directions or in one.
func (h *harm) cutLink(n *node, d time.Duration) {
	m := h.c.nodes[h.c.w.chance.IntN(len(h.c.nodes))]
	if m == n || !h.takeAway() {
		return
	}
	both := h.c.w.one(2)
	h.note("cut", "from n%d to n%d nothing comes for %v; back: %v", n.number, m.number, d, both)
	h.cut(d, func(from, to int) (affected, lost bool) {
		there, back := from == n.number && to == m.number, from == m.number && to == n.number
		return there || back, there || both
	})
}

// split splits the network into two parts.
func (h *harm) split(d time.Duration) {
	if !h.takeAway() {
		return
	}
	side := make([]bool, len(h.c.nodes))
	for i := range side {
		side[i] = h.c.w.one(2)
	}
	h.note("split", "the network is split for %v: %v", d, side)
	h.cut(d, func(from, to int) (affected, lost bool) { return side[from] != side[to], true })
}

// messages makes the whole network lose, duplicate, delay or reorder messages.
func (h *harm) messages(d time.Duration) {
	w, net := h.c.w, h.c.net
	switch w.chance.IntN(4) {
	case 0:
		net.drop = 20 + w.chance.IntN(200)
		w.after(d, func() { net.drop = 0 })
	case 1:
		net.dup = 2 + w.chance.IntN(10)
		w.after(d, func() { net.dup = 0 })
	case 2:
		net.late = 4 + w.chance.IntN(30)
		w.after(d, func() { net.late = 0 })
	case 3:
		net.spread = w.between(time.Millisecond, 30*time.Millisecond)
		w.after(d, func() { net.spread = 0 })
	}
	h.note("messages", "for %v: 1 in %d lost, 1 in %d twice, 1 in %d late, spread %v",
		d, net.drop, net.dup, net.late, net.spread)
}

func (h *harm) slow(n *node, d time.Duration) {
	h.note("slow", "n%d is slow for %v", n.number, d)
	n.slow = true
	h.c.w.after(d, func() { n.slow = false })
}

// clock changes a node's wall clock.
func (h *harm) clock(n *node) {
	w := h.c.w
	d := w.between(-300*time.Millisecond, 300*time.Millisecond)
	switch w.chance.IntN(4) {
	case 0:
		d = w.between(-5*time.Second, 5*time.Second)
	case 1:
		d = w.between(-3*time.Hour, 3*time.Hour)
	}
	n.skew += d
	h.note("clock", "the wall clock of n%d steps by %v", n.number, d)
}

// end heals everything and starts the nodes that are down.
func (h *harm) end() {
	w := h.c.w
	w.tell("all is healed")
	h.c.net.heal()
	w.run(w.now + 4*time.Second) // until all nodes that are away are back
	h.c.net.heal()
	for _, n := range h.c.nodes {
		n.slow, n.skew = false, w.between(-50*time.Millisecond, 50*time.Millisecond)
		if n.process == nil {
			n.start()
		}
	}
}
