package replica

import (
	"cmp"
	"maps"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// finishedReader shows a stopped store as it would be after the finishes of the groups whose commit entries it has. Other
// slots may have stored the changes of such a group, and its clients may have their replies.
type finishedReader struct {
	engine.Reader
	changed map[slotSpace]map[string]engine.Entry // by the names; an entry that is not Found is removed
}

type slotSpace struct {
	slot  uint16
	space uint8
}

// withFinishes returns the finishedReader of a store. An intent stays if it or its commit entry cannot be read.
func withFinishes(r engine.Reader) engine.Reader {
	f := &finishedReader{r, map[slotSpace]map[string]engine.Entry{}}
	for slot := range uint16(engine.Slots) {
		has := false
		err := r.Each(slot, IntentSpace, func(engine.Key, engine.Meta) { has = true })
		if err == nil && has {
			maps.Copy(f.changed, finishOf(r, slot))
		}
	}
	return f
}

// finishOf returns the entries that the finish of a slot's intent would change, or nil if that is unknown.
func finishOf(r engine.Reader, slot uint16) map[slotSpace]map[string]engine.Entry {
	intent, err := r.Get(intentKey(slot))
	in := slotlog.NewReader(intent.Value)
	g, changes := in.Group(), in.Rest()
	if err != nil || in.Err() != nil {
		return nil
	}
	commit, err := r.Get(commitKey(g))
	if err != nil || !commit.Found {
		return nil
	}
	changed, whole := map[slotSpace]map[string]engine.Entry{{slot, IntentSpace}: {string(intentName): {}}}, true
	err = eachChange(slot, changes, func(k engine.Key, c *slotlog.Change) {
		var old engine.Entry
		var readErr error
		if c.Edits() {
			old, readErr = r.Get(k)
		}
		value, _, ok := c.Value(old.Value, nil)
		whole = whole && ok && readErr == nil
		at := slotSpace{slot, k.Space}
		if changed[at] == nil {
			changed[at] = map[string]engine.Entry{}
		}
		changed[at][string(k.Name)] = engine.Entry{Found: !c.Removes, Meta: c.Meta, Value: value}
	})
	if err != nil || !whole {
		return nil
	}
	return changed
}

// Get implements engine.Reader.
func (f *finishedReader) Get(k engine.Key) (engine.Entry, error) {
	if e, has := f.changed[slotSpace{k.Slot, k.Space}][string(k.Name)]; has {
		e.Value = slices.Clone(e.Value)
		return e, nil
	}
	return f.Reader.Get(k)
}

// Each implements engine.Reader.
func (f *finishedReader) Each(slot uint16, space uint8, visit func(engine.Key, engine.Meta)) error {
	changed := f.changed[slotSpace{slot, space}]
	if changed == nil {
		return f.Reader.Each(slot, space, visit)
	}
	metas := map[string]engine.Meta{}
	err := f.Reader.Each(slot, space, func(k engine.Key, m engine.Meta) { metas[string(k.Name)] = m })
	for name, e := range changed {
		metas[name] = e.Meta
		if !e.Found {
			delete(metas, name)
		}
	}
	var keys []engine.Key
	for name := range metas {
		keys = append(keys, engine.Key{Slot: slot, Space: space, Hash: engine.Hash([]byte(name)), Name: []byte(name)})
	}
	slices.SortFunc(keys, func(a, b engine.Key) int { return cmp.Or(cmp.Compare(a.Hash, b.Hash), slices.Compare(a.Name, b.Name)) })
	for _, k := range keys {
		visit(k, metas[string(k.Name)])
	}
	return err
}
