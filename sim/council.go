package sim

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/ring"
)

// council decides on the ring for the whole cluster. It follows change.Next, and learns late what
// the nodes report. Real nodes vote on decisions, but votes have tests of their own
// (membership/change).
type council struct {
	c   *cluster
	all []*news // by number

	stalled bool // it decides nothing, as without a majority
}

// news is a state of the cluster that nodes tell each other: its members and rings. It never
// changes. A greater number is newer.
type news struct {
	number  uint64
	members []ring.ID // ascending
	rings   *change.Rings
	second  *ring.Ring // writes also need copies in this ring, if not nil
}

// member is the part of a node that concerns its membership.
type member struct {
	in       bool // it is a member
	died     bool // it will never come back
	wish     change.Wish
	peer     string   // its address; a node with the address of a dead one replaces that
	kept     *news    // the news on its disk
	reported progress // the newest that the council has received
}

// progress says how far a process has come.
type progress struct {
	order          uint64
	adopted, equal uint64 // numbers of decisions
}

// How often the council looks and a process gossips, and how late the council receives reports.
const (
	councilEvery = 50 * time.Millisecond
	gossipEvery  = 100 * time.Millisecond
	reportDelay  = 200 * time.Millisecond
)

func newCouncil(c *cluster, founders []ring.Member) *council {
	x := &council{c: c, all: []*news{nil}}
	x.decide(change.Decision{Number: 1, Current: founders})
	for _, n := range c.nodes {
		n.kept = x.news()
	}
	return x
}

// news returns the newest news.
func (x *council) news() *news { return x.all[len(x.all)-1] }

// publish makes news. Processes learn them by gossip: see spread.
func (x *council) publish(rings *change.Rings, second *ring.Ring) {
	n := &news{number: uint64(len(x.all)), rings: rings, second: second}
	for _, m := range x.c.nodes {
		if m.in {
			n.members = append(n.members, m.id)
		}
	}
	x.all = append(x.all, n)
}

// decide publishes a decision on the ring.
func (x *council) decide(d change.Decision) {
	var last *change.Rings
	if x.news() != nil {
		last = x.news().rings
	}
	rings := change.Compute(d, x.c.o.N, last)
	second := rings.Target
	if second == nil {
		second = rings.Former
	}
	for _, n := range x.c.nodes {
		if n.wish == change.Join && d.Holds(n.id) {
			n.wish = change.Stay
		}
	}
	x.publish(rings, second)
	x.c.o.Bugs.decided(x.c, d.Number)
	if x.c.groups != nil {
		x.c.groups.ringChanged(last, rings)
	}
	x.c.w.tell("RING %s", x.describe(d, rings))
}

func (x *council) describe(d change.Decision, rings *change.Rings) string {
	text := fmt.Sprintf("decision %d: reads go by %s", d.Number, x.names(idsOf(d.Current)))
	switch {
	case d.Target != nil:
		text += fmt.Sprintf(", writes also by %s; %s gain slots", x.names(idsOf(d.Target)), x.names(rings.Gaining))
	case d.Former != nil:
		text += fmt.Sprintf(", writes also by %s", x.names(idsOf(d.Former)))
	}
	return text
}

func idsOf(members []ring.Member) (ids []ring.ID) {
	for _, m := range members {
		ids = append(ids, m.ID)
	}
	return ids
}

func (x *council) names(ids []ring.ID) string {
	var names []string
	for _, n := range x.c.nodes {
		if slices.Contains(ids, n.id) {
			names = append(names, fmt.Sprint("n", n.number))
		}
	}
	return fmt.Sprint(names)
}

// spread tells the newest news to some process, if none knows them. A node that is forgotten could not pass them on.
func (x *council) spread() {
	var all []*process
	for _, n := range x.c.nodes {
		if n.running() && n.wish != change.Forget {
			all = append(all, n.process)
			if n.process.news == x.news() {
				return
			}
		}
	}
	if len(all) > 0 {
		all[x.c.w.chance.IntN(len(all))].learn(x.news())
	}
}

// look does what is due, like the steward of a real cluster.
func (x *council) look() {
	x.c.w.after(councilEvery, x.look)
	x.spread()
	if x.stalled {
		return
	}
	now, o := x.news(), x.c.o
	facts := x.facts()
	if next, ok := now.rings.Next(o.R, o.W, facts); ok {
		x.decide(next)
		return
	}
	if now.rings.Former != nil && now.second != nil && !now.rings.FormerNeeded(o.R, o.W, facts) {
		x.c.w.tell("RING decision %d: the former ring is not needed any more", now.rings.Decision.Number)
		x.publish(now.rings, nil)
		return
	}
	for _, n := range x.c.nodes {
		if n.in && !x.inRing(n) && (n.died || n.wish == change.Leave && x.handedOver(n)) {
			x.remove(n)
			return
		}
	}
}

