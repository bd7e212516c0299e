// Package backups keeps several back-ups in one place: it adds, lists, reads and deletes them, and makes them on a
// schedule. It must not know how a node works, nor whether the place is a directory or a bucket.
//
// Each back-up has all keys, and consists of these objects:
//
//	rldb-ID.000001 …   the parts of an RDB file that is compressed with gzip
//	rldb-ID.manifest   when it was made, and the size and checksum of each part
//	rldb-ID.claim      only while a schedule writes it: when the writer was last alive
//
// Invariants:
//
//  1. A back-up exists only if its manifest does. The manifest is written last, and deleted first.
//  2. Each ID has one writer, and a part never changes. So several writers cannot harm one another.
//  3. Only objects with these names are deleted. A complete back-up is deleted only by the writer of a later one.
//
// Goroutines. Schedule.Run runs on its caller's, and owns one more while it holds a claim.
package backups
