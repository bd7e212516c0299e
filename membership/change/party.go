package change

import (
	"slices"

	"github.com/rldb/rldb/ring"
)

// Send is a message for another member.
type Send struct {
	To      ring.ID
	Message Message
}

// Party is one member's part in an agreement: it votes, and proposes when its caller asks for it.
// It is a plain value that is fed messages and ticks, by one caller at a time.
//
// Invariant: two parties of a cluster never learn different decisions with the same number. This
// holds if the caller saves each Voter before it sends the messages that Take returned with it
// (also those to itself), if it restarts a party from the Voter that was saved last, and if
// replaced members do not come back. Messages may be lost, duplicated and delayed.
type Party struct {
	self    ring.ID
	random  func(n int) int // in [0, n)
	known   Decision
	voter   Voter
	unsaved bool // voter has changed since the last Take
	out     []Send

	proposal *proposal // nil if there is no proposal
	failures int       // consecutive failed rounds, at most maxFailures
}

// proposal is a proposal under way.
type proposal struct {
	mine      Decision // the value that this member proposes unless others have voted for another one
	value     Decision // the value to vote on
	voted     Ballot   // the ballot of the latest vote that a Promise reported
	electors  Electors
	ballot    Ballot
	minRound  uint64 // the highest round that another member reported in a Refuse
	accepting bool   // in the second phase: Accept messages were sent
	answered  map[ring.ID]bool
	age       int // ticks since the round began
	pause     int // ticks until the next round begins
	rounds    int // rounds so far
}

// These bound everything that waits in a Party. After maxRounds rounds a proposal ends, and the
// caller must propose again.
const (
	resendEvery = 5  // ticks until members that have not answered are asked again
	roundTicks  = 20 // ticks until a round fails
	maxRounds   = 16 // rounds of one proposal
	maxFailures = 4
	maxOut      = 4 * ring.MaxMembers // messages that wait for Take; further ones are dropped
)

// NewParty returns a party that continues from a saved Voter. random returns a number in [0, n). It
// keeps apart members that propose at the same time.
func NewParty(self ring.ID, saved Voter, known Decision, random func(n int) int) *Party {
	return &Party{self: self, voter: saved, known: known, random: random}
}

// Voter returns the state that must be saved.
func (p *Party) Voter() Voter { return p.voter }

// Busy reports whether a proposal is under way.
func (p *Party) Busy() bool { return p.proposal != nil }

// Take returns the messages to send, and whether Voter must be saved before they are sent.
func (p *Party) Take() (out []Send, save bool) {
	out, save = p.out, p.unsaved
	p.out, p.unsaved = nil, false
	return out, save
}

func (p *Party) send(to ring.ID, m Message) {
	if len(p.out) < maxOut {
		p.out = append(p.out, Send{to, m})
	}
}

// Learn takes a decision that was made.
func (p *Party) Learn(d Decision) {
	if d.Number <= p.known.Number {
		return
	}
	p.known = d
	if p.proposal != nil && p.proposal.mine.Number <= d.Number {
		p.proposal = nil
	}
	p.failures = 0
}

// Propose asks the electors to agree on value, which must follow the newest decision that this
// member knows. It does nothing while another proposal is under way.
func (p *Party) Propose(value Decision, e Electors) {
	if p.proposal != nil || value.Number != p.known.Number+1 {
		return
	}
	p.proposal = &proposal{mine: value, electors: e}
	if p.failures > 0 {
		p.proposal.pause = p.backoff()
		return
	}
	p.begin()
}

// Reconsider ends the proposal under way if it has other electors than e. It could otherwise wait
// for minutes for members that were forgotten since.
func (p *Party) Reconsider(e Electors) {
	if p.proposal != nil && !slices.Equal(p.proposal.electors.All(), e.All()) {
		p.proposal = nil
		p.failures = 0
	}
}

// backoff returns the number of ticks between two rounds.
func (p *Party) backoff() int { return 1 + p.random(4<<min(p.failures, maxFailures)) }

