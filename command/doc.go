// Package command runs the Redis commands. One table has one row for each command. Dispatch, key routing, rights, COMMAND
// and its documentation all use it.
//
// The package owns the state of a client's connection (authentication, transactions, subscriptions), the commands on
// clients, the node and the cluster, and how commands run (the files run_*.go). What commands do to values is in package
// internal/datatype, whose documentation shows how to add one.
//
// The package must not know wire bytes, which resp.Writer encodes, or sockets to other nodes. It sees a cluster through
// views ([Topology]), [Cluster] and [Copies]. It defines the words of a forwarded command (run_forward.go).
//
// # The ways in which a command on keys runs
//
// Its handler runs while its keys are locked. On a standalone node the store runs the handler. In a cluster Copies does,
// which is the coordinator. Either may run it again, and drops the results of the first run then.
//
// worker.execute and worker.onKeys try these ways in this order.
// run_batch_rules.go has the conditions for the five batches.
//
//  1. Local batch (run_batch_local.go): consecutive simple commands of a pipeline on a standalone node. Those on the
//     same key are one transaction. A command that fails or must wait runs again by itself, in way 6 or 7.
//  2. Cross-client batch (run_batch_crossclient.go): in a cluster, simple commands of different clients that have no
//     pipeline and arrive in one round of the front end. They go on as in way 4 or 5.
//  3. Series (run_batch_series.go): in a cluster, consecutive exact commands of a pipeline in slots that this node leads.
//     They run at once, and their replies wait for the other owners.
//  4. Slot batch (run_batch_slot.go): in a cluster, consecutive simple read-modify-writes of a pipeline in one slot. They
//     are one write of the slot's log. If one fails, each is decided by itself within that write. A long run of them
//     in many slots may go to the sequencer as one batch (run_batch_sequenced.go), before way 3 is tried.
//  5. Multi-slot batch (run_batch_multislot.go): in a cluster, consecutive simple commands of one kind in any slots of
//     database 0. They share the messages to other nodes. A command that needs more goes on by itself, as in way 7.
//  6. At once (worker.onKeys): on a standalone node, in the connection's turn. If the command would wait for a lock or a
//     disk, or copy a large value, it takes way 7.
//  7. Started (run_started.go): the command is copied, and the engine's pool or the coordinator runs it while the
//     connection's loop continues. In a cluster this is the way of every command that is in no batch.
//
// Four more ways begin elsewhere:
//
//  8. Forwarded (run_forwarded.go): another node has sent the command, because this node leads its slot. If that is no
//     longer so, the sender asks the new leader.
//  9. In an EXEC (run_exec.go): consecutive queued commands on keys are one transaction, which runs at once or is started.
//  10. In a script (run_script_calls.go): the command uses the script's transaction. If the script is slow or needs
//     a key that it cannot get at once, all of it runs again.
//  11. Woken (run_blocking_wake.go): the command of a blocked client runs again after its key has got elements. If it
//     finds nothing, the client goes on waiting.
//
// RLDB.GET, RLDB.PUT and RLDB.DEL take none of these ways: they ask Copies for whole records. A command without keys runs in
// its connection's turn, or in the background if it takes long (run_background.go).
//
// Invariant: a handler writes exactly one reply, or promises exactly one.
package command
