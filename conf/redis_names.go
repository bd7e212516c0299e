package conf

import (
	"slices"
	"strconv"
	"strings"
)

// This file classifies the directives of Redis 7.2 and Valkey 8 that are not keys of the table.

// ignoredNames are the directives that have no meaning here, whatever their value is.
var ignoredNames = strings.Fields(strings.Join([]string{
	// Snapshots and the append-only file. The engines have their own files.
	`dbfilename rdbcompression rdbchecksum rdb-del-sync-files rdb-save-incremental-fsync rdb-key-save-delay
	rdb-version-check stop-writes-on-bgsave-error sanitize-dump-payload appendfilename appenddirname
	no-appendfsync-on-rewrite auto-aof-rewrite-percentage auto-aof-rewrite-min-size aof-load-truncated
	aof-use-rdb-preamble aof-timestamp-enabled aof-rewrite-incremental-fsync aof-disable-auto-gc key-load-delay
	loading-process-events-interval-bytes shutdown-on-sigint shutdown-on-sigterm`,

	// Redis's replication.
	`repl-backlog-size repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync
	repl-diskless-sync-delay repl-diskless-sync-max-replicas repl-ping-replica-period repl-ping-slave-period
	repl-timeout replica-announce-ip replica-announce-port replica-announced replica-ignore-disk-write-errors
	replica-ignore-maxmemory replica-lazy-flush replica-priority replica-read-only replica-serve-stale-data
	slave-announce-ip slave-announce-port slave-ignore-maxmemory slave-lazy-flush slave-priority slave-read-only
	slave-serve-stale-data min-replicas-max-lag min-slaves-max-lag propagation-error-behavior
	dual-channel-replication-enabled lua-replicate-commands`,

	// Redis's cluster bus and failover.
	`cluster-config-file cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down
	cluster-allow-replica-migration cluster-announce-human-nodename cluster-blacklist-ttl cluster-link-sendbuf-limit
	cluster-manual-failover-timeout cluster-migration-barrier cluster-ping-interval cluster-replica-no-failover
	cluster-replica-validity-factor cluster-require-full-coverage cluster-slave-no-failover
	cluster-slave-validity-factor cluster-slot-stats-enabled`,

	// Tuning of memory, threads and the process.
	`activedefrag active-defrag-cycle-max active-defrag-cycle-min active-defrag-cycle-us active-defrag-ignore-bytes
	active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort
	activerehashing dynamic-hz jemalloc-bg-thread disable-thp maxmemory-eviction-tenacity lazyfree-lazy-eviction
	lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush
	set-max-listpack-entries set-max-listpack-value list-max-ziplist-entries list-max-ziplist-value
	io-threads-do-reads events-per-io-thread prefetch-batch-max-size max-new-connections-per-cycle
	max-new-tls-connections-per-cycle server-cpulist server_cpulist bio-cpulist bio_cpulist bgsave-cpulist
	bgsave_cpulist aof-rewrite-cpulist aof_rewrite_cpulist oom-score-adj oom-score-adj-values`,

	// Logs, statistics and debugging.
	`always-show-logo set-proc-title proc-title-template syslog-ident syslog-facility log-timestamp-format
	hide-user-data-from-log ignore-warnings crash-log-enabled crash-memcheck-enabled use-exit-on-panic
	watchdog-period debug-context enable-debug-assert enable-module-command enable-protected-configs
	req-res-logfile latency-tracking latency-tracking-info-percentiles extended-redis-compatibility
	commandlog-request-larger-than commandlog-large-request-max-len commandlog-reply-larger-than
	commandlog-large-reply-max-len`,

	// Tuning of OpenSSL.
	`tls-dh-params-file tls-prefer-server-ciphers tls-session-caching tls-session-cache-size tls-session-cache-timeout`,
}, " "))

// multiWordNames are the directives with several arguments, apart from the keys that are lists.
var multiWordNames = strings.Fields(`save user rename-command replicaof slaveof loadmodule sentinel tls-protocols
	oom-score-adj-values latency-tracking-info-percentiles shutdown-on-sigint shutdown-on-sigterm`)

