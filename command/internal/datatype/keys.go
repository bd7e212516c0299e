package datatype

// keyRows returns the commands on single keys.
func keyRows() []Row {
	return []Row{
		{Name: "del", Arity: -2, Flags: Write | MetaOnly, First: 1, Last: -1, Access: "RM delete", Run: cmdDel,
			Since: "1.0.0", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Deletes keys and returns how many existed."},
		{Name: "unlink", Arity: -2, Flags: Write | Fast | MetaOnly, First: 1, Last: -1, Access: "RM delete",
			Run:   cmdDel,
			Since: "4.0.0", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Deletes keys and returns how many existed, like DEL."},
		{Name: "exists", Arity: -2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, First: 1, Last: -1, Access: "RO", Run: cmdExists,
			Since: "1.0.0", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Returns how many of the keys exist. A key that is named twice counts twice."},
		{Name: "touch", Arity: -2, Flags: ReadOnly | Fast | MetaOnly, First: 1, Last: -1, Access: "RO", Run: cmdExists,
			Since: "3.2.1", Complexity: "O(N) with N keys.", Syntax: "key...",
			Summary: "Counts as an access to keys, and returns how many of them exist."},
		{Name: "type", Arity: 2, Flags: NoTouch | ReadOnly | Fast | MetaOnly, Access: "RO", Run: cmdType,
			Since: "1.0.0", Complexity: "O(1)", Syntax: "key",
			Summary: "Returns the type of a key's value, or none if the key does not exist."},
		{Name: "rename", Arity: 3, Flags: Write, First: 1, Last: 2, Access: "RW access delete;OW update",
			Run:   cmdRename,
			Since: "1.0.0", Complexity: "O(N) with a value of N bytes.", Syntax: "key newkey:key",
			Summary: "Renames a key. It overwrites the new key if that exists."},
		{Name: "renamenx", Arity: 3, Flags: Write | Fast, First: 1, Last: 2, Access: "RW access delete;OW insert",
			Run:   cmdRenameNX,
			Since: "1.0.0", Complexity: "O(N) with a value of N bytes.", Syntax: "key newkey:key",
			Summary: "Renames a key if the new key does not exist."},
	}
}

func cmdDel(c *Call) {
	n := int64(0)
	for i := range c.Keys {
		if c.Exists(i) {
			c.Del(i)
			c.Notify('g', "del", i)
			n++
		}
	}
	c.W.Int(n)
}

func cmdExists(c *Call) { c.W.Int(int64(c.countExisting())) }

// countExisting returns how many of the command's keys exist.
func (c *Call) countExisting() (n int) {
	for i := range c.Keys {
		n += bit(c.Exists(i))
	}
	return n
}

func cmdType(c *Call) {
	if c.Exists(0) {
		c.W.Status(TypeNames[c.Txn.Type(c.Keys[0])])
		return
	}
	c.W.Status("none")
}

// SameKey reports whether the command's two keys are the same.
func (c *Call) SameKey() bool { return c.Keys[0] == c.Keys[1] }

// CopyValue copies a value and the expiry of the first key to the second key.
func (c *Call) CopyValue(v []byte) {
	c.willGrow(1, len(v))
	b := c.scratch(len(v))
	copy(b, v)
	c.Txn.SetAs(c.Txn.Type(c.Keys[0]), c.Keys[1], b, c.ExpireAt(0))
	c.Notify('n', "new", 1)
	c.added(1)
}

// MoveValue moves the value and the expiry of the first key to the second key.
func (c *Call) MoveValue() {
	if !c.Txn.Paged(c.Keys[0]) {
		c.willGrow(1, c.Txn.Size(c.Keys[0]))
	}
	c.replaced(0)
	c.Txn.Move(c.Keys[0], c.Keys[1])
	c.Notify('n', "new", 1)
	c.added(1)
}

// rename is MoveValue for RENAME, which keeps the use of the key.
func (c *Call) rename() {
	c.MoveValue()
	c.Txn.SetUse(c.Keys[1], c.settings().Eviction.Touch(c.Txn.UseOf(c.Keys[0]), c.Now))
	c.Notify('g', "rename_from", 0)
	c.Notify('g', "rename_to", 1)
}

func cmdRename(c *Call) {
	if !c.Exists(0) {
		c.Fail(ErrNoKey)
		return
	}
	if !c.SameKey() {
		c.rename()
	}
	c.W.OK()
}

func cmdRenameNX(c *Call) {
	switch {
	case !c.Exists(0):
		c.Fail(ErrNoKey)
	case c.Exists(1): // also if both keys are the same
		c.W.Int(0)
	default:
		c.rename()
		c.W.Int(1)
	}
}
