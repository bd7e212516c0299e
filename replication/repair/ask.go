package repair

import (
	"time"

	"github.com/rldb/rldb/replication/quorum"
	"github.com/rldb/rldb/replication/remote"
	"github.com/rldb/rldb/ring"
)

// askLoop finds out which members are reachable, and asks them for their status.
func (r *Repair) askLoop() {
	for r.ctx.Err() == nil {
		r.look()
		r.askAll()
		r.ask.Wait(r.ctx, r.tick())
	}
}

// look finds out which members are reachable, and whether this node is quiet.
func (r *Repair) look() {
	r.mu.Lock()
	if r.began == 0 {
		r.began = r.storeTime()
	}
	r.mu.Unlock()
	l := r.layout.Load()
	if l == nil {
		return
	}
	for _, id := range l.others {
		reachable := r.reachable(id)
		r.mu.Lock()
		returned := r.freshness.setReachable(id, reachable)
		r.mu.Unlock()
		if returned {
			r.deliverAllTo(id)
		}
	}
	r.noteForgotten()
	r.lookQuiet(l)
	r.update()
	r.judge()
}

func (r *Repair) askAll() {
	l := r.layout.Load()
	if l == nil {
		return
	}
	for _, id := range l.others {
		at := r.now()
		r.mu.Lock()
		q, ok := r.freshness.ask(id, at)
		r.mu.Unlock()
		if ok {
			r.o.Peers.PeerStatus(id, func(s remote.PeerStatus, err error) { r.answered(id, q, s, err) })
		}
	}
}

// answered handles the answer of a member.
func (r *Repair) answered(id ring.ID, q question, s remote.PeerStatus, err error) {
	r.mu.Lock()
	if err != nil {
		r.freshness.unanswered(id)
		r.mu.Unlock()
		return
	}
	again, restarted := r.freshness.answer(id, q, s)
	r.quiet.heard(id, q.at, r.now(), s.Ring, s.Quiet)
	r.directory.marks.heard(id, s.Mark)
	if r.directory.trial != nil {
		r.directory.trial.answered(id, s.Known)
	}
	r.mu.Unlock()
	if restarted {
		r.deliverAllTo(id)
	}
	if again {
		r.ask.Set()
	}
	r.update()
	r.judge()
}

// update finds out whether this node has become current, and publishes and logs its status.
func (r *Repair) update() {
	now, timeout := r.now(), r.timeout()
	r.mu.Lock()
	f := r.freshness
	f.lease, r.quiet.valid = timeout/2, min(2*timeout, r.o.Quiet/2)
	began := f.behind && r.outage == nil
	if began {
		r.outage = &outage{now, r.pulled.Load()}
	}
	outage, reason := r.outage, f.reason
	ended := f.catchUp()
	if ended {
		r.outage = nil
	}
	if d := r.directory; d.marks.rebuilding && !f.behind && !d.emptying && !r.o.Store.Status().Unsure() {
		d.marks.rebuilding = false
		r.saveMarks.Set()
	}
	r.publish()
	missing := len(f.missing()) > 0
	r.mu.Unlock()
	// A node without other owners, such as the first one of a cluster, is current at once: that is not logged.
	switch {
	case began && !ended:
		r.o.Log.Info("catching up: reads do not count on this node", "because", reason)
	case ended && !began:
		took := (now - outage.since).Round(time.Millisecond)
		r.o.Log.Info("current again", "took", took, "records", r.pulled.Load()-outage.pulled)
	}
	if missing {
		r.catchUp.Set()
	}
}

// publish sets the status of the node. The caller must hold mu.
func (r *Repair) publish() {
	current := r.freshness.currentUntil()
	if r.o.Store.Sealed() {
		current = never
	}
	r.o.Status.Set(current, r.freshness.informedUntil(), r.freshness.lost)
}

// PeerStatus implements remote.Repair. It runs on a connection loop, so it does not go through the hints: see note.
func (r *Repair) PeerStatus(asker ring.ID) remote.PeerStatus {
	s := remote.PeerStatus{Suspected: r.o.Peers.State(asker) == quorum.Down, Start: r.process, Current: r.Current()}
	l := r.layout.Load()
	holds := l != nil && r.holdsHints(l)
	r.mu.Lock()
	m := r.freshness.members[asker]
	switch {
	case l != r.layout.Load() || l == nil:
		s.Foreign = 1 // not known yet
	case m != nil: // a stranger owns nothing
		s.Foreign = m.note.answer(holds, m.current)
	}
	s.Suspicions, s.Ring, s.Quiet = r.suspicions[asker], r.ring(), r.quiet.own(r.now())
	s.Mark, s.Known = r.directory.saved, r.directory.marks.known[asker]
	r.mu.Unlock()
	if gate := r.o.Store.RingGate(); gate.Ring() < s.Ring || !gate.Quiet() {
		s.Foreign = max(1, s.Foreign) // writes that were routed by an older ring may still arrive
	}
	if holds {
		r.asked.Set()
	}
	return s
}
