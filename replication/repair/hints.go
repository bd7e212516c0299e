package repair

import (
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// hints decides which slots that this node holds but does not own are sent to which owners, and when their
// records may be dropped. It compares the digests of the slots: an owner that was sent everything since a
// slot had a digest has confirmed that digest.
type hints struct {
	seq   uint64                 // numbers the rounds of plans, and the notes of what owners lack
	slots map[uint16]*hintedSlot // slots from which something was sent
	// returns counts how often a member has returned. What it confirmed before does not count any more.
	returns map[ring.ID]uint64
	// returning are the members that have returned and still lack hints.
	returning map[ring.ID]*delivery
}

type hintedSlot struct {
	confirmed map[ring.ID]uint64 // digests
	// noted says for a member that lacks something in the slot when that was noted: see note.
	noted      map[ring.ID]uint64
	pause      time.Duration // between two attempts while an owner is away
	next       time.Duration // not before
	incomplete bool          // the last attempt had to skip records
}

// delivery counts what was sent to a member since it returned.
type delivery struct {
	since          time.Duration
	records, bytes int64
}

// Pauses before a slot is sent again: after a failed attempt, and the growing one while an owner is away and the slot
// changes.
const (
	shortPause = time.Second
	longPause  = 30 * time.Second
)

// held is a slot with hints.
type held struct {
	slot   uint16
	digest uint64
	owners []ring.ID
}

// plan says what to send from a slot.
type plan struct {
	held
	seq  uint64      // the number at which the round began
	to   []recipient // the reachable owners that have not confirmed the digest
	same []recipient // those of them that turned out to have the same digest, and are sent nothing
	// direct: all owners are sent the records, so each record may be dropped once they have confirmed it.
	direct bool
	// reachesAll: once the recipients have confirmed everything, all owners have.
	reachesAll bool
	// again: all owners had confirmed the digest, but the slot was not emptied.
	again bool
}

// recipient is an owner that a slot is sent to.
type recipient struct {
	id      ring.ID
	returns uint64
}

func newHints() *hints {
	return &hints{slots: map[uint16]*hintedSlot{}, returns: map[ring.ID]uint64{}, returning: map[ring.ID]*delivery{}}
}

// number returns the next number.
func (h *hints) number() uint64 {
	h.seq++
	return h.seq
}

// plans returns the plans for all slots with hints, and forgets the other slots. number must be from before these
// were listed.
func (h *hints) plans(now time.Duration, number uint64, all []held, reachable map[ring.ID]bool) (plans []plan) {
	present := make(map[uint16]bool, len(all))
	for _, x := range all {
		present[x.slot] = true
		if p, ok := h.plan(now, number, x, reachable); ok {
			plans = append(plans, p)
		}
	}
	for slot := range h.slots {
		if !present[slot] {
			delete(h.slots, slot)
		}
	}
	return plans
}

func (h *hints) plan(now time.Duration, number uint64, x held, reachable map[ring.ID]bool) (p plan, ok bool) {
	s := h.slot(x.slot)
	if len(x.owners) == 0 || now < s.next {
		return plan{}, false
	}
	p = plan{held: x, seq: number, reachesAll: true, again: h.agreed(x)}
	if p.again {
		clear(s.confirmed) // start again
	}
	for _, id := range x.owners {
		switch {
		case s.has(id, x.digest):
		case reachable[id]:
			p.to = append(p.to, recipient{id, h.returns[id]})
		default:
			p.reachesAll = false
		}
	}
	p.direct = len(p.to) == len(x.owners)
	return p, len(p.to) > 0
}

// skipEqual removes the recipients whose digest is the same as this node's.
func (p *plan) skipEqual(theirs func(ring.ID) uint64) {
	p.to = slices.DeleteFunc(p.to, func(to recipient) bool {
		same := theirs(to.id) == p.digest
		if same {
			p.same, p.direct = append(p.same, to), false
		}
		return same
	})
}

func (h *hints) slot(slot uint16) *hintedSlot {
	s := h.slots[slot]
	if s == nil {
		s = &hintedSlot{confirmed: map[ring.ID]uint64{}, noted: map[ring.ID]uint64{}}
		h.slots[slot] = s
	}
	return s
}

func (s *hintedSlot) has(id ring.ID, digest uint64) bool {
	d, ok := s.confirmed[id]
	return ok && d == digest
}

// done records the end of a plan. confirmed are the recipients that have everything.
func (h *hints) done(now time.Duration, p *plan, confirmed []recipient, ok bool) {
	s := h.slot(p.slot)
	s.incomplete = false
	for id := range s.confirmed {
		if !slices.Contains(p.owners, id) {
			delete(s.confirmed, id)
		}
	}
	for _, to := range confirmed {
		if h.reached(s, p, to) {
			s.confirmed[to.id] = p.digest
		}
	}
	switch {
	case !p.reachesAll || p.again:
		s.wait(now)
	case !ok:
		s.pause, s.next = shortPause, now+shortPause
	default:
		s.pause, s.next = 0, now
	}
}

// skipped records the end of a plan that had to skip records. reached are the recipients that have all others. It
// returns true if all owners have these. Nobody has confirmed the digest then, so everything is tried again.
func (h *hints) skipped(now time.Duration, p *plan, reached []recipient) (agreed bool) {
	s := h.slot(p.slot)
	agreed = !slices.ContainsFunc(p.owners, func(id ring.ID) bool {
		return !s.has(id, p.digest) && !slices.Contains(reached, recipient{id, h.returns[id]})
	})
	clear(s.confirmed)
	for _, to := range reached {
		h.reached(s, p, to)
	}
	s.incomplete = true
	s.wait(now)
	return agreed
}

// reached records that a recipient has what could be sent. It returns false if the recipient has returned since, so
// that it may have lost that.
func (h *hints) reached(s *hintedSlot, p *plan, to recipient) bool {
	if h.returns[to.id] != to.returns {
		return false
	}
	if s.noted[to.id] < p.seq {
		delete(s.noted, to.id)
	}
	return true
}

// wait makes the pause longer.
func (s *hintedSlot) wait(now time.Duration) {
	s.pause = min(max(2*s.pause, shortPause), longPause)
	s.next = now + s.pause
}

// agreed reports whether all owners have confirmed a digest.
func (h *hints) agreed(x held) bool {
	return !slices.ContainsFunc(x.owners, func(id ring.ID) bool { return h.lacks(id, x) })
}

// lacks reports whether an owner has not confirmed a digest.
func (h *hints) lacks(id ring.ID, x held) bool {
	s := h.slots[x.slot]
	return s == nil || !s.has(id, x.digest)
}

// note notes what an owner lacks now. all are the slots that are held for it. While writes go on for another owner, which
// is away, there is no moment at which this one has everything, but it gets everything that was there at one moment.
func (h *hints) note(id ring.ID, all []held) {
	n := h.number()
	for _, x := range all {
		if s := h.slot(x.slot); !s.has(id, x.digest) {
			s.noted[id] = n
		}
	}
}

// lacking returns those slots of all in which an owner still lacks something that was noted. urgent reports whether the
// owner waits for a slot, so that its pause must end.
func (h *hints) lacking(id ring.ID, all []held, urgent func(slot uint16) bool) (slots []uint16) {
	for _, x := range all {
		s := h.slot(x.slot)
		if s.has(id, x.digest) {
			delete(s.noted, id)
			continue
		}
		if urgent(x.slot) && !s.incomplete {
			s.next = 0
		}
		if s.noted[id] != 0 {
			slots = append(slots, x.slot)
		}
	}
	return slots
}

// returned records that a member is back. It may have lost its data, so it is sent everything at once.
func (h *hints) returned(now time.Duration, id ring.ID, owners func(slot uint16) []ring.ID) {
	h.returns[id]++
	if h.returning[id] == nil {
		h.returning[id] = &delivery{since: now}
	}
	for slot, s := range h.slots {
		if slices.Contains(owners(slot), id) {
			delete(s.confirmed, id)
			s.pause, s.next = 0, 0
		}
	}
}

// sent counts what a member was sent, if it has returned.
func (h *hints) sent(id ring.ID, records, bytes int64) {
	if d := h.returning[id]; d != nil {
		d.records += records
		d.bytes += bytes
	}
}

// setLayout forgets slots that are not foreign any more, and all pauses.
func (h *hints) setLayout(l *layout) {
	for slot, s := range h.slots {
		if _, foreign := slices.BinarySearch(l.foreign, slot); !foreign {
			delete(h.slots, slot)
		}
		s.pause, s.next = 0, 0
	}
}
