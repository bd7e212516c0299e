package command

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// Settings are the settings that commands need. A Settings value must not change after it was
// passed to a Server. Sizes are in bytes.
type Settings struct {
	RequirePass      string
	MaxMemory        int64 // 0: no limit
	Eviction         eviction.Policy
	AllChannels      bool          // acl-pubsub-default: new users may use all channels
	DenialsKept      int           // acllog-max-len
	TrackedKeys      int           // tracking-table-max-keys; 0: no limit
	MaxBulk          int64         // proto-max-bulk-len
	MaxQuery         int64         // client-query-buffer-limit: also what MULTI may queue
	ScriptTime       time.Duration // lua-time-limit; 0: none
	SlowlogThan      time.Duration // negative: off
	SlowlogMax       int
	LatencyThreshold time.Duration // 0: off
	Forward          bool          // forward: commands go to the owners of their keys, in place of MOVED
	ForwardAll       bool          // forward all: commands may use all slots. It needs Forward
	Nudge            bool          // cluster-nudge: see call.nudge
	SlotsReplicas    bool          // slots-replicas: CLUSTER SLOTS also returns the other owners
	RedisVersion     string        // the version that clients see
	Small            Small
	Events           string // the letters of notify-keyspace-events, without A
	BlockEntries     int    // stream-node-max-entries
	BlockBytes       int64  // stream-node-max-bytes
}

// Small is the largest sizes for which a collection has Redis's encoding of a small one. How it is
// stored does not depend on them.
type Small struct {
	HashFields    int
	HashBytes     int64 // of a field or a value
	SetIntegers   int
	SortedMembers int
	SortedBytes   int64 // of a member
	SparseBytes   int64 // of a HyperLogLog; how it is stored does depend on this
}

// evicts reports whether keys are removed at the limit of memory.
func (s *Settings) evicts() bool { return s.MaxMemory > 0 && s.Eviction.Order != eviction.None }

// Config reads and changes the configuration for CONFIG.
type Config interface {
	// Get returns the names and values that match any of the patterns.
	Get(patterns ...string) [][2]string
	// Set changes either all the settings or none, and may wait for a disk. The error reply is "ERR
	// " and the error's text. TrySet is Set without waiting. It returns done = false, and has
	// changed nothing, if it would have to wait.
	Set(pairs [][2]string) error
	TrySet(pairs [][2]string) (done bool, err error)
	Rewrite() error
}

// Front is the front end, which serves the connections.
type Front interface {
	Each(func(*resp.Session) bool)
	Connected() int
	Serving() int // goroutines that serve connection loops
	ClientMemory() int64
	Counters() resp.Counters
}

// Options are the parameters of New.
type Options struct {
	Store    *replica.Store
	Config   Config
	Settings Settings
	Engine   string // name of the engine, for INFO
	Version  string // version of rldb
	Commit   string // commit that rldb was built from; "" if it is unknown
	Port     func() int
	File     string // path of the config file, or ""
	Log      *slog.Logger
	// Durable says that the engine keeps its data when the node stops. Tidy starts to free disk
	// space, and returns at once. It is nil if the engine cannot do that.
	Durable bool
	Tidy    func()
	// Cluster is the node's cluster, or nil on a standalone node. Clients wait until SetTopology
	// has set the first view.
	Cluster Cluster
	// Copies executes the commands on keys in a cluster, with Quorums. It is nil if there is only
	// the store.
	Copies  Copies
	Quorums Quorums
	// DefaultDatabase is the database that clients know as 0. They know database 0 by its number.
	DefaultDatabase uint8
	// TempFile returns an empty file that ends when it is closed.
	TempFile func() (TempFile, error)
	// Shutdown stops the node, for SHUTDOWN. It returns at once.
	Shutdown func()
	// Backups reports the figures of the schedule of back-ups. It is nil if there is none.
	Backups func(*metrics.Report)
}

// TempFile is a file for data that is needed only for a while.
type TempFile interface {
	io.ReadWriteSeeker
	io.Closer
}

