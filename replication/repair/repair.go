package repair

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Peers are the other members. Every call ends within the node timeout. remote.Client has the requests.
type Peers interface {
	coordinator.Peers
	PeerStatus(to ring.ID, done func(remote.PeerStatus, error))
	Groups(to ring.ID, by remote.Ring, slots []uint16, groups int, done func([]uint64, error))
	Parts(to ring.ID, by remote.Ring, slot uint16, parts []replica.Part, done func(remote.Parts, error))
	Confirm(to ring.ID, ring uint64, list []replica.Listed, done func([]remote.Held, error))
	Reap(to ring.ID, ring uint64, list []replica.Listed, done func([]remote.Held, error))
}

// Options are the parameters of New. All without a stated default are required.
type Options struct {
	Store  *replica.Store
	Peers  Peers
	N, W   int
	Sloppy bool
	Lost   bool            // the node starts without records that it has acknowledged
	Marks  Keeper          // keeps the marks of the data directory; nil: old copies of it are not noticed
	Stale  func()          // is called if the directory is an old copy, while the store is sealed; may be nil
	Status *replica.Status // receives the status of this node; nil: that of the Store

	// SetAside saves all keys of an old copy outside the store, which is emptied if that succeeds. It may wait for a
	// disk. nil: they are not saved.
	SetAside func(context.Context) error

	Timeout       time.Duration // of a call to another member; 0: 500 ms
	Quiet         time.Duration // how long the cluster must be quiet before records are reaped; 0: a minute
	Rate          int64         // bytes per second for anti-entropy; 0: 32 MiB
	RebalanceRate int64         // bytes per second for slots that the next ring gives this node; 0: 32 MiB
	// LiveTimeout returns what takes the place of Timeout at present. It must not wait. It may be nil.
	LiveTimeout func() time.Duration
	// Limit and RebalanceLimit take the place of the two rates, so that others can share them. They may be nil.
	Limit, RebalanceLimit *task.Limiter
	// Progress is called when this node has all records of such slots. It must not wait. It may be nil.
	Progress func(Progress)

	Tasks  task.Tasks
	Ages   func() time.Duration // the clock of ages: records that were read too long ago are not stored
	Wall   func() int64         // Unix ms
	Random func() uint64
	Log    *slog.Logger
}

const (
	defaultTimeout = 500 * time.Millisecond
	defaultQuiet   = time.Minute
)

// Repair runs one task for each of its loops: see the package comment.
type Repair struct {
	o       Options
	process uint64 // random ID of this process

	entropyLimit  *task.Limiter
	takeoverLimit *task.Limiter

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	loops  task.Group
	// Signals that start the next round of a loop at once.
	ask, catchUp, deliver, takeOver, saveMarks, asked task.Signal

	layout atomic.Pointer[layout] // nil before the first view

	mu          sync.Mutex // guards the fields of this block
	freshness   *freshness
	quiet       *quietTimes
	directory   *directory
	suspicions  map[ring.ID]uint64     // how often this node considered another one down
	began       record.HLC             // about when this process started; 0: the time is not known yet
	contact     map[ring.ID]record.HLC // when this node lost contact with another one
	fetchSizes  map[ring.ID]int        // how many records to fetch in one call
	outage      *outage                // nil: this node is current
	takeover    takeoverStats
	requested   map[context.Context]context.CancelFunc // calls of Now
	lastReaping map[uint16]time.Duration               // of slots with records to reap: see leads

	hintsMu sync.Mutex // guards hints
	hints   *hints

	candidates    *candidates // belongs to the reaping loop
	droppedBefore int64       // belongs to the asking loop: the value of dropped when it last looked

	delivered, dropped, pulled, pushed, rounds, lastRound atomic.Int64
	differences, skipped, skipLogged, reaped, shortened   atomic.Int64
}

// outage is a time in which this node is not current.
type outage struct {
	since  time.Duration
	pulled int64 // the value of Repair.pulled before
}

