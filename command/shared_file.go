package command

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// ledgerMagic begins the file with the entries of libraries. A message follows with the ID of their
// cluster and them, and then a checksum.
const ledgerMagic = "rldb libraries 1\n"

var errBadLedger = errors.New("it is damaged. Remove it and the file functions, and the node gets the libraries from the other members")

func encodeLedger(cluster string, entries []entry) []byte {
	msg := newMessage()
	msg.putWord([]byte(cluster))
	msg.putEntries(entries)
	b := msg.flatten([]byte(ledgerMagic))
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func decodeLedger(b []byte) (cluster string, entries []entry, _ error) {
	end := len(b) - 4
	if end < len(ledgerMagic) || !bytes.HasPrefix(b, []byte(ledgerMagic)) ||
		binary.BigEndian.Uint32(b[end:]) != crc32.Checksum(b[:end], castagnoli) {
		return "", nil, errBadLedger
	}
	msg := unflatten(b[len(ledgerMagic):end])
	cluster, entries = string(msg.word()), msg.entries()
	if msg.end() != nil {
		return "", nil, errBadLedger
	}
	return cluster, entries, nil
}

// KeepSharedLibraries loads the libraries that the members of a cluster share, with the times of their changes, and
// saves them after each change. It must be called before the first client connects.
func (s *Server) KeepSharedLibraries(f File) error {
	s.code.file = f
	saved, err := f.Load()
	if err != nil || len(saved) == 0 {
		return err
	}
	cluster, entries, err := decodeLedger(saved)
	s.code.cluster = cluster
	for _, e := range entries {
		s.code.ledger.put(e)
	}
	return err
}
