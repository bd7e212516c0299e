package bitcask

import (
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/delta"
)

// op executes a transaction of a caller by means of a transaction of the index, whose values are
// locations.
//
// It first looks at the locations with the slots locked. If a value is resident or in the tail, it has it at
// once. Otherwise it unlocks the slots, reads the value from disk, and looks again: the value counts
// only if the index still refers to the place that it was read from. So the op never waits for a
// disk with a slot locked, unless others overwrite the keys again and again.
type op struct {
	atOnce
	attempt
	e      *Engine
	inner  engine.Txn // the index's; op is its Step
	values []fetched  // by key

	wanted    fetched // the value that t lacked while it decided: see Entry
	wantedKey engine.Key
	seen      seen

	entries           []entry
	updates           []update
	edits             delta.List
	edit, heads, span []byte // memory

	admission admission
}

// attempt is the part of an op that is cleared after each use.
type attempt struct {
	t       *engine.Txn // the caller's
	segment *segment    // of the last location

	mayWait  bool // for a disk
	locked   bool // may wait for a disk with the slots locked
	missing  bool // some values must be read
	decided  bool // t has ended
	borrowed bool // the log refers to entries until giveBack is called
}

const (
	maxAttempts   = 4         // before an op reads with its slots locked
	maxKept       = 64 << 10  // size of the largest buffer that is kept for the next use
	maxKeptValues = 256 << 10 // size of the buffers for values that are kept
	maxKeptKeys   = 1 << 10   // number of keys up to which an op is kept for the next use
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
	if len(o.admission.all) > 0 {
		o.admission.run(e)
	}
	if len(o.values) > maxKeptKeys || max(cap(o.edit), cap(o.heads), cap(o.edits.Bytes())) > maxKept {
		return
	}
	kept := 0
	for i := range o.values {
		v := &o.values[i]
		buf := v.buf
		kept += cap(buf)
		if kept > maxKeptValues {
			buf = nil
		}
		*v = fetched{buf: buf}
	}
	clear(o.entries)
	o.entries, o.updates, o.heads = o.entries[:0], o.updates[:0], o.heads[:0]
	o.edits.Reset()
	o.seen.reset()
	o.inner = engine.Txn{Old: o.inner.Old, New: o.inner.New}
	o.attempt = attempt{}
	if o.wanted.loc != (location{}) {
		o.wanted, o.wantedKey = fetched{}, engine.Key{}
	}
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
	own := len(o.values)
	o.t.Step.Decide(o.t)
	if o.t.StoresElsewhere() {
		o.t.Upgrade()
	}
	again := o.t.Again()
	o.decided = !again || o.t.Err != nil
	if !again && o.t.Mode != engine.Read {
		o.addReferred()
		o.commit(x)
	}
	for i := 0; i < own && o.decided; i++ {
		if v := &o.values[i]; v.have && x.New[i].Action == engine.Keep {
			o.admission.note(&o.e.hot, &o.t.Keys[i], v)
		}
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
	loc, r := splitLocation(old.Value)
	s := o.dependOn(&o.t.Keys[i], loc, r)
	if r.is() && o.t.Mode != engine.MetaOnly {
		v.have, v.loc, v.err = false, location{}, r.err(&o.t.Keys[i])
		o.t.Old[i].Value = r.use()
		if o.t.Parts {
			o.t.Old[i].Room = len(r.value())
		}
		return
	}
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
		if putSize(nameSize(&o.t.Keys[i]), loc.value) <= cachedEntry {
			o.e.prefetchers.needed()
		}
		return
	}
	o.t.Old[i].Value = v.value
}

// dependOn makes t wait until the value at a location is as durable as a write, because its reply may
// contain the value. It returns the value's segment, or nil if the value is dirty.
func (o *op) dependOn(k *engine.Key, loc location, r resident) *segment {
	if r.has(dirty) {
		o.t.Pos = max(o.t.Pos, r.position())
		return nil
	}
	if o.segment == nil || o.segment.Number != loc.segment {
		o.segment = o.e.segments.get(loc.segment)
	}
	s := o.segment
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
	o.readNeighbours()
	for i := range o.values {
		v := &o.values[i]
		if !o.mayCopy(v) {
			ok = false
		}
		if v.segment == nil {
			continue
		}
		if ok && !v.have {
			ok = v.fetch(o.e.wal, &o.t.Keys[i], !o.mayWait)
		}
		o.e.doneReading(v)
	}
	return ok
}
