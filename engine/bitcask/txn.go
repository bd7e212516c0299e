package bitcask

import "github.com/rldb/rldb/engine"

// op executes a transaction of a caller by means of a transaction of the index, whose values are
// locations.
//
// It first looks at the locations with the slots locked. If a value is in the tail, it has it at
// once. Otherwise it unlocks the slots, reads the value from disk, and looks again: the value counts
// only if the index still refers to the place that it was read from. So the op never waits for a
// disk with a slot locked, unless others overwrite the keys again and again.
type op struct {
	atOnce
	e      *Engine
	t      *engine.Txn // the caller's
	inner  engine.Txn  // the index's; op is its Step
	values []fetched   // by key

	mayWait bool // for a disk
	locked  bool // may wait for a disk with the slots locked
	missing bool // some values must be read
	decided bool // t has ended

	wanted    fetched // the value that t lacked while it decided: see Entry
	wantedKey engine.Key
	seen      seen

	entries  []entry
	borrowed bool  // the log refers to entries until giveBack is called
	changed  []int // index of the key of each entry
}

const (
	maxAttempts = 4        // before an op reads with its slots locked
	maxKept     = 64 << 10 // size of the largest buffer that is kept for the next use
	maxKeptKeys = 1 << 10  // number of keys up to which an op is kept for the next use
)

// atOnce is part of a Step for the index. The index executes all transactions in Try, so it never
// calls Done.
type atOnce struct{}

func (atOnce) Done(*engine.Txn) {}

// keyTxn is a reusable transaction of the index on one key.
type keyTxn struct {
	atOnce
	e       *Engine
	txn     engine.Txn
	key     [1]engine.Key
	ahead   [lookAhead]engine.Key // the keys that follow
	encoded [maxLocation]byte     // a location that the transaction stores
}

func (x *keyTxn) init(e *Engine, s engine.Step) { x.e, x.txn.Step = e, s }

func (x *keyTxn) try(mode engine.Mode, k engine.Key) error {
	x.key[0] = k
	x.txn.Keys, x.txn.Mode = x.key[:], mode
	x.e.index.Try(&x.txn)
	return x.txn.Err
}

// put returns the change that stores a location.
func (x *keyTxn) put(meta engine.Meta, l location) engine.Change {
	return engine.Change{Action: engine.Put, Meta: meta, Head: appendLocation(x.encoded[:0], l)}
}

// Try executes t unless that needs the disk.
func (e *Engine) Try(t *engine.Txn) bool {
	if ended, ready := e.admit(t); ended || !ready {
		return ended
	}
	o := e.newOp(t)
	ok := o.run()
	e.freeOp(o)
	return ok
}

// admit checks what can be checked first. If ended is true, t has failed. If ready is false, t must
// wait for room in the tail or on the disk.
func (e *Engine) admit(t *engine.Txn) (ended, ready bool) {
	t.Prepare()
	t.Err = e.check()
	if t.Err != nil {
		return true, false
	}
	for i := range t.Keys {
		if len(t.Keys[i].Name) > engine.MaxKey {
			t.Err = engine.ErrTooLarge
			return true, false
		}
	}
	if t.Mode == engine.Read {
		return false, true
	}
	t.Err = e.health.Refusal()
	if t.Err != nil {
		return true, false
	}
	return false, e.ledger.pending.Load() < e.opts.TailBytes && e.wal.unsettled.Load() < maxUnsettled && !e.keeper.behind()
}

// maxUnsettled bounds the number of complete segments that are not durable, and so the data that
// merging does not know of yet.
const maxUnsettled = 2

func (e *Engine) newOp(t *engine.Txn) *op {
	o := e.ops.Get().(*op)
	o.e, o.t = e, t
	t.Source = o
	o.inner.Keys, o.inner.Step, o.inner.Mode = t.Keys, o, engine.Read
	o.inner.Touch = t.Touch
	if t.Mode != engine.Read {
		o.inner.Mode = engine.Write // MetaOnly needs the location, too
	}
	if len(t.Keys) > cap(o.values) {
		o.values = make([]fetched, len(t.Keys))
	}
	o.values = o.values[:len(t.Keys)]
	return o
}

