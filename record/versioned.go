package record

import "slices"

// Value is one of the surviving values of a record, in format version 1.
type Value = Record

// Versioned is the complete record of a key: a vector of the writes that it has seen, and the
// surviving values. If there are several values, they are siblings: they come from writes that had
// not seen each other. A record without values is a tombstone. The zero value stands for a key that
// was never written.
//
// Values are sorted by dot, the greatest first, and Vector contains the dot of each. A record must
// not be changed after its creation, because its slices may be shared.
type Versioned struct {
	Vector Vector
	Values []Value
}

// IsZero reports whether the key was never written, as far as w knows.
func (w *Versioned) IsZero() bool { return len(w.Vector) == 0 }

// Winner returns the value that GET returns on every node: the one with the greatest dot. It is nil
// if that value has expired or there is none.
func (w *Versioned) Winner(nowMilli int64) *Value {
	if len(w.Values) == 0 || w.Values[0].Expired(nowMilli) {
		return nil
	}
	return &w.Values[0]
}

// Shows reports whether the value with a dot takes precedence over all others that w has.
func (w *Versioned) Shows(d Dot) bool { return len(w.Values) > 0 && w.Values[0].Dot == d }

// Unseen appends the dots of w's values that sent has not seen, the greatest first. It is the reply
// of a replica to a write of sent, after which the replica holds w. If none of these dots is
// greater than those of sent's values, but that of a deletion is, the deletion comes first. The
// reason is that the deletion may have reached only a few replicas. It has removed a value here
// that takes precedence over the write, but that value still exists on others. If sent is a
// tombstone or a cover, neither deletions nor covers count.
func (w *Versioned) Unseen(dst []Dot, sent *Versioned) []Dot {
	from := len(dst)
	deletes := len(sent.Values) == 0 || sent.Values[0].IsCover()
	for i := range w.Values {
		v := &w.Values[i]
		if !sent.Vector.Has(v.Dot) && !(deletes && v.IsCover()) {
			dst = append(dst, v.Dot)
		}
	}
	if deletes {
		return dst
	}
	top := sent.Values[0].Dot
	if len(dst) > from && dst[from].Compare(top) > 0 {
		return dst
	}
	deleted := top
	for _, d := range w.Vector {
		if d.Compare(deleted) > 0 && !sent.Vector.Has(d) {
			deleted = d
		}
	}
	if deleted != top {
		dst = slices.Insert(dst, from, deleted)
	}
	return dst
}

// Accepts reports whether a record with the vector v may replace w as the result of a conditional
// command: it must have seen everything that w has seen.
func (w *Versioned) Accepts(v Vector) bool { return v.Covers(w.Vector) }

// Merge returns the merge of a and b. A value remains if both records hold it, or if the other
// record has not seen its dot. Merge is commutative, associative and idempotent. It drops no value
// because of a limit or an expiry.
func Merge(a, b *Versioned) (m Versioned) {
	m.SetMerged(a, b)
	return m
}

// SetMerged sets m to the merge of a and b and reuses m's memory. m must be neither a nor b.
func (m *Versioned) SetMerged(a, b *Versioned) {
	m.Vector = appendUnion(m.Vector[:0], a.Vector, b.Vector)
	m.Values = m.Values[:0]
	x, y := a.Values, b.Values
	for len(x) > 0 || len(y) > 0 {
		c := 0
		switch {
		case len(x) == 0:
			c = -1
		case len(y) == 0:
			c = 1
		default:
			c = x[0].Dot.Compare(y[0].Dot)
		}
		switch {
		case c > 0:
			m.keep(&x[0], b.Vector)
			x = x[1:]
		case c < 0:
			m.keep(&y[0], a.Vector)
			y = y[1:]
		default: // the same write; one of the two may have lost the bytes
			v := &x[0]
			if y[0].Cut {
				v = &y[0]
			}
			m.Values = append(m.Values, *v)
			x, y = x[1:], y[1:]
		}
	}
}

// keep appends v unless other has seen it. other is the vector of the record that does not hold v.
func (m *Versioned) keep(v *Value, other Vector) {
	if !other.Has(v.Dot) {
		m.Values = append(m.Values, *v)
	}
}
