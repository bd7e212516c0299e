package bitcask

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// Read calls f with the entries of a stopped engine. Like Verify, it changes nothing.
func Read(dir string, disk FS, f func(engine.Reader) error) (err error) {
	o, err := Options{Dir: dir, FS: disk}.withDefaults()
	if err != nil {
		return err
	}
	if _, err := engine.CheckDir(o.FS, dir, Name, false); err != nil {
		return err
	}
	lock, err := o.FS.Lock(filepath.Join(dir, engine.LockFile))
	if err != nil {
		return err
	}
	e := &Engine{opts: o, fs: o.FS, log: o.Log, lock: lock, index: memory.NewIndex(), readOnly: true}
	e.problems.known = map[Problem]bool{}
	defer func() { err = errors.Join(err, e.release()) }()
	c, err := inspect(o.FS, dir, false, e.report)
	if err != nil {
		return err
	}
	e.clean = c.clean
	for _, s := range c.obsolete {
		s.release()
	}
	for _, s := range c.segments {
		if s.mayBeTorn(c.clean) {
			s.synced, err = s.syncedTo()
			if err != nil {
				for _, s := range c.segments {
					s.release()
				}
				return err
			}
		}
	}
	if err := e.loadSegments(c.segments); err != nil {
		return err
	}
	return f(reader{e})
}

// reader implements engine.Reader.
type reader struct{ e *Engine }

// Each implements engine.Reader.
func (r reader) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	s := engine.Scan{Slot: slot, Space: space, Visit: eachFunc(visit)}
	r.e.index.TryScan(&s)
	return s.Err
}

type eachFunc func(engine.Key, engine.Meta)

// Visit implements engine.Visitor.
func (f eachFunc) Visit(k engine.Key, e engine.Entry) bool {
	f(k, e.Meta)
	return true
}

// Get implements engine.Reader.
func (r reader) Get(k engine.Key) (engine.Entry, error) {
	var g getter
	g.init(r.e, &g)
	if err := g.try(engine.Read, k); err != nil || !g.entry.Found {
		return engine.Entry{}, err
	}
	s := r.e.segments.get(g.at.segment)
	if s == nil {
		return engine.Entry{}, fmt.Errorf("%w: segment %d is missing", engine.ErrCorrupt, g.at.segment)
	}
	value, _, err := s.read(g.at, &k, nil, false)
	g.entry.Value = value
	return g.entry, err
}

// getter finds the location of a key.
type getter struct {
	keyTxn
	entry engine.Entry
	at    location
}

// Decide implements engine.Step.
func (g *getter) Decide(t *engine.Txn) {
	if old := &t.Old[0]; old.Found {
		g.entry, g.at = engine.Entry{Found: true, Meta: old.Meta}, parseLocation(old.Value)
	}
}
