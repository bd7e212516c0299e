package bitcask

import (
	"errors"
	"fmt"
	"sync"
	"testing"
)

// TestHotValuesAreBounded changes more values than the cache holds, from several goroutines. The cache must not count as
// memory of the keys, and keys that come and go must not fill its queue.
func TestHotValuesAreBounded(t *testing.T) {
	const writers, keys, size, rounds = 4, 150, 2000, 4
	o := quiet(newMemFS())
	o.CacheBytes, o.SegmentBytes = 512<<10, 256<<10
	e := openEdited(t, o)
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			for i := range keys * rounds {
				f := appending(".")
				if i < keys {
					f = appending(text(w, size))
				}
				if err := modify(e, f, fmt.Sprint(w, "-", i%keys)); err != nil {
					t.Error(err)
				}
				if n := e.hot.bytes(); n > o.CacheBytes+writers*2*size {
					t.Errorf("the cache has %d bytes", n)
				}
			}
		})
	}
	wg.Wait()
	wantCounts(t, e)
	if n := e.HeldBytes() - open(t, quiet(newMemFS())).closedWith(t); n > 200<<10 {
		t.Errorf("%d keys hold %d bytes", writers*keys, n)
	}
	kill(t, e)
	o.CacheBytes = 0
	e = open(t, o)
	for w := range writers {
		for i := range keys {
			want(t, e, fmt.Sprint(w, "-", i), text(w, size)+"...")
		}
	}
	for range 2 * leastStale {
		must(t, errors.Join(modify(e, appending("x"), "gone"), del(e, "gone")))
	}
	eventually(t, "the queue is short", func() bool { return !e.hot.stale() })
	must(t, e.Close())
}

// TestWriteBackKeepsLiveBytes reads the statistics while a write-back waits for the log.
func TestWriteBackKeepsLiveBytes(t *testing.T) {
	e := openEdited(t, quiet(newMemFS()))
	must(t, modify(e, appending(text(1, 200)), "key1"))
	must(t, modify(e, appending("!"), "key1"))
	before, ended := e.ledger.live.Load(), make(chan error)
	c := &checkpointer{}
	c.init(e, c)
	e.wal.mu.Lock()
	go func() { ended <- c.run(placeOf("key1").Key("key1")) }()
	eventually(t, "the write-back has begun", func() bool { return e.ledger.dirty.Load() == 0 })
	during := e.ledger.live.Load()
	e.wal.mu.Unlock()
	must(t, <-ended)
	if after := e.Stats().LiveBytes; during != before || after != before {
		t.Errorf("%d live bytes became %d, and then %d", before, during, after)
	}
	must(t, e.Close())
}

// closedWith closes an engine, and returns the memory that it held.
func (e *Engine) closedWith(t *testing.T) int64 {
	n := e.HeldBytes()
	must(t, e.Close())
	return n
}

// TestShortLivesLeaveTheCacheFree: the keys that a segment has made dirty take no room from values.
func TestShortLivesLeaveTheCacheFree(t *testing.T) {
	o := quiet(newMemFS())
	o.CacheBytes, o.SegmentBytes = 8<<10, 1<<20
	e := openEdited(t, o)
	for range 1000 {
		must(t, errors.Join(modify(e, appending("a"), "gone"), modify(e, appending("b"), "gone"), del(e, "gone")))
	}
	eventually(t, "a value is resident", func() bool {
		must(t, errors.Join(del(e, "key1"), modify(e, appending(text(1, 300)), "key1")))
		return e.hot.count.Load() == 1 && e.hot.bytes() < e.hot.high()
	})
	must(t, e.Close())
}
