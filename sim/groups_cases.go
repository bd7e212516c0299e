package sim

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// The cases that runs with groups must reach, apart from the aimed faults. A leader is deposed if another owner has a write
// of a later term.
const (
	deposedLocks     = "a deposed leader grants a lock"
	deposedPrepares  = "a deposed leader gets a prepare"
	deposedCommits   = "a deposed sequencer commits"
	deposedJudges    = "a deposed sequencer gets a question"
	latePrepare      = "a prepare arrives after the lock has ended, and a write and a read have run"
	lateFinish       = "a finish arrives during a later group"
	lateLock         = "a lock request arrives during a later group"
	ringInIntent     = "the owners of a slot with an intent change"
	copyInIntent     = "a follower gets a copy of a slot with an intent"
	oldIntent        = "an intent outlives the claims of its keys"
	setMeetsLock     = "a plain SET meets a held slot"
	expiryMeetsLock  = "an expiry meets a held slot"
	evictMeetsLock   = "an eviction meets a held slot"
	flushMeetsLock   = "FLUSHDB meets a held slot"
	watchedCame      = "a watched key is created and deleted in another slot"
	watchedStayed    = "a watched key in another slot stays as it is"
	killedAmong      = "a script is killed in a group whose other commands take effect"
	tooMuchAmong     = "a script exceeds the limit in a group whose other commands take effect"
	undeclaredKey    = "a script takes effect with a key in a slot that it has not declared"
	sumKept          = "the sum of the accounts is read"
	jobMoved         = "an element moves between slots"
	boxMoved         = "a value with pages moves between slots"
	doubtResolved    = "a group takes effect although its client is in doubt"
	groupRecovered   = "a client gets the result of a group from a receipt"
	slotRecovered    = "a client gets the result of a command on one slot from a receipt"
	verdictCommitted = "a leader receives the verdict committed"
	verdictRunning   = "a leader receives the verdict running"
	verdictAborted   = "a leader receives the verdict aborted"
)

// groupCases are all of these.
var groupCases = []string{
	deposedLocks, deposedPrepares, deposedCommits, deposedJudges, latePrepare, lateFinish, lateLock, ringInIntent, copyInIntent,
	oldIntent, setMeetsLock, expiryMeetsLock, evictMeetsLock, flushMeetsLock, watchedCame, watchedStayed, killedAmong, tooMuchAmong,
	undeclaredKey, sumKept, jobMoved, boxMoved, doubtResolved, verdictCommitted, verdictRunning, verdictAborted,
	groupRecovered, slotRecovered,
}

// reach counts a case.
func (g *groups) reach(what string) { g.cases[what]++ }

// reachIf counts a case if a condition holds.
func (g *groups) reachIf(holds bool, what string) {
	if holds {
		g.reach(what)
	}
}

// observer is what the events of the logs have shown.
type observer struct {
	sequencer *node // that has last asked for a lock
	slots     map[uint16]*slotSeen
	prepared  uint16  // the last slot that has stored an intent
	setting   bool    // a plain SET is being started
	sending   sending // the last request
	asker     *node   // that has last asked for a verdict
}

// sending is a request of a group that is sent.
type sending struct {
	job  string
	slot uint16
}

// slotSeen is what is known of a slot.
type slotSeen struct {
	leader *node // that has last granted its lock
	commandCount
	locks    map[slotlog.Group]commandCount  // when they were granted
	asked    map[slotlog.Group]time.Duration // when the requests for locks have arrived
	granted  map[*process]slotlog.Group      // the last lock of each
	intent   slotlog.Group                   // the last one that was stored
	intentAt time.Duration
	late     []func() // deliver the calls that wait until a group holds the slot
}

// commandCount counts the commands and groups that have ended in a slot.
type commandCount struct{ writes, reads int }

// unchanged is exact.Observer.Unchanged.
func (o *observer) unchanged(slot uint16, g slotlog.Group) bool {
	before, granted := o.slots[slot].locks[g]
	return granted && before.writes == o.slots[slot].writes
}

