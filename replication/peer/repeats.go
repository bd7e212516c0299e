package peer

// repeats finds the frames of a connection that have arrived before, so that no call is carried out twice. The ID of a
// call has the index of the caller's slot, and grows with each use of that slot: see pending.
type repeats struct {
	next []uint64 // for each slot, the lowest ID that is new
}

// note records the ID of a call, and reports whether it is new. Slots that a pool of the default size does not have
// are not checked, which bounds the memory.
func (r *repeats) note(id uint64) bool {
	slot := int(id & (1<<slotBits - 1))
	if slot >= defaultMaxQueue {
		return true
	}
	if slot >= len(r.next) {
		r.next = append(r.next, make([]uint64, slot+1-len(r.next))...)
	}
	if id < r.next[slot] {
		return false
	}
	r.next[slot] = id + 1
	return true
}
