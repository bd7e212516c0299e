package collection

import "encoding/binary"

// An item in a stream is its length, a uvarint, followed by that many bytes.

func appendItem(b, item []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(item))), item...)
}
