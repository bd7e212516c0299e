package replica

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
)

// This file reads strings in pages while no transaction runs, and moves them back into their records.

// storedString is the record of a string in pages.
type storedString struct {
	record record.Record
	paging record.Paging
}

func decodeStored(e *engine.Entry) (s storedString, err error) {
	s.record, err = record.Decode(e.Value)
	if err == nil {
		err = s.paging.Decode(&s.record)
	}
	return s, err
}

// entryGetter is the part of an engine.Reader that reads pages.
type entryGetter interface {
	Get(engine.Key) (engine.Entry, error)
}

// read passes the bytes of the string to visit, in order. They are wrong if it returns an error.
func (s *storedString) read(r entryGetter, visit func([]byte)) (err error) {
	read := func(page uint64) ([]byte, bool) {
		var e engine.Entry
		k, _ := pageID{s.paging.Name, page}.key(nil)
		e, err = r.Get(k)
		return e.Value, err == nil
	}
	yield := func(piece []byte) bool {
		visit(piece)
		return true
	}
	if !eachPiece(&s.paging, s.record.CRC, 0, s.paging.Size, read, yield) {
		return errStringPages
	}
	return err
}

// unpaged returns the record that a string in pages would have without them.
func unpaged(r entryGetter, e *engine.Entry) (record.Record, error) {
	s, err := decodeStored(e)
	if err != nil {
		return record.Record{}, err
	}
	value := make([]byte, 0, s.paging.Size)
	err = s.read(r, func(piece []byte) { value = append(value, piece...) })
	s.record.Type, s.record.Value = record.String, value
	return s.record, err
}

// ErrNotPlain means that an engine has more than strings of database 0.
var ErrNotPlain = errors.New("replica: there is more than strings of database 0")

// MakePlain turns the entries of a standalone node into the plain records of a member of a cluster: it moves the strings
// in pages into their records, and frees all pages. If there are other values, it changes nothing and returns ErrNotPlain.
// Nobody else may use the engine meanwhile. After an interruption the entries are still valid for a standalone node.
func MakePlain(e engine.Engine, log *slog.Logger) error {
	s := &Store{eng: e, log: log}
	keys, err := s.pagedStrings()
	if err != nil {
		return err
	}
	for _, k := range keys {
		if err := s.unpage(k); err != nil {
			return fmt.Errorf("key %.80q: %w", k.Name, err)
		}
	}
	s.garbage.Store(true)
	if !s.collectGarbage(func() bool { return false }) {
		return errors.New("the pages of strings cannot be freed")
	}
	return e.Sync()
}

// pagedStrings returns the keys of all strings in pages, or ErrNotPlain.
func (s *Store) pagedStrings() (keys []engine.Key, _ error) {
	for slot := range uint16(engine.Slots) {
		for space := uint8(1); space < engine.SpaceCount; space++ {
			if space != pageSpace && space != noteSpace && space != garbageSpace && s.eng.Len(slot, space) > 0 {
				return nil, ErrNotPlain
			}
		}
		plain := true
		err := s.Reader(false).Each(slot, 0, func(k engine.Key, m engine.Meta) {
			plain = plain && typeOf(&m) == record.String
			if hasPages(&m) {
				k.Name = bytes.Clone(k.Name)
				keys = append(keys, k)
			}
		})
		if !plain {
			return nil, ErrNotPlain
		}
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// unpage moves a string into its record, and leaves its pages to the sweep.
func (s *Store) unpage(k engine.Key) error {
	reader := s.Reader(false)
	old, err := reader.Get(k)
	if err != nil {
		return err
	}
	r, err := unpaged(reader, &old)
	if err != nil {
		return err
	}
	stored, _ := decodeStored(&old) // unpaged has decoded it
	name, done := stored.paging.Name, make(chan struct{})
	t := engine.Txn{Keys: []engine.Key{k, besideKey(&k, noteSpace), garbageKey(name)}, Mode: MetaOnly, Step: &rawStep{
		decide: func(t *engine.Txn) {
			t.New[0] = engine.Change{Action: engine.Put, Meta: metaOf(r.ExpireAt, 0), Head: record.AppendHead(nil, &r), Body: r.Value}
			t.New[1].Action = engine.Delete
			t.New[2] = noteOf(name, stored.paging.Next())
		},
		done: func(engine.Position, error) { close(done) },
	}}
	s.eng.Start(&t)
	<-done
	return t.Err
}
