package bitcask

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
)

// A slow merge gets full speed when writes would have to wait for it soon.
func TestSlowMergeIsHurried(t *testing.T) {
	o := quiet(newMemFS())
	o.MergeBytesPerSecond = 1 // a merge at this speed does not end during the test
	e, err := Open(o)
	must(t, err)
	defer e.Close()
	value := strings.Repeat("v", 200)
	for i := 0; !e.keeper.pace.free.Load(); i++ {
		if i == 100_000 {
			t.Fatal("the merge does not get full speed")
		}
		if e.keeper.behind() && !e.keeper.pace.free.Load() {
			t.Fatal("writes wait for a slow merge")
		}
		k := enginetest.Key(0, fmt.Sprint("key", i%50))
		txn := engine.Txn{Keys: []engine.Key{k}, Mode: engine.MetaOnly, Step: putStep(value)}
		if e.Try(&txn) {
			must(t, txn.Err)
		}
		must(t, e.Flush())
	}
}

type putStep string

func (s putStep) Decide(t *engine.Txn) {
	t.New[0] = engine.Change{Action: engine.Put, Body: []byte(s)}
}
func (s putStep) Done(*engine.Txn) {}

// Waiting writes continue as soon as they may, not when the next merge ends.
func TestWaitingWritesGoOn(t *testing.T) {
	e, err := load(quiet(newMemFS())) // without goroutines, so nothing else changes the reserve or wakes the writes
	must(t, err)
	defer e.release()
	k := newKeeper(e)
	k.changes.Store(1)
	e.ledger.reserve.Store(1 << 40)
	if !k.behind() {
		t.Fatal("writes do not wait")
	}
	round := k.round // wait waits for this
	k.next(e.segments.ordered())
	select {
	case <-round:
		k.wait()
	default:
		t.Fatal("the waiting writes are not woken")
	}
}

// The keeper may have finished before the syncer has counted a segment as settled. The writes that wait for
// that must be woken again.
func TestSettledAfterTheKeeper(t *testing.T) {
	e, err := load(quiet(newMemFS())) // without goroutines
	must(t, err)
	append1(t, e, "key", "value")
	rotate(e)
	must(t, e.wal.flush())
	e.wal.assess = func() {
		e.keeper.assess()
		<-e.keeper.wake
		e.keeper.work()
	}
	for len(e.keeper.wake) > 0 {
		<-e.keeper.wake
	}
	e.wal.wakeKeeper = func() {
		if e.wal.unsettled.Load() == 0 {
			e.keeper.wake.Send()
		}
	}
	e.wal.fsync()
	if len(e.keeper.wake) == 0 {
		t.Error("the keeper is not woken")
	}
	must(t, e.release())
}

// While a hint file is written, nothing is reserved for a merge that is not needed.
func TestHintsHoldNothingUp(t *testing.T) {
	o := quiet(newMemFS())
	slow := &slowHints{FS: o.FS, gate: make(chan struct{}), entered: make(chan struct{}, 1)}
	o.FS = slow
	e := open(t, o)
	n := 0
	put := func() {
		append1(t, e, fmt.Sprint("key", n), strings.Repeat("v", 100))
		n++
	}
	for len(e.segments.all()) < 2 {
		put()
	}
	must(t, e.Sync())
	<-slow.entered // the keeper writes the first hint file
	for range 15 { // the log calls assess several times while it writes the second segment
		put()
		must(t, e.Flush())
		if r := e.ledger.reserve.Load(); r != 0 {
			t.Fatalf("%d bytes are reserved for a merge, but all data is live", r)
		}
	}
	close(slow.gate)
	must(t, e.Close())
}

// slowHints blocks the creation of hint files until its gate is closed as a channel.
type slowHints struct {
	FS
	gate, entered chan struct{}
}

func (s *slowHints) Create(name string) (File, error) {
	if strings.HasSuffix(name, hintSuffix+engine.TempSuffix) {
		select {
		case s.entered <- struct{}{}:
		default:
		}
		<-s.gate
	}
	return s.FS.Create(name)
}

// Enough space is reserved for the merge of a segment that a large value has made larger than others.
func TestReserveForALargeValue(t *testing.T) {
	o := quiet(newMemFS())
	o.TailBytes = 1 << 20
	e := open(t, o)
	must(t, set(e, "large", strings.Repeat("v", 40<<10)))
	must(t, set(e, "small", "v"))
	seal(t, e)
	all := e.segments.ordered()
	if got := maxReserve(all, o.SegmentBytes); got < 40<<10 {
		t.Errorf("%d bytes are reserved", got)
	}
	must(t, e.Close())
}