func newObserver() observer {
	o := observer{slots: map[uint16]*slotSeen{}}
	for _, slot := range groupSlots {
		o.slots[slot] = &slotSeen{
			locks: map[slotlog.Group]commandCount{}, asked: map[slotlog.Group]time.Duration{}, granted: map[*process]slotlog.Group{},
		}
	}
	return o
}

// leaderIn returns the leader of a slot that takes part in the group of an event, or nil.
func (o *observer) leaderIn(e *exact.Event) *node {
	switch e.Job {
	case verdictJob:
		return o.asker
	case commitJob:
		return o.slots[o.prepared].leader
	}
	return o.slots[e.Slot].leader
}

// seer returns the function that gets the events of a process.
func (g *groups) seer(p *process) func(exact.Event) {
	return func(e exact.Event) {
		s := g.slots[e.Slot]
		if s == nil {
			return
		}
		g.delays = nil
		if e.Stage == exact.Sent {
			g.sending = sending{e.Job, e.Slot}
		}
		if e.Group != (slotlog.Group{}) && e.Stage == exact.Ended {
			g.w.tell("n%d: %s of group %x.%d in slot %d ends: verdict %d, %v",
				p.node.number, e.Job, e.Group.Term, e.Group.N%100_000_000, e.Slot, e.Verdict, e.Err)
		}
		switch {
		case e.Stage == exact.Sent && e.Job == lockJob:
			g.sequencer, p.group = p.node, e.Group
		case e.Stage == exact.Sent && e.Job == verdictJob:
			g.asker = p.node
		case e.Stage == exact.Arrived:
			g.arrived(&e, s)
		case e.Stage == exact.Ended && e.Err == nil:
			g.ended(p, &e, s)
		}
		g.fire(&e)
		if e.Stage == exact.Ended && e.Err == nil && e.Holder == e.Group && e.Group != (slotlog.Group{}) {
			g.intrude(&e, s)
		}
	}
}

// arrived notes the cases of a job that arrives.
func (g *groups) arrived(e *exact.Event, s *slotSeen) {
	held, later := e.Holder != slotlog.Group{}, e.Holder.Compare(e.Group) > 0
	switch e.Job {
	case lockJob:
		g.reachIf(later, lateLock)
		s.asked[e.Group] = g.w.now
	case prepareJob:
		before, granted := s.locks[e.Group]
		g.reachIf(granted && e.Holder != e.Group && s.writes > before.writes && s.reads > before.reads, latePrepare)
		g.reachIf(e.Holder == e.Group && g.deposed(e), deposedPrepares)
	case finishJob:
		g.reachIf(later, lateFinish)
	case commitJob:
		g.reachIf(e.Group.Term == e.Term && g.deposed(e), deposedCommits)
	case verdictJob:
		g.reachIf(e.Group != slotlog.Group{} && g.deposed(e), deposedJudges)
	case "sync", "command":
		g.reachIf(held && (g.setting || e.Job == "sync"), setMeetsLock)
	case "expire":
		g.reachIf(held, expiryMeetsLock)
	case "delete", "catch-up":
		flushing := slices.ContainsFunc(g.nodes, func(n *node) bool { return n.process != nil && n.process.flushes > 0 })
		inFlushed := e.Slot == keyOf(flushed).Slot
		g.reachIf(held && inFlushed && flushing, flushMeetsLock)
		g.reachIf(held && !inFlushed && e.Job == "delete", evictMeetsLock)
	}
}

// ended notes the cases of a job that has succeeded.
func (g *groups) ended(p *process, e *exact.Event, s *slotSeen) {
	if e.Wrote {
		s.writes++
	}
	switch {
	case e.Job == "command" && !e.Wrote:
		s.reads++
	case e.Job == lockJob:
		g.granted(p, e, s)
		g.reachIf(g.deposed(e), deposedLocks)
	case e.Job == prepareJob && e.Wrote:
		g.prepared = e.Slot
		s.intent, s.intentAt = e.Group, g.w.now
	case e.Job == finishJob:
		g.reachIf(e.Wrote && e.Group == s.intent && g.w.now-s.intentAt > quiet, oldIntent)
	case e.Job == verdictJob && e.Group != slotlog.Group{}:
		g.reach([]string{slotlog.Running: verdictRunning, slotlog.Committed: verdictCommitted, slotlog.Aborted: verdictAborted}[e.Verdict])
	}
}

