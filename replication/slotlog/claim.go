package slotlog

import (
	"slices"

	"github.com/rldb/rldb/record"
)

// Actors in version vectors that are no process.
const (
	// Mover removes the values from a plain record that the log has taken.
	Mover = 1
	// Shown is the writer of a logged string when it is shown beside plain values.
	Shown = 2
)

// Claim is an entry of the log for a key of database 0. It says that the key is logged even if it has no value there.
// An owner that has a claim, or a logged value, says so whenever it reads or writes the key's plain record.
//
// A plain string enters the log in two writes. The first stores a claim that is Moving. When a quorum has it, and
// holds no plain write that the claim has not seen, no plain write can succeed unnoticed any more. The second write
// stores the value and settles the claim. Only then is the value removed from the plain record.
type Claim struct {
	Moving bool
	Value  *record.Value    // that the key gets when the claim is settled; nil: it stays as it is
	Rest   record.Versioned // the plain record from then on

	// Parked says that the claim is moving, and that the bytes of Value are stored apart from it. Its encoding lacks them.
	Parked bool

	// Deleted is when the log has deleted the key's value, in Unix ms, or 0. Earlier plain values that arrive later, from
	// nodes without a majority, do not count. It is not part of the encoding.
	Deleted int64
}

// Plan returns the moving claim that follows c, given the key's plain record. The zero Claim stands for none. next
// returns a new time above floor.
func (c *Claim) Plan(plain *record.Versioned, now int64, next func(floor record.HLC) record.HLC) Claim {
	to := Claim{Moving: true, Value: c.Value, Rest: record.Merge(plain, &c.Rest), Deleted: c.Deleted}
	if c.outdated(plain) {
		to.Value = nil
	}
	if len(to.Rest.Values) == 0 {
		return to
	}
	v := to.Rest.Values[0]
	if c.Rest.Vector.Has(v.Dot) || to.Value != nil && to.Value.Dot.Compare(v.Dot) > 0 {
		return to
	}
	siblings := to.Rest.Values[1:]
	to.Rest = to.Rest.Delete(record.Dot{Actor: Mover, HLC: next(to.Rest.Vector.Max())})
	to.Value = &v
	if v.IsCover() {
		to.Value = nil
	}
	if !v.Expired(now) { // otherwise they are hidden for good
		to.Rest.Values = siblings
	}
	return to
}

// Hides reports whether the log has deleted the key after a plain value was written.
func (c *Claim) Hides(v *record.Value) bool { return v.Dot.HLC.Milli() < c.Deleted }

// DropHidden makes a claim that Plan has just made remove the plain values without taking one, if the deletion hides them.
// They must have been written before a time, because a SET that is still under way must take effect.
func (c *Claim) DropHidden(before int64) {
	if c.Value != nil && c.Hides(c.Value) && c.Value.Dot.HLC.Milli() < before {
		c.Value, c.Rest.Values = nil, nil
	}
}

// Covers reports whether a moving claim has seen all that an owner's plain record says.
func (c *Claim) Covers(plain *record.Versioned) bool {
	return c.Rest.Vector.Covers(plain.Vector) && !c.outdated(plain)
}

// outdated reports whether a plain write or an earlier move has removed the claim's value from a plain record. Vectors
// alone do not show the second case, because all moves are one actor.
func (c *Claim) outdated(plain *record.Versioned) bool {
	if c.Value == nil || slices.ContainsFunc(plain.Values, func(v record.Value) bool { return v.Dot == c.Value.Dot }) {
		return false
	}
	return plain.Vector.Has(c.Value.Dot) && plain.Vector.At(Mover) < c.Rest.Vector.At(Mover)
}

// Append appends the encoding of c: a byte with 1 if it is moving and 2 if its value is parked, and its value and the rest,
// each as a record after its length, which is 0 if there is none.
func (c *Claim) Append(b []byte) []byte {
	var value record.Versioned
	if c.Value != nil {
		value = record.Versioned{Vector: record.Vector{c.Value.Dot}, Values: []record.Value{*c.Value}}
	}
	if c.Parked {
		value.Values[0].Value, value.Values[0].CRC = nil, record.Checksum(nil)
	}
	b = appendFlags(b, c.Moving, c.Parked)
	for _, w := range []*record.Versioned{&value, &c.Rest} {
		var encoded []byte
		if !w.IsZero() {
			encoded = w.Append(nil)
		}
		b = AppendBytes(b, encoded)
	}
	return b
}

// DecodeClaim decodes a claim. Its values are parts of b.
func DecodeClaim(b []byte) (c Claim, err error) {
	r := NewReader(b)
	r.flags(&c.Moving, &c.Parked)
	var value record.Versioned
	for _, w := range []*record.Versioned{&value, &c.Rest} {
		if encoded := r.Bytes(); len(encoded) > 0 && (w.Decode(encoded) != nil || w.Verify() != nil) {
			return Claim{}, ErrFormat
		}
	}
	if len(value.Values) > 0 {
		c.Value = &value.Values[0]
	}
	if c.Parked && (c.Value == nil || !c.Moving) {
		return Claim{}, ErrFormat
	}
	return c, r.End()
}
