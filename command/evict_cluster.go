package command

import (
	"bytes"
	"sync"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// In a cluster a key is removed as by DEL, so that it goes on all copies, and repair cannot bring it back. A
// node knows only of the accesses that it has coordinated. So it asks the other owners of its candidates.

// mostVictims is the number of keys that a member of a cluster removes at the same time.
const mostVictims = 128

// removeCopies removes about as many keys as are needed. more is false if there are none, or if removing them would
// only make more tombstones.
func (e *evictor) removeCopies() (removed int, more bool) {
	s := e.srv
	if s.tombstoneBytes() >= s.Settings().MaxMemory {
		return 0, false
	}
	now := s.store.Now(time.Now())
	each := max((s.store.HeldBytes()-s.tombstoneBytes())/max(s.store.Keys()+s.store.Dead(), 1), 1)
	n := int(min(s.excess()/each+1, mostVictims))
	if n < 1 || !e.sampleCopies(n, now) {
		return 0, n < 1
	}
	var all sync.WaitGroup
	var started []*victim
	for i := range n {
		v := e.nextVictim(i, now)
		if v == nil {
			break
		}
		all.Add(1)
		v.ended, started = all.Done, append(started, v)
		if k := v.txn.KeyAt(0); s.store.IsLogged(k) {
			s.coordinator.Evict([]engine.Key{k}, v.evicted)
			continue
		}
		s.coordinator.Start(&coordinator.Call{Txn: &v.txn, Step: v, Frees: true})
	}
	all.Wait()
	for _, v := range started {
		removed += bit(v.end())
	}
	return removed, true
}

// evicted takes the result of the removal of a logged key.
func (v *victim) evicted(keys int, _ error) {
	v.removes = keys > 0
	if v.removes && v.e.srv.publishes('e') {
		v.notice = new(notice)
		v.e.srv.notices.add(v.notice)
	}
	v.ended()
}

// sampleCopies fills the pool with candidates for n victims. It returns false if there are no keys.
func (e *evictor) sampleCopies(n int, now int64) bool {
	s, view := e.srv, e.srv.topology.Load()
	var found []eviction.Candidate
	var names [][]byte
	visit := func(k engine.Key, u eviction.Use, expireAt int64) bool {
		if view != nil && !view.owned.Has(k.Slot) {
			return false // it is held for another member
		}
		if view != nil && k.Space != 0 && !view.advertised(k.Slot) {
			return false // only its leader knows how it was used
		}
		k.Name = bytes.Clone(k.Name)
		found, names = append(found, e.candidate(k, u, expireAt, now)), append(names, k.Name)
		return true
	}
	for range max(n, eviction.PoolSize/4) {
		if !e.sampler.Sample(e.policy.Samples, e.policy.Volatile, now, visit) {
			return false
		}
	}
	if e.policy.ByUse() && s.cluster != nil {
		for i, score := range s.cluster.Scores(e.policy.Order, names) {
			if !found[i].Expired && found[i].Database == 0 {
				found[i].Score = min(found[i].Score, score)
			}
		}
	}
	e.pool.Reset() // others may have used the previous candidates meanwhile
	for _, c := range found {
		e.pool.Add(c, n)
	}
	return true
}

// Score returns this node's score for a key that another member wants to evict in an order. ok is false if this
// node knows nothing that would count. Any goroutine may call it.
func (s *Server) Score(order eviction.Order, name []byte) (score uint64, ok bool) {
	p := s.Settings().Eviction
	if (order == eviction.LeastFrequent) != (p.Order == eviction.LeastFrequent) {
		return 0, false
	}
	u, ok := s.store.UseOf(replica.KeyOf(name))
	p.Order = order
	return p.Score(u, 0, s.store.Now(time.Now())), ok && p.ByUse()
}

// claimBytes is about the memory of a claim, which a logged key leaves for a while.
const claimBytes = 100

// tombstoneBytes estimates the memory of the deleted keys that a member of a cluster has not forgotten yet.
func (s *Server) tombstoneBytes() int64 {
	each := int64(70)
	if s.opt.Durable { // their records are on the disk
		each = 41
	}
	bytes := s.store.Dead()*each + s.store.DeadNames()
	if l := s.store.Logged(); l != nil {
		bytes += l.Claims() * claimBytes
	}
	return bytes
}
