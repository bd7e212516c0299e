package repair

// noteForgotten makes this node catch up if another version has taken the place of a damaged record. The damaged one may
// have been newer, and this node may have acknowledged it.
func (r *Repair) noteForgotten() {
	r.o.Status.TakeForgotten(func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.freshness.fallBehind("another version has replaced a damaged record", true)
		r.publish()
	})
}
