package conf

import (
	"cmp"
	"io/fs"
	"log/slog"
	"slices"
	"time"
)

// Config is the values of all keys. The table describes the keys for users.
type Config struct {
	Bind           []BindAddress // where Port and TLSPort listen; empty for no TCP
	Port           int           // TCP port without TLS; for 0 see [Config.ServesPlain]
	UnixSocket     string        // path of a unix socket; "" for none
	UnixSocketPerm fs.FileMode   // its permission bits; 0 leaves them to the umask
	TCPBacklog     int           // connections that wait to be accepted
	TCPKeepalive   time.Duration // time between probes, whole seconds; 0 for none
	Timeout        time.Duration // idle time of a client, whole seconds; 0 for no limit
	MaxClients     int           // most connections at once
	IOGather       int           // µs
	IOThreads      int           // connection loops; 0 suits the machine
	IOUring        bool          // io_uring may be used

	ProtectedMode bool   // without a password, reject clients from other machines
	Requirepass   Secret // password for AUTH; "" for none

	ACLFile          string // path; "" for none
	Users            []User // of user directives; none if there is an ACLFile
	Removed          []RemovedCommand
	ACLPubsubDefault string // "allchannels" or "resetchannels"
	ACLLogMaxLen     int    // most entries
	MasterUser       string // see [Config.Login]
	MasterAuth       Secret

	TLSPort int    // TCP port with TLS; 0 for none
	TLSCert string // path of the PEM certificate chain
	TLSKey  string // path of its PEM private key
	TLSCA   string // path of the PEM certificates of the authorities; "" for none

	TLSAuthClients string // "yes", "no" or "optional": whether clients need a certificate, if there is a TLSCA
	TLSClientCert  string // path of the certificate chain for connections to members; "" for TLSCert
	TLSClientKey   string // path of its PEM private key

	ProtoMaxBulkLen         int64        // most bytes of an argument
	MaxInline               int64        // most bytes of an inline command
	MaxArgs                 int          // most arguments of a command
	LuaTimeLimit            int          // longest time of a script, in milliseconds; 0 for none
	ClientQueryBufferLimit  int64        // most bytes of a client's commands that wait
	ClientOutputBufferLimit OutputLimits // most bytes of replies that a client has not read
	TrackingTableMaxKeys    int          // 0 for no limit
	MaxmemoryClients        MemoryShare  // most bytes of all clients' buffers; see [Config.ClientMemory]

	Engine          string // "memory", "bitcask" or "lsm"
	Dir             string // absolute path of the data directory; "" for none, only with [Sources.Embedded]
	Fsync           string // "always", "everysec" or "no"
	Maxmemory       int64  // bytes of data and buffers; 0 for no limit
	MaxmemoryPolicy string // see the table

	MaxmemorySamples int // keys
	LFULogFactor     int
	LFUDecayTime     int // minutes

	NotifyKeyspaceEvents string // letters of Redis, without A; "" for no events

	StreamNodeMaxEntries int   // most entries of a block of a stream; 0 for no limit
	StreamNodeMaxBytes   int64 // most bytes of one; 0 for no limit

	BitcaskSegmentSize int64 // bytes of a complete log file
	BitcaskMergeRate   int64 // bytes per second
	BitcaskScrubRate   int64 // bytes per second; 0 for no scrubbing
	BitcaskTailSize    int64 // most bytes that wait for a write(2)
	BitcaskValueCache  int64 // bytes
	BitcaskThreads     int   // goroutines that read from the disk, and as many that write to it
	LSMBlockCache      int64 // bytes
	LSMMemtableSize    int64 // bytes of one memtable
	LSMThreads         int   // goroutines that read, and as many that read for writes; 0 suits the machine

	Small Small
	// These two change nothing.
	ListNodeSize, ListCompressDepth int

	Cluster         bool          // take part in a cluster
	ClusterName     string        // nodes with other names are rejected
	ClusterSecret   Secret        // secret of all members; "" for none
	Join            []string      // client addresses (host:port) of nodes whose cluster this node joins
	Advertise       HostPort      // address for clients; an empty host stands for an address of this machine
	PeerAdvertise   HostPort      // address for members
	PeerPort        int           // TCP port for calls between nodes; for 0 see [Config.PeerPorts]
	GossipPort      int           // TCP and UDP port of gossip; as PeerPort
	TLSCluster      bool          // encrypt calls between nodes
	N, R, W         int           // owners of a key, and how many of them a read and a write need
	Sloppy          bool          // other members replace owners that cannot be reached
	Zone            string        // location of the node; the owners of a key are in different zones
	Weight          int           // share of the slots, relative to the weights of other members
	TombstoneQuiet  time.Duration // idle time before deleted keys are forgotten, whole seconds
	ShutdownTimeout time.Duration // for which a stop waits for other members, whole seconds
	NodeTimeout     time.Duration // silence after which a member is suspected, whole milliseconds
	RepairRate      int64         // most bytes per second for repair
	RebalanceRate   int64         // most bytes per second for slots that this node gains
	Forward         bool          // send commands to the owners of their keys
	ForwardAll      bool          // with Forward: commands may use all slots, as on one server
	DefaultDatabase int           // the database that is exchanged with 0 for clients
	SentinelName    string        // the master name for clients of Sentinel; "": none
	ClusterNudge    bool          // tell clients with an old slot map to renew it
	SlotsReplicas   bool          // CLUSTER SLOTS lists all owners

	ClusterSecondSecret   Secret // also accepted from members; "" for none
	ClusterSecretOptional bool   // members without a secret are accepted, too
	TLSClusterOptional    bool   // the peer port accepts members with and without TLS

	AdvertiseTLSPort int    // TLS port for clients; 0 for the one that is open
	Hostname         string // for clients, beside the host of Advertise; "" for none
	Endpoint         string // "ip" or "hostname": whether clients are sent to Advertise or to Hostname

	BackupTo       string        // s3://BUCKET/PREFIX or a directory; "" for no schedule
	BackupInterval time.Duration // whole seconds
	BackupKeep     int           // scheduled back-ups that are kept; 0 for all
	S3Endpoint     string        // URL of the storage
	S3Region       string        // "" for the default
	S3Credentials  string        // path; "" for S3Environ
	S3CA           string        // path of the PEM certificates of the authorities; "" for those of the system

	PIDFile    string // path; "" for none
	Supervised string // "no", "systemd" or "auto"

	KubernetesPod     string // such as "rldb-0"; "" if the members do not follow a StatefulSet
	KubernetesAPI     string // host and port of the pod's API server; "" without KubernetesPod
	KubernetesAccount string // directory with the files of the pod's service account; "" without KubernetesPod

	SlowlogLogSlowerThan    int    // microseconds; see the table
	SlowlogMaxLen           int    // most entries
	LatencyMonitorThreshold int    // milliseconds; 0 for none
	MetricsPort             int    // TCP port of the Prometheus metrics; 0 for none
	LogLevel                string // "debug", "info", "warn" or "error"; see [Config.Level]
	logVerbose              bool   // loglevel was set to verbose
	LogFile                 string // path; "" for standard error
	LogFormat               string // "text" or "json"
	RedisVersion            string // the version in HELLO and INFO

	// Facts about this process. No source can set them.

	File          string // absolute path of the config file; "" if there is none
	RedisConf     bool   // that file is a redis.conf, not JSON
	NotifySocket  string // where systemd waits for messages; "" if the node is not supervised
	WorkDir       string // working directory
	MachineMemory int64  // bytes of memory this process may use; 0 if unknown

	S3Environ []Secret // the variables with credentials for the storage, as NAME=VALUE; none without BackupTo

	// What the node should log when it starts.

	Ignored []string // names of the directives that were given and have no effect, each once
	Notes   []string // decisions that the user may not expect
}

