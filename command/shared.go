package command

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// With forward all, the members show their clients one server also in what is not a key. This file has what the parts
// have in common.

// shareEvery is the time between two rounds of followMembers.
const shareEvery = 250 * time.Millisecond

// oneServer is the state of followMembers.
type oneServer struct {
	ctx   context.Context // ends when the server stops
	stop  context.CancelFunc
	begin sync.Once
	ready atomic.Pointer[string] // the ID of the cluster with which this node has caught up
	first chan struct{}          // has an element while a goroutine makes the node ready

	following sync.Mutex // is held by followMode, so that the last call has the newest view and settings
}

// halt ends all waits for other members.
func (x *oneServer) halt() {
	if x.stop != nil {
		x.stop()
	}
}

// sharesAll reports whether this node is a member with forward all.
func (s *Server) sharesAll() bool { return s.cluster != nil && s.Settings().ForwardAll }

// followMode must be called after each change of the settings or the view.
func (s *Server) followMode() {
	s.one.following.Lock()
	defer s.one.following.Unlock()
	s.followTopics()
	if !s.sharesAll() {
		s.code.active.Store(nil)
		s.one.ready.Store(nil)
		return
	}
	if _, ok := s.cluster.(Asker); ok && !s.topology.Load().placeholder {
		s.one.begin.Do(func() { s.background.spawn(s.followMembers) })
	}
}

// followMembers repairs what this node has missed, until the server stops.
func (s *Server) followMembers() {
	var failure error
	for tick := time.Tick(shareEvery); s.one.ctx.Err() == nil; {
		if s.sharesAll() {
			s.hub.feeds.send(nil)
			s.catchUp()
			err := errors.Join(s.take(nil), s.saveSettings())
			if err != nil && (failure == nil || err.Error() != failure.Error()) {
				s.log.Error("this node cannot keep what the members share, and tries again", "err", err)
			}
			failure = err
		}
		select {
		case <-tick:
		case <-s.one.ctx.Done():
		}
	}
}

// catchUp fetches what the members that answer know.
func (s *Server) catchUp() {
	view, began := s.topology.Load(), time.Now()
	round := s.pullAll(view)
	s.mirrors.prune(round, began)
	s.tracking.followMirrors()
	s.tracking.followRedirects(round)
	s.tracking.retry(round)
	if !s.isReady(view) {
		s.getReady(view, round)
	}
}

// getReady ends the first catchUp in a cluster. round is the result of pullAll. Members tell this node of their changes
// only when they reach it. So it waits for that, and then fetches again.
func (s *Server) getReady(view *Topology, round map[string]error) {
	s.one.first <- struct{}{}
	defer func() { <-s.one.first }()
	if s.isReady(s.topology.Load()) {
		return
	}
	s.awaitMirrors(round)
	_ = s.exchangeSettings() // members repeat their values
	s.pullAll(view)
	s.one.ready.Store(&view.Cluster)
}

// isReady reports whether this node has caught up since it has started or joined.
func (s *Server) isReady(view *Topology) bool { return isOf(&s.one.ready, view) }

// isOf reports whether a variable has the ID of a view's cluster.
func isOf(id *atomic.Pointer[string], view *Topology) bool {
	cluster := id.Load()
	return cluster != nil && *cluster == view.Cluster
}

// needsMembers reports whether a command with the flag usesShared must wait for catchUp.
func (s *Server) needsMembers(r *row, args [][]byte) bool {
	if !s.sharesAll() {
		return false
	}
	if !s.isReady(s.topology.Load()) {
		return true
	}
	all := &s.admin.scripts
	switch r.full {
	case "evalsha", "evalsha_ro":
		return all.find(args[1]) == nil
	case "fcall", "fcall_ro":
		return all.libraries.find(args[1]) == nil
	case "script|exists":
		return slices.ContainsFunc(args[2:], func(sha []byte) bool { return all.find(sha) == nil })
	case "script|load", "script|flush", "function|load", "function|delete", "function|flush", "function|restore":
		return true // a change must come after all earlier ones, whatever the clocks say
	}
	return s.strangeRedirect(r, args) != 0
}

// suspendsForMembers reports whether a command has to wait for other members first. Then the session is resumed.
func (c *call) suspendsForMembers() bool {
	srv, cl := c.srv, c.cl
	if srv.sharesAll() && c.view.Seeking && !c.row.has(admin) && srv.seeking.suspends(c) {
		return true
	}
	if cl.caughtUp || !srv.needsMembers(c.row, c.Args) {
		cl.caughtUp = false
		return false
	}
	cl.caughtUp = true
	redirect := srv.strangeRedirect(c.row, c.Args)
	srv.background.wg.Go(func() {
		defer cl.s.Resume()
		srv.catchUp()
		if redirect != 0 {
			cl.found.Store(srv.findClient(redirect))
		}
	})
	return true
}

// receipts counts the answers of members that a reply waits for. Any goroutine may call add and done.
type receipts struct {
	open    atomic.Int32
	then    func() // is called by the last done
	spreads bool   // its transaction has changed scripts; only the session's turn uses it
}

func (r *receipts) add() { r.open.Add(1) }

func (r *receipts) done() {
	if r.open.Add(-1) == 0 {
		r.then()
	}
}

// delayReply makes the reply that the command writes next wait for receipts. The caller must call done for one. With hold,
// the client's next commands wait too. In a transaction, the reply of EXEC waits.
func (c *call) delayReply(hold bool) *receipts {
	r := c.cl.receipts
	switch {
	case c.exec == nil:
		r = &receipts{then: c.s.Later(hold).Done} // an empty reply before the real one
	case r == nil:
		r = new(receipts)
		r.add() // for awaitReceipts
		c.cl.receipts = r
	}
	r.add()
	return r
}

// awaitReceipts must be called when a transaction has run its last command.
func (x *exec) awaitReceipts() {
	r := x.call.cl.receipts
	if r == nil || x.onResume != nil {
		return
	}
	x.call.cl.receipts = nil
	x.suspend(func() {})
	r.then = x.later.Done
	if r.spreads {
		x.call.srv.spreadScripts(r)
	}
	r.done()
}

// runSharing runs a job in the background, which waits for other members with forward all.
func (c *call) runSharing(job job) {
	if c.srv.sharesAll() {
		c.runWaiting(job)
		return
	}
	c.runJob(false, job)
}
