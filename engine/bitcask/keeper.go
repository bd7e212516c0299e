package bitcask

import (
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
)

// keeper is the goroutine that writes checkpoints and hint files, and merges segments. Nobody else removes segments.
type keeper struct {
	e    *Engine
	wake engine.Signal
	pace *pace

	forced atomic.Bool // merge everything that wins something

	checked    engine.Position // end of the log after the last checkpoint
	replayFrom uint32          // the number in the file REPLAY; 0 if this process has not written it

	changes atomic.Int64 // number of times that there was something new to look at
	handled atomic.Int64 // value of changes for which there is nothing more to win

	mu    sync.Mutex
	round chan struct{} // closed when waiting writes should look again
}

const lookEvery = time.Second

var errQuit = errors.New("bitcask: the engine is closing")

func newKeeper(e *Engine) *keeper {
	return &keeper{
		e: e, wake: engine.NewSignal(), round: make(chan struct{}),
		pace: newPace(e.opts.MergeBytesPerSecond, e.quit),
	}
}

// assess updates the ledger and wakes the keeper. It is called when segments have settled, and several
// times while one is written. So writes wait as soon as they must, and a running merge gets full speed
// as soon as they would have to wait soon.
func (k *keeper) assess() {
	limit := k.e.opts.SegmentBytes
	all := k.e.segments.ordered()
	b := account(all, k.e.ledger.live.Load(), limit)
	// If there is something to merge, reserve room for any merge until the keeper knows the size.
	p := planner{all: all, limit: limit, room: math.MaxInt64}
	if _, ok := p.choose(); ok {
		k.e.ledger.reserve.CompareAndSwap(0, maxReserve(all, limit))
	}
	k.e.ledger.needed.Store(b.needed)
	if b.hurry() || k.e.ledger.left() < limit/2 {
		k.pace.hurry() // until the keeper has looked
	}
	k.changes.Add(1)
	k.wake.Send()
}

// maxReserve bounds the number of bytes that a merge of these segments writes. The output of a run
// fits one segment, unless the run is a single segment that a large value has made larger.
func maxReserve(all []*segment, limit int64) int64 {
	most := 2 * limit
	for _, s := range all {
		if mayMerge(s) {
			most = max(most, maxOutput(s)+hintExtra)
		}
	}
	return most
}

// behind reports whether writes must wait until merging has caught up. Waiting is useless if nothing
// can be won and no segment is about to settle.
func (k *keeper) behind() bool {
	return k.e.ledger.left() <= 0 && (k.handled.Load() != k.changes.Load() || k.e.wal.unsettled.Load() > 0)
}

// run is the goroutine.
func (k *keeper) run() {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for {
		k.work()
		select {
		case <-k.wake:
		case <-tick.C:
		case <-k.e.quit:
			return
		}
	}
}

// work writes the missing hint files, and merges until there is little to win.
func (k *keeper) work() {
	seen := int64(0)
	defer func() {
		k.handled.Store(seen)
		k.wakeWrites()
	}()
	for more := true; more; {
		seen = k.changes.Load()
		if k.e.health.Broken() != nil {
			return
		}
		var err error
		more, err = k.step()
		if err != nil {
			if !errors.Is(err, errQuit) {
				k.e.log.Warn("merging or writing a checkpoint or hint file failed, and is tried again", "error", err)
			}
			return
		}
	}
}

// step does one merge. It returns false if there is nothing to merge.
func (k *keeper) step() (more bool, err error) {
	all := k.e.segments.ordered()
	if err := k.e.writeList(listable(all)); err != nil {
		return false, err
	}
	unchecked := k.checkpoint(all) // other segments can be merged all the same
	// This comes before the hint files, so that the space that is reserved for a merge is not reserved
	// while they are written. The ledger knows their sizes already.
	r, ok := k.next(all)
	var failed error // a merge needs no hints, and may free the room for them
	for _, s := range all {
		if failed == nil && s.settled.Load() && !s.hasHint {
			failed = k.writeHint(s)
		}
	}
	if !ok || errors.Is(failed, errQuit) {
		return false, errors.Join(unchecked, failed)
	}
	if err := k.merge(r); err != nil {
		return false, errors.Join(unchecked, failed, err)
	}
	k.wakeWrites()
	return true, nil
}

// next chooses what to merge, if anything.
func (k *keeper) next(all []*segment) (run, bool) {
	limit := k.e.opts.SegmentBytes
	// open is read before dropping: a later drop has its entry in that segment or in a higher one.
	p := planner{all: all, limit: limit, open: k.e.wal.openNumber(), dropping: k.e.dropping.Load() > 0}
	led := &k.e.ledger
	b := account(all, led.live.Load(), limit)
	led.needed.Store(b.needed)
	p.room = math.MaxInt64
	r, ok := p.choose()
	// The output of the next merge is reserved as soon as its size is known.
	next := int64(0)
	if ok {
		next = r.cost()
	}
	room := k.reserve(next)
	k.pace.free.Store(b.hurry() || room-next < limit/2)
	p.room = room
	if next > room {
		r, ok = p.choose()
	}
	k.wakeWrites() // otherwise they would wait for the end of the next merge
	if ok && (b.begins() || k.forced.Load() || led.left() <= 0) {
		return r, true
	}
	k.forced.Store(false)
	if r, ok := p.small(b.used); ok && r.cost() <= p.room {
		if r.cost() <= k.reserve(r.cost()) {
			return r, true
		}
		k.reserve(next)
		k.wakeWrites()
	}
	return run{}, false
}

// reserve reserves n bytes for the next merge, and returns the room that a merge has. The room is read afterwards,
// because writes may take it until then.
func (k *keeper) reserve(n int64) (room int64) {
	k.e.ledger.reserve.Store(n)
	return k.e.ledger.left() + n
}

// wakeWrites makes waiting writes check again whether they must wait.
func (k *keeper) wakeWrites() {
	k.mu.Lock()
	defer k.mu.Unlock()
	close(k.round)
	k.round = make(chan struct{})
}

// wait waits as long as writes must.
func (k *keeper) wait() {
	if !k.behind() {
		return
	}
	k.pace.hurry()
	k.wake.Send()
	for {
		k.mu.Lock()
		round := k.round
		k.mu.Unlock()
		if !k.behind() || k.e.health.Refusal() != nil {
			return
		}
		select {
		case <-round:
		case <-k.e.quit:
			return
		}
	}
}

// pace bounds the number of bytes that a background goroutine reads in a second.
type pace struct {
	perSecond int64
	quit      chan struct{}
	free      atomic.Bool   // there is no bound for now
	wake      engine.Signal // ends a pause
	next      time.Time     // when the next bytes are due; used by the goroutine only
}

func newPace(perSecond int64, quit chan struct{}) *pace {
	return &pace{perSecond: perSecond, quit: quit, wake: engine.NewSignal()}
}

// hurry removes the bound for now.
func (p *pace) hurry() {
	p.free.Store(true)
	p.wake.Send()
}

// take waits until n more bytes may be read. It fails when the engine closes.
func (p *pace) take(n int) error {
	select {
	case <-p.quit:
		return errQuit
	default:
	}
	if p.free.Load() {
		return nil
	}
	if now := time.Now(); p.next.Before(now) {
		p.next = now
	}
	p.next = p.next.Add(time.Duration(float64(n) / float64(p.perSecond) * float64(time.Second)))
	pause := time.Until(p.next)
	if pause < 10*time.Millisecond {
		return nil
	}
	select {
	case <-p.quit:
		return errQuit
	case <-p.wake:
		p.next = time.Time{}
	case <-time.After(pause):
	}
	return nil
}
