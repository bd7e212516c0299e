package replica

import "github.com/rldb/rldb/record"

// Sighting describes the versions that a read has found. The zero Sighting says that nothing is known.
type Sighting uint64

// InLog is the Sighting of a read in the log whose versions are not known. Its bit is set for all reads in the log. No
// hybrid time has this bit before the year 4199.
const InLog Sighting = 1 << 62

// Sighting returns what the transaction has found. It may only be called in Decide.
func (t *Txn) Sighting() Sighting {
	if t.Logged() {
		return t.newestVersion() | InLog
	}
	return t.newestVersion()
}

// newestVersion returns the greatest version that the transaction has found, or 0 if one is not known.
func (t *Txn) newestVersion() Sighting {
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
	return Sighting(newest)
}

// known reports whether the Sighting has versions.
func (s Sighting) known() bool { return s&^InLog != 0 }

// Same reports whether two reads of one key have certainly found the same value, with no write between them.
func (s Sighting) Same(other Sighting) bool { return s.known() && s == other }

// Mix returns a Sighting that changes with both s and other. It tells no time.
func (s Sighting) Mix(other Sighting) Sighting {
	if !s.known() || !other.known() {
		return 0
	}
	return (s*0x9E3779B97F4A7C15 + other) | absent
}

// Logged reports whether the read has run in the log of a slot.
func (s Sighting) Logged() bool { return s&InLog != 0 }

// Before reports whether all keys were last written before a time, in Unix ms, by the clocks of their writers.
func (s Sighting) Before(milli int64) bool {
	return s.known() && s&absent == 0 && record.HLC(s&^InLog).Milli() < milli
}
