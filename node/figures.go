package node

import "github.com/rldb/rldb/metrics"

// figures reports all metrics of the node.
func (n *Node) figures(r *metrics.Report) {
	n.commands.Metrics(r)
	for _, e := range n.certs.Expiries() {
		r.Metric("rldb_tls_expiry_timestamp_seconds", "Unix time at which a certificate in use expires, by the setting of its file.",
			e.At.Unix(), "setting", e.Setting)
	}
}
