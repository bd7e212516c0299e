package datatype

import (
	"math"
	"math/big"
	"strconv"
)

func cmdIncrBy(c *Call) { addInt(c, c.IntArg(2)) }

func cmdDecrBy(c *Call) {
	n := c.IntArg(2)
	if n == math.MinInt64 {
		c.Fail("ERR decrement would overflow")
	}
	addInt(c, -n)
}

// addInt adds a number to the integer value of the first key, and replies the sum.
func addInt(c *Call, by int64) {
	sum, ok := addInt64(storedInt(c), by)
	if !ok {
		c.Fail(errOverflow)
	}
	if !c.Failed {
		c.setInt(sum, c.ExpireAt(0))
		c.Notify('$', "incrby", 0)
		c.W.Int(sum)
	}
}

// storedInt returns the value of the first key as an integer, or 0 if the key does not exist. If
// the value is not an integer, it replies the error.
func storedInt(c *Call) int64 {
	v, ok := c.Get(0)
	if !ok {
		return 0
	}
	n, ok := ParseInt(v)
	if !ok {
		c.Fail(ErrNotInt)
	}
	return n
}

// addInt64 returns a+b. ok is false if the sum overflows.
func addInt64(a, b int64) (sum int64, ok bool) {
	sum = a + b
	return sum, (sum > a) == (b > 0)
}

// setInt sets the value of the first key to an integer.
func (c *Call) setInt(n, expireAt int64) {
	c.Set(0, strconv.AppendInt(c.scratch(20)[:0], n, 10), expireAt)
}

func cmdIncrByFloat(c *Call) {
	sum := addLongDouble(storedFloat(c), toFloat(c, c.Args[2], errNotFloat))
	if sum == nil {
		c.Fail("ERR increment would produce NaN or Infinity")
	}
	if c.Failed {
		return
	}
	text := appendLongDouble(nil, sum)
	c.Set(0, text, c.ExpireAt(0))
	c.Notify('$', "incrbyfloat", 0)
	c.W.Bulk(text)
}

// storedFloat is storedInt for floating-point numbers.
func storedFloat(c *Call) *big.Float {
	v, ok := c.Get(0)
	if !ok {
		return new(big.Float)
	}
	return toFloat(c, v, errNotFloat)
}

// toFloat parses a floating-point number. wrong is the error if it is not one.
func toFloat(c *Call, b []byte, wrong string) *big.Float {
	f, ok := parseLongDouble(b)
	if !ok {
		c.Fail(wrong)
		return new(big.Float)
	}
	return f
}

// increx holds the options of INCREX. Numbers are positions of arguments, or 0 if the option is
// absent.
type increx struct {
	by, lower, upper int
	float            bool // BYFLOAT
	saturate, enx    bool
	life             Lifetime
}

func cmdIncrEX(c *Call) {
	switch o := increxOf(c); {
	case c.Failed:
	case o.float:
		o.addFloat(c)
	default:
		o.addInt(c)
	}
}

// increxOf parses the options. Unlike in other commands, no option may occur twice.
func increxOf(c *Call) (o increx) {
	for i := 2; i < len(c.Args) && !c.Failed; {
		var n int
		switch {
		case c.Is(i, "BYINT"):
			n = takeOnce(c, i, &o.by)
		case c.Is(i, "BYFLOAT"):
			n, o.float = takeOnce(c, i, &o.by), true
		case c.Is(i, "LBOUND"):
			n = takeOnce(c, i, &o.lower)
		case c.Is(i, "UBOUND"):
			n = takeOnce(c, i, &o.upper)
		case c.Is(i, "SATURATE") && !o.saturate:
			n, o.saturate = 1, true
		case c.Is(i, "ENX") && !o.enx:
			n, o.enx = 1, true
		case o.life.word == lifeNone:
			n = o.life.take(c, i)
		}
		if n == 0 || o.life.word == lifeKeep || o.enx && o.life.word == lifePersist {
			c.Fail(ErrSyntax)
		}
		i += n
	}
	if o.enx && !o.life.word.timed() {
		c.Fail("ERR ENX flag requires an expiration")
	}
	return o
}

// takeOnce stores the position of the argument of the option at i. It returns the number of words,
// or 0 if the argument is missing or the option occurred before.
func takeOnce(c *Call, i int, at *int) int {
	if *at != 0 || i+1 >= len(c.Args) {
		return 0
	}
	*at = i + 1
	return 2
}

