package command

import (
	"cmp"
	"slices"

	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

// overlapKind is the kind of a command that may run at the same time as others of the same client.
type overlapKind uint8

const (
	noOverlap overlapKind = iota // must run alone
	reading                      // only reads its keys
	writing                      // reads and changes its keys, in a store that keeps writes in order
)

func (s *Server) overlapOf(r *row) overlapKind {
	switch {
	case !r.onValues() || r.after != nil || r.has(blocking):
		return noOverlap
	case r.isScript() || r.anchors != nil || r.spec != nil && r.spec.Patterns: // it may use keys that it does not name
		return noOverlap
	case r.has(readonly):
		return reading
	case r.has(write) && (s.inOrder || s.coordinator != nil):
		return writing
	}
	return noOverlap
}

// inflight are the commands of a client that are still running while the session executes further
// ones. Only the session's turn may use them.
//
// On a standalone node, commands take effect in the order in which the client sent them. Reads
// of different keys overlap, and order checks them. A read waits for a read of the same key
// that needs the disk. Other commands wait for all running commands of a different kind. Writes
// overlap only if the store executes them in order, even those of one key. No command overlaps with
// one that makes a large value from small arguments.
//
// In a cluster, inflight keeps the order for each key, and order keeps the rest where that is promised. Reads and writes of
// different keys may overlap. So may writes of one key, which the coordinator executes in order.
// The exception is a write that reads the key and follows one that does not. A command with a single
// key need not stall the session while it waits: see toFollow.
type inflight struct {
	kind        overlapKind // of all of them, on a standalone node
	keys        []pendingKey
	order       order
	growing     *started // the sequenced batch that has not started yet, or nil
	reply       int      // size of the largest recent reply
	unbatched   int      // commands that must not begin a multi-slot batch
	noSeries    int      // commands that must not begin a series
	unsequenced int      // commands that must not begin a sequenced batch
	counted     bool     // the client counts in Server.pipelines
	alone       int      // commands that must not be in a cross-client batch
	inRound     bool     // the only one is in a cross-client batch, which all others wait for
	queued      bool     // the session's next command waits for all running commands,
	waitFor     uint64   // or only for those on the key with this hash, if it is not 0
}

// pendingKey is a key of a running command.
type pendingKey struct {
	hash uint64
	kind overlapKind
	// overwrite says that the write is an overwrite. Until it completes, the coordinator may
	// reissue it with a later timestamp, so a command that reads the key must wait.
	overwrite bool
	multiSlot multiSlotKind // of its batch
	leads     bool          // it has only this key, in a cluster, and ends after all earlier commands on it
	follows   bool          // it may not have reached the coordinator yet
	of        *started
}

// Bounds for the running commands of a client: the number of keys, the bytes of one command's
// arguments, and the expected bytes of replies, if they are as large as recent ones. A command that
// exceeds them blocks the session.
const (
	maxInflight     = 128
	maxInflightKeys = 1024 // for a command with several keys, which may bring maxInflight for each
	maxArgBytes     = 16 << 10
	maxReplyBytes   = 32 << 20
	firstReply      = 2 << 20 // before the size of a reply is known
)

func (f *inflight) expectedReply() int { return cmp.Or(f.reply, firstReply) }

// replied notes the size of a reply.
func (f *inflight) replied(size int) { f.reply = max(size, f.expectedReply()/2, 1) }

// overwrites reports whether a command is an overwrite that Copies executes.
func (s *Server) overwrites(r *row, args [][]byte) bool {
	return s.coordinator != nil && r.isOverwrite(args)
}

// mustDrain reports whether a command must wait for all running commands, whatever its keys are.
func (f *inflight) mustDrain(kind overlapKind, mixed bool) bool {
	return f.inRound || len(f.keys) > 0 && kind != f.kind && (!mixed || kind == noOverlap)
}

// turnOnKeys returns the turn of a call by the running commands on its own keys. If the verdict is Stall, the session must wait
// instead.
func (f *inflight) turnOnKeys(c *call) (turn, resp.Verdict) {
	if len(f.keys) == 0 {
		return turn{}, resp.Done
	}
	kind, overwrite := c.srv.overlapOf(c.row), c.srv.overwrites(c.row, c.Args)
	hash, blocked := f.blockingKey(c.Txn, kind, overwrite)
	if !blocked {
		return turn{}, resp.Done
	}
	var before *pendingKey
	if c.Txn.Len() == 1 {
		before = f.toFollow(hash, kind, overwrite)
	}
	if before == nil || before.kind == writing && c.tracks { // that write would end the tracking of the key
		f.avoidBatch(hash, kind)
		return turn{}, f.wait(hash)
	}
	return turn{before: before.of, reuses: before.kind == reading && kind == reading}, resp.Done
}

// blockingKey reports whether a command must wait for a running command on one of its keys, and
// returns the hash of that key.
func (f *inflight) blockingKey(t *replica.Txn, kind overlapKind, overwrite bool) (hash uint64, yes bool) {
	var running hashFilter
	if t.Len() > 1 {
		for i := range f.keys {
			running.add(f.keys[i].hash)
		}
	}
	for i := range t.Len() {
		if hash, _ := t.HashAt(i); (t.Len() == 1 || running.mayHave(hash)) && f.conflicts(hash, kind, overwrite) {
			return hash, true
		}
	}
	return 0, false
}

// hashFilter is a set of hashes that may also report others.
type hashFilter [64]uint64

func (f *hashFilter) add(hash uint64)          { f[hash>>6%64] |= 1 << (hash % 64) }
func (f *hashFilter) mayHave(hash uint64) bool { return f[hash>>6%64]&(1<<(hash%64)) != 0 }

// avoidBatch makes the next commands run alone, if a command must wait only because one of its kind is in a batch.
func (f *inflight) avoidBatch(hash uint64, kind overlapKind) {
	for i := range f.keys {
		switch a := &f.keys[i]; {
		case a.hash != hash || a.kind != kind:
		case a.multiSlot == exactWrite:
			f.noSeries = unbatchedCommands
		case a.multiSlot != notMultiSlot:
			f.unbatched = unbatchedCommands
		}
	}
}

// conflicts reports whether a command must wait for a running command on the key with the given
// hash.
func (f *inflight) conflicts(hash uint64, kind overlapKind, overwrite bool) bool {
	for i := range f.keys {
		if a := &f.keys[i]; a.hash == hash && (a.follows || !a.admits(kind, overwrite)) {
			return true
		}
	}
	return false
}

// admits reports whether the coordinator keeps a later command on the key behind this one.
func (a *pendingKey) admits(kind overlapKind, overwrite bool) bool {
	inOrder := kind == writing && a.kind == writing && (overwrite || !a.overwrite)
	// The parts of a multi-slot batch may start late. Only the log of a slot keeps later commands behind them.
	return inOrder && a.multiSlot != plainWrite && a.multiSlot != sequenced && (a.multiSlot != exactWrite || !overwrite)
}

// wait makes the session's next command wait for one key, or for all running commands if hash is 0.
func (f *inflight) wait(hash uint64) resp.Verdict {
	f.queued, f.waitFor = true, hash
	return resp.Stall
}

// maxChain bounds the commands on a key that follow one another, unless they are reads. Each takes a round trip. If the
// session waits instead, the next ones may share one.
const maxChain = 3

// toFollow returns the running command at whose end a command with a single key can start, while the session goes on.
// So the round trips of different keys share their messages. It returns nil if the session must wait.
func (f *inflight) toFollow(hash uint64, kind overlapKind, overwrite bool) *pendingKey {
	last, n := f.last(hash)
	if !last.leads || last.admits(kind, overwrite) || n >= maxChain && (kind != reading || last.kind != reading) {
		return nil
	}
	return last
}

// last returns the last running command on a key, and their number.
func (f *inflight) last(hash uint64) (last *pendingKey, n int) {
	for i := range f.keys {
		if a := &f.keys[i]; a.hash == hash {
			last, n = a, n+1
		}
	}
	return last, n
}

// admit adds a command to the running ones. It returns false if the session must wait for the
// command instead. follows says that it starts at the end of another one.
func (cl *client) admit(x *started, follows bool) bool {
	f, c := &cl.inflight, &x.call
	n, kind := c.Txn.Len(), c.srv.overlapOf(c.row)
	if kind == noOverlap || n == 0 || len(f.keys)+n > min(n*maxInflight, maxInflightKeys) || wordBytes(c.Args) > maxArgBytes || c.row.large(c.Args) ||
		(len(f.keys)+n)*f.expectedReply() > maxReplyBytes && !c.row.isOverwrite(c.Args) {
		return false
	}
	if x.split != nil && kind == writing { // its rounds need the session to the end
		return false
	}
	f.kind = kind
	a := pendingKey{kind: kind, overwrite: c.srv.overwrites(c.row, c.Args), follows: follows, of: x}
	if c.srv.coordinator != nil && n == 1 {
		hash, _ := c.Txn.HashAt(0)
		a.leads = follows || !f.conflicts(hash, noOverlap, false)
	}
	if c.batch != nil {
		a.multiSlot = c.batch.multiSlot
	}
	for i := range n {
		a.hash, _ = c.Txn.HashAt(i)
		f.keys = append(f.keys, a)
	}
	return true
}

// release lets later commands use the keys of a running command.
func (f *inflight) release(x *started) {
	for i := len(f.keys) - 1; i >= 0 && f.keys[i].of == x; i-- {
		f.keys[i].hash = 0
	}
}

// remove removes the keys of a command. They are neighbours, and usually the first ones.
func (f *inflight) remove(x *started) {
	from := 0
	for from < len(f.keys) && f.keys[from].of != x {
		from++
	}
	to := from
	for to < len(f.keys) && f.keys[to].of == x {
		to++
	}
	f.keys = slices.Delete(f.keys, from, to)
}

// complete removes a command that has completed with a reply of a size. x is nil for a batch entry.
func (cl *client) complete(x *started, size int) {
	f := &cl.inflight
	f.remove(x)
	if f.order.last == x {
		f.order.last = nil
	}
	f.replied(size)
	if f.queued && (len(f.keys) == 0 || f.waitFor != 0 && !f.conflicts(f.waitFor, noOverlap, false)) {
		f.queued = false
		cl.s.Resume()
	}
}
