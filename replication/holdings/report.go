package holdings

import (
	"encoding/binary"
	"errors"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

// Query says which slots a Report covers.
type Query struct {
	Database  uint8
	From, End int   // the first slot, and the one after the last
	Keys      int64 // the slots end earlier when they have so many keys of the database
}

// Report is what a member has of the slots that it owns.
type Report struct {
	Member   ring.ID
	Life     uint64 // changes when the member starts again
	Decision uint64 // on the ring that it uses
	Current  bool   // it is not catching up with plain writes
	Lost     bool   // it lacks plain writes that it has acknowledged
	End      int    // the slot before which the report ends
	Copies   []Copy // in ascending order, without those that are zero except for their slot
}

// Copy is a member's copy of a slot.
type Copy struct {
	Slot   uint16
	Log    slotlog.State // without a promise
	Digest uint64        // of the plain records; 0 unless the database is 0
	Keys   int64         // in the database
}

// Append appends the encoding of a report.
func (r *Report) Append(b []byte) []byte {
	b = slotlog.AppendBytes(b, r.Member[:])
	for _, n := range []uint64{r.Life, r.Decision, bit(r.Current), bit(r.Lost), uint64(r.End), uint64(len(r.Copies))} {
		b = binary.AppendUvarint(b, n)
	}
	for i := range r.Copies {
		c := &r.Copies[i]
		b = c.Log.Append(binary.AppendUvarint(b, uint64(c.Slot)))
		b = binary.AppendUvarint(binary.AppendUvarint(b, c.Digest), uint64(c.Keys))
	}
	return b
}

func bit(yes bool) uint64 {
	if yes {
		return 1
	}
	return 0
}

var errReport = errors.New("holdings: malformed report")

// maxKeys bounds the keys of a copy, so that sums cannot overflow.
const maxKeys = 1 << 48

// Decode reads what Report.Append has written.
func Decode(b []byte) (*Report, error) {
	in, r := slotlog.NewReader(b), new(Report)
	id := in.Bytes()
	copy(r.Member[:], id)
	r.Life, r.Decision = in.Number(), in.Number()
	r.Current, r.Lost = in.Below(2) == 1, in.Below(2) == 1
	r.End = in.Below(ring.Slots + 1)
	r.Copies = make([]Copy, in.Below(r.End+1))
	for i := range r.Copies {
		c := Copy{Slot: uint16(in.Below(r.End)), Log: in.State(), Digest: in.Number(), Keys: int64(in.Number())}
		if i > 0 && c.Slot <= r.Copies[i-1].Slot || uint64(c.Keys) > maxKeys {
			return nil, errReport
		}
		r.Copies[i] = c
	}
	if in.End() != nil || len(id) != len(r.Member) {
		return nil, errReport
	}
	return r, nil
}
