//go:build linux && !race

package resp

import (
	"bytes"
	"testing"
)

// countingConn is a transport that accepts all bytes, and counts its writes.
type countingConn struct {
	fdConn
	writes int
	last   []byte
}

func (c *countingConn) write(p []byte) (int, error) {
	c.writes++
	c.last = append(c.last[:0], p...)
	return len(p), nil
}

// TestLatersReuseBuffers checks that promised replies of some kilobytes leave in one write, and need no new buffers.
func TestLatersReuseBuffers(t *testing.T) {
	h, srv := newToy(t, DefaultLimits())
	l := &loop{srv: srv}
	c := &countingConn{fdConn: fdConn{l: l}}
	s := &c.s
	s.init(srv, c, h.NewWorker(), &l.win, "", "", false)
	s.w.max = 1 << 30
	value := bytes.Repeat([]byte("x"), 7000)
	want := bytes.Repeat([]byte("$7000\r\n"+string(value)+"\r\n"), 8)
	allocs := testing.AllocsPerRun(100, func() {
		for i := range 8 {
			later := s.Later(false)
			if i%2 == 0 {
				later.Writer().Bulk(value)
			} else {
				later.Writer().Raw(want[:len(want)/8])
			}
			s.replyKnown(later)
		}
		c.writes = 0
		s.flush()
		if c.writes != 1 || !bytes.Equal(c.last, want) {
			t.Fatalf("%d writes, the last with %d of %d bytes", c.writes, len(c.last), len(want))
		}
	})
	if allocs > 2 {
		t.Errorf("%v allocations for 8 replies", allocs)
	}
}

// TestGoroutinesReuseBuffers checks that a connection with goroutines takes its buffers from the pool to which it gives them.
// Otherwise the pool would grow with each turn.
func TestGoroutinesReuseBuffers(t *testing.T) {
	c := &netConn{s: Session{srv: new(Server)}}
	if allocs := testing.AllocsPerRun(100, func() { c.giveBack(c.borrow()) }); allocs > 0 {
		t.Errorf("%v allocations for each turn", allocs)
	}
}
