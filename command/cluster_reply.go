package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rldb/rldb/resp"
)

// Replies of CLUSTER that show a view. Those that clients request often are encoded once for each
// view, protocol and kind of connection.

// The indexes of the replies that a view caches: SLOTS and SHARDS in each protocol with and without
// TLS, SLOTS also with and without co-owners, NODES with and without TLS, and RING in each protocol.
const (
	encodedSlots  = 0
	encodedShards = 8
	encodedNodes  = 12
	encodedRing   = 14
	encodings     = 16
)

// cached returns reply n. It creates the reply on the first call.
func (t *Topology) cached(n int, create func() []byte) []byte {
	e := &t.encoded[n]
	e.once.Do(func() { e.b = create() })
	return e.b
}

// mode returns the mode that clients see. With forward all it is that of one Redis, because some clients would otherwise
// refuse commands on several slots, and add up the keys of all nodes.
func (s *Server) mode() string {
	if s.cluster != nil && !s.Settings().ForwardAll {
		return "cluster"
	}
	return "standalone"
}

func cmdClusterMyID(c *call) {
	if c.view == nil {
		c.W.BulkString(c.srv.admin.nodeID)
		return
	}
	c.W.BulkString(c.view.Self.ID)
}

// errBlind is the reply to a request for the slot map if this node serves no slots and knows no
// member that does. The client should ask another node. An empty map, or one with only this node,
// would make the client forget the others.
const errBlind = "CLUSTERDOWN This node knows of no member that can serve any slot"

// replySlotMap replies a slot map in the client's protocol. n is the index of its first encoding.
func (c *call) replySlotMap(n int, create func(tls bool) any) {
	if v := c.view; v.Cluster != "" && len(v.Members) > 1 && len(v.ranges) == 0 {
		c.Fail(errBlind)
		return
	}
	c.follows(true)
	proto, tls := c.W.Proto(), c.s.TLS()
	c.W.Raw(c.view.cached(n+bit(proto == 3)+2*bit(tls), func() []byte {
		w := resp.NewWriter(proto, nil)
		writeReply(w, create(tls))
		return w.Bytes()
	}))
}

func cmdClusterSlots(c *call) {
	all := c.srv.Settings().SlotsReplicas
	c.replySlotMap(encodedSlots+4*bit(all), func(tls bool) any { return c.view.slotMap(tls, all) })
}

func cmdClusterShards(c *call) {
	c.replySlotMap(encodedShards, func(bool) any { return c.view.shards() })
}

func cmdClusterNodes(c *call) {
	c.follows(false)
	v, tls := c.view, c.s.TLS()
	c.W.Verbatim("txt", string(v.cached(encodedNodes+bit(tls), func() []byte { return []byte(v.lines(tls)) })))
}

// slotMap returns the reply to CLUSTER SLOTS. Clients that store one role for each node would lose
// nodes that they first see as a replica. So if the reply contains co-owners, it first lists every
// primary alone, with one slot.
func (t *Topology) slotMap(tls, all bool) arrayOf {
	var bare, rest arrayOf
	add := func(to arrayOf, from, upTo uint16, members ...int) arrayOf {
		entry := arrayOf{int(from), int(upTo)}
		for _, i := range members {
			entry = append(entry, t.Members[i].forSlots(tls))
		}
		return append(to, entry)
	}
	seen := make([]bool, len(t.Members))
	for _, r := range t.ranges {
		if !all || t.Owners == nil {
			rest = add(rest, r.from, r.to, r.member)
			continue
		}
		if !seen[r.member] {
			seen[r.member] = true
			bare = add(bare, r.from, r.from, r.member)
			r.from++
		}
		for from := int(r.from); from <= int(r.to); {
			owners, upTo := t.coOwners(uint16(from), r.member), from
			for upTo < int(r.to) && slices.Equal(t.coOwners(uint16(upTo+1), r.member), owners) {
				upTo++
			}
			rest = add(rest, uint16(from), uint16(upTo), owners...)
			from = upTo + 1
		}
	}
	return append(bare, rest...)
}

// coOwners returns the members that hold copies of a slot, its primary first.
func (t *Topology) coOwners(slot uint16, primary int) []int {
	owners := []int{primary}
	for _, i := range t.Owners(slot) {
		if i != primary && i >= 0 && i < len(t.Members) && t.Members[i].Health == Alive {
			owners = append(owners, i)
		}
	}
	return owners
}

