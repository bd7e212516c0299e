package command

import (
	"errors"
	"os"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
)

// testEngine returns the engine of the nodes in these tests. With RLDB_TEST_ENGINE=slow every call
// and every reply has to wait for a disk. The results of the tests must be the same (check.sh runs
// them both ways).
func testEngine() engine.Engine {
	if os.Getenv("RLDB_TEST_ENGINE") == "slow" {
		return newSlowEngine()
	}
	return memory.New()
}

// slowEngine is the memory engine behind a simulated disk: no call is executed at once, and results
// become durable a moment later.
type slowEngine struct {
	engine.Engine
	running sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	pos    engine.Position
	starts int               // number of calls of Start
	tries  int               // number of calls of Try
	hold   func(*engine.Txn) // called on the goroutine of each transaction, before it runs
	quick  string            // the key whose transactions run at once
	refuse error             // the error of all writes
	spares int               // except for this many
	lost   error             // the error of Await
	waits  []func(error)     // the Awaits that are held
	holds  bool              // Awaits are held

	// ordered executes writes in the order in which they were started. last is closed when the
	// previous one has ended. ordered must be set before any call.
	ordered bool
	last    chan struct{}
}

func (e *slowEngine) InOrder() bool { return e.ordered }

// Upgraded implements engine.Upgrader.
func (e *slowEngine) Upgraded() bool { return e.Engine.(engine.Upgrader).Upgraded() }

func newSlowEngine() *slowEngine { return &slowEngine{Engine: memory.NewIndex()} }

func (e *slowEngine) Try(t *engine.Txn) bool {
	quick := false
	e.set(func() {
		e.tries++
		quick = e.quick != "" && len(t.Keys) == 1 && string(t.Keys[0].Name) == e.quick
	})
	return quick && e.Engine.Try(t)
}

func (e *slowEngine) TryScan(s *engine.Scan) bool { return false }

func (e *slowEngine) Start(t *engine.Txn) {
	e.mu.Lock()
	e.starts++
	hold, refuse := e.hold, e.refuse
	if e.spares > 0 && t.Mode != engine.Read {
		e.spares, refuse = e.spares-1, nil
	}
	before, over := e.last, make(chan struct{})
	queues := e.ordered && t.Mode != engine.Read
	if queues {
		e.last = over
	}
	e.mu.Unlock()
	e.running.Go(func() {
		defer close(over)
		if queues && before != nil {
			<-before
		}
		if hold != nil {
			hold(t)
		}
		if refuse != nil && t.Mode != engine.Read {
			t.Prepare()
			t.Err = refuse
		} else if !e.Engine.Try(t) {
			t.Err = errors.New("the memory engine waits")
		} else {
			e.mu.Lock()
			if t.Mode != engine.Read {
				e.pos++
			}
			t.Pos = e.pos
			e.mu.Unlock()
		}
		t.Step.Done(t)
	})
}

func (e *slowEngine) StartScan(s *engine.Scan) {
	e.running.Go(func() {
		e.Engine.TryScan(s)
		s.Done(s)
	})
}

func (e *slowEngine) Await(pos engine.Position, done func(error)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.holds {
		e.waits = append(e.waits, done)
		return
	}
	err := e.lost
	e.running.Go(func() { done(err) })
}

// settle ends the held Awaits with err. Later Awaits end in the same way.
func (e *slowEngine) settle(err error) {
	e.mu.Lock()
	e.holds, e.lost = false, err
	waits := e.waits
	e.waits = nil
	e.mu.Unlock()
	for _, done := range waits {
		done(err)
	}
}

func (e *slowEngine) set(change func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	change()
}

func (e *slowEngine) started() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.starts
}

func (e *slowEngine) held() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.waits)
}

func (e *slowEngine) Close() error {
	e.running.Wait()
	return e.Engine.Close()
}
