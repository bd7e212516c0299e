package holdings

import (
	"fmt"
	"slices"

	"github.com/rldb/rldb/ring"
)

// Ring is what the node that asks knows of its cluster.
type Ring struct {
	Self     ring.ID
	Decision uint64
	Owners   func(slot uint16) []ring.ID
	Gone     []ring.ID // owners that will not return
	W        int       // copies of an acknowledged plain write
}

// Plan names the sources of the slots of a Query.
type Plan struct {
	Shares []Share // one for each report that uses the same decision
	End    int     // the slot before which the plan ends
	Keys   int64   // about so many are in its slots
}

// Share is the slots of which a member is the source. All lists are ascending.
type Share struct {
	*Report
	Slots []uint16 // that may have keys, in any database
	Empty []uint16 // that no owner has used
	Keys  int64    // about so many are in Slots
	// Pulls are the slots whose plain records the member must first fetch from others.
	Pulls map[ring.ID][]uint16
}

// Missing is the error for a slot of which too few owners have reported.
type Missing struct{ Slot uint16 }

func (m Missing) Error() string {
	return fmt.Sprintf("too few owners of slot %d have answered and have their data", m.Slot)
}

// Choose returns the plan for the reports that members have given to a query. Its error is a Missing.
func Choose(r *Ring, q Query, reports []*Report) (Plan, error) {
	p := Plan{End: q.End}
	for _, report := range reports {
		if report.Decision == r.Decision {
			p.Shares = append(p.Shares, Share{Report: report})
			p.End = min(p.End, report.End)
		}
	}
	all := make([]owner, len(p.Shares))
	for i := range all {
		all[i] = owner{share: &p.Shares[i], rest: p.Shares[i].Copies}
	}
	var s slot
	for n := q.From; n < p.End; n++ {
		s.load(r, uint16(n), all)
		source := s.source()
		if source == nil {
			return Plan{}, Missing{s.n}
		}
		if source.Keys > 0 && p.Keys >= q.Keys {
			p.End = n
			break
		}
		p.Keys += source.Keys
		s.assign(source)
	}
	return p, nil
}

// owner is a member with its copy of the present slot.
type owner struct {
	Copy
	share *Share
	rest  []Copy // of later slots
}

// load sets the copy. Slots must be loaded in ascending order.
func (o *owner) load(n uint16) {
	for len(o.rest) > 0 && o.rest[0].Slot < n {
		o.rest = o.rest[1:]
	}
	o.Copy = Copy{Slot: n}
	if len(o.rest) > 0 && o.rest[0].Slot == n {
		o.Copy = o.rest[0]
	}
}

// slot is a slot with the owners that have reported.
type slot struct {
	*Ring
	n        uint16
	ids      []ring.ID // of all owners
	owners   []*owner  // this node is the first, if it is one
	everyone bool      // all that can return have reported
}

// load makes s the slot n. Neighbouring slots mostly have the same owners.
func (s *slot) load(r *Ring, n uint16, all []owner) {
	s.Ring, s.n = r, n
	if ids := r.Owners(n); !slices.Equal(ids, s.ids) {
		s.ids, s.owners, s.everyone = ids, s.owners[:0], true
		for _, id := range ids {
			switch i := slices.IndexFunc(all, func(o owner) bool { return o.share.Member == id }); {
			case i < 0:
				s.everyone = s.everyone && slices.Contains(r.Gone, id)
			case id == r.Self:
				s.owners = slices.Insert(s.owners, 0, &all[i])
			default:
				s.owners = append(s.owners, &all[i])
			}
		}
	}
	for _, o := range s.owners {
		o.load(n)
	}
}

// source returns the owner with the newest log, or nil if that may lack a committed write. Among equals it prefers one
// that has all plain writes, and then one that is current.
func (s *slot) source() (best *owner) {
	for _, o := range s.owners {
		if !o.Log.Incomplete && (best == nil || s.isBetter(o, best)) {
			best = o
		}
	}
	if best == nil || s.everyone {
		return best
	}
	votes, need := 0, len(s.ids)/2+1
	for _, o := range s.owners {
		if !o.Log.Lost && !o.share.Lost && o.Log.Version.Compare(best.Log.Version) <= 0 {
			votes++
		}
	}
	if 2*s.W <= len(s.ids) { // plain commands need no majority with such a quorum
		need = 1
	}
	if votes < need {
		return nil
	}
	return best
}

func (s *slot) isBetter(a, b *owner) bool {
	if order := a.Log.Version.Compare(b.Log.Version); order != 0 {
		return order > 0
	}
	if has := s.hasPlain(a); has != s.hasPlain(b) {
		return has
	}
	return a.share.Current && !b.share.Current
}

// hasPlain reports whether an owner has all acknowledged plain writes that the others have. That is so if nobody differs,
// or if every set of W owners includes a current one with the same records.
func (s *slot) hasPlain(o *owner) bool {
	same, current := 0, 0
	for _, other := range s.owners {
		if other.Digest == o.Digest {
			same++
			current += int(bit(other.share.Current && !other.share.Lost))
		}
	}
	return same == len(s.owners) || current > max(len(s.ids)-s.W, 0)
}

// assign adds the slot to the share of its source.
func (s *slot) assign(source *owner) {
	share, complete := source.share, s.hasPlain(source)
	if complete && source.Digest == 0 && source.Keys == 0 && source.Log.Version.N == 0 {
		share.Empty = append(share.Empty, s.n)
		return
	}
	share.Slots = append(share.Slots, s.n)
	share.Keys += source.Keys
	for _, o := range s.owners {
		if complete || o.Digest == source.Digest || o.Digest == 0 {
			continue
		}
		if share.Pulls == nil {
			share.Pulls = map[ring.ID][]uint16{}
		}
		share.Pulls[o.share.Member] = append(share.Pulls[o.share.Member], s.n)
	}
}
