package quorum

import (
	"slices"

	"github.com/rldb/rldb/record"
)

// maxMet bounds how often a read fetches a newer value that a repair has met. After that it answers
// without it.
const maxMet = 8

// Read is a quorum read under way. It starts with this node's record and asks other nodes only for
// the hash of their version vector; it fetches whole records only where the hashes differ. It
// succeeds when R nodes that count have been heard, and W nodes are known to hold the merged record
// and nothing greater. For each node that does not count, differs or fails, the next spare is
// asked.
//
// While there are two rings, W nodes of each must hold the record, and only the first ring's owners
// count for R. A Read is not safe for concurrent use.
type Read struct {
	o      ReadOptions
	merged record.Versioned
	hash   uint64 // of merged
	nodes  []readNode
	spares []Target // the targets that have not been asked yet
	met    int      // how often a repair met a greater dot
	live   bool     // a node that was heard holds a value that has not expired
	decision
}

type readNode struct {
	Target
	state readState
	hash  uint64 // of the record that the node is known to hold
	sent  uint64 // of the record that the last repair sent to it, or 0
}

type readState int

const (
	asked    readState = iota // it was asked for its hash
	fetching                  // it was asked for its record
	damaged                   // this node's own copy is damaged and must be repaired
	heard                     // what it holds is part of the merged record
	lost                      // its call failed or timed out
)

// ReadOptions are the parameters of NewRead.
type ReadOptions struct {
	R, W int
	Two  bool  // there is a second ring: W of its nodes must hold the record too
	Now  int64 // decides which values have expired, Unix ms
	// Others is called when R current owners cannot be reached. It reports whether replies of other
	// nodes count instead, as in a sloppy quorum. nil means never.
	Others func() bool
	// Hints returns more members that may hold hints: writes for an owner that was unreachable.
	// They are asked as well when replies of other nodes count, but do not count themselves. Hints
	// is called at most once. nil means that there are none.
	Hints func() []Target
}

// NewRead starts a read. own is this node's record, or nil if it is damaged, and self is this node
// as a target. The read asks others in this order, and no more of them than it needs.
func NewRead(o ReadOptions, self Target, own *record.Versioned, others []Target) (*Read, []Effect) {
	q := &Read{o: o, spares: slices.Clone(others)}
	q.nodes = append(make([]readNode, 0, 1+len(others)), readNode{Target: self, state: damaged})
	if own != nil {
		q.merged, q.live = *own, own.Winner(o.Now) != nil
		q.hash = own.Vector.Hash()
		q.nodes[0].state, q.nodes[0].hash = heard, q.hash
	}
	return q, q.next()
}

// Verdict returns the state of the read. Once it is Met, Record is the result.
func (q *Read) Verdict() Verdict { return q.verdict }

// Record returns everything read so far, merged.
func (q *Read) Record() *record.Versioned { return &q.merged }

func (q *Read) find(n Node, s readState) *readNode {
	for i := range q.nodes {
		if q.nodes[i].Node == n && q.nodes[i].state == s {
			return &q.nodes[i]
		}
	}
	return nil
}

// Hash takes the hash of a node's version vector. current reports whether the node considers itself
// current.
func (q *Read) Hash(n Node, hash uint64, current bool) []Effect {
	t := q.find(n, asked)
	if t == nil {
		return nil
	}
	t.hash, t.Current = hash, t.Current && current
	for i := range q.nodes {
		if o := &q.nodes[i]; o.state == heard && o.hash == hash {
			t.state = heard // a record with this hash has been merged already
			return q.next()
		}
	}
	t.state = fetching
	effects := []Effect{{Kind: Fetch, Target: t.Target}}
	if at := q.spareIn(0); at >= 0 {
		effects = q.ask(effects, at)
	}
	return append(effects, q.next()...)
}

