package replica

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestGate(t *testing.T) {
	var g RingGate
	a, ok := g.Enter(0)
	if !ok || !g.Quiet() || g.Ring() != 0 {
		t.Fatal("a new gate rejects a write without a ring")
	}
	newer, ok := g.Enter(3)
	if !ok || g.Ring() != 0 {
		t.Fatal("a write of a newer ring was rejected, or has changed the gate's ring")
	}
	g.Raise(2)
	g.Raise(1)
	if g.Ring() != 2 || g.Quiet() {
		t.Fatalf("ring %d, quiet %v: want false with two open writes", g.Ring(), g.Quiet())
	}
	if _, ok := g.Enter(1); ok {
		t.Fatal("a write of an old ring entered")
	}
	b, ok := g.Enter(2)
	if !ok {
		t.Fatal("a write of the newest ring was rejected")
	}
	a.Leave()
	if g.Quiet() {
		t.Fatal("quiet with an open write")
	}
	newer.Leave()
	if !g.Quiet() {
		t.Fatal("not quiet, although only later writes are open")
	}
	g.Raise(4)
	if g.Quiet() {
		t.Fatal("quiet with an open write")
	}
	b.Leave()
	Pass{}.Leave()
	if !g.Quiet() || len(g.old) != 0 {
		t.Fatal("not quiet at the end")
	}
}

// TestGateOfAnotherCluster checks that the rings of another cluster may have smaller numbers.
func TestGateOfAnotherCluster(t *testing.T) {
	var g RingGate
	g.Raise(7)
	pass, _ := g.Enter(7)
	g.Restart(2)
	if g.Ring() != 2 || g.Quiet() {
		t.Fatalf("ring %d, quiet %v", g.Ring(), g.Quiet())
	}
	if _, ok := g.Enter(1); ok {
		t.Fatal("a write of an old ring entered")
	}
	pass.Leave()
	if !g.Quiet() {
		t.Fatal("not quiet at the end")
	}
}

// TestGateRace checks that no write of an older ring can enter after a ring was set and the gate
// was quiet.
func TestGateRace(t *testing.T) {
	var g RingGate
	var settled [64]atomic.Bool // by ring: no older write is open
	var wg sync.WaitGroup
	stop := make(chan struct{})
	for range 4 {
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				ring := g.Ring()
				if p, ok := g.Enter(ring); ok {
					if settled[ring+1].Load() {
						t.Error("a write of an old ring is open although the gate was quiet")
					}
					p.Leave()
				}
			}
		})
	}
	for ring := uint64(1); ring < 63; ring++ {
		g.Raise(ring)
		for !g.Quiet() {
		}
		settled[ring].Store(true)
	}
	close(stop)
	wg.Wait()
}
