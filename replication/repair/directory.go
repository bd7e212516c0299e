package repair

import (
	"time"

	"github.com/rldb/rldb/ring"
)

// Keeper stores a few bytes in the node's data directory. Save replaces all of them or, if it fails, none. Both
// methods may wait for a disk.
type Keeper interface {
	Load() ([]byte, error) // nil: nothing was saved yet
	Save([]byte) error     // the bytes are on disk when it returns
}

// directory is the state of the node's data directory. Repair.mu guards it.
type directory struct {
	marks    *marks
	saved    uint64        // the own mark on disk
	savedAt  time.Duration // when that was made
	grown    time.Duration // the own mark includes the time until then
	trial    *trial        // nil: it is known whether the directory is an old copy
	emptying bool          // it is an old copy whose records must be removed
	damaged  bool          // its marks could not be read
}

const (
	// maxPatience is how long a node waits for any member that could say whether its directory is an old copy. Until
	// then it serves nobody. It must be longer than the other members need to start after a power failure, or the
	// network to come up.
	maxPatience = 30 * time.Second
	// emptyPause is the pause after a failed attempt to empty the store.
	emptyPause = 5 * time.Second
)

const wasEmptied = "its directory was an old copy, and was emptied"

// openDirectory reads the marks. A store with records is sealed until the others were asked about it.
func (r *Repair) openDirectory() {
	now := r.now()
	d := &directory{marks: &marks{known: map[ring.ID]uint64{}}, savedAt: never, grown: now}
	r.directory = d
	if r.o.Marks == nil {
		return
	}
	b, err := r.o.Marks.Load()
	if err == nil && b != nil {
		var m *marks
		m, err = decodeMarks(b)
		if err == nil {
			d.marks = m
		}
	}
	if err != nil { // go on without marks, because the others know this node's
		r.o.Log.Error("cannot read the marks of the data directory; this node keeps its records", "err", err)
		d.damaged = true
		d.marks.rebuilding = true // the marks may have said so
	}
	r.o.Lost = r.o.Lost || d.marks.rebuilding
	if (d.marks.rebuilding || d.marks.emptying) && r.o.Stale != nil {
		r.o.Stale()
	}
	switch {
	case d.marks.emptying:
		r.o.Store.Seal(true)
		d.emptying = true
	case r.o.Store.Stats().Keys > 0:
		r.o.Store.Seal(true)
		d.trial = &trial{
			mark: d.marks.own, tolerance: uint64(r.o.Quiet / toleranceDivisor / time.Millisecond),
			grace: 2 * r.o.Timeout, patience: maxPatience, said: map[ring.ID]uint64{},
		}
	case !d.marks.rebuilding || d.damaged:
		d.marks.rebuilding = true
		if err := r.o.Marks.Save(d.marks.encode()); err != nil {
			r.o.Log.Error("cannot write the marks of the data directory", "err", err)
		}
	}
}

// judge decides, if enough is known, whether the directory is an old copy.
func (r *Repair) judge() {
	l := r.layout.Load()
	if l == nil || !l.member || !r.o.Store.Sealed() {
		return
	}
	r.mu.Lock()
	d, v := r.directory, undecided
	if d.trial != nil {
		v = d.trial.verdict(r.now(), l.others, r.reachable)
	}
	if v == undecided {
		r.mu.Unlock()
		return
	}
	// Damaged marks do not show that the directory is a copy. With one copy of each key, nobody has a better one.
	kept := v == restored && (d.damaged || r.o.N == 1)
	if kept {
		v = lagging
	}
	if v == lagging || v == restored {
		for _, mark := range d.trial.said { // the new marks must exceed those that others know
			d.marks.own = max(d.marks.own, mark)
		}
	}
	d.trial = nil
	if v == restored {
		d.emptying = true
	} else {
		d.grown = r.now()
	}
	if v == lagging {
		d.marks.rebuilding = true
		r.freshness.fallBehind("its directory may lack its latest writes", true)
		r.publish()
	}
	r.mu.Unlock()
	if (v == lagging || v == restored) && r.o.Stale != nil {
		r.o.Stale()
	}
	switch {
	case kept:
		r.o.Log.Warn("this node keeps its records; if its directory is an old copy, keys that were deleted since come back")
	case v == restored:
		r.o.Log.Warn("this node's directory is an old copy: its keys are set aside, and those of the others are fetched")
	case v == unconfirmed:
		r.o.Log.Warn("no member can be asked whether this node's directory is an old copy", "waited", maxPatience)
	}
	if v != restored {
		r.unseal()
	}
	r.ask.Set()
	r.saveMarks.Set()
}

