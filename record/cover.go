package record

// coverExpiry is the expiry of a cover: the earliest that there is.
const coverExpiry = 1

// Cover returns w with a cover in place of its values. A cover is a deletion in the form of a value
// that has expired long ago and has no bytes. Unlike a tombstone it hides the earlier values that it
// has not seen, so a write that was hidden by the deleted value stays hidden.
func (w *Versioned) Cover(dot Dot) Versioned {
	m := w.Delete(dot)
	m.Values = []Value{{Type: String, Dot: dot, ExpireAt: coverExpiry, Cut: true}}
	return m
}

// IsCover reports whether a value is a cover: see Versioned.Cover.
func (r *Record) IsCover() bool { return r.Cut && r.ExpireAt == coverExpiry }
