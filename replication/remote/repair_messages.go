package remote

import (
	"bytes"
	"encoding/binary"
	"math"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
)

// The messages of repair: the status of a node, digests, pages, and versions to reap.

// PeerStatus is what a node tells another one, the asker, about itself.
type PeerStatus struct {
	Suspected  bool   // the node considers the asker down
	Suspicions uint64 // how often it has, since its process started
	Start      uint64 // random ID of its process
	// Foreign is the number of records that it holds for the asker in slots that it does not own itself.
	// It counts only those that it noted at an earlier question and that the asker has not confirmed
	// since. After an answer of 0 it notes them again.
	Foreign int64
	Current bool // see replica.Status

	Ring  uint64        // the number of the ring that it uses
	Quiet time.Duration // how long it has been quiet: see package repair; whole seconds count
	Mark  uint64        // its newest mark on disk: see package repair; 0: unknown
	Known uint64        // the greatest mark of the asker that it knows
}

func appendPeerStatus(dst []byte, s *PeerStatus) []byte {
	var flags byte
	if s.Suspected {
		flags |= 1
	}
	if s.Current {
		flags |= 2
	}
	dst = append(begin(dst, KindPeerStatus), flags)
	quiet := uint64(max(s.Quiet, 0) / time.Millisecond)
	for _, n := range []uint64{s.Suspicions, s.Start, uint64(s.Foreign), s.Ring, quiet, s.Mark, s.Known} {
		dst = appendUint64(dst, n)
	}
	return dst
}

func readPeerStatus(b []byte, _ int) (s PeerStatus, err error) {
	r := open(b, KindPeerStatus)
	flags := r.byte(3)
	s.Suspected, s.Current = flags&1 != 0, flags&2 != 0
	s.Suspicions = r.uint64()
	s.Start = r.uint64()
	s.Foreign = int64(r.uint64())
	s.Ring = r.uint64()
	quiet := r.uint64()
	r.expect(quiet <= uint64(math.MaxInt64/time.Millisecond))
	s.Quiet, s.Mark, s.Known = time.Duration(quiet)*time.Millisecond, r.uint64(), r.uint64()
	return s, r.end()
}

func appendRing(dst []byte, g Ring) []byte {
	return appendBool(appendUint64(dst, g.Number), g.Reached)
}

func (r *reader) ring() Ring { return Ring{Number: r.uint64(), Reached: r.bool()} }

func appendDigestsRequest(dst []byte, g Ring, slots []uint16) []byte {
	dst = appendCount(appendRing(begin(dst, KindDigests), g), len(slots))
	for _, s := range slots {
		dst = binary.LittleEndian.AppendUint16(dst, s)
	}
	return dst
}

func readDigestsRequest(b []byte) (g Ring, _ []uint16, _ error) {
	r := open(b, KindDigests)
	g = r.ring()
	n := r.count(2)
	r.expect(n > 0 && n <= engine.Slots)
	if r.bad {
		return g, nil, errMessage
	}
	slots := make([]uint16, n)
	for i := range slots {
		slots[i] = r.uint16()
		r.expect(slots[i] < engine.Slots)
	}
	return g, slots, r.end()
}

func readDigests(b []byte, n int) ([]uint64, error) { return readNumbers(b, KindDigests, n) }
func readGroups(b []byte, n int) ([]uint64, error)  { return readNumbers(b, KindGroups, n) }

func readNumbers(b []byte, k Kind, n int) ([]uint64, error) {
	r := open(b, k)
	r.exactly(n)
	all := r.numbers(n)
	return all, r.end()
}

const (
	// MostGroups is the maximum number of groups in a request.
	MostGroups = 1024
	// MostParts is the maximum number of parts in a request. The answer has replica.Fan digests for each.
	MostParts = 64
)

// Group returns group i of n of a list of slots. The groups have about the same length.
func Group(slots []uint16, i, n int) []uint16 {
	return slots[i*len(slots)/n : (i+1)*len(slots)/n]
}

