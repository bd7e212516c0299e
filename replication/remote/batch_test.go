package remote

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// Requests about single keys go in one message of each kind, and every caller gets its own part of the
// answer, even if several ask for the same key. A damaged record is an error only for its own caller.
func TestBatches(t *testing.T) {
	for _, slow := range []bool{false, true} {
		t.Run(fmt.Sprint("slow ", slow), func(t *testing.T) {
			n := newNode(t)
			n.eng.slow.Store(slow)
			n.gathers = true
			const keys = 100
			ends := make(chan error, 2*keys)
			records := make([]record.Versioned, keys)
			for i := range keys {
				records[i] = value(dot(uint64(i%3+1), record.HLC(i+1)<<16), fmt.Sprint("value", i))
				n.one(fmt.Sprint(i), &records[i], ends)
			}
			n.gathered()
			for range keys {
				must(t, <-ends)
			}
			if n.requests != 1 {
				t.Errorf("%d writes took %d messages", keys, n.requests)
			}
			for name, damage := range damages {
				damage(n, "7")
				if _, err := n.fetch("7"); err == nil { // the fetch finds the damage
					t.Fatal("it is not damaged")
				}
				n.gathers, n.requests = true, 0
				for i := range 2 * keys {
					n.Hash(n.self, 0, keysOf(fmt.Sprint(i%keys)), func(a coordinator.HashAnswer, err error) {
						switch {
						case i%keys == 7 && !errors.Is(err, engine.ErrCorrupt):
							err = fmt.Errorf("the damaged one: %+v, %v", a, err)
						case i%keys == 7:
							err = nil
						case err == nil && (len(a.Hashes) != 1 || a.Hashes[0] != records[i%keys].Vector.Hash() || !a.Current):
							err = fmt.Errorf("key %d: %+v", i%keys, a)
						}
						ends <- err
					})
				}
				n.gathered()
				for range 2 * keys {
					if err := <-ends; err != nil {
						t.Errorf("%s: %v", name, err)
					}
				}
				if n.requests != 1 {
					t.Errorf("%s: %d hashes took %d messages", name, 2*keys, n.requests)
				}
				n.one("7", &records[7], ends)
				must(t, <-ends)
			}
		})
	}
}

// one writes a record.
func (n *node) one(name string, w *record.Versioned, ends chan error) {
	r := &coordinator.WriteRequest{Records: []coordinator.Entry{{Key: replica.KeyOf([]byte(name)), Versioned: *w}}}
	n.Write(n.self, r, func(a coordinator.WriteAnswer, err error) {
		if err == nil && (a.Refused || len(a.Held) != 1 || len(a.Held[0].Unseen) != 0) {
			err = fmt.Errorf("the write of %s: %+v", name, a)
		}
		ends <- err
	})
}

// Two writes of one key are never in one message, and neither are requests by different rings. Large
// records are sent alone.
func TestSeparateBatches(t *testing.T) {
	n := newNode(t)
	n.gathers = true
	ends := make(chan error, 10)
	first, second := value(dot(1, 1<<16), "first"), value(dot(1, 2<<16), "second")
	second.Vector = record.Vector{dot(1, 2<<16)}
	n.one("a", &first, ends)
	n.one("a", &second, ends)
	n.Hash(n.self, 0, keysOf("a"), func(_ coordinator.HashAnswer, err error) { ends <- err })
	n.Hash(n.self, 1, keysOf("a"), func(_ coordinator.HashAnswer, err error) { ends <- err })
	large := value(dot(1, 3<<16), string(make([]byte, maxBatched+1)))
	n.one("large", &large, ends)
	if n.requests != 1 {
		t.Errorf("%d messages, want that of the large one only", n.requests)
	}
	n.gathered()
	for range 5 {
		must(t, <-ends)
	}
	if n.requests != 5 {
		t.Errorf("%d messages, want 5", n.requests)
	}
	got, err := n.fetch("a")
	must(t, err)
	if !equal(&got[0], &second) {
		t.Errorf("after both writes there is %+v", got[0])
	}
}

// A write that is sent alone is not overtaken by a later write of the same key in a batch.
func TestBatchesKeepOrder(t *testing.T) {
	var left []string
	tr := &ordered{send: func(request []byte) {
		for _, name := range []string{"other", "before", "after"} {
			if bytes.Contains(request, []byte(name)) {
				left = append(left, name)
			}
		}
	}}
	c := NewClient(tr, nil)
	write := func(key, text string) {
		r := &coordinator.WriteRequest{Records: []coordinator.Entry{{Key: replica.KeyOf([]byte(key)), Versioned: value(dot(1, 1<<16), text)}}}
		c.Write(coordinator.Node{1}, r, func(coordinator.WriteAnswer, error) {})
	}
	write("a", "other")
	write("b", "before"+string(make([]byte, maxBatched)))
	write("b", "after")
	for _, leave := range tr.waits {
		leave()
	}
	if !slices.Equal(left, []string{"other", "before", "after"}) {
		t.Errorf("they left as %q", left)
	}
}

// ordered is a transport that collects requests in their order.
type ordered struct {
	Transport
	send  func([]byte)
	waits []func()
}

func (o *ordered) Start(_ ring.ID, _ time.Duration, request []byte, _ func([]byte, error)) {
	o.waits = append(o.waits, func() { o.send(request) })
}

func (o *ordered) Gather(_ ring.ID, request func([]byte) (time.Duration, []byte), _ func([]byte, error)) {
	o.waits = append(o.waits, func() {
		_, b := request(nil)
		o.send(b)
	})
}

// If the transport fails before or after it has asked for a batch, all requests in it end, and later ones
// are not affected.
func TestFailedBatches(t *testing.T) {
	tr := &slowTransport{}
	c := NewClient(tr, nil)
	broken := errors.New("broken")
	ended := 0
	ask := func() {
		c.Hash(coordinator.Node{1}, 0, keysOf("a"), func(_ coordinator.HashAnswer, err error) {
			if !errors.Is(err, broken) {
				t.Errorf("ended with %v", err)
			}
			ended++
		})
	}
	for _, sentFirst := range []bool{false, true, false} {
		ask()
		ask()
		request, done := tr.request, tr.done
		if sentFirst {
			request(nil)
			ask() // joins the next batch
		}
		before := ended
		done(nil, broken)
		if ended != before+2 {
			t.Errorf("%d of 2 have ended", ended-before)
		}
		if sentFirst {
			tr.done(nil, broken)
		} else {
			request(nil)
		}
	}
	if ended != 7 {
		t.Errorf("%d calls ended, want 7", ended)
	}
}

// slowTransport keeps the latest call.
type slowTransport struct {
	Transport
	request func([]byte) (time.Duration, []byte)
	done    func([]byte, error)
}

func (s *slowTransport) Gather(_ ring.ID, request func([]byte) (time.Duration, []byte), done func([]byte, error)) {
	s.request, s.done = request, done
}
