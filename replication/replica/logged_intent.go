package replica

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// A group of commands on several slots leaves two kinds of entries in the logs. The meta of each has the time of its
// writing, in Unix ms.
//
// An intent has the changes of one slot until the group's fate is known. A slot has one at most. Its value is the group,
// followed by the changes.
//
// A commit entry in slotlog.SequencerSlot says that a group has taken effect. Its name is the group, and its value is a
// slotlog.Commit with the slots.

// groupLife is the time after which the sweep takes care of an intent or a commit entry, in ms.
const groupLife = 1000

var (
	intentName = []byte("i")
	intentHash = engine.Hash(intentName)

	errIntent = fmt.Errorf("%w: the intent of a slot cannot be read", engine.ErrCorrupt)
)

func intentKey(slot uint16) engine.Key {
	return engine.Key{Slot: slot, Space: IntentSpace, Hash: intentHash, Name: intentName}
}

func commitKey(g slotlog.Group) engine.Key {
	name := g.Append(nil)
	return engine.Key{Slot: slotlog.SequencerSlot, Space: CommitSpace, Hash: engine.Hash(name), Name: name}
}

// groupDue returns when the sweep must take care of an intent or a commit entry.
func groupDue(m engine.Meta) int64 { return int64(binary.LittleEndian.Uint64(m[:])) + groupLife }

// eachChange calls f with the key of each change of a slot.
func eachChange(slot uint16, changes []byte, f func(engine.Key, *slotlog.Change)) error {
	var c slotlog.Change
	r := slotlog.NewReader(changes)
	for r.More() {
		r.Change(&c)
		if r.Err() != nil || !inLogOf(slot, c.Space) {
			return slotlog.ErrFormat
		}
		f(engine.Key{Slot: slot, Space: c.Space, Hash: engine.Hash(c.Name), Name: c.Name}, &c)
	}
	return nil
}

// ChangedKeys returns the keys that some changes of a slot concern, as clients know them. Their names are parts of changes.
func ChangedKeys(slot uint16, changes []byte) (keys []engine.Key) {
	_ = eachChange(slot, changes, func(k engine.Key, _ *slotlog.Change) {
		if isKeys(k.Space) {
			keys = append(keys, inLog.shown(k))
		}
	})
	return keys
}

// Prepare runs the write that stores the changes of a group as the intent of a slot. It adds the changes of the keys'
// claims, which only the leader can know.
func (l *Logged) Prepare(slot uint16, g slotlog.Group, changes []byte, j *Journal, done func(engine.Position, error)) {
	keys, actions := []engine.Key{intentKey(slot)}, []engine.Action{engine.Keep}
	err := eachChange(slot, changes, func(k engine.Key, c *slotlog.Change) {
		action := engine.Put
		if c.Removes {
			action = engine.Delete
		}
		if k.Space == loggedSpace {
			keys, actions = append(keys, k), append(actions, action)
		}
	})
	if err != nil {
		done(0, err)
		return
	}
	l.write(Write, keys, j, func(e *engine.Txn) bool {
		now := l.store.clock.Milli()
		for i, action := range actions {
			e.New[i].Action = action
			if i > 0 && !j.claim(e, i, now) {
				return false
			}
		}
		intent := append(g.Append(make([]byte, 0, len(changes)+64*len(keys))), changes...)
		for i := len(actions); i < len(e.Keys); i++ {
			intent = appendChanged(intent, e, i)
		}
		j.rests = nil // the plain values go when the claims are stored
		clear(e.New)
		e.New[0] = pair(uint64(now), 0)
		e.New[0].Body = intent
		return true
	}, done)
}

// appendChanged appends the change of entry i, if the transaction has one.
func appendChanged(b []byte, e *engine.Txn, i int) []byte {
	if !changes(e, i) {
		return b
	}
	c := &e.New[i]
	return appendEntry(b, &e.Keys[i], &engine.Entry{Found: c.Action == engine.Put, Meta: c.Meta, Value: c.Body})
}

