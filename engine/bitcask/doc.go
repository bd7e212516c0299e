// Package bitcask is the engine that keeps values in append-only segments, and their places in
// memory. It is the default engine.
//
// It owns the files of its directory, and the goroutines that write, sync, merge, verify and read
// them. docs/internals/bitcask.md describes their format, recovery and merging. The package must not know what a value
// or a [engine.Meta] means, or how a name maps to its slot.
//
// Invariants:
//   - The index refers to the last whole value of each key in the log. That value is in the tail, or on disk
//     in a segment that is in the table.
//   - A dirty value is resident. It equals the value at its location with all later edits of its key, and the segments
//     of these edits are pinned.
//   - Segments keep their place in the order of the log; the output of a merge has the place of its
//     input. If two segments overlap there, only the one with the higher number is valid.
//   - A value is marked as dead if and only if the index does not refer to it. There are short
//     exceptions: while its slot is locked, and during a drop or a merge.
//   - All files together are within the bound of the ledger.
//   - No value is returned before its checksum, name and place were checked.
//   - Nobody waits for a disk with a slot locked, except for a call after four attempts in vain, and
//     for the one that changes the format of the directory.
//   - Locks are taken in one order: slots (by the index), then the log's mu. The log's writing, which is
//     held during a write(2), comes before mu, and is never taken with a slot locked.
package bitcask
