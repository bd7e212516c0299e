package bitcask

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// mergeNow merges segments, given by their place in the order of the log. The keeper must have nothing to
// do meanwhile.
func mergeNow(t *testing.T, e *Engine, from, to int) {
	t.Helper()
	p := planner{all: e.segments.ordered(), limit: e.opts.SegmentBytes}
	must(t, e.keeper.merge(p.run(from, to)))
}

// TestDeletedKeyStaysDeleted merges a delete marker before the older value of its key. The marker must stay,
// because the value would be back after a restart. Once the value is gone, the marker must go, too.
func TestDeletedKeyStaysDeleted(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes = 1 << 20 // so that the keeper finds nothing to merge
	e := open(t, o)
	must(t, set(e, "key", "old"))
	must(t, set(e, "other", "stays"))
	seal(t, e)
	must(t, del(e, "key"))
	must(t, set(e, "more", "stays"))
	seal(t, e)
	must(t, set(e, "last", "stays"))
	must(t, e.Sync())

	mergeNow(t, e, 1, 2) // the segment of the marker
	if all := e.segments.ordered(); all[1].markers.Load() == 0 {
		t.Error("the marker is gone before the value that it hides")
	}
	kill(t, e)
	o.FS = fs.killed()
	e = open(t, o)
	want(t, e, "key", "")
	want(t, e, "other", "stays")

	mergeNow(t, e, 0, 1) // removes the value
	mergeNow(t, e, 1, 2) // removes the marker
	for _, s := range e.segments.ordered() {
		if s.markers.Load() != 0 {
			t.Errorf("%s still has a marker", s.name)
		}
	}
	kill(t, e)
	o.FS = o.FS.(*memFS).killed()
	e = open(t, o)
	want(t, e, "key", "")
	want(t, e, "other", "stays")
	want(t, e, "more", "stays")
	must(t, e.Close())
}

// countedReads counts the bytes that are read.
type countedReads struct {
	io.ReaderAt
	bytes int
}

func (r *countedReads) ReadAt(b []byte, off int64) (int, error) {
	r.bytes += len(b)
	return r.ReaderAt.ReadAt(b, off)
}

// TestLargeDeadValuesAreNotRead scans a segment as a merge does.
func TestLargeDeadValuesAreNotRead(t *testing.T) {
	o := quiet(newMemFS())
	o.SegmentBytes = 16 << 20
	e := open(t, o)
	const size = 100 << 10
	for range 30 {
		must(t, set(e, "key", strings.Repeat("x", size)))
	}
	must(t, e.Flush())
	s := e.segments.ordered()[0]
	sc, file, live := s.scanner(), &countedReads{ReaderAt: s.file}, 0
	sc.file, sc.skip = file, s.dead.has
	for it, ok, err := sc.next(); ok; it, ok, err = sc.next() {
		must(t, err)
		if it.kind == kindPut && it.state == intact && !it.skipped {
			live++
		}
	}
	if live != 1 || file.bytes > 2*windowSize {
		t.Errorf("%d values are live, and %d bytes were read", live, file.bytes)
	}
	must(t, e.Close())
}

// TestDroppedSlotStaysDropped does the same with the marker of a drop.
func TestDroppedSlotStaysDropped(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes = 1 << 20 // so that the keeper finds nothing to merge
	e := open(t, o)
	must(t, set(e, "key", "old"))
	seal(t, e)
	must(t, e.Drop(slotOf("key"), 0))
	seal(t, e)
	must(t, set(e, "last", "stays"))
	mergeNow(t, e, 1, 2)
	kill(t, e)
	o.FS = fs.killed()
	e = open(t, o)
	want(t, e, "key", "")
	want(t, e, "last", "stays")
	must(t, e.Close())
}

// index returns the content of an engine's index, and the counts of its segments.
func index(t *testing.T, e *Engine) map[string]string {
	t.Helper()
	m := map[string]string{}
	for slot := range uint16(scriptSlots) {
		in := engine.Scan{Slot: slot, Values: true, Visit: collect(func(k engine.Key, en engine.Entry) {
			m[string(k.Name)] = fmt.Sprint(k.Slot, en.Meta, parseLocation(en.Value))
		})}
		e.index.TryScan(&in)
		must(t, in.Err)
	}
	for _, s := range e.segments.ordered() {
		m[s.name] = fmt.Sprint(s.values.Load(), s.live.Load(), s.liveBytes.Load(), s.markers.Load())
	}
	return m
}

