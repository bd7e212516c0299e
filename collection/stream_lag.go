package collection

// A group counts the entries that it has read, so that a user sees how far it is behind. Deleted
// entries make that number uncertain: only the greatest deleted ID is known.

// Deliver notes that the group has delivered the entry with an ID, which is the next one.
func (g *Group) Deliver(id StreamID) {
	read := g.Read + 1
	if g.Read == UnknownRead || g.stream.deletedFrom(id) {
		read = g.stream.addedUpTo(id)
	}
	g.Move(id, read)
}

// Lag returns how many entries the group has still to read, if that is known.
func (g *Group) Lag() (n int64, known bool) {
	s, read := g.stream, g.Read
	if read == UnknownRead || s.deletedFrom(g.Last) {
		read = s.addedUpTo(g.Last)
	}
	if s.Added == 0 {
		return 0, true
	}
	return s.Added - read, read != UnknownRead
}

// deletedFrom reports whether entries from id on may have been deleted, other than the first ones of
// the stream.
func (s *Stream) deletedFrom(id StreamID) bool {
	return s.length > 0 && s.MaxDeleted != StreamID{} && s.MaxDeleted.Compare(id) >= 0 &&
		s.MaxDeleted.Compare(s.First()) >= 0
}

// addedUpTo returns how many entries were ever added up to an ID, or UnknownRead.
func (s *Stream) addedUpTo(id StreamID) int64 {
	switch c := id.Compare(s.Last); {
	case s.Added == 0:
		return 0
	case c == 0, c < 0 && s.length == 0:
		return s.Added
	case c > 0:
		return UnknownRead
	}
	switch first := s.First(); {
	case s.deletedFrom(first):
		return UnknownRead
	case id.Compare(first) < 0:
		return s.Added - s.length
	case id == first:
		return s.Added - s.length + 1
	}
	return UnknownRead
}
