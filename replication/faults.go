package replication

import (
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/replica"
)

// Faults are planted between a node's parts by a simulation, to show that its checks
// notice them. The zero value plants none.
type Faults struct {
	Peers      func(Peers) Peers                             // comes between the node and the other members
	Members    func(coordinator.Members) coordinator.Members // comes between a view and the commands
	AlwaysRead bool                                          // the node is always current, whatever it has missed
	Logs       exact.Faults
	OneSource  bool // a node that has lost its data needs only one other copy
}

func (f *Faults) peers(p Peers) Peers {
	if f.Peers == nil {
		return p
	}
	return f.Peers(p)
}

func (f *Faults) members(m coordinator.Members) coordinator.Members {
	if f.Members == nil {
		return m
	}
	return f.Members(m)
}

// status returns where repair records its findings; nil: where the other parts look.
func (f *Faults) status() *replica.Status {
	if f.AlwaysRead {
		return new(replica.Status)
	}
	return nil
}

// sources is the W from which repair concludes how many other copies it has to meet.
func (f *Faults) sources(o Options) int {
	if f.OneSource {
		return o.N
	}
	return o.W
}