// forSlots returns a member as CLUSTER SLOTS shows it.
func (m *Member) forSlots(tls bool) arrayOf {
	more := mapOf{}
	if m.Hostname != "" {
		more = mapOf{"hostname", m.Hostname}
	}
	return arrayOf{m.Host, m.port(tls), m.ID, more}
}

// shards returns the reply to CLUSTER SHARDS. Each member that serves slots is a shard of its own,
// without other nodes, because clients that identify shards by the address of the first node would
// otherwise lose slots.
func (t *Topology) shards() arrayOf {
	shards := arrayOf{}
	for i := range t.Members {
		slots := arrayOf{}
		for _, r := range t.ranges {
			if r.member == i {
				slots = append(slots, int(r.from), int(r.to))
			}
		}
		if len(slots) > 0 {
			shards = append(shards, mapOf{"slots", slots, "nodes", arrayOf{t.Members[i].forShards()}})
		}
	}
	return shards
}

// forShards returns a member as CLUSTER SHARDS shows it.
func (m *Member) forShards() mapOf {
	node := mapOf{"id", m.ID}
	if m.Port != 0 {
		node = append(node, "port", m.Port)
	}
	if m.TLSPort != 0 {
		node = append(node, "tls-port", m.TLSPort)
	}
	node = append(node, "ip", m.Host, "endpoint", m.Host)
	if m.Hostname != "" {
		node = append(node, "hostname", m.Hostname)
	}
	health := "online"
	if m.Health == Down {
		health = "fail"
	}
	return append(node, "role", "master", "replication-offset", 0, "health", health)
}

// lines returns the reply to CLUSTER NODES. A node that is in no cluster yet lists itself.
func (t *Topology) lines(tls bool) string {
	var b strings.Builder
	if t.me < 0 {
		t.line(&b, &t.Self, -1, tls)
	}
	for i := range t.Members {
		t.line(&b, &t.Members[i], i, tls)
	}
	return b.String()
}

func (t *Topology) line(b *strings.Builder, m *Member, at int, tls bool) {
	fmt.Fprintf(b, "%s %s@%d", m.ID, m.address(tls), m.BusPort)
	if m.Hostname != "" {
		b.WriteString("," + m.Hostname)
	}
	flags, slots := "master", 0
	if at >= 0 {
		slots = t.counts[at]
	}
	heard := t.changed.UnixMilli()
	if at == t.me {
		flags, heard = "myself,master", 0
	}
	link := "connected"
	if m.Health != Alive {
		// Tools ignore disconnected members, and would miss their slots.
		flags += map[Health]string{Suspect: ",fail?", Down: ",fail"}[m.Health]
		if slots == 0 {
			link = "disconnected"
		}
	}
	fmt.Fprintf(b, " %s - 0 %d %d %s", flags, heard, t.Epoch, link)
	for _, r := range t.ranges {
		switch {
		case slots == 0 || r.member != at:
		case r.from == r.to:
			b.WriteString(" " + strconv.Itoa(int(r.from)))
		default:
			fmt.Fprintf(b, " %d-%d", r.from, r.to)
		}
	}
	b.WriteString("\n")
}

func cmdClusterLinks(c *call) {
	links := arrayOf{}
	for _, l := range c.srv.cluster.Links() {
		direction := "to"
		if l.Inbound {
			direction = "from"
		}
		links = append(links, mapOf{"direction", direction, "node", l.Member, "create-time", l.Created.UnixMilli(),
			"events", "rw", "send-buffer-allocated", l.Allocated, "send-buffer-used", l.Used})
	}
	c.reply(links)
}

// cmdClusterReplicas returns an empty list, because every member is a primary.
func cmdClusterReplicas(c *call) {
	if c.view.find(c.Args[2]) < 0 && string(c.Args[2]) != c.view.Self.ID {
		c.unknownNode()
		return
	}
	c.W.Array(0)
}

func cmdClusterReports(c *call) {
	switch i := c.view.find(c.Args[2]); {
	case i >= 0:
		c.W.Int(int64(c.view.Members[i].Reports))
	case string(c.Args[2]) == c.view.Self.ID:
		c.W.Int(0)
	default:
		c.unknownNode()
	}
}
