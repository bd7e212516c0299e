package sim

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// TestPlantedFaultsOfReceipts breaks the rules by which a node recovers a lost answer, and looks for a seed that notices it.
func TestPlantedFaultsOfReceipts(t *testing.T) {
	for name, fault := range map[string]exact.Faults{
		"a batch runs in any term":      {NoFence: true},
		"the term of the batch goes on": {NoNewTerm: true},
	} {
		t.Run(name, func(t *testing.T) {
			seed := find(t, cmp.Or(*seeds, 400), []string{noOrder}, func(seed uint64) Options {
				o := OptionsWithGroups(seed)
				o.Bugs.Logs = fault
				return o
			})
			if len(Run(OptionsWithGroups(seed)).Faults) > 0 {
				t.Errorf("seed %d fails without the fault, too", seed)
			}
		})
	}
}

func appending(keys ...string) *transaction {
	return &transaction{name: "append", keys: keys, program: func(r *run) {
		for _, key := range keys {
			r.push(key)
		}
	}}
}

// loseAnswer has c send appends to their leader, which is cut off before c has heard anything. between runs just before that.
func (x scene) loseAnswer(leader *node, keys []string, between func()) *transaction {
	x.do(x.c, writing(x.other), time.Second) // so that c knows the terms
	x.do(x.c, writing(x.own, x.other), time.Second)
	x.wait(50 * time.Millisecond)
	x.net.cut[leader.number][x.c.number] = true
	tx := x.do(x.c, appending(keys...), 80*time.Millisecond)
	between()
	x.player.side[leader.number] = true
	x.player.split()
	for end := x.w.now + 5*time.Second; tx.end == under && x.w.now < end; {
		x.wait(100 * time.Microsecond)
	}
	return tx
}

// TestLostAnswers checks that a client gets the reply to a write whose leader is lost, and that the write takes effect once.
func TestLostAnswers(t *testing.T) {
	for _, tt := range []struct {
		name             string
		group, late, old bool
	}{
		{name: "a write in one slot", old: true},
		{name: "a write that creates its key"},
		{name: "a group", group: true},
		{name: "a write that arrives afterwards", late: true},
		{name: "a group that arrives afterwards", group: true, late: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o := optionsOfAScene(t, func(x scene) {
				leader, keys := x.a, []string{x.tag + journal}
				if tt.group {
					leader, keys = x.s, append(keys, tags[0]+journal)
				}
				if tt.old {
					x.do(x.a, appending(keys...), time.Second)
				}
				if tt.late {
					x.hold(func(m *message) bool {
						return m.to == leader.number && exact.Forwards(m.data) && x.net.cut[leader.number][x.c.number]
					})
				}
				if tt.group { // the leader of the other slot keeps its intent
					x.hold(func(m *message) bool {
						return m.from == leader.number && x.net.cut[leader.number][x.c.number] && exact.Forwards(m.data) && x.sending.job == finishJob
					})
				}
				tx := x.loseAnswer(leader, keys, func() {})
				if x.a.disk.has(keyOf(x.tag).Slot, replica.IntentSpace) {
					t.Error("the reply has come before the finish")
				}
				if tx.end != ok || tx.result.recovered == tt.late {
					t.Errorf("%v: %v, result %v", tx, tx.err, tx.result)
				}
			})
			if r := Run(o); len(r.Faults) > 0 {
				report(t, &o, &r)
			}
		})
	}
}

// TestReceiptsAreLostInARestart restarts the only follower that has a write. It must not claim that the write has not happened.
func TestReceiptsAreLostInARestart(t *testing.T) {
	var tx *transaction
	o := optionsOfAScene(t, func(x scene) {
		x.do(x.a, appending(x.tag+journal), time.Second)
		tx = x.loseAnswer(x.a, []string{x.tag + journal}, func() {
			x.player.restart(x.s, "restarts", x.s.disk)
			x.net.cut[x.a.number][x.c.number] = true
			x.wait(50 * time.Millisecond)
		})
	})
	if r := Run(o); len(r.Faults) > 0 || tx.end != maybe {
		t.Errorf("%v: %v; faults: %q", tx, tx.err, r.Faults)
	}
	o.Bugs.Logs.AnyReceipts = true
	if found := strings.Join(Run(o).Faults, "\n"); !strings.Contains(found, noOrder) {
		t.Errorf("the planted fault is not noticed: %q", found)
	}
}
