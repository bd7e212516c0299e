package remote

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// repair is the Repair of a node. It records the requests for reaping.
type repair struct {
	asked []string
	held  []Held
	err   error
}

func (r *repair) PeerStatus(asker ring.ID) PeerStatus {
	return PeerStatus{Start: uint64(asker[0]), Foreign: 5, Current: true}
}

func (r *repair) Confirm(list []replica.Listed) ([]Held, error) {
	return r.note("confirm", list)
}

func (r *repair) Reap(list []replica.Listed) ([]Held, error) {
	return r.note("reap", list)
}

func (r *repair) note(what string, list []replica.Listed) ([]Held, error) {
	r.asked = append(r.asked, fmt.Sprintf("%s: %s %d", what, list[0].Key.Name, list[0].Hash))
	return r.held, r.err
}

// ends waits for a call for reaping.
func ends(n *node, call func(ring.ID, uint64, []replica.Listed, func([]Held, error)), number uint64, list []replica.Listed) (held []Held, err error) {
	over := make(chan struct{})
	call(n.self, number, list, func(h []Held, e error) {
		held, err = h, e
		close(over)
	})
	<-over
	return held, err
}

// TestReaping checks that requests for reaping reach Repair, only with exactly its ring, and only so many at a
// time, and that its answers and errors are returned.
func TestReaping(t *testing.T) {
	n := newNode(t)
	n.store.RingGate().Raise(5)
	list := []replica.Listed{{Key: replica.KeyOf([]byte("k")), Hash: 9}}
	r := &n.repair
	r.held = []Held{HoldsIt}
	calls := map[string]func(ring.ID, uint64, []replica.Listed, func([]Held, error)){"confirm": n.Confirm, "reap": n.Reap}
	for what, call := range calls {
		r.asked = nil
		if held, err := ends(n, call, 5, list); err != nil || len(held) != 1 || held[0] != HoldsIt {
			t.Errorf("%s: %v, %v", what, held, err)
		}
		if want := what + ": k 9"; len(r.asked) != 1 || r.asked[0] != want {
			t.Errorf("asked %q, want %q", r.asked, want)
		}
		r.asked = nil
		if _, err := ends(n, call, 4, list); !errors.Is(err, coordinator.ErrOldRing) {
			t.Errorf("%s by an older ring: %v", what, err)
		}
		if _, err := ends(n, call, 6, list); !errors.Is(err, coordinator.ErrNewRing) {
			t.Errorf("%s by a newer ring: %v", what, err)
		}
		n.server.reaps.Store(maxReaps)
		if _, err := ends(n, call, 5, list); err == nil {
			t.Errorf("%s: one more was carried out", what)
		}
		n.server.reaps.Store(0)
		if _, err := ends(n, call, 5, nil); err == nil {
			t.Errorf("%s of nothing", what)
		}
		if len(r.asked) != 0 {
			t.Errorf("asked %q", r.asked)
		}
	}
	r.err = errUnsent
	if held, err := ends(n, n.Reap, 5, list); err == nil || held != nil {
		t.Errorf("an error came back as %v", held)
	}
	r.err, r.held = nil, []Held{HoldsIt, HoldsIt}
	if _, err := ends(n, n.Confirm, 5, list); err == nil {
		t.Error("an answer of another length")
	}
	r.held = []Held{heldEnd}
	if _, err := ends(n, n.Confirm, 5, list); err == nil {
		t.Error("an answer that means nothing")
	}
	if n.server.reaps.Load() != 0 {
		t.Error("requests are still counted")
	}
}

// TestSealed checks that a sealed node returns no data and stores none.
func TestSealed(t *testing.T) {
	n := newNode(t)
	n.store.Seal(true)
	for what, err := range n.asked(Ring{}) {
		if err == nil {
			t.Errorf("%s: it has answered", what)
		}
		if what == "write" && !errors.Is(err, coordinator.ErrNotApplied) {
			t.Errorf("a write that certainly was not applied: %v", err)
		}
	}
	if n.eng.written() != 0 {
		t.Error("it was written to")
	}
}
