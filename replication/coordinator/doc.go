// Package coordinator carries out commands on keys by quorum. It asks this node's replica and those of other members,
// and the values of package quorum decide what follows from the replies.
//
// It must not know sockets, frames, RESP, or which command it carries out: a command is a replica.Txn and a step that
// decides.
//
// Operations. A general operation (reading, overwrite, conditional) is carried out by one task, from top to bottom: it
// waits for calls with package task, answers as soon as the outcome is known, and ends when all its calls have. Most
// GETs and SETs need no task: quickRead and quickWrite run on the goroutine that starts them, and on those that bring
// the replies. They also take the GETs or SETs of a pipeline together (quick.go).
//
// Logs. Read-modify-write commands, and all commands on keys that are in the log of their slot, are passed to
// package exact (logged.go). conditional is for clusters that do not use the logs yet.
//
// Order. Writes of one key take effect in the order in which they were started, because each must acquire its keys
// (key_queues.go). An overwrite releases them when it is stored here and sent, and a conditional command when it has
// ended. A read waits for the writes before it.
//
// Rings. Each request names the decision by which its replica was chosen. A replica that knows a newer one rejects the
// request, and so does this node's own (replica.RingGate). The operation then waits until this node uses the newer ring,
// and starts over (route.reroute). A read starts from the beginning, and so does a write that no replica has. A write
// that a replica has, or may have, is sent again with the same records, even if this node does not own the slot any
// more.
//
// Without owners. With sloppy quorums, a member that does not own a slot coordinates plain writes and reads of it while
// no owner can be reached (route.standsIn). It answers a read only if the result is certain (result.certain).
//
// Invariants:
//   - A write is answered OK when W nodes have it, in each of the two rings while there are two. A read is answered
//     when W nodes hold the result, and nothing greater.
//   - Nothing was applied anywhere if the answer is CLUSTERDOWN, ErrMoved or STALE, or if a conditional command gives
//     up undecided.
//   - A later write of a key never arrives at another node before an earlier one.
//   - Peers get memory that belongs to the operation. The caller may use a Txn again when its step's Done was called.
//   - At most maxWaiting calls wait for their keys. Every operation ends, because every call of Peers does.
package coordinator
