package command

import (
	"cmp"
	"net"
	"strconv"

	"github.com/rldb/rldb/replication/replica"
)

// A node with a sentinel-name answers the questions that clients ask Redis Sentinel. Every member is a Sentinel, and
// one of them is the master. Any member could serve a client, but all name the same one, because clients drop their
// connections when the answer changes.

func sentinelRows() []row {
	const name = "master-name"
	ask := func(word string, arity int, run func(*call, *group), since, summary, syntax string) row {
		return row{name: word, arity: arity, flags: admin | noscript | loading | stale | extension, run: asSentinel(run),
			since: since, complexity: "O(N) with N members.", summary: summary, syntax: syntax}
	}
	const noReplicas = "Returns an empty list, because every member is a primary."
	help := helpRow("6.2.0", "")
	help.flags |= extension
	subs := []row{
		ask("get-master-addr-by-name", 3, cmdSentinelAddress, "2.8.4",
			"Returns the host and the port of the node that clients should use.", name),
		ask("masters", 2, func(c *call, g *group) { c.reply(arrayOf{g.describeMaster()}) }, "2.8.4",
			"Returns a list with the state of the node that clients should use.", ""),
		ask("master", 3, ofGroup(func(c *call, g *group) { c.reply(g.describeMaster()) }), "2.8.4",
			"Returns the state of the node that clients should use.", name),
		ask("sentinels", 3, ofGroup(cmdSentinelOthers), "2.8.4", "Lists the other members.", name),
		ask("replicas", 3, ofGroup(func(c *call, _ *group) { c.W.Array(0) }), "5.0.0", noReplicas, name),
		ask("slaves", 3, ofGroup(func(c *call, _ *group) { c.W.Array(0) }), "2.8.0", noReplicas, name),
		ask("ckquorum", 3, ofGroup(cmdSentinelQuorum), "2.8.4", "Checks that a majority of the members answers.", name),
		ask("myid", 2, func(c *call, _ *group) { cmdClusterMyID(c) }, "6.2.0", "Returns the ID of this node.", ""),
		help,
	}
	return []row{{name: "sentinel", arity: -2, flags: extension, sub: subs, since: "2.8.4",
		complexity: "Depends on the subcommand.", summary: "Tells clients of Redis Sentinel which node to use."}}
}

const (
	errNoSentinel      = "ERR this node does not answer for Sentinel: set sentinel-name to the master name that clients use"
	errSentinelForward = "ERR clients of Sentinel do not follow MOVED: set forward to yes on all members"
)

// group is what a Sentinel watches: this node alone, or its cluster.
type group struct {
	name   string
	master Member
	usable bool     // clients should use the master
	others []Member // all members but this node
	epoch  uint64
	tls    bool // the client uses TLS
}

// sentinelName returns the master name, or "" if this node does not answer for Sentinel. That is the default, because
// some clients take any server that answers SENTINEL MASTERS for a Sentinel, and then send it no data.
func (s *Server) sentinelName() string { return s.setting("sentinel-name", "") }

// asSentinel returns the handler of a subcommand of SENTINEL.
func asSentinel(run func(*call, *group)) handler {
	return func(c *call) {
		g := &group{name: c.srv.sentinelName(), tls: c.s.TLS()}
		switch v := c.view; {
		case g.name == "":
			c.Fail(errNoSentinel)
			return
		case v == nil:
			g.master, g.usable = c.standalone(), true
		case !c.srv.Settings().Forward:
			c.Fail(errSentinelForward)
			return
		default:
			g.master, g.usable = v.master(c.srv.numbering())
			g.epoch = v.Epoch
			for i, m := range v.Members {
				if i != v.me {
					g.others = append(g.others, m)
				}
			}
		}
		run(c, g)
	}
}

// ofGroup checks the master name before it calls run.
func ofGroup(run func(*call, *group)) func(*call, *group) {
	return func(c *call, g *group) {
		if string(c.Args[2]) != g.name {
			c.Fail("ERR No such master with that name")
			return
		}
		run(c, g)
	}
}

// master returns the member that clients of Sentinel should use: the primary of the default database, or else of
// database 1, so that their commands on it need not be forwarded. It is not usable if too few members can be reached, as
// on the small side of a partition.
func (t *Topology) master(n numbering) (m Member, usable bool) {
	slot := replica.KeyIn(max(n.defaultDatabase(), 1), nil).Slot
	primary := t.primaryOf(slot)
	if primary == nil {
		return t.Self, false
	}
	return *primary, primary.Health != Down && (t.Short == nil || !t.Short[slot])
}

// standalone describes a standalone node. Its address is the one that the client has reached, unless advertise
// names another.
func (c *call) standalone() Member {
	m := Member{ID: c.srv.runID, Host: "127.0.0.1", Port: c.srv.opt.Port()}
	if !c.s.Unix() {
		m.moveTo(c.s.Local())
	}
	m.moveTo(c.srv.setting("advertise", ""))
	return m
}

// moveTo sets what an address of the form [HOST[:PORT]] names.
func (m *Member) moveTo(address string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		m.Host = cmp.Or(address, m.Host)
		return
	}
	m.Host = host
	m.Port, _ = strconv.Atoi(port)
}

// cmdSentinelAddress replies nil if it knows no usable master. Clients then ask the next Sentinel.
func cmdSentinelAddress(c *call, g *group) {
	if string(c.Args[2]) != g.name || !g.usable {
		c.W.NullArray()
		return
	}
	c.reply([]string{g.master.Host, strconv.Itoa(g.master.port(g.tls))})
}

func cmdSentinelOthers(c *call, g *group) {
	all := arrayOf{}
	for _, m := range g.others {
		all = append(all, g.describe(m, m.ID, "sentinel", m.Health != Down))
	}
	c.reply(all)
}

func cmdSentinelQuorum(c *call, g *group) {
	alive := 1
	for _, m := range g.others {
		alive += bit(m.Health == Alive)
	}
	if text := strconv.Itoa(alive) + " usable Sentinels. "; alive < g.quorum() {
		c.Fail("NOQUORUM " + text + "A majority of the members is needed")
	} else {
		c.W.Status("OK " + text + "Quorum and failover authorization can be reached")
	}
}

// quorum returns the size of a majority of the members.
func (g *group) quorum() int { return (len(g.others)+1)/2 + 1 }

// describe returns the fields that Sentinel shows for any kind of node.
func (g *group) describe(m Member, name, flags string, up bool) [][2]string {
	if !up {
		flags = "s_down," + flags
	}
	return [][2]string{
		{"name", name}, {"ip", m.Host}, {"port", strconv.Itoa(m.port(g.tls))}, {"runid", m.ID}, {"flags", flags},
	}
}

func (g *group) describeMaster() [][2]string {
	return append(g.describe(g.master, g.name, "master", g.usable), [][2]string{
		{"role-reported", "master"}, {"config-epoch", strconv.FormatUint(g.epoch, 10)}, {"num-slaves", "0"},
		{"num-other-sentinels", strconv.Itoa(len(g.others))}, {"quorum", strconv.Itoa(g.quorum())},
	}...)
}
