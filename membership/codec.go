package membership

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/membership/wire"
	"github.com/rldb/rldb/ring"
)

// Bounds for decoding. Input beyond them is rejected as a whole.
const (
	maxEntries = 2048    // of a state, including the members that have left
	maxReports = 1024    // of a member
	maxMessage = 8 << 20 // bytes
)

// format is the first byte of every message. Members of format 1 had tokens, and there were no
// decisions. Format 2 had no Progress.Follows.
const format = 3

// kind is the kind of a message.
type kind byte

const (
	kindState  kind = 1 // entries: some, or all
	kindDigest kind = 2 // the digest of all entries; a receiver with another one answers with its state
	kindVote   kind = 3 // a message of change.Party
)

// message is a message between members.
type message struct {
	kind    kind
	sender  ring.ID
	cluster ring.ID
	digest  uint64
	state   state
	vote    change.Message
}

// code describes the format of a message: format, kind, sender, cluster, and the field of its kind.
func (m *message) code(c *wire.Coder) {
	f := byte(format)
	c.Byte(&f)
	c.Require(f == format, "format %d, not %d", f, format)
	c.Byte((*byte)(&m.kind))
	c.Bytes(m.sender[:])
	c.Bytes(m.cluster[:])
	switch m.kind {
	case kindDigest:
		c.Uint64(&m.digest)
	case kindState:
		m.state.code(c)
	case kindVote:
		m.vote.Code(c)
	default:
		c.Require(false, "kind %d", m.kind)
	}
}

func (m message) encode() []byte { return appendChecksum(wire.Append(nil, m.code)) }

func decodeMessage(b []byte) (m message, err error) {
	if len(b) > maxMessage {
		return m, fmt.Errorf("%w: a message of %d bytes", wire.ErrMalformed, len(b))
	}
	b, err = cutChecksum(b)
	if err != nil {
		return m, err
	}
	err = wire.Decode(b, m.code)
	return m, err
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendChecksum appends the CRC-32C of b to b.
func appendChecksum(b []byte) []byte {
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// cutChecksum verifies the checksum at the end of b, and returns the bytes before it.
func cutChecksum(b []byte) ([]byte, error) {
	at := len(b) - 4
	if at < 0 || crc32.Checksum(b[:at], castagnoli) != binary.BigEndian.Uint32(b[at:]) {
		return nil, fmt.Errorf("%w: wrong checksum", wire.ErrMalformed)
	}
	return b[:at], nil
}

// digest returns a checksum of the state. Different states have the same digest only by chance (1
// in 2^64). It is no protection against forgery.
func (s *state) digest() uint64 {
	b := wire.Append(nil, s.code)
	return uint64(crc32.ChecksumIEEE(b))<<32 | uint64(crc32.Checksum(b, castagnoli))
}

// code describes the format of a state: epoch, decision, and the entries behind their IDs.
func (s *state) code(c *wire.Coder) {
	c.Number(&s.epoch)
	c.Part(s.decision.Code)
	if c.Decoding() {
		s.entries = map[ring.ID]entry{}
	}
	ids := s.ids()
	wire.List(c, &ids, maxEntries, func(id *ring.ID) {
		c.Bytes(id[:])
		e := s.entries[*id]
		e.code(c)
		if c.Decoding() {
			s.entries[*id] = e
		}
	})
	c.Require(ring.Ascending(ids, func(id ring.ID) ring.ID { return id }), "entries are not in order")
}

// code describes the format of an entry. A member that has left has only a status.
func (e *entry) code(c *wire.Coder) {
	c.Byte((*byte)(&e.status))
	if e.status == Left {
		return
	}
	c.Require(e.status >= Joining && e.status < Left, "status %d", e.status)
	c.Flag(&e.forgotten)
	e.info.code(c)
	e.reports.code(c)
	e.progress.code(c)
}

func (i *info) code(c *wire.Coder) {
	c.Number(&i.version)
	for _, text := range []*string{&i.Version, &i.Host, &i.Hostname, &i.Peer, &i.Gossip, &i.Zone} {
		c.Text(text)
	}
	c.Uint16(&i.Port)
	c.Uint16(&i.TLSPort)
	c.Uint16(&i.Weight)
	c.Flag(&i.Draining)
}

func (r *reports) code(c *wire.Coder) {
	c.Number(&r.version)
	wire.List(c, &r.on, maxReports, func(one *report) {
		c.Bytes(one.id[:])
		c.Number(&one.raised)
	})
	c.Require(ring.Ascending(r.on, func(r report) ring.ID { return r.id }), "reports are not in order")
}

func (p *progress) code(c *wire.Coder) {
	c.Number(&p.version)
	if c.Version != 2 {
		c.Number(&p.Follows)
	}
	c.Number(&p.Adopted)
	c.Number(&p.Equal)
	c.Count(&p.Done, ring.Slots)
	c.Count(&p.Of, ring.Slots)
	c.Number(&p.Records)
	c.Number(&p.Bytes)
	if c.Version == 2 {
		p.Follows = p.Adopted // both were one number
	}
}
