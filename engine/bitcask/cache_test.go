package bitcask

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// TestCache adds entries of many sizes to a small cache. It must return an entry unchanged or not at all, and
// keep those that are in use.
func TestCache(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	entry := func(l location) []byte {
		b := binary.LittleEndian.AppendUint64(nil, uint64(l.segment)<<32|uint64(l.off))
		return bytes.Repeat(b, 1+int(l.off)%40)
	}
	var c cache
	c.limit(1 << 20)
	hot, missed := location{segment: 7, off: 9}, 0
	c.add(hot, entry(hot))
	for range 100_000 {
		l := location{segment: rng.Uint32N(3), off: rng.Int64N(10_000)}
		want := entry(l)
		got := make([]byte, len(want))
		if !c.get(l, got) {
			missed++
			c.add(l, want)
			if !c.get(l, got) {
				t.Fatalf("the entry at %+v is missing after it was added", l)
			}
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("the entry at %+v is %x, want %x", l, got, want)
		}
		if !c.get(hot, make([]byte, len(entry(hot)))) {
			t.Fatal("an entry that is in use is missing")
		}
	}
	if missed == 100_000 || missed < 30_000 {
		t.Errorf("%d of 100,000 entries were missing", missed)
	}
	if n := c.bytes(); n > 5<<18 {
		t.Errorf("the cache uses %d bytes", n)
	}
}

// TestNoCache: a cache without memory keeps nothing.
func TestNoCache(t *testing.T) {
	var c cache
	c.limit(0)
	c.add(location{off: 1}, []byte("entry"))
	if c.get(location{off: 1}, make([]byte, 5)) {
		t.Error("a cache without memory has an entry")
	}
}

// TestBatchReader reads pieces of a file of the machine. Those beyond its end must fail.
func TestBatchReader(t *testing.T) {
	disk := OS()
	b := disk.BatchReader(64)
	if b == nil {
		t.Skip("the system cannot read several pieces at once")
	}
	defer b.Close()
	f, err := disk.Create(filepath.Join(t.TempDir(), "file"))
	must(t, err)
	defer f.Close()
	content := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{}).Read(content)
	_, err = f.Write(content)
	must(t, err)
	rng := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		reads := make([]CachedRead, 1+rng.IntN(64))
		for i := range reads {
			reads[i] = CachedRead{File: f, Data: make([]byte, 1+rng.IntN(5000)), Off: rng.Int64N(1<<20 + 9000)}
		}
		b.ReadCached(reads)
		for i, r := range reads {
			end := r.Off + int64(len(r.Data))
			if want := end <= 1<<20; r.OK != want {
				t.Fatalf("read %d, which ends at %d: OK is %v, want %v", i, end, r.OK, want)
			}
			if r.OK && !bytes.Equal(r.Data, content[r.Off:end]) {
				t.Fatalf("read %d returned other bytes", i)
			}
		}
	}
}

// TestPrefetchedDamage: damage is counted also if the value was read for a pipeline.
func TestPrefetchedDamage(t *testing.T) {
	fs := newMemFS()
	e := open(t, quiet(fs))
	keys := []engine.Key{placeOf("a").Key("a"), placeOf("b").Key("b")}
	must(t, set(e, "a", "value"))
	must(t, set(e, "b", "value"))
	must(t, e.Flush())
	s := e.segments.ordered()[0]
	fs.flip(s.name, s.size.Load()-1)
	for range 4 { // every third read of a memFS finds nothing in the page cache
		e.Prefetch(keys, engine.Read)
	}
	if !e.cache.get(location{off: s.size.Load() - putSize(nameSize(&keys[1]), 5), segment: s.Number, value: 5}, nil) {
		t.Fatal("the damaged entry was not prefetched")
	}
	if _, err := enginetest.Do(e, engine.Read, keys[1:], func(*engine.Txn) {}); !errors.Is(err, engine.ErrCorrupt) {
		t.Errorf("reading the damaged value: error %v", err)
	}
	if n := figure(e, "corrupt_entries"); n != 1 {
		t.Errorf("%d damaged entries are counted, want 1", n)
	}
	must(t, e.Close())
}

// TestPrefetchPauses: prefetching pauses while it finds nothing to read, until a transaction reads a file.
func TestPrefetchPauses(t *testing.T) {
	e := open(t, quiet(newMemFS()))
	keys := []engine.Key{placeOf("a").Key("a"), placeOf("b").Key("b")}
	prefetched := func() bool {
		for range maxInVain {
			e.Prefetch(keys, engine.Read)
		}
		return e.cache.bytes() > 0
	}
	prefetched()
	for _, name := range []string{"a", "b", "c"} {
		must(t, set(e, name, "value"))
	}
	must(t, e.Flush())
	if prefetched() {
		t.Error("prefetching has not paused")
	}
	want(t, e, "c", "value")
	if !prefetched() {
		t.Error("prefetching has not resumed")
	}
	must(t, e.Close())
}

// TestNeighboursAreReadTogether: one read serves keys that were written one after the other, also with missing keys between.
func TestNeighboursAreReadTogether(t *testing.T) {
	fs := newMemFS()
	o := quiet(fs)
	o.SegmentBytes, o.CacheBytes = 1<<20, -1
	e := open(t, o)
	var keys []engine.Key
	for i := range 50 {
		name := text(i, 8)
		keys = append(keys, placeOf(name).Key(name))
		if i%7 != 3 {
			must(t, set(e, name, "value of "+name))
		}
	}
	read := func() (calls int, err error) {
		fs.setFail(func(call, _ string) error {
			if call == "read" {
				calls++
			}
			return nil
		})
		_, err = enginetest.Do(e, engine.Read, keys, func(x *engine.Txn) {
			for i := range keys {
				if got := string(x.Old[i].Value); i%7 != 3 && got != "value of "+string(keys[i].Name) {
					t.Errorf("%s is %q", keys[i].Name, got)
				}
			}
		})
		fs.setFail(nil)
		return calls, err
	}
	if calls, err := read(); err != nil || calls != 1 {
		t.Errorf("%d reads, error %v", calls, err)
	}
	name := "data/" + segmentName(1)
	fs.flip(name, int64(bytes.Index(fs.contents(name), []byte("value of "+text(20, 8)))))
	if _, err := read(); !errors.Is(err, engine.ErrCorrupt) {
		t.Errorf("with a damaged value the error is %v", err)
	}
	must(t, e.Close())
}

// TestAdmission: one read makes a large value resident, but few of the small ones.
func TestAdmission(t *testing.T) {
	for size, bounds := range map[int][2]int64{64: {5, 250}, 1000: {1000, 1000}} {
		o := quiet(newMemFS())
		o.SegmentBytes = 4 << 20
		e := open(t, o)
		for i := range 1000 {
			must(t, set(e, text(i, 8), text(i, size)))
			want(t, e, text(i, 8), text(i, size))
		}
		if n := e.hot.count.Load(); n < bounds[0] || n > bounds[1] {
			t.Errorf("%d of 1000 values of %d bytes are resident", n, size)
		}
		must(t, e.Close())
	}
}
