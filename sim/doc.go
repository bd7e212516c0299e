// Package sim runs a whole cluster in one process and injects the faults that real clusters have.
//
// It runs the code of a node except for sockets and files: the coordinator, the replica's store, the
// requests between nodes with their real bytes, repair, and the ring. The network, the disks, the
// clocks and the clients are simulated.
//
// One goroutine handles one queue of events in the order of their times. All random numbers come
// from one seed. So the same seed gives the same run, byte for byte of its trace: it does not depend
// on goroutines, on the order of a map, on the system's clock or on addresses. Code that waits, such
// as the loops of repair, runs in coroutines (package coroutine).
//
// In every other run the ring changes while clients work: nodes join, leave and die, and are
// forgotten or replaced. One simulated council makes the decisions, by the rules of change.Next. It
// learns late what the nodes report. The nodes learn of decisions by gossip over the simulated
// network, some of them never, and after a restart they begin with what is on their disks. Votes
// have tests of their own (membership/change).
//
// A run ([Run]) has three parts. Clients work while faults are injected. Then everything is healed,
// and the cluster gets time to reach its final state. Then the checks (check.go) compare the disks
// with each other, and with what the clients were told. Some runs then have a [Finale].
//
// The package must not know sockets or RESP. It is for tests, and no other package imports it.
package sim
