package quorum

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rldb/rldb/record"
)

// model is a single register on three replicas. SETs use Write and reads use Read. Messages are
// delayed at random, and nothing fails. Every history must be linearizable.
type model struct {
	rng   *rand.Rand
	rule  rule
	holds [3]record.Versioned
	last  [3]record.HLC
	queue []event
	hist  []modelOp
	now   int
}

// rule is a rule of the protocol that the model leaves out, to show that it is needed.
type rule int

const (
	asBuilt            rule = iota
	eager                   // a SET is reissued after the first dirty reply
	knownIsClean            // a known reply counts as clean
	knownIsDirty            // a known reply counts as dirty
	repairIgnoresNewer      // a repair that meets a newer value counts as successful
)

// modelOp is a SET of value, or a read that returned it. end is -1 while the outcome is not known.
type modelOp struct {
	set        bool
	value      byte
	start, end int
}

// event is something that happens at a given time, such as the arrival of a message.
type event struct {
	at int
	f  func()
}

// later schedules f: usually soon, sometimes much later.
func (m *model) later(f func()) {
	delay := 1 + m.rng.IntN(3)
	if m.rng.IntN(4) == 0 {
		delay += m.rng.IntN(30)
	}
	m.queue = append(m.queue, event{m.now + delay, f})
}

func (m *model) index(n Node) int {
	for i := range m.holds {
		if n == node(i) {
			return i
		}
	}
	panic("no such node")
}

// held is a replica's reply to a write.
type held struct {
	known  bool
	unseen []record.Dot
	vector record.Vector
}

// merge merges w into replica i and returns the reply.
func (m *model) merge(i int, w record.Versioned) held {
	known := m.holds[i].Vector.Covers(w.Vector)
	m.holds[i] = record.Merge(&m.holds[i], &w)
	return held{known, m.holds[i].Unseen(nil, &w), m.holds[i].Vector}
}

// others returns all targets except i, in random order.
func (m *model) others(i int) (ts []Target) {
	for _, j := range m.rng.Perm(3) {
		if j != i {
			ts = append(ts, Target{Node: node(j), Current: true})
		}
	}
	return ts
}

func (m *model) mint(i int, floor record.HLC) record.Dot {
	m.last[i] = max(m.last[i], floor) + 1 + record.HLC(m.rng.IntN(4)) // clocks differ
	return record.Dot{Actor: uint64(i + 1), HLC: m.last[i]}
}

func (m *model) set(i int, value byte) {
	at := len(m.hist)
	m.hist = append(m.hist, modelOp{set: true, value: value, start: m.now, end: -1})
	v := record.NewValue([]byte{value}, 0)
	dot := m.mint(i, m.holds[i].Floor(nil))
	m.holds[i] = m.holds[i].Put(dot, v)
	w, seen := m.holds[i], record.Vector(nil)
	q, es := NewWrite(WriteOptions{W: 2}, owners(3))
	var carry func([]Effect)
	carry = func(es []Effect) {
		for _, e := range es {
			switch e.Kind {
			case Reissue:
				base := record.Versioned{Vector: m.holds[i].Vector.Union(seen)}
				dot = m.mint(i, base.Floor(nil))
				w = base.Put(dot, v)
				m.merge(i, w)
			case Send:
				j, w, dot := m.index(e.Target.Node), w, dot
				if j == i {
					carry(q.Reply(WriteReply{Node: node(i), Round: e.Round}))
					continue
				}
				m.later(func() {
					h := m.merge(j, w)
					m.later(func() {
						seen = seen.Union(h.vector)
						carry(m.reply(q, WriteReply{Node: node(j), Round: e.Round, Known: h.known, Met: Meets(dot, false, h.unseen)}))
					})
				})
			case Answer:
				if v, _ := q.Verdict(); v == Met {
					m.hist[at].end = m.now
				}
			}
		}
	}
	carry(es)
}

func (m *model) reply(q *Write, r WriteReply) []Effect {
	switch {
	case m.rule == eager && q.verdict == Pending && r.Round == q.round && r.Met:
		return q.reissue(false)
	case m.rule == knownIsClean && r.Known:
		r.Met = false
	}
	return q.Reply(r)
}

