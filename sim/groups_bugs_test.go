package sim

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/replication/exact"
)

// What the checks say.
const (
	noOrder    = "there is no order"
	leftBehind = "is left behind"
	staleLock  = "grants the lock"
)

// TestPlantedFaultsOfGroups breaks rules of groups, and looks for a seed that notices it. TestScenes has the rules that
// chance rarely needs.
func TestPlantedFaultsOfGroups(t *testing.T) {
	for _, x := range []struct {
		name  string
		fault exact.GroupFault
		finds string
	}{
		{"a prepare does not check the lock", exact.AnyLock, noOrder},
		{"slots that were only read get no prepare", exact.SkipReaders, noOrder},
		{"a prepare is answered without a quorum", exact.HastyPrepare, noOrder},
		{"the finish leaves before the commit has a quorum", exact.HastyCommit, noOrder},
		{"the replies leave before the commit", exact.EarlyReplies, noOrder},
		{"a new leader does not look for an intent", exact.ForgetIntent, noOrder},
		{"a leader drops an intent without a verdict", exact.AbortByTime, noOrder},
		{"the sequencer says aborted of the group that it runs", exact.AbortRunning, noOrder},
		{"another term writes a commit entry", exact.AnyTermCommits, noOrder},
		{"a finish does not compare the group", exact.FinishAnyIntent, noOrder},
		{"a commit entry waits behind commands", exact.CommitWaits, leftBehind},
		{"an earlier group gets the lock", exact.StaleLocks, staleLock},
		{"a leader never asks", exact.NobodyAsks, leftBehind},
	} {
		t.Run(x.name, func(t *testing.T) {
			seed := find(t, cmp.Or(*seeds, 400), []string{x.finds}, func(seed uint64) Options {
				o := OptionsWithGroups(seed)
				o.Bugs.Logs.Group = x.fault
				return o
			})
			if len(Run(OptionsWithGroups(seed)).Faults) > 0 {
				t.Errorf("seed %d fails without the fault, too", seed)
			}
		})
	}
}

// scene is a run with groups on three nodes, in which a test dictates the order of messages.
type scene struct {
	*groups
	player *player
	// Slot 0 prefers these owners in the order s, c, a. The slot of tag prefers them in the opposite order.
	s, c, a *node
	tag     string
	own     string // the register in slot 0
	other   string // and that in the slot of tag
}

// sceneOf returns the parts of a scene, and reports whether the ring has such slots.
func sceneOf(c *cluster) (x scene, fits bool) {
	owners := c.ownersOf(tags[0])
	x = scene{groups: c.groups, s: owners[0], c: owners[1], a: owners[2], own: tags[0] + register}
	slices.Reverse(owners)
	i := slices.IndexFunc(tags[:len(tags)-1], func(tag string) bool { return slices.Equal(c.ownersOf(tag), owners) })
	if i >= 0 {
		x.tag, x.other = tags[i], tags[i]+register
	}
	return x, i >= 0
}

// optionsOfAScene returns those of the first seed whose ring fits.
func optionsOfAScene(t *testing.T, play func(scene)) Options {
	script := func(p *player) {
		x, _ := sceneOf(p.cluster)
		x.player = p
		x.do(x.s, writing(x.own, x.other), time.Second)
		x.wait(200 * time.Millisecond)
		play(x)
		p.heal()
	}
	for seed := uint64(0); ; seed++ {
		o := Options{Seed: seed, Nodes: 3, N: 3, R: 2, W: 2, Fsync: always, Logs: true, Groups: true, Schedule: &Schedule{script: script}}
		o.Repeat = fmt.Sprintf("go test ./sim -v -run '%s' -seed 0", t.Name())
		if _, fits := sceneOf(newCluster(&o, new(trace))); fits {
			if *oneSeed >= 0 {
				o.Trace = os.Stdout
			}
			return o
		}
	}
}

func writing(keys ...string) *transaction {
	return &transaction{name: "write", keys: keys, program: func(r *run) {
		for _, key := range keys {
			r.set(key, "", 0)
		}
	}}
}

func (x scene) wait(d time.Duration) { x.w.run(x.w.now + d) }

// do begins a transaction, and waits for its end for some time.
func (x scene) do(at *node, tx *transaction, most time.Duration) *transaction {
	x.beginAt(tx, at.process)
	for end := x.w.now + most; tx.end == under && x.w.now < end; {
		x.wait(time.Millisecond)
	}
	x.wait(time.Millisecond)
	return tx
}

// hold makes some further calls wait until release.
func (x scene) hold(these func(*message) bool) {
	others := x.net.holds
	x.net.holds = func(m *message) bool { return these(m) || others != nil && others(m) }
}

func (x scene) release() { x.net.heal() }

// holdRequests holds the requests of the logs from one node to another.
func (x scene) holdRequests(from, to *node) {
	x.hold(func(m *message) bool { return m.from == from.number && m.to == to.number && exact.HasRequests(m.data) })
}

// holdJobs holds the jobs of a kind that are sent to another node for the slot of tag.
func (x scene) holdJobs(job string) {
	x.hold(func(m *message) bool { return exact.Forwards(m.data) && x.sending == sending{job, keyOf(x.tag).Slot} })
}

// ignore lets c go on without a node, which hears nothing of that from the third one either.
func (x scene) ignore(n, third *node) {
	x.holdRequests(third, n)
	x.net.cut[n.number][x.c.number], x.net.cut[x.c.number][n.number] = true, true
	x.c.process.links[n.number].drop()
}

