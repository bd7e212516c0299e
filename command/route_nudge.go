package command

import (
	"sync"
	"time"
)

// The limits of nudges: see call.nudge.
const (
	nudgeFor   = 30 * time.Second // after a change of the slot map
	nudgeEvery = time.Second      // for each address and slot
	nudgeAgain = 100 * time.Millisecond
	maxNudged  = 4096 // pairs of address and slot that are remembered for a second
)

// nudge reports whether to reply MOVED to this same node instead of executing a command. The
// purpose is to make a client with an old slot map fetch the new one. Clients such as go-redis
// refresh their map only once a minute if nothing redirects them, and meanwhile keep writing to a
// dead member.
//
// This is safe, because the command was not executed. Limits keep the costs low and protect clients
// that do not understand MOVED. There is one nudge for each connection and epoch. It goes only to
// connections that are older than the change, only for 30 s after it, only to clients that use slot
// maps (see followers), and never in MULTI.
//
// There is at most one nudge per second for each address and slot. A nudged client sends the
// command again at once, perhaps on another old connection, and go-redis gives up after three
// redirects. With this limit a retried command meets at most one nudge. A limit for each address
// alone would also achieve that, but then clients behind one address, each with many connections,
// would wait for each other.
//
// There is no nudge for a slot that this node has only just taken over, because a client that sends
// its commands here already knows of the change. It may have tried the dead member twice and been
// redirected once, so one more redirect would make go-redis give up.
//
// The client sent the rest of the pipeline before it could know of the nudge. Later commands of the
// pipeline on the same slot get the same reply, so that they cannot overtake the nudged one.
// (Commands in further packets may overtake it. But a client that sends them before it reads the
// reply cannot expect an order.)
func (c *call) nudge(slot uint16) bool {
	v, x := c.view, &c.cl.nudging
	since := c.Wall.Sub(v.changed)
	switch {
	case c.cl.multi:
		return false
	case x.given == v.mapped+1:
		return x.sentBefore(slot, c.s.Drained(), c.Wall)
	case since > nudgeFor || !c.s.Created().Before(v.changed) || !c.srv.Settings().Nudge:
		x.settled = v.mapped + 1
		return false
	case c.Wall.Before(x.nextCheck), v.taken.slots.Has(slot) && c.Wall.Sub(v.taken.at) < nudgeFor:
		return false
	}
	host := c.cl.remoteHost()
	if !c.srv.followers.has(Follower{host, c.cl.library()}) || !c.srv.nudges.take(hostSlot{host, slot}, c.Wall) {
		x.nextCheck = c.Wall.Add(nudgeAgain)
		return false
	}
	x.given = v.mapped + 1
	x.slot = slot
	x.drained = c.s.Drained()
	x.at = c.Wall
	return true
}

// nudging is the state of a client's nudges. Epochs are stored plus one, so that 0 means none.
type nudging struct {
	settled   uint64    // the epoch that needs no more nudges
	nextCheck time.Time // time of the next check whether a nudge is due
	given     uint64    // the epoch of the last nudge
	slot      uint16    // the slot of the nudged command
	drained   uint64    // the session's count of emptied inputs at that time
	at        time.Time // time of the nudge
}

// sentBefore reports whether a command was sent before the client could know of the nudge, and is
// on the same slot. It returns false after a second, for clients that send without a break.
func (x *nudging) sentBefore(slot uint16, drained uint64, now time.Time) bool {
	if drained == x.drained && now.Sub(x.at) < nudgeEvery {
		return slot == x.slot
	}
	x.settled = x.given
	return false
}

// nudges remembers the nudges of the last second. If there are too many, there are no further ones.
type nudges struct {
	mu sync.Mutex // guards recent
	recent[time.Time]
}

func (n *nudges) take(x hostSlot, now time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	old := func(at time.Time) bool { return now.Sub(at) >= nudgeEvery }
	if at, ok := n.of[x]; ok && !old(at) || !n.room(x, maxNudged, now, old) {
		return false
	}
	n.of[x] = now
	return true
}
