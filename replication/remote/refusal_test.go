package remote

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// asked returns the errors of one call of each kind that has a ring.
func (n *node) asked(by Ring) map[string]error {
	ends := map[string]error{}
	w := &coordinator.WriteRequest{Ring: by.Number, Records: []coordinator.Entry{{Key: replica.KeyOf([]byte("k")), Versioned: value(dot(1, 1), "v")}}}
	n.Write(n.self, w, func(_ coordinator.WriteAnswer, err error) { ends["write"] = err })
	n.Hash(n.self, by.Number, keysOf("a"), func(_ coordinator.HashAnswer, err error) { ends["hash"] = err })
	n.Fetch(n.self, by.Number, keysOf("a"), func(_ []record.Versioned, err error) { ends["fetch"] = err })
	n.Groups(n.self, by, []uint16{1, 2}, 2, func(_ []uint64, err error) { ends["groups"] = err })
	n.Digests(n.self, by, []uint16{1}, func(_ []uint64, err error) { ends["digests"] = err })
	asked := make(chan struct{})
	n.Parts(n.self, by, 1, []replica.Part{{}}, func(_ Parts, err error) {
		ends["parts"] = err
		close(asked)
	})
	<-asked
	over := make(chan struct{})
	n.Page(n.self, by, 1, 0, 0, 10, func(_ []replica.Listed, _ uint64, _ bool, err error) {
		ends["page"] = err
		close(over)
	})
	<-over
	return ends
}

// A request by an older ring is refused, and the error has the newer one. A request by a newer ring is carried out,
// unless it requires that this node uses the ring.
func TestRings(t *testing.T) {
	n := newNode(t)
	n.store.RingGate().Raise(5)
	for what, err := range n.asked(Ring{Number: 4}) {
		var old *coordinator.OldRing
		if !errors.Is(err, coordinator.ErrOldRing) || !errors.Is(err, coordinator.ErrNotApplied) || !errors.As(err, &old) || old.Ring != 5 {
			t.Errorf("%s by an older ring: %v", what, err)
		}
	}
	if n.eng.written() != 0 || !n.store.RingGate().Quiet() {
		t.Error("something was written by an older ring")
	}
	for _, by := range []Ring{{Number: 5}, {Number: 5, Reached: true}, {Number: 6}} {
		for what, err := range n.asked(by) {
			if err != nil {
				t.Errorf("%s by %v: %v", what, by, err)
			}
		}
	}
	for what, err := range n.asked(Ring{Number: 6, Reached: true}) {
		if want := slices.Contains([]string{"digests", "groups", "parts", "page"}, what); errors.Is(err, coordinator.ErrNewRing) != want {
			t.Errorf("%s by a newer ring that is to be reached: %v", what, err)
		}
	}
	pass, _ := n.store.RingGate().Enter(5)
	n.store.RingGate().Raise(6)
	for what, err := range n.asked(Ring{Number: 6, Reached: true}) {
		if want := slices.Contains([]string{"digests", "groups", "parts", "page"}, what); errors.Is(err, coordinator.ErrNewRing) != want {
			t.Errorf("%s, while a write by an older ring is under way: %v", what, err)
		}
	}
	pass.Leave()
	if n.asked(Ring{Number: 6, Reached: true})["page"] != nil {
		t.Error("a page is refused, though nothing of an older ring is under way")
	}
}

// A malformed refusal is an error of its own.
func TestBadRefusals(t *testing.T) {
	good := appendRefusal(nil, oldRing, 3)
	for _, b := range [][]byte{good[:len(good)-1], append(good[:len(good):len(good)], 0), appendRefusal(nil, 0, 3), appendRefusal(nil, tooOld+1, 3)} {
		c := NewClient(answers(b), nil)
		c.Hash(ring.ID{}, 1, keysOf("a"), func(_ coordinator.HashAnswer, err error) {
			if !errors.Is(err, errMessage) || errors.Is(err, coordinator.ErrNotApplied) {
				t.Errorf("%x: %v", b, err)
			}
		})
	}
}

// answers is a transport that answers all requests with the same bytes.
type answers []byte

func (a answers) Gather(_ ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	request(nil)
	done(a, nil)
}

func (a answers) Start(_ ring.ID, _ time.Duration, _ []byte, done func([]byte, error)) { done(a, nil) }
