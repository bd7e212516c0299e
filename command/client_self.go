package command

import (
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// The subcommands of CLIENT that concern the calling connection.

func cmdClientInfo(c *call) {
	c.W.Verbatim("txt", string(c.srv.describeClient(nil, c.cl)))
}

func cmdClientGetName(c *call) {
	c.cl.mu.Lock()
	name := c.cl.name
	c.cl.mu.Unlock()
	if name == "" {
		c.W.Null()
		return
	}
	c.W.BulkString(name)
}

func cmdClientSetName(c *call) {
	c.nameClient(2)
	c.OK()
}

func cmdClientSetInfo(c *call) {
	to := []*string{&c.cl.libName, &c.cl.libVer}
	option := c.Choice(2, "ERR Unrecognized option '"+datatype.Clean(c.Args[2])+"'", "LIB-NAME", "LIB-VER")
	value := c.Args[3]
	if !validName(value) {
		c.Fail("ERR " + datatype.Clean(c.Args[2]) + " cannot contain spaces, newlines or special characters.")
	}
	if len(value) > maxClientName {
		c.Fail("ERR " + datatype.Clean(c.Args[2]) + " cannot be longer than 4096 bytes.")
	}
	if c.Failed {
		return
	}
	c.cl.mu.Lock()
	*to[option] = string(value)
	c.cl.mu.Unlock()
	c.cl.weigh()
	c.W.OK()
}

// cmdClientReply replies only to ON, because OFF and SKIP turn off their own reply.
func cmdClientReply(c *call) {
	switch c.Choice(2, datatype.ErrSyntax, "ON", "OFF", "SKIP") {
	case 0:
		c.s.ReplyOn()
		c.W.OK()
	case 1:
		c.s.ReplyOff()
	case 2:
		c.s.ReplySkip()
	}
}

// onArg parses argument 2, which must be ON or OFF.
func (c *call) onArg() bool { return c.Choice(2, datatype.ErrSyntax, "ON", "OFF") == 0 }

func cmdClientNoTouch(c *call) {
	if on := c.onArg(); !c.Failed {
		c.cl.mark(markNoTouch, on)
		c.W.OK()
	}
}

func cmdClientNoEvict(c *call) {
	if on := c.onArg(); !c.Failed {
		c.s.SetNoEvict(on)
		c.cl.mark(markNoEvict, on)
		c.W.OK()
	}
}

func cmdClientUnblock(c *call) {
	c.onClients(true, func(w *resp.Writer, found clientsFound) { w.Int(int64(found.n)) })
}

// unblockClient runs CLIENT UNBLOCK on this node, and returns the number of clients.
func (c *call) unblockClient() int {
	reason := 0
	if len(c.Args) == 4 {
		reason = c.Choice(3, "ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR", "TIMEOUT", "ERROR")
	}
	cl := c.namedClient(c.IntArg(2))
	return bit(!c.Failed && cl != nil && c.srv.waits.unblock(cl.s.ID(), reason == 1))
}
