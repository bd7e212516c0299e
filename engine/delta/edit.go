package delta

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// An edit is a sequence of hunks. Each hunk keeps some bytes of the old value, adds new bytes, and drops old ones. The old
// bytes after the last hunk are kept. Numbers are uvarints:
//
//	kept
//	added<<1, plus 1 if dropped differs from added
//	the added bytes
//	dropped, if it differs

// ErrFormat means that an edit or a list is damaged, or that an edit does not fit its value.
var ErrFormat = errors.New("delta: invalid edit")

const (
	// anchorSize is the number of equal bytes by which the search finds its place again after a change. It is more
	// than similar items of a page have in common.
	anchorSize = 24
	// maxSearch bounds the bytes in which one search looks for an anchor.
	maxSearch = 16 << 10
	// Where no anchor is found, shortAnchor equal bytes within the next nearby ones do, after up to mostDropped old ones.
	shortAnchor = 8
	nearby      = 64
	mostDropped = 5
	// leastKept is the number of equal bytes from which another hunk is shorter than adding them.
	leastKept = 4
)

// Append appends the edit that turns old into head followed by body. If that takes more than most bytes, it returns dst
// and false. The time is proportional to the length of the values, except where body is a part of old.
func Append(dst, old, head, body []byte, most int) (_ []byte, ok bool) {
	w := writer{b: dst, limit: len(dst) + most}
	n := min(len(head), len(old))
	w.replace(old[:n], head)
	old = old[n:]
	end := CommonEnd(old, body)
	w.compare(old[:len(old)-end], body[:len(body)-end])
	if len(w.b) > w.limit || w.failed {
		return w.b[:len(dst)], false
	}
	return w.b, true
}

// writer appends hunks.
type writer struct {
	b      []byte
	limit  int // of len(b)
	kept   int // bytes that the next hunk keeps
	failed bool
}

// compare appends the hunks that turn was into is.
func (w *writer) compare(was, is []byte) {
	dense := false // the changes are too close together for anchors
	for !w.failed {
		n := CommonStart(was, is)
		w.kept += n
		was, is = was[n:], is[n:]
		if len(was) == 0 && len(is) == 0 {
			return
		}
		var dropped, added int
		if !dense {
			dropped, added = rejoin(was, is)
			dense = dropped == len(was) && added == len(is) && len(was) != len(is) && len(is) <= maxSearch
		}
		if dense {
			dropped, added = rejoinNearby(was, is)
		}
		w.replace(was[:dropped], is[:added])
		was, is = was[dropped:], is[added:]
	}
}

// rejoin returns the positions from which two values that begin differently are equal again, or their lengths. It takes
// anchors from is at growing distances, and looks for each near the start of was.
func rejoin(was, is []byte) (inWas, inIs int) {
	for at := 8; at+anchorSize <= len(is) && anchorSize <= len(was); at = 2*at + 16 {
		anchor := is[at : at+anchorSize]
		found := at
		if !hasAt(was, anchor, found) {
			found = at + len(was) - len(is)
		}
		if !hasAt(was, anchor, found) {
			found = search(was, anchor, at)
		}
		if found >= 0 {
			n := CommonEnd(was[:found], is[:at])
			return found - n, at - n
		}
	}
	return len(was), len(is)
}

// rejoinNearby is rejoin for values that gain or lose a few bytes at short distances, as when each item of a page gets
// its own lengths.
func rejoinNearby(was, is []byte) (inWas, inIs int) {
	for at := 0; at <= mostDropped && at+shortAnchor <= len(was); at++ {
		if found := bytes.Index(is[:min(len(is), nearby)], was[at:at+shortAnchor]); found >= 0 {
			return at, found
		}
	}
	return len(was), len(is)
}

func hasAt(b, anchor []byte, at int) bool {
	return at >= 0 && at <= len(b) && bytes.HasPrefix(b[at:], anchor)
}

// search returns the position of an anchor in was, or -1. at is its position in the new value.
func search(was, anchor []byte, at int) int {
	if at > maxSearch {
		return -1
	}
	return bytes.Index(was[:min(len(was), 4*at+64, maxSearch)], anchor)
}

// replace appends the hunks that replace was by is. If their lengths are equal, it keeps runs of equal bytes,
// unless they are too long to be compared byte by byte.
func (w *writer) replace(was, is []byte) {
	if len(was) != len(is) || len(is) > maxSearch {
		w.hunk(is, len(was))
		return
	}
	for !w.failed {
		n := CommonStart(was, is)
		w.kept += n
		was, is = was[n:], is[n:]
		if len(is) == 0 {
			return
		}
		n = differing(was, is[:min(len(is), w.limit-len(w.b)+1)])
		w.hunk(is[:n], n)
		was, is = was[n:], is[n:]
	}
}

// differing returns the length of the start of is that ends with a different byte, and has no run of leastKept equal ones.
func differing(was, is []byte) (n int) {
	for i := 0; i < len(is) && i-n < leastKept; i++ {
		if was[i] != is[i] {
			n = i + 1
		}
	}
	return n
}

func (w *writer) hunk(added []byte, dropped int) {
	w.failed = w.failed || len(w.b)+len(added) > w.limit
	if w.failed {
		return
	}
	w.b = binary.AppendUvarint(w.b, uint64(w.kept))
	w.kept = 0
	if dropped == len(added) {
		w.b = binary.AppendUvarint(w.b, uint64(len(added))<<1)
		w.b = append(w.b, added...)
	} else {
		w.b = binary.AppendUvarint(w.b, uint64(len(added))<<1|1)
		w.b = append(w.b, added...)
		w.b = binary.AppendUvarint(w.b, uint64(dropped))
	}
	w.failed = len(w.b) > w.limit
}

// Apply appends the value that an edit makes of old. The value is not longer than old and the edit together. The memory
// that it appends to must not be that of old.
func Apply(dst, old, edit []byte) ([]byte, error) {
	r := reader{b: edit}
	for len(r.b) > 0 {
		kept, size := r.number(), r.number()
		added := r.take(size >> 1)
		dropped := size >> 1
		if size&1 != 0 {
			dropped = r.number()
		}
		if r.failed || kept > len(old) || dropped > len(old)-kept {
			return nil, ErrFormat
		}
		dst = append(dst, old[:kept]...)
		dst = append(dst, added...)
		old = old[kept+dropped:]
	}
	return append(dst, old...), nil
}

// reader takes numbers and bytes from b. After a failure it returns zeros.
type reader struct {
	b      []byte
	failed bool
}

func (r *reader) fail() { r.b, r.failed = nil, true }

func (r *reader) number() int {
	v, n := binary.Uvarint(r.b)
	if n <= 0 || v >= 1<<32 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return int(v)
}

func (r *reader) take(n int) []byte {
	if n > len(r.b) {
		r.fail()
		return nil
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}
