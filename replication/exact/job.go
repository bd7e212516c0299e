package exact

import (
	"errors"
	"sync"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/replication/slotlog"
)

// Error is the error reply to a command. Its text begins with the code.
type Error struct{ Text string }

func (e *Error) Error() string { return e.Text }

// Reply returns the text.
func (e *Error) Reply() string { return e.Text }

var (
	// ErrNoMajority says that too few owners can be reached, or too many have lost their data.
	ErrNoMajority = &Error{"CLUSTERDOWN a majority of the nodes that own the key is needed, and cannot be reached; nothing was applied"}
	// ErrInDoubt says that the command may have taken effect.
	ErrInDoubt = &Error{"NOQUORUM the nodes that own the key did not confirm the write; it may still take effect, but only once"}
	// ErrTooLarge says that the changes exceed MaxWrite.
	ErrTooLarge = &Error{"ERR the value is too large for a cluster; nothing was applied"}
	// ErrSpread is the reply for replica.ErrSpread.
	ErrSpread = &Error{"TRYAGAIN the database has just been spread over all slots; nothing was applied"}
	// ErrSpans ends a job that another node has sent, and that needs keys of other slots. That node gives it to the sequencer.
	// Errors cross nodes as their texts. This one is Redis's, because version 0.2.0 would pass it on to its client.
	ErrSpans = &Error{"ERR Script attempted to access a non local key in a cluster node"}
	// ErrElsewhere ends a job that another node has sent, and that it must send to a third one, or run itself.
	ErrElsewhere = errors.New("exact: this node does not lead the slot")

	errLate        = &Error{"CLUSTERDOWN no node that owns the key could take the lead in time; nothing was applied"}
	errSlots       = &Error{"CROSSSLOT Keys in request don't hash to the same slot"}
	errBusy        = &Error{"TRYAGAIN too many commands are under way; nothing was applied"}
	errMoveFailed  = &Error{"TRYAGAIN the keys could not be moved to the log of their slot; nothing was applied"}
	errUnconfirmed = &Error{"TRYAGAIN the command has read a write that was not confirmed; nothing was applied"}

	errChanges      = &Error{"ERR a command on several slots can change 16 MB, and this one is too large; nothing was applied"}
	errFetched      = &Error{"ERR a command on several slots can read 512 MB; nothing was applied"}
	errNotCommitted = &Error{"TRYAGAIN the slots of the keys could not be locked together in time; nothing was applied"}
	errGroupEnded   = &Error{"TRYAGAIN the group has lost its lock; nothing was applied"}

	errRetry   = errors.New("exact: try again in a moment")
	errDeposed = errors.New("exact: this node does not lead the slot any more")
)

// Mover is the actor that removes the values from a plain record when the log has taken them.
const Mover = slotlog.Mover

// Command is a command in the form in which another node can run it.
type Command interface {
	// Words returns what Options.Serve needs. They are copied at once.
	Words() [][]byte
	// Ran takes the result of Options.Serve, in place of a run of the step. It must copy what it keeps.
	Ran(result [][]byte) error
}

// Ender receives the end of a job, on any goroutine. It must not wait.
type Ender interface{ Ended(error) }

// Listener is a step that learns of its runs on this node before they are committed.
type Listener interface {
	// Decided is called after a run, before that is sent to the followers. It must not wait. The jobs that it starts in the slot
	// follow this one. It returns true if no client waits for the job's end, so that the request may wait for later ones.
	Decided() (mayDelay bool)
}

// Job is a transaction for the log of a slot. It must not change from Start until its end.
type Job struct {
	Txn     *replica.Txn // on the replicated store
	Step    replica.Step // it may have to decide more than once; its Done is not called
	Command Command
	Batch   *Batch // in which another node has sent the job, or nil
	End     Ender
	// Separate says that the step stands for commands of one key each, so that its write may be tentative.
	Separate bool
	// AnySlots says that the transaction may have keys in several slots.
	AnySlots bool
	// Recoverable says that another leader would run the command in the log, too, and that its step there is Receipted. Its
	// result can then be found if the answer is lost: see recover.go.
	Recoverable bool
	// Receipt is the result of Batch.Receipt.
	Receipt int

	// The results.
	Here   bool // the transaction has run on this node, and has its results
	Wrote  bool // it has changed something, or may have if it ran elsewhere
	Copies int  // other nodes that are known to have the write

	op       op
	keys     []engine.Key   // of other ops than opCommand
	arg      uint64         // their argument
	number   uint64         // their result
	values   []record.Value // the result of opLook
	after    func()         // is called after each run of the transaction; may be nil
	part     *part          // nil unless the op is one of a group
	question *question      // nil unless the op is opReceipts

	s       *slot
	next    *Job // in its queue
	binding replica.Binding
	journal replica.Journal
	writes  bool
	own     int   // keys of the transaction
	since   int64 // the tick at which it began to wait
	moves   int   // how often keys were moved for it
	damaged bool  // a run has met a damaged entry
	alone   bool  // it needs a group of its own
	asides  uint8 // how often it has waited for a busy slot

	// Set when it has run.
	seq     uint64
	version slotlog.Version // of its write, if Wrote is set
	size    int
	pos     engine.Position // up to which this node's writes must be durable
}

