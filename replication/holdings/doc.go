// Package holdings decides which owner of each slot can list or count its keys.
//
// No single owner has every acknowledged write: a follower gets some writes late, and a plain write may miss an owner. So
// each member gives a [Report] of its copies, and [Choose] names a source for each slot. The package is pure: it must not
// know engines, connections or commands.
//
// Invariant: after a source has fetched the plain records that its [Share] names, it has every write to its slots that was
// acknowledged before the reports were asked for, and that a quorum read would find.
package holdings
