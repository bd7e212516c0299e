package resp

// Linux lets a process that wakes interrupt the one that runs. Nodes that share a machine wake one another all the
// time, so each interrupts the others, and the clients, in the middle of their rounds. While such a node is crowded, it
// waits for its turn instead: see batchPolicy. That makes the rounds longer, and the caches last.
//
// A node with few clients does not, because each of their requests would wait behind other programs.

const (
	// A window is crowded if it has crowdRequests requests of clients, and crowdRound of them for each round.
	crowdRequests = 100
	crowdRound    = 1.5
	// crowdWindows is the number of windows for which a crowded one counts.
	crowdWindows = 10
)

// crowding decides whether a node waits for its turn. It only computes.
type crowding struct {
	left int // windows
}

// next reports whether the node is to wait for its turn after a window. shared says that it shares its machine.
func (c *crowding) next(u usage, shared bool) bool {
	switch {
	case !shared:
		c.left = 0
	case u.requests >= crowdRequests && float64(u.requests) >= crowdRound*float64(u.rounds):
		c.left = crowdWindows
	case c.left > 0:
		c.left--
	}
	return c.left > 0
}
