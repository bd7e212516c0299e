package repair

import (
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Each member asks ten times a second whether it lacks hints. The answer "none" says two things: the member has
// everything that was noted for it after the previous such answer, and this node notes again what it holds now or later.
//
// A look at all slots with hints takes milliseconds, and the questions arrive on connection loops. So the note loop looks,
// and a question gets its last result.

const (
	// The note loop rests for restShare times as long as a look has taken, but at most for longestRest.
	restShare   = 9
	longestRest = time.Second
)

// note is what this node answers to a member that asks for its hints. The zero value answers "none".
type note struct {
	number  uint64 // counts the answers "none"
	due     bool   // the hints were not noted since the last of them
	lacks   int64  // records; at least 1 while due is set
	asked   bool   // the member has asked since the last look
	current bool   // it was current then
}

// answer returns how many records the member lacks. holds says whether this node has any hints now.
func (n *note) answer(holds, current bool) int64 {
	lacks := n.lacks
	switch {
	case !holds:
		*n = note{number: n.number + 1}
		return 0
	case lacks == 0:
		*n = note{number: n.number + 1, due: true, lacks: 1}
	}
	n.asked, n.current = true, current
	return lacks
}

// looked records the result of a look that began when the note had a number.
func (n *note) looked(number uint64, lacks int64) {
	if n.number == number {
		n.due, n.lacks = false, lacks
	}
}

// holdsHints reports whether this node has records of a slot that it does not own.
func (r *Repair) holdsHints(l *layout) bool {
	for _, slot := range r.o.Store.Used(l.foreign) {
		if r.o.Store.Digest(slot) != 0 {
			return true
		}
	}
	return false
}

// noteLoop looks at the hints when members have asked for them.
func (r *Repair) noteLoop() {
	for r.asked.Wait(r.ctx, -1) && r.ctx.Err() == nil {
		began := r.now()
		r.lookAtHints()
		if took := r.now() - began; took > 0 {
			_ = task.Pause(r.ctx, r.o.Tasks, min(restShare*took, longestRest))
		}
	}
}

// lookAtHints brings the notes of the members up to date that have asked.
func (r *Repair) lookAtHints() {
	asked := r.takeAsked()
	l := r.layout.Load()
	all := r.heldFor(l, ring.ID{})
	for _, id := range slices.SortedFunc(maps.Keys(asked), ring.ID.Compare) {
		n := asked[id]
		lacks := r.hintsFor(l, all, id, n)
		r.mu.Lock()
		if m := r.freshness.members[id]; m != nil {
			m.note.looked(n.number, lacks)
		}
		r.mu.Unlock()
		if lacks > 0 {
			r.deliver.Set()
		}
	}
}

// takeAsked returns copies of the notes that were asked for since its last call.
func (r *Repair) takeAsked() map[ring.ID]note {
	asked := map[ring.ID]note{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, m := range r.freshness.members {
		if m.note.asked {
			m.note.asked = false
			asked[id] = m.note
		}
	}
	return asked
}

// hintsFor notes a member's hints if that is due, and returns how many records it lacks of those that are noted. The
// member waits for them if it is not current, or is about to own the slot.
func (r *Repair) hintsFor(l *layout, all []held, id ring.ID, n note) (records int64) {
	theirs := make([]held, 0, len(all))
	for _, x := range all {
		if slices.Contains(x.owners, id) {
			theirs = append(theirs, x)
		}
	}
	urgent := func(slot uint16) bool { return !n.current || !slices.Contains(l.view.Owners(slot), id) }
	r.hintsMu.Lock()
	defer r.hintsMu.Unlock()
	if n.due {
		r.hints.note(id, theirs)
	}
	for _, slot := range r.hints.lacking(id, theirs, urgent) {
		records += max(1, r.o.Store.RecordsIn(slot))
	}
	return records
}
