package command

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// Cluster is what commands need from the cluster. Join, Leave and Forget are each called from a
// goroutine of their own, one call at a time, and may take as long as the context allows. The text
// of their errors follows "ERR " in the reply. Unless their comment says otherwise, the other
// methods must return immediately, and any goroutine may call them.
type Cluster interface {
	// Join makes this node join the cluster of the node with the client address addr. It returns
	// after the node was accepted, and is idempotent. If joining would leave keys of this node
	// behind, it fails unless force is set.
	Join(ctx context.Context, addr string, force bool) error
	// Leave makes this node leave the cluster. force is as in Join.
	Leave(ctx context.Context, force bool) error
	// Forget removes a dead member other than this node.
	Forget(ctx context.Context, id string) error
	// Greet returns the answer to another node's greeting, as names and values. words are the words
	// of the greeting. Greet may take a moment. It has a goroutine of its own like Join, but there
	// may be several calls at a time.
	Greet(ctx context.Context, words []string) ([][2]string, error)
	// Links returns the connections to other members.
	Links() []Link
	// Messages returns the number of messages sent to and received from other members.
	Messages() (sent, received int64)
	// Agreed reports whether all members that are alive have the same view as this node, as far as
	// it knows. If this is not known, Agreed returns false for some seconds after a change.
	Agreed() bool
	// Tell tells the other members that a client uses slot maps. They call Server.Follows.
	Tell(Follower)
	// Publish sends a message to all reachable members, which call Server.Deliver for their
	// subscribers. It does not wait, and does not keep the bytes.
	Publish(channel, message []byte)
	// ShareUsers sends changes of users to the other members, which call Server.MergeUsers, and waits for those
	// that it can reach. The others get them later. It returns an error if a member refuses them.
	ShareUsers(changes []byte) error
	// ShareSettings sends Server.SharedSettings to the other members, which call Server.MergeSettings, and waits for
	// those that it can reach. The others get them later.
	ShareSettings()
	// Scores asks the other owners of keys for Server.Score, and waits for them. It returns the lowest score of each
	// key, or the greatest number if there is none.
	Scores(order eviction.Order, names [][]byte) []uint64
	// Wake tells a member that a key has elements for which its clients wait. It calls Server.Wake.
	Wake(member ring.ID, database uint8, name []byte)
	// Figures reports the figures of this node's replication.
	Figures(*metrics.Report)
	// Repair runs a round of anti-entropy for some slots, or for all if none are given, and waits
	// for its end. It is called like Greet.
	Repair(ctx context.Context, slots []uint16) error
	// Rebalance returns the progress of a ring change. It is called like Greet.
	Rebalance(ctx context.Context) (Rebalance, error)
}

// Link is a connection to another member.
type Link struct {
	Inbound   bool // the other member opened it
	Member    string
	Created   time.Time
	Allocated int64 // size of its send buffer in bytes
	Used      int64
}

// Health is what the members together think of a member.
type Health uint8

// The states of a member's health.
const (
	Alive Health = iota
	Suspect
	Down
)

// Member is a member of the cluster as clients see it.
type Member struct {
	ID       string // 40 lower-case hexadecimal digits
	Host     string // the address or name that clients connect to
	Port     int    // port without TLS; 0 means none
	TLSPort  int    // port with TLS; 0 means none
	Hostname string // sent in addition to Host, if not empty
	BusPort  int    // the peer port
	Health   Health
	Reports  int  // number of members that get no answer from it
	Joining  bool // it has no slots yet
	Draining bool // it will stop soon, so others advertise its slots
	Leaving  bool // the other members take over its data, because it leaves or was forgotten
	Zone     string
}

