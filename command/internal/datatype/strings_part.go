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
	old, found := c.Get(0)
	more := c.Args[2]
	if !found {
		c.Set(0, more, 0)
		c.Notify('$', "append", 0)
		c.W.Int(int64(len(more)))
		return
	}
	size := len(old) + len(more)
	if c.tooLong(int64(len(old)), int64(len(more))) || !c.edit(0, len(old), more) {
		return
	}
	c.Notify('$', "append", 0)
	c.W.Int(int64(size))
}

func cmdStrLen(c *Call) {
	v, _ := c.Get(0)
	c.W.Int(int64(len(v)))
}

// cmdGetRange implements GETRANGE and SUBSTR.
func cmdGetRange(c *Call) {
	if start, end := c.IntArg(2), c.IntArg(3); !c.Failed {
		v, _ := c.Get(0)
		if part := substring(v, start, end); !c.usesMuch(len(part)) {
			c.W.Bulk(part)
		}
	}
}

// substring returns the part of v between two offsets, including both. Negative offsets count from
// the end. Offsets before the start mean the start.
func substring(v []byte, start, end int64) []byte {
	n := int64(len(v))
	if start < 0 && end < 0 && start > end {
		return nil // compares the offsets as given, even if both are before the start
	}
	start, end = fromEnd(start, n), min(fromEnd(end, n), n-1)
	if start > end {
		return nil
	}
	return v[start : end+1]
}

func cmdSetRange(c *Call) {
	offset := c.IntArg(2)
	if offset < 0 {
		c.Fail(errOffset)
	}
	if c.Failed {
		return
	}
	old, _ := c.Get(0)
	part := c.Args[3]
	if len(part) == 0 {
		c.W.Int(int64(len(old))) // changes nothing, whatever the offset is
		return
	}
	if c.tooLong(offset, int64(len(part))) {
		return
	}
	size := max(len(old), int(offset)+len(part))
	if c.edit(0, int(offset), part) {
		c.Notify('$', "setrange", 0)
		c.W.Int(int64(size))
	}
}
