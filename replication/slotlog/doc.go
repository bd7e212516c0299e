// Package slotlog has the rules of the replicated log that each slot has for exact commands. The protocol is
// Multi-Paxos (Lamport, 2001). Only the end of the log is kept: the entries of the slot, and the version that they have.
//
// The package is pure. It decides who leads (election.go), what a follower accepts (accept.go), how a plain string
// enters the log (claim.go) and what a survey of the owners calls for (survey.go). It also owns the format of changes
// and messages. It must not know engines, timers or connections.
//
// Invariants:
//   - A term has at most one leader, because an owner promises only terms above all that it has promised.
//   - Two complete copies of a slot with the same version have the same entries.
//   - A write that enough owners have accepted in its own term is part of every later term.
package slotlog
