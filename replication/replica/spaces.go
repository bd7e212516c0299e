package replica

import "github.com/rldb/rldb/replication/slotlog"

// The engine keeps entries of different kinds apart by their space. Spaces 0 to 15 have the keys of the databases: see
// order. These numbers are stored in data directories, and must not change.
const (
	pageSpace    = 16 // the pages of large collections and strings: see pageID
	orderSpace   = 29 // the order of the databases: see orderKey
	noteSpace    = 30 // a note for each value that has pages: see noteOf
	garbageSpace = 31 // the notes of removed values, until their pages are freed
)

// The log of a slot has the entries that a standalone node has, all in that slot, and those of these spaces. Space 0
// stays with the plain records, so repair does not see the log, and the log does not disturb repair.
const (
	stateSpace   = 33 // this node's version and promise, which do not belong to the log
	loggedSpace  = 34 // the logged keys of database 0
	claimSpace   = 35 // slotlog.Claim; see movingAt for the meta
	HistorySpace = 36 // slotlog.History, and the notices of tentative writes
	BackoutSpace = 37 // the entries that an unfinished copy has replaced, which do not belong to the log: see Backout
	IntentSpace  = 38 // the changes of a group that may not have committed: see logged_intent.go
	CommitSpace  = 39 // the commit entries of groups; only in slotlog.SequencerSlot
	markSpace    = 40 // the mark of a database that has been spread; spaces 41 to 55 have the spread keys: see spread.go
)

// Spaces returns the spaces in which the log of a slot has entries.
func Spaces(slot uint16) []uint8 {
	spaces := []uint8{loggedSpace, claimSpace, HistorySpace, pageSpace, noteSpace, garbageSpace, IntentSpace}
	if slot == slotlog.SequencerSlot {
		spaces = append(spaces, CommitSpace)
	}
	if slot > 0 && slot%slotFactor == 0 {
		spaces = append(spaces, uint8(slot/slotFactor), markSpace)
	}
	for d := uint8(1); d < Databases; d++ {
		spaces = append(spaces, Spread(d))
	}
	return spaces
}
