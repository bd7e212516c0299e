package repair

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Reaping removes dead records and shortens long ones, whose version vectors then forget what they have overwritten:
// see replica/records_reap.go. This is done when nothing that they have overwritten can come back. One owner of a slot leads,
// in two steps that are at least Options.Quiet apart:
//
//  1. All owners confirm that they hold exactly this version. It becomes a candidate.
//  2. All confirm it again, and all remove or shorten it, each only if it is still exactly that version.
//
// All members must have been quiet for that long before each step, and in between. Why nothing comes back, with a
// minute for Options.Quiet, and the 30 s after which records on their way are rejected: Since the first step every
// owner has the version, so an older one that reaches an owner disappears in it. If another member had an older one,
// an owner would have sent it before that step, and it would have arrived within 30 s. That member would not be quiet
// a minute later, even if it had dropped the record since. What it sent has arrived, or is rejected, after another 30
// s. (What members say about themselves is at most 30 s old.) So at the second step there is no older version,
// neither in an engine nor on its way. For copies of directories see marks.
//
// An owner that holds nothing does not confirm. An older version could move from it to another such owner and survive
// the second step. Repair sends it the dead record, and the leader asks again.
//
// If an owner fails during the second step, the record returns from it to the others: a dead record, which is reaped
// later. A long one returns too. It merges with the short one to the same values (record.Versioned.Shortened), is
// long again, and is shortened later. The same happens if a read finds both during the second step and makes them
// equal. The leader remembers nothing else, so it may fail at any moment.
//
// Commands that depend on a version see another one after it was shortened, as after a write. A conditional command
// that has read the long one is refused by owners with the short one, and tries again. An overwrite need not have
// seen it. WATCH and contexts from before are rejected although no value has changed, because they must not count
// what was not seen.

const (
	reapPause = time.Second
	// Bounds of a call, which must end within the node timeout: records, and about so many bytes of names.
	reapKeys  = 512
	reapBytes = 256 << 10
	// leadPause is how many times Options.Quiet passes until the next owner leads, if the previous one does not.
	leadPause = 10
)

// reapLoop reaps the slots that this node leads.
func (r *Repair) reapLoop() {
	for task.Pause(r.ctx, r.o.Tasks, min(reapPause, r.o.Quiet/markDivisor)) == nil {
		l := r.layout.Load()
		if l == nil || !l.member || r.o.Store.Sealed() {
			continue
		}
		var err error
		if l.view.Alone {
			err = r.reapAlone(l)
		} else if since, ok := r.allQuiet(l); ok {
			r.candidates.forget(since)
			err = r.reapLed(l)
		}
		if err != nil && r.ctx.Err() == nil && !errors.Is(err, errDisturbed) {
			r.o.Log.Debug("reaping failed; will retry", "err", err)
		}
	}
}

// allQuiet returns since when all members are quiet, and whether that is long enough.
func (r *Repair) allQuiet(l *layout) (since time.Duration, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quiet.all(r.now(), l.view.Ring, l.others)
}

// reapAlone reaps in a cluster that has only ever had this member, so that there are no other copies. Long records
// wait until no command under way can store what it read before their last write. A slot in which nothing could be
// reaped is left alone for a while, because expired values are not dead at once.
func (r *Repair) reapAlone(l *layout) error {
	for _, slot := range r.o.Store.Used(l.owned) {
		if r.o.Store.ToReapIn(slot) == 0 || !r.candidates.due(slot, r.now()) {
			continue
		}
		reaped := 0
		err := r.toReap(slot, func(list []replica.Listed) error {
			n, err := r.reapHere(l, list)
			reaped += n
			return err
		})
		if err != nil {
			return err
		}
		if pass := r.candidates.pass(slot); reaped == 0 {
			pass.end(r.now())
		}
	}
	return nil
}

// toReap calls f with all pages of a slot's dead and long records.
func (r *Repair) toReap(slot uint16, f func([]replica.Listed) error) error {
	for from, more := uint64(0), true; more; {
		p, err := task.Await(context.Background(), r.o.Tasks, func(done func(page, error)) {
			r.o.Store.StartToReap(slot, from, reapKeys, pageDone(done))
		})
		if err == nil && len(p.list) > 0 {
			err = f(p.list)
		}
		if err != nil {
			return err
		}
		from, more = p.next, p.more
	}
	return nil
}

// reapLed makes a pass through all slots that this node leads and that are due. Neighbouring slots with the same
// owners share calls.
func (r *Repair) reapLed(l *layout) error {
	b := &reaping{r: r, layout: l}
	defer b.cancel()
	for _, slot := range r.o.Store.Used(l.owned) {
		if !r.leads(l, slot) || !r.candidates.due(slot, r.now()) {
			continue
		}
		if owners := l.view.Owners(slot); !slices.Equal(b.owners, owners) {
			if err := b.end(); err != nil {
				return err
			}
			b.owners = owners
		}
		p := r.candidates.pass(slot)
		b.passes = append(b.passes, p)
		err := r.toReap(slot, func(list []replica.Listed) error { return b.add(p, list) })
		if err != nil {
			return err
		}
	}
	return b.end()
}

