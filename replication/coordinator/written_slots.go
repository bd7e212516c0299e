package coordinator

import (
	"math"
	"slices"
	"sync"

	"github.com/rldb/rldb/replication/exact"
)

// A write on several slots has as many copies as the slot with the fewest.

// Join makes the writes that start from now on count as one write, until Unjoin is called. Calls may overlap: then the
// write begins at the last Join, and ends at the last Unjoin.
func (w *Written) Join() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mu.joins++
	w.mu.joined = &joined{from: w.mu.started + 1, to: math.MaxUint64, least: math.MaxInt}
}

// Unjoin ends what Join has begun.
func (w *Written) Unjoin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mu.joins--
	if w.mu.joins == 0 {
		w.mu.joined.to = w.mu.started
	}
}

// joined are the writes with the numbers in a range. They count as one. Written.mu guards them.
type joined struct {
	from, to uint64
	least    int                     // copies of the plain writes that get no more
	open     map[uint64]acknowledged // the other plain writes, by their numbers
	logged   acknowledged            // all writes to logs together; its number is 0 if there are none
}

// has reports whether a write is one of them. j may be nil.
func (j *joined) has(number uint64) bool { return j != nil && j.from <= number && number <= j.to }

// add adds a write, or replaces an open one.
func (j *joined) add(a acknowledged) {
	switch {
	case a.log != nil:
		if j.logged.number == 0 || a.others < j.logged.others {
			j.logged.others = a.others
		}
		j.logged.number, j.logged.log = a.number, a.log
		j.logged.slots = append(j.logged.slots, a.allSlots()...)
	case a.pending > 0:
		if j.open == nil {
			j.open = map[uint64]acknowledged{}
		}
		j.open[a.number] = a
	default:
		delete(j.open, a.number)
		j.least = min(j.least, a.others)
	}
}

// reply counts a late reply to a write. j may be nil.
func (j *joined) reply(number uint64, ok bool) {
	if !j.has(number) {
		return
	}
	if a, open := j.open[number]; open {
		a.reply(ok)
		j.add(a)
	}
}

// copies returns the fewest copies that one of the writes has, and whether a reply is pending.
func (j *joined) copies() (others int, pending bool) {
	others = j.least
	for _, a := range j.open {
		others = min(others, a.others)
	}
	if j.logged.number != 0 {
		others = min(others, j.logged.others)
	}
	return others, len(j.open) > 0 || j.logged.pending > 0
}

// allSlots returns the slots of a write to the logs.
func (a *acknowledged) allSlots() []uint16 {
	if len(a.slots) > 0 {
		return a.slots
	}
	return []uint16{a.slot}
}

// catchUpAhead is the number of slots that one WAIT asks at a time.
const catchUpAhead = 64

// catchUp brings the owners of some slots up to date.
type catchUp struct {
	log  *exact.Log
	done func(least int)

	mu    sync.Mutex // guards the fields below
	slots []uint16   // that were not asked yet
	left  int        // slots that have not answered
	least int        // followers that are up to date
}

// startCatchUp asks the slots of a write. It calls done, from any goroutine, with the fewest followers that one has.
func startCatchUp(a *acknowledged, done func(least int)) {
	slots := slices.Compact(slices.Sorted(slices.Values(a.allSlots())))
	x := &catchUp{log: a.log, done: done, slots: slots, left: len(slots), least: math.MaxInt}
	for range min(len(slots), catchUpAhead) {
		x.askNext()
	}
}

// askNext asks another slot, if there is one.
func (x *catchUp) askNext() {
	x.mu.Lock()
	next := x.slots[:min(len(x.slots), 1)]
	x.slots = x.slots[len(next):]
	x.mu.Unlock()
	if len(next) > 0 {
		x.log.CatchUp(next[0], x.answered)
	}
}

// answered takes the answer of a slot. After an error others is 0.
func (x *catchUp) answered(others int, _ error) {
	x.mu.Lock()
	x.left--
	x.least = min(x.least, others)
	left, least := x.left, x.least
	x.mu.Unlock()
	if left == 0 {
		x.done(least)
		return
	}
	x.askNext()
}
