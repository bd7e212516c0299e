package bitcask

import "github.com/rldb/rldb/uring"

// osBatchReader is the BatchReader of the operating system.
type osBatchReader struct {
	*uring.Queue
	queued []*CachedRead
}

// BatchReader implements FS.
func (*osFS) BatchReader(n int) BatchReader {
	q := uring.New(n)
	if q == nil {
		return nil
	}
	return &osBatchReader{Queue: q}
}

// ReadCached implements BatchReader.
func (b *osBatchReader) ReadCached(reads []CachedRead) {
	b.queued = b.queued[:0]
	for i := range reads {
		r := &reads[i]
		if f, ok := r.File.(*osFile); ok && !f.uncached.Load() {
			b.Queue.ReadCached(int(f.fd), r.Data, r.Off)
			b.queued = append(b.queued, r)
		}
	}
	for i, n := range b.Run() {
		b.queued[i].OK = n == len(b.queued[i].Data)
	}
}
