// Package lsm is the engine for data that does not fit into memory. It is a log-structured merge tree,
// cockroachdb's Pebble.
//
// The package owns the layout of entries in Pebble's key space (key.go, edit.go), the cache of values
// (cache.go), the way of changes to Pebble (group.go, commit.go), the goroutines that wait for the disk
// (txn.go, writer.go), the time when the write-ahead log reaches the system and the disk (sync.go, disk.go),
// the meaning of disk errors (health.go), and the number of entries of each slot (counts.go).
// It must not know what a value or a [engine.Meta] means, or how a name maps to its slot.
//
// # Durability
//
// Without a sync, Pebble keeps the last commits in memory until they fill a block of 32 KiB, so a kill
// would lose them. Therefore the engine syncs after every group of commits. Pebble passes everything to
// write(2) before it syncs, and a wrapper around the log's file (logfile.go) decides what the sync does:
// with fsync "always" it is real, and otherwise it does nothing. With "everysec" a goroutine does a real
// one once a second. A [engine.Position] is reached when that is done. So this may be lost of what Await
// has reported:
//
//	           kill -9    power loss
//	always     nothing    nothing
//	everysec   nothing    about the last second
//	no         nothing    what the system had not written yet
//
// If a transaction or Await fails, the write may have been executed or not.
//
// # Writes
//
// A write changes the cache, and joins the open group. The flusher commits each group as one batch. Try
// executes a write if the cache knows its keys and no started write is waiting. One goroutine executes the
// started writes in order (writer.go). Started reads and scans run in any order. docs/internals/lsm.md has more.
//
// # A full disk
//
// Pebble ends the process if it cannot create a log, write its MANIFEST or commit. The engine prevents
// that:
//
//   - It refuses writes (engine.ErrDiskFull) while there is less free space than two memtables need, or
//     less than a twentieth of a small disk. It checks once a second, and counts what it writes in
//     between.
//   - Other processes may fill the disk all the same. Then data of the log, and new logs, are kept in
//     memory, writes to the MANIFEST wait, and Pebble retries tables. Nothing of that is acknowledged.
//     Reads continue, except in slots that wait for a commit. Once there is room, writes continue.
//   - A stop does not wait for room. If the MANIFEST waits, the process ends with a fatal line and status
//     1. Like a kill, that loses nothing.
//
// The log treats other failed writes in the same way. Still fatal are other errors of the MANIFEST or of
// the fsync of a directory. A line names the file and the error.
//
// # Invariants
//
//   - A transaction holds the locks of its slots from its reads until its changes are in the open group.
//     Whoever waits for these locks takes them in ascending order. All others give up after a moment.
//   - The order of locks is: slots, the committer, the cache. Pebble is never called with the cache locked.
//   - A key stays in the cache until Pebble has its value. So Pebble is right about all other keys.
//   - A position is the number of a group. Groups reach Pebble's log whole and in order.
//   - Pebble never sees an error of its log. The wrapper keeps or drops the data, and the engine neither
//     acknowledges it nor accepts further writes.
//   - The counts in memory equal the entries in Pebble and in the groups. They change under the lock of the slot, and are
//     read from disk only after a clean stop.
package lsm
