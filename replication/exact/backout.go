package exact

import (
	"errors"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A copy in several pieces replaces entries in place, so the follower cannot lead until the last one. If the leader loses
// its disk before that, the follower may be the only owner that had some acknowledged writes. So it saves the entries
// that it replaces. It takes the copy back when it meets a candidate with an older version than its own was.

// backout says whether a slot can take its copy back.
type backout uint8

const (
	noBackout  backout = iota // the slot is complete, or its entries were not saved
	canBackOut                // the saved entries lead back to the slot's version
	backingOut                // a task applies them
)

// savedAtOnce is the number of entries that are read together to be saved. Each may have 16 MB.
const savedAtOnce = 8

// saveReplaced saves the entries that some changes of a copy will replace. The caller must have acquired the slot.
func (s *slot) saveReplaced(t task.Tasks, from slotlog.State, changes []byte) error {
	s.mu.Lock()
	saves := s.backout != noBackout
	s.mu.Unlock()
	if !from.Incomplete {
		saves = from.Version != slotlog.Version{} && !s.l.o.Faults.NoBackout
	}
	if !from.Incomplete || !saves {
		err := s.discardSaved(t)
		if err != nil || !saves {
			return err
		}
	}
	err := s.save(t, from.Version, changes)
	if errors.Is(err, engine.ErrCorrupt) { // the copy must still replace the damaged entry
		return s.discardSaved(t)
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.backout = canBackOut
	s.mu.Unlock()
	return nil
}

// save pushes the present entries that some changes name onto the stack, about pieceBytes at a time.
func (s *slot) save(t task.Tasks, version slotlog.Version, changes []byte) error {
	var keys []engine.Key
	r := slotlog.NewReader(changes)
	for r.More() {
		var c slotlog.Change
		r.Change(&c)
		if !slices.Contains(replica.Spaces(s.n), c.Space) {
			return slotlog.ErrFormat
		}
		keys = append(keys, engine.Key{Slot: s.n, Space: c.Space, Hash: engine.Hash(c.Name), Name: c.Name})
	}
	if r.End() != nil {
		return r.End()
	}
	b := replica.Backout{Version: version}
	for len(keys) > 0 {
		some := keys[:min(len(keys), savedAtOnce)]
		keys = keys[len(some):]
		old, err := await(t, func(done func([]byte, error)) { s.l.logged.Export(some, done) })
		if err != nil {
			return err
		}
		b.Changes = append(b.Changes, old...)
		if len(keys) > 0 && len(b.Changes) < pieceBytes {
			continue
		}
		err = awaitErr(t, func(done func(error)) { s.l.logged.PushBackout(s.n, b, done) })
		if err != nil {
			return err
		}
		b.Changes = nil
	}
	return nil
}

// discardSaved empties the stack. The caller must have acquired the slot.
func (s *slot) discardSaved(t task.Tasks) error {
	s.mu.Lock()
	s.backout = noBackout
	s.mu.Unlock()
	if s.l.logged.Backouts(s.n) == 0 {
		return nil
	}
	err := s.removeSaved(t, replica.BackoutKey(s.n, 0)) // first, because a stack without it does not count
	if err != nil {
		return err
	}
	return s.pages(t, replica.BackoutSpace, func(items []replica.Item) error {
		keys := make([]engine.Key, len(items))
		for i := range items {
			keys[i] = items[i].Key
		}
		return s.removeSaved(t, keys...)
	})
}

func (s *slot) removeSaved(t task.Tasks, keys ...engine.Key) error {
	return awaitErr(t, func(done func(error)) { s.l.logged.RemoveBackouts(keys, done) })
}

func (s *slot) readSaved(t task.Tasks, position int64) (replica.Backout, error) {
	return await(t, func(done func(replica.Backout, error)) { s.l.logged.ReadBackout(s.n, position, done) })
}

// loadBackout finds out whether the stack belongs to a state that was just loaded. The caller must have acquired the slot.
func (s *slot) loadBackout(t task.Tasks, state slotlog.State) error {
	if s.l.logged.Backouts(s.n) == 0 {
		return nil
	}
	first, err := s.readSaved(t, 0)
	if err != nil && !errors.Is(err, engine.ErrCorrupt) {
		return err
	}
	if err != nil || !state.Incomplete || first.Version != state.Version {
		return s.discardSaved(t)
	}
	s.mu.Lock()
	s.backout = canBackOut
	s.mu.Unlock()
	return nil
}

// discardLater has a task empty the stack of a copy that has ended. The caller must hold mu.
func (s *slot) discardLater() {
	if s.backout == noBackout {
		return
	}
	s.backout = noBackout
	s.l.goTask(func(t task.Tasks) {
		s.acquire(t)
		defer s.release()
		s.mu.Lock()
		unused := s.backout == noBackout
		s.mu.Unlock()
		if unused {
			_ = s.discardSaved(t) // the next copy or start tries again
		}
	})
}

// backsOutFor reports whether this node must take its copy back before an owner with a version may lead. If so, it
// starts that. The caller must hold mu.
func (s *slot) backsOutFor(version slotlog.Version) bool {
	if s.backout == noBackout || !s.state.Incomplete || version.Compare(s.state.Version) >= 0 {
		return false
	}
	if s.backout == canBackOut {
		s.backout = backingOut
		s.copy = 0
		s.l.goTask(s.backOut)
	}
	return true
}

// backOut is the task that takes a copy back. It acquires the slot for one entry of the stack at a time, and ends if
// another copy begins.
func (s *slot) backOut(t task.Tasks) {
	for more := true; more; {
		s.acquire(t)
		var err error
		more, err = s.backOutStep(t)
		if err != nil {
			s.mu.Lock()
			s.backout = canBackOut // the next election tries again
			s.mu.Unlock()
			s.l.o.Log.Warn("cannot take back an unfinished copy of a slot's log", "slot", s.n, "err", err)
		}
		if isDamage(err) {
			_ = s.discardSaved(t) // the slot stays incomplete, and no longer blocks elections
		}
		s.release()
	}
}

// backOutStep applies the top entry of the stack, and removes it. The caller must have acquired the slot.
func (s *slot) backOutStep(t task.Tasks) (more bool, err error) {
	s.mu.Lock()
	from := s.state
	wanted := s.backout == backingOut
	s.mu.Unlock()
	if !wanted || s.l.closed() {
		return false, nil
	}
	top := s.l.logged.Backouts(s.n) - 1
	b, err := s.readSaved(t, top)
	if err != nil {
		return false, err
	}
	if b.Version != from.Version {
		return false, slotlog.ErrFormat
	}
	to := from
	to.Incomplete = top > 0
	_, err = s.apply(t, b.Changes, from, to)
	if err != nil {
		return false, err
	}
	if to.Incomplete {
		err = s.removeSaved(t, replica.BackoutKey(s.n, top))
		return err == nil, err
	}
	s.mu.Lock()
	s.state.Incomplete = false
	s.mu.Unlock()
	_ = s.discardSaved(t) // the next copy or start tries again
	return false, nil
}

// endBackout empties the stack before the slot is dropped, because it does not record what that removes. If the entries
// are to be kept, it takes an unfinished copy back first. The caller must have acquired the slot.
func (s *slot) endBackout(t task.Tasks, keep bool) (err error) {
	s.mu.Lock()
	more := keep && s.state.Incomplete && s.backout != noBackout
	if more {
		s.backout = backingOut
	}
	s.mu.Unlock()
	for more {
		more, err = s.backOutStep(t)
	}
	if s.l.closed() {
		return errDeposed
	}
	if err != nil && !isDamage(err) {
		return err
	}
	return s.discardSaved(t)
}

// isDamage reports whether an error of backOutStep says that the stack cannot be used.
func isDamage(err error) bool {
	return errors.Is(err, engine.ErrCorrupt) || errors.Is(err, slotlog.ErrFormat)
}

// offered returns the version that a candidate names in its requests for promises. The caller must hold mu.
func (s *slot) offered() slotlog.Version {
	if s.state.Incomplete && s.backout == noBackout {
		return slotlog.Version{}
	}
	return s.state.Version
}

// newestComplete returns the greatest version of the voters that are complete.
func newestComplete(voters slotlog.Voters) (newest slotlog.Version) {
	for i := range voters {
		v := &voters[i]
		if !v.Incomplete && v.Version.Compare(newest) > 0 {
			newest = v.Version
		}
	}
	return newest
}
