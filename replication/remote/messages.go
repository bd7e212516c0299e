package remote

import (
	"bytes"
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
)

// Results of a write.
const (
	stored byte = iota
	refused
	notStored
	storedWeak   // a conditional write, by a replica that has lost its data
	storedUnsure // another write, by a replica that may have forgotten logs; so all members know this status
)

func appendWriteRequest(dst []byte, w *coordinator.WriteRequest) []byte {
	dst = appendBool(appendUint64(begin(dst, KindWrite), w.Ring), w.Conditional)
	dst = appendCount(dst, len(w.Records))
	for i := range w.Records {
		dst = appendBytes(dst, w.Records[i].Key.Name)
		dst = appendRecord(dst, &w.Records[i].Versioned)
	}
	if !w.Conditional {
		return dst
	}
	dst = appendCount(dst, len(w.Checks))
	for i := range w.Checks {
		dst = appendBytes(dst, w.Checks[i].Key.Name)
		dst = appendDots(dst, w.Checks[i].Vector)
	}
	return dst
}

// minRecord is the size of the shortest record, a tombstone.
const minRecord = 1 + 1 + 1 + dotSize

// readWriteRequest reads b into w, whose memory it reuses. Keys and values are parts of b. The caller
// must check that no key occurs twice.
func readWriteRequest(b []byte, w *coordinator.WriteRequest) error {
	r := open(b, KindWrite)
	w.Ring = r.uint64()
	w.Conditional = r.bool()
	n := r.keyCount(1 + minRecord)
	if cap(w.Records) < n {
		w.Records = make([]coordinator.Entry, n)
	}
	w.Records = w.Records[:n]
	for i := range w.Records {
		w.Records[i].Key = r.key()
		r.record(&w.Records[i].Versioned)
		if r.bad {
			break
		}
	}
	w.Checks = w.Checks[:0]
	if w.Conditional {
		checks := r.count(1 + 1)
		r.expect(n+checks <= MaxKeys)
		for i := 0; i < checks && !r.bad; i++ {
			w.Checks = append(w.Checks, coordinator.Check{Key: r.key(), Vector: r.vector()})
		}
	}
	return r.end()
}

// appendHeld appends what a replica holds of a record.
func appendHeld(dst []byte, unseen []record.Dot, known bool, v record.Vector, refused bool) []byte {
	dst = appendDots(dst, unseen)
	if len(unseen) > 0 {
		dst = appendBool(dst, known)
	}
	if len(unseen) > 0 || refused {
		dst = appendDots(dst, v)
	}
	return dst
}

func appendWriteAnswer(dst []byte, a *coordinator.WriteAnswer) []byte {
	dst = append(begin(dst, KindWrite), statusOf(a.Refused, a.Weak, a.Unsure))
	dst = appendCount(dst, len(a.Held))
	for i := range a.Held {
		dst = appendHeld(dst, a.Held[i].Unseen, a.Held[i].Known, a.Held[i].Vector, a.Refused)
	}
	for i := range a.Held {
		if a.Held[i].Logged {
			dst = appendCount(dst, i+1)
		}
	}
	return dst
}

func statusOf(isRefused, weak, unsure bool) byte {
	switch {
	case isRefused:
		return refused
	case weak:
		return storedWeak
	case unsure:
		return storedUnsure
	}
	return stored
}

func appendNotStored(dst []byte, err error) []byte {
	return appendBytes(append(begin(dst, KindWrite), notStored), []byte(err.Error()))
}

// nothingHeld is what the answer to most writes says. It must not be changed.
var nothingHeld [batchKeys]coordinator.HeldAnswer

// readWriteAnswer reads the answer to a write of n records.
func readWriteAnswer(b []byte, n int) (a coordinator.WriteAnswer, err error) {
	r := open(b, KindWrite)
	status := r.byte(storedUnsure)
	if status == notStored {
		text := r.bytes()
		if r.end() != nil {
			return a, errMessage
		}
		return a, notApplied(errors.New(string(text)))
	}
	a.Refused, a.Weak, a.Unsure = status == refused, status == storedWeak, status == storedUnsure
	r.exactly(n)
	if len(nothingHeld) >= n && !a.Refused && len(r.b) == n && len(bytes.Trim(r.b, "\x00")) == 0 {
		a.Held = nothingHeld[:n:n]
		return a, nil
	}
	r.expect(len(r.b) >= n)
	if r.bad {
		return a, errMessage
	}
	a.Held = make([]coordinator.HeldAnswer, n)
	for i := range a.Held {
		h := &a.Held[i]
		h.Unseen = r.dots()
		if len(h.Unseen) > 0 {
			h.Known = r.bool()
		}
		if len(h.Unseen) > 0 || a.Refused {
			h.Vector = r.vector()
			r.expect(len(h.Unseen) == 0 || len(h.Vector) > 0)
		}
	}
	for last := uint64(0); len(r.b) > 0; {
		number := r.uvarint()
		r.expect(number > last && number <= uint64(n))
		if !r.bad {
			a.Held[number-1].Logged, last = true, number
		}
	}
	if err := r.end(); err != nil {
		return coordinator.WriteAnswer{}, err
	}
	return a, nil
}

