package slotlog

import (
	"encoding/binary"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/ring"
)

// Kind is the kind of a request about a slot.
type Kind uint8

// The kinds of requests. The last four make a follower's entries equal to the leader's.
const (
	Promise Kind = iota // promise a term
	Append              // store a write
	Confirm             // say that the term still holds
	Begin               // begin a copy, and end all earlier ones
	Compare             // list the entries of the ranges that differ
	Replace             // store some entries, which makes the slot incomplete
	Finish              // store the last entries, and take the leader's version
	kinds
)

// Request is what a candidate or a leader asks of another owner.
type Request struct {
	Kind  Kind
	Slot  uint16
	Term  Term
	Whole bool // all owners have promised the term

	// Number is that of the copy within the term. In a request for a promise it is the owner's life, as the candidate knew
	// it before it asked anybody: see Fresh.
	Number uint64

	Before, Version Version    // of the slot, before and after the request
	Time            record.HLC // of the leader's clock
	Body            []byte     // changes, or the ranges to compare
}

// Append appends the encoding of r: its fields in their order. Time has 8 bytes, and other numbers are uvarints.
func (r *Request) Append(b []byte) []byte {
	b = binary.AppendUvarint(append(b, byte(r.Kind)), uint64(r.Slot))
	b = binary.AppendUvarint(appendFlags(binary.AppendUvarint(b, uint64(r.Term)), r.Whole), r.Number)
	b = appendVersion(appendVersion(b, r.Before), r.Version)
	return AppendBytes(binary.LittleEndian.AppendUint64(b, uint64(r.Time)), r.Body)
}

// MaxSize returns a bound for the length of the encoding of r.
func (r *Request) MaxSize() int { return 10*binary.MaxVarintLen64 + len(r.Body) }

// Request reads a request.
func (r *Reader) Request(to *Request) {
	to.Kind, to.Slot, to.Term = Kind(r.Below(int(kinds))), uint16(r.Below(ring.Slots)), Term(r.Number())
	r.flags(&to.Whole)
	to.Number, to.Before, to.Version = r.Number(), r.version(), r.version()
	to.Time, to.Body = record.HLC(r.Fixed()), r.Bytes()
}

// Answer is the answer to a Request.
type Answer struct {
	Status  Status
	State        // after the request
	Covered bool // the write has moving claims, and these have seen all plain writes that the owner has of their keys
	Current bool // the owner's plain records count for reads
	Body    []byte
}

// Append appends the encoding of a.
func (a *Answer) Append(b []byte) []byte {
	b = a.State.Append(append(b, byte(a.Status)))
	return AppendBytes(appendFlags(b, a.Covered, a.Current), a.Body)
}

// Answer reads an answer.
func (r *Reader) Answer(to *Answer) {
	to.Status, to.State = Status(r.Below(int(Failed)+1)), r.State()
	r.flags(&to.Covered, &to.Current)
	to.Body = r.Bytes()
}

// Append appends the encoding of s.
func (s *State) Append(b []byte) []byte {
	return appendFlags(binary.AppendUvarint(appendVersion(b, s.Version), uint64(s.Promised)), s.Incomplete, s.Lost)
}

// State reads a state.
func (r *Reader) State() (s State) {
	s.Version, s.Promised = r.version(), Term(r.Number())
	r.flags(&s.Incomplete, &s.Lost)
	return s
}
