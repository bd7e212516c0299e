package command

import (
	"slices"

	"github.com/rldb/rldb/resp"
)

// cmdClusterRing shows what CLUSTER NODES has no place for. Unlike CLUSTER SLOTS, it does not mark the client as one that
// follows slot maps.
func cmdClusterRing(c *call) {
	v, proto := c.view, c.W.Proto()
	c.W.Raw(v.cached(encodedRing+bit(proto == 3), func() []byte {
		members := arrayOf{}
		for _, m := range v.Members {
			members = append(members, mapOf{"id", m.ID, "zone", m.Zone, "role", m.role()})
		}
		w := resp.NewWriter(proto, nil)
		writeReply(w, mapOf{"members", members, "ranges", v.ownedRanges()})
		return w.Bytes()
	}))
}

func (m *Member) role() string {
	switch {
	case m.Leaving:
		return "leaving"
	case m.Joining:
		return "joining"
	case m.Draining:
		return "draining"
	}
	return "active"
}

// ownedRanges returns, for each run of slots with the same owners: the first slot, the last slot, the primary, and the
// owners that are not down. Members are indexes into Members.
func (t *Topology) ownedRanges() arrayOf {
	all := arrayOf{}
	for _, r := range t.ranges {
		ownersOf := func(slot int) []int {
			if t.Owners == nil {
				return []int{r.member}
			}
			return t.Owners(uint16(slot))
		}
		for from := int(r.from); from <= int(r.to); {
			owners, upTo := ownersOf(from), from
			for upTo < int(r.to) && slices.Equal(ownersOf(upTo+1), owners) {
				upTo++
			}
			entry := arrayOf{from, upTo, r.member}
			for _, i := range owners {
				entry = append(entry, i)
			}
			all = append(all, entry)
			from = upTo + 1
		}
	}
	return all
}
