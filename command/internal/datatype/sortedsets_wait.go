package datatype

import "github.com/rldb/rldb/record"

func cmdBZPopMin(c *Call) { bzpop(c, false) }

func cmdBZPopMax(c *Call) { bzpop(c, true) }

func bzpop(c *Call, rev bool) {
	timeout := c.secondsArg(len(c.Args) - 1)
	if c.Failed {
		return
	}
	for i := range c.awaited() {
		if z := c.sortedSet(i); z.Len() > 0 {
			c.W.Array(3)
			c.W.Bulk(c.Txn.Name(c.Keys[i]))
			c.popScored(i, z, rev)
			return
		}
	}
	c.wait(WaitFor{Kind: record.SortedSet, Timeout: timeout})
}

func cmdBZMPop(c *Call) {
	timeout := c.secondsArg(1)
	if n, rev := c.zmpopArgs(2); !c.Failed && !c.zmpop(n, rev) {
		c.wait(WaitFor{Kind: record.SortedSet, Timeout: timeout})
	}
}
