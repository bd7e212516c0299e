package membership

import (
	"bytes"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

// core makes all decisions of a node. Each of its steps takes an event and the time, and appends to
// out what is to be done. It does no I/O, and has no clock and no goroutine. Node.loop calls the
// steps and carries out the effects.
type core struct {
	o    Options
	snap snapshot
	view *View

	party      *change.Party // votes on the next decision
	progressAt time.Time     // when this node last announced its progress

	out []effect

	links map[ring.ID]*link // what this node has seen of the other members; never told to others

	alone    bool             // this node is cut off; see isolation
	lost     map[ring.ID]bool // see isolation
	heardAt  time.Time        // when any member was last heard
	tickAt   time.Time
	beaconAt time.Time
	triedAt  time.Time // when members without recent gossip were last tried
	beacons  int       // number of beacons sent

	pending *snapshot // while joining: the snapshot to return to if that fails; else nil
	drains  Reason    // why this node drains, or 0
	leaving bool      // the others are being told that this node leaves
	leaveAt time.Time // when they were last told

	forming    forming
	noMajority bool // the log says that too few members answer

	rev      uint64 // grows with each change that a view depends on
	renewed  uint64 // rev of the current view
	digested uint64 // digest of the state
	saved    []byte // the snapshot that was last saved
}

// effect is something that the core wants done: a value of one of the types below.
type effect any

type (
	// tell sends a message to members as packets, which may get lost.
	tell struct {
		to  []ring.ID
		msg message
	}
	// sendState sends the whole state to a member over a connection.
	sendState struct{ to ring.ID }
	// connect exchanges states with the member at a gossip address.
	connect struct {
		to   ring.ID
		addr string
	}
	// save saves an encoded snapshot.
	save struct{ snap []byte }
	// vote sends a message to a member, or to this one, once all earlier snapshots are saved.
	vote struct {
		to  ring.ID
		msg message
	}
	// goodbye tells the members at gossip addresses that this node has left, and then calls left.
	goodbye struct {
		to  []string
		msg message
	}
	// publish makes a view the current one.
	publish struct{ view *View }
	// check requests a heartbeat at once.
	check struct{ id ring.ID }
	// greet greets the node at a client address.
	greet struct{ addr string }
	// remind greets the client address of a member that does not answer.
	remind struct{ member Info }
	// autoJoin joins the cluster of a node of the join list.
	autoJoin struct{ addr string }
	// restartGossip restarts gossip in the cluster of the snapshot, if there is one.
	restartGossip struct{}
	// line is a line of the log.
	line struct {
		level slog.Level
		text  string
		attrs []any
	}
)

// newCore continues from a saved snapshot. A zero snapshot means that there is none.
func newCore(o Options, saved snapshot, now time.Time) *core {
	if saved.self.IsZero() {
		saved = snapshot{self: ring.NewID(), state: newState()}
	}
	c := &core{o: o, snap: saved, links: map[ring.ID]*link{}, heardAt: now, tickAt: now}
	c.forming.init(o.Join)
	c.snap.name = o.Name
	c.newParty()
	switch {
	case !c.snap.cluster.IsZero():
		c.info("in a cluster since an earlier start", "cluster", c.snap.cluster, "members", len(c.snap.state.entries))
		// This node may have lost data since it last announced its progress.
		e := c.me()
		e.reports, e.progress = reports{version: e.reports.version + 1}, progress{version: e.progress.version + 1}
		c.set(c.snap.self, e)
		c.announceInfo()
		c.learned()
		c.emit(restartGossip{})
	case c.snap.parted:
		c.warn("this node has left its cluster; it joins one again only by CLUSTER JOIN", "data", keptData)
	case len(o.Join) == 0 && c.snap.met.IsZero():
		c.found("there is no join list")
	}
	c.settle()
	return c
}

func (c *core) emit(e effect) { c.out = append(c.out, e) }

func (c *core) info(text string, attrs ...any) { c.emit(line{slog.LevelInfo, text, attrs}) }
func (c *core) warn(text string, attrs ...any) { c.emit(line{slog.LevelWarn, text, attrs}) }

// take returns the effects of the steps since the last call.
func (c *core) take() []effect {
	out := c.out
	c.out = nil
	return out
}

func (c *core) me() entry { return c.snap.state.entries[c.snap.self] }

func (c *core) set(id ring.ID, e entry) {
	c.snap.state.entries[id] = e
	c.touch()
}

// touch notes that the next settle must compute a new view.
func (c *core) touch() { c.rev++ }

// announceInfo replaces this node's Info, which may be from an earlier start.
func (c *core) announceInfo() {
	e := c.me()
	e.info = info{e.info.version + 1, c.o.Self}
	e.info.Draining = c.drains != 0
	e.status = max(e.status, Joining)
	c.set(c.snap.self, e)
}

// found forms a cluster of one member. This node makes the first decision alone.
func (c *core) found(reason string) {
	c.snap = snapshot{self: c.snap.self, name: c.snap.name, cluster: ring.NewID(), state: newState()}
	c.announceInfo()
	s := c.o.Self
	c.snap.state.decision = change.First(ring.Member{
		ID: c.snap.self, Zone: s.Zone, Weight: s.Weight, Tokens: ring.Allocate(nil, c.snap.self, s.Zone, s.Weight),
	})
	c.newParty()
	c.learned()
	c.info("formed a cluster", "cluster", c.snap.cluster, "reason", reason)
	c.emit(restartGossip{})
}

// settle ends each step: it publishes a new view if something in it has changed, and saves the
// snapshot before this node's votes are sent. While this node is joining it does nothing, because
// joining may fail.
func (c *core) settle() {
	if c.pending != nil {
		return
	}
	votes := c.votes()
	if c.rev != c.renewed || c.view == nil {
		c.renew()
	}
	c.out = append(c.out, votes...)
}

// renew computes the view. The epoch grows if clients see a change.
func (c *core) renew() {
	v, last := compute(c.snap, c.o.Quorum, isolation{c.alone, c.o.W > 1, c.lost}, c.view), c.view
	if last == nil {
		last = new(View)
	}
	if (c.view == nil || !v.sameForClients(last)) && v.Epoch <= last.Epoch {
		v.Epoch = last.Epoch + 1
		c.snap.state.epoch = v.Epoch
		c.rev++
	}
	c.renewed = c.rev
	c.digested = c.snap.state.digest()
	if b := c.snap.durable().encode(); !bytes.Equal(b, c.saved) {
		c.saved = b
		c.emit(save{b}) // before the view is published: see Node.SetProgress
	}
	if c.view == nil || !v.same(last) {
		c.report(last, v)
		c.view = v
		c.emit(publish{v})
		maps.DeleteFunc(c.links, func(id ring.ID, _ *link) bool { return v.Index(id) < 0 })
	}
}

// tick is the step for the passing of time.
func (c *core) tick(now time.Time) {
	paused := now.Sub(c.tickAt) > max(10*c.o.timing.tick, time.Second)
	c.tickAt = now
	if c.snap.cluster.IsZero() {
		c.seek(now)
		c.settle()
		return
	}
	if paused {
		c.heardAt = now // this node was silent, not the others
		c.announce(now)
	}
	c.withdrawReports(now)
	c.judgeAlone(now)
	c.judgeLost()
	others := c.others()
	if now.Sub(c.beaconAt) >= c.o.timing.beacon && len(others) > 0 {
		c.beaconAt = now
		c.beacons++
		c.emit(tell{[]ring.ID{others[c.beacons%len(others)]}, c.digest()})
	}
	c.reconnect(now, others)
	if c.pending == nil && !c.leaving {
		c.steward()
		c.depart(now)
		c.seek(now)
		c.remind(now)
		c.reportMajority()
	}
	c.settle()
}

func (c *core) digest() message {
	return message{kind: kindDigest, sender: c.snap.self, cluster: c.snap.cluster, digest: c.digested}
}

// announce tells all members at once that this node is there, so that those that know more answer.
func (c *core) announce(now time.Time) {
	c.triedAt = now
	c.spread(c.snap.self)
	others := c.others()
	c.emit(tell{others, c.digest()})
	for _, id := range others {
		c.connect(id)
	}
}

func (c *core) connect(id ring.ID) {
	if addr := c.snap.state.entries[id].info.Gossip; addr != "" {
		c.emit(connect{id, addr})
	}
}

// reconnect tries members without recent gossip, because memberlist itself gives up on dead ones.
func (c *core) reconnect(now time.Time, others []ring.ID) {
	if now.Sub(c.triedAt) < c.o.timing.reconnect {
		return
	}
	c.triedAt = now
	quiet := max(2*c.o.timing.reconnect, 3*c.o.timing.beacon*time.Duration(len(others)))
	for _, id := range others {
		if l := c.link(id); now.Sub(l.gossipAt) >= quiet || len(l.instances) == 0 {
			c.connect(id)
		}
	}
}

// others returns all members but this one, ascending.
func (c *core) others() []ring.ID {
	return slices.DeleteFunc(c.snap.state.ids(), func(id ring.ID) bool { return !c.member(id) })
}

// member reports whether an ID is another member of this node's cluster.
func (c *core) member(id ring.ID) bool {
	e, known := c.snap.state.entries[id]
	return known && e.status != Left && id != c.snap.self && !c.snap.cluster.IsZero()
}
