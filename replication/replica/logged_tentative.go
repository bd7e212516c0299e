package replica

import (
	"bytes"
	"encoding/binary"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// A tentative write creates keys without claims. It counts only if a quorum has no plain records of them. Until the
// leader knows that, the log has a notice with their names. A notice is an entry of HistorySpace, and is named after the
// number of its write.

const (
	noticeName = 8 // bytes
	// maxUndo bounds what it takes to undo a write, in bytes. A larger write is not tentative, and waits for those that are.
	maxUndo = 256 << 10
)

func noticeKey(slot uint16, write uint64) engine.Key {
	name := binary.BigEndian.AppendUint64(nil, write)
	return engine.Key{Slot: slot, Space: HistorySpace, Hash: engine.Hash(name), Name: name}
}

func isNotice(space uint8, name []byte) bool { return space == HistorySpace && len(name) == noticeName }

// Noticed returns the plain keys that a notice names. Their names are parts of it.
func Noticed(slot uint16, notice []byte) (keys []engine.Key, _ error) {
	r := slotlog.NewReader(notice)
	for r.More() {
		name := r.Bytes()
		keys = append(keys, engine.Key{Slot: slot, Hash: engine.Hash(name), Name: name})
	}
	return keys, r.End()
}

// lacksAll reports whether none of the keys in a notice has a plain record.
func lacksAll(e *engine.Txn, slot uint16, notice []byte) (yes, ok bool) {
	r := slotlog.NewReader(notice)
	for r.More() {
		name := r.Bytes()
		if plain, ok := e.PeekMeta(engine.Key{Slot: slot, Hash: engine.Hash(name), Name: name}); !ok || plain.Found {
			return false, ok
		}
	}
	return r.End() == nil, true
}

// isNew reports whether a tentative write may create key i, whose entry in claimSpace is claim.
func (j *Journal) isNew(t *Txn, i int, claim *engine.Entry) (yes, ok bool) {
	if !j.Tentative || t.deciding || t.unlocked || t.eng.Mode == Read || t.eng.Old[i].Found || claim.Found {
		return false, true
	}
	plain, ok := t.eng.PeekMeta(besideKey(&t.eng.Keys[i], 0))
	return ok && !plain.Found, ok
}

// provide adds the notice of a tentative write, and sets Undo if the write needs it. It returns false if the changes do
// not count.
func (j *Journal) provide(t *Txn) bool {
	e := &t.eng
	if len(j.fresh) == 0 && !j.Undoable {
		return true
	}
	size := 0
	for i := range e.New {
		if changes(e, i) {
			size += len(e.Keys[i].Name) + len(e.Old[i].Value) + 24
		}
	}
	// Plain values that Tidy has removed could not be brought back.
	possible := size <= maxUndo && len(j.rests) == 0 && len(t.vals) == j.keys
	for _, i := range j.fresh {
		possible = possible && e.New[i].Action == engine.Put // otherwise owners would not say that it is logged
	}
	if !possible {
		j.Waits = true
		j.giveUp(t)
		clear(e.New)
		return false
	}
	if len(j.fresh) > 0 {
		j.Notice = make([]byte, 0, len(j.fresh)*(len(e.Keys[j.fresh[0]].Name)+1))
		for _, i := range j.fresh {
			j.Notice = slotlog.AppendBytes(j.Notice, e.Keys[i].Name)
		}
		if !also(e, noticeKey(e.Keys[0].Slot, j.Version.N), engine.Change{Action: engine.Put, Body: j.Notice}) {
			return false
		}
	}
	j.Undo = make([]byte, 0, size+16)
	for i := range e.New {
		if changes(e, i) {
			j.Undo = appendEntry(j.Undo, &e.Keys[i], &e.Old[i])
		}
	}
	return true
}

// giveUp notes that the new keys must be moved to the log after all.
func (j *Journal) giveUp(t *Txn) {
	for _, i := range j.fresh {
		j.unlogged(t.eng.Keys[i])
	}
}

// Created returns the number of keys that a tentative write has created.
func (j *Journal) Created() int { return len(j.fresh) }

// Undo returns the changes that undo some writes, for Apply. undos are their Journal.Undo, from the first write on.
func Undo(undos [][]byte) (b []byte) {
	type entry struct {
		space uint8
		name  string
	}
	done := map[entry]bool{}
	for _, undo := range undos {
		var c slotlog.Change
		for r := slotlog.NewReader(undo); r.More(); {
			r.Change(&c)
			if id := (entry{c.Space, string(c.Name)}); !done[id] {
				value, _, _ := c.Value(nil, nil)
				done[id] = true
				b = appendEntry(b, &engine.Key{Space: c.Space, Name: c.Name}, &engine.Entry{Found: !c.Removes, Meta: c.Meta, Value: value})
			}
		}
	}
	return b
}

// Notice returns the number of a write if the item is its notice.
func (x *Item) Notice() (write uint64, ok bool) {
	if !isNotice(x.Key.Space, x.Key.Name) {
		return 0, false
	}
	return binary.BigEndian.Uint64(x.Key.Name), true
}

// HasNotices reports whether the log of a slot that has had a leader has notices.
func (l *Logged) HasNotices(slot uint16) bool { return l.store.eng.Len(slot, HistorySpace) > 1 }

// Confirm runs the write that removes the notices of some writes, which have turned out to count.
func (l *Logged) Confirm(slot uint16, writes []uint64, j *Journal, done func(engine.Position, error)) {
	keys := make([]engine.Key, len(writes))
	for i, n := range writes {
		keys[i] = noticeKey(slot, n)
	}
	l.write(MetaOnly, keys, j, func(e *engine.Txn) bool {
		for i := range writes {
			e.New[i].Action = engine.Delete
		}
		return true
	}, done)
}

// Touch runs a write that changes only the version of a slot.
func (l *Logged) Touch(slot uint16, j *Journal, done func(engine.Position, error)) {
	j.touches = true
	l.Confirm(slot, []uint64{j.Version.N}, j, done) // this write has no notice
}

// Reclaim runs the write that replaces the notice of an earlier leader's write by moving claims. So its keys are moved to
// the log before their next use, and a plain value takes the place of a tentative one.
func (l *Logged) Reclaim(slot uint16, write uint64, j *Journal, done func(engine.Position, error)) {
	l.write(Write, []engine.Key{noticeKey(slot, write)}, j, func(e *engine.Txn) bool {
		keys, _ := Noticed(slot, bytes.Clone(e.Old[0].Value)) // the followers have checked it
		e.New[0].Action = engine.Delete
		now := l.store.clock.Milli()
		for n := range keys {
			i, ok := e.More(besideKey(&keys[n], claimSpace))
			if !ok {
				return false
			}
			c := claimOf(&e.Old[i])
			c.Moving = true
			e.New[i] = claimChange(&c, now, 0)
		}
		return true
	}, done)
}
