// Package cluster is a node's part in its cluster.
//
// It owns the connections between members, the order in which the parts of a node take over a
// new view of the cluster, the handover of slots, and the file that says whether the data
// directory is complete. It must not know the configuration, nor how clients are served.
//
// Invariant: commands use a new view only after the members that gain slots by it have it too,
// or after handoverTime. Otherwise clients would be sent back and forth between two members.
//
// Goroutines: membership calls [Node]'s changed on a goroutine of its own, one view after the
// other; what only changed uses needs no lock. [Node] owns those that watch the engine and
// report progress, and one for each member of version 0.1.0 that is asked for its time, and one
// for each question of another member. Nothing is called while a lock is held, except the disk
// under that of completeness.
package cluster
