package command

import (
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/metrics"
)

// infoOf parses the text of INFO. It returns the titles in order and the fields by name.
func infoOf(t *testing.T, text string) (titles []string, fields map[string]string) {
	t.Helper()
	fields = map[string]string{}
	if text != "" && !strings.HasSuffix(text, "\r\n") || strings.Count(text, "\n") != strings.Count(text, "\r\n") {
		t.Fatalf("lines do not end in CR LF: %q", text)
	}
	for i, section := range strings.Split(text, "\r\n\r\n") {
		for j, line := range strings.Split(strings.TrimSuffix(section, "\r\n"), "\r\n") {
			if title, ok := strings.CutPrefix(line, "# "); ok != (j == 0) {
				t.Fatalf("section %d: %q", i, section)
			} else if ok {
				titles = append(titles, title)
				continue
			}
			name, value, ok := strings.Cut(line, ":")
			if _, doubled := fields[name]; !ok || doubled {
				t.Fatalf("line %q is not a field, or a duplicate", line)
			}
			fields[name] = value
		}
	}
	return titles, fields
}

func TestInfoSections(t *testing.T) {
	n := startAdminNode(t)
	c := n.dial(2)
	c.do("set", "k", "v") // so that the section keyspace is not empty
	const usual = "Server Clients Memory Persistence Stats Replication CPU Modules Errorstats Cluster Keyspace"
	const all = "Server Clients Memory Persistence Stats Replication CPU Modules Commandstats Errorstats Latencystats Cluster Keyspace"
	for words, want := range map[string]string{
		"info":                       usual,
		"INFO DEFAULT":               usual,
		"info default nosuch":        usual,
		"info all":                   all,
		"info Everything":            all,
		"info commandstats default":  strings.Replace(usual, "Errorstats", "Commandstats Errorstats", 1),
		"info cpu Server SERVER":     "Server CPU",
		"info modules":               "Modules",
		"info latencystats keyspace": "Latencystats Keyspace",
	} {
		titles, _ := infoOf(t, c.text(strings.Fields(words)...))
		if got := strings.Join(titles, " "); got != want {
			t.Errorf("%s has sections %s, want %s", words, got, want)
		}
	}
	if got := c.do("info", "nosuch"); got != "$0\r\n\r\n" {
		t.Errorf("INFO nosuch: %q", got)
	}
	c3 := n.dial(3)
	if got := c3.do("info", "modules"); got != "=15\r\ntxt:# Modules\r\n\r\n" {
		t.Errorf("INFO modules in RESP3: %q", got)
	}
	if got := c3.do("info", ""); got != "=4\r\ntxt:\r\n" {
		t.Errorf("INFO '' in RESP3: %q", got)
	}
}

// TestInfoFields checks the fields that redis_exporter, RedisInsight and other tools read.
func TestInfoFields(t *testing.T) {
	n := startAdminNode(t, func(s *Settings) { s.MaxMemory = 1 << 30 })
	c := n.dial(2)
	c.do("set", "k", "v")
	c.do("set", "lock", "v")
	c.do("eval", luaExpire, "1", "lock", "v", "100")
	c.do("nosuch")
	_, f := infoOf(t, c.text("info", "everything"))
	for name, want := range map[string]string{
		"redis_version": `7\.2\.4`, "rldb_version": `0\.0\.1`, "rldb_engine": "memory", "redis_mode": "standalone", "os": `\w+ \w+`,
		"arch_bits": "64|32", "process_id": strconv.Itoa(os.Getpid()), "run_id": "[0-9a-f]{40}", "tcp_port": "7777",
		"uptime_in_seconds": `\d+`, "uptime_in_days": "0", "hz": "10", "config_file": "/etc/rldb.json", "executable": ".+",
		"connected_clients": "1", "maxclients": "10000", "blocked_clients": "0", "tracking_clients": "0",
		"client_recent_max_input_buffer": `\d+`, "client_recent_max_output_buffer": `\d+`,
		"used_memory": `[1-9]\d*`, "used_memory_human": `\d+(\.\d\d)?[BKM]`, "used_memory_rss": `[1-9]\d{6,}`,
		"used_memory_peak": `[1-9]\d*`, "used_memory_lua": "0", "used_memory_overhead": `\d+`, "used_memory_dataset": `[1-9]\d*`,
		"maxmemory": "1073741824", "maxmemory_human": `1\.00G`, "maxmemory_policy": "noeviction", "mem_fragmentation_ratio": `\d+\.\d\d`,
		"number_of_cached_scripts": "1", "mem_allocator": "go", "used_memory_peak_perc": `\d+\.\d\d%`,
		"loading": "0", "rdb_changes_since_last_save": "3", "rdb_bgsave_in_progress": "0", "rdb_last_save_time": `\d{10}`,
		"rdb_last_bgsave_status": "ok", "aof_enabled": "0", "aof_rewrite_in_progress": "0", "aof_last_write_status": "ok",
		"total_connections_received": "1", "total_commands_processed": "5", "instantaneous_ops_per_sec": `\d+`,
		"total_net_input_bytes": `[1-9]\d*`, "total_net_output_bytes": `[1-9]\d*`, "instantaneous_input_kbps": `\d+\.\d\d`,
		"instantaneous_output_kbps": `\d+\.\d\d`, "rejected_connections": "0", "expired_keys": "0", "evicted_keys": "0",
		"keyspace_hits": "1", "keyspace_misses": "0", "pubsub_channels": "0", "pubsub_patterns": "0", "total_error_replies": "1",
		"role": "master", "connected_slaves": "0", "master_replid": "[0-9a-f]{40}", "master_repl_offset": "0",
		"used_cpu_sys": `\d+\.\d{6}`, "used_cpu_user": `\d+\.\d{6}`, "cluster_enabled": "0",
		"db0":                          `keys=2,expires=1,avg_ttl=(100000|\d{5})`,
		"cmdstat_set":                  `calls=2,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=0`,
		"latency_percentiles_usec_set": `p50=\d+\.\d{3},p99=\d+\.\d{3},p99.9=\d+\.\d{3}`, "errorstat_ERR": "count=1",
	} {
		if value, ok := f[name]; !ok || !regexp.MustCompile("^("+want+")$").MatchString(value) {
			t.Errorf("%s is %q (there: %v), want %s", name, value, ok, want)
		}
	}
}