// Intent returns the group whose intent a slot has, or the zero Group.
func (l *Logged) Intent(slot uint16, done func(slotlog.Group, error)) {
	l.readIntent(slot, func(g slotlog.Group, _ []byte, err error) { done(g, err) })
}

// readIntent returns the group and a copy of the changes of a slot's intent.
func (l *Logged) readIntent(slot uint16, done func(slotlog.Group, []byte, error)) {
	if l.store.eng.Len(slot, IntentSpace) == 0 {
		done(slotlog.Group{}, nil, nil)
		return
	}
	var value []byte
	var found bool // a later leader may remove the intent while this waits for the disk
	l.run(Read, []engine.Key{intentKey(slot)}, func(e *engine.Txn) {
		value, found = bytes.Clone(e.Old[0].Value), e.Old[0].Found
	}, func(_ engine.Position, err error) {
		r := slotlog.NewReader(value)
		g, changes := r.Group(), r.Rest()
		if err == nil && found && r.Err() != nil {
			err = errIntent
		}
		done(g, changes, err)
	})
}

// Finish runs the write that removes the intent of a slot. If committed is set, it also stores the intent's changes.
func (l *Logged) Finish(slot uint16, committed bool, j *Journal, done func(engine.Position, error)) {
	store := func(_ slotlog.Group, changes []byte, err error) {
		if err != nil {
			done(0, err)
			return
		}
		j.Changes = slotlog.AppendRemoval(append(j.Changes[:0], changes...), IntentSpace, intentName)
		to := slotlog.State{Version: j.Version, Promised: j.Version.Term}
		l.Apply(&Sent{Slot: slot, Changes: j.Changes, From: to, To: to, Done: finishing{j, done}})
	}
	if committed {
		l.readIntent(slot, store)
	} else {
		store(slotlog.Group{}, nil, nil)
	}
}

// finishing takes the result of the write of Finish.
type finishing struct {
	journal *Journal
	done    func(engine.Position, error)
}

// Applied implements Applier.
func (f finishing) Applied(a Applied) {
	if a.Err == ErrDiffers || a.Err == slotlog.ErrFormat {
		a.Err = errIntent
	}
	f.journal.Wrote = a.Err == nil
	f.done(a.Pos, a.Err)
}

// Commit runs the write that stores the commit entry of a group, unless that has no slots, and removes the entries of
// finished groups.
func (l *Logged) Commit(g slotlog.Group, c slotlog.Commit, j *Journal, done func(engine.Position, error)) {
	keys := []engine.Key{commitKey(g)}
	for _, earlier := range slices.Compact(slices.SortedFunc(slices.Values(c.Finished), slotlog.Group.Compare)) {
		if earlier != g {
			keys = append(keys, commitKey(earlier))
		}
	}
	l.write(MetaOnly, keys, j, func(e *engine.Txn) bool {
		for i := 1; i < len(keys); i++ {
			e.New[i].Action = engine.Delete
		}
		if len(c.Slots) > 0 {
			e.New[0] = pair(uint64(l.store.clock.Milli()), 0)
			e.New[0].Body = (&slotlog.Commit{Slots: c.Slots}).Append(nil)
		}
		return true
	}, done)
}

// Committed returns the slots in this node's commit entry of a group, or none if there is no such entry.
func (l *Logged) Committed(g slotlog.Group, done func([]uint16, error)) {
	var c slotlog.Commit
	var damage error
	l.run(Read, []engine.Key{commitKey(g)}, func(e *engine.Txn) {
		if e.Old[0].Found {
			c, damage = slotlog.DecodeCommit(e.Old[0].Value)
		}
	}, func(_ engine.Position, err error) {
		if damage != nil {
			damage = fmt.Errorf("%w: a commit entry cannot be read", engine.ErrCorrupt)
		}
		done(c.Slots, cmp.Or(err, damage))
	})
}

// Commit returns the group if the item is its commit entry.
func (x *Item) Commit() (_ slotlog.Group, ok bool) {
	r := slotlog.NewReader(x.Key.Name)
	return r.Group(), x.Key.Space == CommitSpace && r.End() == nil
}
