package quorum

import "fmt"

// Verdict is the state of a command.
type Verdict int

// The verdicts. All except Pending are final.
const (
	Pending     Verdict = iota
	Met                 // the command succeeded
	ClusterDown         // too few members are reachable; nothing was applied, so clients may retry
	NoQuorum            // too few copies; the write may still take effect
	Retry               // no replica accepted the conditional command: read and decide again
)

// decision is the verdict on a command.
type decision struct{ verdict Verdict }

// end makes the verdict final.
func (d *decision) end(v Verdict) []Effect {
	d.verdict = v
	return []Effect{{Kind: Answer}}
}

// Error returns the error reply to a write that needs `need` copies and has `have`. It is "" if the
// write succeeded.
func (v Verdict) Error(have, need int) string {
	switch {
	case v == ClusterDown:
		return fmt.Sprintf("CLUSTERDOWN %d of the %d copies needed are reachable", have, need)
	case v == NoQuorum && have >= need:
		return "NOQUORUM other writes of the key came in between; this one may stand before or after them"
	case v == NoQuorum:
		return fmt.Sprintf("NOQUORUM write is on %d of the %d copies needed and may still take effect", have, need)
	}
	return ""
}

// ReadError returns the error reply to a read that needs `need` owners or copies and has `have`. It
// is "" if the read succeeded.
func (v Verdict) ReadError(have, need int) string {
	switch v {
	case ClusterDown:
		return fmt.Sprintf("CLUSTERDOWN %d of the %d owners needed for a read are reachable", have, need)
	case NoQuorum:
		return fmt.Sprintf("NOQUORUM read was found on %d of the %d copies needed", have, need)
	}
	return ""
}

// Kind is the kind of an effect.
type Kind int

// The kinds of effects.
const (
	Send       Kind = iota // send the record of this round to Target
	Reissue                // apply the record with a later timestamp than all that replies reported; Sends follow
	ApplyLocal             // apply the record on this node if it covers what the node holds, and call Local
	MergeLocal             // merge the record into what this node holds
	Ask                    // ask Target for its hash
	Fetch                  // ask Target for its whole record
	Repair                 // send the merged record to Target
	Answer                 // the verdict is final: reply to the client
)

// Effect is one thing that the caller must do. Effects must be carried out in order.
type Effect struct {
	Kind   Kind
	Target Target
	Round  int // of Send and Reissue; the reply must repeat it
	// Verify says that a Reissue is only allowed if no read has returned the write, which the caller must find out.
	Verify bool
}

// Outcome is how a call to a peer ended.
type Outcome int

// The outcomes of a call.
const (
	OK      Outcome = iota
	Refused         // the replica holds something that the conditional write had not seen
	Failed          // an error; the write was certainly not applied
	Unknown         // no answer in time, or the connection broke; the write may have been applied
	Moved           // the replica uses a newer ring; certainly not applied, and it gets no fallback
	Weak            // a replica that has lost its data accepted a conditional write: see ConditionalOptions
)
