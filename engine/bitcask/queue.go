package bitcask

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// keyQueue is a queue of keys with a number each. It is safe for concurrent use.
type keyQueue struct {
	mu     sync.Mutex // guards chunks; no other lock is taken while it is held
	chunks []keyChunk
	len    atomic.Int64 // number of keys
}

// keyChunk has some keys: slot (2 bytes), space, number (4), length of the name (uvarint), name.
type keyChunk []byte

const (
	chunkBytes = 4 << 10
	queuedHead = 7
)

// push adds a key, and returns the number of bytes that it takes.
func (q *keyQueue) push(k *engine.Key, number uint32) int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	most := queuedHead + binary.MaxVarintLen32 + len(k.Name)
	if n := len(q.chunks); n == 0 || cap(q.chunks[n-1])-len(q.chunks[n-1]) < most {
		q.chunks = append(q.chunks, make(keyChunk, 0, max(most, chunkBytes)))
	}
	c := &q.chunks[len(q.chunks)-1]
	b := append(binary.LittleEndian.AppendUint16(*c, k.Slot), k.Space)
	b = binary.LittleEndian.AppendUint32(b, number)
	b = append(binary.AppendUvarint(b, uint64(len(k.Name))), k.Name...)
	size := len(b) - len(*c)
	*c = b
	q.len.Add(1)
	return int64(size)
}

// first returns the first key, and the number of bytes that it takes. The size is 0 if the queue is empty. The name stays
// valid. Only one goroutine may call first and drop.
func (q *keyQueue) first() (k engine.Key, number uint32, size int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.chunks) == 0 {
		return k, 0, 0
	}
	c := q.chunks[0]
	n, w := binary.Uvarint(c[queuedHead:])
	size = queuedHead + w + int(n)
	name := c[queuedHead+w : size : size]
	k = engine.Key{Slot: binary.LittleEndian.Uint16(c), Space: c[2], Hash: engine.Hash(name), Name: name}
	return k, binary.LittleEndian.Uint32(c[3:]), size
}

// drop removes the first key, which has a size.
func (q *keyQueue) drop(size int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.len.Add(-1)
	q.chunks[0] = q.chunks[0][size:]
	if len(q.chunks[0]) == 0 {
		q.chunks[0] = nil
		q.chunks = q.chunks[1:]
	}
}