// leads reports whether this node leads the reaping in a slot: it is the first owner, or the previous ones have not
// led it for a long time.
func (r *Repair) leads(l *layout, slot uint16) bool {
	some := r.o.Store.ToReapIn(slot) > 0
	r.mu.Lock()
	defer r.mu.Unlock()
	if !some {
		delete(r.lastReaping, slot)
		return false
	}
	rank := slices.Index(l.view.Owners(slot), l.view.Self)
	now := r.now()
	if _, known := r.lastReaping[slot]; !known && rank > 0 {
		r.lastReaping[slot] = now
	}
	return rank == 0 || now-r.lastReaping[slot] >= time.Duration(rank*leadPause)*r.o.Quiet
}

// reaping asks the owners of some slots about dead and long records.
type reaping struct {
	r      *Repair
	layout *layout
	owners []ring.ID

	list   []replica.Listed // for the next call
	of     []*pass          // of each record in list
	size   int
	passes []*pass // that have not ended
}

var errDisturbed = errors.New("repair: the cluster is not quiet any more")

// add adds records, and asks about them when there are enough for a call.
func (b *reaping) add(p *pass, list []replica.Listed) error {
	for _, x := range list {
		n := len(x.Key.Name)
		if len(b.list) > 0 && (len(b.list) >= reapKeys || b.size+n > reapBytes) {
			if err := b.flush(); err != nil {
				return err
			}
		}
		b.list, b.of, b.size = append(b.list, x), append(b.of, p), b.size+n
	}
	return nil
}

// end asks about the remaining records, and ends all passes.
func (b *reaping) end() error {
	if err := b.flush(); err != nil {
		return err
	}
	for _, p := range b.passes {
		p.end(b.r.now())
	}
	b.passes = nil
	return nil
}

func (b *reaping) cancel() {
	for _, p := range b.passes {
		p.cancel()
	}
}

// flush asks all owners about the records in list. It reaps those that are ripe, and makes the others candidates. It
// takes at most half of the time, so that the other work goes on.
func (b *reaping) flush() error {
	if len(b.list) == 0 {
		return nil
	}
	r, began := b.r, b.r.now()
	list, of := b.list, b.of
	b.list, b.of, b.size = nil, nil, 0
	confirmed, err := b.askOwners(list, r.o.Peers.Confirm)
	if err != nil {
		return err
	}
	own, err := r.holds(list)
	if err != nil {
		return err
	}
	since, ok := r.allQuiet(b.layout)
	if !ok || r.layout.Load() != b.layout {
		return errDisturbed
	}
	var ripe []replica.Listed
	for i, x := range list {
		switch {
		case own[i] != remote.HoldsIt || !confirmed[i]:
		case of[i].ripe(x.Key.Hash, x.Hash, since):
			ripe = append(ripe, x)
		default:
			of[i].add(x.Key.Hash, x.Hash)
		}
	}
	if len(ripe) > 0 {
		// This node comes last, so that it still has what others fail to reap, and leads again.
		n := 0
		_, err = b.askOwners(ripe, r.o.Peers.Reap)
		if err == nil {
			n, err = r.reapHere(b.layout, ripe)
		}
		r.o.Log.Debug("dead records were removed and long ones shortened", "records", n, "of", len(ripe), "err", err)
	}
	if err != nil {
		return err
	}
	return task.Pause(r.ctx, r.o.Tasks, max(r.now()-began, 10*time.Millisecond))
}

// reapCall is Peers.Confirm or Peers.Reap.
type reapCall func(to ring.ID, ring uint64, list []replica.Listed, done func([]remote.Held, error))

// askOwners asks all other owners about some versions, and returns which of them all hold exactly.
func (b *reaping) askOwners(list []replica.Listed, ask reapCall) ([]bool, error) {
	r := b.r
	answers, errs := make([][]remote.Held, len(b.owners)), make([]error, len(b.owners))
	var g task.Group
	for i, id := range b.owners {
		if id != b.layout.view.Self {
			g.Go(r.o.Tasks, func() {
				answers[i], errs[i] = task.Await(r.ctx, r.o.Tasks, func(done func([]remote.Held, error)) {
					ask(id, b.layout.view.Ring, list, done)
				})
			})
		}
	}
	g.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	all := make([]bool, len(list))
	for i := range all {
		other := func(held []remote.Held) bool { return held != nil && held[i] != remote.HoldsIt }
		all[i] = !slices.ContainsFunc(answers, other)
	}
	return all, nil
}
