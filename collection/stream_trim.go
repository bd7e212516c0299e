package collection

// Trimming says which entries Trim deletes: the first ones, as long as there are more than MaxLen, or
// their IDs are below MinID.
type Trimming struct {
	MaxLen int64
	MinID  StreamID
	Rough  bool  // only whole blocks, which is faster
	Limit  int64 // at most so many entries, or 0 for any number. It counts whole blocks
}

// deletes reports whether an entry goes that is the first one of length entries.
func (t *Trimming) deletes(id StreamID, length int64) bool {
	return length > t.MaxLen || id.Compare(t.MinID) < 0
}

// Trim deletes the first entries of the stream, and returns how many.
func (s *Stream) Trim(t Trimming) (deleted int64) {
	for s.length > t.MaxLen || t.MinID != (StreamID{}) {
		if s.blocks.n <= 1 { // the first block may be the last one
			s.settleTail()
		}
		if s.blocks.n == 0 {
			break
		}
		x := parseBlock(s.blocks.at(0))
		if t.Limit > 0 && deleted+x.live > t.Limit {
			break
		}
		had := x.live
		if t.deletes(x.last, s.length-had+1) {
			x.live = 0
		} else if !t.Rough {
			x.trim(&t, s.length)
		}
		if x.live == had {
			break
		}
		deleted, s.length, s.changed = deleted+had-x.live, s.length-had+x.live, true
		s.replaceBlock(0, &x, nil)
		if x.live > 0 {
			break
		}
	}
	return deleted
}

// trim deletes the first entries of the first block of a stream with length entries.
func (x *block) trim(t *Trimming, length int64) {
	for d := (streamDecoder{x.entries}); len(d.rest) > 0; x.entries = d.rest {
		if !t.deletes(x.skip(&d), length) {
			return
		}
		x.live, x.gone, length = x.live-1, x.gone+1, length-1
	}
}
