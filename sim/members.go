package sim

import (
	"time"

	"github.com/rldb/rldb/membership/change"
)

// newcomers is the number of nodes that can join in a run, or replace dead ones.
const newcomers = 4

// changeMembers lets nodes join, leave and die while clients work.
func (h *harm) changeMembers() {
	w := h.c.w
	w.after(w.between(100*time.Millisecond, 2*time.Second), func() {
		if w.now >= h.until {
			return
		}
		n := h.c.nodes[w.chance.IntN(len(h.c.nodes))]
		switch w.chance.IntN(4) {
		case 0:
			if n := h.newcomer(); n != nil {
				h.join(n, n.peer)
			}
		case 1:
			h.leave(n)
		case 2:
			h.die(n, false)
		case 3:
			h.die(n, true)
		}
		h.changeMembers()
	})
}

// enoughWithout reports whether each slot still has N owners without a node, and without those that
// are about to leave.
func (h *harm) enoughWithout(n *node) bool {
	left := 0
	for _, m := range h.c.nodes {
		if m != n && m.in && !m.died && m.wish != change.Leave {
			left++
		}
	}
	return left >= h.c.o.N
}

// newcomer returns a node that has never been a member, and reserves it. It returns nil if there is
// none.
func (h *harm) newcomer() *node {
	for _, n := range h.c.nodes {
		if !n.in && !n.died && n.wish == change.Stay {
			n.wish = change.Join
			return n
		}
	}
	return nil
}

// join starts a newcomer. With the address of a dead member, it replaces that member.
func (h *harm) join(n *node, peer string) {
	x := h.c.council
	h.note("join", "n%d joins at %s", n.number, peer)
	n.in, n.peer = true, peer
	x.publish(x.news().rings, x.news().second)
	n.kept = x.news()
	n.start()
}

// leave asks a node to leave once the others have its data.
func (h *harm) leave(n *node) {
	if n.process != nil && n.wish == change.Stay && h.enoughWithout(n) {
		h.note("leave", "n%d is to leave", n.number)
		n.wish = change.Leave
	}
}

// die ends a node for ever, which is a loss of data like that of wipe. After a while a newcomer
// replaces the node, or the cluster forgets it.
func (h *harm) die(n *node, replaced bool) {
	d := h.c.w.between(50*time.Millisecond, time.Second)
	if !n.running() || !h.intact {
		return
	}
	var next *node
	if replaced {
		next = h.newcomer()
	}
	if next == nil && !h.enoughWithout(n) || !h.takeAway() {
		if next != nil {
			next.wish = change.Stay
		}
		return
	}
	h.note("die", "n%d dies with its disk", n.number)
	h.intact = false
	n.die()
	h.back(d, func() {
		if next != nil {
			h.join(next, n.peer)
			return
		}
		h.note("forget", "n%d is forgotten", n.number)
		n.wish = change.Forget
	})
}

// die ends a node for ever, with its disk.
func (n *node) die() {
	n.process.end()
	n.died, n.powered, n.disk = true, false, newDisk()
}
