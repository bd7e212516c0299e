package command

import (
	"strconv"

	"github.com/rldb/rldb/glob"
)

// cursorArg returns argument i as a cursor.
func (c *call) cursorArg(i int) uint64 {
	cursor, ok := parseCursor(c.args[i])
	if !ok {
		c.fail("ERR invalid cursor")
	}
	return cursor
}

// scanItems replies a step of HSCAN, SSCAN or ZSCAN. scan scans the collection from a cursor on. It
// calls add for each item with its parts, of which the first is matched against the pattern, and
// returns the next cursor.
func (c *call) scanItems(cursor uint64, scan func(cursor uint64, count int64, add func(item ...[]byte)) uint64) {
	var pattern []byte
	count, next, parts := int64(10), uint64(0), 0
	if c.exists(0) { // without a key, Redis does not look at the options
		c.options(3, "MATCH", &pattern, "COUNT", func(i int) {
			count = c.intArg(i)
			if count < 1 {
				c.fail(errSyntax)
			}
		})
	}
	if c.failed {
		return
	}
	mark := c.w.Len()
	if c.exists(0) {
		next = scan(cursor, count, func(item ...[]byte) {
			if !matchesName(pattern, item[0]) {
				return
			}
			for _, part := range item {
				c.w.Bulk(part)
			}
			parts += len(item)
		})
	}
	body := c.w.Len()
	c.w.Array(2)
	c.w.BulkString(strconv.FormatUint(next, 10))
	c.w.Array(parts)
	c.w.Hoist(mark, body)
}

// matchesName reports whether a name matches the pattern of a command like SCAN. nil matches every
// name. Like Redis, it matches the empty name only if the pattern is a single star, although other
// patterns match the empty string too.
func matchesName(pattern, name []byte) bool {
	if len(name) == 0 {
		return len(pattern) == 0 || string(pattern) == "*"
	}
	return pattern == nil || glob.Match(pattern, name)
}
