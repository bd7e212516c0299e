package remote

import "github.com/rldb/rldb/ring"

// This file keeps names of version 0.1.0 working.

// KindStanding is the kind of the message that asks a node about itself.
//
// Deprecated: Use [KindPeerStatus].
const KindStanding = KindPeerStatus

// Standing is what a node tells another one about itself.
//
// Deprecated: Use [PeerStatus].
type Standing = PeerStatus

// Standing asks another node about itself.
//
// Deprecated: Use [Client.PeerStatus].
func (c *Client) Standing(to ring.ID, done func(Standing, error)) { c.PeerStatus(to, done) }
