package slotlog

import (
	"cmp"
	"encoding/binary"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/ring"
)

// SequencerSlot is the slot whose leader runs the commands on several slots.
const SequencerSlot = 0

// Group identifies one attempt of a sequencer to commit some commands on several slots. The zero Group is none.
type Group struct {
	Term Term // of the sequencer in SequencerSlot
	N    uint64
}

// Compare orders groups by their age.
func (g Group) Compare(h Group) int {
	return cmp.Or(cmp.Compare(g.Term, h.Term), cmp.Compare(g.N, h.N))
}

// Next returns the least group that is later than g.
func (g Group) Next() Group { return Group{g.Term, g.N + 1} }

// Append appends the encoding of g: its term and its number, with 8 bytes each.
func (g Group) Append(b []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, uint64(g.Term)), g.N)
}

// Group reads a group.
func (r *Reader) Group() Group { return Group{Term(r.Fixed()), r.Fixed()} }

// Verdict is what the sequencer says of a group.
type Verdict uint8

// The verdicts.
const (
	Running   Verdict = iota // it may still commit
	Committed                // it has taken effect
	Aborted                  // it never will, or each of its slots has stored its changes
)

// GroupMessage is a request of a group to the leader of a slot, or the answer to one.
type GroupMessage struct {
	Group Group
	Time  record.HLC // of the sender's clock
	Body  []byte
}

// Append appends the encoding of m: the group, the time with 8 bytes, and the body up to the end.
func (m *GroupMessage) Append(b []byte) []byte {
	return append(binary.LittleEndian.AppendUint64(m.Group.Append(b), uint64(m.Time)), m.Body...)
}

// DecodeGroupMessage decodes a message. Its body is a part of b.
func DecodeGroupMessage(b []byte) (GroupMessage, error) {
	r := NewReader(b)
	m := GroupMessage{r.Group(), record.HLC(r.Fixed()), r.Rest()}
	return m, r.Err()
}

// Rest reads all bytes that are left.
func (r *Reader) Rest() []byte { return r.take(len(r.b) - r.at) }

// Commit is what the sequencer writes to commit a group.
type Commit struct {
	Slots    []uint16 // that have an intent of the group
	Finished []Group  // earlier groups whose commit entries are not needed any more
}

// Append appends the encoding of c: the number of the slots and each slot, as uvarints, and the groups up to the end.
func (c *Commit) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(c.Slots)))
	for _, slot := range c.Slots {
		b = binary.AppendUvarint(b, uint64(slot))
	}
	for _, g := range c.Finished {
		b = g.Append(b)
	}
	return b
}

// DecodeCommit decodes a commit.
func DecodeCommit(b []byte) (c Commit, err error) {
	r := NewReader(b)
	for range r.Count() {
		c.Slots = append(c.Slots, uint16(r.Below(ring.Slots)))
	}
	for r.More() {
		c.Finished = append(c.Finished, r.Group())
	}
	return c, r.End()
}
