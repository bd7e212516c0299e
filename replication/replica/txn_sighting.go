package replica

import "github.com/rldb/rldb/record"

// Sighting describes the versions that a read has found. The zero Sighting says that nothing is known.
//
// Two reads of one key have the same Sighting, other than zero, only if no write has changed its value between them.
type Sighting uint64

// sightedInLog is set in the Sighting of a read in the log. No hybrid time has this bit before the year 4199.
const sightedInLog = 1 << 62

// Sighting returns what the transaction has found. It may only be called in Decide.
func (t *Txn) Sighting() Sighting {
	var newest uint64
	for i := range t.vals {
		switch v := &t.vals[i]; {
		case !t.Logged() && v.floor != 0: // a plain record
			newest = max(newest, uint64(v.floor))
		case !v.found: // the time of a deletion is not known
			newest = max(newest, t.Version(i)|absent)
		case v.version == 0: // the value was not read
			return 0
		default:
			newest = max(newest, v.version)
		}
	}
	if t.Logged() {
		newest |= sightedInLog
	}
	return Sighting(newest)
}

// Mix returns a Sighting that changes with both s and other. It tells no time.
func (s Sighting) Mix(other Sighting) Sighting {
	if s == 0 || other == 0 {
		return 0
	}
	return (s*0x9E3779B97F4A7C15 + other) | absent
}

// Logged reports whether the read has run in the log of a slot.
func (s Sighting) Logged() bool { return s&sightedInLog != 0 }

// Before reports whether all keys were last written before a time, in Unix ms, by the clocks of their writers.
func (s Sighting) Before(milli int64) bool {
	return s != 0 && s&absent == 0 && record.HLC(s&^sightedInLog).Milli() < milli
}
