package replica

import "github.com/rldb/rldb/engine"

// A record is dead if nothing of it can ever be shown again: it is a tombstone, or all of its
// values have expired and were cut a minute later. It is long if its vector has more than
// Options.MostSpent spent entries. The meta shows both. Such a record only tells other copies which
// versions are overwritten. When no old copy can come back, a dead record may be removed and a long
// one shortened. The caller must know when that is the case.

// Dead reports whether key i's record is dead, and not known to be damaged. It needs no value.
func (r *Records) Dead(i int) bool {
	return r.ToReap(i) && shownOf(&r.eng.Old[i].Meta) == nothing
}

// ToReap reports whether key i's record is dead or long, and not known to be damaged. It needs no
// value.
func (r *Records) ToReap(i int) bool {
	old := &r.eng.Old[i]
	return old.Found && toReap(&old.Meta) && !r.store.damaged.has(&r.eng.Keys[i])
}

// Found reports whether key i has a record, even a damaged one.
func (r *Records) Found(i int) bool { return r.eng.Old[i].Found }

// ToReapIn returns the number of entries of a slot that show nothing (tombstones and expired
// values) plus the number of long ones. If it is 0, there is nothing to reap in the slot. It reads
// no entry.
func (s *Store) ToReapIn(slot uint16) int64 {
	x := &s.slots[slot]
	return max(x.dead.Load(), 0) + max(x.long.Load(), 0)
}

// Dead returns the number of entries that show nothing, in all slots.
func (s *Store) Dead() int64 { return max(s.dead.Load(), 0) }

// reapPage is the minimum number of entries that are read while a slot is locked.
const reapPage = 4096

// StartToReap lists the dead and long records of a slot, like StartRange. It reads a bounded number
// of entries, so a page may have fewer than most records, or none, even if there are more. It leaves
// out damaged records and those with unknown hashes.
func (s *Store) StartToReap(slot uint16, from uint64, most int, done listed) {
	l := &reapLister{lister{store: s, most: max(most, 1)}}
	l.start(slot, from, l, done)
}

// reapLister collects dead and long records.
type reapLister struct{ lister }

// Visit implements engine.Visitor.
func (l *reapLister) Visit(k engine.Key, e engine.Entry) bool {
	if l.full(&k, l.seen >= reapPage || len(l.page) >= l.most) {
		return false
	}
	if toReap(&e.Meta) && !l.store.damaged.has(&k) {
		l.list(k, hashOf(&e.Meta))
	}
	return true
}