func (m *model) read(i int) {
	start, own, answered := m.now, m.holds[i], false
	q, es := NewRead(ReadOptions{R: 2, W: 2}, Target{Node: node(i), Current: true}, &own, m.others(i))
	var carry func([]Effect)
	carry = func(es []Effect) {
		for _, e := range es {
			n, j := e.Target.Node, 0
			if e.Kind != Answer {
				j = m.index(n)
			}
			switch e.Kind {
			case Ask:
				m.later(func() {
					h := m.holds[j].Vector.Hash()
					m.later(func() { carry(q.Hash(n, h, true)) })
				})
			case Fetch:
				m.later(func() {
					w := m.holds[j]
					m.later(func() { carry(q.Fetched(n, w)) })
				})
			case Repair:
				w := *q.Record()
				m.later(func() {
					h := m.merge(j, w)
					if m.rule == repairIgnoresNewer {
						h.unseen = nil
					}
					m.later(func() { carry(q.Repaired(n, w.Vector.Hash(), true, h.unseen)) })
				})
			case Answer:
				if q.Verdict() == Met && !answered {
					answered = true
					op := modelOp{start: start, end: m.now}
					if w := q.Record().Winner(0); w != nil {
						op.value = w.Value[0]
					}
					m.hist = append(m.hist, op)
				}
			}
		}
	}
	carry(es)
}

// run starts the given number of SETs and reads at random nodes and times, and runs until all have
// ended.
func (m *model) run(sets, reads int) {
	for i := range m.last {
		m.last[i] = record.HLC(m.rng.IntN(8))
	}
	for value := range sets {
		i := m.rng.IntN(3)
		m.queue = append(m.queue, event{m.rng.IntN(10), func() { m.set(i, byte(value+1)) }})
	}
	for range reads {
		i := m.rng.IntN(3)
		m.queue = append(m.queue, event{m.rng.IntN(40), func() { m.read(i) }})
	}
	for len(m.queue) > 0 {
		next := 0
		for i := range m.queue {
			if m.queue[i].at < m.queue[next].at {
				next = i
			}
		}
		e := m.queue[next]
		m.queue = append(m.queue[:next], m.queue[next+1:]...)
		m.now = e.at
		e.f()
	}
}

// linearizable searches by brute force for an order of the operations that a register allows: it
// tries every operation that no other one must precede.
func linearizable(ops []modelOp, value byte) bool {
	if !slices.ContainsFunc(ops, func(o modelOp) bool { return o.end >= 0 }) {
		return true // the remaining operations may never have taken effect
	}
	for i, o := range ops {
		first := true
		for _, p := range ops {
			first = first && (p.end < 0 || p.end >= o.start || p == o)
		}
		if !first || !o.set && o.value != value {
			continue
		}
		rest := append(append([]modelOp(nil), ops[:i]...), ops[i+1:]...)
		if linearizable(rest, o.value) {
			return true
		}
	}
	return false
}

// violation searches for a history that is not linearizable.
func violation(r rule, runs int) (found []modelOp, seed uint64) {
	for seed := range uint64(runs) {
		m := &model{rng: rand.New(rand.NewPCG(seed, 1)), rule: r}
		m.run(2+int(seed%2), 3)
		if !linearizable(m.hist, 0) {
			return m.hist, seed
		}
	}
	return nil, 0
}

// TestXYXCannotBeRead checks that SETs and reads of one key are linearizable with strict quorums,
// and that each rule is needed: without it, the same schedules violate linearizability.
func TestXYXCannotBeRead(t *testing.T) {
	const runs = 60_000
	if h, seed := violation(asBuilt, runs); h != nil {
		t.Errorf("seed %d: not linearizable: %+v", seed, h)
	}
	for r, name := range map[rule]string{eager: "reissued after the first dirty reply", knownIsClean: "known replies count as clean", repairIgnoresNewer: "repairs ignore newer values"} {
		h, seed := violation(r, runs)
		if h == nil {
			t.Errorf("%s: no violation found: the rule seems unnecessary", name)
		}
		t.Logf("%s: seed %d, %+v", name, seed, h)
	}
}