// TestInfoStatFirstMatch checks texts for which redis-cli --stat uses the first occurrence in INFO.
func TestInfoStatFirstMatch(t *testing.T) {
	c := startAdminNode(t).dial(2)
	c.do("set", "k", "v")
	text := c.text("info")
	for _, name := range strings.Fields("db0:keys used_memory connected_clients blocked_clients total_commands_processed " +
		"total_connections_received bgsave_in_progress aof_rewrite_in_progress loading") {
		i := strings.Index(text, name)
		rest := text[i+len(name):]
		if i < 0 || rest[0] != ':' && rest[0] != '=' {
			t.Errorf("the first %q is followed by %.20q", name, rest)
		}
	}
}

// TestInfoCounts checks the counters for commands, errors, hits and misses, in transactions too,
// and that CONFIG RESETSTAT resets them.
func TestInfoCounts(t *testing.T) {
	n := startAdminNode(t)
	c := n.dial(2)
	fields := func() map[string]string {
		_, f := infoOf(t, c.text("info", "everything"))
		return f
	}
	c.do("set", "k", "v")
	c.do("get", "k")
	c.do("get", "nosuch")
	c.do("incr", "k")           // fails
	c.do("get")                 // rejected
	c.do("memory", "usage", "") // looks up a key that does not exist
	c.do("memory", "usage", "k", "x", "y")
	c.do("multi")
	c.do("get", "k")
	c.do("get", "k")
	c.do("exec")
	f := fields()
	for name, want := range map[string]string{
		"keyspace_hits": "3", "keyspace_misses": "2", "total_error_replies": "3", "errorstat_ERR": "count=3",
		"total_commands_processed": "10",
	} {
		if f[name] != want {
			t.Errorf("%s is %s, want %s", name, f[name], want)
		}
	}
	for name, want := range map[string]string{
		"cmdstat_get": "calls=4,.*,rejected_calls=1,failed_calls=0", "cmdstat_incr": "calls=1,.*,rejected_calls=0,failed_calls=1",
		"cmdstat_memory|usage": "calls=2,.*,rejected_calls=0,failed_calls=1",
	} {
		if !regexp.MustCompile("^" + want + "$").MatchString(f[name]) {
			t.Errorf("%s is %q, want %s", name, f[name], want)
		}
	}
	c.do("config", "resetstat")
	f = fields()
	for name, want := range map[string]string{
		"keyspace_hits": "0", "total_error_replies": "0", "errorstat_ERR": "", "total_commands_processed": "1",
		"total_connections_received": "0", "cmdstat_get": "", "latency_percentiles_usec_get": "",
	} {
		if f[name] != want {
			t.Errorf("after CONFIG RESETSTAT %s is %q, want %q", name, f[name], want)
		}
	}
	if in, _ := strconv.Atoi(f["total_net_input_bytes"]); in <= 0 || in > 200 {
		t.Errorf("after CONFIG RESETSTAT total_net_input_bytes is %d", in)
	}
}

