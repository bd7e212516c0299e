package coordinator

import (
	"errors"

	"github.com/rldb/rldb/engine"
)

// Error is the error reply to a command. Its text begins with the code: CLUSTERDOWN, NOQUORUM.
type Error struct{ Text string }

func (e *Error) Error() string { return e.Text }

// Reply returns the text. The log passes such errors on to other nodes as they are.
func (e *Error) Reply() string { return e.Text }

var (
	// ErrStale is the reply to a context that other writes have overtaken.
	ErrStale = &Error{"STALE the context has been overtaken by other writes; read the key again"}

	// ErrMoved says that this node does not own the slot, or not any more; certainly nothing was applied. A caller that
	// knows which node to ask tells the client that instead.
	ErrMoved = &Error{"CLUSTERDOWN this node does not own the slot; nothing was applied"}

	errUncertain = &Error{"CLUSTERDOWN the nodes that own the key cannot be reached, and they may have a value"}
	errSlots     = &Error{"CROSSSLOT Keys in request don't hash to the same slot"}
	errNotOwner  = &Error{"CLUSTERDOWN this node does not know yet who owns the slot"}
	errLate      = &Error{"CLUSTERDOWN the node was paused during the write; nothing was applied"}
	errBehind    = &Error{"CLUSTERDOWN this node does not know the newest ring yet; nothing was applied"}
	errWaiting   = &Error{"TRYAGAIN too many commands wait for the turn of their keys; nothing was applied"}
	errBusy      = &Error{"TRYAGAIN too many commands are under way; nothing was applied"}
	errTooLarge  = &Error{"ERR the value is too large for a cluster; nothing was applied"}
	errFetched   = &Error{"ERR this node would have to fetch more than 64 MB from other nodes; ask for fewer keys at once"}
	errManyKeys  = &Error{"ERR a command in a cluster can have 65536 keys; nothing was applied"}
	errUnlisted  = &Error{"NOQUORUM an owner did not list all of its keys; some may still be there"}
	errGaveUp    = &Error{"NOQUORUM other nodes wrote the key each time this command had read it; nothing was applied"}
)

// Moved is the ErrMoved of a slot.
type Moved struct{ Slot uint16 }

func (e *Moved) Error() string { return ErrMoved.Text }

// Unwrap returns ErrMoved.
func (e *Moved) Unwrap() error { return ErrMoved }

// InDoubt is the error of a write that other nodes have, or may have, although this node failed to
// store it durably because of cause. The write may still take effect, so clients must not take it
// for refused.
func InDoubt(cause error) *Error {
	why := "this node failed to store the write"
	switch {
	case errors.Is(cause, engine.ErrDiskFull):
		why = "the disk of this node is full or failing"
	case errors.Is(cause, engine.ErrBroken):
		why = "this node failed to write to its data directory"
	}
	return &Error{"NOQUORUM " + why + "; the write may be on other nodes and may still take effect"}
}

// inDoubt counts a command that ends with InDoubt.
func (c *Coordinator) inDoubt(cause error) *Error {
	c.counts.NoQuorum.Add(1)
	return InDoubt(cause)
}
