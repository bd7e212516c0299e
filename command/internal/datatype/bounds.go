package datatype

// Some short commands ask for a huge value or reply. This file refuses them before that memory is allocated.

const (
	// maxGrowth bounds the bytes that a script or an EXEC adds to values in a cluster. It is far above what may be
	// stored, because some of the values may be deleted again before the end.
	maxGrowth = 128 << 20
	// leastGrowth is the number of bytes from which a command's growth is checked.
	leastGrowth = 4 << 10

	// maxRepeats and maxRepeatedBytes bound a reply of random items that may repeat, where other clients would wait for it.
	maxRepeats       = 1 << 20
	maxRepeatedBytes = 64 << 20
)

// TooLarge is a panic that ends a handler and its whole transaction, which must change nothing: a value would be too
// large for other nodes. It happens only if Env.MaxChange is set.
type TooLarge struct{}

const errRepeats = "ERR the count is too large: in a script, a transaction or a cluster, " +
	"a negative count may ask for at most 1048576 items and 64 MB"

// willGrow must be called before a handler allocates a value of size bytes for the i-th key. It does not return if the
// change cannot be sent to the other owners. A script or an EXEC may still delete the value, so maxGrowth applies there.
func (c *Call) willGrow(i, size int) {
	if size < leastGrowth {
		return
	}
	most := c.Env.MaxChange.Load()
	if most == 0 {
		return
	}
	growth := size - c.Txn.Size(c.Keys[i])
	tooLarge := int64(growth) > most
	if c.InExec { // Scratched is an upper bound of Growth, and is quicker
		tooLarge = growth >= leastGrowth && c.Txn.Scratched()+int64(growth) > maxGrowth && c.Txn.Growth()+growth > maxGrowth
	}
	if tooLarge {
		panic(TooLarge{})
	}
}

// boundsRepeats reports whether maxRepeats applies. A plain command on a standalone node is only bounded by its
// client's output limit, as in Redis.
func (c *Call) boundsRepeats() bool { return c.InExec || c.Env.InCluster }
