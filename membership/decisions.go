package membership

import (
	"cmp"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

// These steps agree on the decisions about the ring. change.Party knows what to say.

func (c *core) newParty() {
	c.party = change.NewParty(c.snap.self, c.snap.voter, c.snap.state.decision, c.o.random)
}

// votes returns the party's messages. They must not be sent before its votes are saved.
func (c *core) votes() (out []effect) {
	sends, save := c.party.Take()
	if save {
		c.snap.voter = c.party.Voter()
		c.touch()
	}
	for _, s := range sends {
		out = append(out, vote{s.To, message{kind: kindVote, sender: c.snap.self, cluster: c.snap.cluster, vote: s.Message}})
	}
	return out
}

// voted is the step for a vote message from any member, including this one.
func (c *core) voted(m message) {
	if c.pending != nil || m.cluster != c.snap.cluster || c.snap.cluster.IsZero() {
		return
	}
	if d, news := c.party.Receive(m.sender, m.vote); news && d.Number > c.snap.state.decision.Number {
		c.snap.state.decision = d
		c.touch()
		c.learned()
		for _, id := range c.others() {
			c.emit(sendState{id})
		}
	}
	c.settle()
}

// learned handles a new decision. Each node makes the members of the current ring active by itself.
func (c *core) learned() {
	d := c.snap.state.decision
	c.party.Learn(d)
	for _, m := range d.Current {
		if e := c.snap.state.entries[m.ID]; e.status == Joining {
			e.status = Active
			c.set(m.ID, e)
		}
	}
	// The others have not fetched what a member held that was taken for gone. If it has returned, it
	// must leave with its data. As a member without slots it would drop that.
	if slices.Contains(d.Gone, c.snap.self) && !d.Holds(c.snap.self) && c.pending == nil {
		c.part("it was forgotten or replaced while it was away")
	}
}

// inRing reports whether a member is in the current ring, or in one that writes need too.
func (c *core) inRing(id ring.ID) bool {
	return c.snap.state.decision.Has(id, c.view.Second != nil && !c.view.Moving)
}

// steward proposes the next decision if this node is the steward. If two members take themselves
// for the steward because they have heard different things, there is still only one decision.
func (c *core) steward() {
	c.party.Tick()
	if c.alone || c.view.steward() != c.snap.self {
		return
	}
	c.dismiss()
	facts := c.snap.state.facts(c.view)
	electors := change.ElectorsOf(c.snap.state.decision, facts)
	c.party.Reconsider(electors)
	if c.party.Busy() {
		return
	}
	c.reportHindered(facts)
	if next, ok := c.view.rings.Next(c.o.R, c.o.W, facts); ok {
		c.party.Propose(next, electors)
	}
}

// steward returns the first member by ID that can propose decisions, or the zero ID. A draining
// member is mostly about to stop, so it is the steward only if all members drain: members whose
// disks are all full must still be able to take in a new one. A leaving member is the steward only
// if no active one is left.
func (v *View) steward() ring.ID {
	var draining, leaving ring.ID
	for _, m := range v.Members {
		switch {
		case m.Status == Joining || m.Health == Down:
		case m.Status == Leaving:
			leaving = cmp.Or(leaving, m.ID)
		case m.Draining:
			draining = cmp.Or(draining, m.ID)
		default:
			return m.ID
		}
	}
	return cmp.Or(draining, leaving)
}

// dismiss removes members that are in no ring, if they were forgotten or taken for gone, or if they
// are down and another member has their address.
func (c *core) dismiss() {
	var gone []ring.ID
	for _, m := range c.view.Members {
		if c.inRing(m.ID) {
			continue
		}
		replaced := m.Health == Down && slices.ContainsFunc(c.view.Members, func(other Member) bool {
			return other.ID != m.ID && other.Peer == m.Peer && other.Health != Down
		})
		if m.Forgotten || replaced || slices.Contains(c.view.Gone, m.ID) {
			gone = append(gone, m.ID)
			c.set(m.ID, entry{status: Left})
		}
	}
	if len(gone) > 0 {
		c.spread(gone...)
		c.settle()
	}
}

// reportHindered logs once why a member cannot join the ring.
func (c *core) reportHindered(facts []change.Fact) {
	d := c.snap.state.decision
	for _, f := range facts {
		if f.Wish != change.Join || f.Down || d.Holds(f.ID) {
			continue
		}
		if reason, l := change.Hindrance(d, f, facts), c.link(f.ID); reason != "" && !l.hindered {
			l.hindered = true
			c.warn("a member waits for its tokens", "id", f.ID, "peer", f.Peer, "reason", reason)
		}
	}
}

// setProgress is the step for this node's progress. It announces a new decision at once, and
// figures at most every figuresEvery.
func (c *core) setProgress(now time.Time, cluster ring.ID, p Progress) {
	if c.pending != nil || cluster.IsZero() || cluster != c.snap.cluster {
		return // the progress belongs to the decisions of another cluster
	}
	e := c.me()
	said, newest := e.progress.Progress, c.snap.state.decision.Number
	p.Follows, p.Adopted = max(min(p.Follows, newest), said.Follows), max(min(p.Adopted, newest), said.Adopted)
	p.Done, p.Of = min(max(p.Done, 0), ring.Slots), min(max(p.Of, 0), ring.Slots)
	figures := p.Follows == said.Follows && p.Adopted == said.Adopted && p.Equal == said.Equal
	if p == said || figures && now.Sub(c.progressAt) < figuresEvery {
		return
	}
	c.progressAt = now
	e.progress = progress{e.progress.version + 1, p}
	c.set(c.snap.self, e)
	c.spread(c.snap.self)
	c.settle()
}

// figuresEvery is how often a member announces the figures of its progress.
const figuresEvery = time.Second

// Progress is how far a member has come with the decisions on the ring, as it reports itself.
type Progress struct {
	Follows uint64 // number of the newest decision that its own commands use
	Adopted uint64 // number of the newest decision of which it rejects older requests
	Equal   uint64 // number of the decision for which it holds all slots that it gains; 0 for none

	// Of the slots that it gains:
	Done    int    // slots that it holds
	Of      int    // all slots
	Records uint64 // records that it has received
	Bytes   uint64 // their size
}
