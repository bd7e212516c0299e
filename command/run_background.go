package command

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// background runs jobs that would block a connection loop. At most limit() goroutines run at a
// time, and further jobs wait in a queue. There are never more jobs than clients, because a client
// that waits for a reply runs no other command.
type background struct {
	wg    sync.WaitGroup
	ended atomic.Bool // no client waits for replies any more

	mu      sync.Mutex // guards the fields below
	running int
	queue   []func()
}

// limit returns half of the processors that Go may use, but at least 1. The connection loops need
// the rest.
func (b *background) limit() int { return max(1, runtime.GOMAXPROCS(0)/2) }

func (b *background) start(job func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running >= b.limit() {
		b.queue = append(b.queue, job)
		return
	}
	b.running++
	b.wg.Go(func() {
		for job := job; job != nil; job = b.next() {
			job()
		}
	})
}

// spawn runs a job that others of them may be waiting for, whatever the limit. It returns false after the end.
func (b *background) spawn(job func()) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.ended.Load() {
		b.wg.Go(job)
	}
	return !b.ended.Load()
}

// next returns the next job for a goroutine, or nil if the goroutine should end.
func (b *background) next() func() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) == 0 || b.ended.Load() {
		b.running--
		b.queue = nil
		return nil
	}
	job := b.queue[0]
	b.queue[0] = nil
	b.queue = b.queue[1:]
	return job
}

// Wait waits for all started transactions and background commands. Those that only read stop early.
// It must be called after the last client was disconnected and before the store is closed.
func (s *Server) Wait() {
	s.background.mu.Lock()
	s.background.ended.Store(true)
	s.background.mu.Unlock()
	s.changes.halt()
	s.one.halt()
	s.evictor.close()
	s.starting.end()
	s.seeking.end()
	s.swapping.end()
	s.comparison.first.end()
	s.waits.stopPolling()
	s.background.wg.Wait()
	s.inFlight.Wait()
}

// manyKeys is the most keys that a command may read on a connection loop.
const manyKeys = 10_000

// large reports whether the store has more than manyKeys keys.
func (s *Server) large() bool { return s.store.Keys() > manyKeys }

// runJob runs the job of a command. A small job is first tried at once, with wait = false. If it
// needs to wait it must return replica.ErrWait, and runs again in the background. Other jobs run in
// the background at once. There a job must use neither the call nor its arguments, because the
// handler has returned. The client's next command waits for the reply.
//
// job writes the reply to w, or returns an error for the reply. With wait = true, its changes must
// be committed when it returns.
func (c *call) runJob(small bool, job job) { c.runJobBy(c.srv.background.start, small, job) }

// runWaiting is runJob for a job that mostly waits, such as for other members. It gets a goroutine of its own, so that
// it delays no other job.
func (c *call) runWaiting(job job) { c.runJobBy(c.srv.background.wg.Go, false, job) }

// runJobBy is runJob with the function that starts the job in the background.
func (c *call) runJobBy(start func(func()), small bool, job job) {
	if c.InScript || c.forwarded != nil { // it runs in the background itself
		if err := job(c.W, true); err != nil {
			c.FailInstead(0, storeError(err))
		}
		return
	}
	if small {
		mark := c.W.Len()
		err := job(c.W, false)
		if err == nil {
			return
		}
		if !errors.Is(err, replica.ErrWait) {
			c.FailInstead(mark, storeError(err))
			return
		}
		c.W.Truncate(mark)
	}
	if c.exec != nil {
		c.exec.runInBackground(start, job)
		return
	}
	later := c.s.Later(true)
	srv := c.srv
	name := c.row.full
	tls := c.s.TLS()
	start(func() {
		defer later.Done()
		w := later.Writer()
		if err := srv.guarded(name, func() error { return job(w, true) }); err != nil {
			w.Truncate(0)
			w.Error(srv.unmet(err, nil, tls))
		}
	})
}

// job is the work of a command. wait says whether it may wait.
type job func(w *resp.Writer, wait bool) error

// guarded calls do. It converts a panic to an error, so that the panic ends only the command with
// this name and not the node. See also refusal.
func (s *Server) guarded(name string, do func() error) (err error) {
	defer func() {
		p := recover()
		if _, ok := p.(datatype.TooLarge); ok {
			err = errValueTooLarge
		} else if p != nil {
			s.log.Error("a command panicked", "command", name,
				"panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = errors.New("internal error; see the server's log")
		}
	}()
	return do()
}