// User is a user directive. Its rules have not been checked.
type User struct {
	Source string // as in [Fault]
	Name   string
	Rules  []Secret
}

// RemovedCommand is a command that clients must not have. Its name has not been checked.
type RemovedCommand struct {
	Source string // as in [Fault]
	Name   string
}

// BindAddress is one address to listen on.
type BindAddress struct {
	Text     string // as the user wrote it
	Network  string // for net.Listen: "tcp", or "tcp4" or "tcp6" for all addresses of one family
	Host     string // an IP address or a host name; "" for all addresses
	Optional bool   // ignore it if this machine does not have it
}

// HostPort is an address that the node advertises. A zero port stands for the port that is open, and an empty
// host for an address of this machine.
type HostPort struct {
	Host string
	Port int
}

// PeerPorts returns the ports of calls and of gossip for a port of clients. Unless they are set, they are
// 10000 and 20000 above it. 0 stands for any free port.
func (c *Config) PeerPorts(clients int) (peer, gossip int) {
	peer, gossip = c.PeerPort, c.GossipPort
	if c.Port == 0 && c.TLSPort == 0 {
		return peer, gossip
	}
	if peer == 0 {
		peer = clients + peerPortAbove
	}
	if gossip == 0 {
		gossip = clients + gossipPortAbove
	}
	return peer, gossip
}

