package task

import (
	"context"
	"iter"
	"sync/atomic"
	"time"
)

// maxIdle is the number of coroutines that are kept for later inline tasks, because their stacks
// have grown already.
const maxIdle = 1024

// inline is a coroutine that runs one inline task after another, and the Tasks that they use. One
// goroutine at a time runs it: the one that has changed its state to running. A task that is woken
// while it runs continues on the same goroutine.
//
// A signal of an earlier task may still wake it. That does no harm, because the present task looks
// at its own signals, and waits again.
type inline struct {
	*Real
	task  func(Tasks)
	next  func() (ended, ok bool) // runs the task until it waits or ends
	stop  func()
	yield func(ended bool) bool
	state atomic.Int32
}

// The states of a coroutine.
const (
	running int32 = iota
	woken         // it runs, and must look at its signals once more; or it has no task
	waiting
)

// Inline implements Tasks.
func (r *Real) Inline(f func(Tasks)) {
	t := r.takeIdle()
	if t == nil {
		t = &inline{Real: r}
		t.next, t.stop = iter.Pull(t.serve)
	}
	r.wg.Add(1)
	t.task = f
	t.state.Store(running)
	t.run()
}

// takeIdle returns a coroutine without a task, or nil.
func (r *Real) takeIdle() (t *inline) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last := len(r.mu.idle) - 1; last >= 0 {
		t, r.mu.idle = r.mu.idle[last], r.mu.idle[:last]
	}
	return t
}

// keep keeps a coroutine for later, or ends it.
func (r *Real) keep(t *inline) {
	r.mu.Lock()
	keeps := len(r.mu.idle) < maxIdle && !r.mu.released
	if keeps {
		r.mu.idle = append(r.mu.idle, t)
	}
	r.mu.Unlock()
	if !keeps {
		t.stop()
	}
}

// serve is the coroutine.
func (t *inline) serve(yield func(ended bool) bool) {
	t.yield = yield
	for more := true; more; more = yield(true) {
		t.task(t)
	}
}

// run runs the task until it ends, or waits and nothing has woken it in the meantime.
func (t *inline) run() {
	for {
		if ended, _ := t.next(); ended {
			t.task = nil
			t.state.Store(woken)
			t.keep(t)
			t.wg.Done()
			return
		}
		if t.state.CompareAndSwap(running, waiting) {
			return
		}
		t.state.Store(running)
	}
}

// wake has the task look at its signals: on this goroutine if the task waits.
func (t *inline) wake() {
	for {
		if t.state.CompareAndSwap(waiting, running) {
			t.run()
			return
		}
		if t.state.CompareAndSwap(running, woken) || t.state.Load() == woken {
			return
		}
	}
}

// NewSignal implements Tasks.
func (t *inline) NewSignal() Signal { return &inlineSignal{task: t} }

// inlineSignal is a signal for which one inline task waits.
type inlineSignal struct {
	task *inline
	set  atomic.Bool
}

// Set implements Signal.
func (s *inlineSignal) Set() {
	if !s.set.Swap(true) {
		s.task.wake()
	}
}

// Wait implements Signal.
func (s *inlineSignal) Wait(ctx context.Context, d time.Duration) bool {
	if s.set.Swap(false) {
		return true
	}
	var late *atomic.Bool
	if d >= 0 {
		late = new(atomic.Bool)
		timer := time.AfterFunc(d, func() {
			late.Store(true)
			s.task.wake()
		})
		defer timer.Stop()
	}
	if ctx.Done() != nil {
		defer context.AfterFunc(ctx, s.task.wake)()
	}
	for !s.set.Swap(false) {
		if late != nil && late.Load() || ctx.Err() != nil {
			return false
		}
		s.task.yield(false)
	}
	return true
}
