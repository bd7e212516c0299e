package command

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/resp"
)

// The sections of INFO with counters.

func (w *infoWriter) stats() {
	s := w.srv
	t := s.totals()
	if w.IsPage() {
		t = s.grandTotals() // CONFIG RESETSTAT is for INFO
	}
	calls, failed, hits, misses := s.stats.sums()
	now := s.moment(w.now)
	ops, in, out := s.admin.rates.rate(now)
	channels, patterns := s.hub.counts()
	w.Both("total_connections_received", t.front.Accepted, "rldb_connections_total", "Connections that were opened.")
	w.Field("total_commands_processed", calls)
	w.Field("instantaneous_ops_per_sec", int64(ops+0.5))
	w.Both("total_net_input_bytes", t.front.In, "rldb_network_receive_bytes_total", "Bytes that clients sent.")
	w.Both("total_net_output_bytes", t.front.Out,
		"rldb_network_transmit_bytes_total", "Bytes that were sent to clients.")
	w.Constants("total_net_repl_input_bytes:0 total_net_repl_output_bytes:0")
	w.Field("instantaneous_input_kbps", hundredths(in/1024))
	w.Field("instantaneous_output_kbps", hundredths(out/1024))
	w.Constants("instantaneous_input_repl_kbps:0.00 instantaneous_output_repl_kbps:0.00")
	w.Both("rejected_connections", t.front.Rejected,
		"rldb_connections_rejected_total", "Connections that were refused.")
	w.Field("sync_full", s.stats.addSyncs(0))
	w.Constants("sync_partial_ok:0 sync_partial_err:0")
	w.Both("expired_keys", t.expired, "rldb_expired_keys_total", "Keys removed since they had expired.")
	w.Constants("expired_stale_perc:0.00")
	w.Field("expired_time_cap_reached_count", t.sweepsCut)
	w.Field("expire_cycle_cpu_milliseconds", t.sweepTime.Milliseconds())
	w.Both("evicted_keys", t.evicted, "rldb_evicted_keys_total", "Keys that this node removed because of maxmemory.")
	w.Field("evicted_clients", t.front.Evicted)
	exceeded, _ := s.evictor.above.durations(w.now)
	w.Field("total_eviction_exceeded_time", t.exceeded.Milliseconds())
	w.Field("current_eviction_exceeded_time", exceeded.Milliseconds())
	w.Both("keyspace_hits", hits, "rldb_keyspace_hits_total", "Keys that were read and there.")
	w.Both("keyspace_misses", misses, "rldb_keyspace_misses_total", "Keys that were read and not there.")
	w.Both("pubsub_channels", channels, "rldb_pubsub_channels", "Channels that have subscribers.")
	w.Both("pubsub_patterns", patterns, "rldb_pubsub_patterns", "Patterns that have subscribers.")
	w.Field("pubsubshard_channels", s.hub.count(shardTopic))
	w.Constants("latest_fork_usec:0 total_forks:0 migrate_cached_sockets:0 " +
		"slave_expires_tracked_keys:0 active_defrag_hits:0 active_defrag_misses:0 active_defrag_key_hits:0 " +
		"active_defrag_key_misses:0 total_active_defrag_time:0 current_active_defrag_time:0")
	_, keys, items, prefixes := s.tracking.counts()
	w.Both("tracking_total_keys", keys, "rldb_tracked_keys", "Keys that clients may have cached.")
	w.Field("tracking_total_items", items)
	w.Field("tracking_total_prefixes", prefixes)
	w.Constants("unexpected_error_replies:0")
	w.Field("total_error_replies", failed)
	w.Constants("dump_payload_sanitizations:0")
	w.loops(t.front, now)
	w.denials()
}