// Offsets from the port of clients.
const (
	peerPortAbove   = 10000
	gossipPortAbove = 20000
)

// clientPort returns the port for clients, or 0 for any free one.
func (c *Config) clientPort() int {
	if c.Port == 0 {
		return c.TLSPort
	}
	return c.Port
}

// OutputLimits are the limits for unread replies, by the class of a client.
type OutputLimits struct {
	Normal  OutputLimit
	Replica OutputLimit // for Redis's sake: no client has this class
	Pubsub  OutputLimit
}

// OutputLimit disconnects a client with more than Hard bytes unread, or with more than Soft bytes for
// SoftFor. 0 means no limit.
type OutputLimit struct {
	Hard    int64         // bytes
	Soft    int64         // bytes
	SoftFor time.Duration // whole seconds
}

// MemoryShare is an amount of memory: fixed, relative, or chosen automatically.
type MemoryShare struct {
	Auto    bool  // a quarter of the machine's memory, at least 1 GiB
	Percent int   // 1 to 100; if it is 0, Bytes counts
	Bytes   int64 // 0 for no limit
}

// minAuto is the lowest value of "auto", and replaces the machine's memory if that is unknown.
const minAuto = 1 << 30

// ClientMemory returns MaxmemoryClients in bytes, or 0 for no limit. A percentage is of Maxmemory, as in
// Redis, or of the machine's memory if Maxmemory is 0. So a percentage is always a limit.
func (c *Config) ClientMemory() int64 {
	machine := max(c.MachineMemory, minAuto)
	switch share := c.MaxmemoryClients; {
	case share.Auto:
		return max(machine/4, minAuto)
	case share.Percent > 0:
		whole := machine
		if c.Maxmemory > 0 {
			whole = c.Maxmemory
		}
		// Dividing first avoids an overflow, and loses less than 100 bytes.
		return max(whole/100*int64(share.Percent), 1)
	default:
		return share.Bytes
	}
}

// ServesPlain reports whether the port without TLS is open. Port 0 picks a free port, unless there is a
// TLSPort: then, as in Redis, it means that all clients must use TLS.
func (c *Config) ServesPlain() bool {
	return len(c.Bind) > 0 && (c.Port != 0 || c.TLSPort == 0)
}

// Durable reports whether the engine keeps its data when the node ends.
func (c *Config) Durable() bool { return c.Engine != "memory" }

// NamedFiles returns the absolute paths of the config file and of the files that keys name.
func (c *Config) NamedFiles() []string {
	names := []string{c.File}
	for r := range rows(tableOf(c)) {
		if path, ok := r.kind.(filePath); ok {
			names = append(names, absolute(c.WorkDir, *path.at))
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// Level returns LogLevel for log/slog.
func (c *Config) Level() (level slog.Level) {
	_ = level.UnmarshalText([]byte(c.LogLevel)) // the names are the same
	return level
}

// Login returns what the node itself logs in with at the client port of a node. user is "" for the default user.
func (c *Config) Login() (user, password string) {
	return c.MasterUser, string(cmp.Or(c.MasterAuth, c.Requirepass))
}

// AcceptsPeerTLS reports whether members may call the peer port with TLS.
func (c *Config) AcceptsPeerTLS() bool { return c.TLSCluster || c.TLSClusterOptional }

// OtherSecrets returns the secrets that members may have beside ClusterSecret. "" stands for no secret.
func (c *Config) OtherSecrets() (secrets []string) {
	if c.ClusterSecondSecret != "" {
		secrets = append(secrets, string(c.ClusterSecondSecret))
	}
	if c.ClusterSecretOptional {
		secrets = append(secrets, "")
	}
	return secrets
}