// freeOp keeps the op and its buffers for the next use. If Decide panics, the op is garbage
// collected instead.
func (e *Engine) freeOp(o *op) {
	o.t.Source = nil
	if len(o.values) > maxKeptKeys {
		return
	}
	for i := range o.values {
		v := &o.values[i]
		buf := v.buf
		if cap(buf) > maxKept || len(o.values) > 64 {
			buf = nil
		}
		*v = fetched{buf: buf}
	}
	clear(o.entries)
	o.seen.reset()
	inner := engine.Txn{Old: o.inner.Old, New: o.inner.New}
	*o = op{inner: inner, values: o.values, entries: o.entries[:0], changed: o.changed[:0], seen: o.seen}
	e.ops.Put(o)
}

// run executes the transaction. It returns false if it would have to wait. Nothing has changed then.
func (o *op) run() bool {
	for i := 0; ; i++ {
		o.locked = o.mayWait && i >= maxAttempts
		o.e.index.Try(&o.inner)
		o.inner.Touch = nil // further attempts are not further accesses
		if o.inner.Err != nil {
			o.t.Err = o.inner.Err
			if len(o.entries) > 0 { // the log has changes for which the index has no memory
				o.t.Err = o.e.wal.fail(o.inner.Err)
			}
			return true
		}
		if o.decided {
			return true
		}
		ready := o.fetch()
		o.restart()
		o.inner.Keys = o.t.Keys
		if !ready || i >= maxAttempts && !o.mayWait {
			return false
		}
	}
}

// Decide is called by the index, with the slots locked.
func (o *op) Decide(x *engine.Txn) {
	if o.t.Again() { // the index has called it before, and must lock more slots
		o.restart()
	}
	o.missing = false
	for i := range x.Old {
		o.look(i, &x.Old[i])
	}
	if o.missing {
		return
	}
	for i := range o.values {
		o.t.Err = o.values[i].err
		if o.t.Err != nil {
			o.decided = true
			return
		}
	}
	o.t.Step.Decide(o.t)
	if o.t.StoresElsewhere() {
		o.t.Upgrade()
	}
	again := o.t.Again()
	o.decided = !again || o.t.Err != nil
	if !again && o.t.Mode != engine.Read {
		o.commit(x)
	}
}

// look fills t.Old[i], or sets missing if its value must be read first.
func (o *op) look(i int, old *engine.Entry) {
	v := &o.values[i]
	if !old.Found {
		v.err = nil
		o.t.Old[i] = engine.Entry{}
		return
	}
	o.t.Old[i] = engine.Entry{Found: true, Meta: old.Meta, Use: old.Use}
	loc := parseLocation(old.Value)
	s := o.dependOn(&o.t.Keys[i], loc)
	if o.t.Mode == engine.MetaOnly || loc.value == 0 { // an empty value is not worth a read
		v.err = nil
		return
	}
	if !v.have || v.loc != loc {
		v.loc, v.have, v.err = loc, false, nil
		if !o.mayCopy(v) {
			o.missing = true // and fetch returns false
			return
		}
		v.fromTail(o.e.wal, s, &o.t.Keys[i], o.locked)
		if !v.have {
			v.fromCache(&o.e.cache, s, &o.t.Keys[i])
		}
	}
	switch {
	case v.have:
	case o.locked:
		v.read(s, &o.t.Keys[i], false)
	default:
		s.refs.Add(1)
		v.segment, o.missing = s, true
		return
	}
	o.t.Old[i].Value = v.value
}

// dependOn makes t wait until the value at a location is as durable as a write, because its reply may
// contain the value. It returns the value's segment.
func (o *op) dependOn(k *engine.Key, loc location) *segment {
	s := o.e.segments.get(loc.segment)
	if s.inLog {
		end := loc.off + putSize(nameSize(k), loc.value)
		o.t.Pos = max(o.t.Pos, s.base+engine.Position(end))
	}
	return s
}

