package coordinator

import (
	"container/list"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/exact"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
)

// Members tells who owns which slots by one decision on the ring. It never changes; Coordinator.SetMembers replaces it.
// The caller must not change the slices that Owners and Second return.
type Members interface {
	// Self returns this node.
	Self() Node
	// Owners returns the slot's owners in ring order, alive or not: min(N, members).
	Owners(slot uint16) []Node
	// Others appends the members that would stand in for them, in ring order.
	Others(slot uint16, into []Node) []Node
	// Version returns the number of the decision. Requests to other members contain it.
	Version() uint64
	// Second returns the slot's owners in the second ring, in which writes need copies as well while the ring changes,
	// and for a while afterwards. It returns nil if there is no second ring, or if it has the same owners.
	Second(slot uint16) []Node
}

// Node and State are those of package quorum.
type (
	Node  = quorum.Node
	State = quorum.State
)

// Options are the parameters of New. All are required, except those that may be false or nil.
type Options struct {
	Store  *replica.Store
	Peers  Peers
	Log    *exact.Log // nil: there are only plain strings
	R, W   int
	Sloppy bool
	Tasks  task.Tasks
	Random func(n int64) int64  // returns a number in [0, n)
	Wall   func() int64         // the wall clock, Unix ms
	Ages   func() time.Duration // the clock by which records grow old: see WriteRequest.Since
	// General disables quickRead and quickWrite, so that tests see the general operations.
	General bool
}

const (
	// MaxFetched bounds the bytes of the records that a command of several keys fetches and keeps. Each replica that it
	// asks at the same time may send as much, and one frame more.
	MaxFetched = 64 << 20

	// MaxBytes bounds the records of one write. They and what goes around them fit into a frame between members (16
	// MiB).
	MaxBytes = 16<<20 - 64<<10

	// maxUnderWay is the number of operations from which no more are started. Most have one call to a peer under way,
	// and peers accept twice as many. A full queue of a peer would leave a write on too few nodes.
	maxUnderWay = 32_768

	// maxKeys is the number of keys that a command can have if other nodes take part. It is that of a message
	// between them (remote.MaxKeys).
	maxKeys = 1 << 16
)

// Coordinator carries out commands on keys by quorum.
type Coordinator struct {
	o          Options
	maxFetched int // MaxFetched
	store      *replica.Store
	status     *replica.Status
	clock      *record.Clock
	members    atomic.Pointer[Members]
	queues     keyQueues
	waiters    struct {
		sync.Mutex
		list list.List // of waiter, in the order in which they came
	}
	locals      sync.Pool // *local
	quickReads  sync.Pool // *quickRead
	quickWrites sync.Pool // *quickWrite
	batches     sync.Pool // *ExactSeries
	counts      figures[atomic.Int64]
	running     sync.WaitGroup // operations under way
}

// New returns a Coordinator. Until the first call of SetMembers, it answers CLUSTERDOWN.
func New(o Options) *Coordinator {
	c := &Coordinator{o: o, maxFetched: MaxFetched, store: o.Store, status: o.Store.Status(), clock: o.Store.Clock()}
	c.queues.status = c.status
	c.queues.later = c.run
	return c
}

// Quorum is the number of copies that a command needs. 0 stands for the cluster's setting.
type Quorum struct{ R, W int }

// Call is one transaction of a command. Unless it has Parts or AnySlots, all of its keys must be in one slot. The Call and its
// Txn must not change until the step's Done was called.
type Call struct {
	// Frees makes a deletion replace expired values, too, so that their bytes are free at once.
	Frees bool

	Txn *replica.Txn
	// Step may have to decide more than once, if other clients write at the same time: only the last time counts. It
	// and its Done are called on any goroutine, perhaps before Start returns.
	Step replica.Step
	Quorum
	// Overwrite says that the step does not depend on the old values, not even on whether there are any (SET without
	// options, MSET).
	Overwrite bool
	// Skims says that the step reads only parts of values, or none (GETBIT, TTL): see replica.Records.Skim.
	Skims bool
	// Parts is nil, unless the call stands for commands of one key each: plain reads, or overwrites, or an ExactBatch.
	// These keys may be in any slots. The commands that need nothing unusual end with this call, which has no error of
	// its own.
	Parts   Parts
	Written *Written // counts the copies of what is written; may be nil
	// Found is the result of a read of one key. Known is the result of another read with the same quorum, which began
	// when this one had arrived already. If this node still has that version, no other node is asked.
	Found, Known Found
	// Waited is a result, too. It says that a read could not have this node's records at once.
	Waited bool

	// Collections says that the step is one on collections. Looks says that it must go the way of read-modify-write
	// commands, even if it only reads.
	Collections, Looks bool
	Separate           bool    // see exact.Job
	Command            Command // for another node, which may have to run it in place of the step
	Anywhere           bool    // it is sent to an owner if this node is none
	AnySlots           bool    // its keys may be in several slots
	Batch              *Batch  // in which another node has sent it; may be nil

	// Exact says that a read is about keys of any type, as TYPE, EXISTS and TTL are. Like a read of collections, it is
	// answered only if it cannot have missed a write of the log.
	Exact bool

	// Recoverable says that the command does nothing outside its transaction, and that another node runs it with a step
	// that is an exact.Receipted.
	Recoverable bool

	c        *Coordinator
	receipt  int // see exact.Job
	job      exact.Job
	number   uint64 // of the write, for Written
	reserved uint64 // the number that a part must use, or 0
	beside   bool   // the log has no majority
}

