package remote

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// work is a request for records of the store. Its memory is reused.
//
// It is one transaction, except for hashes. These are read without values, so a hash of 0 may be that
// of a damaged record. If the store has damaged records, a second transaction reads those keys.
type work struct {
	s      *Server
	kind   Kind
	answer func([]byte, error)
	recs   replica.Records
	write  coordinator.WriteRequest
	born   time.Duration // of a write: when its records were read
	ring   uint64
	pass   replica.Pass // of a write, until its transaction has ended
	keys   []engine.Key
	at     []int // indexes in the transaction of the keys, or of those in doubt
	merged record.Versioned
	none   record.Versioned // always zero
	dots   []record.Dot
	out    []byte // the answer
	hashes int    // where they begin in it

	metaOnly bool            // hashes are read without values
	tried    bool            // all transactions so far ran on the goroutine that brought the request
	waits    int             // how often it has waited for this node's own commands
	ahead    []int           // indexes of the keys that such commands were deciding about when it came, and still are
	refused  bool            // a conditional write whose vectors do not cover what is here
	pos      engine.Position // of all transactions
	doubt    []int           // indexes of the keys with hash 0, if some records are damaged
	second   bool            // the second transaction, for the keys in doubt
}

// Bounds of the memory that a work keeps for its next use.
const (
	keepKeys   = batchKeys
	keepAnswer = 16 << 10
	keepDots   = 64
)

// work carries out a request for records.
func (s *Server) work(kind Kind, born time.Duration, request []byte, answer func([]byte, error)) {
	w := s.works.Get().(*work)
	w.kind = kind
	w.born = born
	w.answer = answer
	w.tried = true
	w.pos = 0
	w.metaOnly = kind == KindHash
	w.second = false
	w.waits = 0
	w.doubt = w.doubt[:0]
	if err := w.read(request); err != nil {
		w.fail(err)
		return
	}
	w.begin()
}

// A write waits at most maxWaits times decisionPause for a conditional command of this node on its
// keys. Such a command takes a round trip.
const (
	decisionPause = 500 * time.Microsecond
	maxWaits      = 20
)

// begin carries out the request, possibly after a pause.
func (w *work) begin() {
	if w.mustWait() {
		w.waits++
		s := w.s
		s.o.Tasks.After(decisionPause, func() {
			w.begin()
			s.Idle() // because the goroutine that brought the request has called it before
		})
		return
	}
	if !w.enter() {
		w.out = appendRefusal(w.out[:0], oldRing, w.s.o.Store.RingGate().Ring())
		w.reply(nil)
		return
	}
	w.run()
}

// mustWait reports whether the request is an unconditional write to a key that this node is deciding
// about. It would change what the node's own command has read. Decisions about the other keys that
// begin while the write waits do not delay it further, because there may always be one.
func (w *work) mustWait() bool {
	if w.kind != KindWrite || w.write.Conditional || w.waits == maxWaits {
		return false
	}
	if w.waits == 0 {
		w.ahead = w.ahead[:0]
		for i, k := range w.keys {
			if w.s.status.Deciding(k) {
				w.ahead = append(w.ahead, i)
			}
		}
	} else {
		w.ahead = slices.DeleteFunc(w.ahead, func(i int) bool { return !w.s.status.Deciding(w.keys[i]) })
	}
	return len(w.ahead) > 0
}

// enter reports whether the ring that routed the request is new enough.
func (w *work) enter() (ok bool) {
	gate := w.s.o.Store.RingGate()
	if w.kind != KindWrite {
		return w.ring >= gate.Ring()
	}
	w.pass, ok = gate.Enter(w.ring)
	return ok
}

// run runs transactions until the store must wait for one, or none is left.
func (w *work) run() {
	for {
		if !w.s.o.Store.TryRecords(&w.recs) {
			w.tried = false
			w.s.o.Store.StartRecords(&w.recs, w)
			return
		}
		if !w.next() {
			return
		}
	}
}

var errTwice = errors.New("remote: a key occurs twice")

// read reads the request and prepares the transaction.
func (w *work) read(request []byte) (err error) {
	w.keys = w.keys[:0]
	if w.kind != KindWrite {
		w.ring, w.keys, err = readKeys(request, w.kind, w.keys)
		if err != nil {
			return err
		}
		return w.prepare()
	}
	err = readWriteRequest(request, &w.write)
	if err != nil {
		return err
	}
	w.ring = w.write.Ring
	for i := range w.write.Records {
		w.keys = append(w.keys, w.write.Records[i].Key)
	}
	for i := range w.write.Checks {
		w.keys = append(w.keys, w.write.Checks[i].Key)
	}
	err = w.prepare()
	if err != nil {
		return err
	}
	for i := range slices.Backward(w.write.Records) { // the last is usually the latest, and earlier ones are cheap
		w.s.o.Observe(w.write.Records[i].Versioned.Vector.Max())
	}
	return nil
}

