package conf

import (
	"cmp"
	"errors"
	"iter"
	"math"
	"strings"
	"time"
)

// row describes one key.
type row struct {
	name   string // Redis's own, if Redis has the key
	alias  string // a second name, or ""
	shows  string // the key whose field it shows in another form, or ""
	def    string // the default, as text; "" for a fixed key
	live   bool   // CONFIG SET can change it
	waits  bool   // the change waits for a disk: see Live.Guard
	secret bool   // faults do not show its value
	kind   kind
	doc    string // one line of help
}

// section is a group of rows in the help.
type section struct {
	title string
	rows  []row
}

// table describes all keys. To add a key, add a field to Config and a row here.
var table = tableOf(new(Config))

// tableOf returns the table whose kinds read and set the fields of c.
func tableOf(c *Config) []section {
	return []section{
		{"Network", networkKeys(c)},
		{"Access", accessKeys(c)},
		{"Limits", limitKeys(c)},
		{"Data", dataKeys(c)},
		{"Engines", engineKeys(c)},
		{"Encodings (what OBJECT ENCODING shows; the data does not depend on them)", encodingKeys(c)},
		{"Cluster", clusterKeys(c)},
		{"Addresses in a cluster, by Redis's names", announceKeys(c)},
		{"Back-ups", backupKeys(c)},
		{"Monitoring", monitoringKeys(c)},
		{"Process", processKeys(c)},
		{"Facts (shown by CONFIG GET, cannot be changed)", facts(c)},
	}
}

// rows ranges over all rows of a table.
func rows(table []section) iter.Seq[*row] {
	return func(yield func(*row) bool) {
		for i := range table {
			for j := range table[i].rows {
				if !yield(&table[i].rows[j]) {
					return
				}
			}
		}
	}
}

// find returns the row with a name or alias, or nil.
func find(name string) *row {
	for r := range rows(table) {
		if name != "" && (name == r.name || name == r.alias) {
			return r
		}
	}
	return nil
}

// of returns the kind that reads and sets the key in c.
func (r *row) of(c *Config) kind {
	for same := range rows(tableOf(c)) {
		if same.name == r.name {
			return same.kind
		}
	}
	return r.kind // not reached
}

// sharesField reports whether another row, which may be nil, sets the same field.
func (r *row) sharesField(other *row) bool {
	return other != nil && cmp.Or(r.shows, r.name) == cmp.Or(other.shows, other.name)
}

func (r *row) isFixed() bool {
	_, ok := r.kind.(fixed)
	return ok
}

func networkKeys(c *Config) []row {
	return []row{
		{name: "bind", def: "127.0.0.1", kind: addresses{&c.Bind},
			doc: "addresses to listen on; without any, only the unix socket is open"},
		{name: "port", def: "6379", kind: number[int]{&c.Port, 1, 0, maxPort},
			doc: "TCP port; 0 picks a free one, or opens none if tls-port is set"},
		{name: "unixsocket", kind: file(&c.UnixSocket),
			doc: "path of a unix socket to listen on"},
		{name: "unixsocketperm", def: "0", kind: octal{&c.UnixSocketPerm},
			doc: "permission bits of the unix socket; 0 leaves them to the umask"},
		{name: "tcp-backlog", def: "511", kind: number[int]{&c.TCPBacklog, 1, 0, math.MaxInt32},
			doc: "most connections that wait to be accepted"},
		{name: "tcp-keepalive", def: "300", live: true, kind: seconds(&c.TCPKeepalive, 0, math.MaxInt32),
			doc: "time between probes on idle connections; 0 sends none"},
		{name: "timeout", def: "0", live: true, kind: seconds(&c.Timeout, 0, math.MaxInt32),
			doc: "idle time after which a client is disconnected; 0 for never"},
		{name: "maxclients", def: "10000", live: true, kind: number[int]{&c.MaxClients, 1, 1, math.MaxUint32},
			doc: "most connections at once"},
		{name: "io-threads", def: "0", kind: number[int]{&c.IOThreads, 1, 0, 128},
			doc: "connection loops, each with a goroutine; 0 for one per core, at most 8"},
		{name: "io-gather-us", def: "150", live: true, kind: number[int]{&c.IOGather, 1, 0, 1000},
			doc: "longest pause, in microseconds, in which the requests of many busy clients gather; 0 for none"},
		{name: "io-uring", def: "yes", kind: yesNo{&c.IOUring},
			doc: "use Linux's io_uring where the system has it; with no, the node makes none of its system calls"},
	}
}

