package command

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// aclRows returns the row of ACL.
func aclRows() []row {
	const (
		ask     = noscript | loading | stale | anywhere
		asAdm   = ask | admin
		changes = noscript | loading | stale | admin
		users   = "O(N) with N users."
	)
	subs := []row{
		{name: "whoami", arity: 2, flags: ask, run: cmdACLWhoAmI, since: "6.0.0",
			complexity: "O(1)", summary: "Returns the user of this connection."},
		{name: "cat", arity: -2, flags: ask, run: upTo(3, cmdACLCat),
			since: "6.0.0", complexity: "O(N) with N commands.", syntax: "[category]",
			summary: "Lists the categories of commands, or the commands in a category."},
		{name: "list", arity: 2, flags: asAdm, run: listUsers((*acl.User).String), since: "6.0.0", complexity: users,
			summary: "Lists the users with their rules."},
		{name: "users", arity: 2, flags: asAdm, run: listUsers(func(u *acl.User) string { return u.Name }),
			since: "6.0.0", complexity: users, summary: "Lists the names of the users."},
		{name: "getuser", arity: 3, flags: asAdm, run: cmdACLGetUser, since: "6.0.0", complexity: "O(N) with N rules.",
			summary: "Describes a user.", syntax: "username"},
		{name: "dryrun", arity: -4, flags: asAdm, run: cmdACLDryRun,
			since: "7.0.0", complexity: "O(1)", syntax: "username command [arg...]",
			summary: "Checks whether a user may execute a command, without executing it."},
		{name: "genpass", arity: -2, flags: ask, run: upTo(3, cmdACLGenPass), since: "6.0.0", complexity: "O(1)",
			summary: "Returns a random password of hexadecimal digits.", syntax: "[bits:integer]"},
		{name: "log", arity: -2, flags: asAdm, run: upTo(3, cmdACLLog),
			since: "6.0.0", complexity: "O(N) with N entries.", syntax: "[operation(count:integer|RESET)]",
			summary: "Lists the last commands and logins that this node has denied, or empties the list."},
		{name: "setuser", arity: -3, flags: changes, run: cmdACLSetUser, since: "6.0.0", complexity: "O(N) with N rules.",
			summary: "Creates a user or changes its rules, in a cluster on all members.", syntax: "username [rule...]"},
		{name: "deluser", arity: -3, flags: changes, run: cmdACLDelUser, since: "6.0.0", complexity: "O(N) with N clients.",
			summary: "Deletes users and closes their connections, in a cluster on all members.", syntax: "username..."},
		{name: "load", arity: 2, flags: changes, run: cmdACLLoad, since: "6.0.0", complexity: users,
			summary: "Replaces all users with those of the ACL file, in a cluster on all members."},
		{name: "save", arity: 2, flags: changes, run: cmdACLSave, since: "6.0.0", complexity: users,
			summary: "Writes all users to the ACL file."},
		helpRow("6.0.0", ""),
	}
	return []row{{name: "acl", arity: -2, sub: subs, since: "6.0.0",
		complexity: "Depends on the subcommand.", summary: "Manages users and their rights."}}
}

func cmdACLWhoAmI(c *call) { c.W.BulkString(c.cl.account.Load().Name) }

// cmdACLCat lists the categories, or the commands in a category.
func cmdACLCat(c *call) {
	if len(c.Args) == 2 {
		c.reply(categoryNames)
		return
	}
	category := c.Args[2]
	if !slices.ContainsFunc(categoryNames, func(name string) bool { return datatype.EqualFold(category, upper(name)) }) {
		c.Fail("ERR Unknown category '" + datatype.Excerpt(category, 128) + "'")
		return
	}
	c.reply(c.srv.table.names(func(r *row) bool { return r.inCategory(category) }))
}

// listUsers returns a handler that replies a text for each user.
func listUsers(text func(*acl.User) string) handler {
	return func(c *call) {
		all := c.srv.users.All()
		c.W.Array(len(all))
		for _, u := range all {
			c.W.BulkString(text(u))
		}
	}
}

// userArg returns the user whose name is argument i, or nil.
func (c *call) userArg(i int) *acl.User {
	if a := c.srv.users.Get(string(c.Args[i])); a != nil {
		return a.User()
	}
	return nil
}

func cmdACLGetUser(c *call) {
	u := c.userArg(2)
	if u == nil {
		c.W.Null()
		return
	}
	var flags setOf
	for _, f := range u.Flags() {
		flags = append(flags, f)
	}
	rights := func(s *acl.Selector) mapOf {
		return mapOf{"commands", s.Commands(), "keys", s.Keys(), "channels", s.Channels()}
	}
	var selectors arrayOf
	for i := 1; i < len(u.Selectors); i++ {
		selectors = append(selectors, rights(&u.Selectors[i]))
	}
	c.reply(slices.Concat(mapOf{"flags", flags, "passwords", u.Hashes}, rights(&u.Selectors[0]), mapOf{"selectors", selectors}))
}

