package peer

import (
	"testing"
	"time"
)

func TestRestoredClock(t *testing.T) {
	now := NewClock()
	first := now()
	if first <= 0 {
		t.Errorf("the clock begins at %v", first)
	}
	settled(t, "the clock advances", func() bool { return now() > first })
}

func TestRestoredReset(t *testing.T) {
	s, addr := serveAt(t, "127.0.0.1:0", ServerOptions{Self: always(identity("b"))})
	if got := s.Peers(); got != 0 {
		t.Errorf("a new server has %d peers", got)
	}
	p, _ := pool(t, identity("a"), "b", addr, nil)
	var since time.Time
	for range 2 {
		settled(t, "a new connection is the only one", func() bool {
			links := s.Links()
			if len(links) != 1 || !links[0].Since.After(since) || s.Peers() != 1 || !p.Up(testID("b")) {
				return false
			}
			since = links[0].Since
			return true
		})
		p.Reset()
	}
}