func accessKeys(c *Config) []row {
	return []row{
		{name: "protected-mode", def: "yes", live: true, kind: yesNo{&c.ProtectedMode},
			doc: "while there is no password, reject clients from other machines"},
		{name: "requirepass", live: true, secret: true, kind: word[Secret]{&c.Requirepass, "any text", isAny},
			doc: "password for AUTH; if it is empty, clients need none"},
		{name: "aclfile", kind: file(&c.ACLFile),
			doc: "file with users and their rules; it is read at the start and by ACL LOAD, and written by ACL SAVE"},
		{name: "acl-pubsub-default", def: "resetchannels", live: true,
			kind: choice{&c.ACLPubsubDefault, []string{"allchannels", "resetchannels"}},
			doc:  "whether a new user may use all channels, or none"},
		{name: "acllog-max-len", def: "128", live: true, kind: number[int]{&c.ACLLogMaxLen, 1, 0, math.MaxInt64},
			doc: "most entries of ACL LOG"},
		{name: "masteruser", alias: "primaryuser", live: true, kind: word[string]{&c.MasterUser, "any text", isAny},
			doc: "user with which this node joins a cluster and rldb ping logs in; the default user if it is empty"},
		{name: "masterauth", alias: "primaryauth", live: true, secret: true, kind: word[Secret]{&c.MasterAuth, "any text", isAny},
			doc: "its password; requirepass if it is empty"},
		{name: "tls-port", def: "0", kind: number[int]{&c.TLSPort, 1, 0, maxPort},
			doc: "TCP port with TLS; 0 opens none"},
		{name: "tls-cert", alias: "tls-cert-file", live: true, waits: true, kind: file(&c.TLSCert),
			doc: "PEM file with the server's certificate chain; the node notices when the file is renewed"},
		{name: "tls-key", alias: "tls-key-file", live: true, waits: true, kind: file(&c.TLSKey),
			doc: "PEM file with the certificate's private key"},
		{name: "tls-ca", alias: "tls-ca-cert-file", live: true, waits: true, kind: file(&c.TLSCA),
			doc: "PEM file with the authorities that sign the certificates of clients and members"},
		{name: "tls-auth-clients", def: "yes", live: true, waits: true,
			kind: choice{&c.TLSAuthClients, []string{"yes", "no", "optional"}},
			doc: "with tls-ca: whether clients need a certificate that it signed; " +
				"optional checks only those that clients send; members always need one"},
		{name: "tls-client-cert", alias: "tls-client-cert-file", live: true, waits: true, kind: file(&c.TLSClientCert),
			doc: "PEM file with the certificate for connections to members; without it, tls-cert is used"},
		{name: "tls-client-key", alias: "tls-client-key-file", live: true, waits: true, kind: file(&c.TLSClientKey),
			doc: "PEM file with the private key of tls-client-cert"},
	}
}

func limitKeys(c *Config) []row {
	return []row{
		{name: "proto-max-bulk-len", def: "512mb", live: true, kind: size{&c.ProtoMaxBulkLen, 1 << 20, math.MaxInt64},
			doc: "largest argument of a command"},
		{name: "max-inline", def: "64kb", kind: size{&c.MaxInline, 1 << 10, 1 << 20},
			doc: "longest command that is sent as a plain line"},
		{name: "max-args", def: "1048576", kind: number[int]{&c.MaxArgs, 1, 16, math.MaxInt32},
			doc: "most arguments of a command"},
		{name: "lua-time-limit", alias: "busy-reply-threshold", def: "5000", live: true,
			kind: number[int]{&c.LuaTimeLimit, 1, 0, math.MaxInt64},
			doc:  "time after which a script is ended, in milliseconds; 0 for never; in a cluster it is at most 100"},
		{name: "client-query-buffer-limit", def: "1gb", live: true,
			kind: size{&c.ClientQueryBufferLimit, 1 << 20, math.MaxInt64},
			doc:  "most bytes of commands that one client has waiting"},
		{name: "client-output-buffer-limit", def: "normal 1gb 0 0 replica 256mb 64mb 60 pubsub 32mb 8mb 60", live: true,
			kind: outputLimits{&c.ClientOutputBufferLimit},
			doc:  "disconnect a client that leaves more than HARD bytes of replies unread, or SOFT bytes for SECONDS"},
		{name: "tracking-table-max-keys", def: "1000000", live: true,
			kind: number[int]{&c.TrackingTableMaxKeys, 1, 0, math.MaxInt64},
			doc:  "most keys that are remembered for clients which cache values; 0 for as many as fit into 512mb"},
		{name: "maxmemory-clients", def: "auto", live: true, kind: share{&c.MaxmemoryClients},
			doc: "most memory for the buffers of all clients; auto is a quarter of the machine's memory, at least 1gb; " +
				"a percentage is of maxmemory, or of the machine's memory if maxmemory is 0"},
	}
}

