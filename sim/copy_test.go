package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// copiedKey is a hash. It has several pages after a few items, so its copy has several parts.
var copiedKey = allObjects()[3]

// addItem adds an item to copiedKey, and returns the operation.
func (p *player) addItem(at *node) *operation {
	p.values++
	o := &operation{verb: add, keys: []string{copiedKey}, item: p.values}
	p.await(o, at.process, time.Second)
	return o
}

// cutOff separates some nodes from the others.
func (p *player) cutOff(nodes ...*node) {
	clear(p.side)
	for _, n := range nodes {
		p.side[n.number] = true
	}
	p.split()
	p.w.run(p.w.now + 20*time.Millisecond)
}

// holdCopy lets two parts of a copy reach a node, and holds the others back. The result reports whether it has got there.
func (p *player) holdCopy(to *node) (reached func() bool) {
	parts := 0
	p.net.holds = func(m *message) bool {
		if m.kind != call || m.to != to.number || !exact.HasRequests(m.data) {
			return false
		}
		kind := slotlog.Kind(m.data[2])
		if kind == slotlog.Replace {
			parts++
		}
		return kind >= slotlog.Replace && parts > 2
	}
	return func() bool { return parts > 2 }
}

// TestLeaderIsWipedDuringACopy has a and b acknowledge writes that c lacks. Then a loses its disk while it replaces the
// entries of b.
func TestLeaderIsWipedDuringACopy(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			playScript(t, pieces, func(p *player) {
				owners := p.ownersOf(copiedKey)
				a, b, c := owners[0], owners[1], owners[2]
				p.addItem(a)
				p.cutOff(c)
				for range 8 {
					p.addItem(a)
				}
				reached := p.holdCopy(b)
				p.loseWrites(a, b)
				if !p.waitFor(reached) {
					p.w.fault("no copy has begun")
				}
				p.net.held = nil
				p.restart(a, "is wiped", a.disk.wiped())
				if restart {
					p.restart(b, "is killed", b.disk)
				}
				p.heal()
				p.settle()
				p.finalRead(size, copiedKey)
				p.checkLinear(copiedKey, p.history.byKey[copiedKey], objectModel)
				for _, n := range owners {
					if left := n.process.store.Logged().Backouts(keyOf(copiedKey).Slot); left > 0 {
						p.w.fault("n%d has %d entries left in space %d", n.number, left, replica.BackoutSpace)
					}
				}
			})
		})
	}
}

// loseWrites has a leader store writes that never reach its follower, and forget how to send them again.
func (p *player) loseWrites(leader, follower *node) {
	p.addItem(leader)
	holds := p.net.holds
	p.net.holds = func(m *message) bool { return m.to == follower.number && exact.HasRequests(m.data) }
	for range 8 {
		p.values++
		o := &operation{verb: add, keys: []string{copiedKey}, item: p.values}
		p.await(o, leader.process, 20*time.Millisecond)
	}
	p.net.held = nil
	p.restart(leader, "is killed", leader.disk)
	p.net.holds = holds
}

// TestCommandsDoNotWaitForACopy checks the commands of an owner that has asked for a copy, and is still getting it.
func TestCommandsDoNotWaitForACopy(t *testing.T) {
	playScript(t, pieces, func(p *player) {
		owners := p.ownersOf(copiedKey)
		primary, other := owners[0], owners[1]
		p.addItem(primary)
		p.cutOff(primary)
		for range 8 {
			p.addItem(other)
		}
		reached := p.holdCopy(primary)
		p.cutOff()
		if !p.waitFor(reached) {
			p.w.fault("no copy has begun")
		}
		for range 20 {
			for _, n := range owners {
				o := p.addItem(n)
				if o.end != ok || o.ended-o.began > 100*time.Millisecond {
					p.w.fault("a command waits for the copy: %v", o)
					return
				}
			}
			p.w.run(p.w.now + 100*time.Millisecond)
		}
	})
}
