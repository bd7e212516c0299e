package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
)

// Writer writes an RDB file. It collects 64 KB for each write. After an error it writes nothing more.
type Writer struct {
	w        io.Writer
	b        []byte
	crc      uint64
	database int
	err      error
}

const writeBytes = 64 << 10

// NewWriter begins a file. info are names and values in turn: see Reader.Info.
func NewWriter(w io.Writer, info ...string) *Writer {
	b := fmt.Appendf(nil, "%s%04d", magic, written)
	for i := 0; i+1 < len(info); i += 2 {
		b = appendString(appendString(append(b, opInfo), []byte(info[i])), []byte(info[i+1]))
	}
	return &Writer{w: w, b: b, database: -1}
}

// Key adds a key whose value is a result of Dump. expireAt is in Unix ms, or 0.
func (w *Writer) Key(database int, name []byte, expireAt int64, payload []byte) error {
	if len(payload) <= payloadFoot {
		return ErrPayload
	}
	if database != w.database {
		w.b, w.database = appendNumber(append(w.b, opDatabase), uint64(database)), database
	}
	if expireAt != 0 {
		w.b = binary.LittleEndian.AppendUint64(append(w.b, opExpireMs), uint64(expireAt))
	}
	w.b = appendString(append(w.b, payload[0]), name)
	return w.add(payload[1 : len(payload)-payloadFoot])
}

// Libraries adds the libraries in a result of Dump.
func (w *Writer) Libraries(payload []byte) error {
	if _, err := RestoreLibraries(payload); err != nil {
		return err
	}
	return w.add(payload[:len(payload)-payloadFoot])
}

func (w *Writer) add(b []byte) error {
	if len(w.b)+len(b) < writeBytes {
		w.b = append(w.b, b...)
		return w.err
	}
	w.write(w.b)
	w.write(b)
	w.b = w.b[:0]
	return w.err
}

func (w *Writer) write(b []byte) {
	if w.err == nil {
		w.crc = checksum(w.crc, b)
		_, w.err = w.w.Write(b)
	}
}

// Close ends the file. It does not close the underlying writer.
func (w *Writer) Close() error {
	w.b = append(w.b, opEnd)
	w.write(binary.LittleEndian.AppendUint64(w.b, checksum(w.crc, w.b)))
	return w.err
}