func dataKeys(c *Config) []row {
	return []row{
		{name: "engine", def: "bitcask", kind: choice{&c.Engine, []string{"memory", "bitcask", "lsm"}},
			doc: "storage: memory only; log files, with all keys in memory; or sorted files, for data larger than memory"},
		{name: "dir", def: "data", kind: directory{&c.Dir, c.WorkDir},
			doc: "data directory, created if it does not exist; a cluster node also stores its identity there"},
		{name: "fsync", alias: "appendfsync", def: "everysec", live: true, waits: true,
			kind: choice{&c.Fsync, []string{"always", "everysec", "no"}},
			doc: "when writes are forced to the disk: before the reply, once a second, or when the system decides; " +
				"it matters only if the power fails or the system crashes"},
		{name: "maxmemory", def: "0", live: true, kind: size{&c.Maxmemory, 0, math.MaxInt64},
			doc: "most memory for data and the buffers of clients; 0 for no limit"},
		{name: "maxmemory-policy", def: "noeviction", live: true, kind: choice{&c.MaxmemoryPolicy, []string{"volatile-lru", "volatile-lfu",
			"volatile-random", "volatile-ttl", "allkeys-lru", "allkeys-lfu", "allkeys-random", "noeviction"}},
			doc: "which keys are removed at maxmemory; with noeviction, writes are rejected"},
		{name: "maxmemory-samples", def: "5", live: true, kind: number[int]{&c.MaxmemorySamples, 1, 1, math.MaxInt32},
			doc: "keys that are compared for each one that is removed; more than 64 count as 64"},
		{name: "lfu-log-factor", def: "10", live: true, kind: number[int]{&c.LFULogFactor, 1, 0, math.MaxInt32},
			doc: "the greater it is, the more accesses a step of a key's counter takes"},
		{name: "lfu-decay-time", def: "1", live: true, kind: number[int]{&c.LFUDecayTime, 1, 0, math.MaxInt32},
			doc: "minutes without an access after which that counter loses a step; 0 for never"},
		{name: "notify-keyspace-events", live: true, kind: events{&c.NotifyKeyspaceEvents},
			doc: "what is published about changes of keys: K and E choose the channels, the other letters the " +
				"kinds of events, and A most of these"},
		{name: "stream-node-max-entries", def: "100", live: true,
			kind: number[int]{&c.StreamNodeMaxEntries, 1, 0, math.MaxInt64},
			doc:  "most entries of a block of a stream, which is what XTRIM with ~ deletes; 0 for no limit"},
		{name: "stream-node-max-bytes", def: "4kb", live: true, kind: size{&c.StreamNodeMaxBytes, 0, math.MaxInt64},
			doc: "most bytes of such a block; 0 or more than 64kb stands for 64kb"},
	}
}

