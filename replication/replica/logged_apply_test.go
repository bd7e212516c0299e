package replica

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// damagedSlot is an engine that fails each transaction with a key of slot 3, after its decision.
type damagedSlot struct{ *picky }

func (d damagedSlot) Try(t *engine.Txn) bool {
	d.fault = nil
	if slices.ContainsFunc(t.Keys, func(k engine.Key) bool { return k.Slot == 3 }) {
		d.fault = engine.ErrCorrupt
	}
	return d.picky.Try(t)
}

// results are those of a write.
type results []Applied

func (r *results) Applied(a Applied) { *r = append(*r, a) }

// TestWritesOfOneTransaction checks that a write that fails stores nothing, and does not disturb the others.
func TestWritesOfOneTransaction(t *testing.T) {
	page := bytes.Repeat([]byte("page"), 100)
	put := func(name string, old []byte) []byte {
		return slotlog.AppendChange(nil, loggedSpace, []byte(name), new([16]byte), old, nil, page)
	}
	for _, tt := range []struct {
		name    string
		slot    uint16
		changes []byte
		want    error
	}{
		{"good", 2, put("b", nil), nil},
		{"edit of another value", 2, put("b", page), ErrDiffers},
		{"malformed", 2, put("b", nil)[:9], slotlog.ErrFormat},
		{"too large for others", 2, slotlog.AppendChange(nil, loggedSpace, []byte("b"), new([16]byte), nil, nil, make([]byte, applyBytes)), nil},
		{"damaged entry", 3, put("b", nil), engine.ErrCorrupt},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := Open(Options{Engine: damagedSlot{newPicky()}, Clock: record.NewClock(func() int64 { return 1e12 }),
				Actor: 1, Replicated: true, Manual: true})
			defer s.Close()
			l, to := s.OpenLogged(time.Minute), slotlog.State{Version: slotlog.Version{Term: 5, N: 1}, Promised: 5}
			var got [3]results
			first := slotlog.AppendChange(put("a", nil), garbageSpace, []byte("g"), new([16]byte), nil, nil, nil)
			writes := []*Sent{
				{Slot: 1, Changes: first, To: to, Done: &got[0]},
				{Slot: tt.slot, Changes: append(put("a", nil), tt.changes...), To: to, Done: &got[1]},
				{Slot: 17, Changes: put("a", nil), To: to, Done: &got[2]},
			}
			l.Apply(writes...)
			if l.garbage.Load() != 1 {
				t.Errorf("%d removed collections are counted, want 1", l.garbage.Load())
			}
			for i, w := range writes {
				want, entries := error(nil), int64(1)
				if i == 1 {
					want, entries = tt.want, 2*one(tt.want == nil)
				}
				if len(got[i]) != 1 || !errors.Is(got[i][0].Err, want) {
					t.Errorf("write %d has the results %v, want %v once", i, got[i], want)
				}
				if n := l.Size(w.Slot); n != entries {
					t.Errorf("write %d has stored %d entries, want %d", i, n, entries)
				}
				if stored := s.eng.Len(w.Slot, stateSpace) > 0; stored != (want == nil) {
					t.Errorf("write %d has stored its state: %v", i, stored)
				}
			}
		})
	}
}

// TestCountsOfARejectedWrite checks the leader's count of claims. That of removed collections, which is kept in the same
// way, would stop eviction for good if it were too high.
func TestCountsOfARejectedWrite(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	l, k := b.OpenLogged(time.Minute), engine.Key{Space: claimSpace, Hash: engine.Hash([]byte("k")), Name: []byte("k")}
	claim := slotlog.AppendChange(nil, k.Space, k.Name, new([16]byte), nil, nil, new(slotlog.Claim).Append(nil))
	l.Apply(&Sent{Changes: claim, Done: new(results)})
	b.eng.fault = engine.ErrFull
	l.Remove([]engine.Key{k}, new(Journal), func(_ engine.Position, err error) {
		if !errors.Is(err, engine.ErrFull) {
			t.Errorf("the removal has ended with %v", err)
		}
	})
	if l.Claims() != 1 {
		t.Errorf("%d claims are counted, want 1", l.Claims())
	}
}

// TestHalfACopyIsStoredAsIncomplete covers an owner that has found itself incomplete without storing that.
func TestHalfACopyIsStoredAsIncomplete(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	l := b.OpenLogged(time.Minute)
	complete := slotlog.State{Version: slotlog.Version{Term: 5, N: 1}, Promised: 5}
	half := complete
	half.Incomplete = true
	part := slotlog.AppendChange(nil, loggedSpace, []byte("k"), new([16]byte), nil, nil, []byte("v"))
	for _, step := range []struct{ from, to slotlog.State }{{slotlog.State{}, complete}, {half, half}, {half, complete}} {
		l.Apply(&Sent{Changes: part, From: step.from, To: step.to, Done: new(results)})
		var stored slotlog.State
		l.State(0, func(s slotlog.State, _ error) { stored = s })
		if stored != step.to {
			t.Errorf("after a write from %+v the stored state is %+v, want %+v", step.from, stored, step.to)
		}
	}
}
