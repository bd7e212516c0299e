package vm

import "unsafe"

// Most tables are small: keys, arguments, replies and records. If a script keeps nothing for later runs, the machine lends
// it the same memory for these each time.

const (
	maxLent    = 2048 // tables of a machine
	lentValues = 8    // room of each for elements, and for the keys and values of fields
)

type lentTable = withParts[[lentValues]Value]

// lender has the tables that a machine lends.
type lender struct {
	lending bool
	tables  []*lentTable
	lent    int // the first ones of tables are in use
}

// Lend says that no table that is made from now on is used after Reclaim.
func (l *lender) Lend() { l.lending = true }

// Reclaim ends what Lend has begun.
func (l *lender) Reclaim() {
	for _, t := range l.tables[:l.lent] {
		*t = lentTable{}
	}
	l.lending, l.lent = false, 0
}

// giveAway leaves the lent tables to the script. Otherwise those that it has dropped would keep memory alive, which a
// census does not see.
func (l *lender) giveAway() { *l = lender{} }

// lend returns a table with room for elements and fields, or nil.
func (l *lender) lend(elements, fields int) *Table {
	room := lentValues - 2*fields
	if !l.lending || l.lent == maxLent || elements > room {
		return nil
	}
	if l.lent == len(l.tables) {
		l.tables = append(l.tables, new(lentTable))
	}
	t := l.tables[l.lent]
	l.lent++
	t.array = t.parts[:elements:room]
	if fields > 0 {
		t.entries = unsafe.Slice((*entry)(unsafe.Pointer(&t.parts[room])), fields)[:0]
	}
	return &t.Table
}
