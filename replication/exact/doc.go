// Package exact carries out read-modify-write commands through the replicated log of their slot. Package
// slotlog has the rules of that log, and replica.Logged its entries. This package is the shell around both.
//
// It must not know sockets, RESP, or which command it carries out: a command is a replica.Txn with a step, and some
// words for the case that another node has to run it.
//
// The way of a command (a Job):
//
//  1. It waits in the queue of its slot (slot.go).
//  2. If another owner is to lead the slot, the job is sent there with those behind it (forward.go, serve.go, early.go).
//  3. Otherwise this node asks the owners for a term, unless it has one (elect.go).
//  4. Its keys are moved to the log, unless they are there (move.go), or are new (tentative.go).
//  5. It runs on this node's entries, and its changes go to the followers (lead.go, delay.go, outbox.go, follow.go).
//  6. It ends when a quorum has accepted its write. The next job does not wait for that.
//
// The commands of a pipeline skip the queue if their slots are idle, and then need less memory (try.go).
//
// Jobs on several slots go to the sequencer (sequencer.go), which runs them in groups (group.go, call.go). The leader of each
// slot holds it for the group meanwhile (hold.go, inquire.go).
//
// A leader that is deposed asks its successor which of its writes have taken effect, and runs the other jobs again
// (doubt.go). A node that loses the answer to forwarded writes asks for their receipts (receipt.go, recover.go). A follower
// that has missed writes gets what differs (copy.go). Surveys find such followers in slots that nobody uses (survey.go).
//
// A slot is a state machine. Code that changes its state then calls slot.drive, which asks slot.next for one action after
// the other, and begins each without the lock.
//
// Goroutines. Most work runs on the goroutine that brings a job or a message. The Log owns three loops (ticks, surveys,
// sweeps), and short tasks for elections, moves, undos, doubts, copies and groups. Close waits for all of them.
//
// Locks. slot.mu guards a slot with its leadership and followers. Log.mu and the locks of the outboxes are leaves. No
// lock is held while a step, the engine or the transport is called. Only the job, request or task that has
// acquired a slot may change its entries. It releases the slot before it waits for another node.
//
// Invariants:
//   - A job that ends without an error has taken effect exactly once, and a quorum has everything that it has seen.
//   - After ErrInDoubt it has taken effect at most once, or will. After any other error it has had no effect.
//   - The jobs that one node starts for a slot take effect in that order. That does not hold for jobs on several slots.
//
// Tests. The tables in rules_test.go name the rules that one node follows. Package sim runs whole clusters with faults,
// and checks the invariants above: see docs/internals/testing.md. If a seed fails there, run the tables first.
package exact
