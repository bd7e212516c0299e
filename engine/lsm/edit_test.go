package lsm

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/delta"
	"github.com/rldb/rldb/engine/enginetest"
)

// editing opens an engine whose directory allows edits.
func editing(t *testing.T, fs vfs.FS, fsync engine.Fsync) *Engine {
	t.Helper()
	e := on(t, fs, &faults{}, fsync)
	e.Advance()
	must(t, e.format.Upgrade())
	return e
}

// model has the values of keys. The first byte of a name is a digit, which is the slot.
type model map[string]string

func modelKey(name string) engine.Key { return enginetest.Key(uint16(name[0]-'0'), name) }

// change replaces the values of keys in one transaction, in the engine and in the model. An empty value deletes.
func (m model) change(t *testing.T, e *Engine, mode engine.Mode, to model) engine.Position {
	t.Helper()
	var keys []engine.Key
	for name := range to {
		keys = append(keys, modelKey(name))
	}
	pos, err := enginetest.Do(e, mode, keys, func(x *engine.Txn) {
		for i := range x.Keys {
			name := string(x.Keys[i].Name)
			if string(x.Old[i].Value) != m[name] {
				t.Errorf("a write sees a wrong value of %s", name)
			}
			x.New[i] = engine.Change{Action: engine.Put, Body: []byte(to[name])}
			if to[name] == "" {
				x.New[i].Action = engine.Delete
			}
		}
	})
	must(t, err)
	maps.Copy(m, to)
	maps.DeleteFunc(m, func(_, value string) bool { return value == "" })
	return pos
}

// scanned returns the content of the slots that a model uses.
func scanned(t *testing.T, e *Engine) model {
	t.Helper()
	m := model{}
	for slot := range uint16(3) {
		records, err := enginetest.ScanAll(e, enginetest.Place{Slot: slot}, 0, 1000, true)
		must(t, err)
		for _, r := range records {
			m[r.Name] = r.Value
		}
	}
	return m
}

// spliced returns a value with a small change.
func spliced(rng *rand.Rand, value string) string {
	from := rng.IntN(len(value) + 1)
	to := min(from+rng.IntN(20), len(value))
	return value[:from] + noise(rng.IntN(1000), 1+rng.IntN(20)) + value[to:]
}

// TestEditsAgainstModel mixes edits with everything that can come between them and their value. The values
// together are larger than the cache.
func TestEditsAgainstModel(t *testing.T) {
	for seed, fsync := range []engine.Fsync{engine.FsyncAlways, engine.FsyncEverySec} {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		fs := vfs.NewCrashableMem()
		e, m := editing(t, fs, fsync), model{}
		var last engine.Position
		edits := int64(0)
		anyName := func() string { return fmt.Sprint(rng.IntN(3), "key", rng.IntN(12)) }
		for step := range 4000 {
			name, other := anyName(), anyName()
			switch n := rng.IntN(1000); {
			case n < 100 || m[name] == "":
				size := []int{50, 300, 4000, 40_000, 60_000, 70_000}[rng.IntN(6)]
				last = max(last, m.change(t, e, engine.MetaOnly, model{name: noise(step, size)}))
			case n < 130:
				last = max(last, m.change(t, e, engine.Write, model{name: ""}))
			case n < 134:
				must(t, e.Drop(modelKey(name).Slot, 0))
				must(t, e.Sync())
				maps.DeleteFunc(m, func(k, _ string) bool { return k[0] == name[0] })
			case n < 144:
				must(t, e.db.Flush())
			case n < 148:
				must(t, e.db.Compact(t.Context(), slotStart(0), entriesEnd(), false))
			case n < 154:
				must(t, enginetest.Await(e, last))
				edits += e.committer.edits.Load()
				if n < 152 { // a power loss with always, otherwise a kill
					fs = crashed(fs, fsync != engine.FsyncAlways)
				}
				must(t, e.Close())
				e, last = editing(t, fs, fsync), 0
			case n < 170:
				if !maps.Equal(scanned(t, e), m) {
					t.Fatalf("%s, step %d: a scan differs from the model", fsync, step)
				}
			case n < 500:
				must(t, enginetest.Await(e, last))
				wantValue(t, e, modelKey(name).Slot, name, m[name])
			default:
				last = max(last, m.change(t, e, engine.Write, model{name: spliced(rng, m[name]), other: spliced(rng, m[other])}))
			}
		}
		must(t, e.Close())
		if c := e.values; c.dirty.Load() != 0 || c.clean.Load() > c.limit || edits < 500 {
			t.Errorf("%s: %d dirty and %d clean bytes are left after %d edits", fsync, c.dirty.Load(), c.clean.Load(), edits)
		}
		v, err := verify(fs, "dir", func(file string, err error) { t.Errorf("%s: %v", file, err) })
		if err != nil || v.Keys != int64(len(m)) {
			t.Errorf("%s: Verify finds %d of %d keys, error %v", fsync, v.Keys, len(m), err)
		}
	}
}