// op is the kind of a job.
type op uint8

const (
	opCommand  op = iota
	opSync        // move the plain records of the keys to the log; arg is the version of a value that they replace
	opLook        // read the keys
	opDelete      // delete the keys; the result is their number
	opExpire      // remove the keys that have expired
	opRemove      // remove other entries that are due; the result is 1 if there were any
	opCatchUp     // bring the followers up to date; the result is their number. See afterElection and forSender
	opOutcome     // arg is a term; the result is 1 more than the number of its last write, or 0 if that is unknown
	opLock        // lock the slot for a group, and fetch entries: see hold.go
	opFetch       // fetch further entries
	opPrepare     // check the lock, and store the changes in the body as the intent
	opFinish      // end the hold of a group; arg is the slotlog.Verdict
	opCommit      // store the slotlog.Commit in the body
	opVerdict     // the result is the slotlog.Verdict on a group
	opReceipts    // find the receipts of a batch: see question
	opNoPlain     // the result is 1 if a quorum has no plain records of the keys
	ops
	opWait = ops // wait until a write is committed. Only the leader's own tasks use it
)

// Do starts a job. It does not wait.
func (l *Log) Do(j *Job) {
	var s *slot
	switch {
	case j.Batch != nil && j.Batch.Sequenced:
		s = &l.spanning
	case j.Txn.InOneSlot():
		s = l.slot(j.Txn.SlotAt(0))
	case j.AnySlots && j.Batch == nil:
		s = &l.spanning
	default:
		j.End.Ended(errSlots)
		return
	}
	j.take(s)
	s.start(j)
}

// take assigns a command's job to a slot.
func (j *Job) take(s *slot) {
	t := j.Txn
	j.s = s
	j.binding = t.Binding(j.Step)
	j.writes = t.Writes()
	j.own = t.Len()
}

// start queues a job.
func (l *Log) start(n uint16, j *Job) { l.slot(n).start(j) }

func (s *slot) start(j *Job) {
	j.s, j.since = s, s.l.ticks.Load()
	s.report(j, Arrived, nil)
	full := s.opened() > maxOpen && j.op < opOutcome // open jobs may wait for the later ops
	s.mu.Lock()
	s.writing.add(j, 1)
	if full {
		s.mu.Unlock()
		j.end(errBusy)
		return
	}
	s.queueOf(j).push(j)
	s.drive()
}

// end ends a job. It may be in use again afterwards.
func (j *Job) end(err error) {
	l := j.s.l
	if err == ErrSpans && j.Batch == nil && !j.s.spans() {
		j.widen()
		return
	}
	if err != nil && j.Batch == nil && j.s.spans() && j.setAside(err) {
		return
	}
	j.s.report(j, Ended, err)
	j.Here = j.Here && err == nil
	if !j.Here && j.Txn != nil {
		l.logged.Unbind(j.Txn, j.binding)
	}
	if j.op == opCommand && err == ErrInDoubt {
		l.counts.inDoubt.Add(1)
	}
	if j.op == opCommand && err == ErrNoMajority {
		l.counts.noMajority.Add(1)
	}
	if j.writes {
		j.s.mu.Lock()
		j.s.writing.add(j, -1)
		j.s.mu.Unlock()
	}
	j.s.open.Add(-1)
	j.End.Ended(err)
	l.open.Add(-1)
}

// Finish ends the transaction of a job that has ended: it calls the step's Done.
func (j *Job) Finish(err error) {
	if j.Here {
		j.Txn.End(j.binding)
	} else {
		j.Txn.Finish(err, 0, 0)
	}
}

// endFunc is a function as an Ender.
type endFunc func(error)

func (f endFunc) Ended(err error) { f(err) }

// newJob returns a job of another op than opCommand. Its keys must not change.
func (l *Log) newJob(o op, keys []engine.Key, arg uint64, done func(*Job, error)) *Job {
	j := &Job{op: o, keys: keys, arg: arg}
	j.End = endFunc(func(err error) { done(j, err) })
	mode := replica.MetaOnly
	switch o {
	case opLook:
		mode, j.Step = replica.Read, (*opStep)(j)
	case opDelete:
		j.Step = (*opStep)(j)
	case opExpire:
		mode = replica.Write
		j.Step, j.after = replica.Expiry()
	default:
		return j
	}
	j.Txn = new(replica.Txn)
	j.Txn.Reset(l.o.Store, mode, l.now(), j.Step)
	for _, k := range keys {
		j.Txn.Key(k)
	}
	j.binding, j.own = j.Txn.Binding(j.Step), j.Txn.Len()
	return j
}

