// Package peer carries calls between the nodes of a cluster: bytes in, bytes out.
//
// It owns the peer port. A [Pool] keeps one connection to each other node and sends many calls over it at the same
// time. A [Server] answers them. A connection begins with a handshake in which both sides prove that they know the
// cluster's secret. Before that, nothing from a stranger is processed. Every peer gets several pings a second, so the
// pool knows which peers answer, and tells its [Watcher] when that changes.
//
// Calls are cheap. The server passes them to its [Handler] on the goroutine that reads them, and answers that are
// given meanwhile leave in one write, as do calls that many goroutines start at the same time. A frame needs no
// allocation except its payload, and small payloads share one.
//
// A call tells when its records were read, and the server converts that to its own clock: see age.go.
//
// A call whose frame arrives twice is carried out once. A node that is slow itself waits longer for its peers: see
// timeout.go.
//
// The package must not know what the bytes mean, who is a member, or who owns a key.
//
// Invariant: whatever a peer or a stranger sends or does not send, a call ends within its timeout, and no queue,
// buffer or number of goroutines exceeds the bounds in this package.
package peer