func engineKeys(c *Config) []row {
	return []row{
		{name: "bitcask-segment-size", def: "128mb", kind: size{&c.BitcaskSegmentSize, 1 << 10, 1 << 30},
			doc: "size of a complete log file; the bound on disk use is a multiple of it"},
		{name: "bitcask-merge-rate", def: "32mb", kind: size{&c.BitcaskMergeRate, 1 << 10, math.MaxInt64},
			doc: "bytes per second that merging may read and write, unless the disk would fill up faster"},
		{name: "bitcask-scrub-rate", def: "2mb", kind: size{&c.BitcaskScrubRate, 0, math.MaxInt64},
			doc: "bytes per second of the files that are verified in the background; 0 for none"},
		{name: "bitcask-tail-size", def: "4mb", kind: size{&c.BitcaskTailSize, 1 << 10, 1 << 30},
			doc: "most bytes that wait to be written to the system; further writes wait for it"},
		{name: "bitcask-threads", def: "16", kind: number[int]{&c.BitcaskThreads, 1, 1, 4096},
			doc: "most reads from the disk at once, and most writes that wait for it"},
		{name: "bitcask-value-cache", def: "128mb", kind: size{&c.BitcaskValueCache, 0, math.MaxInt64},
			doc: "memory for values that were read or changed lately; with 0 a change writes its whole value"},
		{name: "lsm-block-cache", def: "64mb", kind: size{&c.LSMBlockCache, 1 << 20, math.MaxInt64},
			doc: "memory for blocks that were read"},
		{name: "lsm-memtable-size", def: "16mb", kind: size{&c.LSMMemtableSize, 1 << 20, 1 << 30},
			doc: "memory of one table of new writes; there are up to four"},
		{name: "lsm-threads", def: "0", kind: number[int]{&c.LSMThreads, 1, 0, 4096},
			doc: "most reads at once, and as many reads for writes; 0 for 4 per core, at least 8"},
	}
}

func clusterKeys(c *Config) []row {
	return []row{
		{name: "cluster-enabled", alias: "cluster", def: "no", kind: yesNo{&c.Cluster},
			doc: "take part in a cluster"},
		{name: "join", kind: nodes{&c.Join},
			doc: "nodes whose cluster to join, tried until it works; if none of them is in a cluster, they form one; " +
				"without a list, a new node forms a cluster of its own"},
		{name: "cluster-name", def: "rldb",
			kind: word[string]{&c.ClusterName, "1 to 64 letters, digits, dots, dashes and underscores", isClusterName},
			doc:  "name of the cluster; nodes with other names are rejected"},
		{name: "cluster-secret", secret: true, kind: word[Secret]{&c.ClusterSecret, "any text", isAny},
			doc: "secret that all members must have; it also encrypts gossip"},
		{name: "cluster-second-secret", secret: true, kind: word[Secret]{&c.ClusterSecondSecret, "any text", isAny},
			doc: "secret that is also accepted from members; only while cluster-secret changes"},
		{name: "cluster-secret-optional", def: "no", kind: yesNo{&c.ClusterSecretOptional},
			doc: "also accept members without a secret; only while a cluster gets its first one"},
		{name: "advertise", kind: hostPort{&c.Advertise},
			doc: "address of this node for clients; the default is the first of bind, or an address of this machine"},
		{name: "peer-advertise", kind: hostPort{&c.PeerAdvertise},
			doc: "address of the peer port for members; the default is the host of advertise"},
		{name: "peer-port", alias: "cluster-port", def: "0", kind: number[int]{&c.PeerPort, 1, 0, maxPort},
			doc: "TCP port for calls between nodes; 0 is port + 10000"},
		{name: "gossip-port", def: "0", kind: number[int]{&c.GossipPort, 1, 0, maxPort},
			doc: "TCP and UDP port of gossip; 0 is port + 20000"},
		{name: "tls-cluster", def: "no", kind: yesNo{&c.TLSCluster},
			doc: "encrypt calls between nodes, with tls-cert, tls-key and tls-ca; cluster-secret encrypts gossip"},
		{name: "tls-cluster-optional", def: "no", kind: yesNo{&c.TLSClusterOptional},
			doc: "accept calls of members both with and without TLS; only while tls-cluster changes"},
		{name: "n", def: "3", kind: number[int]{&c.N, 1, 1, maxCopies},
			doc: "owners of each key; the same on all nodes"},
		{name: "r", def: "2", kind: number[int]{&c.R, 1, 1, maxCopies},
			doc: "owners that must answer a read; the same on all nodes"},
		{name: "w", def: "2", kind: number[int]{&c.W, 1, 1, maxCopies},
			doc: "owners that must accept a write; the same on all nodes"},
		{name: "sloppy", def: "yes", kind: yesNo{&c.Sloppy},
			doc: "if an owner cannot be reached, another member takes its writes until it returns; the same on all nodes"},
		{name: "zone", alias: "availability-zone",
			kind: word[string]{&c.Zone, "up to 64 letters, digits, dots, dashes and underscores", isZone},
			doc:  "location of this node; the owners of a key are in different zones"},
		{name: "weight", def: "1", kind: number[int]{&c.Weight, 1, 1, 100},
			doc: "this node's share of the slots, relative to the weights of the others"},
		{name: "cluster-node-timeout", def: "500", live: true,
			kind: number[time.Duration]{&c.NodeTimeout, time.Millisecond, 50, 60000},
			doc:  "time without an answer after which a member is suspected; the same on all nodes"},
		{name: "repair-rate", def: "32mb", live: true, kind: size{&c.RepairRate, 1 << 10, math.MaxInt64},
			doc: "most bytes per second that this node moves to repair copies that differ"},
		{name: "rebalance-rate", def: "32mb", live: true, kind: size{&c.RebalanceRate, 1 << 10, math.MaxInt64},
			doc: "most bytes per second that this node moves for a change of the members"},
		{name: "tombstone-quiet", def: "60", kind: seconds(&c.TombstoneQuiet, 1, 86400),
			doc: "time for which all members must be reachable and idle before deleted and expired keys are forgotten; " +
				"use less than 60 only in tests, because deleted keys could return; the same on all nodes"},
		{name: "shutdown-timeout", def: "10", live: true, kind: seconds(&c.ShutdownTimeout, 0, math.MaxInt32),
			doc: "longest time for which a member with the memory engine delays its stop, while other members get its data"},
		{name: "forward", def: "no", live: true, kind: yesNoAll{yesNo{&c.Forward}, &c.ForwardAll},
			doc: "send commands to the owners of their keys in place of -MOVED, and allow databases 1 to 15; " +
				"for clients that know no cluster. With all, the cluster also looks like one server in commands on several slots or on all keys"},
		{name: "default-database", def: "0", kind: number[int]{&c.DefaultDatabase, 1, 0, 15},
			doc: "database that clients know as 0, while they know database 0 by this number; in a cluster their keys are then " +
				"in one slot, and it needs forward; the same on all nodes"},
		{name: "sentinel-name", live: true,
			kind: word[string]{&c.SentinelName, "up to 64 letters, digits, dots, dashes and underscores", isZone},
			doc:  "master name for which the node answers clients of Redis Sentinel; a cluster also needs forward"},
		{name: "cluster-nudge", def: "yes", live: true, kind: yesNo{&c.ClusterNudge},
			doc: "after a change, answer one command of each client that may not know of it with -MOVED"},
		{name: "slots-replicas", def: "no", live: true, kind: yesNo{&c.SlotsReplicas},
			doc: "CLUSTER SLOTS lists all owners of a slot, not only the primary"},
	}
}

