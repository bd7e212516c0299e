package sim

import (
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
)

// TestSignalsDuringACopy checks that the surveys go on while a node waits for a copy.
func TestSignalsDuringACopy(t *testing.T) {
	playScript(t, pieces, func(p *player) {
		owners := p.ownersOf(copiedKey)
		a, b, c := owners[0], owners[1], owners[2]
		p.addItem(a)
		p.cutOff(c)
		for range 8 {
			p.addItem(a)
		}
		reached := p.holdCopy(c)
		p.cutOff()
		p.waitFor(reached)
		a.process.links[b.number].drop()
		p.cutOff()
		p.w.run(p.w.now + 300*time.Millisecond)
		safety := a.process.replication.Safety()
		if !a.process.replication.CaughtUp() || !safety.Improves || safety.LastCopies > 0 {
			p.w.fault("the leader does not know that it and n%d have everything: %+v", b.number, safety)
		}
		if c.process.replication.CaughtUp() || !c.process.replication.Status().Repair.CatchingUp {
			p.w.fault("the follower with half a copy has caught up")
		}
	})
}

// TestCatchingUpNeedsOnlyAQuorum restarts a node while another member answers everything but surveys, and while so many
// are cut off that some slots have no majority.
func TestCatchingUpNeedsOnlyAQuorum(t *testing.T) {
	for name, harm := range map[string]func(*player){
		"one is mute": func(p *player) {
			mute := p.ownersOf(copiedKey)[1]
			p.net.holds = func(m *message) bool { return m.kind == call && m.to == mute.number && exact.Handles(m.data) }
		},
		"two are away": func(p *player) { p.cutOff(p.ownersOf(copiedKey)[1:]...) },
	} {
		t.Run(name, func(t *testing.T) {
			playScript(t, splits, func(p *player) {
				n := p.ownersOf(copiedKey)[0]
				p.addItem(n)
				p.settle()
				harm(p)
				p.restart(n, "is killed", n.disk)
				if !p.waitFor(n.process.replication.CaughtUp) {
					p.w.fault("n%d does not catch up", n.number)
				}
			})
		})
	}
}
