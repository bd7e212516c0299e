package command

import (
	"strings"

	"github.com/rldb/rldb/acl"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
)

// A sequenced batch is a slot batch with keys in several slots, so the sequencer runs it. That keeps the order of a pipeline
// without a round trip for each command. It needs forward all.
//
// The other way takes one step, which is one round trip, whenever the slot changes. A group has a fixed cost of several steps,
// and needs about twice the processor time of a step for each of its slots. docs/internals/frontend.md has the measurements.
//
// A batch starts at the end of the session's turn, or before the first command that does not fit. So it can have more
// commands than are parsed at once.
//
// If the batch fails without an effect, its commands run one after another as parts. So each gets the reply that it would
// have got alone.

const (
	// A batch must save leastSteps steps. It must also save stepsPerSlot for each of its slots, or else stepsPerPipeline for
	// each long pipeline that the node is running, because many pipelines share their round trips anyway.
	leastSteps       = 16
	stepsPerSlot     = 4
	stepsPerPipeline = 24

	// Bounds of a batch and its arguments. Other groups, and commands on its slots, wait for it.
	maxSequenced      = 256
	maxSequencedBytes = 256 << 10
	maxSequencedWords = 4096

	// commandsPerPage bounds the pages that the sequencer fetches while it runs a batch. All groups wait for each of them.
	commandsPerPage = 8

	// unsequencedCommands is how many of a client's commands form no sequenced batch after one has failed.
	unsequencedCommands = 4096
)

// errManyPages ends a sequenced batch. No client sees it.
var errManyPages = &coordinator.Error{Text: "ERR the commands need too many pages of other nodes; nothing was applied"}

// gatherSequenced makes the call stand for a sequenced batch, if that is faster. It reports whether it has done so.
func (w *worker) gatherSequenced(c *call) bool {
	a, b, f := &w.ahead, &w.batch, &c.cl.inflight
	first := a.next - 1
	if first < 0 || min(a.steps, len(a.hints)-first) < leastSteps || !w.mayBatchAtSequencer(c) {
		return false
	}
	if f.unsequenced > 0 {
		f.unsequenced--
		return false
	}
	b.commands, b.words = b.commands[:0], b.words[:0]
	n := a.sequencedRun(c, b, first)
	steps, slots := stepsOf(a.hints[first : first+n])
	if steps < leastSteps {
		return false
	}
	c.cl.countPipeline(w.srv, true)
	if steps < stepsPerSlot*slots && steps < stepsPerPipeline*int(w.srv.pipelines.Load()) {
		return false
	}
	if w.srv.waits.awaitsAny(a.hints[first : first+n]) {
		f.unsequenced = n
		return false
	}
	b.multiSlot = sequenced
	for i := first; i < first+n; i++ {
		b.add(a.hints[i].row, a.cmds[i], &a.hints[i].key)
	}
	c.batch, c.key.Name = b, nil
	return true
}

// growSequenced adds the next commands to the client's batch that has not started. If none fits, it starts the batch and returns false.
func (w *worker) growSequenced(cl *client) bool {
	a, f := &w.ahead, &cl.inflight
	x, b := f.growing, f.growing.batch
	n := a.sequencedRun(&x.call, b, a.next)
	if n == 0 || w.srv.waits.awaitsAny(a.hints[a.next:a.next+n]) {
		f.startSequenced()
		return false
	}
	for range n {
		h, args := &a.hints[a.next], a.cmds[a.next]
		b.add(h.row, args, &h.key)
		x.buf, x.args = copyWords(x.buf, x.args, args)
		b.words = x.args
		f.keys = append(f.keys, pendingKey{hash: h.key.Hash, kind: writing, multiSlot: sequenced, of: x})
		a.next++
	}
	cl.s.Skip(n - 1)
	cl.last.Store(a.hints[a.next-1].row)
	return true
}

// startSequenced starts the batch that has been growing, if there is one.
func (f *inflight) startSequenced() {
	x := f.growing
	if x == nil {
		return
	}
	f.growing = nil
	x.call.Keys = x.call.Keys[:0]
	x.call.claim()
	x.prepare()
	x.launch()
}

// sequencedRun returns the number of commands, from the first one on, that fit into the batch b, which the call begins.
func (a *ahead) sequencedRun(c *call, b *batch, first int) (n int) {
	most := min(maxSequenced, maxReplyBytes/c.cl.inflight.expectedReply()) - len(b.commands)
	size, words := wordBytes(b.words), len(b.words)
	for i := first; i < len(a.hints) && n < most; i++ {
		h, args := &a.hints[i], a.cmds[i]
		size, words = size+wordBytes(args), words+len(args)
		if !c.fitsAtSequencer(h, args) || size > maxSequencedBytes || words > maxSequencedWords {
			break
		}
		n++
	}
	return n
}

// fitsAtSequencer reports whether a command may be in the sequenced batch that the call begins.
func (c *call) fitsAtSequencer(h *hint, args [][]byte) bool {
	r := h.row
	switch {
	case h.key.Name == nil || h.key.Space != c.Database:
		return false
	case h.mode != replica.Write || !r.any(anyBatchable) || r.overwrites != nil:
		return false
	case r.has(denyoom) && !c.row.has(denyoom): // only the first command is checked
		return false
	}
	return c.touches(r) && (c.cl.unrestricted() || denialOf(c.cl.user(), r, args).reason == acl.Allowed)
}

// stepsOf returns how many steps some commands take without the sequencer, and about how many slots they use.
func stepsOf(commands []hint) (steps, slots int) {
	var seen hashFilter
	for i := range commands {
		slot := commands[i].key.Slot
		if i > 0 && slot == commands[i-1].key.Slot {
			continue
		}
		steps++
		slots += bit(!seen.mayHave(uint64(slot)))
		seen.add(uint64(slot))
	}
	return steps, slots
}

// awaitsAny reports whether a client waits for the key of one of some commands. It must be served before the next command runs.
func (w *waits) awaitsAny(commands []hint) bool {
	if w.awaited.Load() == 0 {
		return false
	}
	keys := make([]engine.Key, len(commands))
	for i := range commands {
		keys[i] = commands[i].key
	}
	return len(w.placesAt(keys)) > 0
}

// countPipeline says whether the client counts in Server.pipelines. It needs the session's turn.
func (cl *client) countPipeline(s *Server, counts bool) {
	if f := &cl.inflight; f.counted != counts {
		s.pipelines.Add(int32(bit(counts) - bit(f.counted)))
		f.counted = counts
	}
}

// isSequenced reports whether the call stands for a sequenced batch.
func (c *call) isSequenced() bool { return c.batch != nil && c.batch.multiSlot == sequenced }

// startNextPart is called when a sequenced batch or one of its parts has ended. It returns false if nothing is left to run.
func (x *started) startNextPart() bool {
	next := len(x.parts.all) // no other goroutine has a part
	if next == x.Len() || next == 0 && !x.failedWithoutEffect() {
		return false
	}
	x.call.srv.coordinator.Start(x.Part(next))
	return true
}

// failedWithoutEffect reports whether a batch has failed as a whole, and is sure to have changed nothing. Errors cross nodes
// as their texts.
func (x *started) failedWithoutEffect() bool {
	err := x.txn.Err()
	if err == nil {
		return x.call.Failed
	}
	return err != errMessage && !strings.HasPrefix(storeError(err), "NOQUORUM")
}
