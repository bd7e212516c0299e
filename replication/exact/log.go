package exact

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/prefetch"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
	"github.com/rldb/rldb/ring"
)

// Transport carries requests to the other members: see replication.Transport.
type Transport interface {
	Start(to ring.ID, since time.Duration, request []byte, done func(answer []byte, err error))
	Gather(to ring.ID, request func([]byte) (since time.Duration, _ []byte), done func(answer []byte, err error))
	Up(ring.ID) bool
	NotSent(error) bool
}

// Keeper stores a few bytes in the node's data directory: see repair.Keeper.
type Keeper interface {
	Load() ([]byte, error)
	Save([]byte) error
}

// Options are the parameters of New. All are required, except those that may be false or nil.
type Options struct {
	Store     *replica.Store
	Transport Transport
	Keeper    Keeper // may be nil
	Upgraded  bool   // the directory was written by version 0.1.0, unless Keeper has something
	Needed    bool   // commands on strings are not safe without the logs, so an upgraded directory must not hold them back
	Lost      bool   // the node may have forgotten what it has acknowledged

	Timeout   time.Duration // of a call to another member
	ClaimLife time.Duration // how long a key without a value stays logged

	// LiveTimeout returns what takes the place of Timeout at present. It must not wait. It may be nil.
	LiveTimeout func() time.Duration
	// The limits of copies for owners that are behind, and for members that gain a slot. They may be nil.
	RepairLimit, RebalanceLimit *task.Limiter

	// Read reads plain records by quorum, in a task, whether or not their keys are logged. If strict is set, only current
	// owners count.
	Read func(t task.Tasks, keys []engine.Key, strict bool) ([]record.Versioned, error)
	// Serve starts a command that another node has sent. It may keep the words, but not their list. Its job must get the
	// batch, and the result of Batch.Receipt. done copies the command's result. It takes the position that must be durable before, and the error with
	// which Start has ended it, if that is ErrElsewhere.
	Serve func(b *Batch, words [][]byte, done func(result [][]byte, pos engine.Position, err error))
	// Changed is called with the keys that a group has changed in a slot which this node leads. It must not wait.
	Changed func([]engine.Key)
	// Spans reports whether commands may use several slots. The cluster then advances without waiting for the first one.
	Spans func() bool
	// Progress is called when this node has all logs that a change of the ring gives it. It must not wait.
	Progress func()
	// SetAside saves the logged keys outside the store, which drops them if that succeeds. They are from a former cluster,
	// and former names that and this node in it. It may wait for a disk. nil: they are not saved.
	SetAside func(ctx context.Context, former string) error

	Tasks  task.Tasks
	Random func() uint64
	Log    *slog.Logger

	Faults Faults
}

// Faults are planted by a simulation, to show that its checks notice them. The zero value plants none.
type Faults struct {
	NoPromise    bool // a follower accepts writes of terms below its promise
	NoHistory    bool // a deposed leader runs all of its open jobs again
	NoConfirm    bool // a leader answers reads without asking whether it still leads
	LostCounts   bool // an owner that has lost its data counts
	OneRing      bool // only the old ring counts during a change, and nobody waits for the new one
	NoPlainCheck bool // a key is moved to the log with the leader's own value
	NoClaim      bool // a key is moved with the value of a quorum, in one write
	NoSync       bool // a plain write of a logged key is answered without the leader
	TrustMoving  bool // a leader settles the claims that an earlier one has left moving, without asking anybody
	HalfCounts   bool // an owner with half a copy counts
	NoBackout    bool // an owner with half a copy does not take it back
	NoWait       bool // a follower takes an early answer without the writes
	OldDecisions bool // an owner promises terms of decisions that it has left behind

	NoUndo         bool // a tentative write counts whatever the followers say
	TrustTentative bool // a leader takes the tentative writes of earlier ones as they are
	NoSecondLook   bool // a deposed leader takes its tentative writes as confirmed if they are in the log

	NoFence     bool // a leader runs a batch in any term
	NoNewTerm   bool // it answers a question about a batch that could still run
	AnyReceipts bool // it takes its receipts as complete

	Group GroupFault

	SmallParts bool // no fault: each entry of a copy is sent by itself, so that small slots are copied in pieces
	ParksAll   bool // no fault: moves treat short values as they treat long ones

	Observer *Observer // no fault; may be nil. It is a pointer, so that Faults stays comparable
}

