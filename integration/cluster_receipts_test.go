package integration

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
)

// TestLeaderDiesUnderCommands kills the leader of slot 0 while clients of the other nodes keep it busy. No client may notice:
// each one counts by itself, and must get each number once, without an error.
func TestLeaderDiesUnderCommands(t *testing.T) {
	c := startCluster(t, 4, clusterOptions{engine: "bitcask", flags: forwardingAll})
	leader, others := c.byRole(0, inSlotZero)
	faults := []func(*clusterNode){(*clusterNode).kill}
	for i := 0; soak() && i < 10; i++ {
		faults = append(faults, (*clusterNode).pause, (*clusterNode).kill)
	}
	for round, fault := range faults {
		if leader.process == nil {
			leader.start()
			c.waitHealthy(c.nodes...)
		}
		var over atomic.Bool
		var clients sync.WaitGroup
		counts := make([]atomic.Int64, 4*len(others))
		for i := range counts {
			conn, key := others[i%len(others)].connectTo(0), fmt.Sprint("counter:", round, ":", i)
			clients.Go(func() {
				for !over.Load() {
					n := counts[i].Load() + 1
					args := countingCommand(i/len(others), key, n)
					f, err := conn.do(args...)
					if want := fmt.Sprintf(":%d\r\n", n); err != nil || string(f.raw) != want {
						t.Errorf("%q: the reply is %q, %v; want %q", args, f.raw, err, want)
						return
					}
					counts[i].Store(n)
				}
			})
		}
		goOn := func() {
			for i := range counts {
				from := counts[i].Load()
				eventually(t, agreeTimeout, "the clients go on", func() error {
					if counts[i].Load() < from+5 && !t.Failed() {
						return fmt.Errorf("client %d does not", i)
					}
					return nil
				})
			}
		}
		goOn()
		fault(leader)
		goOn()
		over.Store(true)
		clients.Wait()
		if leader.process != nil {
			leader.kill()
		}
	}
	recovered := 0
	for _, n := range others {
		recovered += n.number("rldb_log_recovered")
	}
	t.Logf("%d faults; the outcomes of %d commands were recovered", len(faults), recovered)
	if recovered == 0 {
		t.Error("no command was under way")
	}
}

// countingCommand returns one of four kinds of commands, whose reply is n if a client sends it as its n-th one.
func countingCommand(kind int, key string, n int64) []string {
	const script = "redis.call('RPUSH', KEYS[2], 'x') return redis.call('INCR', KEYS[1])"
	switch kind {
	case 0:
		return []string{"INCR", inSlotZero + key}
	case 1: // it creates a key each time
		return []string{"INCRBY", fmt.Sprint(inSlotZero, key, ":", n), fmt.Sprint(n)}
	case 2:
		return []string{"EVAL", script, "2", inSlotZero + key, inSlotZero + key + ":list"}
	}
	return []string{"EVAL", script, "2", key, key + ":list"}
}