// TestLogCutAtEveryByte: whatever is left of the log, the directory has the state after some transaction.
func TestLogCutAtEveryByte(t *testing.T) {
	fs := vfs.NewCrashableMem()
	e, m := editing(t, fs, engine.FsyncAlways), model{}
	m.change(t, e, engine.Write, model{"0a": noise(1, 200), "1b": noise(2, 200)})
	must(t, e.Close())
	e = editing(t, fs, engine.FsyncAlways)
	states := []model{maps.Clone(m)}
	for _, to := range []model{
		{"0a": m["0a"] + "x", "1b": "y" + m["1b"]}, {"0a": m["0a"][5:]}, {"0a": "", "1b": m["1b"] + "z"}, {"0a": "new"},
	} {
		must(t, enginetest.Await(e, m.change(t, e, engine.Write, to)))
		states = append(states, maps.Clone(m))
	}
	fs = crashed(fs, false)
	must(t, e.Close())
	name, _, err := newestLog(fs, "dir")
	must(t, err)
	f, err := fs.Open("dir/" + name)
	must(t, err)
	log, err := io.ReadAll(f)
	must(t, err)
	must(t, f.Close())
	reached := 0
	for n := range len(log) + 1 {
		cut := crashed(fs, true)
		writeFile(t, cut, "dir/"+name, slices.Clone(log[:n])) // with the race detector, Pebble's files change the buffer
		got := model{}
		must(t, read(cut, "dir", false, func(r engine.Reader) error {
			for _, name := range []string{"0a", "1b"} {
				entry, err := r.Get(modelKey(name))
				must(t, err)
				if entry.Found {
					got[name] = string(entry.Value)
				}
			}
			return nil
		}))
		i := slices.IndexFunc(states, func(m model) bool { return maps.Equal(m, got) })
		if i != reached && i != reached+1 {
			t.Fatalf("with %d bytes of the log the state is %d, after %d", n, i, reached)
		}
		if i != reached || n%32 == 0 {
			e := editing(t, cut, engine.FsyncAlways)
			if !maps.Equal(scanned(t, e), got) {
				t.Errorf("with %d bytes of the log the engine differs from Read", n)
			}
			must(t, e.Close())
		}
		reached = i
	}
	if reached != len(states)-1 {
		t.Errorf("the whole log gives state %d", reached)
	}
}

// TestDamagedEdit: reads and Verify report an edit that does not fit, and compactions continue.
func TestDamagedEdit(t *testing.T) {
	value := make([]byte, valueHead+200)
	for what, test := range map[string]struct{ value, operand []byte }{
		"a wrong checksum": {value, appendEdit(nil, nil, []byte("other"))},
		"a cut edit":       {value, appendEdit(nil, nil, value)[:3]},
		"a bad difference": {value, appendEdit(nil, []byte{0xff}, value)},
		"no value":         {nil, appendEdit(nil, make([]byte, 40), value)},
	} {
		fs := vfs.NewMem()
		e, k := editing(t, fs, engine.FsyncNo), enginetest.Key(1, "damaged")
		must(t, put(e, 1, "sound", "v"))
		if test.value != nil {
			must(t, e.db.Set(appendKey(nil, &k), test.value, pebble.Sync))
		}
		must(t, e.db.Merge(appendKey(nil, &k), test.operand, pebble.Sync))
		for range 2 {
			_, err := getKey(e, k)
			wantErr(t, what, err, engine.ErrCorrupt)
			must(t, e.db.Compact(t.Context(), slotStart(0), entriesEnd(), false))
		}
		must(t, put(e, 1, "after", "v"))
		must(t, e.Close())
		var reported string
		_, err := verify(fs, "dir", func(_ string, err error) { reported += err.Error() })
		if err != nil || !strings.Contains(reported, `an edit of key "damaged"`) {
			t.Errorf("%s: Verify reports %q, error %v", what, reported, err)
		}
	}
}

