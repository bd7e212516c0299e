package exact

import "github.com/rldb/rldb/replication/slotlog"

// Loaded reports whether StateOf returns the states of this node in its present cluster.
func (l *Log) Loaded() bool { return l.ready.Load() }

// StateOf returns this node's state of a slot. The store has all writes up to its version. StateOf waits for no job.
func (l *Log) StateOf(n uint16) (state slotlog.State) {
	if s := l.slotIfAny(n); s != nil {
		s.mu.Lock()
		state = s.state
		s.mu.Unlock()
	}
	state.Lost = l.lost.Has(n) && l.On()
	return state
}
