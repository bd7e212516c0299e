package replica

import (
	"bytes"
	"errors"

	"github.com/rldb/rldb/engine"
)

// Reader is an engine.Reader of an open store, even a sealed one. Nobody may change the entries that it reads. Its
// methods may wait for a disk, and one goroutine at a time may call them.
type Reader struct {
	store      *Store
	onlyLogged bool
	err        error
}

// Reader returns a Reader of all entries, or of those of the logs only.
func (s *Store) Reader(onlyLogged bool) *Reader { return &Reader{store: s, onlyLogged: onlyLogged} }

// Err returns the first error that does not mean damage. Entries may then have been missed that are intact.
func (r *Reader) Err() error { return r.err }

func (r *Reader) note(err error) error {
	if r.err == nil && !errors.Is(err, engine.ErrCorrupt) {
		r.err = err
	}
	return err
}

// Each implements engine.Reader.
func (r *Reader) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	if r.onlyLogged && space == 0 || r.store.eng.Len(slot, space) == 0 {
		return nil
	}
	scan := engine.Scan{Slot: slot, Space: space, Visit: metaVisitor(visit)}
	r.store.scan(&scan, true)
	return r.note(scan.Err)
}

// metaVisitor is an engine.Visitor of all keys with their metas.
type metaVisitor func(engine.Key, engine.Meta)

func (v metaVisitor) Visit(k engine.Key, e engine.Entry) bool {
	v(k, e.Meta)
	return true
}

// Get implements engine.Reader.
func (r *Reader) Get(k engine.Key) (e engine.Entry, _ error) {
	ended := make(chan struct{})
	t := &engine.Txn{Keys: []engine.Key{k}, Mode: Read, Step: &rawStep{
		decide: func(t *engine.Txn) {
			e = t.Old[0]
			e.Value = bytes.Clone(e.Value)
		},
		done: func(engine.Position, error) { close(ended) },
	}}
	if !r.store.eng.Try(t) {
		r.store.eng.Start(t)
		<-ended
	}
	return e, r.note(t.Err)
}
