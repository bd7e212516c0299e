package command

import (
	"testing"

	"github.com/rldb/rldb/engine"
)

// TestOneWaitServesARound checks that all sessions of a round share one wait for the engine, and
// that durable data needs none.
func TestOneWaitServesARound(t *testing.T) {
	n, e := startSlowNode(t)
	w := newWorker(n.srv)
	a, b, idle := &client{}, &client{}, &client{}
	e.set(func() { e.holds = true })
	w.dependsOn(a, 3, true)
	w.dependsOn(b, 7, false)
	w.dependsOn(a, 5, false)
	first, second := w.gateFor(a.readUpTo), w.gateFor(b.readUpTo)
	if first == nil || first != second || e.held() != 1 {
		t.Fatalf("two sessions of a round have the gates %p and %p, with %d waits", first, second, e.held())
	}
	if w.gateFor(idle.readUpTo) != nil {
		t.Error("a session that got no data waits")
	}
	if a.readUpTo != 5 || a.wroteUpTo != 3 || b.wroteUpTo != 0 {
		t.Errorf("read up to %d, wrote up to %d; the other wrote up to %d", a.readUpTo, a.wroteUpTo, b.wroteUpTo)
	}
	w.dependsOn(a, 9, true)
	if next := w.gateFor(a.readUpTo); next == first || e.held() != 2 {
		t.Error("a write after the start of the wait has no gate of its own")
	}
	e.settle(nil)
	for _, pos := range []engine.Position{3, 7, 9} {
		if w.gateFor(pos) != nil {
			t.Errorf("position %d is durable but has a gate", pos)
		}
	}
	if !first.Settled() {
		t.Error("the gate is closed")
	}
}
