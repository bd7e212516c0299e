// Package remote lets nodes access each other's replicas. It owns the format of the messages, the side
// that asks ([Client]) and the side that answers from a replica.Store ([Server]).
//
// It must not know sockets, who owns a key, or what a quorum is.
//
// Invariants:
//   - A message has exactly one encoding. A decoder rejects everything else, including additional bytes.
//     The memory for a decoded message is proportional to its size, with at most [MaxKeys] keys, and an
//     answer has at most as many results as were asked for.
//   - The receiver verifies every record. If one is bad, the whole message is an error.
//   - A record is merged into the one that the replica holds, while its key is locked. Nothing is written
//     if that changes nothing. A damaged record counts as none for a write, which overwrites it. It is
//     never returned: a fetch reports it ([Damaged]), and the hash of a record that is known to be damaged
//     is an error, so it counts for no read.
//   - What an answer reports is as durable as the settings promise.
//   - If errors.Is(err, coordinator.ErrNotApplied), the request has changed nothing. After any other error
//     it may have.
//
// # Messages
//
// Numbers of 8, 4 and 2 bytes are little-endian. Counts and lengths are uvarints in their shortest form.
// "Bytes" are a length and so many bytes. All messages begin with
//
//	kind     1 byte
//	version  1 byte: 2
//
// and an answer has the kind of its request, or is a refusal. A ring is the number of the decision that
// chose the replica, 8 bytes. A key is its name, because slot and hash follow from that. A list of keys is
// a count, from 1 to MaxKeys, and the names, all different. A dot is the actor and the HLC, 8 bytes each.
// Dots are in descending order. A vector is a count and the entries as dots, ordered by actor.
//
// Write
//
//	request  ring; conditional 1 byte, 0 or 1
//	         count; for each record: key, bytes; record in the format of package record, bytes
//	         only if conditional: count; for each check: key, bytes; vector
//	answer   status 1 byte: 0 stored, 1 refused, 2 failed and certainly not stored, 3 stored by a
//	         replica that has lost its data (only for a conditional write)
//	         0, 1, 3: count; for each record: number of dots, the dots; if there are dots, 1 byte,
//	         1 if the replica had seen all of the record before; its vector, if there are
//	         dots or the status is 1. Then the numbers of the records whose keys are logged, ascending from 1
//	         2: text, bytes
//
// Hash
//
//	request  ring; keys
//	answer   flags 1 byte: 1 current, 2 some have marks; count; the hashes, 8 bytes each;
//	         with flag 2: for each 1 byte, 1 if it is damaged, 2 if its key is logged
//
// Fetch
//
//	request  ring; keys
//	answer   count; for each key 1 byte: 0 there is no record, 1 a record follows as bytes, 2 it is
//	         damaged, 3 it was left out because the answer is long: ask again. At least one is not
//	         left out.
//
// PeerStatus
//
//	request  nothing
//	answer   flags 1 byte: 1 suspected, 2 current; suspicions, start, foreign, ring, quiet in ms, mark,
//	         known, 8 bytes each
//
// Digests
//
//	request  ring; reached 1 byte, 1: a node with an older ring must refuse
//	         count, at most 16384; the slots, 2 bytes each
//	answer   count; the digests, 8 bytes each
//
// Groups
//
//	request  ring, and 1 byte as in Digests; number of groups, at most 1024 and at most one for each slot;
//	         number of runs; for each run of slots: the slots between it and the previous one, its length
//	answer   count; the digests, 8 bytes each: group i of n has the slots from i/n of the list to (i+1)/n
//
// Parts
//
//	request  ring, and 1 byte as in Digests; slot 2 bytes; bits 1 byte, a multiple of 4 below 64; count, at
//	         most 64; for each part: the first bits of its hashes as a number, minus that of the previous
//	         part plus 1
//	answer   number of records of the slot; count, at most that of the request; for each part the 16 digests
//	         of its parts by the next 4 bits, 8 bytes each. Missing parts would have needed too many reads:
//	         ask again, or if the first one is missing, ask for pages.
//
// Page
//
//	request  ring, and 1 byte as in Digests; slot 2 bytes; from 8 bytes; end 8 bytes, 0: that of the slot;
//	         maximum number of records
//	answer   more 1 byte, 0 or 1; next 8 bytes, if there is more; count; for each record: key, bytes;
//	         hash 8 bytes. In the order of the slot.
//
// Confirm, Reap
//
//	request  ring, which must be the one that the answering node uses; count; for each record: key, bytes;
//	         hash of its vector, 8 bytes, not 0
//	answer   count; for each 1 byte: 0 another version, or it is neither dead nor long; 1 exactly this
//	         version; 2 no record
//
// Publish
//
//	request  channel, bytes; message, bytes
//	answer   nothing
//
// Refused
//
//	answer   reason 1 byte: 1 the request's ring is older than the newest one that this node knows, 2 this
//	         node does not use that ring yet, or has writes of older ones under way, 3 the records were read
//	         too long ago; the newest ring that this node knows. Nothing was stored.
package remote
