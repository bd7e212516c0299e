package command

import (
	"math"

	"github.com/rldb/rldb/record"
)

func cmdMGet(c *call) {
	size := 0 // it may name a large key many times
	for _, k := range c.keys {
		if v, _ := c.txn.Get(k); c.txn.Type(k) == record.String {
			size += len(v)
		}
	}
	c.w.Expect(size)
	c.w.Array(len(c.keys))
	for i := range c.keys {
		if v, ok := c.txn.Get(c.keys[i]); ok && c.txn.Type(c.keys[i]) == record.String {
			c.w.Bulk(v)
		} else {
			c.w.Null()
		}
	}
}

func cmdMSet(c *call) {
	if len(c.args)%2 == 0 {
		c.arityError()
		return
	}
	setPairs(c)
	c.w.OK()
}

func cmdMSetNX(c *call) {
	if len(c.args)%2 == 0 {
		c.arityError()
		return
	}
	if c.countExisting() > 0 {
		c.w.Int(0)
		return
	}
	setPairs(c)
	c.w.Int(1)
}

// setPairs sets all keys. Each value follows its key. If a key occurs twice, the last value wins.
func setPairs(c *call) {
	for i := range c.keys {
		c.set(i, c.args[2+2*i], 0)
		c.notify('$', "set", i)
	}
}

// msetEXPairs returns the number of pairs that MSETEX announces. ok is false if it is invalid.
func msetEXPairs(args [][]byte) (n int, ok bool) {
	v, ok := parseInt(args[1])
	return int(v), ok && v > 0 && v <= math.MaxInt32
}

// msetEXKeys is the keysFunc of MSETEX: numkeys, followed by pairs of key and value.
func msetEXKeys(args [][]byte, pos []int) ([]int, bool) {
	n, ok := msetEXPairs(args)
	if !ok || 2*n > len(args)-2 {
		return pos, false
	}
	for i := range n {
		pos = append(pos, 2+2*i)
	}
	return pos, true
}

// msetEXOverwrites is row.overwrites of MSETEX.
func msetEXOverwrites(args [][]byte) bool {
	n, ok := msetEXPairs(args)
	return ok && 2*n <= len(args)-2 && setOverwrites(args[2*n-1:])
}

func cmdMSetEX(c *call) {
	n, ok := msetEXPairs(c.args)
	if !ok {
		c.fail("ERR invalid numkeys value")
		return
	}
	if 2*n > len(c.args)-2 {
		c.fail("ERR wrong number of key-value pairs")
		return
	}
	var nx, xx bool
	var life lifetime
	c.options(2+2*n, "NX", &nx, "XX", &xx, &life)
	if nx && xx || life.word == lifePersist {
		c.fail(errSyntax)
	}
	expireAt := life.end(c)
	if c.failed {
		return
	}
	if nx && c.countExisting() > 0 || xx && c.countExisting() < len(c.keys) {
		c.w.Int(0)
		return
	}
	for i := range c.keys {
		if life.word == lifeKeep {
			expireAt = c.expireAt(i)
		}
		c.set(i, c.args[3+2*i], expireAt)
		c.notify('$', "set", i)
		if life.word.timed() {
			c.notifyExpiry(expireAt, i)
		}
	}
	c.w.Int(1)
}
