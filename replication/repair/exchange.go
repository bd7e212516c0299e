package repair

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Bounds of a call. It must end within the node timeout.
const (
	pageRecords  = 512 // records of a page
	batchRecords = 128
	firstRecords = 8 // in the first call to a member, when the size of its records is not known
	batchBytes   = 1 << 20
	digestSlots  = 4096 // slots whose digests are asked for
)

// exchange makes slots equal with one member. A record that cannot be moved, because it is too large for a
// call or the member refuses it, must not stop the others of its slot, so it is skipped: see canSkip.
type exchange struct {
	r        *Repair
	ctx      context.Context
	with     ring.ID
	limit    *task.Limiter
	by       remote.Ring                // the ring that the member must accept
	pullOnly bool                       // nothing is sent
	pulled   func(records, bytes int64) // is told what was fetched; may be nil

	skipped int // records that could not be moved
	missing int // those of them that this node lacks
}

// exchangeWith returns an exchange that uses the present ring.
func (r *Repair) exchangeWith(ctx context.Context, id ring.ID) *exchange {
	return &exchange{r: r, ctx: ctx, with: id, by: remote.Ring{Number: r.ring()}}
}

// await waits for a call to the member.
func await[T any](x *exchange, call func(done func(T, error))) (T, error) {
	return task.Await(x.ctx, x.r.o.Tasks, call)
}

// slot makes one slot equal: afterwards this node has everything that the member had when it began, and the
// other way round. It returns how many of the member's records could not be fetched.
func (x exchange) slot(ctx context.Context, slot uint16) (missing int, err error) {
	x.ctx, x.skipped, x.missing = ctx, 0, 0
	c := comparison{x: &x, slot: slot, records: x.r.o.Store.RecordsIn(slot)}
	err = c.parts([]replica.Part{{}})
	return x.missing, err
}

// settle merges the records that the member has listed, and then sends what it lacks.
func (x *exchange) settle(differences []difference) error {
	var pull, push []engine.Key
	for _, d := range differences {
		if d.listed {
			pull = append(pull, d.key)
		} else if !x.pullOnly {
			push = append(push, d.key)
		}
	}
	for len(pull) > 0 {
		n := min(len(pull), x.r.fetchSize(x.with))
		newer, err := x.pull(pull[:n])
		if err != nil {
			return err
		}
		push, pull = append(push, newer...), pull[n:]
	}
	if x.pullOnly {
		return nil
	}
	return x.push(push)
}

// pull fetches records and merges them. It returns the keys of which this node has more than the member.
func (x *exchange) pull(keys []engine.Key) (newer []engine.Key, err error) {
	since := x.r.o.Ages()
	got, err := await(x, func(done func([]record.Versioned, error)) {
		x.r.o.Peers.Fetch(x.with, x.by.Number, keys, done)
	})
	if err != nil && !(errors.Is(err, engine.ErrCorrupt) && len(got) == len(keys)) { // a damaged record counts as none
		x.r.fetched(x.with, len(keys), math.MaxInt)
		return x.pullEach(keys, err)
	}
	hashes, changed, err := x.r.merge(keys, got, since)
	if err != nil {
		return x.pullEach(keys, err)
	}
	bytes := 0
	for i := range got {
		bytes += sizeOf(&got[i])
		if hashes[i] != got[i].Vector.Hash() {
			newer = append(newer, keys[i])
		}
	}
	x.r.fetched(x.with, len(keys), bytes)
	if x.pulled != nil {
		x.pulled(int64(changed), int64(bytes))
	}
	return newer, x.limit.Take(x.ctx, bytes+keyBytes(keys))
}

// pullEach pulls keys alone that could not be pulled together. It skips those that fail again.
func (x *exchange) pullEach(keys []engine.Key, err error) (newer []engine.Key, _ error) {
	if !x.canSkip(keys[0].Slot, err) {
		return nil, err
	}
	if len(keys) == 1 {
		x.missing++
		return nil, x.skip(keys[0], err)
	}
	for i := range keys {
		more, err := x.pull(keys[i : i+1])
		if err != nil {
			return nil, err
		}
		newer = append(newer, more...)
	}
	return newer, nil
}

