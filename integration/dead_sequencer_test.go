package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// heldSlots is a cluster with two slots that the sequencer holds when it dies. No owner of slot 0 leads them.
type heldSlots struct {
	*testCluster
	t         *testing.T
	sequencer *clusterNode
	followers []*clusterNode // of slot 0
	keys      []string       // a counter in each slot; all transactions increment both
	leaders   []*clusterNode // of these slots

	probes  *gaps // a series for each slot
	over    atomic.Bool
	clients sync.WaitGroup
}

// TestDeadSequencer measures for how long commands on one slot wait, if the sequencer dies or hangs while it holds that slot.
// The long form has every case five times, and wants less than a second.
func TestDeadSequencer(t *testing.T) {
	h := startHeldSlots(t)
	rounds, limit := 1, 10*time.Second // the machine may be busy
	if soak() {
		rounds, limit = 5, time.Second
	}
	for _, tt := range []struct {
		name  string
		hold  func() (release func())
		fault func(*clusterNode)
		short bool
	}{
		{"kill -9 with locks", h.holdLocks, (*clusterNode).kill, false},
		{"kill -9 with intents", h.holdIntents, (*clusterNode).kill, false},
		{"kill -9 under load", h.keepBusy, (*clusterNode).kill, false},
		{"SIGSTOP with locks", h.holdLocks, (*clusterNode).pause, false},
		{"SIGSTOP with intents", h.holdIntents, (*clusterNode).pause, true},
		{"SIGSTOP under load", h.keepBusy, (*clusterNode).pause, false},
	} {
		if !tt.short && !soak() {
			continue
		}
		var waits []time.Duration
		for range rounds {
			waits = append(waits, h.measure(tt.hold, tt.fault).Round(time.Millisecond))
		}
		t.Logf("%s: the longest waits were %v", tt.name, waits)
		if slices.Max(waits) >= limit {
			t.Errorf("%s: a slot was blocked for %v, want less than %v", tt.name, slices.Max(waits), limit)
		}
	}
}

func startHeldSlots(t *testing.T) *heldSlots {
	h := &heldSlots{testCluster: startCluster(t, 5, clusterOptions{engine: "bitcask", flags: forwardingAll}), t: t}
	t.Cleanup(h.endClients)
	h.sequencer, h.followers = h.ownersByRole(inSlotZero)
	for i := 0; len(h.keys) < 2; i++ {
		key := fmt.Sprint("{", i, "}")
		leader, followers := h.ownersByRole(key)
		if leader != h.sequencer && !slices.Contains(h.followers, leader) && !slices.Equal(followers, h.followers) {
			h.keys, h.leaders = append(h.keys, key), append(h.leaders, leader)
		}
	}
	return h
}

// ownersByRole returns the three owners of a slot, which a hash tag names. It writes a key there.
func (c *testCluster) ownersByRole(tag string) (primary *clusterNode, followers []*clusterNode) {
	primary, others := c.byRole(0, tag)
	primary.doUntilOK("SADD", tag+"set", "m")
	eventually(c.t, agreeTimeout, "two followers have the key", func() error {
		followers = slices.DeleteFunc(slices.Clone(others), func(n *clusterNode) bool {
			return strings.Trim(n.mustDo("DEBUG", "DIGEST-VALUE", tag+"set").elems[0].str(), "0") == ""
		})
		if len(followers) != 2 {
			return fmt.Errorf("%d do", len(followers))
		}
		return nil
	})
	return primary, followers
}

// incrementing returns a command that increments both counters, and then runs some Lua.
func (h *heldSlots) incrementing(then string) []string {
	return append([]string{"EVAL", "redis.call('INCR', KEYS[1]) redis.call('INCR', KEYS[2]) " + then, "2"}, h.keys...)
}

// repeat starts a client that sends a command to a node again and again.
func (h *heldSlots) repeat(n *clusterNode, args []string, ended func(error)) {
	c := n.connectTo(0)
	h.clients.Go(func() {
		for !h.over.Load() {
			ended(c.try(args...))
			pause(time.Millisecond)
		}
	})
}

func (h *heldSlots) endClients() {
	h.over.Store(true)
	h.clients.Wait()
}

// measure lets the sequencer hold the slots and fail. It returns the longest time from then on in which a slot served nobody.
func (h *heldSlots) measure(hold func() (release func()), fault func(*clusterNode)) time.Duration {
	if h.sequencer.process == nil {
		h.sequencer.start()
		h.waitHealthy(h.nodes...)
	}
	h.sequencer.doUntilOK(h.incrementing("")...)
	h.over.Store(false)
	h.probes = newGaps(len(h.keys))
	for i, key := range h.keys {
		h.repeat(h.leaders[i], []string{"INCR", key + "probe"}, func(err error) { h.probes.record(i, time.Now(), err) })
	}
	release := hold()
	h.probes.restart()
	fault(h.sequencer)
	release()
	h.leaders[0].doUntilOK(h.incrementing("")...)
	recovered := time.Now()
	eventually(h.t, agreeTimeout, "the slots serve commands", func() error { return h.probes.allSince(recovered) })
	longest := h.probes.longestUntil(time.Now())
	if h.sequencer.process != nil {
		h.sequencer.kill()
	}
	h.endClients()
	if counts := texts(h.leaders[1].doUntilOK(append([]string{"MGET"}, h.keys...)...)); counts[0] != counts[1] {
		lostWrite(h.t, "the counters are %q, want equal ones", counts)
	}
	return longest
}

// stall sends a command to the sequencer, and waits until both slots have stopped serving.
func (h *heldSlots) stall(args []string) {
	must(h.t, h.sequencer.connectTo(0).send(appendCommand(nil, args...)))
	eventually(h.t, agreeTimeout, "the slots are held", func() error {
		if h.probes.anySince(time.Now().Add(-50 * time.Millisecond)) {
			return errors.New("one still serves commands")
		}
		return nil
	})
}

// holdLocks runs a script that does not end.
func (h *heldSlots) holdLocks() (release func()) {
	h.stall(h.incrementing("while true do end"))
	return func() {}
}

// holdIntents keeps a group from its commit, by pausing the followers of slot 0 for a moment.
func (h *heldSlots) holdIntents() (release func()) {
	for _, n := range h.followers {
		n.pause()
	}
	h.stall(h.incrementing(""))
	return func() {
		for _, n := range h.followers {
			n.resume()
		}
	}
}

// keepBusy lets clients at all other nodes use both slots, also after the fault.
func (h *heldSlots) keepBusy() (release func()) {
	var done atomic.Int64
	for _, n := range slices.Repeat(h.without(h.sequencer), 3) {
		h.repeat(n, h.incrementing(""), func(error) { done.Add(1) })
	}
	waitCount(h.t, "scripts run", &done, 200)
	return func() {}
}