func cmdACLDryRun(c *call) {
	u, words := c.userArg(2), c.Args[3:]
	switch r, known := c.srv.table.lookup(words); {
	case u == nil:
		c.Fail("ERR User '" + datatype.Excerpt(c.Args[2], 128) + "' not found")
	case r == nil || !known:
		c.Fail("ERR Command '" + datatype.Excerpt(words[0], 128) + "' not found")
	case !r.arityOK(len(words)):
		c.Fail("ERR wrong number of arguments for '" + r.full + "' command")
	default:
		c.replyDenial(denialOf(u, r, words))
	}
}

func (c *call) replyDenial(d denial) {
	const start = "This user has no permissions to "
	switch d.reason {
	case acl.Allowed:
		c.W.OK()
	case acl.DeniedCommand:
		c.W.BulkString(start + "run the '" + d.object + "' command")
	default:
		c.W.BulkString(start + "access the '" + d.object + "' " + d.reason.String())
	}
}

func cmdACLGenPass(c *call) {
	bits := int64(256)
	if len(c.Args) == 3 {
		bits = c.IntArg(2)
		if bits <= 0 || bits > 4096 {
			c.Fail("ERR ACL GENPASS argument must be the number of bits for the output password, " +
				"a positive number up to 4096")
		}
	}
	if c.Failed {
		return
	}
	digits := (bits + 3) / 4
	random := make([]byte, (digits+1)/2)
	rand.Read(random)
	c.W.BulkString(fmt.Sprintf("%x", random)[:digits])
}

func cmdACLLog(c *call) {
	count := int64(10)
	switch {
	case len(c.Args) == 2:
	case c.Is(2, "RESET"):
		c.srv.users.log.Reset()
		c.W.OK()
		return
	default:
		count = min(max(c.IntArg(2), 0), math.MaxInt32)
	}
	if c.Failed {
		return
	}
	var all arrayOf
	for _, d := range c.srv.users.log.Last(int(count)) {
		all = append(all, mapOf{"count", d.Count, "reason", d.Reason.String(), "context", d.Context, "object", d.Object,
			"username", d.User, "age-seconds", time.Since(d.At).Round(time.Millisecond).Seconds(), "client-info", d.Client})
	}
	c.reply(all)
}

// stringArgs returns copies of the arguments from i on.
func (c *call) stringArgs(i int) (all []string) {
	for _, arg := range c.Args[i:] {
		all = append(all, string(arg))
	}
	return all
}

// changeUsers runs a change of users, which returns its reply.
func (c *call) changeUsers(small bool, change func() (reply any, _ acl.Changes, _ error)) {
	srv, cl := c.srv, c.cl
	c.runJob(small && srv.cluster == nil, func(w *resp.Writer, _ bool) error {
		reply, changes, err := change()
		if err == nil {
			err = srv.usersChanged(changes, cl)
		}
		if err == nil {
			writeReply(w, reply)
		}
		return err
	})
}

func cmdACLSetUser(c *call) {
	users, words, allChannels := c.srv.users.Users, c.stringArgs(2), c.srv.Settings().AllChannels
	c.changeUsers(wordBytes(c.Args) <= keepArgs, func() (any, acl.Changes, error) {
		changes, err := users.Set(words[0], words[1:], allChannels)
		return simple("OK"), changes, err
	})
}

func cmdACLDelUser(c *call) {
	users, names := c.srv.users.Users, c.stringArgs(2)
	c.changeUsers(true, func() (any, acl.Changes, error) { return users.Delete(names) })
}

// hasACLFile fails unless there is an ACL file.
func (c *call) hasACLFile() bool {
	if c.srv.users.file == nil {
		c.Fail("ERR This Redis instance is not configured to use an ACL file. Start it with the setting aclfile.")
	}
	return !c.Failed
}

func cmdACLLoad(c *call) {
	if srv := c.srv; c.hasACLFile() {
		c.changeUsers(false, func() (any, acl.Changes, error) {
			changes, err := srv.loadUsers(true)
			if err != nil {
				err = errors.New(err.Error() + ". No user has changed")
			}
			return simple("OK"), changes, err
		})
	}
}

func cmdACLSave(c *call) {
	if x := &c.srv.users; c.hasACLFile() {
		c.runJob(false, func(w *resp.Writer, _ bool) error {
			if err := x.save(x.file, func() []byte { return acl.FormatFile(x.All()) }); err != nil {
				return fmt.Errorf("the ACL file cannot be written: %w", err)
			}
			w.OK()
			return nil
		})
	}
}