// View says who owns what by one decision on the ring. Neither it nor what its functions return may change.
type View struct {
	Cluster, Self ring.ID
	Decision      uint64
	Members, Gone []ring.ID
	Owners        func(slot uint16) []ring.ID
	Next          func(slot uint16) []ring.ID // the owners in the ring that a change leads to; nil: they are the same
	Primary       func(slot uint16) ring.ID   // the member that clients are sent to; zero: unknown
	Moving        bool                        // Next may return owners
	Settled       bool                        // nobody uses another ring any more
	Alone         bool                        // the cluster has only ever had this member
}

// Log carries out jobs through the logs of all slots.
type Log struct {
	o      Options
	logged *replica.Logged
	name   uint64 // random: see senderName

	view    atomic.Pointer[View]
	epoch   atomic.Uint64 // grows with each view, and whenever a member stops answering
	slots   [engine.Slots / pageSlots]atomic.Pointer[[pageSlots]slot]
	lost    ring.Marks    // see slotlog.State.Lost
	watched ring.Marks    // the slots that may have jobs or recent writes
	life    atomic.Uint64 // see slotlog.Request.Fresh
	saved   atomic.Pointer[saved]
	ready   atomic.Bool   // the states are loaded, and belong to the view's cluster
	loadAt  time.Duration // when the states may be loaded again after a failure; only the ticks use it

	wanted atomic.Bool // somebody needs the logs switched on
	agreed atomic.Bool // all members want that for strings, too
	old    atomic.Pointer[[]ring.ID]

	wantsAdvance atomic.Bool // all members know the new formats: see advance.go
	advanced     atomic.Bool // this node uses them; it changes under mu

	ticks         atomic.Int64
	tentativeFrom atomic.Int64 // the tick from which writes may be tentative again
	open          atomic.Int64 // jobs
	copying       atomic.Int32 // tasks that bring followers up to date
	surveys       atomic.Int32 // tasks that answer surveys
	kept          atomic.Int64 // bytes of recent writes
	receiptBytes  atomic.Int64 // of large receipts
	listed        atomic.Int32 // number of states at the last survey
	batchID       atomic.Uint64
	overtakings   atomic.Uint64 // see noteOvertaken
	arrived       atomic.Uint64 // the decision whose change has given this node all its logs
	caughtUp      atomic.Bool   // the last survey has found no write that this node lacks
	keepsUp       atomic.Bool   // it lacks none but the most recent ones: see noteLagging
	standing      atomic.Pointer[standing]
	counts        counts
	outboxes      sync.Map // ring.ID to *outbox

	spanning  slot // the jobs on several slots: see sequencer.go
	sequencer sequencer
	busy      busySlots

	ctx                context.Context // ends with Close
	cancel             context.CancelFunc
	loops              task.Group
	tasks              atomic.Int64
	tickNow, surveyNow task.Signal

	mu      sync.Mutex // guards the fields below
	stages  map[ring.ID]stage
	older   map[ring.ID]bool   // the members that run version 0.2.0
	lives   map[ring.ID]uint64 // of the other members
	breaks  map[ring.ID]uint64 // see contact
	batches map[batchID]*Batch
}

const (
	// patience is the number of ticks for which a job may wait for a leader, and then for a quorum: 4 s by default.
	patience = 40
	// maxOpen is the number of jobs from which no more are started.
	maxOpen = 65_536
	// MaxWrite bounds the changes of a command, in bytes, if there are followers.
	MaxWrite = 16<<20 - 64<<10
)

