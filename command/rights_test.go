package command

import (
	"strings"
	"testing"
)

const (
	okReply = "+OK\r\n"
	noKey   = "-NOPERM this user has no permissions to access one of the keys used as arguments\r\n"
)

// dialAs returns a connection of a new user with some rules, and one of the default user.
func (n *node) dialAs(rules string) (user, admin *peer) {
	user, admin = n.dial(), n.dial()
	admin.play([]exchange{{"ACL SETUSER u on >pw " + rules, okReply}})
	user.play([]exchange{{"AUTH u pw", okReply}})
	return user, admin
}

// TestRightsInPipelines checks each command of a pipeline, although neighbours run together.
func TestRightsInPipelines(t *testing.T) {
	user, admin := startNode(t).dialAs("+set +get ~a*")
	user.send("SET a 1", "SET a2 1", "SET b 1", "SET a 2", "INCR a", "GET a", "GET b", "GET a2")
	user.want(okReply, okReply, noKey, okReply, "-NOPERM this user has no permissions to run the 'incr' command\r\n",
		"$1\r\n2\r\n", noKey, "$1\r\n1\r\n")
	admin.play([]exchange{{"EXISTS b", ":0\r\n"}})
}

// TestRightsBeyondArguments checks the commands that reach keys in other ways than as their arguments.
func TestRightsBeyondArguments(t *testing.T) {
	inOneSlot(t)
	user, admin := startNode(t).dialAs("+@all ~a")
	admin.do("SET b secret")
	admin.do("RPUSH a b")
	for _, command := range []string{"SORT a BY nosort GET *", "SORT a BY *", "SORT a ALPHA STORE b", "COPY b a", "BLMOVE a b LEFT LEFT 0",
		`EVAL "return redis.call('GET', 'b')" 0`, "XREAD STREAMS b 0", "ZUNIONSTORE a 1 b"} {
		if got := user.do(command); got[0] != '-' || strings.HasPrefix(got, "-WRONGTYPE") {
			t.Errorf("%s: %q", command, got)
		}
	}
}

// TestRightsChange checks that connections follow the changes of their user.
func TestRightsChange(t *testing.T) {
	n := startNode(t)
	user, admin := n.dialAs("+@all ~* &*")
	listener, _ := n.dialAs("")
	listener.do("SUBSCRIBE news")
	user.play([]exchange{{"MULTI", okReply}, {"SET k v", "+QUEUED\r\n"}, {"SELECT 1", "+QUEUED\r\n"},
		{"INCR n", "+QUEUED\r\n"}})
	admin.play([]exchange{{"ACL SETUSER u -set -select resetchannels", okReply}})
	if got := user.do("EXEC"); !strings.HasPrefix(got, "*3\r\n-NOPERM ACLs rules changed") {
		t.Errorf("EXEC: %q", got)
	}
	admin.play([]exchange{{"EXISTS k", ":0\r\n"}, {"EXISTS n", ":1\r\n"}})
	user.play([]exchange{{"ACL DELUSER u", ":1\r\n"}})
	if rest := user.rest() + listener.rest(); rest != "" {
		t.Errorf("before the connections were closed: %q", rest)
	}
}

// TestKeepUsers checks that saved users win over the settings, but never open a node that has a password.
func TestKeepUsers(t *testing.T) {
	for saved, starts := range map[string]bool{
		"5 user default on >new ~* +@all\n": true, "5 user default on nopass ~* +@all\n": false, "5 user default +nosuch\n": false,
	} {
		n := startAdminNode(t, func(s *Settings) { s.RequirePass = "old" })
		if err := n.srv.KeepUsers(&memoryFile{data: []byte(saved)}); (err == nil) != starts {
			t.Errorf("%q: %v", saved, err)
		} else if starts && n.dial(2).do("AUTH", "new") != okReply {
			t.Errorf("%q: the password is not accepted", saved)
		}
	}
}
