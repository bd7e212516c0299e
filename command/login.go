package command

import (
	"cmp"
	"time"

	"github.com/rldb/rldb/acl"
)

// account returns the account that a name and a password open, or nil.
func (x *users) account(name string, password []byte) *acl.Account {
	u := new(acl.User) // a name that does not exist takes as long as a wrong password
	a := x.Get(name)
	if a != nil {
		u = cmp.Or(a.User(), u)
	}
	if !u.Accepts(password) {
		return nil
	}
	return a
}

// Login checks a login that does not come from a client's connection, and returns its account. If AUTH would fail, Login
// returns nil, and counts and logs the failure as AUTH does. client describes the sender for ACL LOG.
func (s *Server) Login(name, password, client string) *acl.Account {
	a := s.users.account(name, []byte(password))
	if a == nil {
		s.stats.deny(acl.DeniedLogin)
		d := acl.Denial{Reason: acl.DeniedLogin, Context: "toplevel", Object: "AUTH", User: name, Client: client, At: time.Now()}
		s.users.log.Add(d, s.Settings().DenialsKept)
	}
	return a
}

// Allows reports whether a user may send a command, as ACL DRYRUN does. Nobody may send a command that does not exist.
func (s *Server) Allows(u *acl.User, command ...string) bool {
	var words [][]byte
	for _, word := range command {
		words = append(words, []byte(word))
	}
	if len(words) == 0 {
		return false
	}
	r, known := s.table.lookup(words)
	return r != nil && known && r.arityOK(len(words)) && denialOf(u, r, words).reason == acl.Allowed
}
