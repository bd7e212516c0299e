package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/slotlog"
)

// Most faults of a run with groups are aimed: they wait for a stage of one request of a group.

// aim is a fault that waits for its moment.
type aim struct {
	job   string
	stage exact.Stage
	role  string // sequencer or leader, if the fault has a victim
	fault string
}

func (a aim) String() string {
	return fmt.Sprintf("%s %s: %s", a.job, a.stage, strings.TrimSpace(a.role+" "+a.fault))
}

// The victims, and the faults that have one.
const (
	theSequencer = "the sequencer"
	theLeader    = "a leader"

	isKilled = "is killed"
	isPaused = "is paused"
	isCutOff = "is cut off"
	isWiped  = "is wiped"

	isDeposed = "is paused until it is deposed"
)

// The other faults.
const (
	comesLate   = "it comes late"
	staysInDark = "slot 0 loses its majority"
	ringChanges = "the ring changes"
)

// The requests of groups.
const (
	lockJob    = "lock"
	fetchJob   = "fetch"
	prepareJob = "prepare"
	commitJob  = "commit"
	finishJob  = "finish"
	verdictJob = "verdict"
)

// aimsOf returns the aims of some faults, for each stage of each request, and for both victims.
func aimsOf(faults ...string) (all []aim) {
	for _, fault := range faults {
		for _, job := range []string{lockJob, fetchJob, prepareJob, commitJob, finishJob, verdictJob} {
			for _, stage := range []exact.Stage{exact.Sent, exact.Arrived, exact.Ended, exact.Answered} {
				all = append(all, aim{job, stage, theSequencer, fault}, aim{job, stage, theLeader, fault})
			}
		}
	}
	return all
}

var (
	gentleAims = aimsOf(isKilled, isPaused, isCutOff)
	wipeAims   = aimsOf(isWiped)
)

// aimer is the state of the faults.
type aimer struct {
	aims   []aim     // that wait
	delays *slotSeen // if not nil, the next call is for this slot, and must come late
}

// aimNext adds faults until the work ends. Consecutive seeds go through all aims. A run has one loss of data at most.
func (g *groups) aimNext() {
	seed := int(g.o.Seed % (1 << 30))
	if g.w.now >= g.until {
		return
	}
	if seed%2 == 0 {
		g.w.after(g.w.between(0, g.o.Work/2), func() { g.aims = append(g.aims, wipeAims[seed/2%len(wipeAims)]) })
	}
	if g.o.Changes {
		g.w.after(g.w.between(0, g.o.Work/2), func() { g.aims = append(g.aims, aim{commitJob, exact.Sent, "", ringChanges}) })
	}
	var next func(int)
	next = func(i int) {
		w := g.w
		switch k := w.chance.IntN(16); {
		case w.now >= g.until:
			return
		case len(g.aims) > 2 || g.harm.away > 0 && !w.one(4):
		case k < 2:
			g.aims = append(g.aims, []aim{
				{prepareJob, exact.Answered, theSequencer, isDeposed}, {lockJob, exact.Ended, theLeader, isDeposed},
			}[k])
		case k < 9:
			g.aims = append(g.aims, gentleAims[i%len(gentleAims)])
			i += 37 // has no factor in common with their number
		case k < 13:
			g.aims = append(g.aims, aim{[]string{lockJob, prepareJob, prepareJob, finishJob}[k-9], exact.Sent, "", comesLate})
		case k < 14 && w.one(2):
			g.aims = append(g.aims, aim{commitJob, exact.Sent, "", staysInDark})
		default:
			g.harmAtRandom()
		}
		w.after(w.between(10*time.Millisecond, g.o.Pace), func() { next(i) })
	}
	next(seed)
}

// harmAtRandom injects a fault that is not aimed.
func (g *groups) harmAtRandom() {
	w, h := g.w, g.harm
	n, d := g.members()[0], w.between(50*time.Millisecond, time.Second)
	switch w.chance.IntN(6) {
	case 0:
		h.split(d)
	case 1:
		h.cutLink(n, d)
	case 2:
		h.power(n, d)
	default:
		h.messages(d)
	}
}

