package record

import "slices"

// A coordinator makes a new record from the one that it holds. The vector of the result covers w,
// the client's context, and the new dot. None of these functions changes w. The dot must come from
// a Clock that was given Floor.

// MaxSiblings is the number of values that a new record keeps. With the setting "conflict lww" it
// is LastWriteWins.
const (
	MaxSiblings   = 16
	LastWriteWins = 1
)

// Floor returns the time that a new dot must exceed, for a client with the given context.
func (w *Versioned) Floor(context Vector) HLC { return max(w.Vector.Max(), context.Max()) }

// NewValue returns a new value with its checksum.
func NewValue(value []byte, expireAt int64) Value {
	return Value{Type: String, ExpireAt: expireAt, CRC: Checksum(value), Value: value}
}

// Put returns w overwritten by v. A plain SET counts as having seen everything that the coordinator
// has.
func (w *Versioned) Put(dot Dot, v Value) Versioned {
	v.Dot, v.Cut = dot, false
	m := &struct { // a single allocation, because most records have one value and few writers
		value [1]Value
		room  [3]Dot
		dot   [1]Dot
	}{value: [1]Value{v}, dot: [1]Dot{dot}}
	return Versioned{Vector: appendUnion(m.room[:0:len(m.room)], w.Vector, m.dot[:]), Values: m.value[:]}
}

// SetPut sets m to the result of w.Put and reuses m's memory.
func (m *Versioned) SetPut(w *Versioned, dot Dot, v Value) {
	v.Dot, v.Cut = dot, false
	one := [1]Dot{dot}
	m.Vector = appendUnion(m.Vector[:0], w.Vector, one[:])
	m.Values = append(m.Values[:0], v)
}

// Delete returns w without values: a tombstone with a dot of its own.
func (w *Versioned) Delete(dot Dot) Versioned { return Versioned{Vector: w.Vector.Union(Vector{dot})} }

// Overtaken reports whether w contains writes that a client with this context has not seen. Its PUT
// is rejected then.
func (w *Versioned) Overtaken(context Vector) bool { return !context.Covers(w.Vector) }

// PutContext returns w with v in place of all values that context has seen. Values that it has not
// seen remain. At most limit values remain; the oldest are dropped. dropped is their number.
func (w *Versioned) PutContext(context Vector, dot Dot, v Value, limit int) (m Versioned, dropped int) {
	v.Dot, v.Cut = dot, false
	rest := w.unseen(context)
	m.Vector = w.Vector.Union(context).Union(Vector{dot})
	m.Values = append([]Value{v}, rest...)
	return m, m.limit(limit)
}

// DeleteContext returns w without the values that context has seen.
func (w *Versioned) DeleteContext(context Vector, dot Dot, limit int) (m Versioned, dropped int) {
	m.Vector = w.Vector.Union(context).Union(Vector{dot})
	m.Values = w.unseen(context)
	return m, m.limit(limit)
}

// Keep returns w with another expiry for the value that GET returns; 0 means none. The bytes and
// the checksum do not change, nor do the siblings. ok is false if GET returns nothing.
func (w *Versioned) Keep(dot Dot, expireAt, nowMilli int64) (m Versioned, ok bool) {
	if w.Winner(nowMilli) == nil {
		return Versioned{}, false
	}
	m.Vector = w.Vector.Union(Vector{dot})
	m.Values = slices.Clone(w.Values)
	m.Values[0].Dot, m.Values[0].ExpireAt = dot, expireAt
	return m, true
}

// CutExpired returns w without the bytes of the values that had expired at beforeMilli. Their dots
// and expiries remain, so it is the same version and needs no new dot. If there is nothing to cut,
// changed is false and m is w. Values below a cover become covers.
func (w *Versioned) CutExpired(beforeMilli int64) (m Versioned, changed bool) {
	m = *w
	for i := range w.Values {
		v := &w.Values[i]
		expireAt := v.ExpireAt
		if w.Values[0].IsCover() {
			expireAt = coverExpiry
		} else if !v.Expired(beforeMilli) {
			continue
		}
		if v.Cut {
			continue
		}
		if !changed {
			m.Values, changed = slices.Clone(w.Values), true
		}
		m.Values[i] = Value{Type: v.Type, Dot: v.Dot, ExpireAt: expireAt, Cut: true}
	}
	return m, changed
}

// unseen returns a copy of the values that context has not seen.
func (w *Versioned) unseen(context Vector) (rest []Value) {
	for i := range w.Values {
		if !context.Has(w.Values[i].Dot) {
			rest = append(rest, w.Values[i])
		}
	}
	return rest
}

// limit drops the oldest values. Because the vector has seen them, other copies will drop them too.
func (w *Versioned) limit(n int) (dropped int) {
	n = max(n, 1)
	if len(w.Values) <= n {
		return 0
	}
	dropped = len(w.Values) - n
	clear(w.Values[n:])
	w.Values = w.Values[:n]
	return dropped
}
