package bitcask

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// openEdited opens an engine whose directory has the format of edits.
func openEdited(t testing.TB, o Options) *Engine {
	t.Helper()
	e := open(t, o)
	e.Advance()
	must(t, e.format.Upgrade())
	return e
}

// modify replaces the values of some keys by what f makes of them, in one transaction. It asks for all but the first
// key while it decides, as for pages. The meta of a value is its start.
func modify(e *Engine, f func(old string) string, names ...string) error {
	pos, err := enginetest.Do(e, engine.Write, []engine.Key{placeOf(names[0]).Key(names[0])}, func(t *engine.Txn) {
		for _, name := range names[1:] {
			if _, ok := t.More(placeOf(name).Key(name)); !ok {
				return
			}
		}
		for i := range t.New {
			t.New[i] = engine.Change{Action: engine.Put, Varies: true, Body: []byte(f(string(t.Old[i].Value)))}
			copy(t.New[i].Meta[:], t.New[i].Body)
		}
	})
	return errors.Join(err, e.Flush(), enginetest.Await(e, pos))
}

func appending(text string) func(string) string { return func(old string) string { return old + text } }

// text returns n letters that depend on a seed.
func text(seed, n int) string {
	rng := rand.New(rand.NewPCG(uint64(seed), 7))
	b := make([]byte, n)
	for i := range b {
		b[i] = 'a' + byte(rng.IntN(26))
	}
	return string(b)
}

// changing returns a change of a few bytes that keeps the length.
func changing(seed int) func(string) string {
	return func(old string) string {
		at := seed * 7919 % (len(old) - 4)
		return old[:at] + text(seed, 4) + old[at+4:]
	}
}

// wantCounts compares the counters of resident values with the index, while the engine is idle.
func wantCounts(t *testing.T, e *Engine) {
	t.Helper()
	eventually(t, "the counters agree with the index", func() bool {
		var count, live, dirtyBytes int64
		for _, at := range places() {
			e.index.TryScan(&engine.Scan{Slot: at.Slot, Space: at.Space, Values: true, Visit: visitFunc(func(k engine.Key, x engine.Entry) {
				loc, r := splitLocation(x.Value)
				count += int64(min(len(r), 1))
				live += int64(len(k.Name)+metaSize) + r.size(loc)
				dirtyBytes += r.dirtySize(&k)
			})})
		}
		return count == e.hot.count.Load() && live == e.ledger.live.Load() && dirtyBytes == e.ledger.dirty.Load()
	})
}

type visitFunc func(engine.Key, engine.Entry)

func (f visitFunc) Visit(k engine.Key, e engine.Entry) bool {
	f(k, e)
	return true
}

// TestEditsAgainstAModel mixes edits with everything that can supersede them, in caches of several sizes.
func TestEditsAgainstAModel(t *testing.T) {
	seeds := 12
	if soak() {
		seeds = 600
	}
	for seed := range seeds {
		rng := rand.New(rand.NewPCG(uint64(seed), 3))
		o := quiet(newMemFS())
		o.CacheBytes = []int64{8 << 10, 16 << 10, 1 << 20}[seed%3]
		e, model := openEdited(t, o), map[string]string{}
		for step := range 600 {
			name, other := fmt.Sprint("key", rng.IntN(30)), fmt.Sprint("page", rng.IntN(10))
			switch n := rng.IntN(100); {
			case n < 75:
				f := func(old string) string {
					if len(old) < 20 || len(old) > 600 {
						return text(step, 20+step%400)
					}
					return changing(step)(old)[step%3:] + text(step, step%9)
				}
				must(t, modify(e, f, name, other))
				model[name], model[other] = f(model[name]), f(model[other])
			case n < 82:
				model[name] = text(step, 300)
				must(t, set(e, name, model[name]))
			case n < 87:
				delete(model, name)
				must(t, del(e, name))
			case n < 88:
				maps.DeleteFunc(model, func(n, _ string) bool { return placeOf(n) == placeOf(name) })
				must(t, e.Drop(placeOf(name).Slot, placeOf(name).Space))
			case n < 90:
				e.awaitMerges()
			case n < 92:
				kill(t, e)
				e = openEdited(t, o)
			case n < 93:
				must(t, e.Close())
				e = openEdited(t, o)
			default:
				want(t, e, name, model[name])
			}
		}
		wantCounts(t, e)
		kill(t, e)
		wantStopped(t, o, model)
	}
}

