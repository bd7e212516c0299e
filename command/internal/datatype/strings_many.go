package datatype

import (
	"math"

	"github.com/rldb/rldb/record"
)

func cmdMGet(c *Call) {
	size := 0 // it may name a large key many times
	for _, k := range c.Keys {
		if c.Txn.Type(k) == record.String {
			size += c.Txn.Size(k)
		}
	}
	c.W.Expect(size)
	c.W.Array(len(c.Keys))
	for i := 0; i < len(c.Keys) && !c.W.TooLong(); i++ {
		if v, ok := c.Txn.Get(c.Keys[i]); ok && c.Txn.Type(c.Keys[i]) == record.String {
			c.W.Bulk(v)
		} else {
			c.W.Null()
		}
	}
}

func cmdMSet(c *Call) {
	if len(c.Args)%2 == 0 {
		c.arityError()
		return
	}
	setPairs(c)
	c.W.OK()
}

func cmdMSetNX(c *Call) {
	if len(c.Args)%2 == 0 {
		c.arityError()
		return
	}
	if c.countExisting() > 0 {
		c.W.Int(0)
		return
	}
	setPairs(c)
	c.W.Int(1)
}

// setPairs sets all keys. Each value follows its key. If a key occurs twice, the last value wins.
func setPairs(c *Call) {
	for i := range c.Keys {
		c.Set(i, c.Args[2+2*i], 0)
		c.Notify('$', "set", i)
	}
}

// msetEXPairs returns the number of pairs that MSETEX announces. ok is false if it is invalid.
func msetEXPairs(args [][]byte) (n int, ok bool) {
	v, ok := ParseInt(args[1])
	return int(v), ok && v > 0 && v <= math.MaxInt32
}

// msetEXKeys is the KeysFunc of MSETEX: numkeys, followed by pairs of key and value.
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

// msetEXOverwrites is Row.Overwrites of MSETEX.
func msetEXOverwrites(args [][]byte) bool {
	n, ok := msetEXPairs(args)
	return ok && 2*n <= len(args)-2 && setOverwrites(args[2*n-1:])
}

func cmdMSetEX(c *Call) {
	n, ok := msetEXPairs(c.Args)
	if !ok {
		c.Fail("ERR invalid numkeys value")
		return
	}
	if 2*n > len(c.Args)-2 {
		c.Fail("ERR wrong number of key-value pairs")
		return
	}
	var nx, xx bool
	var life Lifetime
	c.Options(2+2*n, "NX", &nx, "XX", &xx, &life)
	if nx && xx || life.word == lifePersist {
		c.Fail(ErrSyntax)
	}
	expireAt := life.End(c, c.Row.Full)
	if c.Failed {
		return
	}
	if nx && c.countExisting() > 0 || xx && c.countExisting() < len(c.Keys) {
		c.W.Int(0)
		return
	}
	for i := range c.Keys {
		if life.word == lifeKeep {
			expireAt = c.ExpireAt(i)
		}
		c.Set(i, c.Args[3+2*i], expireAt)
		c.Notify('$', "set", i)
		if life.word.timed() {
			c.notifyExpiry(expireAt, i)
		}
	}
	c.W.Int(1)
}
