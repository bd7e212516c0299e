// Package transfer moves data into and out of running nodes: "rldb import", "rldb backup" and "rldb restore". It is a
// client of Redis and of rldb, and must not know how a node works.
//
// A Source yields keys: a file (file.go), an append-only log (aof.go), a running Redis (replica.go) or a running rldb
// (export.go). They are loaded (load.go), compared (compare.go) or written to a back-up (backup.go, save.go). After
// a copy of a running Redis, its writes are repeated (follow.go). A standalone rldb is copied in rounds (follow_node.go).
// A back-up also has the users (users.go).
//
// Goroutines. Each function owns those that it starts, and waits for them. A Server has no lock: one goroutine at a time
// may use it.
package transfer
