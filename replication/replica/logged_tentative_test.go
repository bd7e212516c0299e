package replica

import (
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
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