// wantStopped checks a stopped engine with Verify and Read.
func wantStopped(t *testing.T, o Options, model map[string]string) {
	t.Helper()
	_, err := Verify(o.Dir, o.FS, func(p Problem) { t.Errorf("Verify: %v", p) })
	must(t, err)
	must(t, Read(o.Dir, o.FS, func(r engine.Reader) error {
		for name, value := range model {
			x, err := r.Get(placeOf(name).Key(name))
			if err != nil || string(x.Value) != value || x.Meta != (engine.Meta{7}) && !bytes.HasPrefix(x.Value, x.Meta[:]) {
				t.Errorf("Read: %s is %q with the meta %q, %v; want %q", name, x.Value, x.Meta, err, value)
			}
		}
		return nil
	}))
}

// history writes values and edits to several segments, and returns the files of a killed engine and its states.
func history(t *testing.T, segmentBytes int64) (Options, []map[string]string) {
	o := quiet(newMemFS())
	o.SegmentBytes = segmentBytes
	e, states := openEdited(t, o), []map[string]string{{}}
	for step := range 12 {
		f, names := changing(step), []string{"left", "right", "key1"}[step%2:]
		if step < 2 {
			f = appending(text(step, 50))
		}
		must(t, modify(e, f, names...))
		state := maps.Clone(states[step])
		for _, name := range names {
			state[name] = f(state[name])
		}
		states = append(states, state)
	}
	if figure(e, "dirty_bytes") == 0 {
		t.Fatal("the log has no edits")
	}
	kill(t, e)
	return o, states
}

// TestEditsCutAtEveryByte: a start finds the state after the last whole transaction.
func TestEditsCutAtEveryByte(t *testing.T) {
	o, states := history(t, 1<<20)
	files, name := o.FS.(*memFS), "data/"+segmentName(1)
	last, seen := 0, map[int]bool{}
	for size := int(headerSize); size <= len(files.contents(name)); size++ {
		cut := files.killed()
		cut.names[name].Truncate(size)
		o.FS = cut
		e := open(t, o)
		got, err := held(e)
		i := slices.IndexFunc(states, func(s map[string]string) bool { return maps.Equal(s, got) })
		if err != nil || i < last || e.problems.count.Load() > 0 {
			t.Fatalf("%d bytes: state %d after state %d, %d problems, error %v", size, i, last, e.problems.count.Load(), err)
		}
		last, seen[i] = i, true
		must(t, e.Close())
	}
	if len(seen) != len(states) {
		t.Errorf("%d of %d states were found", len(seen), len(states))
	}
}

// TestLostEdit: an edit is never applied to another value than its own, and the loss is reported until the key is written.
func TestLostEdit(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes = 1 << 20
	e, value := openEdited(t, o), text(1, 200)
	must(t, modify(e, appending(value), "key1", "key2"))
	for _, added := range []string{"first", "second", "third"} {
		must(t, modify(e, appending(added), "key1"))
		must(t, modify(e, appending("."), "key2"))
	}
	for range 3 { // sync points, without which the damage would be the torn end
		must(t, errors.Join(set(e, "filler", text(2, syncPointEvery)), e.Sync()))
	}
	kill(t, e)
	name := "data/" + segmentName(1)
	fs.flip(name, int64(bytes.Index(fs.contents(name), []byte("second"))))
	var found []string
	_, err := Verify(o.Dir, fs, func(p Problem) { found = append(found, p.What) })
	if err != nil || len(found) != 2 || found[0] != "damaged value" || !strings.Contains(found[1], "was lost") {
		t.Errorf("Verify has found %q, %v", found, err)
	}
	for round := range 2 {
		e = open(t, o)
		if got, err := get(e, "key1"); !errors.Is(err, engine.ErrCorrupt) {
			t.Errorf("the key is %q, %v", got, err)
		}
		want(t, e, "key2", value+"...")
		if round > 0 {
			want(t, e, "key4", "later")
		}
		must(t, e.unpin(e.segments.ordered())) // the damaged value must not pass for the torn end of the log
		must(t, set(e, "key4", "later"))
		kill(t, e)
	}
	e = open(t, o)
	must(t, set(e, "key1", "new"))
	want(t, e, "key1", "new")
	must(t, e.Close())
}

