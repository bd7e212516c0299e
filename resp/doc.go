// Package resp serves client connections: it splits their bytes into commands, and sends the
// replies back in order.
//
// It has the listeners, the connection loops, the sessions, the request scanner with its limits,
// and the writer for RESP2 and RESP3. The scanner splits a command into its arguments. redcon does
// two small jobs: it splits a command that has arrived in pieces, after the scanner has checked it,
// and it encodes some simple replies. The package must not know what commands mean or where data is
// stored: a [Handler] does.
//
// A [Session] turns input bytes into output bytes and does not depend on the kind of its
// connection. On Linux an epoll loop serves many sessions from one goroutine. TLS connections, and
// all connections on other systems, have a goroutine each.
//
// Invariants: the fields of a session are used only in its turn, and it has one turn at a time.
// Replies are sent in the order of their commands, also if some become known late. No client can
// use more memory than the [Limits] allow.
package resp
