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

// Retreat reverts Advance for values, because the member has joined another cluster. The directory keeps its format.
func (s *Store) Retreat() { s.both(func(s *Store) { s.advanced.Store(false) }) }

// AdvanceDirectory durably gives the directory the format that version 0.2.0 refuses. Values keep their formats until
// Advance is called.
func (l *Logged) AdvanceDirectory(done func(error)) {
	if e, ok := l.store.eng.(engine.Advancer); ok {
		e.Advance()
	}
	l.run(MetaOnly, []engine.Key{versionKey(0)}, (*engine.Txn).Upgrade, func(_ engine.Position, err error) { done(err) })
}

// Advanced reports whether the step may store values in formats that version 0.2.0 does not know. It can always read them.
func (t *Txn) Advanced() bool { return t.store.advanced.Load() }
