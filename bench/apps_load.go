package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	appClients   = 8                // clients of a row
	appDepth     = 8                // operations in a pipeline of a row
	fillDepth    = 64               // operations in a pipeline of a fill
	produceEvery = time.Millisecond // pause of a producer
	produceFor   = 10               // a producer stops after this many times the duration of a run
)

// app sends the operations of rows and fills to a running subject. Its connections are closed when ctx ends.
type app struct {
	ctx   context.Context
	c     *cluster
	n     int          // the size
	slots *slotMap     // nil if the first node serves all keys
	next  atomic.Int64 // number of the next operation
}

func newApp(ctx context.Context, c *cluster, n int) (a *app, err error) {
	a = &app{ctx: ctx, c: c, n: n}
	if c.slots {
		a.slots, err = slotMapOf(ctx, c.nodes[0].addr)
	}
	return a, err
}

// user is a client of an application. It has a connection to each node that it needs, and belongs to one goroutine.
type user struct {
	*app
	key     word
	steps   []*template
	op      operation
	args    [][]byte
	links   map[string]*link
	pending []request // in the order of the commands
}

// link is a connection, and the commands that were not sent yet.
type link struct {
	*client
	batch []byte
}

// request is a command whose reply was not read yet.
type request struct {
	link *link
	step *template
}

// users returns some clients whose operations consist of the given steps.
func (a *app) users(clients int, key string, steps []step) (all []*user, err error) {
	compiledKey, err := compileWord(key, a.n)
	if err != nil {
		return nil, err
	}
	compiled, err := compileSteps(steps, a.n)
	if err != nil {
		return nil, err
	}
	for i := range clients {
		u := &user{app: a, key: compiledKey, steps: compiled, op: operation{client: i}, links: map[string]*link{}}
		all = append(all, u)
	}
	return all, nil
}

// begin starts the next operation, and returns the connection to the node of its key.
func (u *user) begin() (*link, error) {
	u.op.i = int(u.next.Add(1) - 1)
	u.op.key = u.key.append(u.op.key[:0], &u.op)
	addr := u.c.nodes[0].addr
	if u.slots != nil {
		addr = u.slots[slotOf(u.op.key)]
	}
	if u.links[addr] == nil {
		c, err := dial(u.ctx, addr)
		if err != nil {
			return nil, err
		}
		u.links[addr] = &link{client: c}
	}
	return u.links[addr], nil
}

func (u *user) queue(l *link, t *template) {
	u.args = t.arguments(u.args, &u.op)
	l.batch = appendCommand(l.batch, u.args...)
	u.pending = append(u.pending, request{l, t})
}

// flush sends the queued commands and checks their replies.
func (u *user) flush() error {
	for _, l := range u.links {
		if len(l.batch) == 0 {
			continue
		}
		if err := l.write(l.batch); err != nil {
			return err
		}
		l.batch = l.batch[:0]
	}
	for _, r := range u.pending {
		if err := r.link.skim(&u.op.previous); err != nil {
			return fmt.Errorf("%.60q: %w", r.step.send, err)
		}
		if err := r.step.check(&u.op.previous); err != nil {
			return err
		}
	}
	u.pending = u.pending[:0]
	return nil
}

// pipeline sends some operations at once.
func (u *user) pipeline(depth int) error {
	for range depth {
		l, err := u.begin()
		if err != nil {
			return err
		}
		for _, t := range u.steps {
			u.queue(l, t)
		}
	}
	return u.flush()
}

// stepwise runs one operation, and waits for the reply to each step.
func (u *user) stepwise() error {
	l, err := u.begin()
	if err != nil {
		return err
	}
	for _, t := range u.steps {
		u.queue(l, t)
		if err := u.flush(); err != nil {
			return err
		}
	}
	return nil
}

// fill creates data.
func (a *app) fill(fills []appFill) error {
	for _, f := range fills {
		left, err := amount(f.count, a.n)
		if err != nil {
			return err
		}
		users, err := a.users(1, f.key, f.steps)
		if err != nil {
			return err
		}
		for a.next.Store(0); left > 0; left -= fillDepth {
			if err := users[0].pipeline(min(left, fillDepth)); err != nil {
				return fmt.Errorf("filling: %w", err)
			}
		}
	}
	return nil
}

