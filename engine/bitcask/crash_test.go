package bitcask

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// script is a workload that is killed at any I/O call. It remembers the keys after each step, and the last
// step that was acknowledged.
type script struct {
	e     *Engine
	now   map[string]string
	after []map[string]string // by step; after[0] is empty

	written int // steps acknowledged as written
	durable int // steps acknowledged as durable
	always  bool
	edits   bool // the directory has their format
	pos     engine.Position
}

const scriptSlots = 4

func slotOf(name string) uint16 { return uint16(name[len(name)-1]) % scriptSlots }

// step changes several keys. An empty value deletes a key.
func (s *script) step(changes map[string]string) error {
	var keys []engine.Key
	for name := range changes {
		keys = append(keys, placeOf(name).Key(name))
	}
	s.now = maps.Clone(s.now)
	for name, v := range changes {
		s.now[name] = v
		if v == "" {
			delete(s.now, name)
		}
	}
	s.after = append(s.after, s.now)
	var e engine.Engine = s.e
	if len(s.after)%2 == 0 { // so that the log borrows the larger ones: see crashAt
		e = started{s.e}
	}
	pos, err := enginetest.Do(e, engine.Write, keys, func(t *engine.Txn) {
		for i := range t.New {
			t.New[i] = engine.Change{Action: engine.Delete}
			if v := changes[string(keys[i].Name)]; v != "" {
				t.New[i] = engine.Change{Action: engine.Put, Varies: s.edits, Head: []byte(v[:1]), Body: []byte(v[1:])}
			}
		}
	})
	if err != nil {
		return err
	}
	s.pos = max(s.pos, pos)
	return s.acknowledge(len(s.after) - 1)
}

// acknowledge does what a connection loop does, after every third step.
func (s *script) acknowledge(step int) error {
	if step%3 != 0 {
		return nil
	}
	if err := s.e.Flush(); err != nil {
		return err
	}
	if err := enginetest.Await(s.e, s.pos); err != nil {
		return err
	}
	s.written = step
	if s.always {
		s.durable = step
	}
	if step%9 == 0 {
		if err := s.e.Sync(); err != nil {
			return err
		}
		s.durable = step
	}
	return nil
}

// drop drops the entries of a place, as a step.
func (s *script) drop(at enginetest.Place) error {
	s.now = maps.Clone(s.now)
	maps.DeleteFunc(s.now, func(name, _ string) bool { return placeOf(name) == at })
	s.after = append(s.after, s.now)
	return s.e.Drop(at.Slot, at.Space)
}

// run executes some rounds of the script.
func (s *script) run(e *Engine, rounds int) error {
	s.e = e
	if s.edits {
		e.Advance()
		if err := e.format.Upgrade(); err != nil {
			return err
		}
	}
	for i := range rounds {
		value := fmt.Sprint("value ", len(s.after), strings.Repeat("x", i*37%300))
		pair := fmt.Sprint("pair ", len(s.after))
		name := fmt.Sprint("key", i%7)
		changes := []map[string]string{
			{name: value},
			{"left": pair, "right": pair, name: value + "again"},
			{fmt.Sprint("key", (i+3)%7): ""},
			{"gone": value}, {"gone": value + "!"}, {"gone": ""},
		}
		for _, c := range changes {
			if err := s.step(c); err != nil {
				return err
			}
		}
		if i%4 == 3 {
			for _, space := range []uint8{0, otherSpace} {
				if err := s.drop(enginetest.Place{Slot: uint16(i) % scriptSlots, Space: space}); err != nil {
					return err
				}
			}
			e.awaitMerges()
		}
	}
	return nil
}

// awaitMerges makes the keeper merge everything that wins something.
func (e *Engine) awaitMerges() {
	e.keeper.mu.Lock()
	turn := e.keeper.round
	e.keeper.mu.Unlock()
	e.Merge()
	<-turn
}

// held returns the content of an engine.
func held(e *Engine) (map[string]string, error) {
	all := map[string]string{}
	for _, at := range places() {
		records, err := enginetest.ScanAll(e, at, 0, 1<<30, true)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			all[r.Name] = r.Value
		}
	}
	return all, nil
}

// checkKilled checks the content after a kill. It must be that after some step, but not after one before
// the last acknowledged step.
func (s *script) checkKilled(got map[string]string) error {
	for _, want := range s.after[s.written:] {
		if maps.Equal(got, want) {
			return nil
		}
	}
	return fmt.Errorf("the engine holds\n%v\nwhich it never did since step %d of %d:\n%v",
		got, s.written, len(s.after), s.after[s.written])
}

// checkPowerLost checks the content after a power loss. Each key must have a value that it had since the
// last durable step.
func (s *script) checkPowerLost(got map[string]string) error {
	if s.edits { // links make the log end at the first loss
		s.written = s.durable
		return s.checkKilled(got)
	}
	names := map[string]bool{}
	for _, m := range append(s.after[s.durable:], got) {
		for name := range m {
			names[name] = true
		}
	}
	for name := range names {
		ok := false
		for _, want := range s.after[s.durable:] {
			ok = ok || want[name] == got[name]
		}
		if !ok {
			return fmt.Errorf("%q is %q, which it never was since step %d", name, got[name], s.durable)
		}
	}
	return nil
}

