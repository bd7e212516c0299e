package sim

import (
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// pipeline is operations with one verb and one key each that a client sends together. They are the parts of one call.
// Only those of swap may have the same key.
type pipeline struct {
	ops    []*operation
	parted []bool
}

// startPipeline begins operations at a process.
func startPipeline(ops []*operation, p *process, h *history) {
	by, first := p.replication.Coordinator(), ops[0]
	if first.verb == swap && !by.Logs() {
		for _, o := range ops {
			o.startAt(p, h)
		}
		return
	}
	for _, o := range ops {
		o.at = p
		o.record(h)
	}
	x, all := first.call(), &pipeline{ops, make([]bool, len(ops))}
	for _, o := range ops[1:] {
		o.now, o.settled = first.now, first.settled
		x.Txn.Key(keyOf(o.keys[0]))
	}
	x.Step, x.Parts = all, all
	by.Start(x)
}

// Len implements coordinator.Parts.
func (p *pipeline) Len() int { return len(p.ops) }

// Part implements coordinator.Parts.
func (p *pipeline) Part(i int) *coordinator.Call {
	x := p.ops[i].call()
	x.Txn.Begin(x.Step)
	p.parted[i] = true
	return x
}

// Prepare implements coordinator.ExactBatch.
func (p *pipeline) Prepare(i int) (*replica.Txn, replica.Step) { return p.ops[i].call().Txn, p.ops[i] }

// Tried implements coordinator.ExactBatch.
func (p *pipeline) Tried(int, bool) {}

// Decide implements replica.Step.
func (p *pipeline) Decide(t *replica.Txn) {
	for i, o := range p.ops {
		o.decideFrom(t, i)
	}
}

// Done implements replica.Step.
func (p *pipeline) Done(t *replica.Txn) {
	for i, o := range p.ops {
		if !p.parted[i] {
			o.Done(t)
		}
	}
}
