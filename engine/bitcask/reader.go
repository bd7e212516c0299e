package bitcask

import (
	"bytes"
	"errors"
	"fmt"
	"io"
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
	format, err := engine.CheckDir(o.FS, dir, Name, false)
	if err != nil {
		return err
	}
	lock, err := o.FS.Lock(filepath.Join(dir, engine.LockFile))
	if err != nil {
		return err
	}
	e := newReadOnly(o, format, lock)
	defer func() { err = errors.Join(err, e.release()) }()
	if err := e.loadReadOnly(); err != nil {
		return err
	}
	return f(reader{e})
}

// newReadOnly returns an engine that has no log and no goroutines.
func newReadOnly(o Options, format *engine.Format, lock io.Closer) *Engine {
	e := &Engine{opts: o, fs: o.FS, log: o.Log, lock: lock, format: format, index: memory.NewIndex(), readOnly: true}
	e.problems.known = map[Problem]bool{}
	e.hot.init(e.index, o)
	return e
}

// loadReadOnly builds the index as a start does, but changes no file.
func (e *Engine) loadReadOnly() error {
	c, err := inspect(e.fs, e.opts.Dir, false, e.report)
	if err != nil {
		return err
	}
	e.clean = c.clean
	e.listed, _ = readList(e.fs, e.opts.Dir, true) // Verify reports a damaged one
	err = c.findSynced()
	if err == nil {
		err = e.cutGaps(c)
	}
	if err != nil {
		c.close()
		return err
	}
	for _, s := range c.obsolete {
		s.release()
	}
	return e.loadSegments(c.segments)
}

// findSynced finds out how much of each segment was durable.
func (c *contents) findSynced() (err error) {
	for _, s := range c.segments {
		if s.mayBeTorn(c.clean) && err == nil {
			s.synced, err = s.syncedTo()
		}
	}
	return err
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
	if g.resident.is() {
		g.entry.Value = g.resident.value()
		return g.entry, g.resident.err(&k)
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
	entry    engine.Entry
	at       location
	resident resident // a copy
}

// Decide implements engine.Step.
func (g *getter) Decide(t *engine.Txn) {
	if old := &t.Old[0]; old.Found {
		g.entry = engine.Entry{Found: true, Meta: old.Meta}
		g.at, g.resident = splitLocation(bytes.Clone(old.Value))
	}
}
