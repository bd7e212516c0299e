package lsm

import (
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/rldb/rldb/engine"
)

// counts has the number of entries of each slot, the number of bytes of their names, metas and values,
// and the sums of both. The counts of a slot change under its lock, and are read without it.
type counts struct {
	slots  slotCounts                                    // of space 0
	others [engine.SpaceCount]atomic.Pointer[slotCounts] // of the other spaces, from their first use on
	all    count
}

type slotCounts [engine.Slots]count

type count struct{ keys, live atomic.Int64 }

// of returns the counts of a space, or nil if there are none.
func (c *counts) of(space uint8) *slotCounts {
	if space == 0 {
		return &c.slots
	}
	return c.others[space].Load()
}

// keys returns the number of entries of a slot in a space.
func (c *counts) keys(slot uint16, space uint8) int64 {
	if s := c.of(space); s != nil {
		return s[slot].keys.Load()
	}
	return 0
}

func (c *counts) add(slot uint16, space uint8, keys, live int64) {
	if c.of(space) == nil {
		c.others[space].CompareAndSwap(nil, new(slotCounts))
	}
	s := &c.of(space)[slot]
	if keys != 0 {
		s.keys.Add(keys)
		c.all.keys.Add(keys)
	}
	if live != 0 {
		s.live.Add(live)
		c.all.live.Add(live)
	}
}

// change counts a change of an entry.
func (c *counts) change(k *engine.Key, old *engine.Entry, ch *engine.Change) {
	var keys, live int64
	if old.Found {
		keys, live = -1, -liveBytes(len(k.Name), len(old.Value))
	}
	if ch.Action == engine.Put {
		keys++
		live += liveBytes(len(k.Name), len(ch.Head)+len(ch.Body))
	}
	c.add(k.Slot, k.Space, keys, live)
}

func (c *counts) clear(slot uint16, space uint8) {
	if s := c.of(space); s != nil {
		c.add(slot, space, -s[slot].keys.Load(), -s[slot].live.Load())
	}
}

func (c *counts) total() (keys, live int64) { return c.all.keys.Load(), c.all.live.Load() }

// liveBytes returns the number of bytes that an entry adds to Stats.LiveBytes.
func liveBytes(name, value int) int64 { return int64(name + valueHead + value) }

// encode returns the counts in the form that is stored by a clean stop: number, keys and bytes of every
// slot that is not empty. The slots of a space have the numbers from space * engine.Slots on.
func (c *counts) encode() (b []byte) {
	for space := range uint8(engine.SpaceCount) {
		s := c.of(space)
		for i := 0; s != nil && i < engine.Slots; i++ {
			if keys := s[i].keys.Load(); keys != 0 {
				b = binary.AppendUvarint(b, uint64(space)*engine.Slots+uint64(i))
				b = binary.AppendUvarint(b, uint64(keys))
				b = binary.AppendUvarint(b, uint64(s[i].live.Load()))
			}
		}
	}
	return b
}

// decode adds the counts that encode has returned. It returns false if b is invalid.
func (c *counts) decode(b []byte) bool {
	for len(b) > 0 {
		var v [3]uint64
		for i := range v {
			n := 0
			v[i], n = binary.Uvarint(b)
			if n <= 0 {
				return false
			}
			b = b[n:]
		}
		if v[0] >= engine.SpaceCount*engine.Slots {
			return false
		}
		c.add(uint16(v[0]%engine.Slots), uint8(v[0]/engine.Slots), int64(v[1]), int64(v[2]))
	}
	return true
}

// save stores the counts and a note of the engine's caller for the next start. If there are counts, the
// stop was clean.
func (c *counts) save(db *pebble.DB, note []byte) error {
	b := db.NewBatch()
	err := b.Set([]byte(countsKey), c.encode(), nil)
	if note != nil {
		err = errors.Join(err, b.Set([]byte(noteKey), note, nil))
	}
	if err == nil {
		err = b.Commit(pebble.Sync)
	}
	return errors.Join(err, b.Close())
}

// load reads the counts and the note of a clean stop, and removes them, so that the next stop leaves
// none if it is not clean. It returns false if there are no valid counts.
func (c *counts) load(db *pebble.DB) (note []byte, ok bool, err error) {
	b, err := getCopy(db, countsKey)
	if b == nil || err != nil {
		return nil, false, err
	}
	ok = c.decode(b)
	if ok {
		note, err = getCopy(db, noteKey)
		if err != nil {
			return nil, false, err
		}
	}
	return note, ok, errors.Join(db.Delete([]byte(noteKey), pebble.NoSync), db.Delete([]byte(countsKey), pebble.Sync))
}

// getCopy returns the value of one of the engine's own keys, or nil.
func getCopy(db *pebble.DB, key string) ([]byte, error) {
	b, closer, err := db.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return append([]byte{}, b...), closer.Close()
}

// rebuild counts all entries.
func (c *counts) rebuild(db *pebble.DB) error {
	for space := range uint8(engine.SpaceCount) {
		for slot := range uint16(engine.Slots) {
			c.clear(slot, space)
		}
	}
	it, err := db.NewIter(&pebble.IterOptions{UpperBound: entriesEnd()})
	if err != nil {
		return err
	}
	for ok := it.First(); ok; ok = it.Next() {
		k, valid := parseKey(it.Key())
		lazy := it.LazyValue()
		if valid { // also if the value is damaged: a slot without entries is never read
			c.add(k.Slot, k.Space, 1, liveBytes(len(k.Name), max(lazy.Len()-valueHead, 0)))
		}
	}
	return errors.Join(it.Error(), it.Close())
}
