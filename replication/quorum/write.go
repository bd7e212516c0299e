package quorum

import (
	"slices"

	"github.com/rldb/rldb/record"
)

// maxRounds bounds how often an overwrite is issued. Each round before the last met concurrent
// writes. If the key is so busy that no round succeeds, the verdict is NoQuorum.
const maxRounds = 8

// Write is an overwrite under way: a write that does not depend on the old value (SET, or a delete
// of FLUSHALL). The caller applies the record locally, sends it as the effects say, and passes
// every reply to Reply, also that of this node. A Write is not safe for concurrent use.
//
// A reply is clean if the replica held nothing that takes precedence over the write, and dirty
// otherwise: see Meets. The write succeeds with W clean replies, whatever the other replies are. It
// is reissued with a later timestamp only when W clean replies are no longer possible. Where 2W > N
// this is linearizable. If another write had completed before this one began, there would be W
// copies of it, and any W replies would include a dirty one. So W clean replies prove that the
// other write is concurrent, and that this one can be ordered before it. If it were reissued then,
// a reader could see this write, then the other one, and then this one again.
//
// While there are two rings, the write needs W copies in each. Only in the first ring does it
// matter whether replies are clean, because every write that completed before is on W of its
// owners. (Once enough owners of the former ring have adopted the next decision, such a write may
// be on the target ring's owners only, but then those former owners reject this write. A reader
// that uses the next decision may have brought this write to them. Therefore a replica that rejects
// it counts as one that may have been clean: the write is not reissued, but starts again with the
// newer ring.)
//
// An owner that has lost its data may have forgotten a greater write, so its clean reply is unsure. It counts only when
// all replies are there, and none is dirty.
//
// Unsure owners, and those of a second ring, do not count for reads when they reply, but may do so a moment later. If
// the write was clean on W of such copies, the Reissue effect has Verify set.
type Write struct {
	o       WriteOptions
	targets []writeTarget
	spares  []Node
	round   int
	decision
}

type writeTarget struct {
	Target
	state sendState
}

// sendState is the state of a target in this round.
type sendState int

const (
	sent sendState = iota
	clean
	unsure // clean, but the replica may have forgotten what it held
	dirty  // the replica held something that takes precedence over the write
	// known is a dirty reply of a replica that had already received the write from a reader's
	// repair. The write may have been clean then, and may have been read.
	known
	// doubtful means that the call failed, but that the replica may hold the write: the reply was
	// lost, or a reader that uses a newer ring brought the write. It may have been clean then, and
	// may have been read.
	doubtful
	failed  // the call failed, and the replica does not hold the write
	nStates // the number of states
)

func (s sendState) lost() bool { return s == doubtful || s == failed }

// lost returns the state of a target whose call failed with this outcome.
func (o Outcome) lost() sendState {
	if o == Failed {
		return failed
	}
	return doubtful
}

// WriteReply is the reply of a replica.
type WriteReply struct {
	Node    Node
	Round   int
	Outcome Outcome
	Met     bool // the replica holds something that takes precedence over the write: see Meets
	Known   bool // the replica had seen all of the write before, or a read of it returns the write
	Unsure  bool // the replica may have forgotten writes that it has acknowledged
	// Up says that the replica is reachable although the call failed, for example because its disk
	// or a queue is full. Such an owner gets no fallback, because reads count the owner and would
	// miss the fallback's copy.
	Up bool
}

// Meets reports whether a replica holds something that takes precedence over a write with the given
// dot. unseen are the dots on the replica that the write had not seen, as record.Versioned.Unseen
// returns them. For a delete any of them does, because the delete would leave that value in place.
// For a SET a greater dot does. Deletions count too, because what they deleted on this replica may
// still exist on others.
func Meets(dot record.Dot, deletes bool, unseen []record.Dot) bool {
	return slices.ContainsFunc(unseen, func(d record.Dot) bool { return deletes || d.Compare(dot) > 0 })
}

// WriteOptions are the parameters of NewWrite.
type WriteOptions struct {
	W    int
	Two  bool // there is a second ring; W copies in each are needed
	Once bool // the write is never reissued, whatever the replies are
	// Spares returns members that can stand in for a target that fails. It is called at most once.
	// nil means that there are none.
	Spares func() []Node
}

// NewWrite starts a write of one or more keys. The caller must not have applied anything yet, and
// must not do so if the verdict is ClusterDown.
func NewWrite(o WriteOptions, targets []Target) (*Write, []Effect) {
	q := &Write{o: o}
	for _, t := range targets {
		q.targets = append(q.targets, writeTarget{Target: t})
	}
	if q.least(tally.open) < o.W {
		return q, q.end(ClusterDown)
	}
	return q, q.sendAll(make([]Effect, 0, len(targets)))
}

// Verdict returns the state of the write and the number of its copies, in the ring with fewer of
// them. For ClusterDown it is the number of targets instead.
func (q *Write) Verdict() (v Verdict, copies int) {
	if q.verdict == ClusterDown {
		return q.verdict, q.least(tally.open)
	}
	return q.verdict, q.least(tally.copies)
}

