package lsm

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// flusher commits the staged changes, and makes them as durable as the fsync setting promises, many at a
// time. It owns one goroutine, which Flush, Await, the writer and the keeper wake. What is staged during a
// sync waits for the next one.
type flusher struct {
	commit func() engine.Position // gives everything to Pebble, and returns the last position
	sync   func() error           // makes everything durable that was committed before the call

	wake    engine.Signal
	stop    chan struct{}
	running sync.WaitGroup

	durable atomic.Uint64 // everything up to this position is durable

	mu      sync.Mutex // guards the fields below; not held during a sync or a callback
	waiting []waiter
	closed  bool
}

type waiter struct {
	pos  engine.Position
	done func(error)
}

func newFlusher(commit func() engine.Position, sync func() error) *flusher {
	f := &flusher{commit: commit, sync: sync, wake: engine.NewSignal(), stop: make(chan struct{})}
	f.running.Go(func() {
		for {
			select {
			case <-f.wake:
				f.round()
			case <-f.stop:
				return
			}
		}
	})
	return f
}

// reached reports whether everything up to pos is durable.
func (f *flusher) reached(pos engine.Position) bool { return uint64(pos) <= f.durable.Load() }

// await calls done when everything up to pos is durable, or when a sync has failed.
func (f *flusher) await(pos engine.Position, done func(error)) {
	if f.reached(pos) {
		done(nil)
		return
	}
	f.mu.Lock()
	closed := f.closed
	if !closed {
		f.waiting = append(f.waiting, waiter{pos, done})
	}
	f.mu.Unlock()
	if closed {
		done(engine.ErrClosed)
		return
	}
	f.wake.Send()
}

// round makes everything durable that is staged, and calls back those that wait for it. If the sync
// fails, they get the error. Later callers wait for another round.
func (f *flusher) round() {
	target := uint64(f.commit())
	var err error
	if target > f.durable.Load() {
		err = f.sync()
		if err == nil {
			f.durable.Store(target)
		}
	}
	var served []waiter
	f.mu.Lock()
	f.waiting = slices.DeleteFunc(f.waiting, func(w waiter) bool {
		if uint64(w.pos) > target {
			return false
		}
		served = append(served, w)
		return true
	})
	f.mu.Unlock()
	for _, w := range served {
		w.done(err)
	}
}

// close ends the goroutine after a last round.
func (f *flusher) close() {
	close(f.stop)
	f.running.Wait()
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	f.round()
}

// Fsync returns the fsync setting.
func (e *Engine) Fsync() engine.Fsync { return e.fsync.Load().(engine.Fsync) }

// SetFsync changes the fsync setting of the running engine. It waits for the disk. If it fails, the
// setting has not changed.
//
// If the new setting is always, all earlier writes are durable when SetFsync returns. A caller of Await
// that waits during the change gets what either of the settings promises.
func (e *Engine) SetFsync(f engine.Fsync) error {
	if err := f.Check(); err != nil {
		return err
	}
	e.setting.Lock()
	defer e.setting.Unlock()
	switch {
	case e.closed.Load():
		return engine.ErrClosed
	case f == e.Fsync():
		return nil
	case f == engine.FsyncAlways:
		return e.syncAlways()
	}
	// This tells the next process that the end of the log may be missing. It must be durable before the
	// end of the log can be missing.
	if err := e.writeRun(f); err != nil {
		return err
	}
	e.disk.always.Store(false)
	e.fsync.Store(f)
	return nil
}

// syncAlways makes syncs of the log real, and then makes up for the earlier ones.
func (e *Engine) syncAlways() error {
	e.disk.always.Store(true)
	err := e.sync()
	if err == nil {
		err = e.writeRun(engine.FsyncAlways)
		if err != nil {
			// The file may already say always, which would mislead the next process.
			err = errors.Join(err, e.writeRun(e.Fsync()))
		}
	}
	if err != nil {
		e.disk.always.Store(false)
		return err
	}
	e.fsync.Store(engine.FsyncAlways)
	return nil
}

func (e *Engine) writeRun(f engine.Fsync) error {
	return run{e.opts.boot, f}.write(e.opts.FS, e.opts.Dir)
}
