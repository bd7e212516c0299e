package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/system"
)

// A node never deletes keys that it has not seen safe elsewhere. Before it empties an old copy of its
// directory, or drops the logs of a former cluster, it writes the keys to an RDB file in asideDir. Those
// of a former cluster are then merged into the present one. Only a file whose keys have all arrived is
// removed; all others are left to the operator.

// Archive writes and loads the files with keys that a node sets aside.
type Archive interface {
	// Save writes the keys that a reader shows as an RDB file, and returns their number.
	Save(ctx context.Context, from engine.Reader, to io.Writer) (keys int64, err error)
	// Merge adds the keys of a file to the cluster of a node, and returns how many were not taken.
	Merge(ctx context.Context, path string, to *redis.Options) (left int64, err error)
}

const (
	asideDir = "set-aside"
	// The beginnings of the names of the files.
	oldCopyPrefix   = "old-copy-"
	mergingPrefix   = "merging-"
	notMergedPrefix = "not-merged-"

	asideHelp = "rldb import --compare FILE shows how they differ from the cluster's, and rldb import --merge FILE loads them"
	asidePoll = 20 * time.Millisecond
)

// merges is the state of the merging of files. The goroutine of mergeLoop does the work.
type merges struct {
	wake chan struct{} // has a buffer of one

	mu      sync.Mutex // guards the fields below
	pending int        // wake-ups whose files are not merged yet
	failure error      // of the latest attempt to set keys aside or to merge them, until CLUSTER JOIN reports it
}

// begin has the files merged.
func (m *merges) begin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	select {
	case m.wake <- struct{}{}:
		m.pending++
	default:
	}
}

// note records the outcome of an attempt. ended is the number of wake-ups that it has served.
func (m *merges) note(err error, ended int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
	m.pending -= ended
}

// take returns whether files are being merged, and the failure that nobody has reported yet.
func (m *merges) take() (busy bool, failure error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	failure, m.failure = m.failure, nil
	return m.pending > 0, failure
}

func (n *Node) asidePath(name string) string { return filepath.Join(n.o.Dir, asideDir, name) }

// asideFiles returns the paths of the files whose names have a prefix.
func (n *Node) asideFiles(prefix string) (paths []string) {
	entries, _ := os.ReadDir(n.asidePath("")) // there is mostly none
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) && strings.HasSuffix(e.Name(), ".rdb") {
			paths = append(paths, n.asidePath(e.Name()))
		}
	}
	return paths
}

// setAsideOldCopy is repair.Options.SetAside.
func (n *Node) setAsideOldCopy(ctx context.Context) error {
	return n.setAside(ctx, n.asidePath(oldCopyPrefix+time.Now().UTC().Format("20060102-150405.000")+".rdb"), false)
}

// setAsideLogs is exact.Options.SetAside. If the file exists, an earlier process has written it, and
// may have dropped some of the keys since.
func (n *Node) setAsideLogs(ctx context.Context, former string) error {
	path := n.asidePath(mergingPrefix + strings.ReplaceAll(former, "/", "-") + ".rdb")
	_, err := os.Stat(path)
	if err != nil {
		err = n.setAside(ctx, path, true)
	}
	if err != nil {
		n.merges.note(fmt.Errorf("its logged keys cannot be set aside for merging; it keeps them, and tries again: %w", err), 0)
		return err
	}
	n.merges.note(nil, 0)
	n.merges.begin()
	return nil
}

var errNoKeys = errors.New("there are no keys")

// setAside writes keys to a file, unless there are none.
func (n *Node) setAside(ctx context.Context, path string, onlyLogged bool) error {
	if n.o.Archive == nil {
		return errors.New("this node has no way to set keys aside")
	}
	var keys int64
	err := system.CreateFile(path, func(w io.Writer) (err error) {
		from := n.o.Store.Reader(onlyLogged)
		keys, err = n.o.Archive.Save(ctx, from, w)
		err = errors.Join(err, from.Err())
		if err == nil && keys == 0 {
			return errNoKeys
		}
		return err
	})
	switch {
	case errors.Is(err, errNoKeys):
		return nil
	case err == nil:
		n.log.Warn("keys were set aside", "keys", keys, "file", path)
	}
	return err
}

// startMerging starts the goroutine that merges files, and logs those that wait for the operator.
func (n *Node) startMerging(self membership.Info) {
	port := self.Port
	if n.o.ClientTLS != nil {
		port = self.TLSPort
	}
	for _, path := range append(n.asideFiles(oldCopyPrefix), n.asideFiles(notMergedPrefix)...) {
		n.log.Warn("this file has keys that were set aside; remove it if they are not needed", "file", path, "help", asideHelp)
	}
	if n.o.Archive == nil {
		return
	}
	if len(n.asideFiles(mergingPrefix)) > 0 {
		n.merges.begin()
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.watching.Go(func() {
		<-n.closing
		cancel()
	})
	n.watching.Go(func() { n.mergeLoop(ctx, net.JoinHostPort(self.Host, strconv.Itoa(port))) })
}

// mergeLoop merges files through this node's client address whenever it is woken. A file whose merging is interrupted stays for the next start.
func (n *Node) mergeLoop(ctx context.Context, addr string) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.merges.wake:
		}
		if poll(ctx, n.logsLoaded) != nil {
			return
		}
		var all error
		for _, path := range n.asideFiles(mergingPrefix) {
			all = errors.Join(all, n.mergeFile(ctx, path, addr))
		}
		n.merges.note(all, 1)
	}
}

// mergeFile merges a file, and then removes or renames it.
func (n *Node) mergeFile(ctx context.Context, path, addr string) error {
	left, err := n.o.Archive.Merge(ctx, path, n.clientOptions(addr, greetTime))
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && left == 0:
		n.log.Info("the logged keys of this node's former cluster are merged")
		return os.Remove(path)
	case err == nil:
		err = fmt.Errorf("%d were not taken, such as those that the cluster has with other values", left)
	}
	kept := n.asidePath(notMergedPrefix + strings.TrimPrefix(filepath.Base(path), mergingPrefix))
	if os.Rename(path, kept) != nil {
		kept = path
	}
	n.log.Warn("not all logged keys of this node's former cluster are merged", "err", err, "file", kept, "help", asideHelp)
	return fmt.Errorf("not all of its logged keys are merged: %w. They are all in %s; %s", err, kept, asideHelp)
}

// logsLoaded reports whether this node is in a cluster, and has no logs of another one any more.
func (n *Node) logsLoaded() bool {
	v := n.members.Load().View()
	return !v.Cluster.IsZero() && n.replication.LogsBelongTo(v.Cluster, v.Self)
}

// awaitMerge waits until the keys with which this node has joined are merged.
func (n *Node) awaitMerge(ctx context.Context) error {
	var failure error
	err := poll(ctx, func() bool {
		loaded := n.logsLoaded() // first, because the merging begins before
		var busy bool
		busy, failure = n.merges.take()
		return failure != nil || loaded && !busy
	})
	if err != nil {
		failure = errors.New("it is still merging its keys; its log says when that has ended")
	}
	if failure != nil {
		return fmt.Errorf("this node has joined, but %w", failure)
	}
	return nil
}

// poll waits until a condition holds.
func poll(ctx context.Context, holds func() bool) error {
	for tick := time.Tick(asidePoll); !holds(); {
		select {
		case <-tick:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
