package peer

import (
	"maps"
	"time"

	"github.com/rldb/rldb/clock"
)

// This file keeps names of version 0.1.0 working.

// NewClock returns a clock of ages. It does not step, and is never 0.
//
// Deprecated: Use [clock.NewSteady].
func NewClock() func() time.Duration { return clock.NewSteady().Now }

// Reset ends all connections and connects again.
//
// Deprecated: Call [Pool.SetPeers] with nil, and then with the peers.
func (p *Pool) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	links := maps.Clone(*p.links.Load())
	for id, l := range links {
		l.end()
		p.ended.sent += l.out.sent.Load()
		p.ended.received += l.received.Load()
		links[id] = newLink(&p.o, &p.timeout, id, l.addr)
		p.running.Go(links[id].run)
	}
	p.links.Store(&links)
}

// Peers returns the number of connections that have completed the handshake.
//
// Deprecated: Use the length of [Server.Links].
func (s *Server) Peers() int { return len(s.Links()) }
