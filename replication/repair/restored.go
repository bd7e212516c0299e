package repair

import (
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/ring"
)

// This file keeps names of version 0.1.0 working.

// WholeFile is the file that says whether a data directory is complete.
//
// Deprecated: Use [CompletenessFile].
const WholeFile = CompletenessFile

// WholeLine returns the line for the file.
//
// Deprecated: Use [CompletenessLine].
func WholeLine(lost, safe bool, boot string) string { return CompletenessLine(lost, safe, boot) }

// IsWhole reports whether a directory whose file has a line is complete.
//
// Deprecated: Use [IsComplete].
func IsWhole(line, boot string) bool { return IsComplete(line, boot) }

// Standing returns what this node tells another one about itself.
//
// Deprecated: Use [Repair.PeerStatus].
func (r *Repair) Standing(asker ring.ID) remote.PeerStatus { return r.PeerStatus(asker) }

// Suspects records that this node considers another one down.
//
// Deprecated: Use [Repair.MemberDown].
func (r *Repair) Suspects(id ring.ID) { r.MemberDown(id) }

// Answers records that a member answers.
//
// Deprecated: Use [Repair.MemberUp].
func (r *Repair) Answers(id ring.ID) { r.MemberUp(id) }

// Knows reports whether each member has answered lately, or is known to be down.
//
// Deprecated: Use Informed of the store's Status.
func (r *Repair) Knows() bool { return r.o.Status.Informed() }
