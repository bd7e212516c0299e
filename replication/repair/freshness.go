package repair

import (
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// freshness decides whether this node is current. Events are numbered, because it matters whether a
// question or an exchange of records began before or after the last reason to catch up.
type freshness struct {
	w      int
	sloppy bool
	lease  time.Duration // how long the answer of a member is valid

	seq     uint64
	layout  *layout // nil: no view yet
	members map[ring.ID]*member

	behind bool   // this node is catching up
	reason string // the first one
	since  uint64 // when the last one arose
	lost   bool   // this node lacks records that it, or an owner before it, had acknowledged

	takeover *takeover // nil: there are no slots to take over
}

// member is what this node knows of another one. Numbers are those of events.
type member struct {
	reachable bool
	asking    int  // questions without an answer
	unbroken  bool // it has been reachable since its last answer
	missedMe  bool // it has considered this node down since Repair.WasAway last returned true
	missedAt  time.Duration

	note note // what this node answers when the member asks for its hints

	heard      bool // the fields of this block are from its answers
	process    uint64
	suspicions uint64
	suspected  bool
	current    bool
	run        uint64        // first of its latest answers without a break that said it was current
	ring       uint64        // the number of the ring that it uses
	asked      uint64        // newest question that it answered
	clear      time.Duration // when the newest question was asked to which it said that it does not suspect this node
	answered   time.Duration // when the newest question was asked that it answered
	noted      uint64        // question at which it noted its hints for this node: see note; 0: none
	delivered  uint64        // it has delivered all hints that it noted at this question

	changed      uint64 // when the slots that it shares with this node last changed
	equal        uint64 // when the newest exchange began that made all shared slots equal; 0: none
	equalCurrent bool   // it was current during that exchange
	incomplete   int    // exchanges since the last reason that had to skip records
	lacking      int    // records that the newest exchange could not fetch
}

const (
	never   = replica.Never
	forever = replica.Forever

	// maxAsking bounds the unanswered questions to one member.
	maxAsking = 8
)

func newFreshness(w int, sloppy, lost bool, timeout time.Duration) *freshness {
	f := &freshness{w: w, sloppy: sloppy, lease: timeout / 2, members: map[ring.ID]*member{}}
	switch {
	case lost:
		f.fallBehind("it began without all of its data", true)
	case sloppy:
		f.fallBehind("it has started", false)
	}
	return f
}

func (f *freshness) next() uint64 {
	f.seq++
	return f.seq
}

// fallBehind records a reason to catch up. lost says that this node may lack what it has acknowledged.
func (f *freshness) fallBehind(reason string, lost bool) {
	f.since = f.next()
	f.lost = f.lost || lost
	for _, m := range f.members {
		m.incomplete = 0
	}
	if f.takeover != nil {
		f.takeover.restart(f.since)
	}
	if !f.behind {
		f.behind, f.reason = true, reason
	}
}

// setLayout replaces the layout. It returns true if this node owns slots that it did not own before.
func (f *freshness) setLayout(l *layout) (gained bool) {
	previous := f.layout
	f.layout = l
	for id := range f.members {
		if !slices.Contains(l.others, id) {
			delete(f.members, id)
		}
	}
	for _, id := range l.others {
		if f.members[id] == nil {
			f.members[id] = &member{clear: never, answered: never}
		} else if !slices.Equal(previous.shared[id], l.shared[id]) || !slices.Equal(previous.next[id], l.next[id]) {
			f.members[id].equal, f.members[id].changed = 0, f.next()
		}
	}
	return f.setTakeover(previous)
}

// setReachable returns true if the member was not reachable before and is now.
func (f *freshness) setReachable(id ring.ID, reachable bool) (returned bool) {
	m := f.members[id]
	if m == nil {
		return false
	}
	returned = reachable && !m.reachable
	m.reachable = reachable
	m.unbroken = m.unbroken && reachable
	return returned
}

// question is a request for the status of a member.
type question struct {
	number uint64
	at     time.Duration
}

// ask returns the next question to a member, if one should be asked now.
func (f *freshness) ask(id ring.ID, at time.Duration) (q question, ok bool) {
	m := f.members[id]
	if m == nil || !m.reachable || m.asking >= maxAsking {
		return question{}, false
	}
	m.asking++
	return question{f.next(), at}, true
}

// unanswered ends a question that has failed.
func (f *freshness) unanswered(id ring.ID) {
	if m := f.members[id]; m != nil {
		m.asking = max(0, m.asking-1)
	}
}

// answer handles the answer to a question. again means that it is useful to ask once more now, and
// restarted that the member's process is another one than before.
func (f *freshness) answer(id ring.ID, q question, a remote.PeerStatus) (again, restarted bool) {
	f.unanswered(id)
	m := f.members[id]
	if m == nil || q.number <= m.asked {
		return false, false // it has answered a newer one
	}
	known := m.heard && m.process == a.Start
	restarted = m.heard && !known
	missed := a.Suspicions > 0
	if known {
		missed = a.Suspicions > m.suspicions
	}
	if known && missed {
		m.missedMe, m.missedAt = true, q.at
	}
	m.unbroken = m.reachable
	if !known || a.Ring != m.ring {
		m.noted, m.delivered, m.ring = 0, 0, a.Ring
	}
	if a.Current && !(known && m.current) {
		m.run = q.number
	}
	m.asked, m.clear, m.answered = q.number, q.at, q.at
	m.heard = true
	m.process = a.Start
	m.suspicions = a.Suspicions
	m.suspected = a.Suspected
	m.current = a.Current
	if a.Suspected {
		m.clear = never
	}
	if f.sloppy && (a.Suspected || missed) {
		f.fallBehind("a member considered it down", false)
	}
	// A member with a newer ring may own by now what it held for this node, or deliver it to others.
	if a.Foreign == 0 && f.layout != nil && a.Ring <= f.layout.view.Ring {
		m.delivered, m.noted = m.noted, q.number
		again = !a.Suspected && f.waitsFor(m)
	}
	return again, restarted
}

// waitsFor reports whether this node waits for the hints of a member.
func (f *freshness) waitsFor(m *member) bool {
	t := f.takeover
	return f.behind && m.delivered <= f.since || t != nil && !t.complete && m.delivered <= t.began
}

// missing returns the members with which this node must make the shared slots equal to become current.
// There are none while a member suspects this node, because it misses writes all the time.
func (f *freshness) missing() (ids []ring.ID) {
	if !f.behind || f.layout == nil {
		return nil
	}
	for _, id := range f.layout.others {
		m := f.members[id]
		if !m.reachable {
			continue
		}
		if m.suspected && f.sloppy {
			return nil
		}
		better := f.lost && m.current && !m.equalCurrent
		if len(f.layout.shared[id])+len(f.layout.next[id]) > 0 && (m.equal <= f.since || better) {
			ids = append(ids, id)
		}
	}
	return ids
}

// beginExchange numbers an exchange of the shared slots with a member.
func (f *freshness) beginExchange(id ring.ID) (number uint64, current bool) {
	m := f.members[id]
	return f.next(), m != nil && m.current
}

// endExchange records a successful exchange. current says that the member was current when it began, and
// lacking is the number of the member's records that could not be fetched. In the end a node that has
// lost nothing is current without these, because one record must not make all others unavailable. A node
// that has lost data is not, because it may have acknowledged them.
func (f *freshness) endExchange(id ring.ID, number uint64, current bool, lacking int) {
	m := f.members[id]
	if m == nil || number <= m.changed {
		return
	}
	m.lacking = lacking
	if lacking > 0 && number > f.since {
		m.incomplete++
	}
	if lacking > 0 && (f.lost || m.incomplete < maxIncomplete) {
		return
	}
	m.equal, m.equalCurrent = number, current && m.current
}

// why returns the reason for catching up, and what prevents its end.
func (f *freshness) why() string {
	n := 0
	for _, m := range f.members {
		n += m.lacking
	}
	if !f.behind || n == 0 {
		return f.reason
	}
	return fmt.Sprintf("%s; %d records cannot be fetched from others: see the log", f.reason, n)
}

// catchUp returns true if this node has become current.
func (f *freshness) catchUp() bool {
	if !f.behind || !f.complete() {
		return false
	}
	f.behind, f.reason, f.lost = false, "", false
	return true
}

// complete reports whether this node has all records that it may have missed.
func (f *freshness) complete() bool {
	if f.layout == nil || !f.layout.member {
		return false
	}
	if len(f.layout.others) == 0 {
		return true
	}
	heard := 0
	for id, m := range f.members {
		switch {
		case !m.reachable:
			continue
		case m.suspected && f.sloppy, m.delivered <= f.since:
			return false
		case !f.lost && len(f.layout.shared[id]) > 0 && m.equal <= f.since:
			return false
		case len(f.layout.next[id]) > 0 && m.equal <= f.since: // it will keep its hints there as its own
			return false
		}
		heard++
	}
	return heard > 0 && (!f.lost || f.rebuilt())
}

// rebuilt reports whether this node was made equal with so many owners of each of its slots that it
// lacks no acknowledged write. W owners have acknowledged a write. If this node is one of them, N-W+1
// others include another one.
//
// If all owners have lost their data (memory engines, and a power failure) and one of them is missing,
// none is rebuilt until that one returns or is forgotten, and with strict quorums nothing can be read
// until then. No rule could avoid that. The missing owner may only be cut off, with the last copy of
// writes that W owners have acknowledged, and the others cannot know it, since they do not know whether
// they ever had data.
func (f *freshness) rebuilt() bool {
	for _, group := range f.layout.groups {
		n := len(group) + 1
		all, current := 0, 0
		for _, id := range group {
			if m := f.members[id]; m != nil && m.equal > f.since {
				all++
				if m.equalCurrent {
					current++
				}
			}
		}
		if all < len(group) && current < n-min(f.w, n)+1 {
			return false
		}
	}
	return true
}

// currentUntil returns the end of the time for which this node is current if it hears nothing more.
func (f *freshness) currentUntil() time.Duration {
	switch {
	case f.behind || f.layout == nil || !f.layout.member:
		return never
	case !f.sloppy || len(f.layout.others) == 0:
		return forever
	}
	until := f.firstEnd(func(m *member) time.Duration { return m.clear })
	if until == forever { // it reaches nobody, so it may be the one that is cut off
		return never
	}
	return until
}

// informedUntil returns the end of the time for which this node knows the state of the cluster if it hears
// nothing more: see replica.Status.
func (f *freshness) informedUntil() time.Duration {
	if f.layout == nil {
		return never
	}
	return f.firstEnd(func(m *member) time.Duration { return m.answered })
}

// firstEnd returns when the first lease ends of those that reachable members gave at some times.
func (f *freshness) firstEnd(given func(*member) time.Duration) time.Duration {
	end := forever
	for _, m := range f.members {
		if m.reachable {
			end = min(end, given(m)+f.lease)
		}
	}
	return end
}