// TestEditsAreSmall counts the bytes of the log, and the reads from Pebble. Earlier formats get no edits.
func TestEditsAreSmall(t *testing.T) {
	const changes, size = 2000, 4000
	for _, advanced := range []bool{true, false} {
		e, m := on(t, vfs.NewMem(), &faults{}, engine.FsyncNo), model{"0a": ""}
		if advanced {
			e.Advance()
		}
		must(t, e.format.Upgrade())
		for i := range changes {
			must(t, enginetest.Await(e, m.change(t, e, engine.Write, model{"0a": fmt.Sprint(i) + noise(0, size)})))
		}
		edits, each := e.committer.edits.Load(), e.db.Metrics().WAL.BytesIn/changes
		if advanced && each > 150 || !advanced && edits != 0 || e.reads.Load() != 0 {
			t.Errorf("advanced %v: %d edits, %d bytes a change, %d reads", advanced, edits, each, e.reads.Load())
		}
		must(t, e.Close())
	}
}

// TestDirtyIsBounded: while Pebble stalls, Try accepts writes only up to the bound, and reads continue.
func TestDirtyIsBounded(t *testing.T) {
	o := small("dir")
	o.FS, o.round = vfs.NewMem(), roundBounds
	o.round.dirty = mib
	e := opened(t, o)
	e.committer.mu.Lock()
	value, n := noise(1, 10_000), 0
	for n < 1000 && e.Try(&engine.Txn{
		Keys: []engine.Key{enginetest.Key(uint16(n), "k")}, Mode: engine.Write, Step: &counted{body: []byte(value)},
	}) {
		n++
	}
	if n < 90 || n > mib/len(value)+1 {
		t.Errorf("Try has accepted %d writes", n)
	}
	for slot := range uint16(n) { // more than the cache keeps of clean keys
		wantValue(t, e, slot, "k", value)
	}
	e.committer.mu.Unlock()
	must(t, e.Close())
}

// TestTryDoesNotOvertake: Try refuses a write while a started one has not been executed.
func TestTryDoesNotOvertake(t *testing.T) {
	e := on(t, vfs.NewMem(), &faults{}, engine.FsyncNo)
	write := &engine.Txn{Keys: []engine.Key{enginetest.Key(1, "k")}, Mode: engine.Write, Step: &counted{}}
	startRound(t, e, func() {
		if e.Try(write) {
			t.Error("a write has overtaken a started one")
		}
	})()
	if !e.Try(write) {
		t.Error("Try refuses a write although none is waiting")
	}
	must(t, e.Close())
}

func FuzzApplyEdits(f *testing.F) {
	f.Add([]byte(noise(1, 100)), []byte(noise(1, 120)))
	f.Fuzz(func(t *testing.T, before, after []byte) {
		applyEdits(slices.Clone(before), after) // any bytes as edits
		difference, _ := delta.Append(nil, before, nil, after, 1<<30)
		got, ok := applyEdits(slices.Clone(before), appendEdit(nil, difference, after))
		if !ok || !slices.Equal(got, after) {
			t.Errorf("the edit gives %q, %v; want %q", got, ok, after)
		}
	})
}

// TestChainsOfEditsAreBounded counts the bytes that a read would copy, if no compaction had applied the edits.
func TestChainsOfEditsAreBounded(t *testing.T) {
	const size, changes = 2 * mib, 300
	before, after := make([]byte, size), make([]byte, size)
	after[0] = 1
	var e editor
	whole := 0
	for range changes {
		if e.edit(before, after) == nil {
			whole++
		}
	}
	if copied := changes * size / max(whole, 1); copied > 64*mib || whole == changes {
		t.Errorf("%d of %d changes are stored whole, so a read copies %d bytes", whole, changes, copied)
	}
}

// TestCachedValuesAreNotUsedBytes: the cache of values does not count against maxmemory.
func TestCachedValuesAreNotUsedBytes(t *testing.T) {
	e := on(t, vfs.NewMem(), &faults{}, engine.FsyncNo)
	e.stopKeeper() // so that the figure of the memtables stays
	before := e.UsedBytes()
	must(t, put(e, 1, "k", noise(1, 10_000)))
	if used := e.UsedBytes(); used != before || e.values.bytes() < 10_000 {
		t.Errorf("UsedBytes has grown by %d, with %d bytes in the cache", used-before, e.values.bytes())
	}
	must(t, e.Close())
}
