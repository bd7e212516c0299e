package membership

import (
	"slices"

	"github.com/rldb/rldb/ring"
)

// Short reports, by slot, which slots have fewer copies within reach than commands need. It returns
// nil if there are none. It depends on the view only.
//
// A read needs R copies, and a write W. A copy is within reach if its owner is not down. For a write,
// the owner must not drain either, because it is about to stop or cannot write. If the quorum is
// sloppy, a member that owns no copy and neither drains nor is down replaces each owner that is
// down, as long as there are such members. Exact commands need a majority of owners that are neither
// down nor draining, or all owners that are not gone. If there are two rings, both must have enough copies. A
// node that considers itself down reaches no member, so all slots are short.
func (v *View) Short() []bool {
	if v.Ring == nil {
		return nil
	}
	me, _ := v.Me()
	reaches := []reach{v.reach(v.Ring)}
	spareMembers := map[ring.ID]bool{} // members that may replace owners
	for i, m := range v.Ring.Members() {
		if reaches[0].write[i] {
			spareMembers[m.ID] = true
		}
	}
	if v.Second != nil {
		reaches = append(reaches, v.reach(v.Second))
	}
	short := make([]bool, ring.Slots)
	for from := 0; from < ring.Slots; {
		to, spares := ring.Slots-1, 0
		for _, x := range reaches {
			to = min(to, x.ring.RunEnd(uint16(from)))
		}
		if v.Quorum.Sloppy {
			spares = len(spareMembers) - ownersAmong(spareMembers, reaches, uint16(from))
		}
		is := me.Health == Down
		for _, x := range reaches {
			is = is || x.short(uint16(from), v.Quorum, spares)
		}
		for slot := from; slot <= to; slot++ {
			short[slot] = is
		}
		from = to + 1
	}
	if !slices.Contains(short, true) {
		return nil
	}
	return short
}

// OwnShort returns the number of short slots that this node owns.
func (v *View) OwnShort() (n int) {
	me := uint16(v.Index(v.Self))
	var owners []uint16
	for slot, short := range v.Short() {
		if !short {
			continue
		}
		owners = v.Owners(uint16(slot), owners[:0])
		if slices.Contains(owners, me) {
			n++
		}
	}
	return n
}

// WithoutMajority returns the number of slots of which at most half of the owners are not down, in
// either ring. A node that considers itself down reaches no majority.
func (v *View) WithoutMajority() (n int) {
	if v.Ring == nil {
		return 0
	}
	if me, _ := v.Me(); me.Health == Down {
		return ring.Slots
	}
	reaches := []reach{v.reach(v.Ring)}
	if v.Second != nil {
		reaches = append(reaches, v.reach(v.Second))
	}
	for slot := range uint16(ring.Slots) {
		if slices.ContainsFunc(reaches, func(x reach) bool { return !x.majority(slot) }) {
			n++
		}
	}
	return n
}

// majority reports whether more than half of a slot's owners are not down.
func (x reach) majority(slot uint16) bool {
	owners, up := x.ring.Owners(slot), 0
	for _, i := range owners {
		if x.read[i] {
			up++
		}
	}
	return 2*up > len(owners)
}

// reach is a ring, and which of its members can be read and written, by their index.
type reach struct {
	ring        *ring.Ring
	read, write []bool
	gone        []bool
}

func (v *View) reach(r *ring.Ring) reach {
	x := reach{ring: r}
	for _, m := range r.Members() {
		member, known := v.Find(m.ID)
		x.read = append(x.read, known && member.Serves())
		x.write = append(x.write, known && member.Serves() && !member.Draining)
		x.gone = append(x.gone, slices.Contains(v.Gone, m.ID))
	}
	return x
}

// short reports whether a slot has too few copies to read or to write, if spares members may replace
// owners that are down.
func (x reach) short(slot uint16, q Quorum, spares int) bool {
	owners := x.ring.Owners(slot)
	var read, write, missing int
	for _, i := range owners {
		if !x.read[i] && !x.gone[i] {
			missing++
		}
		if x.read[i] {
			read++
		}
		if x.write[i] {
			write++
		}
	}
	replaced := min(len(owners)-read, spares)
	noMajority := 2*write <= len(owners) && (missing > 0 || read == 0)
	return noMajority || read+replaced < q.R || write+replaced < q.W
}

// ownersAmong counts the members that own a slot in any ring.
func ownersAmong(members map[ring.ID]bool, rings []reach, slot uint16) int {
	var owners []ring.ID
	for _, x := range rings {
		for _, i := range x.ring.Owners(slot) {
			if id := x.ring.Members()[i].ID; members[id] && !slices.Contains(owners, id) {
				owners = append(owners, id)
			}
		}
	}
	return len(owners)
}