// TestCrash ends the script at every I/O call, with every fsync setting, by a kill and by a power loss.
// Sometimes it ends the recovery, too. At every fourth call it also tries a directory without edits.
func TestCrash(t *testing.T) {
	for _, policy := range []engine.Fsync{engine.FsyncAlways, engine.FsyncEverySec, engine.FsyncNo} {
		for _, power := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/power=%v", policy, power), func(t *testing.T) {
				t.Parallel()
				rng := sampler(t)
				stride := 1
				if testing.Short() && !soak() { // each call takes ten times as long with the race detector
					stride = 8
				}
				for n := 1; crashAt(t, policy, power, true, n); n += stride {
					if n%(4*stride) == 1 {
						crashAt(t, policy, power, false, n)
					}
					if n >= everyCall && soak() {
						n += rng.IntN(2*soakStep - 1)
					}
				}
			})
		}
	}
}

// The long form ends the script at every call up to everyCall, and then at a random one of soakStep calls.
// Its script has several thousand, and the cost of each grows with the number of calls before it.
const (
	everyCall = 150
	soakStep  = 40
)

func soak() bool { return os.Getenv("RLDB_SOAK") != "" }

// sampler returns the random numbers with which the long form chooses calls. RLDB_SEED repeats a run.
func sampler(t *testing.T) *rand.Rand {
	seed := rand.Uint64()
	if text := os.Getenv("RLDB_SEED"); text != "" {
		var err error
		seed, err = strconv.ParseUint(text, 10, 64)
		must(t, err)
	}
	if soak() {
		t.Logf("RLDB_SEED=%d", seed)
	}
	return rand.New(rand.NewPCG(seed, 0))
}

// rounds returns the length of the script. It is long enough for several merges.
func rounds() int {
	if soak() {
		return 40
	}
	return 6
}

// crashAt ends the script at the n-th call. It returns false if there are fewer calls.
func crashAt(t *testing.T, policy engine.Fsync, power, edits bool, n int) bool {
	rng := rand.New(rand.NewPCG(uint64(n), 1))
	fs := newMemFS()
	fs.crashAt = n
	o := tiny(Options{Dir: "data", FS: fs, Fsync: policy, ReadPool: 1, Log: slog.New(slog.DiscardHandler)})
	o.SegmentBytes, o.large, o.CacheBytes = 1<<10, 200, int64(n%2)*3000
	s := &script{now: map[string]string{}, after: []map[string]string{{}}, always: policy == engine.FsyncAlways, edits: edits}
	e, err := Open(o)
	if err == nil {
		err = s.run(e, rounds())
		if err == nil { // the last merge may be under way
			eventually(t, "the script has merged", func() bool { return figure(e, "merges") > 0 || fs.isDead() })
		}
		if closed := e.Close(); err == nil {
			err = closed
		}
	}
	crashed := fs.isDead()
	if err != nil && !crashed {
		t.Fatalf("call %d: %v", n, err)
	}
	if err == nil { // the script has ended, and the engine was closed
		s.written, s.durable = len(s.after)-1, len(s.after)-1
	}
	next := func(fs *memFS) *memFS {
		if power {
			return fs.powerLost(rng, policy == engine.FsyncNo && !edits)
		}
		return fs.killed()
	}
	after := next(fs)
	for range rng.IntN(3) { // crashes during the recovery
		after.crashAt = 1 + rng.IntN(12)
		o.FS = after
		if e, err := Open(o); err == nil {
			_ = e.Close()
		}
		after = next(after)
	}
	reopen(t, o, after, s, power, n)
	return crashed
}

func (m *memFS) isDead() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.dead
}

// reopen opens the engine after a crash, checks its content, continues the script, and checks it again.
func reopen(t *testing.T, o Options, fs *memFS, s *script, power bool, n int) {
	t.Helper()
	o.FS, o.Log = fs, nil
	s.pos = 0
	e := open(t, o)
	got, err := held(e)
	if err == nil {
		if power {
			err = s.checkPowerLost(got)
		} else {
			err = s.checkKilled(got)
		}
	}
	if err == nil && got["left"] != got["right"] { // they are in one slot, so a drop removes both
		err = fmt.Errorf("half of a transaction: %q and %q", got["left"], got["right"])
	}
	if err != nil {
		t.Fatalf("killed at call %d: %v", n, err)
	}
	if e.problems.count.Load() > 0 {
		t.Errorf("killed at call %d: %d problems were reported", n, e.problems.count.Load())
	}
	s.after, s.now, s.written = []map[string]string{got}, got, 0
	if err := s.run(e, 3); err != nil {
		t.Fatalf("after call %d: %v", n, err)
	}
	if err := e.Close(); err != nil {
		t.Fatalf("after call %d: Close: %v", n, err)
	}
	e = open(t, o)
	got, err = held(e)
	if err != nil || !maps.Equal(got, s.now) || !e.Clean() {
		t.Fatalf("after call %d and a clean stop: clean %v, error %v, the engine holds\n%v\nwant\n%v",
			n, e.Clean(), err, got, s.now)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}
