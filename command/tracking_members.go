package command

import (
	"bytes"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// With forward all, a client may cache keys of which its node has no copy. So the node subscribes to prefixes at the other
// members: to those of BCAST, or else to the empty one. Each owner reports the changes of its own copies. One report would
// not do, because a client that reads the key again may still get the old value from the other owners.

// topics returns the prefixes of the keys whose changes a client's node must learn of. t may be nil.
func (t *tracker) topics() []string {
	switch {
	case t == nil:
		return nil
	case t.broadcast:
		return t.prefixes
	}
	return []string{""}
}

// countTopics tells the feeds that a tracker replaces another one. Each may be nil.
func (x *tracking) countTopics(old, now *tracker) {
	for _, prefix := range now.topics() {
		x.srv.hub.feeds.count(prefixTopic, prefix, 1)
	}
	for _, prefix := range old.topics() {
		x.srv.hub.feeds.count(prefixTopic, prefix, -1)
	}
}

// followMirrors must be called after a change of the mirrors. It has the store report its changes while anybody needs them.
func (x *tracking) followMirrors() {
	x.mu.Lock()
	defer x.mu.Unlock()
	wanted := x.srv.mirrors.sum(func(m *mirror) int { return len(m.topics[prefixTopic]) }) > 0
	if x.wanted.Swap(wanted) != wanted {
		x.listen()
	}
}

// listen turns the store's reports on or off. The caller must hold mu.
func (x *tracking) listen() {
	if len(x.clients) > 0 || x.wanted.Load() {
		x.srv.store.OnChanged(x.changed)
	} else {
		x.srv.store.OnChanged(nil)
	}
}

// hasNonOwners reports whether a view has more members than a key has copies.
func (s *Server) hasNonOwners(view *Topology) bool { return len(view.Members) > s.quorums.N }

// learnsOfChanges reports whether this node learns of each change of the keys in a slot, or else invalidates all.
func (s *Server) learnsOfChanges(view *Topology, slot uint16) bool {
	return view.owned.Has(slot) || s.mirrorsTopics() && s.hasNonOwners(view) && s.hub.feeds.allFilled()
}

// report sends changes of this node's copies to the members that want them.
func (x *tracking) report(changes []replica.Change) {
	if !x.wanted.Load() || !x.srv.hasNonOwners(x.srv.topology.Load()) {
		return
	}
	for member, wanted := range x.srv.mirrors.wanting(changes) {
		x.post(member, wanted)
	}
}

// wanting returns the changes that match the prefixes of each member.
func (x *mirrors) wanting(changes []replica.Change) map[ring.ID][]invalidation {
	all := map[ring.ID][]invalidation{}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for member, m := range x.of {
		for _, c := range changes {
			for n := range m.lengths {
				if n <= len(c.Name) && m.topics[prefixTopic][string(c.Name[:n])].subscribers > 0 {
					all[member] = append(all[member], invalidation{slot: c.Slot, name: bytes.Clone(c.Name)})
					break
				}
			}
		}
	}
	return all
}

// redirect sends a message to a client of another member. names is as in send.
func (x *tracking) redirect(to *remoteClient, names [][]byte) {
	var all []invalidation
	for _, name := range names {
		all = append(all, invalidation{client: to.id, name: bytes.Clone(name)})
	}
	if names == nil {
		all = append(all, invalidation{client: to.id, all: true})
	}
	x.post(to.member, all)
}

// invalidation tells another member that a key has changed, or that any may have.
type invalidation struct {
	client int64  // the target of a REDIRECT, or 0 for the member's own tracking clients
	slot   uint16 // for those
	name   []byte
	all    bool
}

// maxInvalidations bounds the bytes that wait for one member. Beyond it, clients must drop all values.
const maxInvalidations = 4 << 20

// outboxes have the invalidations that wait for other members. Each member has at most one note under way.
type outboxes struct {
	mu sync.Mutex // guards the field below, and those of each outbox; a leaf
	of map[ring.ID]*outbox
}

type outbox struct {
	waiting []invalidation
	bytes   int
	lost    map[int64]bool // the values of invalidation.client for which something was lost
	busy    bool
}

// post sends invalidations to a member, after the earlier ones.
func (x *tracking) post(member ring.ID, all []invalidation) {
	o := &x.outboxes
	o.mu.Lock()
	box := o.of[member]
	if box == nil {
		box = &outbox{lost: map[int64]bool{}}
		o.of[member] = box
	}
	for _, v := range all {
		if size := len(v.name) + 64; box.bytes+size <= maxInvalidations {
			box.waiting, box.bytes = append(box.waiting, v), box.bytes+size
		} else {
			box.lost[v.client] = true
		}
	}
	busy := box.busy
	box.busy = true
	o.mu.Unlock()
	if !busy {
		x.drain(member, box)
	}
}

// drain sends the notes of a busy outbox, until it is empty or a note fails. The caller may hold the lock of tracking.
func (x *tracking) drain(member ring.ID, box *outbox) {
	o := &x.outboxes
	o.mu.Lock()
	sent := box.waiting
	for client := range box.lost {
		sent = append(sent, invalidation{client: client, all: true})
	}
	clear(box.lost)
	box.waiting, box.bytes, box.busy = nil, 0, len(sent) > 0
	o.mu.Unlock()
	if len(sent) == 0 {
		return
	}
	msg := newMessage()
	msg.put(len(sent))
	for _, v := range sent {
		msg.put(int(v.client), int(v.slot), bit(v.all))
		msg.putWord(v.name)
	}
	x.srv.hub.feeds.messenger.Note(member, msg.flatten([]byte{noteInvalidations}), func(answer []byte, err error) {
		if err == nil {
			x.redirectsBroken(unflatten(answer))
			x.drain(member, box)
			return
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		for _, v := range sent {
			box.lost[v.client] = true
		}
		box.busy = false
	})
}

// followRedirects notifies a client if the member of its REDIRECT target is silent or has left. It sends one notice
// for each absence. round is the result of pullAll.
func (x *tracking) followRedirects(round map[string]error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, cl := range x.clients {
		t := cl.tracker.Load()
		if t.remote == nil {
			continue
		}
		err, member := round[t.remote.member.String()]
		away := !member || errors.Is(err, ErrNoAnswer)
		switch {
		case away && !cl.marked(markRedirectBroken):
			x.broken(cl, t)
		case !away && t.remote.away: // if the target is gone, the next note finds that out
			cl.mark(markRedirectBroken, false)
			x.redirect(t.remote, nil)
		}
		t.remote.away = away
	}
}

// retry sends what has failed, and forgets former members. round is the result of pullAll.
func (x *tracking) retry(round map[string]error) {
	o := &x.outboxes
	o.mu.Lock()
	maps.DeleteFunc(o.of, func(id ring.ID, box *outbox) bool {
		_, member := round[id.String()]
		return !member && !box.busy
	})
	members := slices.Collect(maps.Keys(o.of))
	o.mu.Unlock()
	for _, member := range members {
		x.post(member, nil)
	}
}

// takeInvalidations handles a note of drain. The answer has the IDs of the clients that are gone.
func (x *tracking) takeInvalidations(msg message) ([]byte, error) {
	var all []invalidation
	for range msg.upTo(len(msg.words)) {
		all = append(all, invalidation{
			client: int64(min(msg.number(), math.MaxInt64)), slot: uint16(msg.upTo(ring.Slots - 1)), all: msg.flag(), name: msg.word(),
		})
	}
	if err := msg.end(); err != nil {
		return nil, err
	}
	var changes []replica.Change
	view, gone := x.srv.topology.Load(), newMessage()
	for _, v := range all {
		names := [][]byte{v.name}
		if v.all {
			names = nil
		}
		switch {
		case v.client != 0:
			if to := x.srv.clientWith(v.client); to != nil {
				x.push(to, true, names)
			} else {
				gone.putNumber(uint64(v.client))
			}
		case v.all:
			x.srv.InvalidateAll()
		case view == nil || view.owned == nil || !view.owned.Has(v.slot): // otherwise this node's own copy reports it
			changes = append(changes, replica.Change{Name: v.name})
		}
	}
	x.changedHere(changes)
	return gone.flatten(nil), nil
}

// redirectsBroken handles the answer of takeInvalidations.
func (x *tracking) redirectsBroken(answer message) {
	gone := map[int64]bool{}
	for len(answer.numbers) > 0 && !answer.bad {
		gone[int64(answer.number())] = true
	}
	if len(gone) == 0 {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, cl := range x.clients {
		if t := cl.tracker.Load(); t.remote != nil && gone[t.redirect] {
			x.broken(cl, t)
		}
	}
}
