package replica

import (
	"sync"
	"sync/atomic"

	"github.com/rldb/rldb/engine"
)

// damaged lists the damaged records of a replicated store: those that do not decode, or do not
// match their checksums. Their metas still describe the undamaged records, so damaged ones must be
// listed. They are not part of the digest, and their hash is 0 in Hash and in pages, as if they did
// not exist. So repair fetches them from other nodes. Their bytes stay in place until they are
// written again.
//
// The list is only in memory. After a restart, or if there are more than maxDamaged, a damaged
// record counts as undamaged until it is read again.
type damaged struct {
	n  atomic.Int64 // number of damaged records; nearly always 0
	mu struct {
		sync.Mutex
		missing map[damagedKey]uint64 // what the digest lacks for each record
	}
}

// damagedKey identifies a record by the hash of its name.
type damagedKey struct {
	slot uint16
	hash uint64
}

// maxDamaged bounds the length of the list.
const maxDamaged = 16384

// damage adds a record to the list. It returns false if the record is already on it. The caller
// must have locked the key.
func (s *Store) damage(k *engine.Key, contribution uint64) bool {
	if !s.replicated {
		return false
	}
	d, at := &s.damaged, damagedKey{k.Slot, k.Hash}
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, known := d.mu.missing[at]; known || len(d.mu.missing) >= maxDamaged {
		return false
	}
	if d.mu.missing == nil {
		d.mu.missing = map[damagedKey]uint64{}
	}
	d.mu.missing[at] = contribution
	d.n.Add(1)
	s.slots[k.Slot].patch(k.Hash, contribution)
	return true
}

// intact removes a record from the list, because it was written again or removed. The caller must
// have locked the key.
func (s *Store) intact(k *engine.Key) {
	d, at := &s.damaged, damagedKey{k.Slot, k.Hash}
	if d.n.Load() == 0 {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if contribution, known := d.mu.missing[at]; known {
		delete(d.mu.missing, at)
		d.n.Add(-1)
		s.slots[k.Slot].patch(k.Hash, contribution)
	}
}

// has reports whether a record is known to be damaged.
func (d *damaged) has(k *engine.Key) bool {
	if d.n.Load() == 0 {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	_, known := d.mu.missing[damagedKey{k.Slot, k.Hash}]
	return known
}
