package command

import (
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// In a cluster a client waits at its own node, so it takes nothing once it has gone. Its command runs at the leader of
// the slot. A leader that finds nothing notes the client's node, and wakes it when elements arrive. Because leaders
// change and messages get lost, each node also tries its blocked commands again now and then.

const (
	pollEvery = 500 * time.Millisecond
	// pollRuns is the number of commands that a poll should run on average. If more are needed, polls skip places. They
	// skip a place at most maxSkipped times in a row.
	pollRuns   = 32
	maxSkipped = 15
	// watchPolls is the number of polls after which a leader forgets a node that has not asked again.
	watchPolls = 60
)

// waitingNode is another node at which clients wait.
type waitingNode struct {
	node  ring.ID
	polls int
}

// watch notes that clients of another node wait at a place.
func (w *waits) watch(at place, node ring.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	q := w.queueAt(at)
	q.watchers = append(slices.DeleteFunc(q.watchers, func(x waitingNode) bool { return x.node == node }), waitingNode{node: node})
}

// unwatch returns those of some places at which a node waits, and forgets that it does.
func (w *waits) unwatch(places []place, node ring.ID) (watched []place) {
	if len(places) == 0 {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, at := range places {
		if q := w.queues[at]; q != nil {
			before := len(q.watchers)
			q.watchers = slices.DeleteFunc(q.watchers, func(x waitingNode) bool { return x.node == node })
			if len(q.watchers) < before {
				watched = append(watched, at)
				w.release(q)
			}
		}
	}
	return watched
}

// miss makes a client that has just joined look at all its places once more.
func (w *waits) miss(x *waiting) {
	w.mu.Lock()
	defer w.mu.Unlock()
	x.again.missed = x.again.missed[:0]
	for _, t := range x.again.in {
		x.again.missed = append(x.again.missed, t.q.at)
	}
}

// Wake runs the commands of the clients that wait for a key, because its leader has elements.
func (s *Server) Wake(database uint8, name []byte) {
	s.WakeAll([]engine.Key{{Space: database, Name: name}})
}

// WakeAll is Wake for several keys.
func (s *Server) WakeAll(keys []engine.Key) { s.wakeAt(s.waits.placesAt(keys), nil) }

// poll runs the commands of blocked clients again.
func (s *Server) poll() {
	most := maxSkipped
	if v := s.topology.Load(); v != nil { // leaders may still change for a while after the slot map has
		most = min(most, int(time.Since(v.changed)/pollEvery/2))
	}
	k := s.newWaker(func() { s.waits.pollLater(true) })
	for _, at := range s.waits.due(most, time.Now()) {
		k.todo = append(k.todo, visit{at: at, why: pollDue})
	}
	k.run()
}

// due returns the places that a poll must visit. It may skip each one most times in a row, unless a client there would
// time out before the next visit. It also forgets the nodes that have not asked for long.
func (w *waits) due(most int, now time.Time) (places []place) {
	w.mu.Lock()
	defer w.mu.Unlock()
	runs := 0
	for _, q := range w.queues {
		for i := range q.watchers {
			q.watchers[i].polls++
		}
		q.watchers = slices.DeleteFunc(q.watchers, func(x waitingNode) bool { return x.polls > watchPolls })
		w.release(q)
		runs += min(q.n, max(q.idle, 1))
	}
	most = min(most, runs/pollRuns)
	for _, q := range w.queues {
		nextVisit := now.Add(time.Duration(most-q.skipped+1) * pollEvery) // one more, because polls take time
		switch {
		case q.n == 0:
		case q.idle > 0 && q.skipped < most && !q.timesOutBefore(nextVisit):
			q.skipped++
		default:
			q.idle, q.skipped = 0, 0
			places = append(places, q.at)
		}
	}
	return places
}

// timesOutBefore reports whether the wait of some client ends before t. The caller must hold the lock of waits.
func (q *queue) timesOutBefore(t time.Time) bool {
	for x := range q.all() {
		if x.timer != nil && x.deadline.Before(t) {
			return true
		}
	}
	return false
}

// pollLater starts the timer of the next poll, if anybody waits. ended says that a poll has just ended.
func (w *waits) pollLater(ended bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.polling = w.polling && !ended
	w.startPolling()
}

// startPolling is pollLater for callers that hold mu.
func (w *waits) startPolling() {
	poll := w.poll
	if poll == nil || w.polling || len(w.queues) == 0 {
		return
	}
	w.polling = true
	w.polls.Add(1)
	w.pollTimer = time.AfterFunc(pollEvery, func() {
		defer w.polls.Done()
		poll()
	})
}

// stopPolling ends the polls for good. Server.inFlight counts the commands that the last one may still run.
func (w *waits) stopPolling() {
	w.mu.Lock()
	w.poll = nil
	stopped := w.pollTimer != nil && w.pollTimer.Stop()
	w.mu.Unlock()
	if stopped {
		w.polls.Done()
	}
	w.polls.Wait()
}

// startInCluster starts the command of the waker's client.
func (k *waker) startInCluster() {
	c := &k.call
	c.inCluster(&k.request, k, k, c.row.flags|blocking)
	k.srv.inFlight.Add(1)
	k.srv.coordinator.Start(&k.request)
}

// decideInCluster follows a run of the command. The client cannot be taken yet, because the run may not count. But its
// time cannot be up meanwhile: see waits.end.
func (k *waker) decideInCluster(t *replica.Txn) {
	k.late = !k.Idle && !k.srv.waits.has(k.x.waiting)
	k.Drained = !k.Idle && !k.late && !k.call.Failed && (k.Drained || !k.call.Exists(k.Key))
	if k.Idle || k.late {
		t.Abandon()
	}
	if k.late {
		k.call.dropEvents()
	}
}

// ranInCluster takes the client if its command has a reply. If the command could not run, the client goes on waiting.
func (k *waker) ranInCluster() {
	w, err := &k.srv.waits, k.txn.Err()
	if err != nil {
		text := k.srv.unmet(err, &k.txn, k.call.s.TLS())
		passes := strings.HasPrefix(text, "CLUSTERDOWN") || strings.HasPrefix(text, "TRYAGAIN") && text != coordinator.ErrSpread.Text
		k.Idle, k.late, k.unsure = passes, false, true
		if passes {
			k.tried = len(k.line) // the others would fail too. The next poll tries again
		}
	}
	if !k.txn.InOneSlot() {
		k.ranWhole()
	}
	if !k.Idle && !k.late {
		k.won = w.take(k.x.waiting)
		k.late = !k.won
	}
	w.mu.Lock()
	a := k.x.again
	overdue, failed := a.overdue, a.unblocked
	a.trying = false
	switch q := w.queues[k.at]; {
	case q == nil:
	case k.unsure:
		q.idle = 0
	case k.Idle && k.why == pollDue:
		q.idle++
	}
	w.mu.Unlock()
	if overdue {
		w.end(k.x.waiting, failed)
	}
}
