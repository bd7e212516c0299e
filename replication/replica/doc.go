// Package replica is this node's copy of the data. It reads and changes the records of keys, one
// transaction on a key at a time, handles their expiry, and keeps counters for each slot.
//
// It converts the opaque entries of an engine to records and to values with expiries, and back.
// There are two kinds of transactions: Txn works on values and serves standalone nodes, and Records
// works on whole records and serves replication. Logged is the part of a replicated store that the
// logs of the slots write, through Txn. The package must not know about other nodes, quorums, or
// Redis commands.
//
// The files are grouped by prefix: txn for Txn, records for Records, logged for Logged, sweep for the removal of what
// is due, and digest for the digests that repair compares. spaces.go says where each kind of entry is stored.
//
// Invariants:
//   - Every change of a key issues a new dot, here or on the node that made the record. A dot that is
//     issued here exceeds everything in the vector that it replaces.
//   - A value that was seen as expired is never seen again, because the store's clock does not go
//     back. Tombstones and expired values do not count as keys and are never shown.
//   - A record whose meta says that it is dead has no value that could still be shown.
//   - A sealed store returns nothing and accepts nothing.
//   - In a replicated store only Records.Drop removes plain records, not an expiry, the sweep or a read.
//     The sweep marks expired values and cuts their bytes a minute later. It also adds missing
//     hashes. It does both on the current record, and the version does not change.
//   - The counters of a slot always match the metas of the engine's entries, even if the engine
//     rejects a change that was already decided. After a start they are computed from the metas
//     alone, or read from the note of the last clean stop.
//   - The digest of a slot is the XOR of a hash of the key and vector of each record. Records that
//     are known to be damaged, or whose meta has no hash, are not included.
package replica
