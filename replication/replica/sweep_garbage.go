package replica

import (
	"encoding/binary"
	"time"

	"github.com/rldb/rldb/engine"
)

const (
	// garbagePages is the number of pages that the sweep frees at a time.
	garbagePages = 64
	// garbageNumbers bounds the pages that it looks for at a time. Most pages of a sparse string do not exist.
	garbageNumbers = 1024
)

// A note is an entry whose meta has the name of a value's pages, and a number above all of
// theirs. There is one in noteSpace for each value with pages, under the key of its record, so that
// the record can be removed without reading it. Then the transaction adds one in garbageSpace, whose key
// is that name. The sweep frees garbagePages of its pages at a time, the highest numbers
// first.

// noteOf returns the change that stores a note.
func noteOf(name, next uint64) (c engine.Change) {
	c.Action = engine.Put
	binary.LittleEndian.PutUint64(c.Meta[:], name)
	binary.LittleEndian.PutUint64(c.Meta[8:], next)
	return c
}

func parseNote(m engine.Meta) (name, next uint64) {
	return binary.LittleEndian.Uint64(m[:]), binary.LittleEndian.Uint64(m[8:])
}

// noteKey returns the key of the note of record i. Keys of the same name in other databases have notes in other
// slots. But a log has all its entries in one slot, so there the name begins with the space.
func (t *transaction) noteKey(i int) engine.Key {
	note := t.eng.Keys[i]
	switch {
	case t.store.ordered() == inLog:
		note.Name = append([]byte{note.Space}, note.Name...)
		note.Hash = engine.Hash(note.Name)
	case note.Space != 0:
		note.Slot = (KeyOf(note.Name).Slot + uint16(note.Space)) % engine.Slots
	}
	note.Space = noteSpace
	return note
}

// readNote reads a note. ok is false if Decide must be called again.
func readNote(e *engine.Txn, k engine.Key) (name, next uint64, ok bool) {
	old, ok := e.Peek(k)
	name, next = parseNote(old.Meta)
	return name, next, ok
}

// writeNote changes the note of a key whose record changes. name is 0 if the new record has no pages. ok
// is false if Decide must be called again.
func writeNote(e *engine.Txn, k engine.Key, name, next uint64) (ok bool) {
	if name == 0 {
		return also(e, k, engine.Change{Action: engine.Delete})
	}
	return also(e, k, noteOf(name, next))
}

func garbageKey(name uint64) engine.Key {
	b := binary.BigEndian.AppendUint64(nil, name)
	return engine.Key{Slot: uint16(name & slotMask), Space: garbageSpace, Hash: engine.Hash(b), Name: b}
}

// Freeing reports whether pages of removed collections may still take memory.
func (s *Store) Freeing() bool {
	if s.Logged() != nil {
		return s.Logged().garbage.Load() > 0
	}
	return !s.replicated && (s.garbage.Load() || s.freeing.Load() > 0)
}

// FreePages frees pages of removed collections for a moment, as the sweep does. It may wait for a disk. It returns
// false if that has failed.
func (s *Store) FreePages() bool {
	s.garbage.Store(true)
	until := time.Now().Add(sweepWork)
	return s.collectGarbage(func() bool { return time.Now().After(until) })
}

// collectGarbage frees the pages of removed collections until late returns true. In a cluster the
// leaders of the slots do that. It returns false after an error.
func (s *Store) collectGarbage(late func() bool) bool {
	if s.replicated || !s.garbage.Load() {
		return true
	}
	s.freeing.Add(1)
	defer s.freeing.Add(-1)
	s.garbage.Store(false)
	for slot := range uint16(engine.Slots) {
		for s.eng.Len(slot, garbageSpace) > 0 {
			var g garbage
			scan := engine.Scan{Slot: slot, Space: garbageSpace, Visit: &g}
			s.scan(&scan, true)
			if scan.Err != nil || g.name == 0 {
				break
			}
			err := g.free(s)
			if err != nil {
				s.log.Error("cannot free the pages of a removed collection", "slot", slot, "err", err)
			}
			if err != nil || late() {
				s.garbage.Store(true)
				return err == nil
			}
		}
	}
	return true
}

// garbage is a removed collection. It is the visitor that finds it, and the step that frees some of its
// pages.
type garbage struct {
	name  uint64
	ended chan struct{}
}

// Visit implements engine.Visitor.
func (g *garbage) Visit(k engine.Key, _ engine.Entry) bool {
	g.name = binary.BigEndian.Uint64(k.Name)
	return false
}

func (g *garbage) free(s *Store) error {
	t := engine.Txn{Keys: []engine.Key{garbageKey(g.name)}, Mode: engine.MetaOnly, Step: g}
	if !s.eng.Try(&t) {
		g.ended = make(chan struct{})
		s.eng.Start(&t)
		<-g.ended
	}
	return t.Err
}

// Decide implements engine.Step.
func (g *garbage) Decide(t *engine.Txn) { freePages(t, 0) }

// freePages frees the last pages of the removed collection whose note is key i. It returns false if Decide must be
// called again.
func freePages(t *engine.Txn, i int) bool {
	name, next := parseNote(t.Old[i].Meta)
	for found, tried := 0, 0; next > 1 && found < garbagePages && tried < garbageNumbers; tried++ {
		next--
		k, _ := pageID{name, next}.key(nil)
		n, ok := t.More(k)
		if !ok {
			return false
		}
		if t.Old[n].Found {
			t.New[n].Action = engine.Delete
			found++
		}
	}
	t.New[i].Action = engine.Delete
	if next > 1 {
		t.New[i] = noteOf(name, next)
	}
	return true
}

// Done implements engine.Step.
func (g *garbage) Done(*engine.Txn) { close(g.ended) }