func (w *work) mode() engine.Mode {
	switch {
	case w.kind == KindWrite:
		return replica.Write
	case w.metaOnly:
		return replica.MetaOnly
	}
	return replica.Read
}

// prepare adds the keys to the transaction. Only a request for hashes may have a key twice.
func (w *work) prepare() error {
	w.recs.Reset(w.s.o.Store, w.mode(), w)
	w.at = w.at[:0]
	if w.second {
		for _, i := range w.doubt {
			w.at = append(w.at, w.recs.Key(w.keys[i]))
		}
		return nil
	}
	for i, k := range w.keys {
		at := w.recs.Key(k)
		if at != i && w.kind != KindHash {
			return errTwice
		}
		w.at = append(w.at, at)
	}
	return nil
}

// Decide implements replica.RecordStep.
func (w *work) Decide(r *replica.Records) {
	switch {
	case w.kind == KindWrite:
		w.decideWrite(r)
	case w.kind == KindFetch:
		w.decideFetch(r)
	case w.second:
		w.findDamaged(r)
	default:
		w.decideHash(r)
	}
}

func (w *work) decideHash(r *replica.Records) {
	w.doubt = w.doubt[:0]
	w.out = appendBool(begin(w.out[:0], w.kind), w.s.status.Current())
	w.out = appendCount(w.out, len(w.at))
	w.hashes = len(w.out)
	damaged := w.s.o.Store.Counters().Damaged > 0 // the keys are locked, so none of them is repaired now
	for i, at := range w.at {
		h := r.Hash(at)
		if h == 0 && damaged {
			w.doubt = append(w.doubt, i)
		}
		w.out = appendUint64(w.out, h)
	}
	for i, at := range w.at {
		if r.Logged(at) {
			w.out = mark(w.out, w.hashes, i, markLogged)
		}
	}
}

// findDamaged finds out which of the records in doubt are damaged, and updates their hashes.
func (w *work) findDamaged(r *replica.Records) {
	for n, i := range w.doubt {
		if _, err := r.Versioned(w.at[n]); err != nil {
			w.out = mark(w.out, w.hashes, i, markDamaged)
		}
		binary.LittleEndian.PutUint64(w.out[w.hashes+8*i:], r.Hash(w.at[n]))
	}
}

// held returns what the replica holds of key i. A damaged record counts as none.
func (w *work) held(r *replica.Records, i int) *record.Versioned {
	h, err := r.Versioned(i)
	if err != nil {
		return &w.none
	}
	return h
}

// contended reports whether this is a conditional write to a key that this node is deciding about, or has
// in its log.
func (w *work) contended(r *replica.Records) bool {
	for i := 0; w.write.Conditional && i < r.Len(); i++ {
		if r.Logged(i) || w.s.status.Deciding(r.KeyAt(i)) {
			return true
		}
	}
	return false
}

// weak reports whether this replica may have acknowledged more than what is here, because it has lost
// its data or a record is damaged.
func (w *work) weak(r *replica.Records) bool {
	if w.s.status.Lost() {
		return true
	}
	for i := range r.Len() {
		if _, err := r.Versioned(i); err != nil {
			return true
		}
	}
	return false
}

func (w *work) decideWrite(r *replica.Records) {
	if now := w.s.o.Now; now != nil && now()-w.born >= coordinator.MaxAge {
		w.out = appendRefusal(w.out[:0], tooOld, w.s.o.Store.RingGate().Ring())
		return
	}
	sent := w.write.Records
	w.out, w.refused = begin(w.out[:0], w.kind), w.contended(r)
	for i := 0; i < len(sent) && w.write.Conditional && !w.refused; i++ {
		w.refused = !w.held(r, i).Accepts(sent[i].Versioned.Vector)
	}
	for i := 0; i < len(w.write.Checks) && !w.refused; i++ {
		w.refused = !w.held(r, len(sent)+i).Accepts(w.write.Checks[i].Vector)
	}
	weak := w.weak(r)
	w.out = append(w.out, statusOf(w.refused, w.write.Conditional && weak, !w.write.Conditional && (weak || w.s.status.Unsure())))
	w.out = appendCount(w.out, len(sent))
	for i := range sent {
		after := w.held(r, i)
		known := after.Vector.Covers(sent[i].Versioned.Vector)
		if !w.refused {
			w.merged.SetMerged(after, &sent[i].Versioned)
			if !sameVersion(&w.merged, after) {
				r.Put(i, &w.merged)
			}
			after = &w.merged
		}
		w.dots = after.Unseen(w.dots[:0], &sent[i].Versioned)
		values := sent[i].Versioned.Values
		if len(w.dots) > 0 && len(values) > 0 && !values[0].IsCover() && after.Shows(values[0].Dot) {
			known = true // it has only met a deletion, which hides it neither from readers nor from the log
		}
		w.out = appendHeld(w.out, w.dots, known, after.Vector, w.refused)
	}
	for i := range sent {
		if r.Logged(i) {
			w.out = appendCount(w.out, i+1)
		}
	}
}

