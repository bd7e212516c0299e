package task

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Tasks runs work that waits. All methods may be called from any task.
type Tasks interface {
	// Now returns the time since some moment in the life of this process, from a monotonic clock.
	Now() time.Duration
	// Go starts a task. f may wait, but only with signals.
	Go(f func())
	// Inline starts a task for which no goroutine has to be woken: it runs on the goroutine that
	// calls Inline and, whenever it has waited, on the one that sets the signal. So f must be as
	// quick as they need, and the callers of Inline and Set must hold no lock that f takes. f may
	// wait only with signals of the Tasks that it is given, and no other task may wait for those.
	Inline(f func(Tasks))
	// After calls f when d has passed, unless stop is called before. f must not wait.
	After(d time.Duration, f func()) (stop func())
	// NewSignal returns a signal that is not set.
	NewSignal() Signal
}

// Signal wakes a task that waits for it. A signal that is set lets one Wait return, and is then no
// longer set. Setting it again before that has no effect.
type Signal interface {
	// Set never waits. It may be called from anywhere.
	Set()
	// Wait returns true when the signal is set. It returns false when d has passed or ctx has
	// ended; a negative d means no limit. Only one task at a time may wait for a signal.
	Wait(ctx context.Context, d time.Duration) bool
}

// Pause waits until d has passed or ctx has ended, and returns the error of ctx.
func Pause(ctx context.Context, t Tasks, d time.Duration) error {
	t.NewSignal().Wait(ctx, d)
	return ctx.Err()
}

// Await starts a call and waits until the call or ctx ends. done may be called once, from anywhere.
// A result that arrives after the end of ctx is dropped.
func Await[T any](ctx context.Context, t Tasks, start func(done func(T, error))) (T, error) {
	var value, none T
	var err error
	ended := t.NewSignal()
	start(func(v T, e error) {
		value, err = v, e
		ended.Set()
	})
	if ended.Wait(ctx, -1) {
		return value, err
	}
	if err := context.Cause(ctx); err != nil {
		return none, err
	}
	return none, context.Canceled // the tasks themselves were stopped
}

// Each calls f for each item, in at most the given number of workers at a time. It returns the
// first error, when no call is running any more. After an error it starts no further calls.
func Each[T any](ctx context.Context, t Tasks, workers int, items []T, f func(context.Context, T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var taken atomic.Int64
	var g Group
	for range min(workers, len(items)) {
		g.Go(t, func() {
			for i := int(taken.Add(1)); i <= len(items) && ctx.Err() == nil; i = int(taken.Add(1)) {
				if err := f(ctx, items[i-1]); err != nil {
					cancel(err)
				}
			}
		})
	}
	g.Wait()
	return context.Cause(ctx)
}

// Group waits for several tasks. The zero Group is ready to use. Only the task that waits may call
// its methods.
type Group struct {
	left []Signal
}

// Go starts a task that belongs to the group.
func (g *Group) Go(t Tasks, f func()) {
	done := t.NewSignal()
	g.left = append(g.left, done)
	t.Go(func() {
		defer done.Set()
		f()
	})
}

// Wait waits until all tasks of the group have ended.
func (g *Group) Wait() {
	for _, done := range g.left {
		done.Wait(context.Background(), -1)
	}
	g.left = nil
}

// Real runs each task as a goroutine and uses the system's clock.
type Real struct {
	began time.Time
	wg    sync.WaitGroup
	mu    struct {
		sync.Mutex
		idle     []*inline // without a task
		released bool      // no more are kept
	}
}

// NewReal returns a Real whose Now starts at zero.
func NewReal() *Real { return &Real{began: time.Now()} }

// Now implements Tasks.
func (r *Real) Now() time.Duration { return time.Since(r.began) }

// Go implements Tasks.
func (r *Real) Go(f func()) { r.wg.Go(f) }

// After implements Tasks.
func (r *Real) After(d time.Duration, f func()) (stop func()) {
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// NewSignal implements Tasks.
func (r *Real) NewSignal() Signal { return make(flag, 1) }

// Close waits until all tasks have ended. The caller must have told them to stop.
func (r *Real) Close() {
	r.wg.Wait()
	r.Release()
}

// Release ends the goroutines that are kept for later inline tasks, and keeps no more. Unlike Close it does not wait, so
// tasks may still be started.
func (r *Real) Release() {
	r.mu.Lock()
	r.mu.released = true
	r.mu.Unlock()
	for t := r.takeIdle(); t != nil; t = r.takeIdle() {
		t.stop()
	}
}

// flag is a signal. It is set while the channel is not empty.
type flag chan struct{}

// Set implements Signal.
func (f flag) Set() {
	select {
	case f <- struct{}{}:
	default:
	}
}

// Wait implements Signal.
func (f flag) Wait(ctx context.Context, d time.Duration) bool {
	select {
	case <-f:
		return true
	default:
	}
	var end <-chan time.Time
	if d >= 0 {
		t := time.NewTimer(d)
		defer t.Stop()
		end = t.C
	}
	select {
	case <-f:
		return true
	case <-end:
	case <-ctx.Done():
	}
	return false
}
