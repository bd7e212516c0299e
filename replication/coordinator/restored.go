package coordinator

import "github.com/rldb/rldb/engine"

// This file keeps names of version 0.1.0 working.

// Deciding reports whether this node has sent, or is about to send, the outcome of a conditional command on a key.
//
// Deprecated: Use Deciding of the store's Status.
func (c *Coordinator) Deciding(k engine.Key) bool { return c.status.Deciding(k) }
