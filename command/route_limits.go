package command

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// remoteHost returns the client's address without the port.
func (cl *client) remoteHost() string {
	if cl.s.Unix() {
		return "unix"
	}
	host, _, err := net.SplitHostPort(cl.s.Remote())
	if err != nil {
		return cl.s.Remote()
	}
	return host
}

// sweepEvery is the shortest time between two removals of old entries from a full table.
const sweepEvery = 100 * time.Millisecond

// hostSlot is a slot that clients at one address use.
type hostSlot struct {
	host string
	slot uint16
}

// recent holds something about the latest hostSlots. Their number is bounded.
type recent[V any] struct {
	of    map[hostSlot]V
	swept time.Time // time of the last removal of old entries
}

// room reports whether x is known or there is room for it. If most are known, it removes old ones.
func (r *recent[V]) room(x hostSlot, most int, now time.Time, old func(V) bool) bool {
	if r.of == nil {
		r.of = map[hostSlot]V{}
	}
	if len(r.of) >= most && now.Sub(r.swept) >= sweepEvery {
		r.swept = now
		maps.DeleteFunc(r.of, func(_ hostSlot, v V) bool { return old(v) })
	}
	_, known := r.of[x]
	return known || len(r.of) < most
}

// The limits of redirects. While members disagree, two of them may redirect a client to each other.
// Most libraries give up after 3 to 16 redirects, but redis-cli follows them forever. If the
// members agree this cannot happen, so then there is only a limit that no correct client reaches.
const (
	bounceFor    = time.Second // default of bounces.window
	bounceDoubt  = 16          // returns of clients within that time while members may disagree
	bounceAlways = 1000        // redirects of one address for one slot within that time
	bounceKnown  = 8           // connections that are remembered
	maxBounced   = 4096        // pairs of address and slot that are counted
)

// bounces counts redirects by address and slot. The important number is how often clients return:
// on a connection that was already redirected for the slot, or on one that was opened since. Fifty
// connections or a pipeline that are redirected together do not count as that. If there are too
// many pairs of address and slot, further ones are not counted.
type bounces struct {
	window time.Duration // time for which redirects are counted; set before the first client connects

	mu sync.Mutex // guards recent
	recent[*bounce]
}

// bounce counts the redirects of one address for one slot.
type bounce struct {
	since     time.Time
	redirects int     // number of redirects; those of one batch of a connection count once
	returns   int     // how many of them went to returning clients
	known     []int64 // the first connections
	last      int64   // the connection of the last redirect
	batch     time.Time
}

// bounced counts a redirect of the client for a slot. It returns true if the client must wait and
// try again instead.
func (c *call) bounced(slot uint16) bool {
	limit := bounceAlways
	if !c.srv.cluster.Agreed() {
		limit = bounceDoubt
	}
	return c.srv.bounces.note(hostSlot{c.cl.remoteHost(), slot}, c.s.ID(), c.s.Created(), c.wk.began, c.Wall, limit)
}

func (b *bounces) note(x hostSlot, conn int64, opened, batch, now time.Time, limit int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	old := func(e *bounce) bool { return now.Sub(e.since) >= cmp.Or(b.window, bounceFor) }
	e := b.of[x]
	if e == nil || old(e) {
		if !b.room(x, maxBounced, now, old) {
			return false
		}
		e = &bounce{since: now}
		b.of[x] = e
	}
	if e.redirects > 0 && e.last == conn && e.batch.Equal(batch) {
		return e.over(limit)
	}
	again := slices.Contains(e.known, conn)
	if again || e.redirects > 0 && opened.After(e.since) {
		e.returns++
	}
	e.redirects++
	e.last, e.batch = conn, batch
	if !again && len(e.known) < bounceKnown {
		e.known = append(e.known, conn)
	}
	return e.over(limit)
}

func (e *bounce) over(limit int) bool { return e.returns > limit || e.redirects > bounceAlways }
