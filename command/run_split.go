package command

import (
	"bytes"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// With forward all, some commands on several slots are split into commands of one key each, so that plain keys need no
// sequencer. They run in rounds. Each round begins and ends in the session's turn.
//
//	MSET, WATCH          one round
//	MGET, EXISTS, TOUCH  one round, and a second one if a key is logged. If a logged key has changed between them, the
//	                     command runs whole, because the first round may have seen half of a transaction
//	DEL, UNLINK          a round of EXISTS. If a key exists or is logged, the command runs whole. But in a purge of plain
//	                     keys, a second round deletes those that exist

// maxWave is the number of keys of a split command that are under way at the same time.
const maxWave = 8 * coordinator.MaxParts

// purgeKeys is the number of keys above which a deletion is a purge. As one transaction, it would hold many slots for long.
const purgeKeys = 1024

// round is a pass over the keys of a split command.
type round uint8

const (
	lookRound   round = iota // reads the keys
	verifyRound              // reads them again
	applyRound               // runs the command itself on each key
	wholeRound               // runs the command as one transaction
)

// split is the state of a split command. Only the session's turn may use it, except open.
type split struct {
	round   round
	keys    []splitKey   // parallel to those of the transaction; nil if the command runs whole
	todo    []int        // the keys that the round has not started
	pieces  []*started   // the running wave: each is a batch, whose commands are those of some keys
	open    atomic.Int32 // pieces that have not ended, and 1 while they are being started
	size    int          // of the replies that keys has
	horizon uint64       // the greatest of the findings of the first round
	changed bool         // a logged key has changed between two rounds
	applied bool         // a write has taken effect, or may have
	failure []byte       // the first error reply

	written *coordinator.Written // counts the writes of all keys as one, for WAIT; nil until they begin
}

// splitKey is a key of a split command.
type splitKey struct {
	at       int    // the position of its last occurrence among the words
	reply    []byte // to the command on this key alone
	sighting replica.Sighting
	hits     int32
}

// splitRow returns the first round of a row's commands. ok is false if they are not split.
func splitRow(r *row) (first round, ok bool) {
	switch r.full {
	case "mget", "exists", "touch", "del", "unlink":
		return lookRound, true
	case "mset", "watch":
		return applyRound, true
	}
	return 0, false
}

// splits reports whether a call that has claimed its keys is split.
func (c *call) splits() bool {
	if c.Txn.Len() < 2 || c.batch != nil || c.Database != 0 || c.srv.coordinator == nil || !c.srv.Settings().ForwardAll {
		return false
	}
	if c.row.full == "mset" && len(c.Keys) > c.Txn.Len() && len(c.Keys) <= purgeKeys && c.srv.publishes('$') {
		return false // a key that it names twice has two events, but would be written once
	}
	_, ok := splitRow(c.row)
	return ok && !c.Txn.InOneSlot()
}

// beginSplit starts the first round. Like each wave, it counts once in Server.inFlight.
func (x *started) beginSplit() {
	c, s := &x.call, x.split
	*s = split{keys: make([]splitKey, x.txn.Len())}
	for i, k := range c.Keys {
		s.keys[k].at = c.row.first + i*c.row.step
	}
	if (len(c.Args)-c.row.first)%c.row.step != 0 { // the handler replies the error, and uses no key
		s.round = wholeRound
		c.row.run(c)
		x.leave()
		return
	}
	first, _ := splitRow(c.row)
	x.beginRound(first)
	x.startWave()
}

// beginRound chooses the keys of a round. Those that this node owns come first, because only they share messages.
func (x *started) beginRound(r round) {
	s, view := x.split, x.call.view
	onlyFound := r == applyRound && s.keys[0].reply != nil // a round of EXISTS has run
	var others []int
	s.round, s.todo = r, nil
	if r == applyRound && x.request.Written != nil {
		s.written = x.request.Written
		s.written.Join()
	}
	for i := range s.keys {
		switch {
		case onlyFound && s.keys[i].hits == 0:
		case view == nil || view.owned.Has(x.txn.KeyAt(i).Slot):
			s.todo = append(s.todo, i)
		default:
			others = append(others, i)
		}
	}
	s.todo = append(s.todo, others...)
}

// startWave starts the next keys of the round.
func (x *started) startWave() {
	s := x.split
	wave := s.todo[:min(len(s.todo), maxWave)]
	s.todo = s.todo[len(wave):]
	for keys := range slices.Chunk(wave, coordinator.MaxParts) {
		s.pieces = append(s.pieces, x.newPiece(keys))
	}
	s.open.Store(int32(len(s.pieces)) + 1)
	for _, p := range s.pieces {
		p.startPiece()
	}
	x.pieceEnded()
}

// newPiece returns the batch that runs the round for some keys.
func (x *started) newPiece(keys []int) *started {
	r, name := x.call.row, x.call.Args[0]
	if x.split.round == lookRound && r.has(write) {
		r, name = x.call.srv.table.all["exists"], existsWord
	}
	p := x.call.wk.takeStarted()
	if p.batch == nil {
		p.batch = new(batch)
	}
	b, c := p.batch, &p.call
	b.commands, b.words, b.multiSlot = b.commands[:0], p.args[:0], plainRead
	if r.has(write) {
		b.multiSlot = plainWrite
	}
	for _, i := range keys {
		k, at := x.txn.KeyAt(i), x.split.keys[i].at
		words := [3][]byte{name}
		copy(words[1:], x.call.Args[at:at+r.step])
		b.add(r, words[:1+r.step], &k)
	}
	p.args, p.whole, p.read.counted = b.words, x, true
	p.replies = *resp.NewWriter(x.call.W.Proto(), p.replies.Bytes()[:0])
	*c = x.call
	c.row, c.Args, c.batch = r, b.words[:1+r.step], b
	c.W, c.Txn = &p.replies, p.txn
	c.Keys, c.pos, c.Opened = p.keys[:0], nil, nil
	c.tracks = false // the whole command has done that
	c.collectEvents(nil)
	c.claim()
	p.keys = append(c.Keys, keys...) // those of the whole command follow its own
	p.prepare()
	return p
}

var existsWord = []byte("EXISTS")

// startPiece starts the commands of a piece: together if they are plain and nobody could tell, or else each by itself.
func (p *started) startPiece() {
	c, set := &p.call, p.call.srv.Settings()
	small := wordBytes(p.batch.words) <= p.Len()*coordinator.MaxQuick
	if set.Events == "" && (c.row.has(readonly) || p.request.Overwrite && small && !set.evicts()) {
		c.srv.coordinator.Start(&p.request)
		return
	}
	for i := range p.Len() {
		part := p.newPart(i)
		if set.Events != "" && c.row == p.whole.call.row && p.whole.split.round != verifyRound {
			part.call.collectEvents(&part.events)
		}
		c.srv.coordinator.Start(&part.request)
	}
	p.leave()
}

// pieceEnded gives the command back to the session's turn after the last piece of a wave. It may run on any goroutine.
func (x *started) pieceEnded() {
	if x.split.open.Add(-1) == 0 {
		srv := x.call.srv
		x.later.Done()
		srv.inFlight.Done()
	}
}

// advance continues a split command in the session's turn. It returns true if the command has its reply.
func (x *started) advance() bool {
	c, s := &x.call, x.split
	if s.round == wholeRound {
		return true
	}
	for _, p := range s.pieces {
		x.takePiece(p)
		c.wk.free(p)
	}
	s.pieces = s.pieces[:0]
	next, goesOn := s.nextRound(c.row)
	if !goesOn {
		s.round, x.endedAt = wholeRound, time.Now()
		x.read.seen, c.sighting = s.horizon, s.sighting()
		if s.written != nil {
			s.written.Unjoin()
		}
		x.replySplit()
		return true
	}
	c.srv.inFlight.Add(1)
	if next == wholeRound {
		s.round, s.keys = next, nil
		c.srv.coordinator.Start(&x.request)
		return false
	}
	if next != s.round {
		x.beginRound(next)
	}
	x.startWave()
	return false
}

// sighting returns one that changes with those of all keys.
func (s *split) sighting() replica.Sighting {
	all := s.keys[0].sighting
	for _, k := range s.keys[1:] {
		all = all.Mix(k.sighting)
	}
	return all
}

// nextRound returns the round of the next wave. ok is false if the command has ended.
func (s *split) nextRound(r *row) (next round, ok bool) {
	isLogged := func(k splitKey) bool { return k.sighting.Logged() }
	exists := func(k splitKey) bool { return k.hits > 0 }
	switch {
	case s.failure != nil:
		return 0, false
	case s.changed:
		return wholeRound, true
	case len(s.todo) > 0:
		return s.round, true
	case s.round != lookRound:
		return 0, false
	case !r.has(write):
		return verifyRound, slices.ContainsFunc(s.keys, isLogged)
	case slices.ContainsFunc(s.keys, isLogged):
		return wholeRound, true
	case len(s.keys) > purgeKeys:
		return applyRound, true
	}
	return wholeRound, slices.ContainsFunc(s.keys, exists)
}

// takePiece takes the results of a piece that has ended.
func (x *started) takePiece(p *started) {
	c, s, b := &p.call, x.split, p.batch
	c.wk.dependsOn(c.cl, p.txn.Pos(), p.txn.Writes())
	c.wk.changed += int64(p.txn.Changes())
	var found [coordinator.MaxParts]finding
	for i := range b.commands {
		found[i] = p.finding()
	}
	for _, part := range p.parts.all {
		found[part.index] = part.finding()
	}
	p.takeParts()
	replies := bytes.Clone(c.W.Bytes())
	for i, cmd := range b.commands {
		k, reply := &s.keys[p.keys[len(b.commands)+i]], replies[b.startOf(i):cmd.end]
		s.applied = s.applied || c.row.has(write) && (!cmd.failed || bytes.HasPrefix(reply, []byte("-NOQUORUM")))
		switch {
		case cmd.failed && s.failure == nil:
			s.failure = reply
		case s.round == verifyRound:
			s.changed = s.changed || (k.sighting.Logged() || found[i].sighting.Logged()) && !k.sighting.Same(found[i].sighting)
		default:
			k.reply, k.sighting, k.hits = reply, found[i].sighting, cmd.hits
			s.horizon = max(s.horizon, found[i].horizon(x.read.old))
			s.size += len(reply)
		}
	}
	if s.size > c.srv.replyLimit() && s.failure == nil {
		s.failure = []byte("-" + errReplyTooLong.Text + "\r\n")
	}
}

// replySplit writes the reply of a split command from those of its keys.
func (x *started) replySplit() {
	c, s := &x.call, x.split
	c.W.Truncate(0)
	c.hits, c.misses = 0, 0
	if s.failure != nil {
		c.FailInstead(0, s.failureText())
		return
	}
	if c.row.has(readonly) {
		x.countSplit()
	}
	switch c.row.full {
	case "mget":
		c.W.Array(len(c.Keys))
		for _, i := range c.Keys {
			c.W.Raw(s.keys[i].reply[len("*1\r\n"):])
		}
	case "exists", "touch":
		c.W.Int(int64(c.hits))
	case "del", "unlink":
		deleted := 0
		for _, k := range s.keys {
			deleted += bit(string(k.reply) == ":1\r\n")
		}
		c.W.Int(int64(deleted))
	case "mset":
		c.W.OK()
	} // WATCH replies in its after
}

// countSplit sets the hits and the misses of a split read.
func (x *started) countSplit() {
	c, keys := &x.call, x.split.keys
	for _, i := range c.Keys {
		c.hits += keys[i].hits
	}
	c.misses = int32(len(c.Keys)) - c.hits
}

// failureText returns the error of a split command. It must not say that nothing was applied if some keys were written.
func (s *split) failureText() string {
	text := string(s.failure[1 : len(s.failure)-len("\r\n")])
	if !s.applied || strings.HasPrefix(text, "NOQUORUM") {
		return text
	}
	return "NOQUORUM the command took effect for some of its keys, and failed for another: " + text
}