func appendKeys(dst []byte, k Kind, ring uint64, keys []engine.Key) []byte {
	dst = appendCount(appendUint64(begin(dst, k), ring), len(keys))
	for i := range keys {
		dst = appendBytes(dst, keys[i].Name)
	}
	return dst
}

// readKeys reads a request that consists of a ring and keys. The caller must check that no key occurs
// twice.
func readKeys(b []byte, k Kind, into []engine.Key) (ring uint64, _ []engine.Key, _ error) {
	r := open(b, k)
	ring = r.uint64()
	into = into[:0]
	for range r.keyCount(0) {
		into = append(into, r.key())
		if r.bad {
			break
		}
	}
	return ring, into, r.end()
}

// Flags of the answer with hashes.
const (
	hashCurrent byte = 1 << iota
	hashMarked       // after the hashes there is a mark for each, or 0
)

// Marks of a record in the answer with hashes.
const (
	markDamaged byte = 1 + iota
	markLogged
)

// mark changes an answer, whose hashes begin at an index, so that record i has a mark.
func mark(out []byte, hashes, i int, mark byte) []byte {
	n := (len(out) - hashes) / 8
	if out[2]&hashMarked == 0 {
		out[2] |= hashMarked
		out = append(out, make([]byte, n)...)
	} else {
		n = (len(out) - hashes) / 9
	}
	out[hashes+8*n+i] = mark
	return out
}

// readHashAnswer fails if one of the records is damaged.
func readHashAnswer(b []byte, n int) (coordinator.HashAnswer, error) {
	a, marks, err := readHashes(b, n)
	a.Logged = bytes.IndexByte(marks, markLogged) >= 0
	if bytes.IndexByte(marks, markDamaged) >= 0 {
		err = errDamaged
	}
	return a, err
}

// readHashes also returns the mark of each record, or nil if none has one.
func readHashes(b []byte, n int) (a coordinator.HashAnswer, marks []byte, err error) {
	r := open(b, KindHash)
	flags := r.byte(hashCurrent | hashMarked)
	a.Current = flags&hashCurrent != 0
	r.exactly(n)
	if flags&hashMarked != 0 {
		r.expect(len(r.b) == 9*n)
		if !r.bad {
			r.b, marks = r.b[:8*n], r.b[8*n:]
			r.expect(n > 0 && slices.Max(marks) >= markDamaged && slices.Max(marks) <= markLogged)
		}
	}
	a.Hashes = r.numbers(n)
	return a, marks, r.end()
}

// numbers reads the rest of the message, which must be n numbers.
func (r *reader) numbers(n int) []uint64 {
	r.expect(len(r.b) == 8*n)
	if r.bad {
		return nil
	}
	h := make([]uint64, n)
	for i := range h {
		h[i] = r.uint64()
	}
	return h
}

// Results of a fetch for a key.
const (
	absent byte = iota
	present
	damaged
	leftOut
)

// readFetchAnswer reads the answer to a fetch. which are the indexes in into of the keys that were
// asked for. It returns the indexes of the damaged records, and of those that were left out.
func readFetchAnswer(b []byte, which []int, into []record.Versioned) (bad, left []int, err error) {
	r := open(b, KindFetch)
	r.exactly(len(which))
	for _, i := range which {
		switch r.byte(leftOut) {
		case present:
			r.record(&into[i])
		case damaged:
			bad = append(bad, i)
		case leftOut:
			left = append(left, i)
		}
		if r.bad {
			break
		}
	}
	r.expect(len(left) < len(which))
	return bad, left, r.end()
}

func appendPublish(dst, channel, message []byte) []byte {
	return appendBytes(appendBytes(begin(dst, KindPublish), channel), message)
}

// readPublish returns parts of b.
func readPublish(b []byte) (channel, message []byte, err error) {
	r := open(b, KindPublish)
	channel, message = r.bytes(), r.bytes()
	return channel, message, r.end()
}

// readEmpty reads a message without content.
func readEmpty(b []byte, k Kind) error {
	r := open(b, k)
	return r.end()
}

// Reasons for a refusal.
const (
	oldRing byte = 1 + iota
	newRing
	tooOld
)

func appendRefusal(dst []byte, why byte, ring uint64) []byte {
	return appendUint64(append(begin(dst, KindRefused), why), ring)
}

// readRefusal returns the error that a refusal stands for.
func readRefusal(b []byte) error {
	why, number, err := openRefusal(b)
	switch {
	case err != nil:
		return err
	case why == oldRing:
		return &coordinator.OldRing{Ring: number}
	case why == newRing:
		return coordinator.ErrNewRing
	}
	return coordinator.ErrTooOld
}

func openRefusal(b []byte) (why byte, ring uint64, err error) {
	r := open(b, KindRefused)
	why, ring = r.byte(tooOld), r.uint64()
	r.expect(why >= oldRing)
	return why, ring, r.end()
}
