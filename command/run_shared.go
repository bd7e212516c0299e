package command

import (
	"errors"

	"github.com/rldb/rldb/command/internal/datatype"
)

// The commands of a script or an EXEC share their open collections: see datatype.Shared.

// errChangesLost ends a script or an EXEC whose changes of a collection cannot be stored.
var errChangesLost = errors.New(datatype.ErrDamaged)

// unshare stores the shared collections whose bodies the command may read. It may panic like a handler.
func (c *call) unshare() {
	switch r := c.row; {
	case r.spec != nil && r.spec.Patterns:
		c.StoreShared()
	case r.has(typed), r.isMetaOnly(c.Args):
	case r.spec == nil:
		c.StoreShared()
	default:
		c.StoreSharedKeys()
	}
}

// storeShared stores all shared collections, after the last command.
func (c *call) storeShared() {
	c.Mark, c.Failed, c.Opened = c.W.Len(), false, c.Opened[:0]
	defer c.recover()
	c.StoreShared()
}

// storeShared stores the collections that a script has changed. err is the result of the script. It returns err, or
// the reason why the script does not count.
func (x *interpreter) storeShared(err error) error {
	if x.shared.Empty() {
		return err
	}
	x.call.storeShared()
	switch {
	case x.call.Txn.Again():
		return errAgain
	case x.shared.Lost():
		return errChangesLost
	}
	return err
}

// storeShared stores the collections that the commands of a segment have changed.
func (x *exec) storeShared() {
	if !x.shared.Empty() {
		x.call.storeShared()
	}
	if x.shared.Lost() {
		x.call.loseChanges(x.from)
	}
}

// loseChanges is abandon for errChangesLost. Without locks, a page may be missing only because another client has changed
// the collection. So the transaction must still run again after a conflict, which Txn.Abandon would prevent.
func (c *call) loseChanges(mark int) {
	c.Txn.Revert()
	c.failTransaction(mark, errChangesLost.Error())
}