// TopologyOptions are the parameters of NewTopology.
type TopologyOptions struct {
	Epoch   uint64
	Name    string // name of the cluster; may be empty
	Cluster string // ID of the cluster, or "" if this node is not in one yet
	Self    Member // this node
	// Members are all members of the cluster in ascending order of their IDs, including this node
	// if it is a member.
	Members []Member
	// Seeking says that this node is not in a cluster yet but is looking for one. Commands on keys
	// wait a moment for this.
	Seeking bool
	// Waiting says why this node is in no cluster, and what the operator can do. It may be empty.
	Waiting string
	// Primary returns the index in Members of the member at which a slot is advertised, or -1 if
	// there is none.
	Primary func(slot uint16) int
	// Owns reports whether this node owns a slot, advertised or not. nil means that it owns the
	// slots whose primary it is.
	Owns func(slot uint16) bool
	// Owners returns the live members with a copy of a slot, in order of preference. nil means that
	// only primaries have copies.
	Owners func(slot uint16) []int
	// Short says for each slot whether too few of its copies can be reached to execute commands.
	// nil means that there is no such slot.
	Short []bool
}

// Topology is one view of the cluster. Replies to clients and routing decisions both use it, so
// CLUSTER SLOTS, SHARDS, NODES and MOVED are consistent. It never changes, except that it caches
// encoded replies.
type Topology struct {
	TopologyOptions
	me int // index of this node in Members, or -1
	// primary is the index of a member plus one, or 0 if there is none.
	primary [ring.Slots]uint16
	owned   *replica.SlotSet // the slots that this node owns, advertised or not
	ranges  []slotRange      // all slots that have a primary, in ascending order
	mine    *replica.SlotSet // the slots whose primary this node is
	counts  []int            // number of slots of each member
	short   []int            // number of those slots of which too few copies can be reached

	placeholder bool      // a placeholder until the first view is known
	mapped      uint64    // epoch of the last change of the slot map; set by SetTopology
	changed     time.Time // when this node learnt of that change; set by SetTopology
	taken       taken     // set by SetTopology
	encoded     [encodings]encoded
}

// slotRange is a range of slots with the same primary.
type slotRange struct {
	from, to uint16 // both included
	member   int
}

// encoded is a reply that is encoded when it is first needed.
type encoded struct {
	once sync.Once
	b    []byte
}

// NewTopology returns a view.
func NewTopology(o TopologyOptions) *Topology {
	t := &Topology{TopologyOptions: o, me: -1, mapped: o.Epoch, owned: new(replica.SlotSet), mine: new(replica.SlotSet),
		counts: make([]int, len(o.Members)), short: make([]int, len(o.Members))}
	for i := range t.Members {
		if t.Members[i].ID == o.Self.ID {
			t.me = i
		}
	}
	for s := range ring.Slots {
		if t.me >= 0 && o.Owns != nil && o.Owns(uint16(s)) {
			t.owned.Add(uint16(s))
		}
		i := -1
		if o.Primary != nil {
			i = o.Primary(uint16(s))
		}
		if i < 0 || i >= len(t.Members) {
			continue
		}
		t.primary[s] = uint16(i + 1)
		t.counts[i]++
		t.short[i] += bit(o.Short != nil && o.Short[s])
		if i == t.me {
			t.mine.Add(uint16(s))
		}
		if n := len(t.ranges); n > 0 && t.ranges[n-1].member == i && int(t.ranges[n-1].to) == s-1 {
			t.ranges[n-1].to = uint16(s)
		} else {
			t.ranges = append(t.ranges, slotRange{uint16(s), uint16(s), i})
		}
	}
	return t
}

// serves reports whether this node executes commands on a slot. The member at which the slot is
// advertised does, and so does any other owner that will not stop soon.
func (t *Topology) serves(slot uint16) bool {
	return t.advertised(slot) || t.owned.Has(slot) && !t.Members[t.me].Draining
}

// advertised reports whether clients are told to use this node for a slot.
func (t *Topology) advertised(slot uint16) bool { return t.me >= 0 && int(t.primary[slot]) == t.me+1 }

// primaryOf returns the member at which a slot is advertised, or nil.
func (t *Topology) primaryOf(slot uint16) *Member {
	if i := t.primary[slot]; i > 0 {
		return &t.Members[i-1]
	}
	return nil
}

// find returns the index of the member with an ID, or -1.
func (t *Topology) find(id []byte) int {
	return slices.IndexFunc(t.Members, func(m Member) bool { return m.ID == string(id) })
}

