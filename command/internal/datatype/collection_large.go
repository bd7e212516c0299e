package datatype

import (
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// quickPages is the number of pages that a command may copy while keys are locked: a few megabytes.
const quickPages = 4096

// LeaveToCopy reports whether the command must run again without locks, because it copies the i-th key,
// which has more pages. The handler then returns at once.
func (c *Call) LeaveToCopy(i int) bool {
	if _, next := c.Txn.PagesOf(c.Keys[i]); !c.MayLeave() || next <= quickPages {
		return false
	}
	c.Txn.Leave()
	return true
}

// Spread moves the pages of a large collection out of its body, so that later commands need not read all
// of them.
func (c *Call) Spread(kind record.Type, body []byte) []byte {
	if kind == record.String {
		return body
	}
	v, err := replica.OpenCollection(kind, body)
	if err != nil {
		c.stop(ErrDamaged)
	}
	c.usePages(v)
	return v.Append(nil)
}

// MayLeave reports whether the command can run again without locks.
func (c *Call) MayLeave() bool {
	return !c.Txn.Replicated() && !c.Txn.Unlocked()
}