// TestDamagedReplayStart: without the file REPLAY, a start reads all segments.
func TestDamagedReplayStart(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	e := openEdited(t, o)
	must(t, modify(e, appending(text(1, 3000)), "key1"))
	must(t, modify(e, appending("!"), "key1"))
	e.Merge()
	eventually(t, "the file exists", func() bool { return fs.Has(replayName) })
	kill(t, e)
	fs.flip("data/"+replayName, int64(len(replayMagic)))
	e = open(t, o)
	want(t, e, "key1", text(1, 3000)+"!")
	if n := e.problems.count.Load(); n != 1 {
		t.Errorf("%d problems were reported", n)
	}
	must(t, e.Close())
}

// TestBytesOfEdits counts all that is written for small changes, checkpoints and merges included, and bounds the disk use.
func TestBytesOfEdits(t *testing.T) {
	const keys, size, changes = 40, 2000, 20_000
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes = 64 << 10
	e := openEdited(t, o)
	for i := range keys {
		must(t, set(e, fmt.Sprint("key", i), text(i, size)))
	}
	before, most := e.wal.end(), int64(0)
	for i := range changes {
		must(t, modify(e, changing(i), fmt.Sprint("key", i%keys)))
		most = max(most, e.ledger.disk.Load())
	}
	eventually(t, "a segment with edits is merged", func() bool { return figure(e, "merges") > 2 })
	if each := (int64(e.wal.end()-before) + figure(e, "merged_bytes")) / changes; each > 90 {
		t.Errorf("a change has written %d bytes", each)
	}
	if bound := 6*e.Stats().LiveBytes + 3*o.SegmentBytes; most > bound {
		t.Errorf("the files had %d bytes, want at most %d", most, bound)
	}
	must(t, e.Close())
}

// TestNoEditsInOldFormats: earlier versions can open a directory until it is advanced.
func TestNoEditsInOldFormats(t *testing.T) {
	e := open(t, quiet(newMemFS()))
	for range 20 {
		must(t, modify(e, appending(text(1, 100)), "left"))
	}
	seal(t, e)
	for _, s := range e.segments.ordered() {
		if !s.acquire() {
			continue
		}
		_, err := s.each(false, func(it *item) error {
			if it.kind > kindBatch {
				t.Errorf("%s has an entry of kind %d", s.name, it.kind)
			}
			return nil
		})
		s.release()
		must(t, err)
	}
	must(t, e.Close())
}

// TestReadWaitsForAnEdit: the reply of a read must not leave before the edit that it shows is durable.
func TestReadWaitsForAnEdit(t *testing.T) {
	e, k := openEdited(t, quiet(newMemFS())), placeOf("key1").Key("key1")
	must(t, modify(e, appending(text(1, 200)), "key1"))
	must(t, modify(e, appending("!"), "key1"))
	pos, err := enginetest.Do(e, engine.Read, []engine.Key{k}, func(*engine.Txn) {})
	if err != nil || pos != e.wal.end() || figure(e, "dirty_bytes") == 0 {
		t.Errorf("the read has position %d, %v; the edit ends at %d", pos, err, e.wal.end())
	}
	must(t, e.Close())
}

// TestEditInPlace: a resident value can be used in parts.
func TestEditInPlace(t *testing.T) {
	e, value := openEdited(t, quiet(newMemFS())), text(1, 200)
	must(t, modify(e, appending(value), "key1"))
	x := engine.Txn{Keys: []engine.Key{placeOf("key1").Key("key1")}, Mode: engine.Write, Parts: true, Step: editStep{}}
	if !e.Try(&x) || x.Err != nil {
		t.Fatalf("Try has failed: %v", x.Err)
	}
	want(t, e, "key1", "AB"+value[2:198]+"YZ")
	must(t, e.Close())
}

type editStep struct{ atOnce }

func (editStep) Decide(t *engine.Txn) {
	t.New[0] = engine.Change{Action: engine.Edit, Head: []byte("AB"), At: t.Old[0].Room - 2, Body: []byte("YZ")}
}