// appLoad is a row whose clients are ready.
type appLoad struct {
	row      appRow
	group    *group // runs the workers; its context ends after the first failure
	users    []*user
	producer *user         // nil if the row has none
	finished chan struct{} // gets a value for each job that a worker has finished
}

// withRow prepares a row at the size n, calls f, and then closes the row's connections and waits for its workers.
func withRow(ctx context.Context, c *cluster, r appRow, n int, f func(*appLoad) error) error {
	l := &appLoad{row: r, group: newGroup(ctx), finished: make(chan struct{}, n*min(len(r.workers), 1))}
	err := l.start(c, n)
	if err == nil {
		err = f(l)
	}
	l.group.cancel(err)
	_ = l.group.wait() // a worker's failure during f has also failed f
	return err
}

func (l *appLoad) start(c *cluster, n int) error {
	r := l.row
	a, err := newApp(l.group.ctx, c, n)
	if err != nil {
		return err
	}
	if err := a.fill(r.before); err != nil {
		return err
	}
	a.next.Store(time.Now().UnixMicro() * 10) // above the numbers of all previous runs
	l.users, err = a.users(cmp.Or(r.clients, appClients), r.key, r.steps)
	if err != nil {
		return err
	}
	if r.producer != nil {
		producers, err := a.users(1, r.key, r.producer)
		if err != nil {
			return err
		}
		l.producer = producers[0]
	}
	if r.workers != nil {
		return l.startWorkers(a)
	}
	return nil
}

// startWorkers starts a.n workers, and returns when all of them wait.
func (l *appLoad) startWorkers(a *app) error {
	workers, err := a.users(a.n, l.row.key, l.row.workers)
	if err != nil {
		return err
	}
	if err := a.awaitBlocked(0); err != nil { // a worker of the previous run would take a job with it
		return err
	}
	for _, w := range workers {
		l.group.run(func() error {
			for {
				if err := w.stepwise(); err != nil {
					return err
				}
				select {
				case l.finished <- struct{}{}:
				case <-a.ctx.Done():
					return nil
				}
			}
		})
	}
	return a.awaitBlocked(a.n)
}

// awaitBlocked waits until the nodes have that many blocked clients together.
func (a *app) awaitBlocked(want int) error {
	for began := time.Now(); ; {
		blocked := 0
		for _, addr := range a.c.used() {
			info, _ := ask(a.ctx, addr, "INFO", "clients") // a busy node is asked again
			its, _ := strconv.Atoi(field(fmt.Sprint(info), "blocked_clients"))
			blocked += its
		}
		switch {
		case blocked == want:
			return nil
		case time.Since(began) > 4*answerLimit:
			return fmt.Errorf("%d clients wait, want %d", blocked, want)
		case pause(a.ctx, 10*time.Millisecond) != nil:
			return context.Cause(a.ctx)
		}
	}
}

// run keeps the clients busy for about d, and returns the number of their operations. Each client does at least one.
func (l *appLoad) run(d time.Duration) (int64, error) {
	late := time.AfterFunc(produceFor*d+answerLimit, func() { l.group.cancel(fmt.Errorf("no reply in %v", answerLimit)) })
	defer late.Stop()
	var ops, active atomic.Int64
	active.Store(int64(len(l.users)))
	g, began := newGroup(l.group.ctx), time.Now()
	for _, u := range l.users {
		g.run(func() error {
			defer active.Add(-1)
			for {
				done, err := l.operate(u)
				ops.Add(int64(done))
				if err != nil || g.ctx.Err() != nil || time.Since(began) > d {
					return err
				}
			}
		})
	}
	if l.producer != nil {
		g.run(func() (err error) {
			for err == nil && active.Load() > 0 && time.Since(began) < produceFor*d {
				err = cmp.Or(l.producer.stepwise(), pause(g.ctx, produceEvery))
			}
			return err
		})
	}
	err := g.wait()
	return ops.Load(), err
}

// operate runs a pipeline or a single operation, and returns the number of operations.
func (l *appLoad) operate(u *user) (int, error) {
	if !l.row.stepwise {
		return appDepth, u.pipeline(appDepth)
	}
	if err := u.stepwise(); err != nil || l.row.workers == nil {
		return 1, err
	}
	select {
	case <-l.finished:
		return 1, nil
	case <-u.ctx.Done():
		return 0, context.Cause(u.ctx)
	}
}
