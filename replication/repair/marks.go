package repair

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// marks are kept in a node's data directory. The node's own mark says how much time it has lived through. It is a
// number of milliseconds that grows at least as fast as time while the node runs, whatever its clock does, and is
// never behind the hybrid clock. It is on disk, together with all earlier records, before another node learns it.
//
// So if a node starts with a directory whose mark is lower than what others know, the directory is an old copy, and
// may contain records that were reaped since. The others' knowledge may be late. A member stores the marks that it
// knows at least every 1.5 × the time between two marks, otherwise nothing is reaped, and it hears of a new mark
// within that time. A reaped record was confirmed by this node at least need = 6 × that time before. A copy without
// the confirmed version is older, so others know a mark that is at least 3 × that time ahead. A copy that is behind
// by less than tolerance = 2 × that time has therefore missed no reaping. It keeps its records, because all members
// may have been restored from copies that were made one after the other. But it has lost data, and is rebuilt.
type marks struct {
	own   uint64
	known map[ring.ID]uint64 // the greatest mark of each other member

	emptying bool // all records here must be removed, and that has not ended
	// rebuilding: this node lacks records that it has acknowledged, or has never had any. A restart does not change
	// that.
	rebuilding bool
}

// The times above as fractions of Options.Quiet.
const (
	markDivisor      = 6 // between two marks
	toleranceDivisor = 3
)

// maxKnown bounds the members whose marks are stored.
const maxKnown = 1 << 12

// The file: format 1 byte, flags 1 byte, own 8 bytes; for each member its ID and its mark, 8 bytes, ascending by ID;
// CRC-32C of everything before, 4 bytes. Little-endian.
const (
	marksFormat    = 1
	markEmptying   = 1
	markRebuilding = 2
)

var errMarks = errors.New("repair: the marks of the data directory are damaged")

func sumOf(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

func (m *marks) encode() []byte {
	b := []byte{marksFormat, 0}
	if m.emptying {
		b[1] |= markEmptying
	}
	if m.rebuilding {
		b[1] |= markRebuilding
	}
	b = binary.LittleEndian.AppendUint64(b, m.own)
	for _, id := range slices.SortedFunc(maps.Keys(m.known), ring.ID.Compare) {
		b = binary.LittleEndian.AppendUint64(append(b, id[:]...), m.known[id])
	}
	return binary.LittleEndian.AppendUint32(b, sumOf(b))
}

func decodeMarks(b []byte) (*marks, error) {
	const head, tail, size = 10, 4, len(ring.ID{}) + 8
	if len(b) < head+tail || (len(b)-head-tail)%size != 0 || b[0] != marksFormat || b[1] > markEmptying|markRebuilding {
		return nil, errMarks
	}
	body := b[:len(b)-tail]
	if sumOf(body) != binary.LittleEndian.Uint32(b[len(body):]) {
		return nil, errMarks
	}
	m := &marks{own: binary.LittleEndian.Uint64(b[2:]), known: map[ring.ID]uint64{}}
	m.emptying, m.rebuilding = b[1]&markEmptying != 0, b[1]&markRebuilding != 0
	var last ring.ID
	for body = body[head:]; len(body) > 0; body = body[size:] {
		id := ring.ID(body)
		if id.Compare(last) <= 0 && len(m.known) > 0 {
			return nil, errMarks
		}
		m.known[id], last = binary.LittleEndian.Uint64(body[len(id):]), id
	}
	return m, nil
}

// heard records a member's mark. Marks of members that have left are kept, because their directories may return.
func (m *marks) heard(id ring.ID, mark uint64) {
	if old, known := m.known[id]; mark > old && (known || len(m.known) < maxKnown) {
		m.known[id] = mark
	}
}

// grow sets the next own mark. elapsed is the time since the last one, and clock that of the hybrid clock.
func (m *marks) grow(elapsed time.Duration, clock int64) {
	m.own = max(m.own+uint64(max(elapsed, 0)/time.Millisecond), uint64(max(clock, 0)))
}

// verdict says what the directory is with which a node has started.
type verdict uint8

const (
	undecided verdict = iota
	faithful
	unconfirmed // probably faithful, but nobody could be asked
	lagging     // a copy that is so young that nothing was reaped since, but later writes are missing
	restored    // an old copy
)

// trial finds out, once after each start, whether the directory is an old copy. All who were members when something
// was reaped were reachable then, and know this node's mark of that time. So one answer would do, but a member that
// answers may have been restored from an old copy itself. Therefore all reachable members are asked.
type trial struct {
	mark      uint64 // of the directory
	tolerance uint64 // ms
	// grace is how long to wait for members that are not reachable, and patience is grace if no member has answered.
	grace, patience time.Duration
	since           time.Duration // when there was a view for the first time
	begun           bool
	said            map[ring.ID]uint64 // this node's mark, as others know it
}

// answered records which mark of this node another one knows.
func (t *trial) answered(id ring.ID, known uint64) { t.said[id] = max(t.said[id], known) }

func (t *trial) verdict(now time.Duration, others []ring.ID, reachable func(ring.ID) bool) verdict {
	if !t.begun {
		t.begun, t.since = true, now
	}
	all, missing, result := true, false, faithful
	for _, id := range others {
		known, said := t.said[id]
		switch {
		case said && known > t.mark+t.tolerance:
			return restored
		case !said:
			all = false
			missing = missing || reachable(id)
		case known > t.mark:
			result = lagging
		}
	}
	switch waited := now - t.since; {
	case all:
		return result
	case missing:
		return undecided
	case len(t.said) > 0 && waited >= t.grace:
		return result
	case len(t.said) == 0 && waited >= t.patience:
		return unconfirmed
	}
	return undecided
}