// keepsExpiry reports whether the key keeps its expiry.
func (o *increx) keepsExpiry(c *Call) bool {
	return o.life.word == lifeNone || o.enx && c.ExpireAt(0) != 0
}

// notify publishes the change, and the expiry if it is new.
func (o *increx) notify(c *Call, event string, expireAt int64) {
	c.Notify('$', event, 0)
	if !o.keepsExpiry(c) {
		c.notifyExpiry(expireAt, 0)
	}
}

const errBounds = "ERR LBOUND can't be greater than UBOUND"

func (o *increx) addInt(c *Call) {
	by := increxInt(c, o.by, "Increment", 1)
	lower, upper := increxInt(c, o.lower, "LBOUND", math.MinInt64), increxInt(c, o.upper, "UBOUND", math.MaxInt64)
	if lower > upper {
		c.Fail(errBounds)
	}
	expireAt, old := o.life.End(c, c.Row.Full), storedInt(c)
	if c.Failed {
		return
	}
	sum, fits := addInt64(old, by)
	over := !fits && by > 0 || fits && sum > upper
	under := !fits && by < 0 || fits && sum < lower
	if (over || under) && !o.saturate {
		replyInts(c, old, 0)
		return
	}
	if over {
		sum = upper
	} else if under {
		sum = lower
	}
	applied := sum - old
	if (applied > 0) != (sum > old) {
		c.Fail("ERR applied increment would overflow")
		return
	}
	if o.keepsExpiry(c) {
		expireAt = c.ExpireAt(0)
	}
	c.setInt(sum, expireAt)
	o.notify(c, "incrby", expireAt)
	replyInts(c, sum, applied)
}

func replyInts(c *Call, value, applied int64) {
	c.W.Array(2)
	c.W.Int(value)
	c.W.Int(applied)
}

// increxInt returns argument i as an integer, or otherwise if i is 0.
func increxInt(c *Call, i int, what string, otherwise int64) int64 {
	if i == 0 {
		return otherwise
	}
	return c.IntOr(i, "ERR "+what+" is not an integer or out of range")
}

func (o *increx) addFloat(c *Call) {
	by := increxFloat(c, o.by, "Increment", new(big.Float))
	lower := increxFloat(c, o.lower, "LBOUND", new(big.Float).Neg(maxLongDouble()))
	upper := increxFloat(c, o.upper, "UBOUND", maxLongDouble())
	if by.IsInf() {
		c.Fail("ERR BYFLOAT increment cannot be Infinity")
	}
	if lower.Cmp(upper) > 0 {
		c.Fail(errBounds)
	}
	expireAt, old := o.life.End(c, c.Row.Full), storedFloat(c)
	if old.IsInf() {
		c.Fail("ERR value cannot be Infinity")
	}
	if c.Failed {
		return
	}
	sum, applied := addLongDouble(old, by), by
	over := sum == nil && by.Sign() > 0 || sum != nil && sum.Cmp(upper) > 0
	under := sum == nil && by.Sign() < 0 || sum != nil && sum.Cmp(lower) < 0
	if (over || under) && !o.saturate {
		replyFloats(c, old, new(big.Float))
		return
	}
	if over || under {
		sum = upper
		if under {
			sum = lower
		}
		applied = addLongDouble(sum, new(big.Float).Neg(old))
		if applied == nil {
			c.Fail("ERR applied increment would be Infinity")
			return
		}
	}
	if o.keepsExpiry(c) {
		expireAt = c.ExpireAt(0)
	}
	c.Set(0, appendLongDouble(nil, sum), expireAt)
	o.notify(c, "incrbyfloat", expireAt)
	replyFloats(c, sum, applied)
}

// increxFloat is increxInt for BYFLOAT.
func increxFloat(c *Call, i int, what string, otherwise *big.Float) *big.Float {
	if i == 0 {
		return otherwise
	}
	return toFloat(c, c.Args[i], "ERR "+what+" is not a valid float")
}

// replyFloats replies two floating-point numbers.
func replyFloats(c *Call, value, applied *big.Float) {
	c.W.Array(2)
	c.replyNumber(appendLongDouble(nil, value))
	c.replyNumber(appendLongDouble(nil, applied))
}
