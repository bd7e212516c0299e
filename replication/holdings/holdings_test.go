package holdings

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"testing"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/ring"
)

var a, b, c = ring.ID{'a'}, ring.ID{'b'}, ring.ID{'c'}

func testRing(w int, gone ...ring.ID) *Ring {
	return &Ring{Self: a, Decision: 1, W: w, Gone: gone, Owners: func(uint16) []ring.ID { return []ring.ID{c, b, a} }}
}

// has returns the report of a current member about slot 0.
func has(id ring.ID, term, n, digest uint64, change ...func(*Report)) *Report {
	r := &Report{Member: id, Decision: 1, Current: true, End: 1, Copies: []Copy{{Digest: digest}}}
	r.Copies[0].Log.Version = slotlog.Version{Term: slotlog.Term(term), N: n}
	for _, f := range change {
		f(r)
	}
	return r
}

func lost(r *Report)       { r.Lost, r.Current = true, false }
func logLost(r *Report)    { r.Copies[0].Log.Lost = true }
func halfCopied(r *Report) { r.Copies[0].Log.Incomplete = true }
func catchesUp(r *Report)  { r.Current = false }
func otherRing(r *Report)  { r.Decision++ }

// sourceOf describes the source of slot 0.
func sourceOf(p Plan, err error) (text string) {
	if errors.Is(err, Missing{0}) {
		return "missing"
	}
	for _, share := range p.Shares {
		if len(share.Empty) > 0 {
			text += "empty"
		}
		if len(share.Slots) > 0 {
			text += string(share.Member[:1])
		}
		for _, id := range []ring.ID{a, b, c} {
			if len(share.Pulls[id]) > 0 {
				text += " pulls " + string(id[:1])
			}
		}
	}
	return text
}

func TestSourceHasAllAcknowledgedWrites(t *testing.T) {
	tests := []struct {
		name    string
		ring    *Ring
		reports []*Report
		want    string
	}{
		{"equal copies: this node", testRing(2), []*Report{has(c, 1, 5, 7), has(b, 1, 5, 7), has(a, 1, 5, 7)}, "a"},
		{"unused", testRing(2), []*Report{has(a, 0, 0, 0), has(b, 0, 0, 0)}, "empty"},
		{"a delayed follower", testRing(2), []*Report{has(a, 1, 4, 7), has(b, 1, 5, 7)}, "b"},
		{"a deposed leader", testRing(2), []*Report{has(a, 1, 9, 7), has(b, 2, 6, 7)}, "b"},
		{"a missed SET", testRing(2), []*Report{has(a, 0, 0, 0), has(b, 0, 0, 7), has(c, 0, 0, 7)}, "c"},
		{"each of two has missed a SET", testRing(2), []*Report{has(a, 0, 0, 6), has(b, 0, 0, 7)}, "a pulls b"},
		{"the newest log lacks a SET", testRing(2), []*Report{has(a, 1, 5, 6), has(b, 1, 4, 7), has(c, 1, 4, 7)}, "a pulls b pulls c"},
		{"two that were away agree", testRing(2),
			[]*Report{has(a, 0, 0, 6, catchesUp), has(b, 0, 0, 6, catchesUp), has(c, 0, 0, 7)}, "c pulls a pulls b"},
		{"with W=1 two cannot vouch", testRing(1), []*Report{has(a, 0, 0, 6), has(b, 0, 0, 6), has(c, 0, 0, 7)}, "a pulls c"},
		{"a restarted node is empty", testRing(2), []*Report{has(a, 0, 0, 0, lost), has(b, 1, 5, 7), has(c, 1, 5, 7)}, "c"},
		{"all answer, though two are lost", testRing(2), []*Report{has(a, 0, 0, 0, lost), has(b, 0, 0, 0, lost), has(c, 1, 5, 7)}, "c"},
		{"half a copy", testRing(2), []*Report{has(a, 1, 5, 7, halfCopied), has(b, 1, 5, 7)}, "b"},
		{"half a copy of a newer log", testRing(2), []*Report{has(a, 1, 6, 7, halfCopied), has(b, 1, 5, 7)}, "missing"},
		{"a minority", testRing(2), []*Report{has(a, 1, 5, 7)}, "missing"},
		{"a minority with W=1", testRing(1), []*Report{has(a, 1, 5, 7)}, "a"},
		{"the others are gone for good", testRing(2, b, c), []*Report{has(a, 1, 5, 7)}, "a"},
		{"one is down and one has lost records", testRing(2), []*Report{has(a, 1, 5, 7), has(b, 0, 0, 0, lost)}, "missing"},
		{"one is down and one has lost its log", testRing(2), []*Report{has(a, 1, 5, 7), has(b, 0, 0, 7, logLost)}, "missing"},
		{"another ring", testRing(2), []*Report{has(a, 1, 5, 7), has(b, 1, 5, 7, otherRing)}, "missing"},
		{"nobody", testRing(2), nil, "missing"},
	}
	for _, tt := range tests {
		if got := sourceOf(Choose(tt.ring, Query{End: 1, Keys: math.MaxInt64}, tt.reports)); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestPlanEndsAtTheFirstKeysBeyondItsCount(t *testing.T) {
	copies := []Copy{{Slot: 3, Digest: 1, Keys: 2}, {Slot: 5, Digest: 1}, {Slot: 7, Digest: 1, Keys: 2}, {Slot: 9, Digest: 1}}
	for _, tt := range []struct {
		from, reported int
		keys           int64
		want           string
	}{
		{0, 20, 1, "[3 5] to 7"},
		{0, 20, 2, "[3 5] to 7"},
		{0, 20, 4, "[3 5 7 9] to 20"},
		{4, 20, 1, "[5 7 9] to 20"},
		{0, 5, 4, "[3] to 5"},
	} {
		reports := []*Report{{Member: a, Decision: 1, End: 20, Copies: copies}, {Member: b, Decision: 1, End: tt.reported, Copies: copies}}
		p, err := Choose(testRing(2), Query{From: tt.from, End: 20, Keys: tt.keys}, reports)
		if got := fmt.Sprint(p.Shares[0].Slots, " to ", p.End); err != nil || got != tt.want {
			t.Errorf("%d keys from slot %d: %s, %v, want %s", tt.keys, tt.from, got, err, tt.want)
		}
	}
}

func TestReportIsReadAsItWasWritten(t *testing.T) {
	want := has(b, 3, 4, math.MaxUint64, lost, logLost, halfCopied)
	want.Life, want.Copies[0].Keys = 9, 300
	if got, err := Decode(want.Append(nil)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(has(a, 1, 2, 3).Append(nil))
	f.Add([]byte{20})
	f.Fuzz(func(t *testing.T, encoded []byte) {
		r, err := Decode(encoded)
		if err != nil {
			return
		}
		if again, err := Decode(r.Append(nil)); err != nil || !reflect.DeepEqual(again, r) {
			t.Errorf("%+v changes when it is written and read again: %v", r, err)
		}
		if p, err := Choose(testRing(1), Query{End: r.End, Keys: 5}, []*Report{r}); err == nil && p.Keys < 0 {
			t.Errorf("a plan with %d keys", p.Keys)
		}
	})
}