func TestHumanBytes(t *testing.T) {
	for n, want := range map[int64]string{
		0: "0B", 1023: "1023B", 1024: "1.00K", 1536: "1.50K", 1 << 20: "1.00M", 25276502016: "23.54G", 1 << 40: "1.00T", 1 << 50: "1.00P",
		1 << 60: "1024.00P",
	} {
		if got := humanBytes(n); got != want {
			t.Errorf("%d bytes are %s, want %s", n, got, want)
		}
	}
}

// TestMetrics checks the figures for Prometheus that INFO writes in another form, or not at all.
func TestMetrics(t *testing.T) {
	n := startAdminNode(t)
	c := n.dial(2)
	for _, words := range []string{"set k v", "get k", "get nosuch", "incr k", "get", "ping"} {
		c.do(strings.Fields(words)...)
	}
	r := metrics.NewPage()
	n.srv.Metrics(r)
	page, keys := r.Page(), "rldb_keys 1"
	if byCoordinator() {
		keys = "rldb_keys 2" // INCR has moved the key to the log, and has left a tombstone
	}
	for _, want := range []string{
		`rldb_build_info{version="0.0.1",redis_version="7.2.4",engine="memory",go_version="go[^"]*",commit=""} 1`, "rldb_uptime_seconds [0-9.e-]+",
		"rldb_keyspace_hits_total 1", "rldb_keyspace_misses_total 1", `rldb_error_replies_total{code="ERR"} 2`,
		"rldb_memory_used_bytes [1-9].*", "rldb_memory_peak_bytes [1-9].*", `rldb_process_cpu_seconds_total{mode="user"} [0-9.e-]+`,
		"rldb_process_resident_bytes [1-9].*", "rldb_goroutines [1-9].*", keys, "rldb_keys_expiring 0",
		`rldb_commands_total{cmd="get"} 2`, `rldb_commands_rejected_total{cmd="get"} 1`, `rldb_commands_failed_total{cmd="get"} 0`,
		`rldb_commands_failed_total{cmd="incr"} 1`, `rldb_command_duration_seconds_bucket{cmd="get",le="17.179869183"} 2`,
		`rldb_command_duration_seconds_sum{cmd="get"} [0-9.e-]+`, `rldb_command_duration_seconds_count{cmd="get"} 2`,
	} {
		if !regexp.MustCompile("(?m)^" + want + "$").MatchString(page) {
			t.Errorf("there is no line %s", want)
		}
	}
	var names []string
	for _, m := range regexp.MustCompile(`(?m)^rldb_commands_total{cmd="(.*)"}`).FindAllStringSubmatch(page, -1) {
		names = append(names, m[1])
	}
	if got := strings.Join(names, " "); got != "get incr ping set" {
		t.Errorf("commands %s", got)
	}
	last := 0
	steps := regexp.MustCompile(`(?m)^rldb_command_duration_seconds_bucket{cmd="get",le=".*"} (\d+)$`).FindAllStringSubmatch(page, -1)
	for _, m := range steps {
		calls, _ := strconv.Atoi(m[1])
		if calls < last || len(steps) != len(durationSteps)+1 {
			t.Errorf("the steps are %q", steps)
		}
		last = calls
	}
}

// TestInfoTraffic checks the counters of denials, of reads and writes, and of the connection loops.
func TestInfoTraffic(t *testing.T) {
	n := startAdminNode(t)
	c, user := n.dial(2), n.dial(2)
	c.do("acl", "setuser", "u", "on", ">p", "+get", "+publish", "~own", "resetchannels")
	user.do("auth", "u", "p")
	c.do("config", "resetstat")
	for times, command := range []string{"auth u wrong", "dbsize", "get other", "publish c m"} {
		for range times + 1 {
			user.do(adminWords(command)...)
		}
	}
	_, f := infoOf(t, c.text("info"))
	want := map[string]string{
		"acl_access_denied_auth": "1", "acl_access_denied_cmd": "2", "acl_access_denied_key": "3",
		"acl_access_denied_channel": "4", "total_reads_processed": "11", "total_writes_processed": "11",
	}
	if runtime.GOOS == "linux" {
		want["eventloop_cycles"], want["eventloop_duration_sum"] = `[1-9]\d`, `[1-9]\d*`
	}
	for name, want := range want {
		if !regexp.MustCompile("^" + want + "$").MatchString(f[name]) {
			t.Errorf("%s is %q, want %s", name, f[name], want)
		}
	}
}
