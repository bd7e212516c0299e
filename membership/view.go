package membership

import (
	"fmt"
	"slices"

	"github.com/rldb/rldb/membership/change"
	"github.com/rldb/rldb/ring"
)

// Status is the state of a membership. It only grows.
type Status uint8

const (
	Joining Status = iota + 1 // known, but not in the ring yet
	Active                    // in the ring
	Leaving                   // wants to leave the ring after it has handed over its data
	Left                      // has left, or was forgotten; this is final
)

func (s Status) String() string {
	switch s {
	case Joining:
		return "joining"
	case Active:
		return "active"
	case Leaving:
		return "leaving"
	case Left:
		return "left"
	}
	return fmt.Sprintf("status %d", uint8(s))
}

// Health is what the members agree on about one of them.
type Health uint8

const (
	Alive   Health = iota // no reports
	Suspect               // one member gets no answer; nothing changes for clients
	Down                  // several members get no answer, or all that can be asked
)

func (h Health) String() string {
	switch h {
	case Alive:
		return "alive"
	case Suspect:
		return "suspect"
	case Down:
		return "down"
	}
	return fmt.Sprintf("health %d", uint8(h))
}

// Member is one member in a view.
type Member struct {
	ID ring.ID
	Info
	Status    Status
	Forgotten bool // to be removed from the ring although it is down
	Health    Health
	Reporters []ring.ID // the members that it does not answer, ascending
}

// Serves reports whether the member can be advertised to clients.
func (m Member) Serves() bool { return m.Health != Down && m.Status != Left }

// Range is a run of slots with the same primary.
type Range struct {
	From, To uint16
	Member   int // index into View.Members
}

// View is what a node knows about its cluster at one moment. It never changes; a new view replaces
// it.
type View struct {
	// Epoch grows with each change that clients can see: members, their addresses, which members
	// are down, which member serves which slot. It is the same on all nodes that have heard the
	// same.
	Epoch uint64

	Cluster ring.ID // zero if this node is in no cluster; it serves no slots then
	Name    string
	Self    ring.ID

	// Parted is true if this node has left its cluster, or was forgotten by it, and has not joined
	// one since. Self is a new ID then.
	Parted bool

	// Met is a cluster that this node has met but is no member of yet, or zero. It will not form
	// another one.
	Met ring.ID

	// Members are ascending by ID, without those that have left.
	Members []Member

	// Decision is the number of the newest decision on the rings, or 0.
	Decision uint64

	// Followed is true if all other members that are not down use Decision for their commands.
	Followed bool

	// Ring is the current ring. Its indexes are not those of Members.
	Ring *ring.Ring

	// Second is another ring whose owners writes need too, or nil. If Moving is true, it is the
	// ring that the change under way leads to. Otherwise it is the ring before the last change, as
	// long as some member may still use it.
	Second *ring.Ring
	Moving bool

	// Gone are members of Ring, or of the ring before it, that will not come back. Data that only
	// they hold is lost.
	Gone []ring.ID

	Quorum Quorum

	// Ranges are ascending, and leave out slots that no member serves.
	Ranges []Range

	primary  []int16       // by slot: index into Members, or -1
	fromRing []int16       // by index into Ring.Members: index into Members, or -1 if it has left
	rings    *change.Rings // of Decision
	left     []ring.ID     // members that have left, ascending
	replaced chan struct{} // closed once there is a newer view
}

// PrimaryIndex returns the index in Members of the member that clients are told to use for a slot,
// or -1 if there is none. It is the first owner that is neither down nor draining. If there is
// none, it is the first owner that is draining, because only owners execute all commands. If all
// owners are down, it is the next member clockwise that is not.
func (v *View) PrimaryIndex(slot uint16) int {
	if v.primary == nil {
		return -1
	}
	return int(v.primary[slot])
}

// Me returns this node's own entry. It returns false if the node is in no cluster.
func (v *View) Me() (Member, bool) { return v.Find(v.Self) }

// Index returns the index of a member in Members, or -1.
func (v *View) Index(id ring.ID) int {
	i, found := slices.BinarySearchFunc(v.Members, id, func(m Member, id ring.ID) int { return m.ID.Compare(id) })
	if !found {
		return -1
	}
	return i
}

// Find returns the member with an ID, unless it has left or is unknown.
func (v *View) Find(id ring.ID) (Member, bool) {
	i := v.Index(id)
	if i < 0 {
		return Member{}, false
	}
	return v.Members[i], true
}

// Alone reports whether this node is the only member that the cluster has ever had.
func (v *View) Alone() bool {
	return len(v.Members) == 1 && v.Members[0].ID == v.Self && len(v.left) == 0
}

// HasLeft reports whether an ID was a member that has left or was forgotten. Members reject all
// messages from it.
func (v *View) HasLeft(id ring.ID) bool {
	_, found := slices.BinarySearchFunc(v.left, id, ring.ID.Compare)
	return found
}

// Owners appends the owners of a slot to into, as indexes into Members, in preference order. It
// includes owners that are down, and leaves out those that have left.
func (v *View) Owners(slot uint16, into []uint16) []uint16 {
	if v.Ring == nil {
		return into
	}
	for _, i := range v.Ring.Owners(slot) {
		if v.fromRing[i] >= 0 {
			into = append(into, uint16(v.fromRing[i]))
		}
	}
	return into
}

// OwnSlots returns the number of slots that this node is the primary of.
func (v *View) OwnSlots() (n int) {
	me := v.Index(v.Self)
	for _, r := range v.Ranges {
		if r.Member == me {
			n += int(r.To) - int(r.From) + 1
		}
	}
	return n
}

// same reports whether two views are equal, apart from their progress.
func (v *View) same(w *View) bool {
	return v.sameForClients(w) && v.Epoch == w.Epoch && v.Self == w.Self && v.Parted == w.Parted && v.Met == w.Met &&
		v.Decision == w.Decision && v.Followed == w.Followed &&
		v.Ring == w.Ring && v.Second == w.Second && v.Moving == w.Moving &&
		slices.Equal(v.left, w.left) && slices.EqualFunc(v.Members, w.Members, func(a, b Member) bool {
		return a.Info == b.Info && a.Health == b.Health && a.Forgotten == b.Forgotten &&
			slices.Equal(a.Reporters, b.Reporters)
	})
}

// sameForClients reports whether two views tell clients the same.
func (v *View) sameForClients(w *View) bool {
	if v.Cluster != w.Cluster || !slices.Equal(v.Ranges, w.Ranges) {
		return false
	}
	return slices.EqualFunc(v.Members, w.Members, func(a, b Member) bool {
		return a.ID == b.ID && a.Host == b.Host && a.Port == b.Port && a.TLSPort == b.TLSPort && a.Hostname == b.Hostname &&
			a.Peer == b.Peer && a.Status == b.Status && a.Serves() == b.Serves()
	})
}
