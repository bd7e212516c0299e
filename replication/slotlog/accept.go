package slotlog

// Status is an owner's verdict on a request.
type Status uint8

// The verdicts of an owner.
const (
	Accepted Status = iota
	Behind          // its entries are not those that the request needs
	Refused         // it has promised a greater term, or uses a newer ring
	Failed          // it cannot carry out the request now
)

// Judge returns the verdict on a request by an owner that uses a decision on the ring.
//
// A leader of an older decision may finish its work, because it cannot hide anything from its successor. But it gets no
// new promise, and nothing from an owner that has dropped the slot since, and with it its promises.
func (s *State) Judge(r *Request, decision uint64) Status {
	old := r.Term.Decision() < decision
	switch {
	case r.Term < s.Promised, old && s.Promised == 0:
		return Refused
	case r.Kind == Promise && (r.Term == s.Promised || old):
		return Refused
	case r.streamed() && (s.Incomplete || s.Version != r.Before):
		return Behind
	}
	return Accepted
}

// Continues reports whether both requests are writes or confirmations, and an owner that has accepted the previous one
// would accept r next.
func (r *Request) Continues(previous *Request) bool {
	reached := previous.Before
	if previous.Kind == Append {
		reached = previous.Version
	}
	return r.Slot == previous.Slot && r.Term == previous.Term && r.Before == reached && r.streamed() && previous.streamed()
}

// streamed reports whether the request is a write or a confirmation.
func (r *Request) streamed() bool { return r.Kind == Append || r.Kind == Confirm }

// Fresh reports whether an election has begun in an owner's present life. A life is a random number, which changes
// whenever the owner may have lost data.
func (r *Request) Fresh(life uint64) bool { return r.Kind == Promise && r.Number == life }

// After returns the state after a request was accepted. asked is the last term that the owner has promised in a fresh
// election.
//
// An owner that has lost data counts again when it has a write of such a term, and all owners have promised that. Any
// promise that it has forgotten is known to the candidate that had asked for it, so that term is above all of them.
func (s State) After(r *Request, asked Term) State {
	s.Promised = r.Term
	switch r.Kind {
	case Append, Finish:
		s.Version, s.Incomplete = r.Version, false
	case Replace:
		s.Incomplete = true
	}
	if r.Whole && asked == r.Term && s.Version.Term == r.Term && !s.Incomplete {
		s.Lost = false
	}
	return s
}