// ask asks the spare at index at.
func (q *Read) ask(effects []Effect, at int) []Effect {
	t := q.spares[at]
	q.spares = slices.Delete(q.spares, at, at+1)
	q.nodes = append(q.nodes, readNode{Target: t})
	return append(effects, Effect{Kind: Ask, Target: t})
}

// Fetched takes the record that a Fetch returned.
func (q *Read) Fetched(n Node, w record.Versioned) []Effect {
	t := q.find(n, fetching)
	if t == nil {
		return nil
	}
	t.state, t.hash = heard, w.Vector.Hash()
	q.live = q.live || w.Winner(q.o.Now) != nil
	q.merged = record.Merge(&q.merged, &w)
	q.hash = q.merged.Vector.Hash()
	return q.next()
}

// Failed takes the failure of an Ask or a Fetch.
func (q *Read) Failed(n Node) []Effect {
	for i := range q.nodes {
		if t := &q.nodes[i]; t.Node == n && t.state <= fetching {
			t.state = lost
			return q.next()
		}
	}
	return nil
}

// Repaired takes the outcome of a Repair: the hash of the record that was sent, and the dots on the
// replica that the record had not seen. If the repair failed, the node does not count as a holder,
// and the repair is not retried.
func (q *Read) Repaired(n Node, hash uint64, ok bool, unseen []record.Dot) []Effect {
	t := q.find(n, heard)
	if t == nil {
		t = q.find(n, damaged)
	}
	if t == nil || t.sent != hash {
		return nil
	}
	switch {
	case !ok:
		t.state = lost
	case q.verdict == Pending && q.met < maxMet && q.greater(unseen):
		// If the replica had held this value when it was asked, it would be the answer. Without it,
		// the read could return the value that a reissued write had before: see Write.
		q.met++
		t.state = fetching
		return append([]Effect{{Kind: Fetch, Target: t.Target}}, q.next()...)
	default:
		t.state, t.hash = heard, hash
	}
	return q.next()
}

// greater reports whether one of the dots is greater than all dots of the merged record.
func (q *Read) greater(unseen []record.Dot) bool {
	return slices.ContainsFunc(unseen, func(d record.Dot) bool {
		return len(q.merged.Values) == 0 || d.Compare(q.merged.Values[0].Dot) > 0
	})
}

// next decides what follows from the replies so far.
func (q *Read) next() (effects []Effect) {
	for q.verdict == Pending && q.spareIn(0) >= 0 && q.number((*readNode).mayBeCurrent) < q.o.R {
		effects = q.ask(effects, q.spareIn(0))
	}
	quorum := q.number((*readNode).wasHeardCurrent) >= q.o.R
	if !quorum && q.number((*readNode).mayBeCurrent) < q.o.R { // R current owners cannot be reached
		others := q.o.Others != nil && q.o.Others()
		if others && q.verdict == Pending && q.o.Hints != nil {
			effects = q.askHints(effects)
		}
		all, open := q.number((*readNode).wasHeard), q.number((*readNode).mayBeHeard)
		openHints := q.number(func(t *readNode) bool { return t.Count == Nowhere && t.state <= fetching })
		// All of them must have replied, because one may be the only node that has the value.
		quorum = others && all >= q.o.R && open == 0 && openHints == 0
		if q.verdict == Pending && (!others || all+open < q.o.R) {
			return append(effects, q.end(ClusterDown)...)
		}
	}
	if q.verdict == Pending && !q.nothing() {
		effects = q.seekHolders(effects)
	}
	if !quorum {
		return effects
	}
	// While a node was asked for its record, the merged record is about to change.
	if q.number(func(t *readNode) bool { return t.state == fetching }) == 0 {
		effects = q.repair(effects)
	}
	if q.verdict != Pending {
		return effects
	}
	held, may := true, true
	for ring := range rings(q.o.Two) {
		holders, hope := q.holders(ring)
		held, may = held && holders >= q.o.W, may && holders+hope >= q.o.W
	}
	switch {
	case q.nothing() || held:
		effects = append(effects, q.end(Met)...)
	case !may:
		effects = append(effects, q.end(NoQuorum)...)
	}
	return effects
}