// push sends this node's records of some keys.
func (x *exchange) push(keys []engine.Key) error {
	for len(keys) > 0 {
		b, err := x.r.read(keys[:min(len(keys), batchRecords)], x.limit.Burst(batchBytes))
		if err != nil {
			return err
		}
		keys = keys[b.read:]
		if len(b.entries) == 0 {
			continue
		}
		skipped, err := x.send(b.entries, b.since)
		if err != nil {
			return err
		}
		x.r.pushed.Add(int64(len(b.entries) - len(skipped)))
		if err := x.limit.Take(x.ctx, b.bytes); err != nil {
			return err
		}
	}
	return nil
}

var errRefused = errors.New("repair: a write was refused")

// send sends records; alone, if they cannot be sent together. It returns the indexes of those that it has
// skipped.
func (x *exchange) send(entries []coordinator.Entry, since time.Duration) (skipped []int, err error) {
	a, err := await(x, func(done func(coordinator.WriteAnswer, error)) {
		x.r.o.Peers.Write(x.with, &coordinator.WriteRequest{Ring: x.by.Number, Since: since, Records: entries}, done)
	})
	if err == nil && a.Refused {
		err = errRefused
	}
	if err == nil || !x.canSkip(entries[0].Key.Slot, err) {
		return nil, err
	}
	if len(entries) == 1 {
		return []int{0}, x.skip(entries[0].Key, err)
	}
	for i := range entries {
		one, err := x.send(entries[i:i+1], since)
		if err != nil {
			return nil, err
		}
		if len(one) > 0 {
			skipped = append(skipped, i)
		}
	}
	return skipped, nil
}

const (
	// maxSkipped bounds the records that an exchange of a slot skips. If there are more, the records are not
	// the cause, and it fails.
	maxSkipped = 16
	// maxIncomplete is the number of exchanges that skip records, after which a node that has lost nothing is
	// current without these.
	maxIncomplete = 3
	// missingPause is the pause before another attempt to fetch such records.
	missingPause = 5 * time.Second
	// skipLogPause is the pause between two lines of the log about skipped records.
	skipLogPause = time.Minute
)

// canSkip reports whether a call has failed because of the records that it carried: the member still answers
// another call.
func (x *exchange) canSkip(slot uint16, err error) bool {
	if x.ctx.Err() != nil || errors.Is(err, errOwn) {
		return false
	}
	_, probe := x.digests([]uint16{slot})
	return probe == nil
}

// skip gives up a record. It returns the error if there are too many such records.
func (x *exchange) skip(k engine.Key, err error) error {
	x.skipped++
	if x.skipped > maxSkipped {
		return err
	}
	r := x.r
	n, now, last := r.skipped.Add(1), int64(r.now()), r.skipLogged.Load()
	if (n == 1 || now-last >= int64(skipLogPause)) && r.skipLogged.CompareAndSwap(last, now) {
		r.o.Log.Warn("a record cannot be moved; will retry",
			"member", x.with.Short(), "slot", k.Slot, "hash", k.Hash, "err", err, "so-far", n)
	}
	return nil
}

// fetchSize returns how many records to fetch from a member in one call.
func (r *Repair) fetchSize(id ring.ID) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return cmp.Or(r.fetchSizes[id], firstRecords)
}

// fetched adapts fetchSize to the size of the records that were fetched. bytes is math.MaxInt if the call failed.
func (r *Repair) fetched(id ring.ID, records, bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := cmp.Or(r.fetchSizes[id], firstRecords)
	switch {
	case bytes > batchBytes:
		n = max(1, min(n, records)/2)
	case bytes < batchBytes/4:
		n = min(batchRecords, 2*n)
	}
	r.fetchSizes[id] = n
}
