package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/rldb/rldb/ring"
)

// ledBy returns a view in which one member has all slots.
func ledBy(epoch uint64, member int, change ...func(*TopologyOptions)) *Topology {
	return threeMembers(epoch, memberA, append(change, func(o *TopologyOptions) {
		o.Primary = func(uint16) int { return member }
	})...)
}

// cutOff makes a view that of a member which reaches no other.
func cutOff(o *TopologyOptions) {
	o.Short = slices.Repeat([]bool{true}, ring.Slots)
	o.Members[1].Health, o.Members[2].Health = Down, Down
}

func TestSentinelInCluster(t *testing.T) {
	n, _ := startMember(t)
	c := n.dial(2)
	says := func(command, want string) {
		t.Helper()
		if got := strings.Join(flatReply(c.do(adminWords(command)...)), " "); got != want {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
	says("sentinel masters", "-"+errNoSentinel)
	c.do("config", "set", "sentinel-name", "m")
	says("sentinel get-master-addr-by-name m", "-"+errSentinelForward)

	set := *n.srv.Settings()
	set.Forward = true
	n.srv.SetSettings(set)
	n.srv.SetTopology(ledBy(2, 1))
	says("sentinel get-master-addr-by-name m", "b.example 7002")
	says("sentinel ckquorum m", "OK 3 usable Sentinels. Quorum and failover authorization can be reached")
	says("sentinel myid", memberA)

	subscriber := n.dial(2)
	subscriber.do("psubscribe", "*")
	n.srv.SetTopology(ledBy(3, 1))
	n.srv.SetTopology(ledBy(4, 0, cutOff))
	says("sentinel get-master-addr-by-name m", "")
	says("sentinel master m", "name m ip 127.0.0.1 port 7001 runid "+memberA+" flags s_down,master role-reported master "+
		"config-epoch 4 num-slaves 0 num-other-sentinels 2 quorum 2")
	says("sentinel sentinels m", "name "+memberB+" ip b.example port 7002 runid "+memberB+" flags s_down,sentinel "+
		"name "+memberC+" ip 127.0.0.3 port 7003 runid "+memberC+" flags s_down,sentinel")
	says("sentinel ckquorum m", "-NOQUORUM 1 usable Sentinels. A majority of the members is needed")

	n.srv.SetTopology(ledBy(5, 2)) // the first view that is announced
	if got, err := subscriber.read(); !strings.HasSuffix(got, "\r\nm b.example 7002 127.0.0.3 7003\r\n") {
		t.Errorf("the message is %q, %v", got, err)
	}
}

// TestSentinelAdvertises checks the address that a standalone node gives.
func TestSentinelAdvertises(t *testing.T) {
	for advertise, want := range map[string]string{"": "127.0.0.1 PORT", "db": "db PORT", "[::1]:5": "::1 5"} {
		n := startAdminNode(t)
		c := n.dial(2)
		c.do("config", "set", "sentinel-name", "m", "advertise", advertise)
		_, port, _ := strings.Cut(n.addr, ":")
		got := strings.Join(flatReply(c.do("sentinel", "get-master-addr-by-name", "m")), " ")
		got = strings.Replace(got, port, "PORT", 1)
		if got != want {
			t.Errorf("with advertise %q the address is %q, want %q", advertise, got, want)
		}
	}
}

// TestSwitchNamesPortOfClient checks that subscribers with TLS get their own message.
func TestSwitchNamesPortOfClient(t *testing.T) {
	n := startNode(t)
	plain, secure := n.dial(), n.dialTLS()
	plain.do("SUBSCRIBE " + switchChannel)
	secure.do("SUBSCRIBE " + switchChannel)
	n.srv.hub.publishByTLS([]byte(switchChannel), func(tls bool) []byte { return []byte(status(tls)) })
	plain.want(bulks('*', "message", switchChannel, "err"))
	secure.want(bulks('*', "message", switchChannel, "ok"))
}

// TestClientsCannotPublishAsSentinel checks that only the node speaks on the channels that clients of Sentinel trust.
func TestClientsCannotPublishAsSentinel(t *testing.T) {
	n, cluster := startMember(t)
	c, subscriber := n.dial(2), n.dial(2)
	const script = "return redis.pcall('PUBLISH', ARGV[1], 'forged')"
	if got := c.do("publish", switchChannel, "no name is set"); got != ":0\r\n" {
		t.Errorf("without sentinel-name PUBLISH returns %q", got)
	}
	c.do("config", "set", "sentinel-name", "m")
	subscriber.do("psubscribe", "*")
	for _, channel := range []string{switchChannel, "+sdown", "-sdown", "+slave", "+sentinel", "+replica-reconf-done", "failover-end"} {
		c.do("multi")
		c.do("publish", channel, "forged")
		for _, got := range []string{c.do("exec"), c.do("publish", channel, "forged"), c.do("eval", script, "0", channel)} {
			if !strings.Contains(got, "-ERR only the node may publish") {
				t.Errorf("PUBLISH %s returns %q", channel, got)
			}
		}
		n.srv.Deliver([]byte(channel), []byte("forged at a member without the name"))
	}
	c.do("publish", "+4930123", "usual")
	if got, err := subscriber.read(); !strings.HasSuffix(got, "\r\nusual\r\n") {
		t.Errorf("the first message is %q, %v", got, err)
	}
	if got := cluster.published(); len(got) != 2 {
		t.Errorf("the other members have got %q", got)
	}
}
