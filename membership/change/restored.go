package change

import "github.com/rldb/rldb/membership/wire"

// This file keeps names of version 0.1.0 working.

// ErrMalformed is wrapped by all decoding errors.
//
// Deprecated: Use [wire.ErrMalformed].
var ErrMalformed = wire.ErrMalformed

// Append appends the encoded decision to b.
//
// Deprecated: Use [wire.Append] with [Decision.Code].
func (d Decision) Append(b []byte) []byte { return wire.Append(b, d.Code) }

// Decode decodes a decision.
//
// Deprecated: Use [wire.Decode] with [Decision.Code].
func Decode(b []byte) (d Decision, err error) {
	err = wire.Decode(b, d.Code)
	return d, err
}

// Append appends the encoded message to b.
//
// Deprecated: Use [wire.Append] with [Message.Code].
func (m Message) Append(b []byte) []byte { return wire.Append(b, m.Code) }

// DecodeMessage decodes a message.
//
// Deprecated: Use [wire.Decode] with [Message.Code].
func DecodeMessage(b []byte) (m Message, err error) {
	err = wire.Decode(b, m.Code)
	return m, err
}

// Append appends the encoded voter to b.
//
// Deprecated: Use [wire.Append] with [Voter.Code].
func (v Voter) Append(b []byte) []byte { return wire.Append(b, v.Code) }

// DecodeVoter decodes a voter.
//
// Deprecated: Use [wire.Decode] with [Voter.Code].
func DecodeVoter(b []byte) (v Voter, err error) {
	err = wire.Decode(b, v.Code)
	return v, err
}

// Next returns the decision that should follow d, if there is one.
//
// Deprecated: Use [Compute] and [Rings.Next].
func Next(d Decision, n, r, w int, facts []Fact) (Decision, bool) {
	return Compute(d, n, nil).Next(r, w, facts)
}

// FormerNeeded reports whether writes still need the owners in the ring before d.
//
// Deprecated: Use [Compute] and [Rings.FormerNeeded].
func FormerNeeded(d Decision, facts []Fact, n, r, w int) bool {
	return Compute(d, n, nil).FormerNeeded(r, w, facts)
}