type groupsRequest struct {
	ring   Ring
	slots  []uint16 // ascending
	groups int
}

// appendGroupsRequest writes the slots as runs. Each run is its distance from the previous one and
// its length.
func appendGroupsRequest(dst []byte, g groupsRequest) []byte {
	dst = appendCount(appendRing(begin(dst, KindGroups), g.ring), g.groups)
	var runs []byte
	n, next := 0, 0
	for rest := g.slots; len(rest) > 0; n++ {
		run := 1
		for run < len(rest) && rest[run] == rest[run-1]+1 {
			run++
		}
		runs = appendCount(appendCount(runs, int(rest[0])-next), run)
		next, rest = int(rest[0])+run, rest[run:]
	}
	return append(appendCount(dst, n), runs...)
}

func readGroupsRequest(b []byte) (g groupsRequest, err error) {
	r := open(b, KindGroups)
	g.ring = r.ring()
	groups := r.uvarint()
	next := uint64(0)
	n := r.count(2)
	for i := 0; i < n && !r.bad; i++ {
		gap, run := r.uvarint(), r.uvarint()
		r.expect(gap < engine.Slots && run > 0 && run <= engine.Slots && next+gap+run <= engine.Slots)
		r.expect(i == 0 || gap > 0)
		for j := uint64(0); j < run && !r.bad; j++ {
			g.slots = append(g.slots, uint16(next+gap+j))
		}
		next += gap + run
	}
	r.expect(groups > 0 && groups <= MostGroups && groups <= uint64(len(g.slots)))
	g.groups = int(groups)
	return g, r.end()
}

type partsRequest struct {
	ring  Ring
	slot  uint16
	parts []replica.Part // ascending, of one size, and not the smallest
}

func appendPartsRequest(dst []byte, p partsRequest) []byte {
	bits := p.parts[0].Bits
	dst = binary.LittleEndian.AppendUint16(appendRing(begin(dst, KindParts), p.ring), p.slot)
	dst = appendCount(append(dst, bits), len(p.parts))
	next := uint64(0)
	for i := range p.parts {
		n := p.parts[i].From >> (64 - bits)
		dst = binary.AppendUvarint(dst, n-next)
		next = n + 1
	}
	return dst
}

func readPartsRequest(b []byte) (p partsRequest, err error) {
	r := open(b, KindParts)
	p.ring, p.slot = r.ring(), r.uint16()
	bits := r.byte(replica.MostBits - 1)
	n := r.count(1)
	r.expect(p.slot < engine.Slots && n > 0 && n <= MostParts)
	next := uint64(0)
	for i := 0; i < n && !r.bad; i++ {
		number := next + r.uvarint()
		r.expect(number >= next && number>>bits == 0)
		next = number + 1
		part := replica.Part{From: number << (64 - bits), Bits: bits}
		r.expect(part.Valid())
		p.parts = append(p.parts, part)
	}
	return p, r.end()
}

// Parts has the digests of parts of a slot.
type Parts struct {
	Records int64 // of the whole slot
	// Sums has the digests of the parts of each part that was asked for. If that would need too many
	// reads, the last ones are missing, or all.
	Sums [][replica.Fan]uint64
}

func appendParts(dst []byte, p *Parts) []byte {
	dst = binary.AppendUvarint(begin(dst, KindParts), uint64(p.Records))
	dst = appendCount(dst, len(p.Sums))
	for i := range p.Sums {
		for _, sum := range p.Sums[i] {
			dst = appendUint64(dst, sum)
		}
	}
	return dst
}

// readParts reads the answer to a request for n parts.
func readParts(b []byte, n int) (Parts, error) {
	r := open(b, KindParts)
	p := Parts{Records: int64(r.uvarint())}
	sums := r.count(8 * replica.Fan)
	r.expect(sums <= n && p.Records >= 0)
	if r.bad {
		return Parts{}, errMessage
	}
	p.Sums = make([][replica.Fan]uint64, sums)
	for i := range p.Sums {
		for j := range p.Sums[i] {
			p.Sums[i][j] = r.uint64()
		}
	}
	return p, r.end()
}

