package replica

import (
	"encoding/binary"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/slotlog"
)

// The meta of a claim has the time of its writing in Unix ms, a byte that is 1 if it is moving, and its stamp.
const movingAt = 8

// Stamp marks moving claims of keys that have no plain record. A leader that knows a quorum to have them needs no write of
// its own to settle them. Only the lower 56 bits count. 0 is no stamp.
type Stamp uint64

func (s Stamp) isOn(claim engine.Meta) bool {
	return s<<8 != 0 && binary.LittleEndian.Uint64(claim[movingAt:]) == uint64(s<<8|1)
}

func isMoving(claim engine.Meta) bool { return claim[movingAt] != 0 }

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
	change := pair(uint64(now), uint64(s<<8)|uint64(one(c.Moving)))
	change.Body = c.Append(nil)
	return change
}

// AppendClaim appends the change that stores a claim, for Apply.
func AppendClaim(b []byte, k engine.Key, c *slotlog.Claim, now int64, s Stamp) []byte {
	change := claimChange(c, now, s)
	return slotlog.AppendChange(b, claimSpace, k.Name, (*[16]byte)(&change.Meta), nil, nil, change.Body)
}
