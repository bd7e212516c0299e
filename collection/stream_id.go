package collection

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
)

// StreamID is the ID of an entry of a stream: a time in Unix ms, and a number that distinguishes the
// entries of one millisecond. No entry has the lowest ID, 0-0.
type StreamID struct{ Ms, Seq uint64 }

// MaxStreamID is the greatest ID.
var MaxStreamID = StreamID{math.MaxUint64, math.MaxUint64}

// Compare returns -1 if id is less than other, 0 if they are equal, and 1 if it is greater.
func (id StreamID) Compare(other StreamID) int {
	if id.Ms != other.Ms {
		return cmp.Compare(id.Ms, other.Ms)
	}
	return cmp.Compare(id.Seq, other.Seq)
}

// Next returns the ID that follows. After the greatest one comes 0-0.
func (id StreamID) Next() StreamID {
	id.Seq++
	if id.Seq == 0 {
		id.Ms++
	}
	return id
}

// Prev returns the ID that precedes. Before 0-0 comes the greatest one.
func (id StreamID) Prev() StreamID {
	if id.Seq == 0 {
		id.Ms--
	}
	id.Seq--
	return id
}

// Append appends the ID as text, such as 1700000000000-0.
func (id StreamID) Append(b []byte) []byte {
	b = append(strconv.AppendUint(b, id.Ms, 10), '-')
	return strconv.AppendUint(b, id.Seq, 10)
}

// appendID appends an ID as its difference from a base, which is not greater.
func appendID(b []byte, base, id StreamID) []byte {
	if id.Ms == base.Ms {
		id.Seq -= base.Seq
	}
	b = binary.AppendUvarint(b, id.Ms-base.Ms)
	return binary.AppendUvarint(b, id.Seq)
}
