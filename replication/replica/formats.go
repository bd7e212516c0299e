package replica

import "github.com/rldb/rldb/engine"

// Advance allows the formats that version 0.2.0 does not know. A standalone store may use them from the start. A member
// of a cluster calls Advance when every member knows them. The directory changes with the next write that is more than
// a string of database 0.
func (s *Store) Advance() {
	if e, ok := s.eng.(engine.Advancer); ok {
		e.Advance()
	}
	s.both(func(s *Store) { s.advanced.Store(true) })
}

// Advanced reports whether the step may store values in formats that version 0.2.0 does not know. It can always read them.
func (t *Txn) Advanced() bool { return t.store.advanced.Load() }
