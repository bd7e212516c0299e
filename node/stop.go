package node

import (
	"context"
	"errors"
	"os"
	"time"
)

// Close disconnects the clients, writes the data to the disk, closes ports and files, and waits for the node's
// goroutines. It does not hand the slots of a member over: see [Node.Shutdown].
//
// Only the first call of Close or Shutdown stops the node. Other calls wait for it, and return the same result.
func (n *Node) Close() error {
	n.stop.Do(func() { n.stopErr = n.closeParts() })
	return n.stopErr
}

// Shutdown stops a node as the command rldb does at SIGTERM. For a standalone node it is the same as [Node.Close].
//
// A member with the memory engine first waits while other members still get its data, until shutdown-timeout has passed
// or ctx is done. Every member then hands its slots over, and gives its clients a few seconds to follow them. ctx does
// not shorten that.
//
// With kubernetes-pod, a member that its StatefulSet no longer includes first leaves the cluster, unless ctx is done before.
func (n *Node) Shutdown(ctx context.Context) error {
	n.stop.Do(func() {
		err := n.leaveIfScaledDown(ctx)
		n.awaitCopies(ctx)
		n.drain()
		n.stopErr = errors.Join(err, n.closeParts())
	})
	return n.stopErr
}

// ShutdownRequests returns a channel that gets a value when a client sends SHUTDOWN. The node continues to serve until
// the program stops it, and then the channel is closed. The program need not receive from it.
func (n *Node) ShutdownRequests() <-chan struct{} { return n.shutdowns }

// pendingShutdowns is the number of requests that are kept. For the command rldb, a second one ends the wait for copies.
const pendingShutdowns = 2

// requestShutdown reports a SHUTDOWN. It runs on a connection loop, so it must not wait.
func (n *Node) requestShutdown() {
	select {
	case n.shutdowns <- struct{}{}:
	default:
	}
}

// awaitCopies delays the stop of a member that keeps its data only in memory, while other owners still get that data. It
// returns after shutdown-timeout, or when ctx is done.
func (n *Node) awaitCopies(ctx context.Context) {
	cfg := n.live.Config()
	if n.cluster == nil || cfg.Durable() {
		return
	}
	s := n.cluster.Safety()
	if s.Improves {
		n.log.Info("waiting for other members to get this node's data", "reason", s.Risk, "at-most", cfg.ShutdownTimeout.String())
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.ShutdownTimeout)
	defer cancel()
	tick := time.Tick(drainTick)
	for s.Improves && ctx.Err() == nil {
		select {
		case <-tick:
		case <-ctx.Done():
		}
		s = n.cluster.Safety()
	}
	switch {
	case s.LastCopies > 0 && n.store.Stats().Keys > 0:
		n.log.Error("data may be lost: this node keeps its data in memory, and no other member is known to have all of it",
			"slots", s.LastCopies, "reason", s.Risk)
	case s.Risk != "":
		n.log.Warn("this node stops although that is not safe", "reason", s.Risk)
	}
}

// Clients of a node that stops have quietTime without a command, or drainTime in all, to follow
// their slots to other members.
const (
	quietTime = time.Second
	drainTime = 4 * time.Second
	drainTick = 50 * time.Millisecond
)

// drain sends the clients to other members of the cluster, and waits until they send nothing
// more. Clients of a standalone node have nowhere to go.
func (n *Node) drain() {
	if n.cluster == nil || !n.cluster.Drain() {
		return
	}
	began := time.Now()
	last, quiet := n.front.Counters().In, began
	for now := range time.Tick(drainTick) {
		if n.front.Connected() == 0 || now.Sub(quiet) >= quietTime || now.Sub(began) >= drainTime {
			took := now.Sub(began).Round(time.Millisecond)
			n.log.Info("clients have gone", "connected", n.front.Connected(), "took", took.String())
			return
		}
		if c := n.front.Counters().In; c != last {
			last, quiet = c, now
		}
	}
}

// closeParts closes the parts that exist: first the clients, then what serves them.
func (n *Node) closeParts() error {
	close(n.closing)
	defer close(n.shutdowns) // when no command runs any more
	n.stopRejoining()
	if n.metrics != nil {
		n.metrics.Close()
	}
	n.background.Wait()
	if n.front != nil {
		n.front.Close()
	}
	if n.commands != nil {
		n.commands.Wait()
	}
	var errs []error
	if n.cluster != nil {
		errs = append(errs, n.cluster.Close())
	}
	n.certs.Close()
	if n.store != nil {
		n.time.Close()
		errs = append(errs, n.store.Close())
	}
	if n.tempDir != "" {
		errs = append(errs, os.RemoveAll(n.tempDir))
	}
	return errors.Join(errs...)
}

// closed reports whether the node has begun to close its parts.
func (n *Node) closed() bool {
	select {
	case <-n.closing:
		return true
	default:
		return false
	}
}
