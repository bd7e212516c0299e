package sim

import (
	"testing"
	"time"
)

// rate returns how many transactions on two hot keys some clients commit in a while. They use all three nodes.
func (x scene) rate(clients int, while time.Duration) (done int) {
	end := x.w.now + while
	var send func(i int)
	send = func(i int) {
		tx := writing(x.own, x.other)
		tx.then = func() {
			if tx.end == ok && x.w.now < end {
				done++
				x.w.after(0, func() { send(i + 1) })
			}
		}
		x.beginAt(tx, x.nodes[i%len(x.nodes)].process)
	}
	for i := range clients {
		send(i)
	}
	x.wait(while + time.Second)
	return done
}

// TestGroupsPassHotKeys checks that waiting clients share their round trips. Simulated time counts only those, and the disks.
func TestGroupsPassHotKeys(t *testing.T) {
	const while = 600 * time.Millisecond
	o := optionsOfAScene(t, func(x scene) {
		one, fifty := x.rate(1, while), x.rate(50, while)
		t.Logf("one client has committed %d transactions, and 50 clients %d", one, fifty)
		if one == 0 || fifty < 20*one {
			t.Error("want 20 times as many")
		}
	})
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}
