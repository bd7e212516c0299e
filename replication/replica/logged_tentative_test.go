package replica

import (
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/slotlog"
)

// TestReclaimKeepsTheDeletionTime checks that a claim still hides the plain values from before a deletion.
func TestReclaimKeepsTheDeletionTime(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	const write, deleted = 7, 12345
	l, k := b.OpenLogged(time.Minute), KeyOf([]byte("k"))
	changes := AppendClaim(nil, k, &slotlog.Claim{Deleted: deleted}, deleted, 0)
	notice := slotlog.AppendBytes(nil, k.Name)
	changes = slotlog.AppendChange(changes, HistorySpace, noticeKey(k.Slot, write).Name, new([16]byte), nil, nil, notice)
	l.Apply(&Sent{Slot: k.Slot, Changes: changes, Done: new(results)})

	ended := make(chan error, 1)
	l.Reclaim(k.Slot, write, new(Journal), func(_ engine.Position, err error) { ended <- err })
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	e, err := b.Reader(true).Get(besideKey(&k, claimSpace))
	if c := claimOf(&e); err != nil || !c.Moving || c.Deleted != deleted {
		t.Errorf("the claim is %+v, error %v; want a moving one with the deletion time %d", c, err, deleted)
	}
}

// TestClaimsOfARun checks that a run of writes is covered only if each is, and that all its rests are merged.
func TestClaimsOfARun(t *testing.T) {
	b := newRig(t, true)
	defer b.end()
	l, k := b.OpenLogged(time.Minute), KeyOf([]byte("k"))
	apply := func(first []byte, later ...[]byte) Applied {
		var got results
		l.Apply(&Sent{Slot: k.Slot, Changes: first, Later: later, Done: &got})
		return got[0]
	}
	settled := func(actor uint64) []byte {
		rest := record.Versioned{Vector: record.Vector{{Actor: actor, HLC: b.mint.After(0, b.ms)}}}
		return AppendClaim(nil, k, &slotlog.Claim{Rest: rest}, b.ms, 0)
	}
	apply(settled(7), settled(8))
	e, _ := b.Reader(true).Get(k)
	plain, err := record.DecodeVersioned(e.Value)
	if err != nil || len(plain.Vector) != 2 {
		t.Fatalf("the plain record is %+v, %v; want both rests", plain, err)
	}
	blind := AppendClaim(nil, k, &slotlog.Claim{Moving: true}, b.ms, 0)
	notice := slotlog.AppendChange(nil, HistorySpace, noticeKey(k.Slot, 1).Name, new([16]byte), nil, nil, slotlog.AppendBytes(nil, []byte("new")))
	if !apply(nil, notice).Covered || apply(blind, notice).Covered || apply(notice, blind).Covered {
		t.Error("a run must be covered if and only if all its claims and notices are")
	}
}

// TestALongStepWaitsBeforeItRuns checks that a step without locks does not run behind a tentative write. It would have to
// run again, even after SCRIPT KILL.
func TestALongStepWaitsBeforeItRuns(t *testing.T) {
	l := openOwners(t, true).leader
	for mode, waits := range map[engine.Mode]bool{Write: true, Read: false} {
		ran := false
		step := stepFunc(func(x *Txn) {
			ran = x.Unlocked()
			if !ran {
				x.Leave()
			}
		})
		x, j := new(Txn), &Journal{Undoable: true}
		x.Reset(l.plain, mode, 1e12, step)
		x.Key(KeyIn(1, []byte("k")))
		l.Bind(x, x.Binding(step), j)
		l.store.Do(x)
		if x.Err() != nil || j.Waits != waits || ran == waits {
			t.Errorf("mode %d: it waits: %v; it has run: %v; error %v", mode, j.Waits, ran, x.Err())
		}
	}
}
