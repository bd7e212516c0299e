package exact

import (
	"context"
	"math"
	"slices"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

const (
	sweepPage    = 256 // entries that are listed at once, and removed by one write
	garbageNotes = 4   // removed collections of which one write frees pages
	sweepWorkers = 8
	sweepRetry   = 1000 // ms
)

// sweepLoop has the primary of each slot remove what is due: expired keys, old claims, and the pages of removed
// collections. It finds them in its own copy, and removes them by jobs. It works for at most half of the time.
func (l *Log) sweepLoop() {
	t := l.o.Tasks
	var others []uint16 // slots that are due at other members
	var isOthers [engine.Slots]bool
	var epoch uint64
	for pause, round := l.tick(), 0; task.Pause(l.ctx, t, pause) == nil; round++ {
		v, now, began := l.current(), l.now(), t.Now()
		if v == nil || !l.On() {
			continue
		}
		if l.mayLackPlainWrites(v) {
			l.logged.KeepDeletions(now)
		}
		if e := l.epoch.Load(); e != epoch || round%surveyTicks == 0 { // this node may have become their primary
			for _, n := range others {
				l.logged.AllDueBy(n, 0)
				isOthers[n] = false
			}
			others, epoch = others[:0], e
		}
		var due []dueSlot
		l.logged.TakeDue(now, func(n uint16, spaces []uint8) {
			switch {
			case isOthers[n]:
			case l.first(v, n, nil) == v.Self:
				due = append(due, dueSlot{n, spaces})
			default:
				others, isOthers[n] = append(others, n), true
			}
		})
		_ = task.Each(l.ctx, t, sweepWorkers, due, func(_ context.Context, x dueSlot) error {
			if l.slot(x.n).sweep(t, x.spaces) != nil {
				l.logged.AllDueBy(x.n, l.now()+sweepRetry)
			}
			return nil
		})
		pause = max(l.tick(), t.Now()-began)
	}
}

// mayLackPlainWrites reports whether other members may have plain writes that this node has not got.
func (l *Log) mayLackPlainWrites(v *View) bool {
	away := func(id ring.ID) bool { return !l.up(v, id) }
	return !l.o.Store.Status().Current() || slices.ContainsFunc(v.Members, away)
}

// dueSlot is a slot with the spaces in which something may be due.
type dueSlot struct {
	n      uint16
	spaces []uint8
}

// pages calls f with the entries of a space, a page at a time.
func (s *slot) pages(t task.Tasks, space uint8, f func([]replica.Item) error) error {
	for r := (replica.Range{Space: space, Last: math.MaxUint64}); ; {
		page, err := s.list(t, r, sweepPage, false)
		if err == nil && len(page.Items) > 0 {
			err = f(page.Items)
		}
		if err != nil || page.Last == r.Last {
			return err
		}
		r.From = page.Last + 1
		if s.l.closed() {
			return errDeposed
		}
	}
}

// do runs a job on some keys, if there are any, and waits for it.
func (s *slot) do(t task.Tasks, o op, keys []engine.Key) (uint64, error) {
	if len(keys) == 0 {
		return 0, nil
	}
	return await(t, func(done func(uint64, error)) {
		s.l.start(s.n, s.l.newJob(o, keys, 0, func(j *Job, err error) { done(j.number, err) }))
	})
}

// sweep removes what is due in some spaces of a slot.
func (s *slot) sweep(t task.Tasks, spaces []uint8) error {
	for _, space := range spaces {
		if err := s.pages(t, space, func(items []replica.Item) error { return s.sweepPage(t, items) }); err != nil {
			return err
		}
	}
	return nil
}

func (s *slot) sweepPage(t task.Tasks, items []replica.Item) error {
	if space := items[0].Key.Space; space == replica.IntentSpace || space == replica.CommitSpace {
		return s.sweepGroups(t, items)
	}
	var keys [ops][]engine.Key
	logged, now := s.l.logged, s.l.now()
	for i := range items {
		x := &items[i]
		switch k, isKey := x.Shown(); {
		case x.Due > now:
			logged.DueBy(s.n, x.Key.Space, x.Due)
			continue
		case isKey && logged.Sweeps():
			keys[opExpire] = append(keys[opExpire], k)
		case x.Moving: // a leader has left it unfinished
			k.Space = 0
			keys[opLook] = append(keys[opLook], k)
		case !isKey:
			keys[opRemove] = append(keys[opRemove], k)
		}
		logged.DueBy(s.n, x.Key.Space, now+sweepRetry) // the leader's clock may be behind
	}
	for o, all := range keys {
		most := sweepPage
		if len(all) > 0 && items[0].Due == 0 {
			most = garbageNotes
		}
		for some := range slices.Chunk(all, most) {
			if err := s.doWhileDue(t, op(o), some, most == garbageNotes); err != nil {
				return err
			}
		}
	}
	return nil
}

// garbageWrites is the number of writes by which a sweep frees the pages of some collections before it looks again.
const garbageWrites = 64

// doWhileDue runs a job. One that frees pages is repeated as long as it finds some.
func (s *slot) doWhileDue(t task.Tasks, o op, keys []engine.Key, repeat bool) error {
	for range garbageWrites {
		if wrote, err := s.do(t, o, keys); err != nil || !repeat || wrote == 0 {
			return err
		}
	}
	return nil
}

// drop removes this node's copy of a slot's log. If keep is set, it keeps the data as the first version of a new log.
// The caller must have acquired the slot.
func (s *slot) drop(t task.Tasks, keep bool) error {
	err := s.endBackout(t, keep)
	if err != nil {
		return err
	}
	s.mu.Lock()
	from := s.state
	s.mu.Unlock()
	apply := func(changes []byte, to slotlog.State) error {
		_, err := s.apply(t, changes, from, to)
		if err == nil {
			from = to
			s.restart(to)
		}
		return err
	}
	spaces, last := replica.Spaces(s.n), slotlog.State{}
	if keep {
		spaces, last = []uint8{replica.HistorySpace}, slotlog.State{Version: slotlog.Version{Term: 1, N: 1}, Promised: 1}
	}
	for _, space := range spaces {
		err := s.pages(t, space, func(items []replica.Item) error {
			var changes []byte
			for i := range items {
				if _, isNotice := items[i].Notice(); !isNotice || !keep { // the first leader needs those
					changes = slotlog.AppendRemoval(changes, space, items[i].Key.Name)
				}
			}
			partly := from
			partly.Incomplete = partly.Incomplete || !keep
			return apply(changes, partly)
		})
		if err != nil {
			return err
		}
	}
	from.Incomplete = !last.Incomplete // so that the promise is written, too
	return apply(nil, last)
}
