package command

// The subcommands of CLIENT that concern the calling connection.

func cmdClientInfo(c *call) {
	c.w.Verbatim("txt", string(c.srv.describeClient(nil, c.cl)))
}

func cmdClientGetName(c *call) {
	c.cl.mu.Lock()
	name := c.cl.name
	c.cl.mu.Unlock()
	if name == "" {
		c.w.Null()
		return
	}
	c.w.BulkString(name)
}

func cmdClientSetName(c *call) {
	c.nameClient(2)
	c.ok()
}

func cmdClientSetInfo(c *call) {
	to := []*string{&c.cl.libName, &c.cl.libVer}
	option := c.choice(2, "ERR Unrecognized option '"+clean(c.args[2])+"'", "LIB-NAME", "LIB-VER")
	value := c.args[3]
	if !validName(value) {
		c.fail("ERR " + clean(c.args[2]) + " cannot contain spaces, newlines or special characters.")
	}
	if len(value) > maxClientName {
		c.fail("ERR " + clean(c.args[2]) + " cannot be longer than 4096 bytes.")
	}
	if c.failed {
		return
	}
	c.cl.mu.Lock()
	*to[option] = string(value)
	c.cl.mu.Unlock()
	c.cl.weigh()
	c.w.OK()
}

// cmdClientReply replies only to ON, because OFF and SKIP turn off their own reply.
func cmdClientReply(c *call) {
	switch c.choice(2, errSyntax, "ON", "OFF", "SKIP") {
	case 0:
		c.s.ReplyOn()
		c.w.OK()
	case 1:
		c.s.ReplyOff()
	case 2:
		c.s.ReplySkip()
	}
}

// onArg parses argument 2, which must be ON or OFF.
func (c *call) onArg() bool { return c.choice(2, errSyntax, "ON", "OFF") == 0 }

func cmdClientNoTouch(c *call) {
	if on := c.onArg(); !c.failed {
		c.cl.mark(markNoTouch, on)
		c.w.OK()
	}
}

func cmdClientNoEvict(c *call) {
	if on := c.onArg(); !c.failed {
		c.s.SetNoEvict(on)
		c.cl.mark(markNoEvict, on)
		c.w.OK()
	}
}

func cmdClientUnblock(c *call) {
	reason := 0
	if len(c.args) == 4 {
		reason = c.choice(3, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR", "TIMEOUT", "ERROR")
	}
	if id := c.intArg(2); !c.failed {
		c.w.Int(int64(bit(c.srv.waits.unblock(id, reason == 1))))
	}
}
