package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/slotlog"
)

// spoilElections leaves the slot of tag without a leader: its requests for promises arrive with a term that is too old.
func (x scene) spoilElections() (end func()) {
	const head = 2 // the kind and the version
	takes := x.net.takes
	x.net.takes = func(m *message) bool {
		if !exact.HasRequests(m.data) {
			return takes(m)
		}
		data := slices.Clone(m.data[:head])
		for requests := slotlog.NewReader(m.data[head:]); requests.More(); {
			var r slotlog.Request
			requests.Request(&r)
			if r.Kind == slotlog.Promise && r.Slot == keyOf(x.tag).Slot {
				r.Term = 1
			}
			data = r.Append(data)
		}
		m.data = data
		return takes(m)
	}
	x.player.restart(x.a, "restarts", x.a.disk)
	x.wait(time.Second)
	return func() { x.net.takes = takes }
}

// keysBesides returns the registers of two slots, of which neither is that of tag.
func (x scene) keysBesides() []string {
	return slices.DeleteFunc(everywhere(register), func(key string) bool { return key == x.other })[:2]
}

// TestGroupsPassASlotWithoutALeader sends commands on several slots through the sequencer, and through another node. Those that
// use a slot without a leader must fail, and must not stop the others.
func TestGroupsPassASlotWithoutALeader(t *testing.T) {
	const longest = 4 * timeout / 5 // three ticks, and the command itself
	o := optionsOfAScene(t, func(x scene) {
		end := x.spoilElections()
		var failing []*transaction
		var stalled time.Duration
		began := x.w.now
		for i := 0; x.w.now < began+10*time.Second; i++ {
			at := []*node{x.s, x.c}[i%2]
			failing = append(failing, x.do(at, writing(x.own, x.other), 0))
			tx := x.do(at, writing(x.keysBesides()...), 10*time.Second)
			took := tx.ended - tx.began
			if tx.end != ok || took > longest {
				t.Errorf("%v: %v", tx, tx.err)
				break
			}
			if took > timeout/5 {
				stalled += took
			}
			x.wait(200 * time.Millisecond)
		}
		if stalled > 3*longest {
			t.Errorf("the other commands have stood still for %v of 10 s", stalled)
		}
		x.wait(5 * time.Second)
		for _, tx := range failing {
			if tx.end != no {
				t.Errorf("%v: %v", tx, tx.err)
			}
		}
		waiting := []*transaction{x.do(x.s, writing(x.own, x.other), 0), x.do(x.c, writing(x.own, x.other), time.Second)}
		end()
		x.wait(time.Second)
		for _, tx := range waiting {
			if tx.end != ok {
				t.Errorf("after an election, %v: %v", tx, tx.err)
			}
		}
	})
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}

// TestGroupsWaitForASlowSlot delays each request for the lock of a slot by four ticks, as one script after another would.
func TestGroupsWaitForASlowSlot(t *testing.T) {
	o := optionsOfAScene(t, func(x scene) {
		takes := x.net.takes
		x.net.takes = func(m *message) bool {
			if !exact.Forwards(m.data) || x.sending != (sending{lockJob, keyOf(x.tag).Slot}) {
				return takes(m)
			}
			late := *m
			x.sending = sending{}
			x.w.after(4*timeout/5, func() { x.net.arrive(late) })
			return true
		}
		for _, at := range []*node{x.c, x.s, x.c} {
			if tx := x.do(at, writing(x.own, x.other), 3*timeout); tx.end != ok {
				t.Errorf("%v: %v", tx, tx.err)
			}
		}
		x.net.takes = takes
	})
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}
