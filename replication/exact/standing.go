package exact

import (
	"slices"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// standing is what a survey has found out about this node and the other owners of its slots. It never changes once the
// survey has ended.
type standing struct {
	view     *View
	asked    []contact // the members that could be reached, in the order of the view
	answered []ring.ID // those of them that have reported their states
	lagging  []ring.ID // owners that lack writes of a slot, or may have lost some
	unsure   bool      // some slot lacks the answers of a quorum, although more owners may yet answer
	tick     int64     // at which the survey began
}

// contact is an unbroken period in which a member answers.
type contact struct {
	id     ring.ID
	breaks uint64 // before it
}

// contacts returns the present contacts with the other members.
func (l *Log) contacts(v *View) (all []contact) {
	for _, id := range v.Members {
		if id != v.Self && l.up(v, id) {
			all = append(all, contact{id: id})
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range all {
		all[i].breaks = l.breaks[all[i].id]
	}
	return all
}

// ContactLost says that a member may have restarted, or has gone on without this node. Earlier surveys count no more.
func (l *Log) ContactLost(id ring.ID) {
	l.mu.Lock()
	l.breaks[id]++
	l.mu.Unlock()
	l.heardVersion(id, false) // it may have been upgraded; the next survey finds out
}

// validStanding returns the result of the last survey, or nil if that is old, or the view or a contact has changed since.
func (l *Log) validStanding() *standing {
	s := l.standing.Load()
	if s == nil || s.view != l.view.Load() || l.ticks.Load()-s.tick > 2*surveyTicks ||
		!slices.Equal(s.asked, l.contacts(s.view)) {
		return nil
	}
	return s
}

// complete reports whether all members that were asked have answered.
func (s *standing) complete() bool { return len(s.answered) == len(s.asked) }

// noteQuorum notes whether enough owners of a slot have answered. If a majority of the members has, and the missing
// owners cannot be reached, the slot does not count, because they are probably down.
func (s *standing) noteQuorum(o *slotlog.Owners, voters slotlog.Voters) {
	silent := func(c contact) bool { return slices.Contains(o.First, c.id) && !slices.Contains(s.answered, c.id) }
	minority := 2*(len(s.answered)+1) <= len(s.view.Members)
	if !voters.Quorum(o) && (minority || slices.ContainsFunc(s.asked, silent)) {
		s.unsure = true
	}
}

// UpToDate returns the members that are known to have the logs of all slots that they own together with this node.
// This node is among them only if the other owners have confirmed that.
func (l *Log) UpToDate() (members []ring.ID) {
	v := l.view.Load()
	if v == nil {
		return nil
	}
	if !l.On() {
		return v.Members
	}
	s := l.validStanding()
	if s == nil {
		return nil
	}
	members = slices.Clone(s.answered)
	if !s.unsure {
		members = append(members, v.Self)
	}
	return slices.DeleteFunc(members, func(id ring.ID) bool { return slices.Contains(s.lagging, id) })
}

// noteLagging notes the owners of a slot that lag.
//
// The owners of a slot in use always differ by the writes that are on their way. So an owner only needs the version that
// was the newest at the previous survey, if that survey still counts.
func (x *surveyor) noteLagging(n uint16, o *slotlog.Owners, voters slotlog.Voters, unused bool, s *standing) {
	needed := newestComplete(voters)
	previous := x.newest[n]
	x.newest[n] = needed
	if x.continues && previous.Compare(needed) < 0 {
		needed = previous
	}
	for i := range voters {
		v := &voters[i]
		lags := v.Lost && !unused || v.Incomplete || v.Version.Compare(needed) < 0
		if lags && slices.Contains(o.First, v.ID) && !slices.Contains(s.lagging, v.ID) {
			s.lagging = append(s.lagging, v.ID)
		}
	}
}

// lagTicks is how long this node must lag before it says so. A single survey may find a busy slot apart by chance.
const lagTicks = 2

// publish makes a standing the newest one.
func (x *surveyor) publish(s *standing) {
	l := x.l
	lags := slices.Contains(s.lagging, s.view.Self)
	if lags && !x.lags {
		x.lagsSince = s.tick
	}
	x.lags = lags
	switch {
	case lags && s.tick-x.lagsSince >= lagTicks:
		l.keepsUp.Store(false)
	case !lags && !s.unsure:
		l.keepsUp.Store(true)
	}
	l.standing.Store(s)
}
