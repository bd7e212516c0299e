package datatype

// tooLong reports whether a value of n+m bytes exceeds the limit in the settings. If it does, it
// replies the error.
func (c *Call) tooLong(n, m int64) bool {
	limit := c.settings().MaxBulk
	if n <= limit && m <= limit-n {
		return false
	}
	c.Fail(ErrTooLong)
	return true
}

func cmdAppend(c *Call) {
	size, more := c.size(0), c.Args[2]
	switch {
	case !c.Exists(0):
		c.Set(0, more, 0)
	case c.tooLong(int64(size), int64(len(more))):
		return
	default:
		c.edit(0, size, more)
	}
	c.Notify('$', "append", 0)
	c.W.Int(int64(size + len(more)))
}

func cmdStrLen(c *Call) { c.W.Int(int64(c.size(0))) }

// cmdGetRange implements GETRANGE and SUBSTR.
func cmdGetRange(c *Call) {
	if start, end := c.IntArg(2), c.IntArg(3); !c.Failed {
		from, to := byteSpan(start, end, int64(c.size(0)))
		c.W.Bulk(c.part(0, from, to))
	}
}

// byteSpan converts two offsets in a string of n bytes, including both, to the half-open range from..to. Negative
// offsets count from the end. Offsets before the start mean the start.
func byteSpan(start, end, n int64) (from, to int) {
	if start < 0 && end < 0 && start > end {
		return 0, 0 // compares the offsets as given, even if both are before the start
	}
	start, end = fromEnd(start, n), min(fromEnd(end, n), n-1)
	if start > end {
		return 0, 0
	}
	return int(start), int(end + 1)
}

func cmdSetRange(c *Call) {
	offset := c.IntArg(2)
	if offset < 0 {
		c.Fail(errOffset)
	}
	if c.Failed {
		return
	}
	size, part := c.size(0), c.Args[3]
	if len(part) == 0 {
		c.W.Int(int64(size)) // changes nothing, whatever the offset is
		return
	}
	if c.tooLong(offset, int64(len(part))) {
		return
	}
	c.edit(0, int(offset), part)
	c.Notify('$', "setrange", 0)
	c.W.Int(int64(c.size(0)))
}
