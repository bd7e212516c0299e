package coordinator

import "github.com/rldb/rldb/replication/quorum"

// Counters are totals since the start, except Waiting and UnderWay.
type Counters = figures[int64]

type figures[T any] struct {
	Reads, Writes, Conditionals T
	NoQuorum, ClusterDown       T // commands that ended with this error
	Repairs                     T // records that reads sent to replicas that lacked them
	Reissues                    T // plain writes that were reissued with a greater dot
	Retries                     T // conditional commands that were decided again
	Restarts                    T // operations that waited for a newer ring
	Fallbacks                   T // writes that went to a fallback
	SiblingsMade                T // writes that left more than one value
	SiblingsDropped             T // values that the limit of siblings removed
	Waiting                     T // calls that wait to acquire their keys now
	UnderWay                    T // operations under way now
}

// Counters returns the coordinator's figures.
func (c *Coordinator) Counters() Counters {
	n := &c.counts
	return Counters{
		Reads: n.Reads.Load(), Writes: n.Writes.Load(), Conditionals: n.Conditionals.Load(),
		NoQuorum: n.NoQuorum.Load(), ClusterDown: n.ClusterDown.Load(),
		Repairs: n.Repairs.Load(), Reissues: n.Reissues.Load(), Retries: n.Retries.Load(),
		Fallbacks: n.Fallbacks.Load(), Restarts: n.Restarts.Load(),
		SiblingsMade: n.SiblingsMade.Load(), SiblingsDropped: n.SiblingsDropped.Load(),
		Waiting: c.queues.waiting.Load(), UnderWay: n.UnderWay.Load(),
	}
}

// failed counts a command that has failed.
func (c *Coordinator) failed(v quorum.Verdict) {
	if v == quorum.ClusterDown {
		c.counts.ClusterDown.Add(1)
	} else {
		c.counts.NoQuorum.Add(1)
	}
}
