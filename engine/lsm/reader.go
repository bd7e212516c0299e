package lsm

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
)

// Read calls f with the entries of a stopped engine. Like Verify, it changes nothing.
func Read(dir string, f func(engine.Reader) error) error { return read(vfs.Default, dir, false, f) }

// read calls f. If salvage is set, it does so even if a table is damaged.
func read(disk vfs.FS, dir string, salvage bool, f func(engine.Reader) error) error {
	lock, err := lockDir(disk, dir)
	if err != nil {
		return err
	}
	v := verifier{fs: disk, dir: dir}
	db, err := pebble.Open(dir, v.options(lock))
	if err != nil {
		return errors.Join(fmt.Errorf("lsm: %w", err), lock.Close())
	}
	e := &Engine{db: db, health: &health{}}
	e.health.Log = slog.New(slog.DiscardHandler)
	used, err := places(db)
	if err != nil && salvage { // Each reports it for the slots that it concerns, and the others can be read
		used, err = nil, nil
	}
	if err == nil {
		err = f(&stopped{fetcher{engine: e}, used})
	}
	return errors.Join(err, db.Close(), lock.Close())
}

// stopped implements engine.Reader.
type stopped struct {
	fetcher
	used map[string]bool // what the keys of entries begin with: see appendPlace. nil: unknown
}

// places returns what the keys of entries begin with. Most slots of most spaces are empty, and an iterator for each
// would take seconds.
func places(db *pebble.DB) (map[string]bool, error) {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: slotStart(0), UpperBound: entriesEnd()})
	if err != nil {
		return nil, err
	}
	used := map[string]bool{}
	for ok := it.First(); ok; {
		k, valid := parseKey(it.Key())
		if !valid { // Each reports it
			used[string(it.Key()[:min(2, len(it.Key()))])], used[string(it.Key()[:min(3, len(it.Key()))])] = true, true
			ok = it.Next()
			continue
		}
		used[string(appendPlace(nil, k.Slot, k.Space))] = true
		ok = it.SeekGE(placeEnd(k.Slot, k.Space))
	}
	return used, errors.Join(it.Error(), it.Close())
}

// Each implements engine.Reader.
func (s *stopped) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	if s.used != nil && !s.used[string(appendPlace(nil, slot, space))] {
		return nil
	}
	it, err := s.engine.db.NewIter(&pebble.IterOptions{
		LowerBound: appendPlace(nil, slot, space), UpperBound: placeEnd(slot, space),
	})
	if err != nil {
		return err
	}
	var damage error
	for ok := it.First(); ok; ok = it.Next() {
		b, err := it.ValueAndErr()
		if err != nil {
			break // it.Error returns it, too
		}
		k, keyOK := parseKey(it.Key())
		e, valueOK := parseValue(b)
		if !keyOK || !valueOK { // the later entries can still be read
			damage = errShort
			continue
		}
		visit(k, e.Meta)
	}
	return errors.Join(damage, it.Error(), it.Close())
}

// Get implements engine.Reader.
func (s *stopped) Get(k engine.Key) (engine.Entry, error) {
	value, closer, err := s.load(&k)
	if closer == nil {
		return engine.Entry{}, err
	}
	e, _ := parseValue(bytes.Clone(value))
	return e, closer.Close()
}