// Found is a version of a key that a read has found on enough nodes. The zero Found is none.
type Found struct {
	Hash   uint64 // of the record's vector, or 0 if there is no record
	Enough bool
}

// Start starts a call. It does not wait. Step.Done reports the end; Txn.Err is then nil, an *Error, or the engine's
// error. Writes of one key take effect in the order in which they were started, and reads see the writes that were
// started before.
func (c *Coordinator) Start(x *Call) {
	t := x.Txn
	t.Begin(x.Step)
	if t.Len() == 0 {
		t.RunStep()
		t.Finish(nil, 0, 0)
		return
	}
	if x.Parts != nil {
		c.startParts(x)
		return
	}
	if x.Batch != nil {
		x.receipt = x.Batch.Receipt()
	}
	if t.Len() > 1 && !t.InOneSlot() || x.Batch != nil && x.Batch.Sequenced {
		c.startAcross(x)
		return
	}
	logged := !x.beside && c.needsLog(x) || x.receipt != 0
	r, err := c.routeOf(t.SlotAt(0), x.Quorum, !logged && (x.Overwrite || !t.Writes()))
	if away := r.away || errors.Is(err, ErrMoved); (away || err == errNotOwner) && x.Batch != nil {
		err = ErrElsewhere
	} else if away && x.Anywhere && !x.beside {
		logged, err = true, nil
	}
	if err == nil && c.counts.UnderWay.Load() >= maxUnderWay {
		err = errBusy
	}
	if err == nil && t.Len() > maxKeys && len(r.owners)+len(r.second) > 1 && (t.Writes() || max(r.R, r.W) > 1) {
		err = errManyKeys
	}
	switch {
	case err != nil:
		t.Finish(err, 0, 0)
	case logged:
		c.startLogged(x)
	case !t.Writes():
		c.startRead(x, r)
	case x.Overwrite:
		c.startWrite(x, r)
	default:
		c.startConditional(x, r)
	}
}

// ownKeys returns copies of a transaction's keys.
func ownKeys(t *replica.Txn) []engine.Key {
	keys := make([]engine.Key, t.Len())
	for i := range keys {
		keys[i] = t.KeyAt(i)
		keys[i].Name = slices.Clone(keys[i].Name)
	}
	return keys
}

// Close waits until all operations have ended. No more may be started.
func (c *Coordinator) Close() { c.running.Wait() }

// run runs an operation in a task of its own.
func (c *Coordinator) run(f func()) {
	c.begin()
	c.o.Tasks.Go(func() {
		f()
		c.end()
	})
}

// runInline runs an operation in an inline task.
func (c *Coordinator) runInline(f func(task.Tasks)) {
	c.begin()
	c.o.Tasks.Inline(func(t task.Tasks) {
		f(t)
		c.end()
	})
}

// begin and end count an operation.
func (c *Coordinator) begin() {
	c.running.Add(1)
	c.counts.UnderWay.Add(1)
}

func (c *Coordinator) end() {
	c.counts.UnderWay.Add(-1)
	c.running.Done()
}

// observe moves the clock past the dots that another node has made.
func (c *Coordinator) observe(v record.Vector) {
	if t := v.Max(); t != 0 {
		c.clock.Observe(t)
	}
}

// milli returns the time by which keys expire, Unix ms.
func (c *Coordinator) milli() int64 { return c.clock.MilliAt(c.o.Wall()) }
