package command

import (
	"fmt"
	"hash/fnv"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// The sections of INFO. For features that rldb does not have, the fields show what Redis shows when
// the feature is not used, or are left out.

func (w *infoWriter) server() {
	s := w.srv
	up := w.now.Sub(s.started)
	w.Metric("rldb_build_info", "Always 1; the labels say what runs.", 1, "version", s.opt.Version,
		"redis_version", s.Settings().RedisVersion, "engine", s.opt.Engine, "go_version", runtime.Version(),
		"commit", s.opt.Commit)
	w.Field("redis_version", s.Settings().RedisVersion)
	w.Field("rldb_version", s.opt.Version)
	w.Field("rldb_commit", s.opt.Commit)
	w.Field("rldb_engine", s.opt.Engine)
	w.Field("redis_git_sha1", "00000000")
	w.Field("redis_git_dirty", 0)
	w.Field("redis_build_id", buildID())
	w.Field("redis_mode", s.mode())
	w.Field("os", runtime.GOOS+" "+runtime.GOARCH)
	w.Field("arch_bits", 32<<(^uint(0)>>63))
	w.Field("monotonic_clock", "Go runtime")
	w.Field("multiplexing_api", multiplexing)
	w.Constants("atomicvar_api:go-sync-atomic gcc_version:0.0.0")
	w.Field("go_version", runtime.Version())
	w.Field("process_id", processID)
	w.Field("process_supervised", "no")
	w.Field("run_id", s.runID)
	w.Field("tcp_port", s.opt.Port())
	w.Field("server_time_usec", s.store.Unix(w.now).UnixMicro())
	w.clock()
	w.Field("uptime_in_seconds", int64(up/time.Second))
	w.Metric("rldb_uptime_seconds", "Time since the node was started.", up)
	w.Field("uptime_in_days", int64(up/(24*time.Hour)))
	w.Constants("hz:10 configured_hz:10")
	w.Field("lru_clock", w.now.Unix()&(1<<24-1))
	w.Field("executable", executable())
	w.Field("config_file", s.opt.File)
	threads := 0
	if s.front.Serving() > 1 {
		threads = 1
	}
	w.Field("io_threads_active", threads)
	w.listeners()
}

// executable is the path of the program, or "" if it is unknown.
var executable = sync.OnceValue(func() string {
	path, _ := os.Executable()
	return path
})

var processID = os.Getpid()

// buildID is a hash of what the binary says about its sources and its compiler.
var buildID = sync.OnceValue(func() string {
	h := fnv.New64a()
	if info, ok := debug.ReadBuildInfo(); ok {
		h.Write([]byte(info.String()))
	}
	return fmt.Sprintf("%x", h.Sum64())
})

// listeners writes where clients can connect. Each kind of listener has a fixed number.
func (w *infoWriter) listeners() {
	s, binds := w.srv, ""
	for address := range strings.FieldsSeq(s.setting("bind", "")) {
		binds += ",bind=" + address
	}
	port, tlsPort := strconv.Itoa(s.opt.Port()), s.setting("tls-port", "0")
	if port != "0" && port != tlsPort {
		w.Field("listener0", "name=tcp"+binds+",port="+port)
	}
	if path := s.setting("unixsocket", ""); path != "" {
		w.Field("listener1", "name=unix,bind="+path)
	}
	if binds != "" && tlsPort != "0" {
		w.Field("listener2", "name=tls"+binds+",port="+tlsPort)
	}
}

// clock writes how far this machine's clock is ahead of most members' clocks, and how far Unix time
// is ahead of the time by which keys expire.
func (w *infoWriter) clock() {
	if t := w.srv.store.Time(); t != nil {
		x := t.Last()
		w.Field("rldb_clock_error_ms", x.Error.Milliseconds())
		w.Metric("rldb_clock_error_seconds",
			"How far this machine's wall clock is ahead of Unix time, as most members tell it.", x.Error)
		w.Field("rldb_clock_ahead_ms", x.Ahead.Milliseconds())
		w.Metric("rldb_clock_ahead_seconds", "How far Unix time is ahead of the time that decides expiry.", x.Ahead)
	}
}

func (w *infoWriter) clients() {
	s := w.srv
	var in, out int64
	s.front.Each(func(x *resp.Session) bool {
		i, o := x.Buffers()
		in, out = max(in, i), max(out, o)
		return true
	})
	w.Both("connected_clients", s.front.Connected(), "rldb_connected_clients", "Connections that are open.")
	links := 0
	if s.cluster != nil {
		links = len(s.cluster.Links())
	}
	w.Field("cluster_connections", links)
	w.Field("maxclients", s.setting("maxclients", "0"))
	w.Field("client_recent_max_input_buffer", in)
	w.Field("client_recent_max_output_buffer", out)
	w.Field("blocked_clients", s.waits.count()+s.pause.suspended())
	tracking, _, _, _ := s.tracking.counts()
	w.Both("tracking_clients", tracking, "rldb_tracking_clients", "Clients that use CLIENT TRACKING.")
	timed, keys, untilGone := s.waits.census()
	w.Field("clients_in_timeout_table", timed)
	w.Field("total_blocking_keys", keys)
	w.Field("total_blocking_keys_on_nokey", untilGone)
}

// scripts writes the numbers of scripts and the memory of their texts. The memory of the interpreters is
// part of Go's heap, and is not known.
func (w *infoWriter) scripts() {
	all := &w.srv.admin.scripts
	scripts, size := all.counts()
	libraries, functions, code := all.libraries.counts()
	w.Constants("used_memory_lua:0 used_memory_vm_eval:0 used_memory_lua_human:0B")
	w.Field("used_memory_scripts_eval", size)
	w.Field("number_of_cached_scripts", scripts)
	w.Field("number_of_functions", functions)
	w.Field("number_of_libraries", libraries)
	w.Constants("used_memory_vm_functions:0 used_memory_vm_total:0 used_memory_vm_total_human:0B")
	w.Field("used_memory_functions", code)
	w.bytes("used_memory_scripts", int64(size+code))
}

func (w *infoWriter) memory() {
	s := w.srv
	m := s.memory()
	w.engine = &m.engine
	w.bytes("used_memory", m.used)
	w.Metric("rldb_memory_used_bytes", "What maxmemory is held against: data and clients' buffers.", m.used)
	w.bytes("used_memory_rss", m.rss)
	if m.rss > 0 {
		w.Metric("rldb_process_resident_bytes", "Memory that the process takes.", m.rss)
	}
	w.bytes("used_memory_peak", m.peak)
	w.Metric("rldb_memory_peak_bytes", "The most that rldb_memory_used_bytes was seen to be.", m.peak)
	w.Field("used_memory_peak_perc", percent(m.used, m.peak))
	w.Field("used_memory_overhead", m.used-m.dataset)
	w.Field("used_memory_startup", 0)
	w.Field("used_memory_dataset", m.dataset)
	w.Field("used_memory_dataset_perc", percent(m.dataset, m.used))
	w.Field("allocator_allocated", m.heapLive)
	w.Field("allocator_active", m.heapUsed)
	w.Field("allocator_resident", m.mapped)
	if m.system > 0 {
		w.bytes("total_system_memory", m.system)
	}
	w.scripts()
	w.bytes("maxmemory", s.Settings().MaxMemory)
	w.Metric("rldb_memory_max_bytes", "maxmemory; 0 is no limit.", s.Settings().MaxMemory)
	w.Field("maxmemory_policy", s.setting("maxmemory-policy", "noeviction"))
	w.overhead("allocator_frag", m.heapUsed, m.heapLive)
	w.overhead("allocator_rss", m.mapped, m.heapUsed)
	w.overhead("rss_overhead", m.rss, m.mapped)
	w.overhead("mem_fragmentation", m.rss, m.used)
	w.Field("mem_not_counted_for_evict", s.notCounted())
	w.Constants("mem_replication_backlog:0 mem_total_replication_buffers:0 " +
		"mem_clients_slaves:0")
	w.Both("mem_clients_normal", m.clients, "rldb_client_memory_bytes", "Memory of clients' buffers.")
	w.Field("mem_cluster_links", s.linkMemory())
	w.Constants("mem_aof_buffer:0 mem_allocator:go active_defrag_running:0 " +
		"lazyfree_pending_objects:0 lazyfreed_objects:0")
	if w.IsPage() {
		w.Metric("rldb_keys", "Keys that are stored.", s.store.Keys()+s.store.Dead())
	}
	w.Metric("rldb_engine_live_bytes", "Keys and values with what belongs to them.", m.engine.LiveBytes)
	w.Metric("rldb_engine_used_bytes", "Memory that the engine takes.", m.engine.UsedBytes)
	w.Metric("rldb_engine_disk_bytes", "Disk space that the engine takes.", m.engine.DiskBytes)
	if !s.opt.Durable {
		w.engineStats(m.engine)
	}
}

// overhead writes by how much a size exceeds another one, as a ratio and in bytes.
func (w *infoWriter) overhead(name string, size, base int64) {
	w.Field(name+"_ratio", hundredths(float64(size)/float64(max(base, 1))))
	w.Field(name+"_bytes", size-base)
}

// linkMemory returns the bytes that wait to be sent to other members.
func (s *Server) linkMemory() (n int64) {
	if s.cluster != nil {
		for _, l := range s.cluster.Links() {
			n += l.Allocated
		}
	}
	return n
}

// engineStats writes the engine's own fields.
func (w *infoWriter) engineStats(of engine.Stats) {
	for _, f := range of.Extra {
		w.Both("rldb_engine_"+f.Name, f.Value,
			"rldb_engine_figure", "Figures of the engine's own, by name.", "name", f.Name)
	}
}

func (w *infoWriter) replication() {
	w.Constants("role:master connected_slaves:0 master_failover_state:no-failover")
	w.Field("master_replid", w.srv.admin.replID)
	w.Constants("master_replid2:0000000000000000000000000000000000000000 master_repl_offset:0 second_repl_offset:-1 " +
		"repl_backlog_active:0 repl_backlog_size:1048576 repl_backlog_first_byte_offset:0 repl_backlog_histlen:0")
}

func (w *infoWriter) cpu() {
	user, system := cpuTime()
	userText, systemText := strconv.FormatFloat(user.Seconds(), 'f', 6, 64), strconv.FormatFloat(system.Seconds(), 'f', 6, 64)
	w.Field("used_cpu_sys", systemText)
	w.Field("used_cpu_user", userText)
	w.Metric("rldb_process_cpu_seconds_total", "CPU time of the process.", user, "mode", "user")
	w.Metric("rldb_process_cpu_seconds_total", "CPU time of the process.", system, "mode", "system")
	w.Metric("rldb_goroutines", "Goroutines that exist.", runtime.NumGoroutine())
	w.Constants("used_cpu_sys_children:0.000000 used_cpu_user_children:0.000000")
	// Any thread may run commands, so the whole process stands for Redis's main thread.
	w.Field("used_cpu_sys_main_thread", systemText)
	w.Field("used_cpu_user_main_thread", userText)
}

func (w *infoWriter) keyspace() {
	var all int64
	for number := range uint8(replica.Databases) {
		switch d := w.srv.heldAs(number); {
		case replica.ByName(d):
			all += w.database(number, w.srv.countKeys(w.mine.In(d)))
		case w.shows(replica.KeyIn(d, nil).Slot):
			all += w.database(number, w.srv.countKeys(replica.Database(d)))
		}
	}
	w.Metric("rldb_keys_expiring", "Keys that have an expiry.", all)
}

// shows reports whether this node counts the keys of the database in a slot. Clients of a cluster add up the
// figures of all primaries. With forward a client asks only one node, so each owner counts its copy.
func (w *infoWriter) shows(slot uint16) bool {
	v := w.view
	return v == nil || v.advertised(slot) || w.srv.Settings().Forward && !v.placeholder && v.owned.Has(slot)
}

// database writes the line of a database, unless it is empty. It returns the number of its keys that
// have an expiry.
func (w *infoWriter) database(d uint8, c keyCounts) (expiring int64) {
	if c.keys == 0 {
		return 0
	}
	var ttl int64
	if c.expiring > 0 {
		// The sum is modulo 2^64. The difference is small enough to be correct again.
		ttl = max(0, (c.sum-c.expiring*w.srv.store.Now(w.now))/c.expiring)
	}
	w.Field("db"+strconv.Itoa(int(d)), fmt.Sprintf("keys=%d,expires=%d,avg_ttl=%d", c.keys, c.expiring, ttl))
	return c.expiring
}

func percent(part, whole int64) string {
	return hundredths(100*float64(part)/float64(max(whole, 1))) + "%"
}
