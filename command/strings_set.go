package command

func cmdGet(c *call) {
	if v, ok := c.get(0); ok {
		c.w.Bulk(v)
		return
	}
	c.w.Null()
}

func cmdSet(c *call) {
	if len(c.args) == 3 {
		c.set(0, c.args[2], 0)
		c.notify('$', "set", 0)
		c.w.OK()
		return
	}
	o := setOptionsOf(c)
	expireAt, met := o.life.end(c), o.met(c)
	if c.failed {
		return
	}
	if o.get {
		c.getOld()
	}
	switch {
	case met:
		if o.life.word == lifeKeep {
			expireAt = c.expireAt(0)
		}
		c.set(0, c.args[2], expireAt)
		c.notify('$', "set", 0)
		if o.life.word.timed() {
			c.notifyExpiry(expireAt, 0)
		}
		if !o.get {
			c.w.OK()
		}
	case !o.get:
		c.w.Null()
	}
}

// setReads is row.reads of SET: whether an option needs the old value. It checks every word, so the
// argument of another option can give a false yes.
func setReads(args [][]byte) bool {
	for i := 3; i < len(args); i++ {
		if len(args[i]) >= len("GET") && indexFold(args[i], readingOptions) >= 0 { // most options are shorter
			return true
		}
	}
	return false
}

var readingOptions = append([]string{"GET"}, comparisonWords...)

// setOverwrites is row.overwrites of SET: only an expiry may follow the value.
func setOverwrites(args [][]byte) bool {
	for i := 3; i < len(args); i += 2 {
		if i+1 == len(args) || !isExpiryWord(args[i]) {
			return false
		}
	}
	return true
}

// setOptions are the options of SET, which follow the value.
type setOptions struct {
	nx, xx, get bool
	life        lifetime
	cmp         comparison
}

// setOptionsOf parses the options of SET. It checks all words before any of their arguments, so
// that a syntax error takes precedence.
func setOptionsOf(c *call) (o setOptions) {
	for i := 3; i < len(c.args) && !c.failed; {
		n := 1
		switch {
		case c.is(i, "NX") && !o.xx && !o.cmp.given():
			o.nx = true
		case c.is(i, "XX") && !o.nx && !o.cmp.given():
			o.xx = true
		case c.is(i, "GET"):
			o.get = true
		default:
			n = o.life.take(c, i)
			if n == 0 && !o.nx && !o.xx {
				n = o.cmp.take(c, i)
			}
		}
		if n == 0 || o.life.word == lifePersist {
			c.fail(errSyntax)
		}
		i += n
	}
	return o
}

// met reports whether to set the value.
func (o *setOptions) met(c *call) bool {
	switch {
	case o.nx:
		return !c.exists(0)
	case o.xx:
		return c.exists(0)
	case !o.cmp.given():
		return true
	case !c.exists(0):
		return o.cmp.negated() // a missing value differs from every value
	}
	return o.cmp.met(c)
}

func cmdSetNX(c *call) {
	if c.exists(0) {
		c.w.Int(0)
		return
	}
	c.set(0, c.args[2], 0)
	c.notify('$', "set", 0)
	c.w.Int(1)
}

// setFor returns the handler of SETEX or PSETEX.
func setFor(unit lifetimeWord) handler {
	return func(c *call) {
		life := lifetime{word: unit, arg: 2}
		if expireAt := life.end(c); !c.failed {
			c.set(0, c.args[3], expireAt)
			c.notify('$', "set", 0)
			c.notifyExpiry(expireAt, 0)
			c.w.OK()
		}
	}
}

// getOld is cmdGet for commands that change the key as well.
func (c *call) getOld() {
	cmdGet(c)
	if !c.exists(0) {
		c.notify('m', "keymiss", 0)
	}
}

func cmdGetSet(c *call) {
	c.getOld()
	c.set(0, c.args[2], 0)
	c.notify('$', "set", 0)
}

func cmdGetDel(c *call) {
	c.getOld()
	if c.exists(0) {
		c.del(0)
		c.notify('g', "del", 0)
	}
}

// cmdGetEX, like Redis, checks the argument of the option only if the key exists.
func cmdGetEX(c *call) {
	var life lifetime
	c.options(2, &life)
	if life.word == lifeKeep {
		c.fail(errSyntax)
	}
	if c.failed {
		return
	}
	v, ok := c.get(0)
	if !ok {
		c.notify('m', "keymiss", 0)
		c.w.Null()
		return
	}
	expireAt := life.end(c)
	if c.failed {
		return
	}
	c.w.Bulk(v)
	switch {
	case life.word.timed():
		c.set(0, v, expireAt)
		c.notifyMoved(expireAt, 0)
	case life.word == lifePersist && c.expireAt(0) != 0:
		c.set(0, v, 0)
		c.notify('g', "persist", 0)
	}
}