// New returns a Repair, which does nothing before Start.
func New(o Options) *Repair {
	if o.Timeout <= 0 {
		o.Timeout = defaultTimeout
	}
	if o.Quiet <= 0 {
		o.Quiet = defaultQuiet
	}
	if o.Status == nil {
		o.Status = o.Store.Status()
	}
	r := &Repair{
		o: o, process: o.Random(),
		entropyLimit:  cmp.Or(o.Limit, task.NewLimiter(o.Tasks, o.Rate)),
		takeoverLimit: cmp.Or(o.RebalanceLimit, task.NewLimiter(o.Tasks, o.RebalanceRate)),
		quiet:         newQuiet(o.Quiet, min(2*o.Timeout, o.Quiet/2), o.Tasks.Now()),
		hints:         newHints(), candidates: newCandidates(o.Quiet, maxCandidates),
		suspicions: map[ring.ID]uint64{}, contact: map[ring.ID]record.HLC{}, fetchSizes: map[ring.ID]int{},
		requested: map[context.Context]context.CancelFunc{}, lastReaping: map[uint16]time.Duration{},
	}
	for _, s := range []*task.Signal{&r.ask, &r.catchUp, &r.deliver, &r.takeOver, &r.saveMarks, &r.asked} {
		*s = o.Tasks.NewSignal()
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.openDirectory()
	r.freshness = newFreshness(o.W, o.Sloppy, r.o.Lost, o.Timeout)
	o.Status.Start(r.now, r.o.Lost)
	return r
}

// now returns the time of a monotonic clock.
func (r *Repair) now() time.Duration { return r.o.Tasks.Now() }

// timeout returns the timeout that holds at present.
func (r *Repair) timeout() time.Duration {
	if r.o.LiveTimeout == nil {
		return r.o.Timeout
	}
	return r.o.LiveTimeout()
}

// tick returns the pause of the loops that look for work.
func (r *Repair) tick() time.Duration { return min(r.timeout(), defaultTimeout) / 5 }

// Start starts the loops. It must be called at most once.
func (r *Repair) Start() {
	loops := []func(){r.askLoop, r.catchUpLoop, r.entropyLoop, r.deliverLoop, r.takeoverLoop, r.reapLoop, r.marksLoop, r.noteLoop}
	for _, loop := range loops {
		r.loops.Go(r.o.Tasks, loop)
	}
}

// Close ends the loops and waits for them. It does not wait for calls under way.
func (r *Repair) Close() {
	r.cancel()
	r.mu.Lock()
	for _, cancel := range r.requested {
		cancel()
	}
	r.mu.Unlock()
	r.loops.Wait()
}

// SetView replaces the view. It must be called before this node mints dots for slots that the view
// gives it.
func (r *Repair) SetView(v *View) {
	l := newLayout(v)
	r.mu.Lock()
	if previous := r.layout.Load(); previous == nil || previous.differs(l) {
		r.quiet.disturb(r.now())
		clear(r.lastReaping)
	}
	// The order matters: after this no record is dropped because of the previous view, and only then
	// this node begins to catch up with the new one.
	r.layout.Store(l)
	gained := r.freshness.setLayout(l)
	r.publish()
	r.mu.Unlock()
	if gained {
		// Others may have dots of these slots that this process minted and does not hold any more.
		r.o.Store.NewActor()
	}
	r.hintsMu.Lock()
	r.hints.setLayout(l)
	r.hintsMu.Unlock()
	r.update()
	r.judge()
	r.ask.Set()
	r.deliver.Set()
	r.takeOver.Set()
}

// MemberDown records that this node considers another one down. It must be called no later than
// Peers.State says so, and may be called again for each failed attempt.
func (r *Repair) MemberDown(id ring.ID) {
	r.mu.Lock()
	r.suspicions[id]++
	if m := r.freshness.members[id]; m != nil && m.reachable {
		r.contact[id] = r.storeTime()
	}
	r.quiet.disturb(r.now())
	r.freshness.setReachable(id, false)
	r.mu.Unlock()
	r.update()
}

// MemberUp records that a member answers. It may be called for each answer. If the member was down, it
// gets its hints at once, or as soon as Peers.State agrees.
func (r *Repair) MemberUp(id ring.ID) {
	if !r.reachable(id) {
		return
	}
	r.mu.Lock()
	returned := r.freshness.setReachable(id, true)
	r.mu.Unlock()
	if returned {
		r.deliverAllTo(id)
		r.update()
		r.ask.Set()
	}
}

// reachable reports whether a member can be called.
func (r *Repair) reachable(id ring.ID) bool { return r.o.Peers.State(id) != quorum.Down }

// Reached returns the time, by the store's clock, at which this node last had contact with another one. It is
// math.MaxUint64 while the other one can be reached and until this node knows the time, and never earlier than
// the start of this process.
func (r *Repair) Reached(id ring.ID) record.HLC {
	if r.reachable(id) {
		return math.MaxUint64
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.began == 0 {
		return math.MaxUint64
	}
	return max(r.began, r.contact[id])
}

// storeTime returns a new time of the store's clock, or 0 while the node's time is not known. A time that is
// minted before that may be hours ahead, and every later dot would be above it.
func (r *Repair) storeTime() record.HLC {
	clock := r.o.Store.Clock()
	if clock.Milli() == 0 {
		return 0
	}
	return clock.Next()
}

// ring returns the number of the ring that this node uses.
func (r *Repair) ring() uint64 {
	if l := r.layout.Load(); l != nil {
		return l.view.Ring
	}
	return 0
}

// Current reports whether the copies of this node count for reads.
func (r *Repair) Current() bool { return r.o.Status.Current() }

// Lost reports whether this node lacks acknowledged records: see replica.Status.
func (r *Repair) Lost() bool { return r.o.Status.Lost() }

// Counters are totals since the start, and current values.
type Counters struct {
	Foreign     int64 // current number of hints: records that this node keeps for the owners of their slots
	Delivered   int64 // hints that were sent to owners
	Dropped     int64 // hints that were removed because all owners have them
	Pulled      int64 // records that were fetched to make slots equal
	Pushed      int64 // records that were sent to make slots equal
	Rounds      int64 // of anti-entropy
	LastRound   time.Duration
	Differences int64 // slots that differed from another owner's
	Reaped      int64 // dead records that were removed because all owners had them
	Shortened   int64 // long records that were shortened
	Dead        int64 // current number of records that show nothing: tombstones, and expired values
	Stuck       int64 // attempts to move a record that were given up
	CatchingUp  bool
	Reason      string // why this node is catching up; "" if it is not
}

// Counters returns the counters.
func (r *Repair) Counters() Counters {
	c := Counters{
		Delivered: r.delivered.Load(), Dropped: r.dropped.Load(), Pulled: r.pulled.Load(), Pushed: r.pushed.Load(),
		Rounds: r.rounds.Load(), LastRound: time.Duration(r.lastRound.Load()), Differences: r.differences.Load(),
		Stuck: r.skipped.Load(), Reaped: r.reaped.Load(), Shortened: r.shortened.Load(), Dead: r.o.Store.Dead(),
	}
	if l := r.layout.Load(); l != nil {
		for _, slot := range r.o.Store.Used(l.foreign) {
			c.Foreign += r.o.Store.RecordsIn(slot)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c.CatchingUp, c.Reason = r.freshness.behind, r.freshness.why()
	if r.o.Store.Sealed() {
		c.CatchingUp, c.Reason = true, "it asks the others first whether its directory is an old copy"
	}
	return c
}