// granted notes a lock. A late one does no harm that clients could prove, so the rule against it is checked here.
func (g *groups) granted(p *process, e *exact.Event, s *slotSeen) {
	const remembered = 800 * time.Millisecond // at least
	if last := s.granted[p]; last.Compare(e.Group) > 0 && g.w.now-s.asked[last] < remembered {
		g.w.fault("n%d grants the lock of slot %d to group %v after group %v", p.node.number, e.Slot, e.Group, last)
	}
	s.leader, s.granted[p], s.locks[e.Group] = p.node, e.Group, s.commandCount
}

var versionKey = engine.Key{Space: stateSpace, Hash: engine.Hash([]byte("v")), Name: []byte("v")}

// deposed reports whether the node of an event leads its slot, although another has a write of a later term.
func (g *groups) deposed(e *exact.Event) bool {
	k := versionKey
	k.Slot = e.Slot
	return e.Term != 0 && slices.ContainsFunc(g.nodes, func(n *node) bool {
		version, _ := n.disk.Get(k)
		return slotlog.Term(binary.LittleEndian.Uint64(version.Meta[:])) > e.Term
	})
}

// seesCall notes the cases of a call between nodes.
func (g *groups) seesCall(m *message) {
	if !exact.HasRequests(m.data) {
		return
	}
	const head = 2 // the kind and the version
	for requests := slotlog.NewReader(m.data[head:]); requests.More(); {
		var r slotlog.Request
		requests.Request(&r)
		g.reachIf(r.Kind == slotlog.Finish && g.nodes[m.from].disk.has(r.Slot, replica.IntentSpace), copyInIntent)
	}
}

// ringChanged notes the cases of a decision on the ring.
func (g *groups) ringChanged(before, after *change.Rings) {
	if before == nil || after.Target == nil {
		return
	}
	for i, slot := range groupSlots {
		var next []*node
		for _, at := range after.Target.Owners(slot) {
			id := after.Target.Members()[at].ID
			next = append(next, g.nodes[slices.IndexFunc(g.nodes, func(n *node) bool { return n.id == id })])
		}
		owners := g.ownersOf(tags[i])
		changes := slices.ContainsFunc(owners, func(n *node) bool { return !slices.Contains(next, n) })
		g.reachIf(changes && slices.ContainsFunc(owners, func(n *node) bool { return n.disk.has(slot, replica.IntentSpace) }), ringInIntent)
	}
}

// casesOfOrder notes the cases that the order of the transactions shows.
func (g *groups) casesOfOrder(order []*effect) {
	written := map[slotlog.Group]bool{}
	changes, watchedAt := map[string]int{}, map[*transaction]int{}
	for _, e := range order {
		wrote := false
		for _, u := range e.uses {
			if u.writes {
				wrote = true
				changes[u.key]++
			}
		}
		r, x := e.run, e.x
		if r == nil {
			continue
		}
		if wrote {
			written[r.group] = true
		}
		elsewhere := func(u use) bool { return keyOf(u.key).Slot != keyOf(x.keys[0]).Slot }
		g.reachIf(wrote && len(x.keys) == 1 && slices.ContainsFunc(e.uses, elsewhere), undeclaredKey)
		g.reachIf(wrote && r.inGroup && x.end != ok, doubtResolved)
		g.reachIf(wrote && x.name == moveJob, jobMoved)
		g.reachIf(wrote && x.name == moveBox, boxMoved)
		g.reachIf(x.name == balance, sumKept)
		if x.name == watch {
			watchedAt[x] = changes[x.keys[0]]
		}
		if x.name == exec {
			missing := e.uses[0].saw == "" && x.follows.result.uses[0].saw == ""
			g.reachIf(r.refused && missing && changes[x.keys[1]] > watchedAt[x.follows], watchedCame)
			g.reachIf(!r.refused, watchedStayed)
		}
	}
	for _, x := range g.transactions {
		among := slices.ContainsFunc(x.runs, func(r *run) bool { return r.inGroup && written[r.group] })
		g.reachIf(among && x.name == killed, killedAmong)
		g.reachIf(among && x.name == tooMuch, tooMuchAmong)
	}
}
