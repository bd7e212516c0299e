package exact

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestRuns checks which requests of a message are carried out together.
func TestRuns(t *testing.T) {
	request := func(kind slotlog.Kind, slot uint16, term slotlog.Term, before uint64, size int) slotlog.Request {
		r := slotlog.Request{Kind: kind, Slot: slot, Term: term, Before: slotlog.Version{Term: 5, N: before}, Body: make([]byte, size)}
		if kind == slotlog.Append {
			r.Version = slotlog.Version{Term: 5, N: before + 1}
		}
		return r
	}
	write := func(slot uint16, before uint64) slotlog.Request { return request(slotlog.Append, slot, 5, before, 1) }
	confirm := func(term slotlog.Term, before uint64) slotlog.Request {
		return request(slotlog.Confirm, 1, term, before, 0)
	}
	for name, tt := range map[string]struct {
		requests []slotlog.Request
		runs     []int // their lengths
		later    int   // writes after the first request
	}{
		"two slots":    {[]slotlog.Request{write(1, 1), write(2, 7), write(1, 2), write(2, 8), write(1, 3)}, []int{3, 2}, 2},
		"confirmation": {[]slotlog.Request{confirm(5, 1), write(1, 1), confirm(5, 2), write(1, 2)}, []int{4}, 2},
		"a gap":        {[]slotlog.Request{write(1, 1), write(1, 3), write(1, 2)}, []int{1, 1, 1}, 0},
		"other slot":   {[]slotlog.Request{write(1, 1), write(257, 2)}, []int{1, 1}, 0},
		"other term":   {[]slotlog.Request{confirm(5, 1), confirm(6, 1)}, []int{1, 1}, 0},
		"a promise":    {[]slotlog.Request{write(1, 1), request(slotlog.Promise, 1, 5, 2, 0), write(1, 2)}, []int{1, 1, 1}, 0},
		"large":        {[]slotlog.Request{write(1, 1), request(slotlog.Append, 1, 5, 2, runBytes)}, []int{1, 1}, 0},
		"long":         {slices.Repeat([]slotlog.Request{confirm(5, 1)}, runRequests+1), []int{runRequests, 1}, 0},
	} {
		var d delivery
		for _, r := range tt.requests {
			d.items = append(d.items, item{request: r})
		}
		d.findRuns()
		var runs []int
		for _, x := range d.runs {
			runs = append(runs, x.requests)
		}
		if later := len(d.runs[0].sent.Later); !slices.Equal(runs, tt.runs) || later != tt.later {
			t.Errorf("%s: got the runs %v and %d later writes, want %v and %d", name, runs, later, tt.runs, tt.later)
		}
	}
}

// TestAConfirmationCoversNothing checks that a confirmation does not get the answer of a later write in its run. The leader
// takes the answer to the confirmation that ends a catch-up for that to its last write, which may be tentative.
func TestAConfirmationCoversNothing(t *testing.T) {
	onRig(t, "before a notice", func(t *testing.T, r *rig) {
		notice := slotlog.AppendChange(nil, replica.HistorySpace, make([]byte, 8), new([16]byte), nil, nil, slotlog.AppendBytes(nil, []byte("k")))
		confirm := slotlog.Request{Kind: slotlog.Confirm, Term: rigTerm}
		write := slotlog.Request{Kind: slotlog.Append, Term: rigTerm, Version: slotlog.Version{Term: rigTerm, N: 1}, Body: notice}
		var first, later slotlog.Answer
		r.log.Handle(second, write.Append(confirm.Append([]byte{kindRequests, version})), func(b []byte, err error) {
			answers, _ := open(kindRequests, b, err)
			answers.Answer(&first)
			answers.Answer(&later)
		})
		synctest.Wait()
		if first.Covered || !later.Covered {
			t.Errorf("the confirmation has the answer %+v, and the write %+v", first, later)
		}
	})
}