func announceKeys(c *Config) []row {
	return []row{
		{name: "cluster-announce-ip", kind: host(&c.Advertise.Host),
			doc: "the host of advertise"},
		{name: "cluster-announce-port", def: "0", kind: number[int]{&c.Advertise.Port, 1, 0, maxPort},
			doc: "the port of advertise; 0 for the port that is open"},
		{name: "cluster-announce-tls-port", def: "0", kind: number[int]{&c.AdvertiseTLSPort, 1, 0, maxPort},
			doc: "TLS port that clients are told; 0 for the port that is open"},
		{name: "cluster-announce-bus-port", def: "0", kind: number[int]{&c.PeerAdvertise.Port, 1, 0, maxPort},
			doc: "the port of peer-advertise; 0 for the port that is open"},
		{name: "cluster-announce-hostname", kind: host(&c.Hostname),
			doc: "host name that clients are told beside the address"},
		{name: "cluster-preferred-endpoint-type", def: "ip", kind: choice{&c.Endpoint, []string{"ip", "hostname"}},
			doc: "whether clients are sent to the host of advertise, or to cluster-announce-hostname"},
	}
}

func processKeys(c *Config) []row {
	return []row{
		{name: "pidfile", kind: file(&c.PIDFile),
			doc: "file that contains the ID of the process while the node runs"},
		{name: "supervised", def: "no", kind: choice{&c.Supervised, []string{"no", "systemd", "auto"}},
			doc: "unless it is no, tell systemd when the node is ready and when it stops, if NOTIFY_SOCKET is set"},
		{name: "kubernetes-pod", kind: word[string]{&c.KubernetesPod, "the name of a StatefulSet's pod, as in rldb-0", isPod},
			doc: "pod of this member, with ordinals from 0; it then leaves the cluster if the StatefulSet is scaled down, and joins again if it is scaled up"},
	}
}

