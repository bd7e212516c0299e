// Command bench compares rldb with its peers, on one machine and in one run:
//
//	go run ./bench -quick            five minutes for every day
//	go run ./bench [flags] [workload ...]
//
// It writes Markdown tables to its standard output, and its progress to the standard error. It
// starts the servers itself (rldb, redis-server, valkey-server if there is one, and Olric's server if
// asked to) on free loopback ports. It ends only those. It knows them only from outside and imports
// no package of rldb.
//
// A rate depends on the client, which shares the cores with the server. So the processor time that
// the server needs for a command stands beside each rate.
//
// A result means something only next to that of the peer. So the subjects are measured in turn, A B
// A B, and the ratio is computed for each round. Subjects in memory run at the same time if there is
// room, so that a round takes seconds. A run during which others used the machine (steal time, other
// processes) is discarded and repeated.
//
// In a cluster this program's own [load] draws from the keys that a connection's node serves, and can
// send WAIT. A SET with WAIT counts only if WAIT saw a copy. The gap workload measures what users of
// go-redis see. So it uses that client with its defaults, and counts from the fault to the end of the
// run.
//
// The apps workload measures what applications do: job queues, consumer groups, sessions, scripts and
// more. It checks every reply. Its figures include the work that follows a run in the background,
// until the server is idle. A merge counts only if it falls into a run, so use a long -apps-run to see
// merges. To add a row or a group, extend [appGroups].
//
// The oneslot workload finds small changes between two versions. Two starts of one binary differ, because each cluster
// has a ring of its own. So it starts both several times, and computes its confidence intervals from the starts.
//
// To add a workload, write a function that returns its [stage]s and add it to [workloads]. To add a
// peer, write a [subject].
package main
