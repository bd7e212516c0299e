package bitcask

import (
	"bytes"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/delta"
)

// update is the change of one key of a transaction.
type update struct {
	key   int // index in the transaction
	entry int // index in the op's entries; -1 if the change is an edit
	keep  bool
	check delta.Check // of the edit
}

const (
	// leastEdited is the size from which a value that is changed stays in memory for its next change.
	leastEdited = 256
	// An edit may take half the size of its value, or shortEdit, which is less than the key and hint of a whole value.
	shortEdit = 32
	// maxEdit bounds the edit of a value that does not vary, and so the time that is spent on finding it.
	maxEdit = 4 << 10
	// maxEdits is the size of a transaction's edits from which its other changes write whole values.
	maxEdits = 1 << 20
)

// commit appends the changes to the log, and makes the index refer to them.
func (o *op) commit(x *engine.Txn) {
	total := o.collect(x)
	if total > maxBatch {
		o.entries = o.entries[:0]
		o.t.Err = engine.ErrTooLarge
		return
	}
	if len(o.entries) == 0 {
		return
	}
	o.borrowed = o.mayWait && total >= o.e.opts.large
	for _, u := range o.updates {
		old := &x.Old[u.key]
		if u.entry < 0 || !old.Found {
			continue
		}
		o.e.removeLive(&o.t.Keys[u.key], old.Value)
		if _, r := splitLocation(old.Value); o.borrowed && r.is() { // the body may be the index's memory
			o.entries[u.entry].body = bytes.Clone(o.entries[u.entry].body)
		}
	}
	s, pos := o.e.wal.append(o.entries, o.borrowed)
	o.t.Pos = pos
	for i := range o.updates {
		u := &o.updates[i]
		o.index(u, s, &x.Old[u.key], &x.New[u.key])
	}
}

// index sets the change of the index for an update that was appended to a segment.
func (o *op) index(u *update, s *segment, old *engine.Entry, to *engine.Change) {
	e, k, ch := o.e, &o.t.Keys[u.key], &o.t.New[u.key]
	loc, r := splitLocation(old.Value)
	size := len(ch.Head) + len(ch.Body)
	if u.entry < 0 {
		state := residence{flags: used | dirty, ticket: e.hot.enter(k, r), check: u.check + 1, pos: o.t.Pos}
		e.edited(s, k, loc, r, size)
		o.heads = state.change(to, o.heads, loc, ch)
		return
	}
	if old.Found {
		e.mark(loc)
	}
	if !u.keep {
		e.hot.leave(k, r)
	}
	if ch.Action == engine.Delete {
		to.Action = engine.Delete
		return
	}
	loc = location{off: o.entries[u.entry].off, segment: s.Number, value: uint32(size)}
	e.addLive(s, k, loc.value)
	if !u.keep {
		*to = engine.Change{Action: engine.Put, Meta: ch.Meta, Use: ch.Use, Head: appendLocation(o.values[u.key].encoded[:0], loc)}
		return
	}
	state := residence{ticket: e.hot.enter(k, r)}
	if r.is() {
		state.flags = used
	}
	o.heads = state.change(to, o.heads, loc, ch)
}

// collect converts the changes to entries, and returns their size. If one is too large, it returns
// more than maxBatch.
func (o *op) collect(x *engine.Txn) (total int64) {
	grown := int64(0) // bytes that the transaction adds to the cache
	for i := range o.t.New {
		ch := &o.t.New[i]
		if ch.Action == engine.Edit {
			expand(ch, o.t.Old[i].Value)
		}
		u := update{key: i, entry: len(o.entries)}
		en := entry{kind: kindPut, key: &o.t.Keys[i], meta: ch.Meta, head: ch.Head, body: ch.Body}
		switch {
		case ch.Action == engine.Delete && x.Old[i].Found:
			en = entry{kind: kindDelete, key: en.key}
		case ch.Action != engine.Put:
			continue
		case len(ch.Head)+len(ch.Body) > engine.MaxValue:
			return maxBatch + 1
		default:
			o.plan(&u, &x.Old[i], &grown)
		}
		o.updates = append(o.updates, u)
		if u.entry >= 0 {
			o.entries = append(o.entries, en)
			total += en.size()
		}
	}
	if list := o.edits.Bytes(); len(list) > 0 {
		en := entry{kind: kindEdits, key: &noKey, body: list}
		o.entries = append(o.entries, en)
		total += en.size()
	}
	return total
}

