// Package acl implements Redis's users: their passwords, the rules that say what they may do, the file that
// lists them, and the log of what was denied.
//
// The package must not know connections, nodes or what commands do. A [Catalog] tells it their names and
// categories. It does no I/O.
//
// Invariants: a [User] never changes; a change makes a new one. The text of a user, parsed again, gives a user
// with the same rights.
package acl
