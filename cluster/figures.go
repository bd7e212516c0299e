package cluster

import (
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/replication"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/peer"
)

func (n *Node) Figures(r *metrics.Report) {
	unwritable := ""
	if s := n.standby.Load(); s != nil && s.cause != nil {
		unwritable = s.cause.Error()
	}
	status := n.replication.Status()
	reportSignals(r, n.notReady(status), n.Safety().Risk)
	reportReplication(r, status, n.o.Store.Counters().Siblings, unwritable)
	if v := n.adopted.Load(); v != nil && v.Ring != nil {
		r.Gauge("rldb_slots_without_majority", n.shortIn(v).withoutMajority,
			"Slots of which half of the owners or more are down, as far as this node knows; all slots if it is cut off.")
	}
	r.Gauge("rldb_security_changing", n.securityChanges(),
		"1 while this node also accepts members with another secret, with none, or without TLS.")
	own := n.ownRebalance()
	own.Figures(r)
	if n.members.Load() != nil {
		reportPeers(r, n.pool.Links())
		slowness := n.pool.Slowness()
		r.Field("rldb_slowness_ms", slowness.Milliseconds())
		r.Metric("rldb_slowness_seconds", "How much longer this node waits for members, because it is slow itself.", slowness)
	}
}

// reportSignals reports whether the node is ready, and safe to stop. Each argument is the reason against that, or "".
func reportSignals(r *metrics.Report, notReady, risk string) {
	r.Gauge("rldb_ready", notReady == "", "1 while this node serves its slots.")
	r.Field("rldb_ready_why", notReady)
	r.Gauge("rldb_safe_to_stop", risk == "", "1 while no slot would lose its majority or its last copy without this node.")
	r.Field("rldb_safe_to_stop_why", risk)
}

// reportReplication reports what the node does for copies. siblings is the number of its keys with
// several values, and unwritable is why its engine refuses writes, or "".
func reportReplication(r *metrics.Report, s replication.Status, siblings int64, unwritable string) {
	c, p := s.Commands, s.Repair
	r.Gauge("rldb_catching_up", p.CatchingUp, "1 while this node catches up, and reads do not count on it.")
	r.Field("rldb_catching_up_why", p.Reason)
	r.Gauge("rldb_unwritable", unwritable != "",
		"1 while this node's engine refuses writes, or did until lately, and other nodes serve its slots.")
	r.Field("rldb_unwritable_why", unwritable)
	r.Field("rldb_quorum_reads", c.Reads)
	r.Field("rldb_quorum_writes", c.Writes)
	r.Field("rldb_conditional_writes", c.Conditionals)
	r.Counter("rldb_conditional_retries", c.Retries,
		"Writes that depend on what was there, decided again as that had changed.")
	r.Both("rldb_remints", c.Reissues, "rldb_write_remints_total",
		"Writes that met a later one, and were given a later time.")
	const failures = "Commands that failed as too few replicas answered, by the code of their error."
	r.Both("rldb_quorum_failures", c.NoQuorum, "rldb_quorum_failures_total", failures, "code", "NOQUORUM")
	r.Both("rldb_cluster_downs", c.ClusterDown, "rldb_quorum_failures_total", failures, "code", "CLUSTERDOWN")
	r.Counter("rldb_fallback_writes", c.Fallbacks, "Writes that went to a node that stands in for an owner.")
	r.Counter("rldb_read_repairs", c.Repairs, "Records that reads sent to replicas that lacked them.")
	r.Counter("rldb_siblings_made", c.SiblingsMade, "Writes that left several values beside each other.")
	r.Counter("rldb_siblings_dropped", c.SiblingsDropped, "Values left out as there were too many beside each other.")
	r.Gauge("rldb_siblings", siblings, "Keys of this node that have several values beside each other.")
	r.Gauge("rldb_tombstones", p.Dead, "Records that show nothing: tombstones, and values that have expired.")
	r.Counter("rldb_tombstones_reaped", p.Reaped, "Dead records that were forgotten, as all owners had them.")
	r.Field("rldb_calls_under_way", c.UnderWay)
	r.Field("rldb_calls_waiting", c.Waiting)
	r.Both("rldb_hints_waiting", p.Foreign, "rldb_hints", "Records kept for other nodes that wait to go home.")
	r.Counter("rldb_hints_delivered", p.Delivered, "Records kept for other nodes that were sent to an owner.")
	r.Counter("rldb_hints_dropped", p.Dropped,
		"Records kept for other nodes that all owners have, and that were dropped here.")
	r.Counter("rldb_repair_rounds", p.Rounds, "Rounds of anti-entropy.")
	r.Field("rldb_repair_last_round_ms", p.LastRound.Milliseconds())
	r.Counter("rldb_repair_slots_unequal", p.Differences, "Slots that repair found apart.")
	r.Counter("rldb_repair_records_pulled", p.Pulled, "Records that repair fetched.")
	r.Counter("rldb_repair_records_pushed", p.Pushed, "Records that repair sent.")
	r.Metric("rldb_repair_records_stuck_total", "Attempts to move a record that could not be moved.", p.Stuck)
	reportLogs(r, s.Logs)
}

// reportLogs reports what the node does for exact commands.
func reportLogs(r *metrics.Report, c exact.Counters) {
	r.Gauge("rldb_logs_on", c.On, "1 once exact commands use the logs of the slots.")
	r.Gauge("rldb_formats_advanced", c.Advanced, "1 once this node uses the formats that version 0.2.0 cannot read.")
	r.Counter("rldb_log_commands", c.Commands, "Commands that this node has run as the leader of a slot.")
	r.Counter("rldb_log_forwarded", c.Forwarded, "Commands that another node has run for this one.")
	r.Counter("rldb_log_elections", c.Elections, "Times that this node has become the leader of a slot.")
	r.Counter("rldb_groups", c.Groups, "Groups of commands on several slots that this node has committed as the sequencer.")
	r.Counter("rldb_group_commands", c.GroupCommands, "Commands in these groups.")
	r.Counter("rldb_groups_aborted", c.GroupsAborted, "Groups that this node has given up, so that their commands ran again or failed.")
	r.Counter("rldb_log_recovered", c.Recovered, "Forwarded writes whose outcome was found after their answer was lost.")
	r.Counter("rldb_log_reruns", c.Reruns, "Writes that ran again, as the next leader did not have them.")
	r.Counter("rldb_log_keys_moved", c.Moved, "Keys that this node has moved to the log of their slot.")
	r.Gauge("rldb_log_claims", c.Claims, "Entries that keep keys in the log for a while after a move or a deletion.")
	r.Counter("rldb_log_copies", c.Copies, "Times that this node has compared a slot with a follower that was behind.")
	r.Counter("rldb_log_copied_bytes", c.CopiedBytes, "Bytes of the digests and entries for that.")
}

// reportPeers reports the round-trip times to the members that answer.
func reportPeers(r *metrics.Report, links []peer.Link) {
	for _, l := range links {
		if l.Up {
			id := l.Peer.String()
			r.Field("rldb_peer_"+id+"_rtt_usec", l.RTT.Microseconds())
			r.Metric("rldb_peer_round_trip_seconds", "How long the last ping of a member took, by member.", l.RTT, "member", id)
		}
	}
}
