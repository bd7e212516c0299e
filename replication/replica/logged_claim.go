package replica

import (
	"encoding/binary"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// The meta of a claim has the time of its writing in Unix ms, a byte for its kind, and a number of 56 bits.
const movingAt = 8

// The kinds of claims, and what their numbers are.
const (
	settledClaim = iota // slotlog.Claim.Deleted
	stampedClaim        // it is moving; its Stamp
	movingClaim         // slotlog.Claim.Deleted
)

// maxKept is the number of claims from which they are removed after their life, whatever KeepDeletions says.
const maxKept = 1 << 19

// Stamp marks moving claims of keys that have no plain record. A leader that knows a quorum to have them needs no write of
// its own to settle them. Only the lower 56 bits count. 0 is no stamp.
type Stamp uint64

func (s Stamp) isOn(claim engine.Meta) bool {
	return s<<8 != 0 && binary.LittleEndian.Uint64(claim[movingAt:]) == uint64(s<<8|stampedClaim)
}

func isMoving(claim engine.Meta) bool { return claim[movingAt] != settledClaim }

// deletedAt returns slotlog.Claim.Deleted.
func deletedAt(claim engine.Meta) int64 {
	if claim[movingAt] == stampedClaim {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(claim[movingAt:]) >> 8)
}

// claimOf decodes the entry of a claim. Its values are parts of the entry.
func claimOf(e *engine.Entry) slotlog.Claim {
	c, _ := slotlog.DecodeClaim(e.Value) // the zero Claim if there is none
	c.Deleted = deletedAt(e.Meta)
	return c
}

// KeepDeletions must be called regularly while plain writes may be on members that this node does not hear from. Claims
// that record a deletion then stay for another life, so that these writes do not undo later deletions.
func (l *Logged) KeepDeletions(now int64) { l.apart.Store(now) }

// claimDue returns when the leader must remove a claim.
func (l *Logged) claimDue(claim engine.Meta) int64 {
	from := int64(binary.LittleEndian.Uint64(claim[:]))
	if !isMoving(claim) && deletedAt(claim) != 0 && l.claims.Load() < maxKept {
		from = max(from, l.apart.Load())
	}
	return from + l.life
}

// deletionTime returns the time up to which the removal of an entry replaces plain values. If the entry has expired, that
// is when it was written.
func deletionTime(old *engine.Entry, now int64) int64 {
	if !absentAt(shownOf(&old.Meta), now) {
		return now
	}
	if typeOf(&old.Meta) == record.String {
		r, _ := record.Decode(old.Value)
		return r.Dot.HLC.Milli()
	}
	c, _ := record.DecodeCollection(old.Value)
	return c.HLC.Milli()
}

// removeClaim removes claim i, which is due. If it hides plain values, it is written again instead and removes those. It
// returns false if Decide must be called again.
func (j *Journal) removeClaim(e *engine.Txn, i int, now int64) (ok bool) {
	c := claimOf(&e.Old[i])
	e.New[i].Action = engine.Delete
	if c.Deleted == 0 {
		return true
	}
	w, ok := j.l.beside(e, e.Keys[i], now)
	if w != nil && c.Hides(&w.Values[0]) {
		j.l.dropValues(&c, w, now)
		j.rests = append(j.rests, restOf(e.Keys[i], c.Rest))
		e.New[i] = claimChange(&c, now, 0)
	}
	return ok
}

// dropValues makes a claim remove the values of a plain record.
func (l *Logged) dropValues(c *slotlog.Claim, w *record.Versioned, now int64) {
	all := record.Merge(w, &c.Rest)
	c.Rest = all.Delete(record.Dot{Actor: slotlog.Mover, HLC: l.store.clock.After(all.Vector.Max(), now)})
}

// isYoung reports whether a claim is so young that no leader can have removed it. If a removal was undone, plain writes
// may have succeeded meanwhile.
func (l *Logged) isYoung(claim engine.Meta, now int64) bool {
	age := now - int64(binary.LittleEndian.Uint64(claim[:]))
	return age < l.life*2/3 && age > -l.life
}

// trusts reports whether a claim is settled and young.
func (l *Logged) trusts(claim engine.Meta, now int64) bool {
	return !isMoving(claim) && l.isYoung(claim, now)
}

func claimChange(c *slotlog.Claim, now int64, s Stamp) engine.Change {
	number := uint64(c.Deleted) << 8 // the kind is settledClaim
	switch {
	case c.Moving && c.Deleted != 0:
		number |= movingClaim
	case c.Moving:
		number = uint64(s<<8) | stampedClaim
	}
	change := pair(uint64(now), number)
	change.Body = c.Append(nil)
	change.Varies = !c.Moving // the leader reads it with the key's next write, so it should stay in memory
	return change
}

// AppendClaim appends the change that stores a claim, for Apply.
func AppendClaim(b []byte, k engine.Key, c *slotlog.Claim, now int64, s Stamp) []byte {
	change := claimChange(c, now, s)
	return slotlog.AppendChange(b, claimSpace, k.Name, (*[16]byte)(&change.Meta), nil, nil, change.Body)
}