// plan decides whether the new value of a key is resident, and whether the log gets only its edit.
func (o *op) plan(u *update, old *engine.Entry, grown *int64) {
	hot, k, ch := &o.e.hot, &o.t.Keys[u.key], &o.t.New[u.key]
	_, r := splitLocation(old.Value)
	size, blind := len(ch.Head)+len(ch.Body), o.t.Mode == engine.MetaOnly
	changes := !blind && (ch.Varies || r.is() || old.Found && size >= leastEdited)
	if !changes && !r.is() && (blind || !old.Found || !hot.welcomes(size)) {
		return
	}
	more := int64(size + dirtyHead - len(r))
	u.keep = hot.fits(k, size, *grown+more)
	if !u.keep {
		return
	}
	*grown += more
	if !changes || !old.Found || len(o.edits.Bytes()) >= maxEdits || !o.e.wal.mayEdit() {
		return
	}
	most := max(size/2, shortEdit)
	if !ch.Varies {
		most = min(most, maxEdit)
	}
	was, edit, ok := o.t.Old[u.key].Value, ch.Diff, len(ch.Diff) <= most
	if edit == nil {
		o.edit, ok = delta.Append(o.edit[:0], was, ch.Head, ch.Body, most)
		edit = o.edit
	}
	if ok {
		u.entry, u.check = -1, r.check(was)
		o.edits.Add(k, u.check, &old.Meta, &ch.Meta, edit)
	}
}

// expand turns an Edit into a Put.
func expand(ch *engine.Change, old []byte) {
	value := bytes.Clone(old) // Room allows no longer value
	copy(value, ch.Head)
	copy(value[ch.At:], ch.Body)
	ch.Action, ch.Head, ch.Body = engine.Put, nil, value
}

// mark marks the value at a location as dead. The log already has the entry that replaces it.
func (e *Engine) mark(loc location) {
	if s := e.segments.get(loc.segment); s != nil {
		e.marked.Add(s.dead.set(loc.off))
	}
}

// addLive counts a value that the index refers to from now on.
func (e *Engine) addLive(s *segment, k *engine.Key, value uint32) {
	e.ledger.live.Add(int64(len(k.Name)+metaSize) + int64(value))
	s.addLive(nameSize(k), value)
}

// removeLive undoes addLive and edited for a value of the index.
func (e *Engine) removeLive(k *engine.Key, encoded []byte) {
	loc, r := splitLocation(encoded)
	e.ledger.live.Add(-int64(len(k.Name)+metaSize) - r.size(loc))
	e.leaveSegment(k, loc, r)
}

// leaveSegment counts that a value of the index needs neither its entry at loc nor its edits any more.
func (e *Engine) leaveSegment(k *engine.Key, loc location, r resident) {
	if r.has(dirty) {
		e.ledger.dirty.Add(-r.dirtySize(k))
	}
	// The entries of a dropped slot are freed after the drop, so a merge may have removed the segment.
	if s := e.segments.get(loc.segment); s != nil {
		s.removeLive(nameSize(k), loc.value)
	}
}

// edited counts an edit in a segment, after which a value of the index has a size.
func (e *Engine) edited(s *segment, k *engine.Key, loc location, r resident, size int) {
	if n := int64(size) - r.size(loc); n != 0 {
		e.ledger.live.Add(n)
	}
	if n := putSize(nameSize(k), uint32(size)) - r.dirtySize(k); n != 0 {
		e.ledger.dirty.Add(n)
	}
	if !r.has(dirty) {
		e.ledger.window.Store(max(e.hot.limit, 1))
		e.hot.edited.Add(s.edited.push(k, 0))
	}
}