// New returns a Log, which carries out nothing before Start. Nobody may use the store yet.
func New(o Options) *Log {
	l := &Log{
		o: o, logged: o.Store.OpenLogged(o.ClaimLife),
		stages: map[ring.ID]stage{}, lives: map[ring.ID]uint64{}, batches: map[batchID]*Batch{},
		breaks: map[ring.ID]uint64{}, older: map[ring.ID]bool{}, tickNow: o.Tasks.NewSignal(), surveyNow: o.Tasks.NewSignal(),
	}
	l.spanning.l, l.spanning.n = l, slotlog.SequencerSlot
	l.sequencer.hot = replica.HotPages{}
	l.busy.probed, l.busy.slow = map[uint16][]*Job{}, map[uint16]bool{}
	if o.Changed == nil {
		l.o.Changed = func([]engine.Key) {}
	}
	if o.Spans == nil {
		l.o.Spans = func() bool { return false }
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.name = o.Random() >> 8
	l.batchID.Store(l.name)
	l.setLost(l.load() || o.Lost)
	return l
}

// Start starts the loops. It must be called at most once.
func (l *Log) Start() {
	for _, loop := range []func(){l.tickLoop, l.surveyLoop, l.sweepLoop} {
		l.loops.Go(l.o.Tasks, loop)
	}
}

// Close ends all jobs and tasks, and waits for them.
func (l *Log) Close() {
	l.cancel()
	for l.tasks.Load() > 0 || l.open.Load() > 0 || l.anyAcquired() {
		l.watch()
		_ = task.Pause(context.Background(), l.o.Tasks, time.Millisecond)
	}
	l.loops.Wait()
	l.hurry()
	l.watchBatches()
}

// tick returns the length of a tick.
func (l *Log) tick() time.Duration {
	timeout := l.o.Timeout
	if l.o.LiveTimeout != nil {
		timeout = l.o.LiveTimeout()
	}
	return min(timeout, 500*time.Millisecond) / 5
}

func (l *Log) closed() bool { return l.ctx.Err() != nil }

// anyAcquired reports whether any slot is acquired.
func (l *Log) anyAcquired() bool {
	for s := range l.each {
		s.mu.Lock()
		acquired := s.acquired
		s.mu.Unlock()
		if acquired {
			return true
		}
	}
	return false
}

// goTask and inline start a task that Close waits for.
func (l *Log) goTask(f func(task.Tasks)) {
	l.tasks.Add(1)
	l.o.Tasks.Go(func() {
		f(l.o.Tasks)
		l.tasks.Add(-1)
	})
}

func (l *Log) inline(f func(task.Tasks)) {
	l.tasks.Add(1)
	l.o.Tasks.Inline(func(t task.Tasks) {
		f(t)
		l.tasks.Add(-1)
	})
}

// await is task.Await for calls that always end.
func await[T any](t task.Tasks, start func(done func(T, error))) (T, error) {
	return task.Await(context.Background(), t, start)
}

// awaitErr is await for calls without a result.
func awaitErr(t task.Tasks, start func(done func(error))) error {
	_, err := await(t, func(done func(struct{}, error)) { start(func(err error) { done(struct{}{}, err) }) })
	return err
}

// commit calls done when a position is durable.
func (l *Log) commit(pos engine.Position, done func(error)) {
	if pos == 0 {
		done(nil)
		return
	}
	_ = l.o.Store.Flush() // Await reports the error if it matters to pos
	l.o.Store.Await(pos, done)
}

// SetView replaces the view. Calls must not overlap.
func (l *Log) SetView(v *View) {
	if old := l.view.Load(); old != nil && (old.Cluster != v.Cluster || old.Self != v.Self) {
		l.ready.Store(false)
		l.setLost(false) // under its new name it has promised nothing
	}
	l.view.Store(v)
	l.epoch.Add(1)
	l.agree()
	l.tickNow.Set()
	l.surveyNow.Set()
}

// MemberDown must be called when a member does not answer this node any more.
func (l *Log) MemberDown() { l.epoch.Add(1) }

// Lose says that the directory has turned out to be an old copy. It must be called before Start, or while the store is
// sealed.
func (l *Log) Lose() { l.setLost(true) }

func (l *Log) setLost(lost bool) {
	l.lost.SetAll(lost && !l.o.Faults.LostCounts)
	l.life.Store(max(l.o.Random(), 1))
	l.o.Store.Status().SetUnsure(lost && l.On())
}

// Lost reports whether this node may have forgotten something of a log.
func (l *Log) Lost() bool { return !l.lost.Empty() && l.On() }

// Behind reports whether this node is known or likely to lack writes of a log.
func (l *Log) Behind() bool { return l.On() && !l.keepsUp.Load() }

// Arrived reports whether this node has all logs that a decision gives it, and their other new owners have them too.
func (l *Log) Arrived(decision uint64) bool {
	return l.arrived.Load() == decision || l.o.Faults.OneRing
}

// owners returns the owners of a slot.
func (l *Log) owners(v *View, slot uint16) slotlog.Owners {
	o := slotlog.Owners{First: v.Owners(slot), Gone: v.Gone}
	if v.Moving && !l.o.Faults.OneRing {
		o.Second = v.Next(slot)
	}
	return o
}

// leaders returns the owners that may lead a slot.
func (l *Log) leaders(v *View, slot uint16) []ring.ID {
	if len(v.Gone) == 0 {
		return v.Owners(slot)
	}
	o := l.owners(v, slot)
	return o.Leaders()
}

// up reports whether a member can be called. This node always can.
func (l *Log) up(v *View, id ring.ID) bool { return id == v.Self || l.o.Transport.Up(id) }

// reaches reports whether the owners that can be called may be a quorum.
func (l *Log) reaches(v *View, o *slotlog.Owners) bool {
	return o.Enough(func(id ring.ID) slotlog.Vote { return voteIf(l.up(v, id)) })
}

func voteIf(yes bool) slotlog.Vote {
	if yes {
		return slotlog.Full
	}
	return slotlog.None
}

// first returns the owner that should lead a slot, and ignores those in except. It returns zero if none can be reached.
func (l *Log) first(v *View, slot uint16, except []ring.ID) ring.ID {
	owners := l.leaders(v, slot)
	will := func(id ring.ID) bool { return !slices.Contains(except, id) && l.up(v, id) && !l.Excludes(id) }
	if id := v.Primary(slot); slices.Contains(owners, id) && will(id) {
		return id
	}
	if i := slices.IndexFunc(owners, will); i >= 0 {
		return owners[i]
	}
	return ring.ID{}
}

// pageSlots is the number of slots that are created together. The list of pages stays in the processor's caches.
const pageSlots = 32

// slot returns a slot, which it creates at its first use.
func (l *Log) slot(n uint16) *slot {
	if s := l.slotIfAny(n); s != nil {
		return s
	}
	page := new([pageSlots]slot)
	for i := range page {
		page[i].l, page[i].n = l, n-n%pageSlots+uint16(i)
	}
	l.slots[n/pageSlots].CompareAndSwap(nil, page)
	return l.slotIfAny(n)
}

// slotIfAny returns a slot, or nil if it was not created.
func (l *Log) slotIfAny(n uint16) *slot {
	if page := l.slots[n/pageSlots].Load(); page != nil {
		return &page[n%pageSlots]
	}
	return nil
}

// each yields the slots that were created.
func (l *Log) each(yield func(*slot) bool) {
	for i := range l.slots {
		for n, page := 0, l.slots[i].Load(); page != nil && n < pageSlots; n++ {
			if !yield(&page[n]) {
				return
			}
		}
	}
}

// Prefetch announces the keys of the next jobs.
func (l *Log) Prefetch(keys []engine.Key) {
	var lines [prefetch.Items]prefetch.Lines
	keys = keys[:min(len(keys), len(lines))]
	for i := range keys {
		lines[i] = prefetch.Of(l.slotIfAny(keys[i].Slot))
	}
	prefetch.ForWriting(lines[:len(keys)])
	for i := range keys {
		if s := l.slotIfAny(keys[i].Slot); s != nil {
			lines[i] = prefetch.Of(s.likely.Load())
		}
	}
	prefetch.ForWriting(lines[:len(keys)])
}

// tickLoop keeps the directory up to date, and ends what has waited for too long.
func (l *Log) tickLoop() {
	for last := l.o.Tasks.Now(); !l.closed(); l.tickNow.Wait(l.ctx, l.tick()) {
		l.prepare()
		if now := l.o.Tasks.Now(); now-last >= l.tick() {
			last = now
			l.ticks.Add(1)
			if l.o.Needed && !l.On() || l.advancing() {
				l.agree() // it depends on which members answer
			}
			if l.validStanding() == nil {
				l.surveyNow.Set()
			}
			l.watch()
		}
	}
}

// watch ends the jobs that have waited for too long, and lets the others try again.
func (l *Log) watch() {
	l.watchBatches()
	if l.spanning.open.Load() > 0 {
		l.spanning.watch()
	}
	l.watched.Take(func(n uint16) {
		if s := l.slot(n); s.open.Load() > 0 || s.keeps.Load() || s.largeReceipts.Load() || s.notices.Load() {
			s.watchNextTick()
			s.watch()
		}
	})
}

// watchNextTick makes the next tick look at the slot. It must be called after the slot has got a job or recent writes.
func (s *slot) watchNextTick() { s.l.watched.Add(s.n) }

// opened counts a job that has begun, and returns the number of those of all slots.
func (s *slot) opened() int64 {
	s.open.Add(1)
	s.watchNextTick()
	return s.l.open.Add(1)
}