// facts returns what the council knows of the members. A node that has left but is still in a ring
// counts like one that was forgotten.
func (x *council) facts() (facts []change.Fact) {
	for _, n := range x.c.nodes {
		switch {
		case n.in:
			facts = append(facts, change.Fact{
				ID: n.id, Peer: n.peer, Wish: n.wish, Down: n.process == nil,
				Adopted: n.reported.adopted, Equal: n.reported.equal,
			})
		case x.news().rings.Decision.Has(n.id, true):
			facts = append(facts, change.Fact{ID: n.id, Wish: change.Forget, Down: true, Adopted: math.MaxUint64})
		}
	}
	return facts
}

// inRing reports whether a node is in a ring that is in use.
func (x *council) inRing(n *node) bool {
	now := x.news()
	return now.rings.Decision.Has(n.id, now.second != nil)
}

// handedOver reports whether a node that is in no ring has no data left that belongs to others.
func (x *council) handedOver(n *node) bool {
	return n.running() && n.process.store.RingGate().Ring() >= x.news().rings.Decision.Number &&
		n.process.replication.Status().Repair.Foreign == 0
}

// remove removes a node from the cluster for ever, with its disk.
func (x *council) remove(n *node) {
	x.c.w.tell("RING n%d is no member any more", n.number)
	if n.process != nil {
		n.process.end()
	}
	n.in, n.powered, n.disk = false, false, newDisk()
	x.publish(x.news().rings, x.news().second)
}

// unsettled returns why the ring is not in its final state, or "".
func (x *council) unsettled() string {
	now := x.news()
	if now.second != nil {
		return "the ring is changing"
	}
	for _, n := range x.c.nodes {
		switch {
		case !n.in:
		case n.died, n.wish == change.Leave, !now.rings.Decision.Holds(n.id):
			return fmt.Sprintf("the ring is to change for n%d", n.number)
		case n.process != nil && n.process.news != now:
			return fmt.Sprintf("n%d does not know all of the ring", n.number)
		}
	}
	return ""
}

// gossips tells another node the newest news that this process knows, and reports to the council.
func (p *process) gossips() {
	w, x := p.node.w, p.node.council
	p.after(gossipEvery, p.gossips)
	if p.news == x.all[1] && len(x.all) == 2 {
		return // nothing has ever changed
	}
	to := x.c.nodes[w.chance.IntN(len(x.c.nodes))]
	if to != p.node && to.in {
		p.node.net.send(message{kind: gossip, from: p.node.number, to: to.number, id: p.news.number})
	}
	r := progress{order: w.order, adopted: min(p.store.RingGate().Ring(), p.node.kept.rings.Decision.Number)}
	if p.news.rings.Target != nil {
		r.equal = p.replication.Progress().Equal
	}
	w.after(w.between(time.Millisecond, reportDelay), func() {
		if p.node.reported.order < r.order {
			p.node.reported = r
		}
	})
}

// learn takes news, unless the process knows newer ones. Repair follows them at once, commands a
// little later. It also takes a while until they are on the disk.
func (p *process) learn(n *news) {
	if n.number <= p.news.number {
		return
	}
	w := p.node.w
	p.news = n
	p.setView(p.node.view(n))
	p.after(w.between(0, 10*time.Millisecond), func() {
		if p.node.kept.number < n.number {
			p.node.kept = n
		}
	})
	p.after(w.between(0, 100*time.Millisecond), func() {
		if p.news == n {
			p.replication.Adopt()
		}
	})
}

// view returns the view that membership would give to a node.
func (n *node) view(of *news) *replication.View {
	v := &replication.View{
		Cluster: ring.ID{1}, Self: n.id, Decision: of.rings.Decision.Number, Ring: of.rings.Current, Second: of.second,
		Moving: of.rings.Target != nil, Gone: of.rings.Decision.Gone,
		Followed: n.w.one(2), // this changes only how soon older decisions are rejected
	}
	if n.o.Contest {
		v.Primary = func(uint16) ring.ID { return n.id }
	}
	for _, id := range of.members {
		v.Members = append(v.Members, replication.Member{ID: id})
	}
	return v
}
