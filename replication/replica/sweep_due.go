package replica

import "sync/atomic"

// dueTime is a time before which nothing is due, in Unix ms.
type dueTime struct{ atomic.Int64 }

// lower notes that something is due at a time. It reports whether that is earlier than before.
func (d *dueTime) lower(at int64) bool {
	for {
		old := d.Load()
		if old <= at || d.CompareAndSwap(old, at) {
			return at < old
		}
	}
}

// take reports whether something is due at now. If so, nothing is due until the next call of lower.
func (d *dueTime) take(now int64) bool { return d.Load() <= now && d.Swap(never) <= now }
