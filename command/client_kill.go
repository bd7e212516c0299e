package command

import (
	"math"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// killFilter selects the clients that CLIENT KILL closes. A client must match all fields that are
// set.
type killFilter struct {
	byID        bool
	named       *client // with byID; nil if no client has the ID
	ofType      bool
	kind        clientType
	addr, laddr string
	maxAge      time.Duration
	account     *acl.Account
	spare       *client // never matches: the calling client, unless SKIPME is no
}

func (f *killFilter) matches(cl *client, now time.Time) bool {
	switch {
	case cl == f.spare,
		f.byID && cl != f.named,
		f.account != nil && cl.account.Load() != f.account,
		f.ofType && cl.kind() != f.kind,
		f.addr != "" && cl.s.Remote() != f.addr,
		f.laddr != "" && cl.s.Local() != f.laddr,
		f.maxAge != 0 && now.Sub(cl.s.Created()) < f.maxAge:
		return false
	}
	return true
}

func cmdClientKill(c *call) {
	byAddress := len(c.Args) == 3
	c.onClients(byAddress, func(w *resp.Writer, killed clientsFound) {
		switch {
		case !byAddress:
			w.Int(int64(killed.n))
		case killed.n == 0:
			w.Error("ERR No such client")
		default:
			w.OK()
		}
	})
}

// killClients runs CLIENT KILL on this node, and returns the number of clients.
func (c *call) killClients() int {
	if len(c.Args) == 3 {
		return c.kill(killFilter{addr: addressArg(c.Args[2])})
	}
	if f := c.killFilter(); !c.Failed {
		return c.kill(f)
	}
	return 0
}

// addressArg converts an address to a filter. An empty address matches no client.
func addressArg(b []byte) string {
	if len(b) == 0 {
		return "-"
	}
	return string(b)
}

// killFilter parses the options. MAXAGE is an option of Redis 7.4.
func (c *call) killFilter() (f killFilter) {
	f.spare = c.cl
	c.Options(2,
		"ID", func(i int) {
			f.byID, f.named = true, c.namedClient(c.IntIn(i, 1, math.MaxInt64, "ERR client-id should be greater than 0"))
		},
		"TYPE", func(i int) { f.ofType, f.kind = true, c.clientTypeArg(i) },
		"ADDR", func(i int) { f.addr = addressArg(c.Args[i]) },
		"LADDR", func(i int) { f.laddr = addressArg(c.Args[i]) },
		"USER", func(i int) {
			f.account = c.srv.users.Get(string(c.Args[i]))
			if f.account == nil {
				c.Fail("ERR No such user '" + datatype.Clean(c.Args[i]) + "'")
			}
		},
		"SKIPME", func(i int) {
			f.spare = c.cl
			if c.Choice(i, datatype.ErrSyntax, "YES", "NO") == 1 {
				f.spare = nil
			}
		},
		"MAXAGE", func(i int) {
			n := c.IntOr(i, "ERR maxage is not an integer or out of range")
			if n <= 0 {
				c.Fail("ERR maxage should be greater than 0")
			}
			f.maxAge = time.Duration(min(n, int64(maxPause/time.Second))) * time.Second
		})
	return f
}

// kill closes the clients that match a filter and returns their number. They are no longer listed.
// If the calling client is among them, it gets its reply first.
func (c *call) kill(f killFilter) int {
	n, now := 0, time.Now()
	for _, cl := range c.srv.clients.list() {
		if !f.matches(cl, now) {
			continue
		}
		n++
		if cl == c.cl {
			c.s.CloseSoon()
			continue
		}
		c.srv.kill(cl)
	}
	return n
}

// kill closes a client. It is no longer listed, and gets no elements that it waits for.
func (s *Server) kill(cl *client) {
	s.clients.remove(cl)
	s.wakeAt(s.waits.leave(cl), nil)
	cl.s.Kill()
}
