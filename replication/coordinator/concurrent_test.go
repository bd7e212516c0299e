package coordinator

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// liveNode is a node whose calls end at once, on other goroutines.
type liveNode struct{ *simNode }

func (x liveNode) Write(to Node, w *WriteRequest, done func(WriteAnswer, error)) {
	w = copyRequest(w)
	go func() { done(x.sim.node(to).store1(w), nil) }()
}

func (x liveNode) Hash(to Node, _ uint64, keys []engine.Key, done func(HashAnswer, error)) {
	keys = copyKeys(keys)
	go func() {
		a := HashAnswer{Current: true}
		for _, w := range x.sim.node(to).records(keys) {
			a.Hashes = append(a.Hashes, w.Vector.Hash())
		}
		done(a, nil)
	}()
}

func (x liveNode) Fetch(to Node, _ uint64, keys []engine.Key, done func([]record.Versioned, error)) {
	go func() { done(x.sim.node(to).records(keys), nil) }()
}

func (x liveNode) State(Node) State { return quorum.Up }

// TestManyGoroutines does on many goroutines, for the race detector, what the simulation does on one. All INCRs must be
// counted.
func TestManyGoroutines(t *testing.T) {
	s := newSim(t, 1, three)
	for _, x := range s.nodes {
		x.c.o.Peers, x.c.o.Random = liveNode{x}, rand.Int64N
		x.c.o.Tasks = task.NewReal()
	}
	var wg sync.WaitGroup
	var acked atomic.Int64
	const each = 150
	for client := range 8 {
		wg.Go(func() {
			x, other := s.nodes[0], s.nodes[client%3]
			var w Written
			for i := range each {
				var step sync.WaitGroup
				step.Add(4)
				x.incr("n", func(_ int, err error) {
					if err == nil {
						acked.Add(1)
					}
					step.Done()
				})
				key := fmt.Sprint("k", i%5)
				value := fmt.Sprint(client, " ", i)
				other.setWith(key, value, Call{Written: &w}, func(error) { step.Done() })
				other.get(key, func(string, error) { step.Done() })
				other.c.Get(replica.KeyOf([]byte(key)), Quorum{}, func(Got) { step.Done() })
				step.Wait()
				if i%50 == 0 {
					told := make(chan struct{})
					w.Notify(2, func() { close(told) })
					<-told
				}
			}
		})
	}
	wg.Wait()
	for _, x := range s.nodes {
		x.c.Close()
	}
	got := make(chan string, 1)
	s.nodes[2].get("n", func(v string, err error) { got <- v })
	if n, _ := strconv.ParseInt(<-got, 10, 64); n != acked.Load() || n != 8*each {
		t.Fatalf("%d at last, %d acknowledged of %d", n, acked.Load(), 8*each)
	}
	for i := range 5 {
		key := fmt.Sprint("k", i)
		s.nodes[0].get(key, func(v string, _ error) { got <- v })
		a := <-got
		s.nodes[1].get(key, func(v string, _ error) { got <- v })
		if b := <-got; a != b || a == "" {
			t.Errorf("%s: %q and %q", key, a, b)
		}
	}
	for _, x := range s.nodes {
		x.c.Close() // what goes on after an answer
	}
}

// lonelyNode is a liveNode that only one other node answers.
type lonelyNode struct{ liveNode }

func (x lonelyNode) Hash(to Node, ring uint64, keys []engine.Key, done func(HashAnswer, error)) {
	if to != simID(4) {
		done(HashAnswer{}, errors.New("no connection"))
		return
	}
	x.liveNode.Hash(to, ring, keys, done)
}

// TestFailedReadWhileAReplyArrives lets reads fail while one reply is still under way, for the race detector.
func TestFailedReadWhileAReplyArrives(t *testing.T) {
	s := newSim(t, 2, simOptions{nodes: 5, n: 5, r: 3, w: 3})
	x := s.nodes[0]
	x.c.o.Peers, x.c.o.Random, x.c.o.Tasks = lonelyNode{liveNode{x}}, rand.Int64N, task.NewReal()
	for range 200 {
		failed := make(chan error, 1)
		x.get("k", func(_ string, err error) { failed <- err })
		if <-failed == nil {
			t.Fatal("a read succeeded with two of five owners")
		}
	}
	x.c.Close()
}

// TestWhatIsOnlyReadIsChecked: two transactions run through two owners, and each writes the key that the other one only
// reads. At most one of them may succeed.
func TestWhatIsOnlyReadIsChecked(t *testing.T) {
	both := 0
	eachSeed(t, 60, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, three)
		s.mustSet(0, "{t}a", "0")
		s.mustSet(0, "{t}b", "0")
		s.run()
		done, won := 0, 0
		for i, writes := range []int{0, 1} {
			clean := false
			s.nodes[i].start([]string{"{t}a", "{t}b"}, replica.Write, Call{}, func(x *replica.Txn) {
				v, _ := x.Get(1 - writes)
				clean = string(v) == "0"
				if clean {
					x.Set(writes, []byte("1"), 0)
				}
			}, func(err error) {
				done++
				if err == nil && clean {
					won++
				}
			})
		}
		s.run()
		if done != 2 {
			t.Fatal("not both have ended")
		}
		if won == 2 {
			both++
		}
	})
	if both > 0 {
		t.Errorf("in %d of 60 runs each has overlooked the other", both)
	}
}