// unseal lets others use the store.
func (r *Repair) unseal() {
	r.o.Store.Seal(false)
	r.update()
}

// marksLoop saves the marks, and empties the store if necessary.
func (r *Repair) marksLoop() {
	logged := never
	for r.ctx.Err() == nil {
		r.mu.Lock()
		emptying := r.directory.emptying
		r.mu.Unlock()
		var err error
		if emptying {
			err = r.empty()
		}
		pause, failure := emptyPause, "cannot empty an old copy of the directory; make room, or start with an empty directory"
		if err == nil {
			pause, failure = r.o.Quiet/markDivisor, "cannot save the marks of the data directory; nothing is reaped meanwhile"
			err = r.mark()
		}
		if err != nil && r.ctx.Err() == nil && r.now()-logged > skipLogPause {
			logged = r.now()
			r.o.Log.Error(failure, "err", err)
		}
		r.saveMarks.Wait(r.ctx, pause)
	}
}

// mark makes the next mark and saves it, after everything that came before it.
func (r *Repair) mark() error {
	r.mu.Lock()
	skip := r.o.Marks == nil || r.directory.trial != nil || r.directory.emptying
	r.mu.Unlock()
	if skip {
		return nil
	}
	began := r.now()
	if err := r.o.Store.Sync(); err != nil {
		return err
	}
	r.mu.Lock()
	d := r.directory
	d.marks.grow(began-d.grown, r.o.Store.Clock().Milli())
	d.grown = began
	own, b := d.marks.own, d.marks.encode()
	r.mu.Unlock()
	if err := r.o.Marks.Save(b); err != nil {
		return err
	}
	r.mu.Lock()
	d.saved, d.savedAt = own, began
	r.mu.Unlock()
	return nil
}

// empty removes all records of an old copy. After a restart it continues. It first has them set aside, because the
// other owners may have lost theirs.
func (r *Repair) empty() error {
	r.mu.Lock()
	begun := r.directory.marks.emptying
	r.mu.Unlock()
	if !begun && r.o.SetAside != nil {
		if err := r.o.SetAside(r.ctx); err != nil {
			return err
		}
	}
	save := func(emptying bool) error {
		r.mu.Lock()
		m := r.directory.marks
		m.emptying, m.rebuilding = emptying, true
		b := m.encode()
		r.mu.Unlock()
		return r.o.Marks.Save(b)
	}
	if err := save(true); err != nil {
		return err
	}
	if err := r.o.Store.Empty(); err != nil {
		return err
	}
	if err := save(false); err != nil {
		return err
	}
	r.mu.Lock()
	r.directory.emptying, r.directory.grown = false, r.now()
	r.freshness.fallBehind(wasEmptied, true)
	r.publish()
	r.mu.Unlock()
	r.unseal()
	r.ask.Set()
	return nil
}

// lookQuiet records whether this node is quiet at the moment: see quiet.
func (r *Repair) lookQuiet(l *layout) {
	dropped := r.dropped.Load()
	still := l.member && l.view.Next == nil && !l.view.Second && !r.o.Store.Sealed() && dropped == r.droppedBefore
	r.droppedBefore = dropped
	for _, slot := range r.o.Store.Used(l.foreign) {
		still = still && r.o.Store.RecordsIn(slot) == 0
	}
	for _, id := range l.others {
		still = still && r.reachable(id)
	}
	now := r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	marked := r.o.Marks == nil || now-r.directory.savedAt <= r.o.Quiet/markDivisor*3/2
	r.quiet.look(now, still && marked && !r.freshness.behind)
}