// begin starts a round. This member promises the ballot first, so that it never starts the same
// round again.
func (p *Party) begin() {
	t := p.proposal
	t.rounds++
	t.ballot = Ballot{max(t.minRound, p.voter.at(t.mine.Number).Promised.Round) + 1, p.self}
	t.value = t.mine
	t.voted = Ballot{}
	t.accepting = false
	t.age = 0
	t.answered = map[ring.ID]bool{}
	p.ask()
}

// ask sends the current question to all electors that have not answered. This member answers first,
// because it may be an elector.
func (p *Party) ask() {
	m := p.proposal.question()
	if !p.proposal.answered[p.self] {
		p.vote(p.self, m)
	}
	for _, id := range p.proposal.electors.All() {
		if id != p.self && !p.proposal.answered[id] {
			p.send(id, m)
		}
	}
}

func (t *proposal) question() Message {
	if t.accepting {
		return Message{Kind: Accept, Number: t.mine.Number, Ballot: t.ballot, Value: t.value}
	}
	return Message{Kind: Prepare, Number: t.mine.Number, Ballot: t.ballot}
}

// vote answers a proposer.
func (p *Party) vote(from ring.ID, m Message) {
	after, answer := p.voter.vote(m)
	if answer.Kind != Refuse {
		p.unsaved = p.unsaved || !after.same(p.voter)
		p.voter = after
	}
	p.send(from, answer)
}

// Receive takes a message from a member. It returns the decision that the message leads to, if that
// is new.
func (p *Party) Receive(from ring.ID, m Message) (Decision, bool) {
	switch {
	case m.Kind == Decided:
		if m.Number <= p.known.Number {
			return Decision{}, false
		}
		p.Learn(m.Value)
		return m.Value, true
	case m.Number <= p.known.Number:
		if m.Kind == Prepare || m.Kind == Accept {
			p.send(from, Message{Kind: Decided, Number: p.known.Number, Value: p.known})
		}
	case m.Number > p.known.Number+1, m.Number < p.voter.Number: // this member must first learn the previous decision
	case m.Kind == Prepare || m.Kind == Accept:
		p.vote(from, m)
	default:
		return p.answered(from, m)
	}
	return Decision{}, false
}

// answered takes an elector's answer.
func (p *Party) answered(from ring.ID, m Message) (Decision, bool) {
	t := p.proposal
	if t == nil || t.pause > 0 || m.Number != t.mine.Number || m.Ballot != t.ballot {
		return Decision{}, false
	}
	switch {
	case m.Kind == Refuse:
		t.minRound = max(t.minRound, m.Promised.Round)
		p.failed()
		return Decision{}, false
	case m.Kind == Promise && t.accepting || m.Kind == Accepted && !t.accepting:
		return Decision{}, false
	}
	t.answered[from] = true
	if m.Kind == Promise && m.Accepted.Compare(t.voted) > 0 {
		t.voted, t.value = m.Accepted, m.Value
	}
	if !t.electors.Enough(func(id ring.ID) bool { return t.answered[id] }) {
		return Decision{}, false
	}
	if !t.accepting {
		t.accepting, t.answered = true, map[ring.ID]bool{}
		p.ask()
		return Decision{}, false
	}
	decided := t.value
	p.Learn(decided)
	return decided, true
}

// failed ends a round. The next round starts after a pause, unless the proposal has reached
// maxRounds.
func (p *Party) failed() {
	p.failures = min(p.failures+1, maxFailures)
	if p.proposal.rounds >= maxRounds {
		p.proposal = nil
		return
	}
	p.proposal.pause = p.backoff()
}

// Tick advances time by one tick.
func (p *Party) Tick() {
	t := p.proposal
	if t == nil {
		return
	}
	if t.pause > 0 {
		t.pause--
		if t.pause == 0 {
			p.begin()
		}
		return
	}
	t.age++
	switch {
	case t.age >= roundTicks:
		p.failed()
	case t.age%resendEvery == 0:
		p.ask()
	}
}
