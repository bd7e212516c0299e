package datatype

import (
	"strconv"

	"github.com/rldb/rldb/glob"
)

// CursorArg returns argument i as a cursor.
func (c *Call) CursorArg(i int) uint64 {
	cursor, ok := parseCursor(c.Args[i])
	if !ok {
		c.Fail("ERR invalid cursor")
	}
	return cursor
}

// scanItems replies a step of HSCAN, SSCAN or ZSCAN. scan scans the collection from a cursor on. It
// calls add for each item with its parts, of which the first is matched against the pattern, and
// returns the next cursor.
func (c *Call) scanItems(cursor uint64, scan func(cursor uint64, count int64, add func(item ...[]byte)) uint64) {
	var pattern []byte
	count, next, parts := int64(10), uint64(0), 0
	if c.Exists(0) { // without a key, Redis does not look at the options
		c.Options(3, "MATCH", &pattern, "COUNT", func(i int) {
			count = c.IntArg(i)
			if count < 1 {
				c.Fail(ErrSyntax)
			}
		})
	}
	if c.Failed {
		return
	}
	mark := c.W.Len()
	if c.Exists(0) {
		next = scan(cursor, count, func(item ...[]byte) {
			if !MatchesName(pattern, item[0]) {
				return
			}
			for _, part := range item {
				c.W.Bulk(part)
			}
			parts += len(item)
		})
	}
	body := c.W.Len()
	c.W.Array(2)
	c.W.BulkString(strconv.FormatUint(next, 10))
	c.W.Array(parts)
	c.W.Hoist(mark, body)
}

// MatchesName reports whether a name matches the pattern of a command like SCAN. nil matches every
// name. Like Redis, it matches the empty name only if the pattern is a single star, although other
// patterns match the empty string too.
func MatchesName(pattern, name []byte) bool {
	if len(name) == 0 {
		return len(pattern) == 0 || string(pattern) == "*"
	}
	return pattern == nil || glob.Match(pattern, name)
}

// parseCursor parses a cursor as C's strtoul does, which Redis uses: a sign is allowed, a zero byte
// ends the text, and an empty text is 0.
func parseCursor(b []byte) (uint64, bool) {
	b = beforeNUL(b)
	if len(b) == 0 {
		return 0, true
	}
	sign := b[0]
	if sign == '+' || sign == '-' {
		b = b[1:]
	}
	n, err := strconv.ParseUint(string(b), 10, 64)
	if sign == '-' {
		n = -n
	}
	return n, err == nil
}
