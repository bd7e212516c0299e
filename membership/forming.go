package membership

import (
	"errors"
	"slices"
	"time"

	"github.com/rldb/rldb/ring"
)

// forming is how nodes with a join list form a cluster, or find one. Each node greets all addresses
// of its list, again and again. If one of them is in a cluster, the node joins it. Otherwise each
// node votes for the lowest ID that it hears, once it hears a majority of the list (which includes
// itself). A node with the votes of a majority forms the cluster, and the others join it.
//
// A vote is a promise. A node changes its vote only if the candidate has given up (it was asked
// after it last learned of the vote, and votes for another node), or if the candidate has not
// learned of the vote for voteHold. A candidate counts only votes that answer questions which it
// asked after its own vote, and less than voteHold/2 ago. So no two nodes have the votes of
// majorities of one list at the same time.
//
// One case remains: if no other node can ask the founder for voteHold, the others may form a second
// cluster. The founder is alone in its cluster then, and joins theirs when it finds it, unless it
// holds keys.
//
// Empty nodes must not take the place of a cluster whose majority has lost its disks. So a node that
// has met a cluster neither votes nor forms one, and neither does a node that hears of that. If an
// address of the list does not answer, the candidate waits voteHold for it, because a member may be
// there. Members also greet the addresses of those that they miss: see remind.
type forming struct {
	list    []string
	answers map[string]answer // by address: the newest
	greetAt time.Time
	busy    map[string]bool // addresses that have not answered yet
	vote    ring.ID
	votedAt time.Time
	toldAt  time.Time // when the candidate last learned of the vote
	joining bool
	logged  map[string]string // by address: the last error, which is logged once

	remindAt time.Time // when the missing members were last greeted
	metAt    time.Time // when this process met a cluster
	waits    bool      // the log says that this node waits for that cluster
}

type answer struct {
	asked    time.Time
	greeting greeting
}

func (f *forming) init(list []string) {
	f.list = slices.Compact(slices.Sorted(slices.Values(list)))
	f.answers, f.busy, f.logged = map[string]answer{}, map[string]bool{}, map[string]string{}
}

// seek greets the join list if this node is in no cluster, alone in one, or hears from no member of
// its own. In the last case it looks for members with new addresses.
func (c *core) seek(now time.Time) {
	f := &c.forming
	if c.snap.parted || f.joining || !c.alone && len(c.others()) > 0 || now.Sub(f.greetAt) < c.o.timing.greet {
		return
	}
	f.greetAt = now
	for _, addr := range f.list {
		if !f.busy[addr] {
			f.busy[addr] = true
			c.emit(greet{addr})
		}
	}
	if c.snap.cluster.IsZero() && len(f.list) > 0 {
		c.elect(now)
	}
	c.reportWaiting(now)
}

// greeted is the step for the answer of an address of the join list. If there is none, err is the
// reason.
func (c *core) greeted(asked, now time.Time, addr string, g greeting, a ask, err error) {
	f := &c.forming
	f.busy[addr] = false
	verified := err == nil && g.verify(c.o, a) == nil
	if err == nil && g.node != c.snap.self {
		err = g.judge(c.o, a)
	}
	if err != nil {
		delete(f.answers, addr)
		c.logOnce(addr, "a node of the join list is not there yet, or cannot be joined", err)
		if verified {
			c.greetedWithOtherSettings(asked, addr, g)
		}
		return
	}
	if g.cluster.IsZero() || g.cluster == c.snap.cluster {
		delete(f.logged, addr)
	}
	if a.node != c.snap.self {
		return // this node has a new ID since
	}
	f.answers[addr] = answer{asked, g}
	c.meet(g.cluster)
	switch {
	case g.cluster.IsZero():
	case g.cluster == c.snap.cluster && g.node != c.snap.self:
		c.emit(connect{g.node, g.gossip}) // its address may be new
	case g.cluster != c.snap.cluster && !f.joining && c.mayFollow(g):
		f.joining = true
		c.emit(autoJoin{addr})
	case g.cluster != c.snap.cluster && len(c.others()) > 0:
		c.logOnce(addr, "a node of the join list is in another cluster, and serves other data", errors.New(g.cluster.String()))
	}
	if c.snap.cluster.IsZero() {
		c.elect(now)
	}
	c.settle()
}

// greetedWithOtherSettings is the step for the answer of a node that has this node's cluster name and
// secret, but cannot be joined. Its vote does not count, but the cluster that it knows of does.
func (c *core) greetedWithOtherSettings(asked time.Time, addr string, g greeting) {
	if !g.met.IsZero() {
		c.forming.answers[addr] = answer{asked, greeting{met: g.met}}
	}
	c.meet(g.cluster)
	c.settle()
}

// WayOut tells an operator how a node that has met a cluster becomes a member.
const WayOut = "if that cluster has lost its majority for good, send CLUSTER RECOVER to a member that is left; " +
	"if no member is in this node's join list, send this node CLUSTER JOIN"

// meet notes that a cluster exists, if this node is looking for one. cluster may be zero.
func (c *core) meet(cluster ring.ID) {
	if cluster.IsZero() || !c.snap.cluster.IsZero() || c.snap.parted || !c.snap.met.IsZero() {
		return
	}
	c.snap.met = cluster
	c.forming.vote = ring.ID{}
	c.forming.metAt = c.tickAt
	c.touch()
}