// fire injects the first fault that waits for an event, if it can. Faults begin after the code that has reported the event.
func (g *groups) fire(e *exact.Event) {
	i := slices.IndexFunc(g.aims, func(a aim) bool { return a.job == e.Job && a.stage == e.Stage })
	if i < 0 || e.Err != nil || e.Group == (slotlog.Group{}) {
		return
	}
	w, a := g.w, g.aims[i]
	if a.fault == comesLate {
		g.aims, g.delays = slices.Delete(g.aims, i, i+1), g.slots[e.Slot]
		return
	}
	victim := g.sequencer
	if a.role == theLeader {
		victim = g.leaderIn(e)
	}
	var delay time.Duration
	if a.stage == exact.Arrived && w.one(2) { // some followers have the write by then
		delay = w.between(0, 2*fast)
	}
	w.after(delay, func() {
		if i := slices.Index(g.aims, a); i >= 0 && victim != nil && g.inject(a, victim) {
			g.aims = slices.Delete(g.aims, i, i+1)
			g.reach(a.String())
		}
	})
}

// takes is network.takes. Half of the late calls arrive while a group holds their slot.
func (g *groups) takes(m *message) bool {
	g.seesCall(m)
	w, s := g.w, g.delays
	if s == nil || !exact.Forwards(m.data) {
		return false
	}
	g.delays = nil
	d, late := w.between(100*time.Millisecond, 1200*time.Millisecond), *m
	g.harm.note("late", "n%d>n%d call #%d is late by %v or more", m.from, m.to, m.id, d)
	deliver := func() { g.net.arrive(late) }
	if w.one(2) {
		w.after(d, deliver)
	} else {
		w.after(d, func() { s.late = append(s.late, deliver) })
	}
	return true
}

// intrude is called when a group has begun to hold a slot. It sends what otherwise rarely meets a hold.
func (g *groups) intrude(e *exact.Event, s *slotSeen) {
	w := g.w
	for _, deliver := range s.late {
		w.after(0, deliver)
	}
	s.late = nil
	switch key := tags[slices.Index(groupSlots, e.Slot)] + register; {
	case w.now >= g.until || e.Job != lockJob:
	case key == flushed && w.one(8):
		w.after(0, func() { g.begin(g.flush(), nil) })
	case !g.o.Sloppy && w.one(30):
		w.after(0, func() { g.begin(g.plainSet(key), nil) })
	}
}

// inject injects a fault, and reports whether that was allowed.
func (g *groups) inject(a aim, victim *node) bool {
	h, before := g.harm, g.harm.away
	d := g.w.between(20*time.Millisecond, 1200*time.Millisecond)
	switch a.fault {
	case isKilled:
		h.kill(victim, d)
	case isPaused:
		h.pause(victim, d)
	case isDeposed:
		h.pause(victim, 2*timeout)
	case isCutOff:
		h.isolate(victim, d)
	case isWiped:
		h.wipe(victim, d)
	case staysInDark:
		g.darken(quiet + d)
	case ringChanges:
		g.darken(d)
		if h.away > before {
			g.changeRing()
		}
	}
	return h.away > before
}

// darken cuts a majority of the owners of slot 0 off from all nodes, beginning with the sequencer. So intents stay.
func (g *groups) darken(d time.Duration) {
	if !g.harm.takeAway() {
		return
	}
	dark := []int{g.sequencer.number}
	for _, n := range g.ownersOf(tags[0]) {
		if n != g.sequencer && 2*len(dark) < g.o.N {
			dark = append(dark, n.number)
		}
	}
	g.harm.note("dark", "the nodes %v are cut off for %v", dark, d)
	g.harm.cut(d, func(from, to int) (affected, lost bool) {
		return from != to && (slices.Contains(dark, from) || slices.Contains(dark, to)), true
	})
}

// changeRing has a member leave, or a node join.
func (g *groups) changeRing() {
	if n := g.members()[0]; g.w.one(2) && n.process != nil && g.harm.enoughWithout(n) {
		g.harm.leave(n)
	} else if n := g.harm.newcomer(); n != nil {
		g.harm.join(n, n.peer)
	}
}
