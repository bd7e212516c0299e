// Package node runs an rldb node inside a Go program. The command rldb uses it, too.
//
//	n, err := node.Start(node.Options{})
//	if err != nil {
//		return err
//	}
//	defer n.Close()
//	client := redis.NewClient(&redis.Options{Addr: n.Addr()})
//
// Clients reach the node through a socket, as they reach any other. A process may run many nodes, and they may form
// a cluster. Package [github.com/rldb/rldb/node/nodetest] starts nodes for tests, and docs/embedding.md says what a
// node shares with the program around it.
//
// The package connects the parts of a node, and translates the configuration for them. It must not know signals,
// the environment or the exit status, which belong to the command. The one exception: a fatal error of the engine lsm
// ends the process.
//
// Invariant: after [Node.Close], and after a [Start] that fails, no goroutine, socket or lock of the node remains. With
// Options.OwnsProcess, the sockets for a container's health checks stay until the process ends.
package node