func (l *Log) now() int64 { return l.o.Store.Clock().Milli() }

// opStep is the step of opLook and opDelete.
type opStep Job

// Decide implements replica.Step.
func (j *opStep) Decide(t *replica.Txn) {
	j.values, j.number = nil, 0
	for i := range t.Len() {
		switch {
		case j.op == opLook:
			j.values = append(j.values, t.Value(i))
		case t.Exists(i):
			t.Delete(i)
			j.number++
		}
	}
}

// Done implements replica.Step.
func (*opStep) Done(*replica.Txn) {}

// Sync makes the plain values that a quorum has of some logged keys take the place of their logged values. If a key has
// none, it is deleted if its logged value has the version replaced. The keys must be in one slot, as for the next two.
func (l *Log) Sync(keys []engine.Key, replaced record.HLC, done func(error)) {
	if l.o.Faults.NoSync {
		done(nil)
		return
	}
	l.start(keys[0].Slot, l.newJob(opSync, keys, uint64(replaced), func(_ *Job, err error) { done(err) }))
}

// Look reads logged keys, as replica.Logged.Look does, but at the leader.
func (l *Log) Look(keys []engine.Key, done func([]record.Value, error)) {
	l.start(keys[0].Slot, l.newJob(opLook, keys, 0, func(j *Job, err error) { done(j.values, err) }))
}

// Delete deletes logged keys, and returns how many there were.
func (l *Log) Delete(keys []engine.Key, done func(int, error)) {
	l.start(keys[0].Slot, l.newJob(opDelete, keys, 0, func(j *Job, err error) { done(int(j.number), err) }))
}

// The arguments of opCatchUp, other than 0.
const (
	afterElection = 1 // a new election comes first
	forSender     = 2 // the result is 0 unless the job's own node is up to date
)

// CatchUp brings the reachable owners of a slot up to date. It calls done with the number of followers that are.
func (l *Log) CatchUp(slot uint16, done func(int, error)) {
	l.start(slot, l.newJob(opCatchUp, nil, 0, func(j *Job, err error) { done(int(j.number), err) }))
}

// Writes reports whether a job of this node that may write a key of database 0 has not ended yet. A later write of the
// key must then be a job too, so that it does not overtake.
func (l *Log) Writes(k *engine.Key) bool {
	s := l.slotIfAny(k.Slot)
	if s == nil || l.open.Load() == 0 || s.open.Load() == 0 {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writing.has(k.Hash)
}

// writing counts the jobs of a slot for Writes, by the hashes of their keys. One key needs no map.
type writing struct {
	hash   uint64
	jobs   int32
	others map[uint64]int32
}

var spareCounts = sync.Pool{New: func() any { return map[uint64]int32{} }}

func (w *writing) has(hash uint64) bool { return w.jobs > 0 && w.hash == hash || w.others[hash] > 0 }

// add counts a job that starts (1) or ends (-1).
func (w *writing) add(j *Job, n int32) {
	for i := 0; j.writes && i < j.own; i++ {
		switch hash, database := j.Txn.HashAt(i); {
		case database != 0:
		case w.jobs > 0 && w.hash == hash, w.jobs == 0 && n > 0:
			w.hash, w.jobs = hash, w.jobs+n
		case w.others == nil:
			w.others = spareCounts.Get().(map[uint64]int32)
			w.others[hash] = n
		default:
			w.others[hash] += n
			if w.others[hash] == 0 {
				delete(w.others, hash)
			}
		}
	}
	if w.others != nil && w.jobs == 0 && len(w.others) == 0 {
		spareCounts.Put(w.others)
		w.others = nil
	}
}

// queue is a list of jobs.
type queue struct{ head, tail *Job }

func (q *queue) push(j *Job) {
	j.next = nil
	if q.tail == nil {
		q.head = j
	} else {
		q.tail.next = j
	}
	q.tail = j
}

func (q *queue) pop() *Job {
	j := q.head
	q.head = j.next
	if q.head == nil {
		q.tail = nil
	}
	j.next = nil
	return j
}

// prepend puts a job before the others.
func (q *queue) prepend(j *Job) {
	j.next, q.head = q.head, j
	if q.tail == nil {
		q.tail = j
	}
}

// take removes the jobs at the start that meet a condition, and returns them.
func (q *queue) take(while func(*Job) bool) (taken queue) {
	for q.head != nil && while(q.head) {
		taken.push(q.pop())
	}
	return taken
}

func anyJob(*Job) bool { return true }

// end ends all jobs.
func (q queue) end(err error) {
	for q.head != nil {
		q.pop().end(err)
	}
}
