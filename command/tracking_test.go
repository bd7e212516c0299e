package command

import (
	"strconv"
	"strings"
	"testing"
)

func invalidated(names ...any) string { return ">2\r\n$10\r\ninvalidate\r\n" + bulks('*', names...) }

func TestTrackingModes(t *testing.T) {
	for _, tt := range []struct {
		options string
		sends   []string // before another client sets a and b
		told    []string
	}{
		{"", []string{"GET a"}, []string{"a"}},
		{"", []string{"MULTI", "GET a", "STRLEN b", "EXEC"}, []string{"a", "b"}},
		{"", []string{"SET a 1"}, nil},
		{"", []string{"GET a", "CLIENT TRACKING OFF"}, nil},
		{"", []string{`EVAL "return redis.call('GET', KEYS[1])" 1 b`}, []string{"b"}},
		{"OPTIN", []string{"CLIENT CACHING YES", "GET a", "GET b"}, []string{"a"}},
		{"OPTIN", []string{"CLIENT CACHING YES", "MULTI", "PTTL a", "GET b", "EXEC"}, []string{"a", "b"}},
		{"OPTIN", []string{"MULTI", "CLIENT CACHING YES", "GET a", "EXEC", "GET b"}, []string{"a"}},
		{"OPTOUT", []string{"CLIENT CACHING NO", "GET a", "GET b"}, []string{"b"}},
		{"BCAST", nil, []string{"a", "b"}},
		{"BCAST PREFIX b", []string{"GET a"}, []string{"b"}},
		{"BCAST NOLOOP", []string{"SET c 1"}, []string{"a", "b"}},
	} {
		t.Run(tt.options+" "+strings.Join(tt.sends, ","), func(t *testing.T) {
			n := startNode(t)
			reader, writer := n.dial3(), n.dial()
			reader.play([]exchange{{"CLIENT TRACKING ON " + tt.options, okReply}})
			reader.send(tt.sends...)
			for range tt.sends {
				reader.read()
			}
			writer.play([]exchange{{"SET a 2", okReply}, {"SET b 2", okReply}})
			for _, name := range tt.told {
				reader.want(invalidated(name))
			}
			reader.quiet()
		})
	}
}

func TestTrackingRedirect(t *testing.T) {
	n := startNode(t)
	reader, listener := n.dial(), n.dial()
	reader.play([]exchange{{"CLIENT TRACKING ON REDIRECT " + listener.number(), okReply}})
	listener.do("SUBSCRIBE " + invalidations)
	const message = "*3\r\n$7\r\nmessage\r\n$20\r\n" + invalidations + "\r\n"
	reader.play([]exchange{{"GET a", "$-1\r\n"}, {"SET a 1", okReply}, {"FLUSHALL", okReply}})
	listener.want(message+bulks('*', "a"), message+"$-1\r\n")
}

// TestTrackingInTransaction checks that a client keeps no value whose key was not remembered.
func TestTrackingInTransaction(t *testing.T) {
	p := startNode(t).dial3()
	p.send("MULTI", "CLIENT TRACKING ON", "GET k", "EXEC")
	p.want(okReply, "+QUEUED\r\n", "+QUEUED\r\n", "*2\r\n+OK\r\n_\r\n", ">2\r\n$10\r\ninvalidate\r\n_\r\n")
}

func TestTrackingLimit(t *testing.T) {
	n := startNode(t)
	n.set(func(s *Settings) { s.TrackedKeys = 2 })
	p := n.dial3()
	p.do("CLIENT TRACKING ON")
	p.do("MGET {k}a {k}b {k}c")
	if got := p.read(); !strings.HasPrefix(got, ">2\r\n$10\r\ninvalidate") {
		t.Errorf("got %q", got)
	}
	p.quiet()
}

// TestTrackingNeverStale runs a cache beside a writer. It must end with the last value.
func TestTrackingNeverStale(t *testing.T) {
	const last = 500
	n := startNode(t)
	reader, writer := n.dial3(), n.dial()
	reader.do("CLIENT TRACKING ON")
	for i := 1; i <= last; i++ {
		value := strconv.Itoa(i)
		writer.send("SET k " + value)
		for cached := ""; !strings.HasSuffix(cached, "\n"+value+"\r\n"); {
			if cached != "" {
				reader.want(invalidated("k")) // without it, the old value would stay
			}
			for cached = reader.do("GET k"); cached[0] == '>'; {
				cached = reader.read()
			}
		}
		writer.want(okReply)
	}
}

// TestTrackingFollowsSlots checks that clients drop their values when the node's slots change, and only then.
func TestTrackingFollowsSlots(t *testing.T) {
	n, _ := startMember(t)
	c := n.dial(2)
	c.do("HELLO", "3")
	c.do("CLIENT", "TRACKING", "ON")
	n.srv.SetTopology(threeMembers(2, memberA))
	if got := c.do("PING"); got != "+PONG\r\n" {
		t.Errorf("with the same slots: %q", got)
	}
	n.srv.SetTopology(threeMembers(3, memberA, func(o *TopologyOptions) { o.Owns = func(uint16) bool { return true } }))
	if got := c.do("PING"); got != ">2\r\n$10\r\ninvalidate\r\n_\r\n" {
		t.Errorf("with other slots: %q", got)
	}
}
