package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// checkedLoad is eight clients that write all the time and record what they were told, so that checkWrites can
// compare that with what the keys hold in the end.
type checkedLoad struct {
	writers []*checkedWriter
	acked   atomic.Int64 // acknowledged writes
	stop    chan struct{}
	running sync.WaitGroup

	mu        sync.Mutex // guards what follows
	phases    []loadPhase
	failed    []string
	ambiguous []string // commands on keys with several writers that ended with NOQUORUM
}

// loadPhase is a part of a load whose latencies are reported together.
type loadPhase struct {
	name      string
	latencies []time.Duration
}

// The keys of a checkedLoad: some that one client writes, some that all clients write, and counters.
const (
	loadWriters  = 8
	loadOwnKeys  = 8 // of each writer
	loadShared   = 12
	loadCounters = 8
)

func loadKeys() []string {
	var keys []string
	for w := range loadWriters {
		for i := range loadOwnKeys {
			keys = append(keys, ownKey(w, i))
		}
	}
	for i := range loadShared {
		keys = append(keys, fmt.Sprintf("shared:%d", i))
	}
	for i := range loadCounters {
		keys = append(keys, fmt.Sprintf("counter:%d", i))
	}
	return keys
}

func ownKey(w, i int) string { return fmt.Sprintf("own:%d:%d", w, i) }

// startCheckedLoad starts the clients.
func startCheckedLoad(c *testCluster) *checkedLoad {
	l := &checkedLoad{stop: make(chan struct{})}
	began := time.Now()
	for i := range loadWriters {
		w := &checkedWriter{
			id: i, load: l, began: began, rdb: c.countingClient(),
			rng: rand.New(rand.NewPCG(uint64(i), 2)), last: map[string]clientWrite{},
		}
		l.writers = append(l.writers, w)
		l.running.Go(w.run)
	}
	return l
}

// waitAcked waits until the given number of further writes are acknowledged.
func (l *checkedLoad) waitAcked(t testing.TB, more int64) {
	t.Helper()
	want := l.acked.Load() + more
	eventually(t, repairTimeout, fmt.Sprintf("%d more writes are acknowledged", more), func() error {
		if n := l.acked.Load(); n < want {
			return fmt.Errorf("%d are missing", want-n)
		}
		return nil
	})
}

// end stops the clients and returns their writes.
func (l *checkedLoad) end(t testing.TB) []clientWrite {
	t.Helper()
	close(l.stop)
	l.running.Wait()
	var all []clientWrite
	staleReads := 0
	for _, w := range l.writers {
		all = append(all, w.history...)
		staleReads += w.staleReads
		if w.uncounted > 0 {
			t.Errorf("client %d: countingHook has missed %d acknowledged commands", w.id, w.uncounted)
		}
		for _, text := range w.unexpected[:min(3, len(w.unexpected))] {
			t.Errorf("no failure of a node explains this reply: %s", text)
		}
	}
	t.Logf("%d reads missed the last write of the only client that writes the key; "+
		"with sloppy quorums that may happen while owners are down", staleReads)
	return all
}

// startPhase begins a phase.
func (l *checkedLoad) startPhase(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.phases = append(l.phases, loadPhase{name: name})
}

// record notes the latency of a command, and its error.
func (l *checkedLoad) record(d time.Duration, a *attempts, key string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	phase := "before the first phase"
	if n := len(l.phases); n > 0 {
		phase = l.phases[n-1].name
		l.phases[n-1].latencies = append(l.phases[n-1].latencies, d)
	}
	if err == nil && a.redirectedTooOften() {
		err = errors.New("it was redirected more often than go-redis follows by default")
	}
	switch {
	case err == nil:
	case strings.HasPrefix(err.Error(), noQuorum+" ") && !strings.HasPrefix(key, "own:"):
		l.ambiguous = append(l.ambiguous, fmt.Sprintf("%s %s: %v", a.command, key, err))
	default:
		l.failed = append(l.failed, fmt.Sprintf("%s: %s %s failed after %v: %v\nits attempts:\n%s",
			phase, a.command, key, d.Round(time.Millisecond), err, strings.Join(a.log, "\n")))
	}
}

// latencies returns a table with a line for each phase.
func (l *checkedLoad) latencies() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var b strings.Builder
	for _, p := range l.phases {
		slices.Sort(p.latencies)
		quantile := func(q float64) time.Duration {
			if len(p.latencies) == 0 {
				return 0
			}
			return p.latencies[min(len(p.latencies)-1, int(q*float64(len(p.latencies))))].Round(10 * time.Microsecond)
		}
		fmt.Fprintf(&b, "%-36s %6d commands, p50 %v, p99 %v, longest %v\n", p.name, len(p.latencies), quantile(0.5),
			quantile(0.99), quantile(1))
	}
	return b.String()
}

// checkFailures fails the test if a command failed in spite of the client's retries. One command may end with
// NOQUORUM, if other clients write its key at the same moment: docs/BUGS.md says why.
func (l *checkedLoad) checkFailures(t *testing.T) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.ambiguous) > 1 {
		t.Errorf("%d commands on keys with several writers ended with NOQUORUM, want at most 1: %.1000q",
			len(l.ambiguous), l.ambiguous)
	}
	for _, text := range l.failed[:min(10, len(l.failed))] {
		t.Error(text)
	}
	if len(l.failed) > 0 {
		t.Errorf("%d commands failed, want none", len(l.failed))
	}
}