type pageRequest struct {
	ring Ring
	slot uint16
	from uint64
	end  uint64 // exclusive; 0: the end of the slot
	most uint64
}

func appendPageRequest(dst []byte, p pageRequest) []byte {
	dst = binary.LittleEndian.AppendUint16(appendRing(begin(dst, KindPage), p.ring), p.slot)
	return binary.AppendUvarint(appendUint64(appendUint64(dst, p.from), p.end), p.most)
}

func readPageRequest(b []byte) (p pageRequest, err error) {
	r := open(b, KindPage)
	p = pageRequest{ring: r.ring(), slot: r.uint16(), from: r.uint64(), end: r.uint64(), most: r.uvarint()}
	r.expect(p.slot < engine.Slots && (p.end == 0 || p.end > p.from))
	return p, r.end()
}

// page is a page of a slot's records: see replica.Store.StartRange.
type page struct {
	list []replica.Listed
	next uint64
	more bool
}

func appendPage(dst []byte, p page) []byte {
	dst = appendBool(begin(dst, KindPage), p.more)
	if p.more {
		dst = appendUint64(dst, p.next)
	}
	return appendListed(dst, p.list)
}

func appendListed(dst []byte, list []replica.Listed) []byte {
	dst = appendCount(dst, len(list))
	for i := range list {
		dst = appendUint64(appendBytes(dst, list[i].Key.Name), list[i].Hash)
	}
	return dst
}

// listed reads what appendListed has written. Names are parts of the message.
func (r *reader) listed() []replica.Listed {
	n := r.count(1 + 8)
	r.expect(n <= MaxKeys)
	if r.bad {
		return nil
	}
	list := make([]replica.Listed, n)
	for i := range list {
		list[i].Key, list[i].Hash = r.key(), r.uint64()
		if r.bad {
			return nil
		}
	}
	return list
}

// readPage reads the answer to asked.
func readPage(b []byte, asked pageRequest) (p page, err error) {
	r := open(b, KindPage)
	p.more = r.bool()
	if p.more {
		p.next = r.uint64()
		r.expect(p.next > asked.from && (asked.end == 0 || p.next < asked.end))
	}
	p.list = r.listed()
	for i := range p.list {
		k := &p.list[i].Key
		r.expect(k.Slot == asked.slot && k.Hash >= asked.from && (asked.end == 0 || k.Hash < asked.end))
		r.expect((!p.more || k.Hash < p.next) && (i == 0 || before(p.list[i-1].Key, *k)))
	}
	return p, r.end()
}

// before reports whether a comes before b in the order of their slot.
func before(a, b engine.Key) bool {
	return a.Hash < b.Hash || a.Hash == b.Hash && bytes.Compare(a.Name, b.Name) < 0
}

// Held is what a node holds of a version that it was asked about.
type Held = byte

// Values of Held.
const (
	HoldsOther   Held = iota // another version, or this one but it is neither dead nor long
	HoldsIt                  // exactly this version, and it is dead or long
	HoldsNothing             // no record
	heldEnd
)

func appendVersions(dst []byte, k Kind, ring uint64, list []replica.Listed) []byte {
	return appendListed(appendUint64(begin(dst, k), ring), list)
}

// readVersions reads a request of kind KindConfirm or KindReap.
func readVersions(b []byte, k Kind) (ring uint64, list []replica.Listed, err error) {
	r := open(b, k)
	ring, list = r.uint64(), r.listed()
	r.expect(len(list) > 0)
	for i := range list {
		r.expect(list[i].Hash != 0)
	}
	return ring, list, r.end()
}

func appendHolds(dst []byte, k Kind, held []Held) []byte {
	return append(appendCount(begin(dst, k), len(held)), held...)
}

func readHolds(b []byte, k Kind, n int) ([]Held, error) {
	r := open(b, k)
	r.exactly(n)
	held := r.take(n)
	for _, h := range held {
		r.expect(h < heldEnd)
	}
	return held, r.end()
}
