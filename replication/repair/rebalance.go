package repair

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

const (
	// takeoverSlots is the number of slots whose digests are compared at a time. Those that are equal count even
	// if the exchange of the others fails.
	takeoverSlots = 256
	// progressPause is the pause between two lines of the log about a takeover.
	progressPause = 30 * time.Second
)

// Progress is how far this node has come with the slots that it takes over.
type Progress struct {
	Ring    uint64 // the decision that began the change; 0: there is none
	Equal   uint64 // Ring if this node has all records of the slots, and may not have missed any since; otherwise 0
	Slots   int    // that are complete
	Got     int    // that were fetched from at least one owner, which is most of the work
	Of      int    // that this node takes over
	Poor    int    // with too few owners left: acknowledged writes may be lost
	Records int64
	Bytes   int64
	Began   int64         // Unix ms; 0: not yet
	Took    time.Duration // until the end, or until now
	Left    time.Duration // estimated; 0: unknown
}

// takeoverStats describe a takeover.
type takeoverStats struct {
	of             *takeover
	records, bytes int64
	wall           int64 // when it began, Unix ms
	began, ended   time.Duration
	logged         time.Duration
}

// Progress returns the progress of a change of the ring. It looks at each slot to take over.
func (r *Repair) Progress() (p Progress) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.freshness
	if f.layout == nil || f.layout.view.Next == nil {
		return p
	}
	p.Ring = f.layout.view.Ring
	t := f.takeover
	if t == nil || t.complete {
		p.Equal = p.Ring
	}
	if t == nil {
		return p
	}
	p.Of = len(t.slots)
	p.Poor = t.poor
	p.Slots = f.countFetched(false)
	p.Got = t.countMet()
	s := &r.takeover
	if s.of != t {
		return p
	}
	p.Records = s.records
	p.Bytes = s.bytes
	p.Began = s.wall
	p.Took = r.now() - s.began
	switch {
	case s.ended > 0:
		p.Took = s.ended - s.began
	case p.Got > 0:
		p.Left = p.Took / time.Duration(p.Got) * time.Duration(p.Of-p.Got)
	}
	return p
}

// Gained returns what was fetched in the present takeover, or in the last one if there is none.
func (r *Repair) Gained() (records, bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.freshness.takeover; t != nil && t != r.takeover.of {
		return 0, 0 // it has not begun
	}
	return r.takeover.records, r.takeover.bytes
}

// takeoverLoop fetches the slots that this node takes over.
func (r *Repair) takeoverLoop() {
	next := func(skip func(ring.ID) bool) (ring.ID, visit) {
		r.beginTakeover()
		r.mu.Lock()
		t := r.freshness.takeover
		id, slots := r.freshness.nextSource(skip)
		r.mu.Unlock()
		if len(slots) == 0 {
			r.endTakeover()
			return id, nil
		}
		return id, func() (bool, error) {
			defer r.logProgress()
			return r.fetchSlots(t, id, slots)
		}
	}
	r.visitAll(r.takeOver, "fetching slots from a member failed; will retry", next)
}

// beginTakeover logs the beginning of a takeover.
func (r *Repair) beginTakeover() {
	r.mu.Lock()
	t, now := r.freshness.takeover, r.now()
	begins := t != nil && r.takeover.of != t
	if begins {
		r.takeover = takeoverStats{of: t, wall: r.o.Wall(), began: now, logged: now}
	}
	r.mu.Unlock()
	if !begins {
		return
	}
	r.o.Log.Info("the next ring gives this node slots", "decision", t.ring, "slots", len(t.slots))
	if t.poor > 0 {
		r.o.Log.Warn("possible loss: too few owners are left of some of these slots", "decision", t.ring, "slots", t.poor)
	}
}

var errRestarted = errors.New("repair: the takeover has to begin again")

// fetchSlots makes slots equal with one of their owners. It returns true if some records could not be fetched.
func (r *Repair) fetchSlots(t *takeover, id ring.ID, slots []uint16) (missing bool, err error) {
	r.mu.Lock()
	began := r.freshness.meet(t, id)
	r.mu.Unlock()
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	met := func(slot uint16) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !r.freshness.metIn(t, began, id, slot) {
			cancel(errRestarted)
		}
	}
	x := r.exchangeWith(ctx, id)
	// It sends nothing: a write that reached an owner this way before its coordinator sends it could not be reissued
	// with a later time.
	x.pullOnly = true
	x.by, x.limit = remote.Ring{Number: t.ring, Reached: true}, r.takeoverLimit
	x.pulled = func(records, bytes int64) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.takeover.of == t {
			r.takeover.records, r.takeover.bytes = r.takeover.records+records, r.takeover.bytes+bytes
		}
	}
	for len(slots) > 0 {
		group := slots[:min(len(slots), takeoverSlots)]
		slots = slots[len(group):]
		some, err := r.fetchGroup(x, group, met)
		if err != nil {
			return false, err
		}
		missing = missing || some
	}
	return missing, nil
}

// fetchGroup is fetchSlots for slots whose digests are compared together. It calls met for each slot that is equal.
func (r *Repair) fetchGroup(x *exchange, slots []uint16, met func(slot uint16)) (missing bool, err error) {
	apart, err := x.differing(slots)
	if err != nil {
		return false, err
	}
	rest := apart
	for _, slot := range slots {
		if len(rest) > 0 && rest[0] == slot {
			rest = rest[1:]
		} else {
			met(slot)
		}
	}
	var mu sync.Mutex
	err = task.Each(x.ctx, r.o.Tasks, workers, apart, func(ctx context.Context, slot uint16) error {
		n, err := x.slot(ctx, slot)
		if err == nil && n == 0 {
			met(slot)
		}
		mu.Lock()
		defer mu.Unlock()
		missing = missing || n > 0
		return err
	})
	return missing, err
}

// logProgress logs the progress of a takeover from time to time.
func (r *Repair) logProgress() {
	p, now := r.Progress(), r.now()
	r.mu.Lock()
	due := r.takeover.of != nil && r.takeover.ended == 0 && p.Of > 0 && now-r.takeover.logged >= progressPause
	if due {
		r.takeover.logged = now
	}
	r.mu.Unlock()
	if due {
		r.o.Log.Info("fetching the slots that the next ring gives this node", p.attributes()...)
	}
}

func (p *Progress) attributes() []any {
	percent := fmt.Sprintf("%.1f", 100*float64(p.Got)/float64(max(p.Of, 1)))
	return []any{"decision", p.Ring, "percent", percent, "got", p.Got, "slots", p.Slots, "of", p.Of,
		"records", p.Records, "bytes", p.Bytes, "took", p.Took.Round(time.Millisecond), "left", p.Left.Round(time.Second)}
}

// endTakeover logs and reports the end of a takeover.
func (r *Repair) endTakeover() {
	r.mu.Lock()
	ended := r.freshness.takeoverEnded()
	if ended && r.takeover.ended == 0 {
		r.takeover.ended = r.now()
	}
	r.mu.Unlock()
	if !ended {
		return
	}
	p := r.Progress()
	r.o.Log.Info("this node has all records of the slots that the next ring gives it", p.attributes()...)
	if r.o.Progress != nil {
		r.o.Progress(p)
	}
}
