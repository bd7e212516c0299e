// Package console serves the console: a read-only page for browsers that shows a node and its cluster.
//
// The page is the files in the folder page, as they are. It sends one request with the user's login, and the answer is
// a stream of frames, one a second, until the page is closed. The goroutine of that request does all the work for its
// viewer, and owns the connections to the members. So the package has no goroutine or timer without a viewer.
//
// Invariants:
//
//  1. A viewer learns nothing that the same user could not ask this node for as a client. The exception is the list of
//     events, which needs the right to ACL LOG.
//  2. The console is never easier to reach than the port for clients: see Access.
//  3. Whatever clients or members have named stays text. The page builds elements, and never parses markup.
//
// The package must not know settings, or how a node is wired.
package console