func monitoringKeys(c *Config) []row {
	return []row{
		{name: "slowlog-log-slower-than", alias: "commandlog-execution-slower-than", def: "10000", live: true,
			kind: number[int]{&c.SlowlogLogSlowerThan, 1, -1, math.MaxInt64},
			doc:  "log commands that take longer, in microseconds; 0 logs all, -1 none"},
		{name: "slowlog-max-len", alias: "commandlog-slow-execution-max-len", def: "128", live: true,
			kind: number[int]{&c.SlowlogMaxLen, 1, 0, math.MaxInt64},
			doc:  "most entries of the slow log"},
		{name: "latency-monitor-threshold", def: "0", live: true,
			kind: number[int]{&c.LatencyMonitorThreshold, 1, 0, math.MaxInt64},
			doc:  "log events that take longer, in milliseconds; 0 logs none"},
		{name: "metrics-port", def: "0", kind: number[int]{&c.MetricsPort, 1, 0, maxPort},
			doc: "TCP port of the Prometheus metrics, /healthz, /readyz, /safe-to-stop and the console; 0 opens none"},
		{name: "log-level", def: "info", live: true, kind: choice{&c.LogLevel, []string{"debug", "info", "warn", "error"}},
			doc: "lowest level of messages that are logged"},
		{name: "loglevel", shows: "log-level", def: "notice", live: true, kind: redisLevel{&c.LogLevel, &c.logVerbose},
			doc: "log-level in Redis's words: verbose and notice are info, warning is warn, nothing is error"},
		{name: "logfile", kind: file(&c.LogFile),
			doc: "file to which the log is appended; without it, the log goes to standard error"},
		{name: "log-format", def: "text", kind: choice{&c.LogFormat, []string{"text", "json"}},
			doc: "format of the log"},
		{name: "redis-version", def: "7.2.4", kind: word[string]{&c.RedisVersion, "three numbers, as in 7.2.4", isVersion},
			doc: "Redis version that clients see"},
	}
}

func facts(c *Config) []row {
	appendOnly := "no"
	if c.Durable() {
		appendOnly = "yes"
	}
	return []row{
		{name: "databases", kind: fixed{"16", ""},
			doc: "number of databases; in a cluster those other than 0 need forward"},
		{name: "save", live: true, kind: fixed{"", "there are no snapshots"},
			doc: "no snapshots"},
		{name: "appendonly", live: true,
			kind: fixed{appendOnly, "it follows from the engine: bitcask and lsm keep a log, memory does not"},
			doc:  "whether the engine stores the data in files"},
		{name: "hz", live: true, kind: fixed{"10", "background work does not depend on a clock rate"},
			doc: "only for tools that expect it"},
	}
}

func isAny(string) error { return nil }

func isPath(text string) error {
	if strings.ContainsRune(text, 0) {
		return errors.New("a path cannot contain a zero byte")
	}
	return nil
}

const (
	maxCopies = 16 // of n, r and w
	maxPort   = 65535
)

func isZone(text string) error {
	for _, r := range text {
		if !isAlphanumeric(r) && !strings.ContainsRune(".-_", r) {
			return errors.New("argument must be letters, digits, dots, dashes and underscores")
		}
	}
	if len(text) > 64 {
		return errors.New("argument must not be longer than 64 characters")
	}
	return nil
}

func isAlphanumeric(r rune) bool {
	return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
}

func isClusterName(text string) error {
	if text == "" {
		return errors.New("argument must not be empty")
	}
	return isZone(text)
}

func isVersion(text string) error {
	parts := strings.Split(text, ".")
	for _, part := range parts {
		if _, err := parseInteger(part, 0, math.MaxInt32); err != nil {
			parts = nil
		}
	}
	if len(parts) != 3 {
		return errors.New("argument must be a version")
	}
	return nil
}
