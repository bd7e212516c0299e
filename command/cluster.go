package command

import (
	"slices"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/ring"
)

// clusterRows returns the row of CLUSTER. A standalone node answers questions about slots, which do
// not depend on a cluster. It rejects all other subcommands, as Redis does without cluster mode.
func clusterRows() []row {
	subs := slices.Concat(clusterSlotRows(), clusterViewRows(), clusterChangeRows(), clusterRefusedRows(),
		[]row{spreadRow(), helpRow("5.0.0", "")})
	return []row{
		{name: "cluster", arity: -2, sub: subs, since: "3.0.0",
			complexity: "Depends on the subcommand.", summary: "Shows slots and nodes, and changes the cluster."},
	}
}

// clusterSlotRows returns the subcommands on slots.
func clusterSlotRows() []row {
	return []row{
		{name: "keyslot", arity: 3, flags: stale | anywhere, run: cmdClusterKeySlot, since: "3.0.0",
			complexity: "O(N) with N bytes of the key.", summary: "Returns the slot of a key.", syntax: "key:string"},
		{name: "countkeysinslot", arity: 3, flags: stale, run: cmdClusterCountKeys,
			since: "3.0.0", complexity: "O(1)", syntax: "slot:integer",
			summary: "Returns the number of keys in a slot, or 0 if another node is the primary of the slot."},
		{name: "getkeysinslot", arity: 4, flags: stale, run: cmdClusterGetKeys, since: "3.0.0",
			complexity: "O(N) with N keys.", summary: "Returns some of the keys in a slot.",
			syntax: "slot:integer count:integer"},
	}
}

// clusterViewRows returns the subcommands that show this node's view of the cluster.
func clusterViewRows() []row {
	const noReplicas = "Returns an empty list, because every member is a primary."
	tells := func(name string, arity int, flags flag, run handler, since, summary, syntax string) row {
		return row{name: name, arity: arity, flags: stale | anywhere | flags, run: run, since: since,
			complexity: "O(N) with N members.", summary: summary, syntax: syntax}
	}
	return []row{
		{name: "myid", arity: 2, flags: stale | anywhere, run: cmdClusterMyID,
			since: "3.0.0", complexity: "O(1)", summary: "Returns the ID of this node."},
		tells("myshardid", 2, extension, inCluster(cmdClusterMyID), "7.2.0",
			"Returns the ID of this node, because each node is a shard.", ""),
		tells("info", 2, 0, inCluster(cmdClusterInfo), "3.0.0", "Shows the state of the cluster.", ""),
		tells("nodes", 2, 0, inCluster(cmdClusterNodes), "3.0.0",
			"Lists the members with their slots, one on each line.", ""),
		tells("slots", 2, 0, inCluster(cmdClusterSlots), "3.0.0", "Shows which members have which slots.", ""),
		tells("shards", 2, 0, inCluster(cmdClusterShards), "7.0.0", "Shows which member serves which slots.", ""),
		tells("links", 2, 0, inCluster(cmdClusterLinks), "7.0.0", "Lists the connections to other members.", ""),
		tells("rebalance", 3, extension, inCluster(cmdClusterRebalance), "7.0.0",
			"Shows the progress of a change of the ring.", "STATUS"),
		tells("ring", 2, extension, inCluster(cmdClusterRing), "7.0.0",
			"Shows the zone and the role of each member, and the owners of each range of slots.", ""),
		tells("replicas", 3, admin, inCluster(cmdClusterReplicas), "5.0.0", noReplicas, "node-id"),
		tells("slaves", 3, admin, inCluster(cmdClusterReplicas), "3.0.0", noReplicas, "node-id"),
		tells("count-failure-reports", 3, admin, inCluster(cmdClusterReports), "3.0.0",
			"Returns how many members report that a member does not answer.", "node-id"),
	}
}