// rule describes a directive that some values make harmless, and that is refused with all others.
type rule struct {
	names    string // the name and its aliases
	harmless func(c *Config, value string) bool
	why      string // why it is refused, and what to do
}

const noModules = "rldb has no modules"

var rules = []rule{
	{"daemonize", func(c *Config, value string) bool { return value == "no" || value == "yes" && c.NotifySocket != "" },
		"rldb stays in the foreground: set it to no, or add --daemonize no"},
	{"replicaof slaveof", is("no one", ""),
		"rldb is no replica of Redis: for more copies of the data, run a cluster"},
	{"min-replicas-to-write min-slaves-to-write", enoughCopies,
		"rldb has no replicas to wait for: set it to 0, or run a cluster in which w is greater"},
	{"loadmodule", is(), noModules},
	{"sentinel", is(), "rldb cannot run as a sentinel: a cluster needs none, and sentinel-name serves clients of Sentinel"},
	{"import-mode", is("no"), "rldb always removes expired keys"},
	{"syslog-enabled", is("no"), "rldb logs to standard error or to logfile"},
	{"enable-debug-command", is("yes", "no"), "DEBUG is for all clients or for none: set it to yes or no"},
	{"client-default-resp", is("2"), "a connection begins with RESP2"},
	{"locale-collate", is("", "c", "posix", "c.utf-8", "c.utf8"), "rldb compares strings by their bytes"},
	{"bind-source-addr", is(""), "the system chooses the address of outgoing connections"},
	{"socket-mark-id", is("0"), "rldb does not mark its sockets"},
	{"unixsocketgroup", is(""), "the socket has the group of the process"},
	{"cluster-announce-client-ipv4", is(""), separateAddresses},
	{"cluster-announce-client-ipv6", is(""), separateAddresses},
	{"tls-replication", func(c *Config, value string) bool { return value == "no" || !c.Cluster || c.TLSCluster },
		"copies travel between the members of the cluster: set tls-cluster to encrypt them"},
	{"tls-protocols", func(_ *Config, value string) bool { return value == "" || strings.Contains(value, "tlsv1.2") },
		"rldb always accepts TLS 1.2 and 1.3"},
	{"tls-ciphers", is(""), fixedCiphers},
	{"tls-ciphersuites", is(""), fixedCiphers},
	{"tls-ca-cert-dir", is(""), "put the certificates into one file, and name it in tls-ca-cert-file"},
	{"tls-key-file-pass", is(""), encryptedKey},
	{"tls-client-key-file-pass", is(""), encryptedKey},
}

const (
	separateAddresses = "set advertise for clients, and peer-advertise for members"
	fixedCiphers      = "rldb uses the ciphers of Go's TLS, which cannot be chosen"
	encryptedKey      = "rldb reads no encrypted keys: remove the password with openssl pkey"
)

// is accepts some values, which must be in lower case.
func is(values ...string) func(*Config, string) bool {
	return func(_ *Config, value string) bool { return slices.Contains(values, value) }
}

// enoughCopies reports whether each write reaches a number of further nodes before its reply.
func enoughCopies(c *Config, replicas string) bool {
	n, err := strconv.Atoi(replicas)
	return err == nil && (n == 0 || c.Cluster && 0 < n && n < c.W)
}

// findRule returns the rule of a directive, or nil.
func findRule(name string) *rule {
	for i := range rules {
		for alias := range strings.FieldsSeq(rules[i].names) {
			if alias == name {
				return &rules[i]
			}
		}
	}
	return nil
}

// refusal returns the reason for which a directive is refused, or "".
func (r *rule) refusal(c *Config, d directive) string {
	if r.harmless(c, d.value()) {
		return ""
	}
	return "not supported: " + r.why
}

// value returns the arguments in lower case.
func (d directive) value() string { return strings.ToLower(strings.Join(d.args, " ")) }