// checkedWriter is a client of a checkedLoad. It sends one command at a time.
type checkedWriter struct {
	id         int
	load       *checkedLoad
	began      time.Time
	rdb        *redis.ClusterClient
	rng        *rand.Rand
	number     int // of the last value
	history    []clientWrite
	last       map[string]clientWrite // the last write of each own key
	staleReads int                    // reads of own keys that missed the last write
	unexpected []string               // errors that no failure of a node explains
	uncounted  int                    // acknowledged commands that countingHook has not seen
}

func (w *checkedWriter) run() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-w.load.stop:
			return
		case <-tick.C:
		}
		switch n := w.rng.IntN(20); {
		case n < 7:
			w.set(ctx, ownKey(w.id, w.rng.IntN(loadOwnKeys)))
		case n < 8:
			w.write(ctx, clientWrite{kind: writeDelete, key: ownKey(w.id, w.rng.IntN(loadOwnKeys))})
		case n < 12:
			w.set(ctx, fmt.Sprintf("shared:%d", w.rng.IntN(loadShared)))
		case n < 13:
			w.write(ctx, clientWrite{kind: writeDelete, key: fmt.Sprintf("shared:%d", w.rng.IntN(loadShared))})
		case n < 17:
			w.write(ctx, clientWrite{kind: writeIncr, key: fmt.Sprintf("counter:%d", w.rng.IntN(loadCounters))})
		default:
			w.read(ctx, ownKey(w.id, w.rng.IntN(loadOwnKeys)))
		}
	}
}

func (w *checkedWriter) set(ctx context.Context, key string) {
	w.number++
	w.write(ctx, clientWrite{kind: writeSet, key: key, value: fmt.Sprintf("%d/%d", w.id, w.number)})
}

// write sends a command and adds it to the history.
func (w *checkedWriter) write(ctx context.Context, x clientWrite) {
	a := &attempts{command: [...]string{writeSet: "set", writeDelete: "del", writeIncr: "incr"}[x.kind], began: w.began}
	ctx = context.WithValue(ctx, attemptsKey{}, a)
	began := time.Now()
	var err error
	switch x.kind {
	case writeSet:
		err = w.rdb.Set(ctx, x.key, x.value, 0).Err()
	case writeDelete:
		err = w.rdb.Del(ctx, x.key).Err()
	case writeIncr:
		x.count, err = w.rdb.Incr(ctx, x.key).Result()
	}
	w.load.record(time.Since(began), a, x.key, err)
	x.began = a.last
	x.ended = never
	x.acked = err == nil
	x.sent = a.done + a.unknown
	if x.acked {
		w.load.acked.Add(1)
		if a.done == 0 {
			w.uncounted++
		}
		if a.unknown == 0 {
			x.ended = time.Since(w.began)
		}
	}
	if unexpectedError(err) {
		w.unexpected = append(w.unexpected, fmt.Sprintf("%+v: %v", x, err))
	}
	w.history = append(w.history, x)
	if strings.HasPrefix(x.key, "own:") && (x.acked || x.sent > 0) {
		w.last[x.key] = x
	}
}

// read reads an own key. If the outcome of its last write is known, it must show that.
func (w *checkedWriter) read(ctx context.Context, key string) {
	began := time.Now()
	a := &attempts{command: "get", began: w.began}
	got, err := w.rdb.Get(context.WithValue(ctx, attemptsKey{}, a), key).Result()
	exists := err == nil
	if errors.Is(err, redis.Nil) {
		err = nil
	}
	w.load.record(time.Since(began), a, key, err)
	last, written := w.last[key]
	if err != nil || !written || last.ended == never {
		return
	}
	if exists != (last.kind == writeSet) || (exists && got != last.value) {
		w.staleReads++
	}
}

// readFinal reads keys from each of their owners, whose copies must be the same, and through each node.
func (c *testCluster) readFinal(keys []string) map[string]finalValue {
	c.t.Helper()
	all := map[string]finalValue{}
	must(c.t, eachOwnCopy(c.nodes, func(n *clusterNode, x *conn) error {
		for _, key := range keys {
			f, err := x.do("GET", key)
			if err != nil {
				return err
			}
			if f.movedTo() != "" {
				continue
			}
			if f.isError() {
				return fmt.Errorf("the reply to GET %s is %q", key, f.raw)
			}
			v, err := x.versionsOf(key)
			if err != nil {
				return err
			}
			mine := finalValue{exists: !f.null, get: f.str(), values: v.sorted()}
			if first, ok := all[key]; ok && (first.exists != mine.exists || first.get != mine.get ||
				!slices.Equal(first.values, mine.values)) {
				c.t.Errorf("the copy of %s on %s is %+v, and another owner's is %+v", key, n.name, mine, first)
			}
			all[key] = mine
		}
		return nil
	}))
	for _, n := range c.nodes {
		for _, key := range keys {
			if f := n.mustDoRouted("GET", key); f.null == all[key].exists || f.str() != all[key].get {
				c.t.Errorf("through %s, GET %s returns %q, but its owners hold %+v", n.name, key, f.raw, all[key])
			}
		}
	}
	return all
}

// checkWrites waits until all copies are the same, and compares them with the writes of a checkedLoad.
func (c *testCluster) checkWrites(t *testing.T, writes []clientWrite) {
	t.Helper()
	c.waitHealthy(c.nodes...)
	keys := loadKeys()
	c.waitSameCopies(keys...)
	checkWrites(writes, c.readFinal(keys)).report(t)
}
