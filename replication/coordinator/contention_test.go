package coordinator

import (
	"strconv"
	"testing"
)

// TestContentionIsNoLossOfQuorum: clients increment one key through three healthy nodes at once. All increments must be
// counted, and none may fail. (Two nodes used to accept each other's record and reject their own: 9 to 27 of 3600
// commands failed.) All messages take about the same time here. Otherwise a reader could bring one command's record to
// a node that is still deciding about another one, and that command could not know whether it was in time.
func TestContentionIsNoLossOfQuorum(t *testing.T) {
	const clients, each = 5, 40
	eachSeed(t, 30, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, three)
		s.fixed, s.steady = int64(seed%3)*200, true
		acked, failed := 0, 0
		for client := range clients {
			x, left := s.nodes[client%3], each
			var next func()
			next = func() {
				left--
				if left < 0 {
					return
				}
				x.incr("n", func(_ int, err error) {
					if err != nil {
						failed++
						t.Logf("seed %d: %v", seed, err)
					} else {
						acked++
					}
					s.after(1+s.rng.Int64N(200), next)
				})
			}
			s.after(s.rng.Int64N(200), next)
		}
		s.run()
		if failed > 0 || acked != clients*each {
			t.Errorf("seed %d: %d of %d commands failed", seed, failed, clients*each)
		}
		for _, x := range s.nodes {
			got := ""
			s.must(func(done func(error)) {
				x.get("n", func(v string, err error) {
					got = v
					done(err)
				})
			})
			if got != strconv.Itoa(acked) {
				t.Errorf("seed %d: node %d has counted %s of %d", seed, x.i, got, acked)
			}
		}
	})
}

// TestWritesOfOneKeyThroughAllNodes: clients write, delete and read one key through all nodes at once, and some
// messages take as long as fifty others. All nodes are healthy, so nearly all commands must succeed. An error says that
// it is not known whether the write was read before a greater one arrived.
func TestWritesOfOneKeyThroughAllNodes(t *testing.T) {
	for _, x := range []struct {
		simOptions
		sets int // of 880 or so, in 100 runs: how many may fail
		dels int // and of 440 or so
	}{{three, 3, 4}, {simOptions{nodes: 5, n: 5, r: 3, w: 3}, 1, 20}} {
		failed, dels := 0, 0
		runs := 100
		if testing.Short() {
			runs = 40
		}
		seeds(t, runs, func(t *testing.T, seed uint64) {
			s := newSim(t, seed, x.simOptions)
			at := int64(0)
			for i := range 22 {
				at += s.rng.Int64N(3_000)
				s.after(at, func() {
					n := s.someNode()
					switch s.rng.IntN(5) {
					case 0, 1:
						n.set("k", strconv.Itoa(i), func(err error) {
							if err != nil {
								failed++
							}
						})
					case 2:
						n.del("k", func(_ bool, err error) {
							if err != nil {
								dels++
							}
						})
					default:
						n.get("k", func(string, error) {})
					}
				})
			}
			s.run()
		})
		t.Logf("%d nodes: %d SETs failed, and %d DELs", x.nodes, failed, dels)
		if failed*100 > x.sets*runs || dels*100 > x.dels*runs {
			t.Errorf("%d nodes: %d SETs failed, and %d DELs", x.nodes, failed, dels)
		}
	}
}
