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

	Before, Version Version    // of the slot, before and after the request. Before is the candidate's in a Promise
	Level           uint64     // all owners have the writes up to this number; may be too small
	Time            record.HLC // of the leader's clock
	Body            []byte     // changes, or the ranges to compare
	Receipts        []byte     // see receipt.go; version 0.2.0 rejects them
}

// follows reports whether the request is the next write of its term, as most are.
func (r *Request) follows() bool {
	return r.Number == 0 && r.Before.Term == r.Term && r.Version == Version{r.Term, r.Before.N + 1}
}

// Append appends the encoding of r: its fields in their order. Time has 8 bytes, and other numbers are uvarints. A second
// flag beside Whole says that it is the next write of its term. Then Before.N stands for the number and both versions. A
// third flag says that there are receipts.
func (r *Request) Append(b []byte) []byte {
	b = binary.AppendUvarint(append(b, byte(r.Kind)), uint64(r.Slot))
	follows := r.follows()
	b = appendFlags(binary.AppendUvarint(b, uint64(r.Term)), r.Whole, follows, len(r.Receipts) > 0)
	if follows {
		b = binary.AppendUvarint(b, r.Before.N)
	} else {
		b = appendVersion(appendVersion(binary.AppendUvarint(b, r.Number), r.Before), r.Version)
	}
	b = AppendBytes(binary.LittleEndian.AppendUint64(binary.AppendUvarint(b, r.Level), uint64(r.Time)), r.Body)
	if len(r.Receipts) > 0 {
		b = AppendBytes(b, r.Receipts)
	}
	return b
}

// MaxSize returns a bound for the length of the encoding of r.
func (r *Request) MaxSize() int { return 12*binary.MaxVarintLen64 + len(r.Body) + len(r.Receipts) }

// Request reads a request.
func (r *Reader) Request(to *Request) {
	to.Kind, to.Slot, to.Term = Kind(r.Below(int(kinds))), uint16(r.Below(ring.Slots)), Term(r.Number())
	var follows, receipts bool
	r.flags(&to.Whole, &follows, &receipts)
	if follows {
		n := r.Number()
		to.Number, to.Before, to.Version = 0, Version{to.Term, n}, Version{to.Term, n + 1}
	} else {
		to.Number, to.Before, to.Version = r.Number(), r.Version(), r.Version()
	}
	to.Level, to.Time, to.Body = r.Number(), record.HLC(r.Fixed()), r.Bytes()
	to.Receipts = nil
	if receipts {
		to.Receipts = r.Bytes()
	}
}

// Answer is the answer to a Request.
type Answer struct {
	Status  Status
	State        // after the request: see Tell
	Covered bool // the owner has no plain write that the moving claims, or the tentative write, have not seen
	Current bool // the owner's plain records count for reads
	Body    []byte
}

// Tell sets the state of an answer that has its status. A leader knows the state that follows from an accepted write or
// confirmation, so it is only told whether the owner has lost data.
func (a *Answer) Tell(r *Request, s State) {
	if a.Status == Accepted && r.streamed() {
		s = State{Lost: s.Lost}
	}
	a.State = s
}

// TellTime adds the time of the owner's clock to the answer to a Promise. Each command of an earlier term has shown its
// time to a quorum, so a new leader that observes its voters' times never goes back behind it.
func (a *Answer) TellTime(t record.HLC) { a.Body = binary.LittleEndian.AppendUint64(nil, uint64(t)) }

// Time returns what TellTime has added, or 0 if the owner's version does not tell it.
func (a *Answer) Time() record.HLC {
	r := NewReader(a.Body)
	return record.HLC(r.Fixed())
}

// Append appends the encoding of a: the status, the flags, and the state and the body unless both are empty.
func (a *Answer) Append(b []byte) []byte {
	more := a.State != State{} || len(a.Body) > 0
	b = appendFlags(append(b, byte(a.Status)), a.Covered, a.Current, more)
	if !more {
		return b
	}
	return AppendBytes(a.State.Append(b), a.Body)
}

// Answer reads an answer.
func (r *Reader) Answer(to *Answer) {
	var more bool
	to.Status = Status(r.Below(int(Failed) + 1))
	r.flags(&to.Covered, &to.Current, &more)
	if more {
		to.State, to.Body = r.State(), r.Bytes()
	} else {
		to.State, to.Body = State{}, nil
	}
}

// Append appends the encoding of s.
func (s *State) Append(b []byte) []byte {
	return appendFlags(binary.AppendUvarint(appendVersion(b, s.Version), uint64(s.Promised)), s.Incomplete, s.Lost)
}

// State reads a state.
func (r *Reader) State() (s State) {
	s.Version, s.Promised = r.Version(), Term(r.Number())
	r.flags(&s.Incomplete, &s.Lost)
	return s
}
