package command

import (
	"slices"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/coordinator"
)

// cmdPing implements PING. If a RESP2 client has subscriptions, the reply has the form of a
// message, because the client could not distinguish other replies from messages.
func cmdPing(c *call) {
	if len(c.Args) > 2 {
		c.Fail(datatype.WrongArity(c.row.full))
		return
	}
	if c.W.Proto() == 2 && c.cl.subscriptions() > 0 {
		c.reply(arrayOf{"pong", c.OptionalArg(1)})
		return
	}
	if len(c.Args) == 2 {
		c.W.Bulk(c.Args[1])
		return
	}
	c.W.Status("PONG")
}

func cmdEcho(c *call) { c.W.Bulk(c.Args[1]) }

func cmdOK(c *call) { c.W.OK() }

// cmdReadOnly changes nothing. But only clients that use slot maps send READONLY.
func cmdReadOnly(c *call) {
	if c.srv.cluster != nil {
		c.follows(true)
	}
	c.W.OK()
}

func cmdQuit(c *call) {
	c.W.OK()
	c.s.CloseSoon()
}

// cmdReset restores the connection's initial state, except for the name and version of the client
// library.
func cmdReset(c *call) {
	cl := c.cl
	cl.dropQueue()
	cl.dropWatches()
	c.srv.monitors.remove(cl)
	c.srv.hub.unsubscribeAll(cl)
	c.cl.topicsChanged()
	c.switchProto(2)
	c.s.ReplyReset()
	cl.setName("")
	cl.quorum = coordinator.Quorum{}
	cl.selected.Store(0)
	cl.mark(markNoTouch, false)
	c.stopTracking()
	cl.login(c.srv.users.Default, c.srv.users.Open())
	c.W.Status("RESET")
}

// switchProto changes the protocol of the connection. Pending messages are encoded in the old
// protocol, and are sent before the reply.
func (c *call) switchProto(v int) {
	c.srv.hub.setProto(c.cl, v)
	c.s.TakeMessages()
	c.s.SetProto(v)
}

// validName reports whether the name of a client or of its library has only printable characters
// and no spaces.
func validName(b []byte) bool {
	for _, ch := range b {
		if ch < '!' || ch > '~' {
			return false
		}
	}
	return true
}

// maxClientName bounds these names, and so the size of CLIENT LIST.
const maxClientName = 4096

const errClientNameLong = "ERR Client names cannot be longer than 4096 bytes."

// setName sets the client's name. "" removes it.
func (cl *client) setName(name string) {
	cl.mu.Lock()
	cl.name = name
	cl.mu.Unlock()
	cl.weigh()
}

// nameClient sets the client's name to argument i.
func (c *call) nameClient(i int) {
	switch name := c.Args[i]; {
	case !validName(name):
		c.Fail("ERR Client names cannot contain spaces, newlines or special characters.")
	case len(name) > maxClientName:
		c.Fail(errClientNameLong)
	default:
		c.cl.setName(string(name))
	}
}

const (
	errWrongPass  = "WRONGPASS invalid username-password pair or user is disabled."
	errNoPassword = "ERR AUTH <password> called without any password configured for the default user. " +
		"Are you sure your configuration is correct?"
	errHelloAuth = "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO " +
		"AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol " +
		"version at the same time"
)

func cmdAuth(c *call) {
	name, password := []byte(acl.Default), c.Args[len(c.Args)-1]
	switch len(c.Args) {
	case 2:
		if c.srv.users.Default.User().NoPass {
			c.Fail(errNoPassword)
			return
		}
	case 3:
		name = c.Args[1]
	default:
		c.Fail(datatype.ErrSyntax)
		return
	}
	c.authenticate(name, password)
	c.OK()
}

// authenticate logs the client in. If it fails, it changes nothing.
func (c *call) authenticate(name, password []byte) {
	a := c.srv.users.account(string(name), password)
	if a == nil {
		c.logDenial(acl.Denial{Reason: acl.DeniedLogin, Context: c.logContext(), Object: string(c.Args[0]), User: string(name)})
		c.Fail(errWrongPass)
		return
	}
	c.cl.login(a, true)
}

// cmdHello processes its options in order. Like Redis 7.0, it keeps the effects of the first
// options if a later one fails.
func cmdHello(c *call) {
	proto := c.W.Proto()
	if len(c.Args) > 1 {
		proto = int(c.IntOr(1, "ERR Protocol version is not an integer or out of range"))
		if proto != 2 && proto != 3 {
			c.Fail("NOPROTO unsupported protocol version")
		}
	}
	for i := 2; i < len(c.Args) && !c.Failed; i++ {
		more := len(c.Args) - 1 - i
		switch {
		case c.Is(i, "AUTH") && more >= 2:
			c.authenticate(c.Args[i+1], c.Args[i+2])
			i += 2
		case c.Is(i, "SETNAME") && more >= 1:
			c.nameClient(i + 1)
			i++
		default:
			c.Fail("ERR Syntax error in HELLO option '" + datatype.Clean(c.Args[i]) + "'")
		}
	}
	if !c.cl.authed && !c.srv.users.Open() {
		c.Fail(errHelloAuth)
	}
	if c.Failed {
		return
	}
	if proto != c.W.Proto() {
		c.switchProto(proto)
	}
	c.reply(mapOf{"server", "redis", "version", c.srv.Settings().RedisVersion, "proto", proto, "id", c.srv.idOf(c.cl),
		"mode", c.srv.mode(), "role", "master", "modules", arrayOf{}})
}

// redacted replaces passwords where commands are shown.
var redacted = []byte("(redacted)")

// withoutSecrets returns the command's words for MONITOR and the slow log. It hides every word that
// may be a password.
func (c *call) withoutSecrets() [][]byte {
	hide := func(secret func(i int) bool) [][]byte {
		shown := slices.Clone(c.Args)
		for i := range shown {
			if secret(i) {
				shown[i] = redacted
			}
		}
		return shown
	}
	switch c.row.full {
	case "auth":
		return hide(func(i int) bool { return i > 0 })
	case "config|set":
		return hide(func(i int) bool { return i > 2 && i%2 == 1 && (c.Is(i-1, "REQUIREPASS") || c.Is(i-1, "MASTERAUTH")) })
	case "acl|setuser":
		return hide(func(i int) bool { return i > 2 })
	case "hello":
		return c.helloWithoutSecrets()
	}
	return c.Args
}

// helloWithoutSecrets parses the options in order, because the name of a client may be AUTH.
func (c *call) helloWithoutSecrets() [][]byte {
	shown := slices.Clone(c.Args)
	for i := 2; i < len(shown); i++ {
		switch {
		case c.Is(i, "AUTH"):
			for j := i + 1; j <= min(i+2, len(shown)-1); j++ {
				shown[j] = redacted
			}
			i += 2
		case c.Is(i, "SETNAME"):
			i++
		}
	}
	return shown
}
