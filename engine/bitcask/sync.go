package bitcask

import (
	"fmt"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
)

// waiter waits until a position is written, or also durable.
type waiter struct {
	pos     engine.Position
	durable bool
	done    func(error)
	err     error // the outcome of the wait
}

const (
	syncEvery  = time.Second
	retryEvery = 100 * time.Millisecond // after a failed write
)

// syncLoop is the goroutine that alone calls fsync, for all callers that wait. Those that arrive
// during an fsync are served by the next one. At its end everything is written and durable, if that
// is possible.
func (w *wal) syncLoop() {
	timer := time.NewTimer(syncEvery)
	defer timer.Stop()
	last := time.Now()
	for {
		quit := false
		select {
		case <-w.wake:
		case <-w.quit:
			quit = true
		case <-timer.C:
		}
		now := time.Now()
		due := quit || w.fsyncPolicy() == engine.FsyncEverySec && now.Sub(last) >= syncEvery
		if w.syncRound(due) {
			last = time.Now()
		}
		if quit {
			return
		}
		next := time.Until(now.Add(syncEvery - now.Sub(last)%syncEvery)) // below 0: at once
		if w.health.Refusal() != nil {
			next = retryEvery
		}
		timer.Reset(next)
	}
}

// fsyncPolicy returns the fsync setting.
func (w *wal) fsyncPolicy() engine.Fsync {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.mu.policy
}

// setPolicy changes the fsync setting. Callers that already wait for a position get what they were
// promised, or more: if the new setting is always, all of them wait for an fsync.
func (w *wal) setPolicy(p engine.Fsync) {
	w.mu.Lock()
	w.mu.policy = p
	if p == engine.FsyncAlways {
		for i := range w.mu.waiters {
			w.mu.waiters[i].durable = true
		}
	}
	w.mu.Unlock()
	w.wake.Send()
}

// syncRound writes the tail, syncs it if that is due or a caller waits for it, and calls back the
// callers whose position is reached. It reports whether it has called fsync.
func (w *wal) syncRound(due bool) (synced bool) {
	_ = w.flush() // health keeps the error
	if (due || w.wantsSync()) && w.health.Broken() == nil {
		w.fsync()
		synced = true
	}
	for _, one := range w.takeReached() {
		one.done(one.err)
	}
	return synced
}

// wantsSync reports whether a caller waits for an fsync, or a segment is complete. Complete segments
// are synced under every setting, because hints and merges need that.
func (w *wal) wantsSync() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.mu.rotated) > 0 || slices.ContainsFunc(w.mu.waiters, func(w waiter) bool { return w.durable })
}

// fsync makes everything durable that is written.
func (w *wal) fsync() {
	m := &w.mu
	m.Lock()
	upTo, dirty, named := m.written, m.dirty, m.named
	m.dirty, m.named = nil, false
	m.Unlock()
	began := time.Now()
	for _, s := range dirty {
		if err := s.file.Sync(); err != nil {
			_ = w.fail(fmt.Errorf("fsync of %s: %w", s.name, err))
			return
		}
	}
	if named {
		if err := w.fs.SyncDir(w.dir); err != nil {
			_ = w.fail(fmt.Errorf("fsync of %s: %w", w.dir, err))
			return
		}
		for _, s := range dirty {
			s.named.Store(true)
		}
		w.wakeKeeper()
	}
	if len(dirty) > 0 {
		w.fsyncs.Add(1)
		w.lastFsyncNs.Store(int64(time.Since(began)))
	}
	if w.settle(upTo) {
		// The keeper looks first. Otherwise writes that wait for a segment to settle could find that
		// none will, before the keeper knows that there is something new to merge.
		w.assess()
		m.Lock()
		w.unsettled.Store(int64(len(m.rotated)))
		m.Unlock()
		// The keeper may have finished before this, so it must wake the waiting writes again.
		w.wakeKeeper()
	}
}