// askHints asks the members that may hold hints.
func (q *Read) askHints(effects []Effect) []Effect {
	for _, t := range q.o.Hints() {
		t.Count = Nowhere
		q.nodes = append(q.nodes, readNode{Target: t})
		effects = append(effects, Effect{Kind: Ask, Target: t})
	}
	q.o.Hints = nil
	return effects
}

// seekHolders asks more spares as long as the nodes asked so far cannot give W holders.
func (q *Read) seekHolders(effects []Effect) []Effect {
	for ring := range rings(q.o.Two) {
		for at := q.spareIn(ring); at >= 0; at = q.spareIn(ring) {
			if holders, hope := q.holders(ring); holders+hope >= q.o.W {
				break
			}
			effects = q.ask(effects, at)
		}
	}
	return effects
}

// spareIn returns the index of the next spare that counts in a ring, or -1.
func (q *Read) spareIn(ring int) int {
	return slices.IndexFunc(q.spares, func(t Target) bool { return t.Count.in(ring) })
}

// nothing reports whether there is nothing that W nodes must hold: no record, or only expired
// values. Expired values are not repaired, unless they overwrote a live value that this read has
// also seen. That value must not be returned by the next read.
func (q *Read) nothing() bool { return q.merged.IsZero() || q.expired() && !q.live }

// Heard returns the number of nodes that were heard, and the number that hold the merged record, in
// the ring with fewer of them.
func (q *Read) Heard() (nodes, holders int) {
	holders, _ = q.holders(0)
	if q.o.Two {
		second, _ := q.holders(1)
		holders = min(holders, second)
	}
	return q.number((*readNode).wasHeard), holders
}

// Owners returns the number of owners that were heard, and how many of them are current.
func (q *Read) Owners() (heard, current int) {
	return q.number(func(t *readNode) bool { return t.wasHeard() && t.Owner() }), q.number((*readNode).wasHeardCurrent)
}

// number returns how many nodes have a property.
func (q *Read) number(has func(t *readNode) bool) (n int) {
	for i := range q.nodes {
		if has(&q.nodes[i]) {
			n++
		}
	}
	return n
}

// These properties are about nodes that count in the first ring.

func (t *readNode) wasHeard() bool        { return t.Count.in(0) && t.state == heard }
func (t *readNode) wasHeardCurrent() bool { return t.wasHeard() && t.Owner() && t.Current }
func (t *readNode) mayBeHeard() bool      { return t.Count.in(0) && t.state <= fetching }
func (t *readNode) mayBeCurrent() bool {
	return (t.wasHeard() || t.mayBeHeard()) && t.Owner() && t.Current
}

// repair sends the merged record to the nodes whose copy differs or is damaged.
func (q *Read) repair(effects []Effect) []Effect {
	hash := q.hash
	for i := range q.nodes {
		t := &q.nodes[i]
		if t.Count == Nowhere {
			continue // it need not hold the key
		}
		if (t.state == heard && t.hash != hash || t.state == damaged) && t.sent != hash && !q.nothing() {
			t.sent = hash
			effects = append(effects, Effect{Kind: Repair, Target: t.Target})
		}
	}
	return effects
}

// holders returns the number of nodes of a ring that hold the merged record, and of those that may
// still come to hold it.
func (q *Read) holders(ring int) (holders, hope int) {
	hash := q.hash
	for i := range q.nodes {
		switch t := &q.nodes[i]; {
		case !t.Count.in(ring):
		case t.state == heard && t.hash == hash:
			holders++
		case t.state != lost:
			hope++
		}
	}
	return holders, hope
}

// expired reports whether all values of the record have expired. A cover is a deletion, which is repaired.
func (q *Read) expired() bool {
	return len(q.merged.Values) > 0 && !q.merged.Values[0].IsCover() && q.merged.Reapable(q.o.Now)
}