// loops writes what the connection loops have done.
func (w *infoWriter) loops(c resp.Counters, now moment) {
	perSecond, each := w.srv.admin.rates.loops(now)
	w.Field("total_reads_processed", c.Reads)
	w.Field("total_writes_processed", c.Writes)
	w.Constants("io_threaded_reads_processed:0 io_threaded_writes_processed:0 reply_buffer_shrinks:0 reply_buffer_expands:0")
	w.Field("eventloop_cycles", c.Rounds)
	w.Field("eventloop_duration_sum", c.Busy.Microseconds())
	w.Field("eventloop_duration_cmd_sum", w.srv.stats.time().Microseconds())
	w.Field("instantaneous_eventloop_cycles_per_sec", int64(perSecond+0.5))
	w.Field("instantaneous_eventloop_duration_usec", each.Microseconds())
}

// denials writes how often the rules of users have refused something.
func (w *infoWriter) denials() {
	st := &w.srv.stats
	st.mu.Lock()
	defer st.mu.Unlock()
	w.Field("acl_access_denied_auth", st.denied[acl.DeniedLogin])
	w.Field("acl_access_denied_cmd", st.denied[acl.DeniedCommand])
	w.Field("acl_access_denied_key", st.denied[acl.DeniedKey])
	w.Field("acl_access_denied_channel", st.denied[acl.DeniedChannel])
}

// time returns the time of all executed commands.
func (s *stats) time() (sum time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.rows {
		sum += s.rows[i].time
	}
	return sum
}

// sums returns the totals: executed commands, error replies, and keys that were found and not
// found.
func (s *stats) sums() (calls, failed, hits, misses int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.calls, s.failed, s.hits, s.misses
}

// durationSteps are the steps of the durations for Prometheus: from a microsecond to 17 seconds, each
// four times the previous one. They are upper bounds of histogram buckets, so the counts are exact.
var durationSteps = func() (steps []time.Duration) {
	for exp := 10; exp <= 34; exp += 2 {
		steps = append(steps, 1<<exp-1)
	}
	return steps
}()

func (w *infoWriter) commandStats() {
	st := &w.srv.stats
	st.mu.Lock()
	defer st.mu.Unlock()
	w.srv.table.eachRow(func(r *row) {
		x := &st.rows[r.index]
		if x.calls+x.rejected == 0 {
			return
		}
		usec := x.time.Microseconds()
		w.Field("cmdstat_"+r.full, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
			x.calls, usec, float64(x.time.Nanoseconds())/1000/float64(max(x.calls, 1)), x.rejected, x.failed))
		w.Metric("rldb_commands_total", "Commands executed.", x.calls, "cmd", r.full)
		w.Metric("rldb_commands_failed_total", "Commands executed that replied an error.", x.failed, "cmd", r.full)
		w.Metric("rldb_commands_rejected_total", "Commands refused before they were executed.",
			x.rejected, "cmd", r.full)
		w.Histogram("rldb_command_duration_seconds", "How long commands took.",
			x.calls, x.time, durationSteps, x.hist.upTo, "cmd", r.full)
	})
}

func (w *infoWriter) errorStats() {
	st := &w.srv.stats
	st.mu.Lock()
	defer st.mu.Unlock()
	for _, code := range slices.Sorted(maps.Keys(st.errors)) {
		w.Field("errorstat_"+code, "count="+strconv.FormatInt(st.errors[code], 10))
		w.Metric("rldb_error_replies_total", "Error replies, by the code that they begin with.",
			st.errors[code], "code", code)
	}
}

func (w *infoWriter) latencyStats() {
	st := &w.srv.stats
	st.mu.Lock()
	defer st.mu.Unlock()
	w.srv.table.eachRow(func(r *row) {
		if h := st.rows[r.index].hist; h != nil {
			w.Field("latency_percentiles_usec_"+r.full, fmt.Sprintf("p50=%s,p99=%s,p99.9=%s",
				usec(h.quantile(0.5)), usec(h.quantile(0.99)), usec(h.quantile(0.999))))
		}
	})
}

// usec formats a duration in microseconds with three decimals.
func usec(d time.Duration) string {
	return strconv.FormatFloat(float64(d.Nanoseconds())/1000, 'f', 3, 64)
}