// settle notes that the log is durable up to a position. It reports whether segments have settled:
// they are complete and durable now.
func (w *wal) settle(upTo engine.Position) bool {
	m := &w.mu
	m.Lock()
	defer m.Unlock()
	m.durable, m.synced = upTo, m.synced || upTo >= m.syncPoint
	before := len(m.rotated)
	m.rotated = slices.DeleteFunc(m.rotated, func(s *segment) bool {
		inTail := slices.ContainsFunc(m.tail, func(c chunk) bool { return c.segment == s })
		if inTail || slices.Contains(m.dirty, s) {
			return false
		}
		s.settled.Store(true)
		return true
	})
	return len(m.rotated) < before
}

// takeReached removes the waiters whose wait is over, and returns them.
func (w *wal) takeReached() (over []waiter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mu.waiters = slices.DeleteFunc(w.mu.waiters, func(one waiter) (reached bool) {
		reached, one.err = w.reached(one.pos, one.durable)
		if reached {
			over = append(over, one)
		}
		return reached
	})
	return over
}

// reached reports whether the wait for a position is over, and its outcome. After a failed fsync, a
// position that it should have covered is never reached without an error. The caller must hold mu.
func (w *wal) reached(pos engine.Position, durable bool) (bool, error) {
	m := &w.mu
	switch err := w.health.Refusal(); {
	case pos <= m.durable:
		return true, nil
	case err != nil && (pos > m.written || w.health.Broken() != nil):
		return true, err
	default:
		return !durable && pos <= m.written, nil
	}
}

// await calls done once pos is durable, or as durable as the fsync setting promises if durable is
// false.
func (w *wal) await(pos engine.Position, durable bool, done func(error)) {
	w.mu.Lock()
	durable = durable || w.mu.policy == engine.FsyncAlways
	reached, err := w.reached(pos, durable)
	if !reached {
		w.mu.waiters = append(w.mu.waiters, waiter{pos: pos, durable: durable, done: done})
	}
	w.mu.Unlock()
	if reached {
		done(err)
		return
	}
	w.wake.Send()
}

// sync waits until everything that was appended is durable.
func (w *wal) sync() error {
	pos := w.end()
	done := make(chan error, 1)
	w.await(pos, true, func(err error) { done <- err })
	return <-done
}

// A sync point is a batch without entries. It says how much of a segment was durable when it was
// written: the first append after an fsync that covered the previous sync point writes the next one.
// So if a segment has two, everything before the last but one was durable.
//
// Recovery needs to know that. Damage before that offset is damage. After it, the system may have
// lost any page, in a power loss or because it could not write the page back. There the log ends at
// the first entry that is not intact.

// syncPointEvery is the least distance of two sync points in the log.
const syncPointEvery = 4 << 10

// addSyncPoint appends a sync point if one is due: after an fsync, or at the start of a segment.
// With fsync no, segments do not start with one, because the system may take long to write a page,
// and everything after a lost page would be lost with it. But edits need all that comes before
// them, so in their format every segment starts with one. The caller must hold mu.
func (w *wal) addSyncPoint() {
	m := &w.mu
	first := m.size == headerSize && (m.policy != engine.FsyncNo || w.format.Edits())
	if m.size == headerSize {
		m.unmarked = !first
	}
	if !first && (!m.synced || m.appended-m.syncPoint < syncPointEvery) {
		return
	}
	c := w.lastChunk()
	c.buf = appendHead(c.buf, &entryHead{kind: kindBatch}, m.active.crcSeed, m.size)
	m.size += entryHeadSize
	m.appended += entryHeadSize
	m.syncPoint, m.synced = m.appended, false
	w.ledger.pending.Add(entryHeadSize)
}

// syncedTo returns the offset up to which the segment was durable, according to its sync points. It
// is 0 if there are none, because an older version has written the segment.
func (s *segment) syncedTo() (int64, error) {
	sc := s.scanner()
	sc.skip = func(int64) bool { return true }
	previous, synced := int64(0), int64(0)
	for {
		it, ok, err := sc.next()
		if err != nil || !ok {
			return synced, err
		}
		if it.state != intact || it.kind != kindBatch || it.name != 0 {
			continue
		}
		if it.off == headerSize {
			previous = it.end
		}
		previous, synced = it.end, previous
	}
}
