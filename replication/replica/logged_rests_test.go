package replica

import (
	"reflect"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// counting is an engine that counts the transactions that need the values of plain records.
type counting struct {
	*picky
	reads int
}

func (c *counting) Try(t *engine.Txn) bool {
	if t.Keys[0].Space == 0 && t.Mode != MetaOnly {
		c.reads++
	}
	return c.picky.Try(t)
}

// TestAFollowerOfAMove checks what a claim covers and removes, and that the usual plain value is not read for that.
func TestAFollowerOfAMove(t *testing.T) {
	const now = 1_700_000_000_000
	written := func(actor uint64) record.Versioned {
		v := record.NewValue([]byte("value"), 0)
		v.Dot = record.Dot{Actor: actor, HLC: record.HLC(now<<16 + actor)}
		return record.Versioned{Vector: record.Vector{v.Dot}, Values: []record.Value{v}}
	}
	seen, unseen, k := written(7), written(8), KeyOf([]byte("k"))
	claim := new(slotlog.Claim).Plan(&seen, now, func(floor record.HLC) record.HLC { return floor + 10 })
	for name, tt := range map[string]struct {
		plain   record.Versioned
		covered bool
	}{"the same": {seen, true}, "another": {unseen, false}, "both": {record.Merge(&seen, &unseen), false}} {
		e := &counting{picky: newPicky()}
		s := Open(Options{Engine: e, Clock: record.NewClock(func() int64 { return now }), Actor: 10, Replicated: true, Manual: true})
		defer s.Close()
		l := s.OpenLogged(time.Minute)
		l.records(MetaOnly, []engine.Key{k}, func(r *Records) { r.Put(0, &tt.plain) }, func(error) {})
		var got results
		l.Apply(&Sent{Slot: k.Slot, Changes: AppendClaim(nil, k, &claim, now, 0), Done: &got})
		l.Apply(&Sent{Slot: k.Slot, Changes: AppendClaim(nil, k, &slotlog.Claim{Rest: claim.Rest}, now, 0), Done: &got})
		if got[0].Covered != tt.covered || (e.reads == 0) != tt.covered {
			t.Errorf("%s: covered is %v, after %d reads", name, got[0].Covered, e.reads)
		}
		left, _ := s.Reader(true).Get(k)
		if want := record.Merge(&tt.plain, &claim.Rest); !reflect.DeepEqual(left.Value, want.Append(nil)) {
			t.Errorf("%s: the plain record is %q, want %+v", name, left.Value, want)
		}
	}
}
