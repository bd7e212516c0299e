package command

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/rldb/rldb/replication/replica"
)

// Members compare their numberings whenever the view of the cluster changes, and after a log has rejected a command
// because its database has been spread. Question and answer say which databases the sender knows to be spread. The answer
// also names the marks of which the member has copies. These may not be committed, so the node reads them in their logs.
//
// Only the marks are stored. The logs keep a node that knows too little from doing harm, so no answer is needed for safety.

const (
	compareTime  = time.Second            // for which a comparison waits for answers, and clients wait for the first one
	comparePause = 250 * time.Millisecond // the longest pause before a comparison is repeated, because it was not complete
)

// comparison is the state of the goroutine that compares the numberings. That goroutine exists only while it has work.
type comparison struct {
	first pause // holds the commands in databases other than 0 after the start, until most members have answered

	mu      sync.Mutex // guards the three fields below, and changes of Server.numbers
	cluster string     // the ID of the cluster that Server.numbers belongs to
	running bool
	again   bool // something has changed since the goroutine has last begun to ask

	differing map[string]bool // the members that the log has warned of; only the goroutine uses it
}

// followCluster must be called before a view is used. A node that has joined another cluster forgets the spread databases
// of the former one.
func (s *Server) followCluster(t, old *Topology) {
	x := &s.comparison
	if old != nil && old.placeholder && s.holder != nil && t.Cluster != "" {
		x.first.begin(pauseAll, compareTime)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if t.Cluster != x.cluster {
		x.cluster = t.Cluster
		s.numbers.Store(uint32(s.numbering().defaultDatabase()))
	}
}

// learnSpread notes that a cluster has spread some databases, a bit for each. It does not wait.
func (s *Server) learnSpread(cluster string, databases uint16) {
	x := &s.comparison
	x.mu.Lock()
	old := s.numbering()
	if cluster == x.cluster {
		s.numbers.Store(uint32(old.withSpread(databases)))
	}
	added := s.numbering().spread() &^ old.spread()
	x.mu.Unlock()
	for d := range uint8(replica.Databases) {
		if added>>d&1 != 0 { // clients that wait for keys of its former form get an error
			s.wakeAt(s.waits.placesIn(d), nil)
		}
	}
}

// compareNumberings has the members asked for their numberings soon. It does not wait.
func (s *Server) compareNumberings() {
	x := &s.comparison
	x.mu.Lock()
	defer x.mu.Unlock()
	x.again = true
	if x.running || s.holder == nil {
		return
	}
	x.running = s.background.spawn(func() {
		for x.next() {
			s.compareUntilComplete()
		}
	})
}

// next reports whether the goroutine must ask again. Otherwise it must end.
func (x *comparison) next() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.running, x.again = x.again, false
	return x.running
}

// compareUntilComplete asks the members until the answers are complete, or the node stops.
func (s *Server) compareUntilComplete() {
	for pause := comparePause / 16; !s.askNumberings(); pause = min(2*pause, comparePause) {
		select {
		case <-s.changes.ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

// askNumberings asks all members once. It reports whether those that are up have answered, and all know the same.
func (s *Server) askNumberings() (complete bool) {
	ctx, cancel := context.WithTimeout(s.changes.ctx, compareTime)
	defer cancel()
	view, told := s.topology.Load(), s.numbering()
	differing, answered, marks := map[string]bool{}, 0, uint16(0)
	complete = true
	for _, a := range s.askAll(ctx, view, askNumbering, s.putNumbering(newMessage())) {
		id := a.member.ID
		cluster, theirs := a.numbering()
		copies := uint16(a.upTo(math.MaxUint16))
		if a.end() != nil {
			differing[id] = s.comparison.differing[id]
			complete = complete && (a.member.Health == Down || !errors.Is(a.err, ErrNoAnswer))
			continue
		}
		answered++
		marks |= copies
		s.learnSpread(cluster, theirs.spread())
		differing[id] = theirs.defaultDatabase() != told.defaultDatabase()
		if differing[id] && !s.comparison.differing[id] {
			s.log.Warn("a member has another default-database, so its clients see other keys under the same number",
				"id", id, "theirs", theirs.defaultDatabase(), "own", told.defaultDatabase())
		}
	}
	s.comparison.differing = differing
	if !s.readMarks(view.Cluster, marks&^s.numbering().spread()) {
		return false
	}
	if 2*answered > len(view.Members) {
		s.comparison.first.end()
	}
	if answered == len(view.Members) && s.numbering() == told { // otherwise the node may have joined another cluster
		complete = s.restoreMarks(told.spread() &^ marks)
	}
	return complete && s.numbering() == told
}

// restoreMarks writes the marks of some spread databases again, a bit for each, and reports whether it could. A mark is lost with
// all owners of its slot. The keys in the other slots would be hidden as soon as all members have restarted.
func (s *Server) restoreMarks(databases uint16) (ok bool) {
	ok = true
	for d := uint8(1); d < replica.Databases; d++ {
		if databases>>d&1 != 0 {
			_, err := s.runMark(d, true)
			ok = ok && err == nil
		}
	}
	return ok
}

// readMarks reads the marks of some databases, a bit for each. It reports whether it could read all.
func (s *Server) readMarks(cluster string, databases uint16) (ok bool) {
	ok = true
	for d := uint8(1); d < replica.Databases; d++ {
		if databases>>d&1 == 0 {
			continue
		}
		state, err := s.runMark(d, false)
		if err == nil && state == markExists {
			s.learnSpread(cluster, 1<<d)
		}
		ok = ok && err == nil
	}
	return ok
}

// putNumbering adds this node's cluster and numbering to a message, and returns that.
func (s *Server) putNumbering(msg *message) *message {
	x := &s.comparison
	x.mu.Lock()
	defer x.mu.Unlock()
	msg.putWord([]byte(x.cluster))
	msg.put(int(s.numbering()))
	return msg
}

// numbering reads what putNumbering has added.
func (msg *message) numbering() (cluster string, _ numbering) {
	return string(msg.word()), numbering(msg.upTo(math.MaxInt32))
}

// answerNumbering answers askNumbering.
func (s *Server) answerNumbering(_ context.Context, in, out *message) error {
	cluster, theirs := in.numbering()
	if in.end() != nil {
		return errMessage
	}
	s.learnSpread(cluster, theirs.spread())
	copies := 0
	for d := range uint8(replica.Databases) {
		copies |= bit(s.store.HasMark(d)) << d
	}
	s.putNumbering(out).put(copies)
	return nil
}
