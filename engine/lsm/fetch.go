package lsm

import (
	"errors"
	"io"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// known returns the value of k if that needs no call of Pebble. The slot must be locked.
func (e *Engine) known(k *engine.Key) (value []byte, ok bool) {
	value, ok = e.values.get(k)
	return value, ok || e.Len(k.Slot, k.Space) == 0
}

// fetcher reads values from Pebble, and keeps their memory until release.
type fetcher struct {
	engine  *Engine
	key     []byte // the key that is being looked up
	closers []io.Closer
}

// keepBytes is the size of the largest buffer for a key or an edit that is kept.
const keepBytes = 64 << 10

// fetch reads the value of a key that the cache does not know, and adds it there if it fits. The slot must be
// locked. If detach is true, it keeps no memory of Pebble, because that would be a whole block for each value.
func (f *fetcher) fetch(k *engine.Key, detach bool) ([]byte, error) {
	value, closer, err := f.load(k)
	if err != nil {
		return nil, err
	}
	fits := f.engine.values.fits(k.Name, value)
	switch {
	case closer == nil:
	case fits || detach:
		value = append(newBuffer(len(value)), value...)
		_ = closer.Close() // load has seen its error already
	default:
		f.closers = append(f.closers, closer)
	}
	if fits {
		f.engine.values.add(k, value)
	}
	return value, nil
}

// load returns Pebble's value of k, which is valid until closer is closed. Both are nil if there is none.
func (f *fetcher) load(k *engine.Key) (value []byte, closer io.Closer, err error) {
	f.engine.reads.Add(1)
	f.key = appendKey(f.key[:0], k)
	value, closer, err = f.engine.db.Get(f.key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil, nil
	}
	if err == nil && len(value) < valueHead {
		err = errors.Join(errShort, closer.Close())
	}
	if err != nil {
		return nil, nil, f.engine.health.readFailed(err)
	}
	return value, closer, nil
}

// release frees the memory of the values.
func (f *fetcher) release() {
	for i, c := range f.closers {
		_ = c.Close() // load has seen its error already
		f.closers[i] = nil
	}
	f.closers = f.closers[:0]
	if cap(f.key) > keepBytes {
		f.key = nil
	}
}