// TestNumbersPassTheReplayStart: a new segment is replayed even if the file REPLAY is not written again.
func TestNumbersPassTheReplayStart(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	e := openEdited(t, o)
	must(t, e.Close())
	must(t, e.writeReplayStart(13))
	fs.setFail(func(call, name string) error {
		if call == "create" && strings.HasPrefix(name, replayName) {
			return syscall.EIO
		}
		return nil
	})
	e = open(t, o)
	must(t, errors.Join(modify(e, appending(text(1, 200)), "key1"), modify(e, appending("!"), "key1")))
	kill(t, e)
	e = open(t, o)
	want(t, e, "key1", text(1, 200)+"!")
	must(t, e.Close())
}

// TestFirstEditsWithoutFsync: edits go only into a segment that ends at its first loss.
func TestFirstEditsWithoutFsync(t *testing.T) {
	e := open(t, quiet(newMemFS()))
	must(t, set(e, "key1", text(1, 300)))
	e.Advance()
	must(t, e.format.Upgrade())
	eventually(t, "the log gets edits", e.wal.mayEdit)
	if all := e.segments.ordered(); len(all) != 2 || !all[0].settled.Load() {
		t.Errorf("%d segments; the one without a sync point must be complete and durable", len(all))
	}
	must(t, e.Close())
}

// TestLogEndsAtAGap loses an edit in a power loss, while later ones survive in the same segment or in the next.
func TestLogEndsAtAGap(t *testing.T) {
	for _, rotated := range []bool{false, true} {
		fs := newMemFS()
		o := quiet(fs)
		e, err := load(o) // without goroutines, so that nothing is synced
		must(t, err)
		e.Advance()
		must(t, errors.Join(e.format.Upgrade(), modify(e, appending(text(1, 200)), "key1")))
		name := "data/" + segmentName(1)
		before := len(fs.contents(name))
		must(t, modify(e, appending("lost"), "key1"))
		if rotated {
			rotate(e)
		}
		must(t, errors.Join(modify(e, appending("later"), "key1"), modify(e, appending("later"), "key2")))
		after := fs.killed()
		e.start()
		must(t, e.Close())
		if rotated {
			after.names[name].Truncate(before)
		} else {
			after.flip(name, int64(before))
		}
		o.FS = after
		wantStopped(t, o, map[string]string{"key1": text(1, 200)})
		e = open(t, o)
		want(t, e, "key1", text(1, 200))
		want(t, e, "key2", "")
		must(t, e.Close())
	}
}

// TestGivenEdit: the log gets the caller's edit, and a start replays it. This one replaces an unchanged byte, too.
func TestGivenEdit(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	e, value := openEdited(t, o), text(1, 300)
	must(t, modify(e, appending(value), "key1"))
	edit := []byte{0, 2 << 1, value[0], '!'}
	pos, err := enginetest.Do(e, engine.Write, []engine.Key{placeOf("key1").Key("key1")}, func(t *engine.Txn) {
		t.New[0] = engine.Change{Action: engine.Put, Body: []byte(value[:1] + "!" + value[2:]), Diff: edit}
	})
	must(t, errors.Join(err, e.Flush(), enginetest.Await(e, pos)))
	kill(t, e)
	if !bytes.Contains(fs.contents("data/"+segmentName(1)), edit) {
		t.Error("the log lacks the edit")
	}
	e = open(t, o)
	want(t, e, "key1", value[:1]+"!"+value[2:])
	must(t, e.Close())
}

// TestPeekMeta: the value is not read, and the transaction keeps its mode.
func TestPeekMeta(t *testing.T) {
	e, k := openEdited(t, quiet(newMemFS())), placeOf("key1").Key("key1")
	must(t, set(e, "key1", "value"))
	_, err := enginetest.Do(e, engine.Write, []engine.Key{placeOf("key2").Key("key2")}, func(x *engine.Txn) {
		meta, _ := x.PeekMeta(k)
		whole, ok := x.Peek(k)
		if ok && (!meta.Found || meta.Meta != whole.Meta || meta.Value != nil || string(whole.Value) != "value") {
			t.Errorf("PeekMeta gives %+v, and Peek %+v", meta, whole)
		}
	})
	must(t, errors.Join(err, e.Close()))
}
