package integration

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestKill kills a node at a random moment, again and again, while clients write. After each start, each key must
// have its last acknowledged value, or that of the command whose reply had not come. "rldb check" must find nothing wrong.
func TestKill(t *testing.T) {
	t.Parallel()
	small := map[string][]string{ // so that the engines finish and merge files all the time
		"bitcask": {"--bitcask-segment-size", "64kb"},
		"lsm":     {"--lsm-memtable-size", "1mb"},
	}
	for _, test := range []struct {
		engine, fsync string
		rounds        int // of the short form
	}{
		{"bitcask", "always", 3},
		{"bitcask", "everysec", 2},
		{"bitcask", "no", 2},
		{"lsm", "always", 3},
		{"lsm", "everysec", 2}, // the system has each acknowledged write, and outlives the process
		{"lsm", "no", 2},
	} {
		t.Run(test.engine+"/"+test.fsync, func(t *testing.T) {
			rounds := test.rounds
			if soak() {
				rounds = 20
			}
			dir := t.TempDir()
			o := nodeOptions{engine: test.engine, dir: dir,
				flags: append([]string{"--fsync", test.fsync}, small[test.engine]...)}
			if testingRedis() {
				o = nodeOptions{flags: []string{"--dir", dir, "--appendonly", "yes", "--appendfsync", test.fsync}}
			}
			k := newKillRun(t, o)
			for range rounds {
				k.round(t)
			}
			k.check(t)
			t.Logf("%d writes acknowledged by %d processes, %d of them lost; %d had no reply, %d of them took effect",
				k.acked, rounds, k.lost, k.unanswered, k.applied)
			if k.lost > 0 {
				lostWrite(t, "%d acknowledged writes in all", k.lost)
			}
		})
	}
}

// killRun is a node that is killed again and again, and its clients.
type killRun struct {
	options nodeOptions
	process *process
	writers []*killWriter

	acked, unanswered, applied, lost int // writes; applied: of the unanswered ones
}

func newKillRun(t *testing.T, o nodeOptions) *killRun {
	k := &killRun{options: o, process: startNode(t, o)}
	for i := range 6 {
		k.writers = append(k.writers, newKillWriter(i))
	}
	return k
}

// round lets the clients write until the node is killed, starts it again, and checks the keys.
func (k *killRun) round(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	var running sync.WaitGroup
	var acked atomic.Int64
	killed := make(chan struct{}) // closed just before the kill
	kill := sync.OnceFunc(func() {
		close(killed)
		k.process.kill()
	})
	last := 1 + rand.Int64N(1<<(4+rand.IntN(10))) // often early, sometimes late
	for _, w := range k.writers {
		running.Go(func() {
			err := w.write(ctx, k.process.addr, func() {
				if acked.Add(1) >= last {
					kill()
				}
			})
			select {
			case <-killed:
			default:
				t.Errorf("a write failed before the node was killed: %v", err)
				kill()
			}
		})
	}
	running.Wait()
	k.process.checkExit(t, nil)
	k.acked += int(acked.Load())
	if rand.IntN(3) == 0 {
		k.interruptStart(t)
	}
	if !testingRedis() {
		if c := runCheck(t, k.options.dir); c.code != 0 || c.errs != "" {
			t.Errorf("after a kill, rldb check exits with %d and prints %s%s", c.code, c.out, c.errs)
		}
	}
	k.process = startNode(t, k.options)
	k.check(t)
}

// interruptStart kills a process while it starts, or soon after.
func (k *killRun) interruptStart(t *testing.T) {
	t.Helper()
	cmd := k.options.command(t, freePort(t))
	cmd.SysProcAttr = childAttr()
	must(t, cmd.Start())
	pause(time.Duration(rand.IntN(500)) * time.Millisecond) // a random moment
	must(t, cmd.Process.Kill())
	_ = cmd.Wait() // "killed"
}

// check compares the keys with what the clients know. Then the clients go on from what is there.
func (k *killRun) check(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), toolTimeout)
	defer cancel()
	rdb := killClient(k.process.addr)
	defer rdb.Close()
	for _, w := range k.writers {
		seen, err := w.readKeys(ctx, rdb)
		must(t, err)
		if w.inFlight != nil {
			k.unanswered++
			applied, err := w.inFlightApplied(seen)
			if err != nil {
				t.Error(err)
			}
			if applied {
				k.applied++
			}
		}
		for key := range w.keys {
			lost, err := w.countLost(key, seen[key])
			if err != nil {
				t.Error(err)
			}
			if lost > 0 {
				t.Logf("%s is %v, which %d acknowledged writes had replaced", key, seen[key], lost)
			}
			k.lost += lost
		}
		w.resetTo(seen)
	}
}