// reportWaiting logs once that this node has met a cluster, and is still no member of it.
func (c *core) reportWaiting(now time.Time) {
	f := &c.forming
	if c.snap.met.IsZero() || f.waits || now.Sub(f.metAt) < c.o.timing.greetTimeout {
		return
	}
	f.waits = true
	c.warn("this node has met a cluster, so it forms no other one, and serves nothing until it is a member",
		"cluster", c.snap.met, "next", WayOut+"; to begin again without that cluster, stop all nodes and empty their directories")
}

// remind greets the client addresses of the members that do not answer. An empty node that has
// taken such an address so learns of this cluster, even if its join list has no member.
func (c *core) remind(now time.Time) {
	if now.Sub(c.forming.remindAt) < c.o.timing.greet {
		return
	}
	c.forming.remindAt = now
	for _, r := range c.me().reports.on {
		if c.member(r.id) {
			c.emit(remind{c.snap.state.entries[r.id].info.Info})
		}
	}
}

// reminder returns the greeting of remind.
func (c *core) reminder() ask {
	a := c.ask()
	a.cluster = c.snap.cluster
	a.proof = a.prove(c.o.Name, c.o.Secret)
	return a
}

// logOnce logs an error of an address of the join list, unless it was the last one.
func (c *core) logOnce(addr, text string, err error) {
	if c.forming.logged[addr] != err.Error() {
		c.forming.logged[addr] = err.Error()
		c.warn(text, "addr", addr, "reason", err.Error())
	}
}

// mayFollow prevents two clusters of one node from joining each other: the one with the lower ID
// stays.
func (c *core) mayFollow(g greeting) bool {
	if c.snap.parted || len(c.others()) > 0 {
		return false
	}
	return c.snap.cluster.IsZero() || g.members > 1 || g.cluster.Compare(c.snap.cluster) < 0
}

// joinTried is the step for the end of an autoJoin.
func (c *core) joinTried(addr string, err error) {
	c.forming.joining = false
	if err != nil {
		c.logOnce(addr, "joining failed; it will be tried again", err)
	}
}

// elect votes, and forms the cluster if a majority has voted for this node.
func (c *core) elect(now time.Time) {
	f := &c.forming
	if !c.snap.met.IsZero() {
		return
	}
	heard, size, lowest := 1, len(f.list)+1, c.snap.self
	votes := 1
	seen := map[ring.ID]bool{}
	for _, a := range f.answers {
		g := a.greeting
		if g.node == c.snap.self {
			size = len(f.list) // this node is in its own list
			continue
		}
		if !g.met.IsZero() {
			return
		}
		if now.Sub(a.asked) >= c.o.timing.voteHold/2 || seen[g.node] {
			continue
		}
		seen[g.node] = true
		heard++
		if g.node.Compare(lowest) < 0 {
			lowest = g.node
		}
		if g.vote == c.snap.self && a.asked.After(f.votedAt) {
			votes++
		}
	}
	majority := size/2 + 1
	patient := len(f.answers) < len(f.list) && now.Sub(f.votedAt) < c.o.timing.voteHold
	if f.vote == c.snap.self && votes >= majority && !patient {
		c.found("a majority of the join list has voted for this node")
		return
	}
	if heard >= majority && f.vote != lowest && c.free(now) {
		f.vote, f.votedAt, f.toldAt = lowest, now, now
		if majority == 1 && lowest == c.snap.self {
			c.found("this node is the only one of the join list")
		}
	}
}

// free reports whether this node may vote for another candidate.
func (c *core) free(now time.Time) bool {
	f := &c.forming
	if f.vote.IsZero() || f.vote == c.snap.self || now.Sub(f.toldAt) >= c.o.timing.voteHold {
		return true
	}
	// Answers from before it last learned of the vote may be from an earlier candidacy.
	for _, a := range f.answers {
		if a.greeting.node == f.vote && a.asked.After(f.toldAt) {
			return a.greeting.vote != f.vote && !a.greeting.vote.IsZero()
		}
	}
	return false
}

// greet answers another node that greets this one.
func (c *core) greet(now time.Time, a ask) greeting {
	f := &c.forming
	if c.o.accepts(a.proof, func(secret string) [32]byte { return a.prove(c.o.Name, secret) }) {
		c.meet(a.cluster)
		c.settle()
	}
	g := greeting{
		version: c.o.Self.Version, name: c.o.Name, cluster: c.snap.cluster, node: c.snap.self, Quorum: c.o.Quorum,
		timeout: c.o.timeoutMilli(), peer: c.o.Self.Peer, gossip: c.o.Self.Gossip, met: c.snap.met,
	}
	if c.pending != nil {
		g.cluster = c.pending.cluster // joining may fail
		g.met = c.pending.met
	}
	if g.cluster.IsZero() {
		g.vote = f.vote
		if a.node == f.vote && a.vote == a.node {
			f.toldAt = now // a candidate does not count votes that it asked for before its candidacy
		}
	} else if c.pending == nil {
		g.members = len(c.view.Members)
		g.refuses = c.refuses(a)
	}
	g.proof = g.prove(c.o.Secret, a)
	return g
}

// refuses returns the reason why a node cannot be accepted, or "".
func (c *core) refuses(a ask) string {
	if c.view.HasLeft(a.node) {
		return "its ID has left the cluster"
	}
	for _, m := range c.view.Members {
		switch {
		case m.Peer != a.peer || m.ID == a.node:
		case c.irreplaceable(m):
			return ErrNoMajority.Error()
		case m.Health != Down:
			return "a member that is alive has the peer address " + a.peer + ": " + m.ID.String()
		}
	}
	return ""
}
