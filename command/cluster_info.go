package command

import (
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// clusterCounts are the numbers of CLUSTER INFO. INFO shows some of them too.
type clusterCounts struct {
	state                     string
	assigned, ok, pfail, fail int
	known, size               int
	alive, suspect, down      int
	joining, draining         int
}

// countSlots counts slots and members. A slot fails if no member serves it, or if too few of its
// copies can be reached for commands on its keys. Otherwise it has the state of its primary. The
// cluster's state is ok if no slot fails.
func (t *Topology) countSlots() clusterCounts {
	f := clusterCounts{state: "fail", known: max(len(t.Members), 1)}
	for i := range t.Members {
		m := &t.Members[i]
		f.size += bit(t.counts[i] > 0)
		switch m.Health {
		case Alive:
			f.alive++
			f.ok += t.counts[i] - t.short[i]
		case Suspect:
			f.suspect++
			f.pfail += t.counts[i] - t.short[i]
		default:
			f.down++
		}
		f.joining += bit(m.Joining)
		f.draining += bit(m.Draining)
		if !m.Joining {
			f.assigned = ring.Slots
		}
	}
	f.fail = f.assigned - f.ok - f.pfail
	if f.assigned > 0 && f.fail == 0 {
		f.state = "ok"
	}
	return f
}

func cmdClusterInfo(c *call) {
	w := infoWriter{Report: new(metrics.Report), srv: c.srv}
	f := c.view.countSlots()
	sent, received := c.srv.cluster.Messages()
	w.Field("cluster_state", f.state)
	w.Field("cluster_slots_assigned", f.assigned)
	w.Field("cluster_slots_ok", f.ok)
	w.Field("cluster_slots_pfail", f.pfail)
	w.Field("cluster_slots_fail", f.fail)
	w.Field("cluster_known_nodes", f.known)
	w.Field("cluster_size", f.size)
	w.Field("cluster_current_epoch", c.view.Epoch)
	w.Field("cluster_my_epoch", c.view.Epoch)
	w.Field("cluster_stats_messages_sent", sent)
	w.Field("cluster_stats_messages_received", received)
	w.Field("total_cluster_links_buffer_limit_exceeded", 0)
	w.membership(c.view, f)
	w.spreadDatabases()
	w.copies()
	c.W.Verbatim("txt", w.Info())
}

// membership writes the fields that Redis does not have: the number of members by state, and the
// current view.
func (w *infoWriter) membership(t *Topology, f clusterCounts) {
	w.Field("rldb_cluster_name", t.Name)
	w.Field("rldb_cluster_id", t.Cluster)
	w.Field("rldb_view_epoch", t.Epoch)
	const help = "Members of the cluster by their health, as this node sees them."
	w.Both("rldb_members_alive", f.alive, "rldb_members", help, "health", "alive")
	w.Both("rldb_members_suspect", f.suspect, "rldb_members", help, "health", "suspect")
	w.Both("rldb_members_down", f.down, "rldb_members", help, "health", "down")
	w.Gauge("rldb_members_joining", f.joining, "Members that have no slots yet.")
	w.Gauge("rldb_members_draining", f.draining, "Members that have handed their slots over.")
	w.Field("rldb_my_slots", t.mine.Len())
}

// cluster writes the section Cluster of INFO.
func (w *infoWriter) cluster() {
	w.Field("cluster_enabled", bit(w.view != nil))
	if w.view == nil {
		return
	}
	f := w.view.countSlots()
	w.Field("rldb_cluster_state", f.state)
	w.Metric("rldb_cluster_ok", "1 while commands can be carried out on every slot, as far as this node knows: "+
		"cluster_state of CLUSTER INFO.", f.state == "ok")
	const help = "Slots by their state, as in CLUSTER INFO."
	w.Both("rldb_cluster_slots_ok", f.ok, "rldb_cluster_slots", help, "state", "ok")
	w.Metric("rldb_cluster_slots", help, f.pfail, "state", "pfail")
	w.Metric("rldb_cluster_slots", help, f.fail, "state", "fail")
	w.Field("rldb_cluster_known_nodes", f.known)
	w.membership(w.view, f)
	if !w.IsPage() {
		w.Field("rldb_my_keys", w.primaryKeys())
	}
	w.copies()
}

// primaryKeys returns the number of keys, in all databases, of the slots whose primary this node is. Unlike the section
// Keyspace, it means the same in every mode of forwarding, and asks no other member.
func (w *infoWriter) primaryKeys() (n int64) {
	for number := range uint8(replica.Databases) {
		switch d := w.srv.heldAs(number); {
		case replica.ByName(d):
			n += w.srv.store.KeysIn(w.view.mine.In(d))
		case w.view.advertised(replica.KeyIn(d, nil).Slot):
			n += w.srv.store.KeysIn(replica.Database(d))
		}
	}
	return n
}

// copies writes the quorums, and the fields about replication.
func (w *infoWriter) copies() {
	if w.srv.coordinator == nil {
		return
	}
	q := w.srv.quorums
	w.Field("rldb_n", q.N)
	w.Field("rldb_r", q.R)
	w.Field("rldb_w", q.W)
	w.Field("rldb_sloppy", q.Sloppy)
	w.srv.cluster.Figures(w.Report)
}
