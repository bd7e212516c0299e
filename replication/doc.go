// Package replication keeps the copies of every key: it is how the rest of a node
// sees replication.
//
// It owns the wiring of its parts. The coordinator carries out commands by quorum,
// or through the logs of the slots (package exact). The server answers what
// other members ask of this node's store, and repair moves records to where they
// belong. Views of the cluster go in, commands and requests go in, and a status
// comes out.
//
// It must not know sockets, the configuration or the member map: a Transport carries
// requests, and whoever knows the members hands over a View. A real node and a
// simulated one are made by the same New.
//
// Invariant: repair knows a view before commands use it, and this node's store rejects requests that were routed by an
// older ring only after its own commands use the newer one.
package replication
