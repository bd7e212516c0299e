package sim

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// Bugs are faults that can be planted to show that the checks find them. They are planted around the
// parts of a node, not in their code.
type Bugs struct {
	SkipHint    bool // a fallback acknowledges a write without keeping it
	ReapByAge   bool // nodes drop tombstones older than reapedAfter, although other nodes may not have them
	ShortenEach bool // nodes shorten version vectors older than reapedAfter, without asking each other
	NoMarks     bool // nodes do not notice that their disks are old copies
	SameActor   bool // all processes of a node have the same name in dots
	CountAll    bool // a node counts as current, whatever it has missed
	OneSource   bool // a node that lost its data is rebuilt from a single copy
	DotlessDel  bool // DEL mints no dot
	DropForeign bool // a fallback drops what it holds for others before they have confirmed it
	CapInMerge  bool // a node stores only one sibling
	OneRing     bool // during a change, writes need copies in the current ring only
	WallClock   bool // expiry depends on the wall clock
	TailCounts  bool // a node counts as complete after a power loss
	AlwaysSafe  bool // a node always says that it is safe to stop

	Logs exact.Faults
	LogBugs
}

// reapedAfter is the age from which ReapByAge and ShortenEach take effect. badEvery is how often
// they and DropForeign look.
const (
	reapedAfter = 500 * time.Millisecond
	badEvery    = 300 * time.Millisecond
)

// engine plants faults in what a process stores.
func (b *Bugs) engine(p *process) {
	aged := func(r *record.Versioned) bool {
		return p.time.milli()-r.Vector.Max().Milli() >= reapedAfter.Milliseconds()
	}
	switch {
	case b.TornWrite:
		p.engine.spoil = p.tear
	case b.StringWins, b.DropBeside:
		p.every(20*time.Millisecond, func() { b.beside(p.node.disk) })
	case b.CapInMerge:
		p.engine.spoil = func(t *engine.Txn) { spoil(t, keepGreatest) }
	case b.DotlessDel:
		p.engine.spoil = func(t *engine.Txn) { spoil(t, withoutDot) }
	case b.ReapByAge:
		p.spoilAll(dropAll{}, func(_ uint16, r *record.Versioned) bool { return len(r.Values) == 0 && aged(r) })
	case b.ShortenEach:
		p.spoilAll(shortenAll{}, func(_ uint16, r *record.Versioned) bool { return r.Spent() > 1 && aged(r) })
	case b.DropForeign:
		p.spoilAll(dropAll{}, func(slot uint16, _ *record.Versioned) bool { return !p.owns(slot) })
	}
}

// spoil changes the records that a transaction stores.
func spoil(t *engine.Txn, change func(old, r *record.Versioned) bool) {
	for i := range t.New {
		n := &t.New[i]
		if n.Action != engine.Put {
			continue
		}
		r := decode(slices.Concat(n.Head, n.Body))
		old := decode(t.Old[i].Value)
		if change(&old, &r) {
			n.Head, n.Body = r.Append(nil), nil
			binary.LittleEndian.PutUint64(n.Meta[8:], r.Vector.Hash())
		}
	}
}

func keepGreatest(_, r *record.Versioned) bool {
	some := len(r.Values) > 1
	r.Values = r.Values[:min(len(r.Values), 1)]
	return some
}

// withoutDot removes the newest dot of a tombstone that replaces a value.
func withoutDot(old, r *record.Versioned) bool {
	if len(r.Values) > 0 || len(old.Values) == 0 {
		return false
	}
	r.Vector = slices.Clone(old.Vector)
	return true
}

// spoilAll applies a step to all records for which bad returns true, again and again.
func (p *process) spoilAll(step replica.RecordStep, bad func(slot uint16, r *record.Versioned) bool) {
	p.after(badEvery, func() {
		p.every(badEvery, func() {
			p.atOnce = true
			for _, key := range allKeys() {
				k := replica.KeyOf([]byte(key))
				if r := decode(p.node.copyOf(key)); !r.IsZero() && bad(k.Slot, &r) {
					var x replica.Records
					x.Reset(p.store, replica.Write, step)
					x.Key(k)
					p.store.DoRecords(&x)
				}
			}
			p.atOnce = false
		})
	})
}

type dropAll struct{}

func (dropAll) Decide(r *replica.Records) { r.Drop(0) }
func (dropAll) Done(*replica.Records)     {}

type shortenAll struct{}

func (shortenAll) Decide(r *replica.Records) {
	if w, err := r.Versioned(0); err == nil && !w.IsZero() {
		m := w.Shortened()
		r.Put(0, &m)
	}
}
func (shortenAll) Done(*replica.Records) {}

// between returns the faults that are planted between the parts of a process.
func (b *Bugs) between(p *process) replication.Faults {
	return replication.Faults{
		AlwaysRead: b.CountAll, OneSource: b.OneSource, Logs: b.Logs,
		Peers: func(others replication.Peers) replication.Peers { return &badPeers{others, p, b} },
		Members: func(m coordinator.Members) coordinator.Members {
			if b.OneRing {
				m = oneRing{m}
			}
			p.members = m
			return m
		},
	}
}

type oneRing struct{ coordinator.Members }

// Second implements coordinator.Members.
func (oneRing) Second(uint16) []coordinator.Node { return nil }

// badPeers plants faults in what a process sends to its peers.
type badPeers struct {
	replication.Peers
	p    *process
	bugs *Bugs
}

// Write implements coordinator.Peers and repair.Peers.
func (x *badPeers) Write(to coordinator.Node, w *coordinator.WriteRequest, done func(coordinator.WriteAnswer, error)) {
	slot := w.Records[0].Key.Slot
	switch {
	case x.bugs.SkipHint && !slices.Contains(x.p.members.Owners(slot), to):
		x.p.after(time.Millisecond, func() {
			done(coordinator.WriteAnswer{Held: make([]coordinator.HeldAnswer, len(w.Records))}, nil)
		})
		return
	case x.bugs.DotlessDel:
		bad := *w
		bad.Records = slices.Clone(w.Records)
		for i := range bad.Records {
			e := &bad.Records[i]
			if at, found := x.p.node.disk.find(&e.Key); found {
				old := decode(x.p.node.disk.slots[slot][at].data)
				withoutDot(&old, &e.Versioned)
			}
		}
		w = &bad
	}
	x.Peers.Write(to, w, done)
}

// now returns the time at which a client's command is executed, in Unix ms.
func (b *Bugs) now(p *process) int64 {
	if b.WallClock {
		return p.node.wallClock().Milliseconds()
	}
	return p.clock.Milli()
}
