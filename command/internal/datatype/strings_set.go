package datatype

func cmdGet(c *Call) {
	if v, ok := c.Get(0); ok {
		c.W.Bulk(v)
		return
	}
	c.W.Null()
}

func cmdSet(c *Call) {
	if len(c.Args) == 3 {
		c.Set(0, c.Args[2], 0)
		c.Notify('$', "set", 0)
		c.W.OK()
		return
	}
	o := setOptionsOf(c)
	expireAt, met := o.life.End(c, c.Row.Full), o.met(c)
	if c.Failed {
		return
	}
	if o.get {
		c.getOld()
	}
	switch {
	case met:
		if o.life.word == lifeKeep {
			expireAt = c.ExpireAt(0)
		}
		c.Set(0, c.Args[2], expireAt)
		c.Notify('$', "set", 0)
		if o.life.word.timed() {
			c.notifyExpiry(expireAt, 0)
		}
		if !o.get {
			c.W.OK()
		}
	case !o.get:
		c.W.Null()
	}
}

// setReads is Row.Reads of SET: whether an option needs the old value. It checks every word, so the
// argument of another option can give a false yes.
func setReads(args [][]byte) bool {
	for i := 3; i < len(args); i++ {
		if len(args[i]) >= len("GET") && IndexFold(args[i], readingOptions) >= 0 { // most options are shorter
			return true
		}
	}
	return false
}

var readingOptions = append([]string{"GET"}, comparisonWords...)

// setOverwrites is Row.Overwrites of SET: only an expiry may follow the value.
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
	life        Lifetime
	cmp         comparison
}

// setOptionsOf parses the options of SET. It checks all words before any of their arguments, so
// that a syntax error takes precedence.
func setOptionsOf(c *Call) (o setOptions) {
	for i := 3; i < len(c.Args) && !c.Failed; {
		n := 1
		switch {
		case c.Is(i, "NX") && !o.xx && !o.cmp.given():
			o.nx = true
		case c.Is(i, "XX") && !o.nx && !o.cmp.given():
			o.xx = true
		case c.Is(i, "GET"):
			o.get = true
		default:
			n = o.life.take(c, i)
			if n == 0 && !o.nx && !o.xx {
				n = o.cmp.take(c, i)
			}
		}
		if n == 0 || o.life.word == lifePersist {
			c.Fail(ErrSyntax)
		}
		i += n
	}
	return o
}

// met reports whether to set the value.
func (o *setOptions) met(c *Call) bool {
	switch {
	case o.nx:
		return !c.Exists(0)
	case o.xx:
		return c.Exists(0)
	case !o.cmp.given():
		return true
	case !c.Exists(0):
		return o.cmp.negated() // a missing value differs from every value
	}
	return o.cmp.met(c)
}

func cmdSetNX(c *Call) {
	if c.Exists(0) {
		c.W.Int(0)
		return
	}
	c.Set(0, c.Args[2], 0)
	c.Notify('$', "set", 0)
	c.W.Int(1)
}

// setFor returns the handler of SETEX or PSETEX.
func setFor(unit lifetimeWord) Handler {
	return func(c *Call) {
		life := Lifetime{word: unit, arg: 2}
		if expireAt := life.End(c, c.Row.Full); !c.Failed {
			c.Set(0, c.Args[3], expireAt)
			c.Notify('$', "set", 0)
			c.notifyExpiry(expireAt, 0)
			c.W.OK()
		}
	}
}

// getOld is cmdGet for commands that change the key as well.
func (c *Call) getOld() {
	cmdGet(c)
	if !c.Exists(0) {
		c.Notify('m', "keymiss", 0)
	}
}

func cmdGetSet(c *Call) {
	c.getOld()
	c.Set(0, c.Args[2], 0)
	c.Notify('$', "set", 0)
}

func cmdGetDel(c *Call) {
	c.getOld()
	if c.Exists(0) {
		c.Del(0)
		c.Notify('g', "del", 0)
	}
}

// cmdGetEX, like Redis, checks the argument of the option only if the key exists.
func cmdGetEX(c *Call) {
	var life Lifetime
	c.Options(2, &life)
	if life.word == lifeKeep {
		c.Fail(ErrSyntax)
	}
	if c.Failed {
		return
	}
	v, ok := c.Get(0)
	if !ok {
		c.Notify('m', "keymiss", 0)
		c.W.Null()
		return
	}
	expireAt := life.End(c, c.Row.Full)
	if c.Failed {
		return
	}
	c.W.Bulk(v)
	switch {
	case life.word.timed():
		c.Txn.SetExpiry(c.Keys[0], expireAt)
		c.notifyMoved(expireAt, 0)
	case life.word == lifePersist && c.ExpireAt(0) != 0:
		c.Txn.SetExpiry(c.Keys[0], 0)
		c.Notify('g', "persist", 0)
	}
}
