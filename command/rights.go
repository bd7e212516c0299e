package command

import (
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/acl"
)

// catalog returns the commands for rules of users. The number of a command is the index of its row.
func (t *table) catalog(rows int) *acl.Catalog {
	all := make([]acl.Command, rows)
	t.eachRow(func(r *row) { all[r.index] = acl.Command{Name: r.full, Categories: r.categories()} })
	return acl.NewCatalog(all)
}

// user returns the client's user, or nil if it was deleted. Any goroutine may call it.
func (cl *client) user() *acl.User { return cl.account.Load().User() }

// unrestricted reports whether the client may do everything.
func (cl *client) unrestricted() bool {
	u := cl.user()
	return u != nil && u.Unrestricted()
}

// need is what a command needs. It is reused.
type need struct {
	acl.Request
	pos []int
}

var needs = sync.Pool{New: func() any { return new(need) }}

// needOf returns what a command with these words needs. The caller must release it.
func needOf(r *row, args [][]byte) *need {
	n := needs.Get().(*need)
	n.Command, n.Free = r.index, r.has(noAuth)
	if len(args) > 1 {
		n.FirstArg = args[1]
	}
	switch r.full {
	case "publish", "spublish":
		n.Channels = args[1:2]
	case "subscribe", "ssubscribe", "psubscribe":
		n.Channels, n.Patterns = args[1:], r.full == "psubscribe"
	}
	if r.keyed() {
		n.pos = r.places(args, n.pos[:0], 0, 0).pos
		for i, at := range n.pos {
			n.Keys = append(n.Keys, acl.Key{Name: args[at], Access: r.accessTo(i, args)})
		}
	}
	return n
}

func (n *need) release() {
	clear(n.Keys)
	if cap(n.Keys) <= keepWords {
		n.Request = acl.Request{Keys: n.Keys[:0]}
		needs.Put(n)
	}
}

// accessTo returns what a command with these words does with its i-th key.
func (r *row) accessTo(i int, args [][]byte) (a acl.Access) {
	for _, word := range accessOf(r, args, r.accesses[min(i, len(r.accesses)-1)]) {
		switch word {
		case "access":
			a |= acl.Read
		case "insert", "update", "delete":
			a |= acl.Write
		}
	}
	return a
}

// denial says why a user must not send a command.
type denial struct {
	reason acl.Reason
	object string // the command, the key or the channel
}

// denialOf checks whether a user may send a command. A user that was deleted is nil, and may do nothing.
func denialOf(u *acl.User, r *row, args [][]byte) denial {
	if u == nil {
		return denial{acl.DeniedCommand, r.full}
	}
	n := needOf(r, args)
	defer n.release()
	switch reason, i := u.Check(&n.Request); reason {
	case acl.Allowed:
		return denial{}
	case acl.DeniedKey:
		return denial{reason, string(n.Keys[i].Name)}
	case acl.DeniedChannel:
		return denial{reason, string(n.Channels[i])}
	}
	return denial{acl.DeniedCommand, r.full}
}

// denied returns why the client must not send a command, and logs that. context is a word of ACL LOG.
func (c *call) denied(r *row, args [][]byte, context string) acl.Reason {
	if c.cl.unrestricted() {
		return acl.Allowed
	}
	d := denialOf(c.cl.user(), r, args)
	if d.reason != acl.Allowed {
		c.logDenial(acl.Denial{Reason: d.reason, Context: context, Object: d.object, User: c.cl.account.Load().Name})
	}
	return d.reason
}

// logContext returns the word of ACL LOG for a command that the client has sent itself.
func (c *call) logContext() string {
	if c.cl.multi || c.InExec {
		return "multi"
	}
	return "toplevel"
}

func (c *call) logDenial(d acl.Denial) {
	c.srv.stats.deny(d.Reason)
	line := c.srv.describeClient(nil, c.cl)
	d.Client, d.At = string(line[:len(line)-1]), time.Now()
	c.srv.users.log.Add(d, c.srv.Settings().DenialsKept)
}

