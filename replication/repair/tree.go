package repair

import (
	"errors"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
)

// Finding out where two nodes differ, from the digests of groups of slots down to single records.

const (
	// firstGroups is the number of groups that are compared first.
	firstGroups = 64
	// leafRecords is the approximate number of records of a part that is listed instead of divided.
	leafRecords = 64
	// partRecords is the maximum number of its own records that this node reads for one comparison.
	partRecords = 1 << 16
)

var errDigests = errors.New("repair: the number of digests differs from what was asked for")

// differing returns the slots whose digests differ. slots must be ascending.
func (x *exchange) differing(slots []uint16) (apart []uint16, err error) {
	own := make([]uint64, len(slots))
	for i, slot := range x.r.o.Store.Used(slots) {
		own[i] = x.r.o.Store.Digest(slot)
	}
	theirs, err := x.digestsUnlike(slots, own)
	if err != nil {
		return nil, err
	}
	for i, slot := range slots {
		if own[i] != theirs[i] {
			apart = append(apart, slot)
		}
	}
	return apart, nil
}

// digestsUnlike returns the member's digests of slots, which must be ascending. It compares groups with this
// node's digests first, and asks only for the slots of groups that differ.
func (x *exchange) digestsUnlike(slots []uint16, own []uint64) ([]uint64, error) {
	n := min(firstGroups, len(slots))
	if n == 0 {
		return nil, nil
	}
	groups, err := await(x, func(done func([]uint64, error)) { x.r.o.Peers.Groups(x.with, x.by, slots, n, done) })
	if err == nil && len(groups) != n {
		err = errDigests
	}
	if err != nil {
		return nil, err
	}
	all := make([]uint64, engine.Slots) // by slot
	for i, slot := range slots {
		all[slot] = own[i]
	}
	var apart []uint16
	for i := range groups {
		if g := remote.Group(slots, i, n); replica.GroupDigest(g, all) != groups[i] {
			apart = append(apart, g...)
		}
	}
	if err := x.limit.Take(x.ctx, 64+8*n); err != nil {
		return nil, err
	}
	for len(apart) > 0 {
		part := apart[:min(len(apart), digestSlots)]
		apart = apart[len(part):]
		got, err := x.digests(part)
		if err != nil {
			return nil, err
		}
		for i, slot := range part {
			all[slot] = got[i]
		}
		if err := x.limit.Take(x.ctx, 64+10*len(part)); err != nil {
			return nil, err
		}
	}
	theirs := make([]uint64, len(slots))
	for i, slot := range slots {
		theirs[i] = all[slot]
	}
	return theirs, nil
}

// digests returns the member's digests of at most digestSlots slots.
func (x *exchange) digests(slots []uint16) ([]uint64, error) {
	got, err := await(x, func(done func([]uint64, error)) { x.r.o.Peers.Digests(x.with, x.by, slots, done) })
	if err == nil && len(got) != len(slots) {
		err = errDigests
	}
	return got, err
}

// comparison goes down the tree of a slot, from left to right. It ends whatever the member answers, because it
// divides a part only if this node has many records in it, and pages only go forward.
type comparison struct {
	x       *exchange
	slot    uint16
	records int64 // number of records of the slot, here or there, whichever is less
}

// small reports whether parts of a size should be listed instead of divided.
func (c *comparison) small(bits uint8) bool {
	return c.records>>bits <= leafRecords || bits+4 >= replica.MostBits
}

// parts makes some parts equal. They must be ascending and have one size.
func (c *comparison) parts(parts []replica.Part) error {
	for len(parts) > 0 {
		if c.small(parts[0].Bits) {
			return c.list(parts)
		}
		apart, n, err := c.divide(parts[:min(len(parts), remote.MostParts)])
		switch {
		case err != nil:
			return err
		case n == 0: // one of the nodes would have to read too many records
			n = 1
			err = c.list(parts[:n])
		default:
			err = c.parts(apart)
		}
		if err != nil {
			return err
		}
		parts = parts[n:]
	}
	return nil
}

// divide compares the parts of the first n parts, and returns those that differ.
func (c *comparison) divide(parts []replica.Part) (apart []replica.Part, n int, err error) {
	x := c.x
	theirs, err := await(x, func(done func(remote.Parts, error)) {
		x.r.o.Peers.Parts(x.with, x.by, c.slot, parts, done)
	})
	if err == nil && len(theirs.Sums) > len(parts) {
		err = errDigests
	}
	if err != nil {
		return nil, 0, err
	}
	c.records = min(c.records, theirs.Records)
	for left := partRecords; n < len(theirs.Sums); n++ {
		own, err := remote.Below(x.r.o.Tasks, x.r.o.Store, c.slot, parts[n], left)
		if err != nil {
			return nil, 0, err
		}
		if !own.Versioned {
			break
		}
		left -= own.Looked
		for i, sum := range own.Sums {
			if sum != theirs.Sums[n][i] {
				apart = append(apart, parts[n].Child(i))
			}
		}
	}
	return apart, n, x.limit.Take(x.ctx, 64+2*len(parts)+8*replica.Fan*len(theirs.Sums))
}

// list makes parts equal by listing their records. It lists neighbouring parts together.
func (c *comparison) list(parts []replica.Part) error {
	for len(parts) > 0 {
		from, end := parts[0].From, parts[0].Next()
		for parts = parts[1:]; len(parts) > 0 && parts[0].From == end; parts = parts[1:] {
			end = parts[0].Next()
		}
		if err := c.x.listed(c.slot, from, end); err != nil {
			return err
		}
	}
	return nil
}

// listed makes the records of a slot equal with hashes from `from` to below end; 0: to the end of the slot.
func (x *exchange) listed(slot uint16, from, end uint64) error {
	for more := true; more; {
		theirs, err := await(x, func(done func(page, error)) {
			x.r.o.Peers.Page(x.with, x.by, slot, from, end, pageRecords, pageDone(done))
		})
		if err == nil {
			err = theirs.check(slot, from, end)
		}
		if err != nil {
			return err
		}
		own, err := x.r.ownPage(slot, from, end)
		if err != nil {
			return err
		}
		var a, b []replica.Listed
		a, b, from, more = common(&own, &theirs)
		if x.pullOnly && len(b) == len(theirs.list) {
			more = theirs.more // what this node has beyond that does not matter
		}
		if err := x.limit.Take(x.ctx, 64+listedBytes(b)); err != nil {
			return err
		}
		if err := x.settle(compare(a, b)); err != nil {
			return err
		}
	}
	return nil
}

func listedBytes(list []replica.Listed) (n int) {
	for i := range list {
		n += len(list[i].Key.Name) + 16
	}
	return n
}

func keyBytes(keys []engine.Key) (n int) {
	for i := range keys {
		n += len(keys[i].Name) + 4
	}
	return n
}
