package command

import (
	"context"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/resp"
)

// Rebalance is the progress of a change of the ring, on one member or in the whole cluster.
type Rebalance struct {
	Decision uint64 // number of the newest decision on the rings
	State    RebalanceState

	Gaining []string // members that gain slots, ascending
	Slots   int      // gained slots whose data is complete
	Of      int      // all gained slots
	Records int64    // records that were received for them
	Bytes   int64    // bytes of these records

	Took time.Duration // time since this node first saw the change; 0: there is none
	Left time.Duration // estimated time until all data has moved; negative: unknown

	Members []MemberRebalance // the reports of the members, ascending
}

// MemberRebalance is the progress that a member reports.
type MemberRebalance struct {
	ID      string
	Adopted uint64 // the decision that it uses
	Equal   uint64 // the decision for which it has all slots that it gains; 0: none
	Slots   int    // as in Rebalance
	Of      int
	Records int64
	Bytes   int64
}

// RebalanceState is the phase of a change of the ring.
type RebalanceState uint8

// The phases of a change.
const (
	Idle   RebalanceState = iota // there is one ring
	Moving                       // members receive the slots that they gain; the old ring is still in force
	// Settling: the new ring is in force. Writes also go to the owners in the old one, because some
	// members may still use it.
	Settling
)

func (s RebalanceState) String() string {
	switch s {
	case Moving:
		return "moving"
	case Settling:
		return "settling"
	}
	return "idle"
}

// percent returns 100 only if nothing is missing.
func (b *Rebalance) percent() int64 {
	if b.Of <= 0 {
		return 100
	}
	return int64(b.Slots) * 100 / int64(b.Of)
}

// secondsLeft is rounded up, so it is 0 only if nothing is missing. It is -1 if the time is
// unknown.
func (b *Rebalance) secondsLeft() int64 {
	if b.Left < 0 {
		return -1
	}
	return int64((b.Left + time.Second - 1) / time.Second)
}

// cmdClusterRebalance asks the membership for the members' reports, which may take some time.
func cmdClusterRebalance(c *call) {
	if !c.Is(2, "STATUS") {
		c.Fail(datatype.ErrSyntax)
		return
	}
	cluster := c.srv.cluster
	c.later(greetTime, func(ctx context.Context, w *resp.Writer) error {
		b, err := cluster.Rebalance(ctx)
		if err == nil {
			b.write(w)
		}
		return err
	})
}

func (b *Rebalance) write(w *resp.Writer) {
	members := arrayOf{}
	for _, m := range b.Members {
		members = append(members, mapOf{"id", m.ID, "adopted", int64(m.Adopted), "equal", int64(m.Equal),
			"slots", m.Slots, "slots_of", m.Of, "records", m.Records, "bytes", m.Bytes})
	}
	writeReply(w, mapOf{"decision", int64(b.Decision), "state", b.State.String(), "gaining", b.Gaining,
		"percent", b.percent(), "slots", b.Slots, "slots_of", b.Of, "records", b.Records, "bytes", b.Bytes,
		"seconds", int64(b.Took / time.Second), "seconds_left", b.secondsLeft(), "members", members})
}

// Figures reports the progress of what this node itself gains.
func (b *Rebalance) Figures(r *metrics.Report) {
	r.Field("rldb_ring_decision", b.Decision)
	r.Field("rldb_rebalance_state", b.State)
	r.Field("rldb_rebalance_slots", b.Slots)
	r.Field("rldb_rebalance_slots_of", b.Of)
	r.Field("rldb_rebalance_records", b.Records)
	r.Field("rldb_rebalance_bytes", b.Bytes)
	r.Field("rldb_rebalance_percent", b.percent())
	r.Field("rldb_rebalance_seconds_left", b.secondsLeft())
}
