package datatype

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"slices"
)

// hyperLogLog estimates the number of different elements that were added to it. The hash of an
// element selects one of 16384 registers, and has a rank: the number of zeros at its end, plus 1. A
// register holds the highest rank of its elements.
//
// Its value is a string in the format of Redis, because clients copy such strings between servers:
//
//	0   "HYLL"
//	4   encoding: 0 dense, 1 sparse
//	5   unused  3 bytes
//	8   the last count  8 bytes, little-endian; the highest bit says that it is out of date
//	16  the registers
//
// If it is dense, a register has 6 bits, from the lowest bit of a byte on. If it is sparse, there are
// runs of equal registers:
//
//	00nnnnnn           n+1 registers that are 0
//	01nnnnnn nnnnnnnn  the same for more than 64
//	1rrrrrnn           n+1 registers that are r+1
type hyperLogLog struct {
	value  []byte
	owned  bool  // value may be changed
	sparse int64 // the longest value that is not dense
}

const (
	hllMagic     = "HYLL"
	hllHead      = 16
	hllDense     = 0
	hllSparse    = 1
	hllIndexBits = 14
	hllSize      = 1 << hllIndexBits // number of registers
	hllDenseLen  = hllHead + hllSize*6/8
	hllMaxRun    = 4  // registers with a rank
	hllMaxRank   = 32 // in a run
)

func newHyperLogLog(sparse int64) *hyperLogLog {
	v := make([]byte, hllHead, hllHead+16)
	copy(v, hllMagic)
	v[4] = hllSparse
	return &hyperLogLog{value: appendHLLRun(v, 0, hllSize), owned: true, sparse: sparse}
}

// isHyperLogLog reports whether a string is a HyperLogLog. It does not check sparse registers.
func isHyperLogLog(v []byte) bool {
	return len(v) >= hllHead && string(v[:4]) == hllMagic && (v[4] == hllSparse || v[4] == hllDense && len(v) == hllDenseLen)
}

func (h *hyperLogLog) isSparse() bool { return h.value[4] == hllSparse }

// own makes sure that the value may be changed.
func (h *hyperLogLog) own() {
	if !h.owned {
		h.value, h.owned = bytes.Clone(h.value), true
	}
}

// lastCount returns the stored count. ok is false if it is out of date.
func (h *hyperLogLog) lastCount() (n int64, ok bool) {
	return int64(binary.LittleEndian.Uint64(h.value[8:])), h.value[15]>>7 == 0
}

func (h *hyperLogLog) setCount(n int64) {
	h.own()
	binary.LittleEndian.PutUint64(h.value[8:], uint64(n))
}

func (h *hyperLogLog) forgetCount() {
	h.own()
	h.value[15] |= 1 << 7
}

// raise raises register i to a rank, if it is lower. ok is false if the value is damaged.
func (h *hyperLogLog) raise(i int, rank byte) (raised, ok bool) {
	if !h.isSparse() {
		return h.raiseDense(i, rank), true
	}
	at, first, before := hllHead, 0, hllHead // of the run with the register; the run before it
	r, ok := parseHLLRun(h.value[at:])
	for ; ok && i >= first+r.n; r, ok = parseHLLRun(h.value[at:]) {
		before = at
		first, at = first+r.n, at+r.size
	}
	if !ok || r.rank >= rank {
		return false, ok
	}
	var buf [8]byte
	runs := appendHLLRun(buf[:0], r.rank, i-first)
	runs = appendHLLRun(runs, rank, 1)
	runs = appendHLLRun(runs, r.rank, first+r.n-1-i)
	if grows := len(runs) - r.size; rank > hllMaxRank || grows > 0 && int64(len(h.value)+grows) > h.sparse {
		ok = h.makeDense()
		return ok && h.raiseDense(i, rank), ok
	}
	h.own()
	h.value = slices.Replace(h.value, at, at+r.size, runs...)
	h.join(before)
	return true, true
}

// join joins equal runs among the five from position at on. Redis does the same, so the bytes are
// equal.
func (h *hyperLogLog) join(at int) {
	for range 5 {
		r, ok := parseHLLRun(h.value[at:])
		if !ok {
			return
		}
		next, ok := parseHLLRun(h.value[at+r.size:])
		if !ok || r.rank == 0 || r.rank != next.rank || r.n+next.n > hllMaxRun {
			at += r.size
			continue
		}
		h.value = slices.Delete(h.value, at, at+1)
		appendHLLRun(h.value[:at], r.rank, r.n+next.n)
	}
}