type collect func(engine.Key, engine.Entry)

func (c collect) Visit(k engine.Key, e engine.Entry) bool {
	c(k, e)
	return true
}

// TestIndexFromHints compares an index that was built from hint files with one from the segments.
func TestIndexFromHints(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	e := open(t, o)
	s := &script{after: []map[string]string{{}}, now: map[string]string{}}
	must(t, s.run(e, 40))
	for i := range 40 { // enough for several segments, however they are merged
		name := fmt.Sprint("filler", i)
		s.now[name] = strings.Repeat("f", 300)
		must(t, set(e, name, s.now[name]))
	}
	must(t, e.Close())
	bare := fs.killed() // a copy, before another start changes the files
	fromHints, err := load(o)
	must(t, err)
	if n, all := figure(fromHints, "hint_loads"), len(fromHints.segments.all()); n != int64(all) || n < 3 {
		t.Errorf("%d of %d segments were loaded from hints", n, all)
	}
	a := index(t, fromHints)
	must(t, fromHints.release())
	for name := range maps.Clone(bare.names) {
		if strings.HasSuffix(name, hintSuffix) {
			must(t, bare.Remove(name))
		}
	}
	o.FS = bare
	fromSegments, err := load(o)
	must(t, err)
	if n := figure(fromSegments, "hint_loads"); n != 0 {
		t.Errorf("%d hint files were loaded, but there are none", n)
	}
	if b := index(t, fromSegments); !maps.Equal(a, b) {
		t.Errorf("from hints:\n%v\nfrom segments:\n%v", a, b)
	}
	fromSegments.start()
	got, err := held(fromSegments)
	if err != nil || !maps.Equal(got, s.now) {
		t.Errorf("holds %v, error %v, want %v", got, err, s.now)
	}
	must(t, fromSegments.Close())
}

// TestMergeRacesWithWrites merges all the time while others overwrite, delete and read the same few keys.
// Each reader must see the last value of its key.
func TestMergeRacesWithWrites(t *testing.T) {
	o := quiet(newMemFS())
	e := open(t, o)
	const writers, rounds = 4, 1500
	var wg sync.WaitGroup
	last := make([]string, writers*8)
	for w := range writers {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(uint64(w), 7))
			for i := range rounds {
				n := w*8 + rng.IntN(8)
				name := fmt.Sprint("key", n)
				if got, err := get(e, name); err != nil || got != last[n] {
					t.Errorf("%s is %.30q, error %v, want %.30q", name, got, err, last[n])
					return
				}
				last[n] = fmt.Sprint(i, strings.Repeat("v", rng.IntN(200)))
				err := set(e, name, last[n])
				if rng.IntN(4) == 0 {
					last[n], err = "", del(e, name)
				}
				if err != nil {
					t.Error(err)
					return
				}
				if i%100 == 0 {
					e.Merge()
				}
				if n := figure(e, "dead_bytes"); n < 0 {
					t.Errorf("%d bytes are dead", n)
				}
			}
		})
	}
	wg.Wait()
	if n := figure(e, "merges"); n < 10 {
		t.Errorf("only %d merges", n)
	}
	must(t, e.Close())
	e = open(t, o)
	for n, v := range last {
		want(t, e, fmt.Sprint("key", n), v)
	}
	must(t, e.Close())
}

// TestDiskBound overwrites, and then deletes, five times the live data. After that the files must have less
// than twice the live data and two segments.
func TestDiskBound(t *testing.T) {
	for name, value := range map[string]int{"small values": 64, "large values": 1000} {
		t.Run(name, func(t *testing.T) {
			o := quiet(newMemFS())
			o.SegmentBytes = 32 << 10
			e := open(t, o)
			const keys = 1500
			most := int64(0)
			for i := range 6 * keys {
				must(t, set(e, fmt.Sprintf("the key %08d", i*7919%keys), strings.Repeat("v", value)))
				if i > keys {
					st := e.Stats()
					most = max(most, st.DiskBytes-2*st.LiveBytes)
				}
			}
			checkBound(t, e)
			t.Logf("at most %.1f segments above twice the live data", float64(most)/float64(o.SegmentBytes))
			for i := range keys {
				must(t, del(e, fmt.Sprintf("the key %08d", i)))
				if i%3 > 0 {
					must(t, set(e, fmt.Sprintf("the key %08d", i), "v"))
					must(t, del(e, fmt.Sprintf("the key %08d", i)))
				}
			}
			checkBound(t, e)
			must(t, e.Close())
		})
	}
}