func (q *Write) sendAll(effects []Effect) []Effect {
	for i := range q.targets {
		t := &q.targets[i]
		t.state = sent
		effects = append(effects, Effect{Kind: Send, Target: t.Target, Round: q.round})
	}
	return effects
}

// Reply takes the reply of a replica. It ignores replies to earlier rounds, second replies, and
// replies of nodes that have no such request. A success counts even after an error.
func (q *Write) Reply(r WriteReply) []Effect {
	i := slices.IndexFunc(q.targets, func(t writeTarget) bool { return t.Node == r.Node })
	if q.verdict != Pending || i < 0 || r.Round != q.round {
		return nil
	}
	t := &q.targets[i]
	if t.state != sent && !t.state.lost() {
		return nil
	}
	switch {
	case r.Outcome == Moved, r.Outcome != OK && r.Up && t.Owner():
		t.state = r.Outcome.lost() // nobody stands in for it: reads count it
	case r.Outcome != OK:
		return q.sendToFallback(t, r.Outcome.lost())
	case !q.o.Once && !r.Met && r.Unsure && t.Owner():
		t.state = unsure
	case q.o.Once || !r.Met:
		t.state = clean
	case r.Known:
		t.state = known
	default:
		t.state = dirty
	}
	return q.next()
}

// tally is the number of targets in each state.
type tally [nStates]int

func (n tally) copies() int { return n[clean] + n[unsure] + n[dirty] + n[known] }
func (n tally) open() int   { return n[sent] }

// readable returns the number of targets from which a reader may have got the write, or may still get it.
func (n tally) readable() int { return n[sent] + n[clean] + n[unsure] + n[known] + n[doubtful] }

// least returns a figure of the ring where it is smaller.
func (q *Write) least(figure func(tally) int) int {
	n := figure(q.count(0))
	if q.o.Two {
		n = min(n, figure(q.count(1)))
	}
	return n
}

// count returns the tally of the targets that count in a ring.
func (q *Write) count(ring int) (n tally) {
	for i := range q.targets {
		if t := &q.targets[i]; t.Count.in(ring) {
			n[t.state]++
		}
	}
	return n
}

// next decides what follows from the replies so far.
func (q *Write) next() []Effect {
	n := q.count(0)
	hope := n[clean] + n[sent] // clean replies that are there or still possible
	enough, few := true, n.copies()+n[sent] < q.o.W
	verify := n.readable() >= q.o.W
	if q.o.Two {
		second := q.count(1)
		enough, few = second.copies() >= q.o.W, few || second.copies()+second[sent] < q.o.W
		verify = verify || second.readable() >= q.o.W
	}
	unopposed := n[dirty]+n[known] == 0
	switch {
	case n[clean] >= q.o.W && enough:
		return q.end(Met)
	case few:
		return q.end(NoQuorum) // too few copies
	case unopposed && enough && n[sent] == 0:
		return q.end(Met) // with unsure replies
	case hope >= q.o.W, unopposed:
		return nil
	case hope+n[known]+n[doubtful] < q.o.W:
		// The write was never clean on W copies that count, so no read of these has returned it.
		return q.reissue(verify)
	case n[sent] > 0:
		return nil
	}
	// If the write was clean on W copies and was read before the other writes arrived, it must not
	// be reissued. If the other writes completed before it began, it must be. Nothing that is known
	// here tells these cases apart.
	return q.end(NoQuorum)
}

func (q *Write) reissue(verify bool) []Effect {
	if q.round+1 >= maxRounds {
		return q.end(NoQuorum)
	}
	q.round++
	return q.sendAll([]Effect{{Kind: Reissue, Round: q.round, Verify: verify}})
}

// sendToFallback sends the write to another fallback in place of t, which is down.
func (q *Write) sendToFallback(t *writeTarget, as sendState) []Effect {
	if t.state.lost() {
		return nil
	}
	t.state = as
	if q.o.Spares != nil {
		q.spares, q.o.Spares = q.o.Spares(), nil
	}
	if len(q.spares) == 0 {
		q.extendFallback(t.Count)
		return q.next()
	}
	stands := t.For
	if t.Owner() {
		stands = t.Node
	}
	next := Target{Node: q.spares[0], For: stands, Count: t.Count}
	q.spares = q.spares[1:]
	q.targets = append(q.targets, writeTarget{Target: next})
	return []Effect{{Kind: Send, Target: next, Round: q.round}}
}

// extendFallback lets a fallback that counts in one ring only count in the other one as well, in
// place of a target that failed there.
func (q *Write) extendFallback(lost Count) {
	for ring := range rings(q.o.Two) {
		if !lost.in(ring) {
			continue
		}
		for i := range q.targets {
			if t := &q.targets[i]; !t.Owner() && !t.state.lost() && !t.Count.in(ring) {
				t.Count = Both
				break
			}
		}
	}
}
