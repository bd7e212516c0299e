package datatype

import (
	"iter"
	"math"
	"math/rand/v2"
)

// randomCount reads the count of a command like HRANDFIELD, and the optional word after it, which
// asks for a second part of each item.
func (c *Call) randomCount(word string) (count int64, both bool) {
	if len(c.Args) == 2 {
		return 0, false
	}
	count = c.countArg(2)
	both = len(c.Args) == 4 && c.Is(3, word)
	if len(c.Args) > 3 && !both {
		c.Fail(ErrSyntax)
	}
	if both && (count > math.MaxInt64/2 || count < -math.MaxInt64/2) {
		c.Fail("ERR value is out of range")
	}
	return count, both
}

// countArg returns argument i as a count, which may be negative.
func (c *Call) countArg(i int) int64 {
	n := c.IntArg(i)
	if n == math.MinInt64 { // -n would overflow
		c.Fail("ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")
	}
	return n
}

// replyRandom replies an array of the random items that a count asks for, from a collection with size items. both says
// that reply replies two parts of each item, which are an array of their own in RESP3.
func replyRandom[K, V any](c *Call, size, count int64, both bool, items iter.Seq2[K, V], reply func(K, V)) {
	const leastItem = len("$0\r\n\r\n")
	n, bounded := randomLen(size, count), count < 0 && c.boundsRepeats()
	if bounded && n > maxRepeats {
		c.stop(errRepeats)
	}
	pairs := both && c.W.Proto() == 3
	if both && !pairs {
		n *= 2
	}
	mark := c.W.Len()
	c.W.Array(int(n))
	c.W.Expect(int(min(n, math.MaxInt/16)) * leastItem)
	for key, value := range items {
		if c.W.TooLong() {
			return
		}
		if bounded && c.W.Len()-mark > maxRepeatedBytes {
			c.stop(errRepeats)
		}
		if pairs {
			c.W.Array(2)
		}
		reply(key, value)
	}
}

// randomItems returns random items of a collection with size items: count different ones, or all of them
// if there are not more. For a negative count it returns -count items, of which some may be the same. pick
// returns a random item.
func randomItems(size, count int64, all iter.Seq2[[]byte, []byte], pick func() (key, value []byte)) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		n := randomLen(size, count)
		switch {
		case count < 0:
			for range n {
				if !yield(pick()) {
					return
				}
			}
		case n > size/4:
			left := size
			for key, value := range all {
				if rand.Int64N(left) < n {
					n--
					if !yield(key, value) {
						return
					}
				}
				left--
			}
		default:
			for taken := make(map[string]bool, n); int64(len(taken)) < n; {
				key, value := pick()
				if taken[string(key)] {
					continue
				}
				taken[string(key)] = true
				if !yield(key, value) {
					return
				}
			}
		}
	}
}

// randomLen returns the number of items that randomItems and randomPositions return.
func randomLen(size, count int64) int64 {
	switch {
	case size == 0:
		return 0
	case count < 0:
		return -count
	}
	return min(count, size)
}

// randomPositions returns random positions below size: count different ones, or all in order if
// count is not less than size. For a negative count it returns -count positions, of which some may
// be the same.
func randomPositions(size, count int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		n := randomLen(size, count)
		// Floyd's algorithm: see Bentley, "Programming Pearls", 1987.
		taken := map[int64]bool{}
		for k := range n {
			i := k
			if count < 0 {
				i = rand.Int64N(size)
			} else if n < size {
				last := size - n + k
				i = rand.Int64N(last + 1)
				if taken[i] {
					i = last
				}
				taken[i] = true
			}
			if !yield(i) {
				return
			}
		}
	}
}