func checkBound(t *testing.T, e *Engine) {
	t.Helper()
	var st engine.Stats
	eventually(t, "the files have less than twice the live data and two segments", func() bool {
		st = e.Stats()
		return st.DiskBytes < 2*st.LiveBytes+2*e.opts.SegmentBytes
	})
	t.Logf("%d live bytes in %d on disk, segments of %d", st.LiveBytes, st.DiskBytes, e.opts.SegmentBytes)
}

// TestMergeOfDamage merges the segment of a damaged value. The value must still be damaged, and its key still
// exist, also after a restart.
func TestMergeOfDamage(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes = 1 << 20 // so that the keeper finds nothing to merge
	e := open(t, o)
	must(t, set(e, "bad", strings.Repeat("v", 100)))
	must(t, set(e, "good", "stays"))
	seal(t, e)
	s := e.segments.ordered()[0]
	fs.flip(s.name, headerSize+entryHeadSize+int64(metaSize)+3+50)
	mergeNow(t, e, 0, 1)
	for range 2 {
		if v, err := get(e, "bad"); err == nil {
			t.Fatalf("the damaged value was returned: %q", v)
		}
		want(t, e, "good", "stays")
		must(t, e.Close())
		e = open(t, o)
	}
	k := enginetest.Key(slotOf("bad"), "bad")
	if n := e.Len(k.Slot, 0); n < 1 {
		t.Error("the damaged key is gone")
	}
	must(t, e.Close())
}

// TestFailedMergeKeepsWrites: if a merge cannot write its new segment, nothing changes. Writes continue, and
// so do merges once the disk works again.
func TestFailedMergeKeepsWrites(t *testing.T) {
	for _, failing := range []string{"create", "write", "sync"} {
		t.Run(failing, func(t *testing.T) {
			fs := newMemFS()
			e := open(t, quiet(fs))
			write := func(round int) {
				for i := range 200 {
					must(t, set(e, fmt.Sprint("key", i%20), fmt.Sprint(round, strings.Repeat("v", 100))))
				}
			}
			failed := make(chan bool, 1)
			fs.setFail(func(call, name string) error {
				if call != failing || !strings.HasSuffix(name, dataSuffix+engine.TempSuffix) {
					return nil
				}
				select {
				case failed <- true:
				default:
				}
				return syscall.EIO
			})
			write(1)
			e.Merge()
			<-failed
			e.awaitMerges()
			write(2)
			if n := figure(e, "merges"); n != 0 {
				t.Errorf("%d merges", n)
			}
			fs.setFail(nil)
			eventually(t, "merges continue", func() bool {
				write(3)
				e.Merge()
				return figure(e, "merges") > 0
			})
			for i := range 20 {
				want(t, e, fmt.Sprint("key", i), fmt.Sprint(3, strings.Repeat("v", 100)))
			}
			must(t, e.Close())
		})
	}
}

// TestMergeWithoutHints deletes the hint file of a running engine. Only a start needs it, so merges and
// writes must continue.
func TestMergeWithoutHints(t *testing.T) {
	fs := newMemFS()
	e := unkept(t, quiet(fs))
	must(t, set(e, "key", "old"))
	rotate(e)
	must(t, set(e, "key", "new"))
	must(t, e.Sync())
	old := e.segments.ordered()[:1]
	must(t, e.keeper.writeHint(old[0]))
	must(t, fs.Remove(old[0].hintName()))
	p := planner{all: e.segments.ordered(), limit: e.opts.SegmentBytes}
	must(t, e.keeper.merge(p.run(0, 1)))
	must(t, set(e, "other", "value"))
	want(t, e, "key", "new")
	must(t, e.Close())
}