// port returns the port for clients with or without TLS.
func (m *Member) port(tls bool) int {
	if tls && m.TLSPort != 0 || m.Port == 0 {
		return m.TLSPort
	}
	return m.Port
}

// address returns host and port. IPv6 addresses have no brackets, because clients of Redis split at
// the last colon.
func (m *Member) address(tls bool) string {
	return m.Host + ":" + strconv.Itoa(m.port(tls))
}

// SetTopology replaces the view. Each view must be set once, in ascending order.
func (s *Server) SetTopology(t *Topology) {
	t.changed = time.Now()
	old := s.topology.Load()
	if old != nil && !old.placeholder && (old.Epoch == t.Epoch || t.hasSameMap(old)) {
		t.mapped, t.changed = old.mapped, old.changed
	}
	if t.Seeking && (old == nil || !old.Seeking) {
		s.seeking.begin(pauseAll, seekTimeout)
	}
	t.taken = t.takenSince(old)
	s.env.MaxChange.Store(s.maxChange(t))
	s.followCluster(t, old)
	s.topology.Store(t)
	s.followMode()
	s.dropShardTopics(t)
	s.announceMaster(t)
	s.compareNumberings()
	if old != nil && old.owned != nil && t.owned != nil && *old.owned != *t.owned { // this node does not learn of changes in slots that it has lost
		s.InvalidateAll()
	}
	for d := range uint8(replica.Databases) { // their slots may have other leaders now
		s.wakeAt(s.waits.placesIn(d, replica.Spread(d)), nil)
	}
	if old != nil && old.placeholder {
		s.starting.end()
	}
	if old != nil && old.Seeking && !t.Seeking {
		s.seeking.end()
	}
}

// hasSameMap reports whether clients with the slot map of old reach the same members.
func (t *Topology) hasSameMap(old *Topology) bool {
	return slices.EqualFunc(t.ranges, old.ranges, func(a, b slotRange) bool {
		m, n := &t.Members[a.member], &old.Members[b.member]
		return a.from == b.from && a.to == b.to && m.ID == n.ID && m.Host == n.Host && m.Hostname == n.Hostname &&
			m.Port == n.Port && m.TLSPort == n.TLSPort
	})
}

// taken is the set of slots that this node has recently taken over as primary because the former
// primary is down or gone. It does not contain slots from a ring change. For those, clients still
// reach the former primary, and learn of the change only from a nudge.
type taken struct {
	slots replica.SlotSet
	at    time.Time // when slots were last added
}

// takenSince returns the slots taken since old. The first view has none, because no client has
// connected yet.
func (t *Topology) takenSince(old *Topology) taken {
	if old == nil || old.placeholder {
		return taken{}
	}
	now := taken{at: old.taken.at}
	lately := t.changed.Sub(now.at) < nudgeFor
	serves := make([]bool, len(old.Members)+1) // index plus one, as in primary
	for i := range old.Members {
		at := t.find([]byte(old.Members[i].ID))
		serves[i+1] = at >= 0 && t.Members[at].Health != Down
	}
	for slot := range uint16(ring.Slots) {
		switch {
		case !t.advertised(slot):
		case !old.advertised(slot) && !serves[old.primary[slot]]:
			now.at = t.changed
			now.slots.Add(slot)
		case lately && old.taken.slots.Has(slot):
			now.slots.Add(slot)
		}
	}
	return now
}

// seekTimeout is how long commands on keys wait for a node that is looking for its cluster. It is
// shorter than clients wait for a reply. A node that replaces a dead member at the same address
// immediately gets commands from clients with an old slot map. If they repeatedly got the error
// that the slot is not served, they would give up.
const seekTimeout = 2 * time.Second

// slots returns the slots whose keys this node shows: those whose primary it is, or the connection's
// database if that is not 0, or if there is no cluster. A client can add up the results of all primaries.
func (c *call) slots() *replica.SlotSet {
	if c.seesNoKeys {
		return new(replica.SlotSet)
	}
	if c.view == nil || c.Database != 0 {
		return replica.Database(c.Database)
	}
	return c.view.mine
}
