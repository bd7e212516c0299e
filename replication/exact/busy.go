package exact

import (
	"fmt"
	"sync"

	"github.com/rldb/rldb/replication/slotlog"
	"github.com/rldb/rldb/replication/task"
)

// A slot is busy if it does not grant a lock in time: a script runs there, or it has no leader. The group goes on without the
// jobs that use it. Each of these waits at its client's node, where it holds no lock and delays no batch. That node sends the
// slot a probe, which is a finish without an effect. Its leader answers when the slot is free and a quorum confirms the term.

// lockWaitTicks is how long a group waits for the lock of a slot that is not slow. It waits a further tick for each maxCalls of
// its slots, because one of many is likely to be late, and a new attempt costs more.
const lockWaitTicks = 3

// busySlot is the error of a job that uses a busy slot. It crosses nodes as its text.
type busySlot uint16

const busyText = "TRYAGAIN slot %d is busy; nothing was applied"

func (b busySlot) Error() string { return fmt.Sprintf(busyText, uint16(b)) }

// Reply returns the text.
func (b busySlot) Reply() string { return b.Error() }

// busySlots is what a node knows of busy slots.
type busySlots struct {
	mu sync.Mutex // guards both maps
	// probed has the slots whose probes are under way, and the jobs that wait for these. No group asks for their locks.
	probed map[uint16][]*Job
	// slow has the slots that have come free, and have not granted a lock in time since then. A group waits for their locks as
	// long as it takes. Otherwise a slot that always runs scripts would starve its jobs.
	slow map[uint16]bool
}

// await notes that a slot is probed, and adds jobs to those that wait. It reports whether the slot was probed already.
func (b *busySlots) await(slot uint16, jobs ...*Job) (already bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	waiting, already := b.probed[slot]
	b.probed[slot] = append(waiting, jobs...)
	return already
}

// release returns the jobs that have waited for the probe of a slot.
func (b *busySlots) release(slot uint16) []*Job {
	b.mu.Lock()
	defer b.mu.Unlock()
	jobs := b.probed[slot]
	delete(b.probed, slot)
	return jobs
}

func (b *busySlots) state(slot uint16) (probed, slow bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, probed = b.probed[slot]
	return probed, b.slow[slot]
}

func (b *busySlots) setSlow(slot uint16, slow bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if slow {
		b.slow[slot] = true
	} else {
		delete(b.slow, slot)
	}
}

// lock has the leader of a slot run a job of opLock. It ends with a busySlot if that takes some ticks.
func (l *Log) lock(slot uint16, j *Job, ticks int, done func(error)) {
	probed, slow := l.busy.state(slot)
	switch since := l.ticks.Load(); {
	case probed:
		done(busySlot(slot))
	case slow:
		l.call(slot, j, func(err error) {
			l.busy.setSlow(slot, err == nil && l.ticks.Load()-since >= lockWaitTicks)
			done(err)
		})
	default:
		l.call(slot, j, l.orAfter(ticks, busySlot(slot), func(err error) {
			if err == busySlot(slot) {
				l.busy.await(slot)
				l.probe(slot, j.part.Group)
			}
			done(err)
		}))
	}
}

// probe waits for a busy slot in a task. Then its jobs go to the sequencer again, or fail if it has no leader. The sequencer's
// probe also withdraws the request of a group for the lock. In other probes g is zero.
func (l *Log) probe(slot uint16, g slotlog.Group) {
	l.inline(func(t task.Tasks) {
		finish := l.newPart(opFinish, slotlog.GroupMessage{Group: g}, nil, uint64(slotlog.Aborted))
		err := awaitErr(t, func(done func(error)) { l.call(slot, finish, done) })
		if g != (slotlog.Group{}) {
			l.busy.setSlow(slot, err == nil)
		}
		jobs := l.busy.release(slot)
		if err != nil {
			endAll(jobs, err)
			return
		}
		l.spanning.putBack(jobs)
	})
}

// setAside makes a job of this node's clients wait if its error is the text of a busySlot, and reports whether it does.
//
// The sequencer's probe may last longer than this node's, for example if only the sequencer is cut off from the slot. So a job
// that returns pauses for a tick, and fails when its patience ends.
func (j *Job) setAside(err error) bool {
	var slot uint16
	_, mismatch := fmt.Sscanf(err.Error(), busyText, &slot)
	if mismatch != nil || slot >= spanningSlot || j.asides == patience {
		return false
	}
	l := j.s.l
	wait := func() {
		already := l.busy.await(slot, j)
		if !already {
			l.probe(slot, slotlog.Group{})
		}
	}
	j.asides++
	if j.asides == 1 {
		wait()
	} else {
		l.o.Tasks.After(l.tick(), wait)
	}
	return true
}