// noPermission returns the error for a command that the client must not send, or "".
func (c *call) noPermission() string {
	const start = "NOPERM this user has no permissions to "
	switch c.denied(c.row, c.Args, c.logContext()) {
	case acl.Allowed:
		return ""
	case acl.DeniedKey:
		return start + "access one of the keys used as arguments"
	case acl.DeniedChannel:
		return start + "access one of the channels used as arguments"
	}
	return start + "run the '" + c.row.full + "' command"
}

// recheck replaces the queued commands that the client must no longer send by ones that reply an error.
func (c *call) recheck(segment []queued) {
	const start = "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. " +
		"This command is no longer allowed for the following reason: no permission to "
	for i := range segment {
		q := &segment[i]
		reason := c.denied(q.row, q.args, "multi")
		if reason == acl.Allowed {
			continue
		}
		text := start + [...]string{
			acl.DeniedCommand: "execute the command or subcommand", acl.DeniedKey: "touch the specified keys",
			acl.DeniedChannel: "access one of the channels used as arguments",
		}[reason]
		q.row = &row{name: q.row.name, index: q.row.index, flags: anywhere | skipMonitor | skipSlowlog,
			run: func(c *call) { c.Fail(text) }}
	}
}

// deniedInScript returns the error for a command that a script must not call, or "".
func (c *call) deniedInScript(r *row) string {
	const start = "ERR The user executing the script can't "
	return [...]string{
		acl.DeniedCommand: start + "run this command or subcommand",
		acl.DeniedKey:     start + "access at least one of the keys mentioned in the command arguments",
		acl.DeniedChannel: start + "publish to the channel mentioned in the command",
	}[c.denied(r, c.Args, "lua")]
}

// Allows implements lua.Host.
func (x *interpreter) Allows(words [][]byte) (allowed, known bool) {
	r, known := x.outer.srv.table.lookup(words)
	if r == nil || !known {
		return false, false
	}
	return r.arityOK(len(words)) && denialOf(x.outer.cl.user(), r, words).reason == acl.Allowed, true
}

// readsAll reports whether the command may read keys that are not among its words.
func (c *call) readsAll() bool {
	u := c.cl.user()
	if u == nil || u.Unrestricted() {
		return u != nil
	}
	n := needOf(c.row, c.Args)
	defer n.release()
	return u.ReadsAll(&n.Request)
}

// stopAtDenied makes the first of the next commands of a pipeline that the client must not send run by itself,
// so that it is checked.
func (a *ahead) stopAtDenied(u *acl.User) {
	for i := a.next; i < len(a.hints) && a.hints[i].batchable; i++ {
		if denialOf(u, a.hints[i].row, a.cmds[i]).reason != acl.Allowed {
			a.hints[i].batchable = false
			return
		}
	}
}

// dropOutlaws closes the clients whose user was deleted, or must no longer hear a channel that they have
// subscribed to. The client of the running command, self, gets its reply first. It may be nil.
func (s *Server) dropOutlaws(self *client) {
	outlaws := slices.DeleteFunc(s.clients.list(), func(cl *client) bool { return cl.user() != nil })
	for _, cl := range append(outlaws, s.hub.unentitled()...) {
		if cl == self {
			cl.s.InTurn(cl.s.CloseSoon)
		} else {
			s.kill(cl)
		}
	}
}

// unentitled returns the clients that have a subscription which their user must not have.
func (h *hub) unentitled() (all []*client) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for kind, topics := range h.topics {
		for topic, who := range topics {
			for cl := range who.clients {
				if u := cl.user(); u != nil && !u.Unrestricted() && !u.Hears([]byte(topic), topicKind(kind) == patternTopic) {
					all = append(all, cl)
				}
			}
		}
	}
	return all
}
