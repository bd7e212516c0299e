package command

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/resp"
)

// client is the state of a connection. Only the session's turn may use its fields, except for those
// that mu guards and the atomics, which CLIENT LIST reads from any goroutine.
type client struct {
	s        *resp.Session
	authed   bool
	multi    bool
	doomed   bool // a queued command was rejected, so EXEC will fail
	queue    []queued
	queueHas flag                  // the flags of all queued commands
	watched  map[watchedKey]uint64 // the watched keys and their versions; changed only with mu held
	watchMem int64
	monitor  bool
	caching  bool // CLIENT CACHING has come before the command
	// The client's subscriptions, with numbers in the order of their creation. The hub stores the
	// other direction.
	topics      [topicKinds]map[string]uint64
	topicMem    int64
	nextTopic   uint64
	unconfirmed unconfirmed
	inflight    inflight
	entry       *batchEntry          // its command in a cross-client batch, or memory for one; may be nil
	quorum      coordinator.Quorum   // zero means the cluster's quorums
	written     *coordinator.Written // tracks the copies of the client's last write; nil if there was none
	nudging     nudging
	wishes      syncWishes
	caughtUp    bool      // its next command has waited for other members: see suspendsForMembers
	receipts    *receipts // that the reply of its EXEC will wait for, or nil
	// readUpTo is the end of the log that the client's replies so far depend on. wroteUpTo is the
	// end of the part that the client may have written itself.
	readUpTo, wroteUpTo engine.Position

	left bool // the client has gone; the lock of waits guards this field

	account  atomic.Pointer[acl.Account]  // before a login, that of the default user
	tracker  atomic.Pointer[tracker]      // nil unless it tracks keys; it changes only with the lock of tracking held
	found    atomic.Pointer[remoteClient] // the target of its last REDIRECT, if another member has that
	selected atomic.Uint32                // the database, by the client's number
	numbers  atomic.Uint32                // a numbering
	last     atomic.Pointer[row]          // the last command; nil if it is unknown
	subs     [topicKinds]atomic.Int32
	queueN   atomic.Int32 // len(queue), or -1 outside MULTI
	queueMem atomic.Int64 // bytes in queue
	watchN   atomic.Int32
	// proto is the protocol for messages to the client. While the client has subscriptions, it
	// changes only with the hub's lock held.
	proto atomic.Int32
	marks atomic.Uint32 // clientMark bits

	mu      sync.Mutex // guards the fields below
	name    string
	libName string
	libVer  string
}

// clientMark is a property that CLIENT LIST shows as a letter.
type clientMark uint32

const (
	markMonitor clientMark = 1 << iota
	markNoEvict
	markNoTouch
	markRedirectBroken
)

func newClient(s *resp.Session) *client {
	cl := &client{s: s}
	cl.queueN.Store(-1)
	cl.proto.Store(2)
	return cl
}

// clientOf returns the client of a session.
func clientOf(s *resp.Session) *client {
	cl, _ := s.State.(*client)
	return cl
}

// login sets the client's user, and whether it is authenticated.
func (cl *client) login(a *acl.Account, ok bool) {
	cl.account.Store(a)
	cl.authed = ok
	cl.s.SetTrusted(ok)
}

// writes returns the object that tracks the copies of the client's next write.
func (cl *client) writes() *coordinator.Written {
	if cl.written == nil {
		cl.written = new(coordinator.Written)
	}
	return cl.written
}

// mark sets or clears a property of CLIENT LIST.
func (cl *client) mark(m clientMark, on bool) {
	if on {
		cl.marks.Or(uint32(m))
		return
	}
	cl.marks.And(^uint32(m))
}

func (cl *client) marked(m clientMark) bool { return cl.marks.Load()&uint32(m) != 0 }

// subscriptions returns the number of the client's subscriptions.
func (cl *client) subscriptions() int {
	n := 0
	for _, names := range cl.topics {
		n += len(names)
	}
	return n
}

// weigh reports the memory of the client's state to the front end. Like an unfinished command, a
// queued transaction counts against maxmemory-clients.
func (cl *client) weigh() {
	cl.mu.Lock()
	names := len(cl.name) + len(cl.libName) + len(cl.libVer)
	cl.mu.Unlock()
	cl.s.Hold(cl.queueMem.Load() + cl.watchMem + cl.topicMem + int64(names))
}

// queued is a command that waits for EXEC. args are copies.
type queued struct {
	row      *row
	args     [][]byte
	database uint8 // set when EXEC runs it
}

// dropQueue ends the MULTI state.
func (cl *client) dropQueue() {
	cl.multi, cl.doomed = false, false
	cl.queue, cl.queueHas = nil, 0
	cl.queueN.Store(-1)
	cl.queueMem.Store(0)
	cl.weigh()
}

// dropWatches removes the watched keys.
func (cl *client) dropWatches() {
	if cl.watched != nil {
		cl.mu.Lock()
		cl.watched = nil
		cl.mu.Unlock()
	}
	cl.watchMem = 0
	cl.watchN.Store(0)
	cl.weigh()
}

// touched is a version that no key has.
const touched = math.MaxUint64

// touch makes EXEC fail if the client watches keys. Any goroutine may call it.
func (cl *client) touch() {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for k := range cl.watched {
		cl.watched[k] = touched
	}
}

// watchedIn returns the names of the keys in two databases that the client watches. Any goroutine may
// call it.
func (cl *client) watchedIn(a, b uint8) (names []string) {
	if cl.watchN.Load() == 0 {
		return nil
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for k := range cl.watched {
		if k.database == a || k.database == b {
			names = append(names, k.name)
		}
	}
	return names
}

// clients are the connected clients, for CLIENT LIST and CLIENT KILL.
type clients struct {
	mu  sync.RWMutex // guards the fields below
	all map[int64]*client
}

func (x *clients) add(cl *client) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.all == nil {
		x.all = map[int64]*client{}
	}
	x.all[cl.s.ID()] = cl
}

// remove removes a client that has disconnected or is being killed.
func (x *clients) remove(cl *client) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.all, cl.s.ID())
}

// get returns the client of the session with a number, or nil.
func (x *clients) get(id int64) *client {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.all[id]
}

// list returns all clients in the order of their connections.
func (x *clients) list() []*client {
	x.mu.RLock()
	all := make([]*client, 0, len(x.all))
	for _, cl := range x.all {
		all = append(all, cl)
	}
	x.mu.RUnlock()
	slices.SortFunc(all, func(a, b *client) int { return cmp.Compare(a.s.ID(), b.s.ID()) })
	return all
}
