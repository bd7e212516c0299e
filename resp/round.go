package resp

// Round is the time in which a runner gives several sessions their turns, one after the other. Their workers all run on
// its goroutine then, so they may put work off, and do it together at the end.
type Round struct {
	// State belongs to the handler, and stays from one round to the next. Its End is called after the last turn, before
	// anything is sent.
	State interface{ End() }
}

// Round returns the round in which the session has its turn, or nil if there is none.
func (s *Session) Round() *Round { return s.win.round }