// sameVersion reports whether a and b differ at most in the bytes of expired values.
func sameVersion(a, b *record.Versioned) bool {
	same := func(x, y record.Value) bool { return x.Dot == y.Dot }
	return slices.Equal(a.Vector, b.Vector) && slices.EqualFunc(a.Values, b.Values, same)
}

// fetchBytes is the size from which an answer leaves out further records.
const fetchBytes = 8 << 20

func (w *work) decideFetch(r *replica.Records) {
	w.out = appendCount(begin(w.out[:0], w.kind), r.Len())
	size := 0
	for i := range r.Len() {
		h, err := r.Versioned(i)
		switch {
		case err != nil:
			w.out = append(w.out, damaged)
			w.s.o.Log.Debug("another node asked for a damaged record", "slot", r.KeyAt(i).Slot, "err", err)
		case h.IsZero():
			w.out = append(w.out, absent)
		case size > 0 && size+valueBytes(h) > fetchBytes:
			w.out = append(w.out, leftOut)
		default:
			from := len(w.out)
			w.out = appendRecord(append(w.out, present), h)
			size += len(w.out) - from
		}
	}
}

// Done implements replica.RecordStep.
func (w *work) Done(*replica.Records) {
	if w.next() {
		w.run()
	}
}

// next handles the end of a transaction. It returns true if there is another one to run.
func (w *work) next() bool {
	err := w.recs.Err()
	w.pass.Leave()
	w.pass = replica.Pass{}
	w.pos = max(w.pos, w.recs.Pos())
	switch {
	case w.metaOnly && (errors.Is(err, engine.ErrBroken) || errors.Is(err, engine.ErrDiskFull)):
		w.metaOnly = false // the engine rejects this mode like a write, but reads still work
		return w.prepare() == nil
	case err == nil && len(w.doubt) > 0 && !w.second:
		w.metaOnly, w.second = false, true
		return w.prepare() == nil
	case err != nil:
		w.fail(err)
	case w.pos == 0:
		w.reply(nil)
	case w.tried:
		w.s.wait(w, w.pos)
	default:
		w.s.o.Store.Await(w.pos, w.reply)
	}
	return false
}

// fail answers with an error. The answer to a write says whether it certainly had no effect.
func (w *work) fail(err error) {
	if w.kind != KindWrite || !hadNoEffect(err) {
		w.reply(err)
		return
	}
	w.out = appendNotStored(w.out[:0], err)
	w.reply(nil)
}

// hadNoEffect reports whether an error means that nothing was stored, nor will be after a restart. A
// broken log may contain a part of the write.
func hadNoEffect(err error) bool {
	certain := []error{errMessage, errTwice, engine.ErrTooLarge, engine.ErrFull, engine.ErrDiskFull, engine.ErrClosed,
		engine.ErrCorrupt, replica.ErrSealed}
	is := func(c error) bool { return errors.Is(err, c) }
	return !is(engine.ErrBroken) && slices.ContainsFunc(certain, is)
}

// reply sends the answer, or the error. w may be in use again when it returns.
func (w *work) reply(err error) {
	answer := w.answer
	if err != nil {
		answer(nil, err)
	} else {
		answer(w.out, nil)
	}
	w.free()
}

// free keeps w for another request, without references to the bytes of this one.
func (w *work) free() {
	keys := max(len(w.keys), len(w.write.Records), cap(w.doubt))
	if keys > keepKeys || cap(w.out) > keepAnswer || cap(w.dots) > keepDots {
		return
	}
	clear(w.keys)
	for i := range w.write.Records {
		e := &w.write.Records[i]
		e.Key = engine.Key{}
		empty(&e.Versioned)
	}
	empty(&w.merged)
	w.recs.Trim()
	w.answer = nil
	clear(w.write.Checks)
	w.write.Records, w.write.Checks, w.keys = w.write.Records[:0], w.write.Checks[:0], w.keys[:0]
	w.s.works.Put(w)
}

// empty clears w. It keeps the memory, unless that is much.
func empty(w *record.Versioned) {
	if cap(w.Vector) > keepDots || cap(w.Values) > keepDots {
		*w = record.Versioned{}
		return
	}
	clear(w.Values[:cap(w.Values)])
	w.Vector, w.Values = w.Vector[:0], w.Values[:0]
}