// mayCopy reports whether the op may copy a value. Only the pool copies large values, because a
// connection loop would delay other clients.
func (o *op) mayCopy(v *fetched) bool { return o.mayWait || int64(v.loc.value) < o.e.opts.large }

// fetch reads the missing values with no slot locked. It returns false if it would have to wait, but
// may not.
func (o *op) fetch() bool {
	ok := true
	if v := &o.wanted; v.segment != nil {
		ok = o.mayWait && v.fetch(o.e.wal, &o.wantedKey, false)
		o.e.doneReading(v)
	}
	for i := range o.values {
		v := &o.values[i]
		if !o.mayCopy(v) {
			ok = false
		}
		if v.segment == nil {
			continue
		}
		if ok {
			ok = v.fetch(o.e.wal, &o.t.Keys[i], !o.mayWait)
			o.e.cache.keep(v)
		}
		o.e.doneReading(v)
	}
	return ok
}

// commit appends the changes to the log, and makes the index refer to them.
func (o *op) commit(x *engine.Txn) {
	total := o.collect(x)
	if total > maxBatch {
		o.t.Err = engine.ErrTooLarge
		return
	}
	if len(o.entries) == 0 {
		return
	}
	for _, i := range o.changed {
		if old := &x.Old[i]; old.Found {
			o.e.removeLive(&o.t.Keys[i], old.Value)
		}
	}
	o.borrowed = o.mayWait && total >= o.e.opts.large
	s, pos := o.e.wal.append(o.entries, o.borrowed)
	o.t.Pos = pos
	for n, i := range o.changed {
		if old := &x.Old[i]; old.Found {
			o.e.mark(old.Value)
		}
		ch, en := &o.t.New[i], &o.entries[n]
		if ch.Action == engine.Delete {
			x.New[i].Action = engine.Delete
			continue
		}
		v := &o.values[i]
		loc := location{off: en.off, segment: s.Number, value: uint32(len(ch.Head) + len(ch.Body))}
		x.New[i] = engine.Change{Action: engine.Put, Meta: ch.Meta, Use: ch.Use, Head: appendLocation(v.encoded[:0], loc)}
		o.e.addLive(s, &o.t.Keys[i], loc.value)
	}
}

// collect converts the changes to entries, and returns their size. If one is too large, it returns
// more than maxBatch.
func (o *op) collect(x *engine.Txn) (total int64) {
	for i := range o.t.New {
		ch := &o.t.New[i]
		en := entry{kind: kindPut, key: &o.t.Keys[i], meta: ch.Meta, head: ch.Head, body: ch.Body}
		switch {
		case ch.Action == engine.Put && len(ch.Head)+len(ch.Body) > engine.MaxValue:
			return maxBatch + 1
		case ch.Action == engine.Delete && x.Old[i].Found:
			en = entry{kind: kindDelete, key: en.key}
		case ch.Action != engine.Put:
			continue
		}
		o.entries = append(o.entries, en)
		o.changed = append(o.changed, i)
		total += en.size()
	}
	return total
}

// mark marks the value at an encoded location as dead. The log already has the entry that replaces
// it.
func (e *Engine) mark(encoded []byte) {
	loc := parseLocation(encoded)
	if s := e.segments.get(loc.segment); s != nil {
		e.marked.Add(s.dead.set(loc.off))
	}
}

// addLive counts a value that the index refers to from now on.
func (e *Engine) addLive(s *segment, k *engine.Key, value uint32) {
	e.ledger.live.Add(int64(len(k.Name)+metaSize) + int64(value))
	s.addLive(nameSize(k), value)
}

// removeLive undoes addLive for the value at an encoded location.
func (e *Engine) removeLive(k *engine.Key, encoded []byte) {
	loc := parseLocation(encoded)
	e.ledger.live.Add(-int64(len(k.Name)+metaSize) - int64(loc.value))
	// The entries of a dropped slot are freed after the drop, so a merge may have removed the segment.
	if s := e.segments.get(loc.segment); s != nil {
		s.removeLive(nameSize(k), loc.value)
	}
}
