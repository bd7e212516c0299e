// Package repair moves records to where they belong. The same mechanism, two nodes make one slot equal, lets this
// node become current after it may have missed writes (catching up), finds copies that differ (anti-entropy), and
// fetches the slots that a change of the ring gives this node (rebalancing). Records that this node keeps for the
// owners of their slots (hints) are delivered. The package also decides whether this node is current, and tells
// others.
//
// It must not know sockets, frames, commands or their quorums.
//
// The decisions are separate from the waiting. These types are fed with events and return the next thing to do:
//
//	freshness   is this node current, and which members must it meet first
//	takeover    from which owners to fetch the slots that this node takes over, and whether it has everything
//	hints       what to send to whom, and what may be dropped
//	quiet       since when the cluster is quiet
//	candidates  which records may be reaped
//	trial       is the data directory an old copy
//
// The tasks around them:
//
//	ask       every Timeout/5 (at most 100 ms), and at once when necessary: finds out who is reachable, and asks them
//	          for their status
//	catch up  makes all shared slots equal with the members that freshness names
//	entropy   every second: compares with one other owner, at a bounded rate
//	deliver   every 200 ms, and at once when a member returns or the view changes: delivers hints
//	note      when members have asked: finds out which hints they lack: see notes.go
//	takeover  fetches slots from one owner after the other, at a bounded rate
//	reap      every second: removes dead records, and shortens version vectors, when nothing that they have
//	          overwritten can come back: see reap.go
//	marks     every 10 s: saves a mark of how long this node has lived. If it starts with an old copy of its
//	          directory, the others know a later mark, and it empties the directory: see marks.go
//
// Two locks: Repair.mu guards most of the state, and Repair.hintsMu guards hints. Neither is held while anything
// waits or a callback runs, and they are not held at the same time.
//
// Invariants:
//   - This node is current only if there was no reason to catch up since it last caught up, and (if sloppy) while its
//     lease runs: it reaches at least one member, and each that it reaches was asked within the last Timeout/2 and
//     answered that it does not consider this node down. The lease is checked whenever somebody asks.
//   - A takeover has ended only if each slot was made equal with N-W+1 owners that were current all the time, or with
//     all that may return. They answer only once they use the decision that began the change. And each reachable
//     member must have delivered all hints that it had for this node at one moment after it used the decision. A
//     reason to catch up restarts the takeover.
//   - The records of a slot that this node is about to own are never dropped.
//   - Only questions and exchanges that began after the last reason to catch up count. A counter orders these events,
//     not the clock.
//   - A hint is dropped only after every owner has confirmed a version at least as new, and only if it is still
//     exactly the version that they have confirmed.
//   - A record that cannot be moved is skipped, counted and tried again. It delays no other record. Only a node that
//     has lost data is not current without it.
//   - A dead record is removed, and a long one shortened, only after all owners have held exactly this version for
//     Options.Quiet, in which all members were quiet.
//   - If the data directory may be an old copy, nobody gets its records before the others were asked about it, or
//     none could be asked for 30 s.
//   - Memory: at most maxCandidates candidates of 16 bytes; maxKnown marks; for each worker and target a page of each
//     side and a batch of records (about batchBytes, or one record); and maxDrops names for each slot that is
//     delivered.
package repair