// Server executes commands. It is the Handler of the front end. Many workers may use it at the same
// time; each of its parts has its own lock.
type Server struct {
	table    *table
	env      datatype.Env // for the commands on values
	syncs    atomic.Int32 // transfers under way
	store    *replica.Store
	front    Front
	config   Config
	settings atomic.Pointer[Settings]
	opt      Options
	log      *slog.Logger
	started  time.Time
	runID    string
	life     uint64 // random; other members notice a restart by it

	// topology is nil if and only if cluster is nil, on a standalone node.
	topology  atomic.Pointer[Topology]
	cluster   Cluster
	holder    Holder // the cluster, or nil
	changes   changes
	followers followers
	nudges    nudges
	bounces   bounces
	master    atomic.Pointer[Member] // the last usable one for clients of Sentinel
	shared    sharedSettings
	code      sharedCode
	one       oneServer

	coordinator Copies  // nil if there is only the store
	records     records // coordinator, or the records of the store
	quorums     Quorums
	inOrder     bool // of the store: see replica.Store.InOrder
	background  background
	inFlight    sync.WaitGroup // started transactions that have not ended
	pipelines   atomic.Int32   // connections that run a long pipeline on many slots
	commits     commits
	waits       waits
	// following returns the write that WAIT follows for a client. Tests replace it.
	following func(*client) followed

	stats    stats
	clients  clients
	users    users
	tracking tracking
	evictor  evictor
	hub      hub
	mirrors  mirrors
	notices  notices
	monitors monitors
	slowlog  slowlog
	latency  latency
	pause    pause
	starting pause // until the first view of the cluster is set
	seeking  pause // while this node looks for its cluster
	swapping pause // while a keyLocker lists the keys for the last time
	admin    adminState

	numbers    atomic.Uint32 // a numbering
	comparison comparison

	debugScripts atomic.Bool // scripts may call DEBUG
}

// New returns a Server. Attach must be called before it is used.
func New(o Options) *Server {
	s := &Server{store: o.Store, config: o.Config, opt: o, log: o.Log, cluster: o.Cluster,
		started: time.Now(), runID: randomID()}
	s.life = engine.Hash([]byte(s.runID))
	s.holder, _ = o.Cluster.(Holder)
	s.changes.init()
	s.one.ctx, s.one.stop = context.WithCancel(context.Background())
	s.one.first = make(chan struct{}, 1)
	s.admin.scripts.keep = s.keepScript
	s.numbers.Store(uint32(o.DefaultDatabase % replica.Databases))
	s.initTopics()
	s.shared.values = map[string]sharedValue{}
	s.following = (*client).lastWrite
	if o.Cluster != nil {
		s.topology.Store(&Topology{me: -1, placeholder: true})
		s.starting.begin(pauseAll, maxPause)
	}
	s.coordinator, s.records, s.quorums = o.Copies, o.Copies, o.Quorums
	if s.coordinator == nil {
		s.records, s.quorums = ownRecords{o.Store}, Quorums{N: 1, R: 1, W: 1}
	}
	s.inOrder = o.Store.InOrder()
	s.initEnv()
	var rows int
	s.table, rows = newTable()
	s.stats.init(rows)
	s.waits.stats = &s.stats
	if s.coordinator != nil {
		s.waits.poll = s.poll
	}
	s.users.init(s.table.catalog(rows), o.Cluster != nil)
	s.tracking.srv = s
	s.evictor.init(s)
	s.settings.Store(new(Settings))
	s.SetSettings(o.Settings)
	s.store.OnExpired(s.expired)
	s.store.OnSpreadError(s.compareNumberings)
	s.pause.onChange = s.store.KeepExpired // so that the data stays the same
	s.admin.init(s.started)
	return s
}

// Attach sets the front end that serves the clients. It must be called before the first client
// connects.
func (s *Server) Attach(f Front) {
	s.front = f
	if s.Settings().evicts() {
		s.evictor.wakeUp()
	}
}

// Settings returns the current settings.
func (s *Server) Settings() *Settings { return s.settings.Load() }

// SetSettings replaces the settings. Calls must not overlap.
func (s *Server) SetSettings(v Settings) {
	old := s.settings.Swap(&v)
	s.env.Settings.Store(v.forValues())
	s.store.SetPolicy(v.Eviction)
	s.followMode()
	if v.RequirePass != old.RequirePass {
		s.followPassword(v.RequirePass)
	}
	if s.front == nil {
		return // there are no clients yet
	}
	if v.evicts() {
		s.evictor.wakeUp()
	}
	if v.TrackedKeys != old.TrackedKeys {
		s.tracking.followLimit()
	}
}

// NewWorker implements resp.Handler.
func (s *Server) NewWorker() resp.Worker { return newWorker(s) }

// randomID returns 40 random hexadecimal digits, like a run ID of Redis.
func randomID() string {
	var b [20]byte
	rand.Read(b[:])
	return hex.EncodeToString(b[:])
}
