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
	minority bool      // the owners of some slot that have answered are no quorum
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
	defer l.mu.Unlock()
	l.breaks[id]++
}

// validStanding returns the result of the last survey, or nil if the view or a contact has changed since it began.
func (l *Log) validStanding() *standing {
	s := l.standing.Load()
	if s == nil || s.view != l.view.Load() || !slices.Equal(s.asked, l.contacts(s.view)) {
		return nil
	}
	return s
}

// complete reports whether all members that were asked have answered.
func (s *standing) complete() bool { return len(s.answered) == len(s.asked) }

// UpToDate returns the members that are known to have the logs of all slots that they own together with this node.
// This node is among them only if a quorum of each slot has confirmed that.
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
	if s.complete() && !s.minority {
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

// publish makes a standing the newest one.
func (l *Log) publish(s *standing) {
	lags := slices.Contains(s.lagging, s.view.Self)
	if lags || s.complete() {
		l.keepsUp.Store(!lags)
	}
	l.standing.Store(s)
}
