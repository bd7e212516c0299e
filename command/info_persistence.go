package command

import (
	"strings"

	"github.com/rldb/rldb/engine"
)

// persistence shows SAVE, which is an fsync of all data here, as Redis's snapshot. It shows the
// durable engines as Redis's append-only file.
func (w *infoWriter) persistence() {
	v := &w.srv.admin.saves
	w.Constants("loading:0 async_loading:0 current_cow_peak:0 current_cow_size:0 current_cow_size_age:0 " +
		"current_fork_perc:0.00 current_save_keys_processed:0 current_save_keys_total:0")
	w.Field("rdb_changes_since_last_save", max(0, w.srv.store.Changes()-v.upTo.Load()))
	w.Field("rdb_bgsave_in_progress", bit(v.wanted.Load() > 0))
	w.Field("rdb_last_save_time", v.last.Load())
	w.Field("rdb_last_bgsave_status", status(!v.failed.Load()))
	w.Field("rdb_last_bgsave_time_sec", v.took.Load())
	w.Constants("rdb_current_bgsave_time_sec:-1")
	w.Field("rdb_saves", v.done.Load())
	w.Constants("rdb_last_cow_size:0 rdb_last_load_keys_expired:0 rdb_last_load_keys_loaded:0")
	st := w.storeStats()
	w.Field("aof_enabled", bit(w.srv.opt.Durable))
	w.Field("aof_rewrite_in_progress", engineStat(st, "_rewrite_in_progress"))
	w.Constants("aof_rewrite_scheduled:0 aof_last_rewrite_time_sec:-1 aof_current_rewrite_time_sec:-1")
	w.Field("aof_last_bgrewrite_status", status(engineStat(st, "_rewrite_failed") == 0))
	w.Field("aof_rewrites", engineStat(st, "_rewrites"))
	w.Constants("aof_rewrites_consecutive_failures:0")
	w.Field("aof_last_write_status", status(engineStat(st, "_writes_refused") == 0))
	w.Constants("aof_last_cow_size:0 module_fork_in_progress:0 module_fork_last_cow_size:0")
	if w.srv.opt.Backups != nil {
		w.srv.opt.Backups(w.Report)
	}
	if !w.srv.opt.Durable {
		return
	}
	w.Field("aof_current_size", st.DiskBytes)
	w.Field("aof_base_size", st.LiveBytes)
	w.Constants("aof_pending_rewrite:0 aof_buffer_length:0 aof_pending_bio_fsync:0 aof_delayed_fsync:0")
	w.bytes("rldb_disk_bytes", st.DiskBytes)
	w.bytes("rldb_live_bytes", st.LiveBytes)
	w.engineStats(st)
}

// storeStats returns the engine's statistics. All sections share one reading.
func (w *infoWriter) storeStats() engine.Stats {
	if w.engine != nil {
		return *w.engine
	}
	return w.srv.store.Stats()
}

// engineStat returns the engine's statistic whose name ends in suffix, or 0 if there is none.
func engineStat(st engine.Stats, suffix string) int64 {
	for _, f := range st.Extra {
		if strings.HasSuffix(f.Name, suffix) {
			return f.Value
		}
	}
	return 0
}

func status(ok bool) string {
	if ok {
		return "ok"
	}
	return "err"
}