// readAtADeposedLeader has a group read a slot at its former leader.
func readAtADeposedLeader(x scene) {
	x.ignore(x.a, x.s)
	x.do(x.c, writing(x.other), time.Second)
	x.do(x.s, reading(x.own, x.other), 300*time.Millisecond)
}

// askADeposedSequencer has c commit a group. Its finish does not reach a, which asks s.
func askADeposedSequencer(x scene) {
	x.ignore(x.s, x.a)
	x.holdJobs(finishJob)
	x.do(x.c, writing(x.own, x.other), 100*time.Millisecond)
	x.do(x.a, reading(x.other), 400*time.Millisecond)
}

// loseAFinish cuts a off, when only it has stored a finish, and the sweep has had time to remove the commit entry.
func loseAFinish(x scene) {
	x.hold(func(m *message) bool {
		return m.from == x.a.number && exact.HasRequests(m.data) && x.sending.job != prepareJob && x.sending.job != lockJob
	})
	x.do(x.s, writing(x.own, x.other), 1500*time.Millisecond)
	x.wait(1500 * time.Millisecond)
	x.player.side[x.a.number] = true
	x.player.split()
	x.do(x.c, writing(x.other), time.Second)
}

// readBetweenFinishes reads both slots of a group, while only the first has its finish.
func readBetweenFinishes(x scene) {
	x.holdJobs(finishJob)
	x.do(x.s, writing(x.own, x.other), 50*time.Millisecond)
	x.do(x.s, reading(x.own), 50*time.Millisecond)
	x.do(x.a, reading(x.other), time.Second)
}

// readBeforeALatePrepare has a slow group read slot 0, and write the other slot. The lock of that ends before its prepare
// arrives, because a gets no verdict. Meanwhile a client writes slot 0, and then reads the other slot.
func readBeforeALatePrepare(x scene) {
	x.holdJobs(prepareJob)
	x.hold(func(m *message) bool { return m.from == x.a.number && exact.Forwards(m.data) })
	slow := &transaction{name: "copy", keys: []string{x.own, x.other}, program: func(r *run) {
		r.get(x.own)
		r.set(x.other, "", 0)
		r.pause(timeout)
	}}
	x.do(x.s, slow, 20*time.Millisecond)
	x.do(x.a, reading(x.other), timeout)
	x.do(x.s, writing(x.own), 20*time.Millisecond)
	x.do(x.a, reading(x.other), 300*time.Millisecond)
	x.release()
	x.wait(100 * time.Millisecond)
}

// expireAtAFastClock lets a key expire at a, whose clock is ahead. Then a group reads it.
func expireAtAFastClock(x scene) {
	key := x.tag + lease
	x.do(x.a, &transaction{name: "lease", keys: []string{key}, program: func(r *run) { r.set(key, "", 200*time.Millisecond) }}, time.Second)
	x.holdRequests(x.a, x.s)
	x.a.process.time.last.Offset += 300 * time.Millisecond
	x.do(x.a, reading(key), 20*time.Millisecond)
	x.do(x.s, reading(x.own, key), 100*time.Millisecond)
}

// TestScenes plays the schedules that show why a rule of groups is needed: without the fault, and with it.
func TestScenes(t *testing.T) {
	for _, x := range []struct {
		name  string
		play  func(scene)
		fault exact.GroupFault
	}{
		{"a slot that was only read is prepared without a quorum", readAtADeposedLeader, exact.HastyRead},
		{"a verdict is given without a quorum", askADeposedSequencer, exact.HastyVerdict},
		{"a finish is answered without a quorum", loseAFinish, exact.HastyFinish},
		{"reads do not wait for an intent", readBetweenFinishes, exact.ReadsPassIntent},
		{"an unchanged slot counts as locked", readBeforeALatePrepare, exact.VersionForLock},
		{"a group ignores the time of a slot", expireAtAFastClock, exact.TimeGoesBack},
	} {
		t.Run(x.name, func(t *testing.T) {
			o := optionsOfAScene(t, x.play)
			if r := Run(o); len(r.Faults) > 0 {
				report(t, &o, &r)
			}
			o.Bugs.Logs.Group = x.fault
			if found := strings.Join(Run(o).Faults, "\n"); !strings.Contains(found, noOrder) {
				t.Errorf("the fault is not noticed: %q", found)
			}
		})
	}
}

// TestWatchAfterACopy watches a missing key at a. Others create and delete it, while a is cut off. A copy does not show that.
func TestWatchAfterACopy(t *testing.T) {
	o := optionsOfAScene(t, func(x scene) {
		key := x.tag + signal
		first, last := x.watching(key, tags[0]+journal)
		x.do(x.a, first, time.Second)
		x.player.side[x.a.number] = true
		x.player.split()
		x.do(x.c, writing(key), time.Second)
		x.do(x.c, &transaction{name: "delete", keys: []string{key}, program: func(r *run) { r.del(key) }}, time.Second)
		x.wait(5 * time.Second) // c forgets these writes
		x.player.heal()
		x.wait(2 * time.Second)
		x.do(x.a, last, time.Second)
		if last.end != ok || !last.result.refused {
			t.Errorf("%v: %v", last, last.result)
		}
	})
	if r := Run(o); len(r.Faults) > 0 {
		report(t, &o, &r)
	}
}