// makeDense changes the encoding. It returns false if the value is damaged.
func (h *hyperLogLog) makeDense() bool {
	if !h.isSparse() {
		return true
	}
	dense := &hyperLogLog{value: make([]byte, hllDenseLen), owned: true}
	copy(dense.value, h.value[:hllHead])
	dense.value[4] = hllDense
	ok := h.each(func(i, n int, rank byte) {
		for ; n > 0 && rank > 0; n-- {
			dense.raiseDense(i, rank)
			i++
		}
	})
	if ok {
		*h = *dense
	}
	return ok
}

func (h *hyperLogLog) raiseDense(i int, rank byte) bool {
	if h.denseRank(i) >= rank {
		return false
	}
	h.own()
	at, shift := hllHead+i*6/8, i*6%8
	h.value[at] = h.value[at]&^(63<<shift) | rank<<shift
	if shift > 2 {
		h.value[at+1] = h.value[at+1]&^(63>>(8-shift)) | rank>>(8-shift)
	}
	return true
}

func (h *hyperLogLog) denseRank(i int) byte {
	at, shift := hllHead+i*6/8, i*6%8
	rank := h.value[at] >> shift
	if shift > 2 {
		rank |= h.value[at+1] << (8 - shift)
	}
	return rank & 63
}

// each calls f for runs of n equal registers, from register i on. It returns false if the value is
// damaged.
func (h *hyperLogLog) each(f func(i, n int, rank byte)) bool {
	if !h.isSparse() {
		for i := range hllSize {
			f(i, 1, h.denseRank(i))
		}
		return true
	}
	i := 0
	for b := h.value[hllHead:]; len(b) > 0; {
		r, ok := parseHLLRun(b)
		if !ok || i+r.n > hllSize {
			return false
		}
		f(i, r.n, r.rank)
		i, b = i+r.n, b[r.size:]
	}
	return i == hllSize
}

// hllRun is a run of n equal registers, which has size bytes.
type hllRun struct {
	rank    byte
	n, size int
}

func parseHLLRun(b []byte) (r hllRun, ok bool) {
	switch {
	case len(b) == 0:
		return hllRun{}, false
	case b[0]>>7 == 1:
		return hllRun{b[0]>>2&31 + 1, int(b[0]&3) + 1, 1}, true
	case b[0]>>6 == 0:
		return hllRun{0, int(b[0]) + 1, 1}, true
	case len(b) == 1:
		return hllRun{}, false
	}
	return hllRun{0, int(b[0]&63)<<8 + int(b[1]) + 1, 2}, true
}

// appendHLLRun appends a run, unless n is 0. n is at most hllMaxRun if there is a rank.
func appendHLLRun(b []byte, rank byte, n int) []byte {
	switch {
	case n == 0:
		return b
	case rank > 0:
		return append(b, 1<<7|(rank-1)<<2|byte(n-1))
	case n <= 64:
		return append(b, byte(n-1))
	}
	return append(b, 1<<6|byte((n-1)>>8), byte(n-1))
}

// hllPlace returns the register of an element, and its rank.
func hllPlace(element []byte) (i int, rank byte) {
	hash := murmur64(element, 0xadc83b19)
	return int(hash % hllSize), byte(bits.TrailingZeros64(hash>>hllIndexBits|1<<(64-hllIndexBits))) + 1
}

// murmur64 is the hash function MurmurHash64A.
func murmur64(b []byte, seed uint64) uint64 {
	const m, r = 0xc6a4a7935bd1e995, 47
	h := seed ^ uint64(len(b))*m
	for ; len(b) >= 8; b = b[8:] {
		k := binary.LittleEndian.Uint64(b) * m
		h = (h ^ (k^k>>r)*m) * m
	}
	if len(b) > 0 {
		var last [8]byte
		copy(last[:], b)
		h = (h ^ binary.LittleEndian.Uint64(last[:])) * m
	}
	h = (h ^ h>>r) * m
	return h ^ h>>r
}