// clusterChangeRows returns the subcommands that change the membership of the cluster. They reply
// when the change is done.
func clusterChangeRows() []row {
	const flags = admin | stale | noAsyncLoading | anywhere
	change := func(name string, arity int, more flag, run handler, since, summary, syntax string) row {
		return row{name: name, arity: arity, flags: flags | more, run: inCluster(run), since: since,
			complexity: "O(N) with N members.", summary: summary, syntax: syntax}
	}
	return []row{
		change("join", -3, extension, cmdClusterJoin, "7.0.0",
			"Makes this node join the cluster of another node.", "host-port [FORCE]"),
		change("meet", -4, 0, upTo(5, cmdClusterMeet), "3.0.0",
			"Makes this node join the cluster of another node, like JOIN.",
			"ip port:integer [cluster-bus-port:integer]"),
		change("leave", -2, extension, cmdClusterLeave, "7.0.0", "Makes this node leave the cluster.", "[FORCE]"),
		change("forget", 3, 0, cmdClusterForget, "3.0.0", "Removes a dead member.", "node-id"),
		change("recover", -2, extension, cmdClusterRecover, "7.0.0",
			"Shows what may be lost if the cluster goes on without a majority of its members. With FORCE it does so.", "[FORCE]"),
		change("greet", -2, extension, cmdClusterGreet, "7.0.0",
			"Returns information about this node to a node that wants to join. Only nodes use it.", "[word...]"),
		change("repair", -2, extension, cmdClusterRepair, "7.0.0",
			"Compares the slots of this node, or the given ones, with the copies on other owners, "+
				"and replies when they are equal.", "[slot:integer...]"),
		{name: "saveconfig", arity: 2, flags: flags, run: inCluster(cmdOK), since: "3.0.0", complexity: "O(1)",
			summary: "Does nothing, because the members are already stored on disk."},
	}
}

// clusterRefusedRows returns the subcommands that would assign slots to nodes, or make nodes
// replicas. They always fail.
func clusterRefusedRows() []row {
	const change = admin | stale | noAsyncLoading | anywhere
	refused := func(name string, arity int, flags flag, since, syntax string) row {
		return row{name: name, arity: arity, flags: flags | anywhere, run: inCluster(cmdClusterRefused), since: since,
			complexity: "O(1)", summary: "Always fails, because the ring assigns the slots.", syntax: syntax}
	}
	return []row{
		refused("reset", -2, admin|noscript|stale, "3.0.0", "[hard-soft(HARD|SOFT)]"),
		refused("replicate", 3, change, "3.0.0", "node-id"),
		refused("failover", -2, change, "3.0.0", "[options(FORCE|TAKEOVER)]"),
		refused("addslots", -3, change, "3.0.0", "slot:integer..."),
		refused("delslots", -3, change, "3.0.0", "slot:integer..."),
		refused("addslotsrange", -4, change, "7.0.0", "range{start-slot:integer end-slot:integer}..."),
		refused("delslotsrange", -4, change, "7.0.0", "range{start-slot:integer end-slot:integer}..."),
		refused("flushslots", 2, change, "3.0.0", ""),
		refused("bumpepoch", 2, change, "3.0.0", ""),
		refused("set-config-epoch", 3, change, "3.0.0", "config-epoch:integer"),
		refused("setslot", -4, change, "3.0.0",
			"slot:integer subcommand(IMPORTING=node-id|MIGRATING=node-id|NODE=node-id|STABLE)"),
	}
}

// inCluster returns a handler that calls run in a cluster, and replies an error on a standalone
// node.
func inCluster(run handler) handler {
	return func(c *call) {
		if c.view == nil {
			c.Fail("ERR This instance has cluster support disabled")
			return
		}
		run(c)
	}
}

func cmdClusterRefused(c *call) {
	c.Fail("ERR slots are assigned by the ring; use CLUSTER MEET|FORGET")
}

func (c *call) unknownNode() { c.Fail("ERR Unknown node " + datatype.Excerpt(c.Args[2], 128)) }

func cmdClusterKeySlot(c *call) { c.W.Int(int64(replica.KeyIn(c.Database, c.Args[2]).Slot)) }

// slotArg returns argument i, the number of a slot.
func (c *call) slotArg(i int) uint16 {
	slot := c.IntArg(i)
	if slot < 0 || slot >= ring.Slots {
		c.Fail("ERR Invalid slot")
	}
	return uint16(slot)
}

func cmdClusterCountKeys(c *call) {
	slot, n := c.slotArg(2), int64(0)
	if c.Failed {
		return
	}
	if c.slots().Has(slot) {
		n = c.srv.store.SlotKeys(slot)
	}
	c.W.Int(n)
}

func cmdClusterGetKeys(c *call) {
	n, count := c.IntArg(2), c.IntArg(3)
	if n < 0 || n >= ring.Slots || count < 0 {
		c.Fail("ERR Invalid slot or number of keys")
	}
	if c.Failed {
		return
	}
	slot := uint16(n)
	if !c.slots().Has(slot) {
		c.W.Array(0)
		return
	}
	srv, now := c.srv, c.Now
	c.runJob(min(count, srv.store.SlotKeys(slot)) <= manyKeys, func(w *resp.Writer, wait bool) error {
		names := []string{}
		err := srv.store.ScanSlot(slot, int(min(count, 1<<30)), now, wait, func(name []byte, _ record.Type) {
			names = append(names, string(name))
		})
		if err == nil {
			writeReply(w, names)
		}
		return err
	})
}
