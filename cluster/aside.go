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
// removed; all others are left to the operator. A file is merged at most once, because a second merge
// would bring back the keys that clients have deleted since the first.

// Archive writes and loads the files with keys that a node sets aside.
type Archive interface {
	// Save writes the keys that a reader shows as an RDB file, and returns their number. damaged is
	// the number of keys and slots that it could not read whole.
	Save(ctx context.Context, from engine.Reader, to io.Writer) (keys, damaged int64, err error)
	// Merge adds the keys of a file to the cluster of a node, and returns how many were not taken.
	Merge(ctx context.Context, path string, to *redis.Options) (left int64, err error)
}

const (
	asideDir = "set-aside"
	// The beginnings of the names of the files.
	oldCopyPrefix   = "old-copy-"
	mergingPrefix   = "merging-"    // its merge has not begun
	notMergedPrefix = "not-merged-" // its merge has begun, and has not succeeded
	// damagedMark and a number end the name of a file that lacks so many keys or slots.
	damagedMark = "-damaged-"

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
	return n.setAside(ctx, oldCopyPrefix+time.Now().UTC().Format("20060102-150405.000"), false)
}

// setAsideLogs is exact.Options.SetAside. If the file exists, an earlier process has written it, and
// may have dropped some of the keys since.
func (n *Node) setAsideLogs(ctx context.Context, former string) error {
	name := mergingPrefix + strings.ReplaceAll(former, "/", "-")
	var err error
	if len(n.asideFiles(name)) == 0 {
		err = n.setAside(ctx, name, true)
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

// setAside writes keys to a file whose name begins with name, unless there are none and nothing is damaged.
func (n *Node) setAside(ctx context.Context, name string, onlyLogged bool) error {
	if n.o.Archive == nil {
		return errors.New("this node has no way to set keys aside")
	}
	var keys, damaged int64
	written := n.asidePath(name + ".new")
	err := system.CreateFile(written, func(w io.Writer) (err error) {
		from := n.o.Store.Reader(onlyLogged)
		keys, damaged, err = n.o.Archive.Save(ctx, from, w)
		err = errors.Join(err, from.Err())
		if err == nil && keys == 0 && damaged == 0 {
			return errNoKeys
		}
		return err
	})
	if errors.Is(err, errNoKeys) {
		return nil
	}
	if err != nil {
		return err
	}
	if damaged > 0 { // the name keeps the number over a restart
		name += damagedMark + strconv.FormatInt(damaged, 10)
	}
	path := n.asidePath(name + ".rdb")
	err = system.RenameFile(written, path)
	if err == nil {
		n.log.Warn("keys were set aside", "keys", keys, "damaged", damaged, "file", path)
	}
	return err
}

// startMerging starts the goroutine that merges files, and logs those that wait for the operator.
func (n *Node) startMerging(self membership.Info) {
	port := self.Port
	if n.o.ClientTLS != nil {
		port = self.TLSPort
	}
	for _, path := range n.asideFiles(notMergedPrefix) {
		n.log.Warn("the merge of this file has failed or was interrupted; it is not repeated, because that could bring "+
			"deleted keys back; remove the file if its keys are not needed", "file", path, "help", asideHelp)
	}
	for _, path := range n.asideFiles(oldCopyPrefix) {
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

// mergeLoop merges files through this node's client address whenever it is woken.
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
		n.merges.note(n.mergeFiles(ctx, addr), 1)
	}
}

// mergeFiles merges the files that wait for that. Each waits until this node is ready, because it gets only one try.
func (n *Node) mergeFiles(ctx context.Context, addr string) (all error) {
	for _, path := range n.asideFiles(mergingPrefix) {
		err := poll(ctx, n.readyToMerge)
		if err != nil {
			return errors.Join(all, err)
		}
		all = errors.Join(all, n.mergeFile(ctx, path, addr))
	}
	return all
}

// readyToMerge reports whether this node is ready, and not only by a view of its former cluster.
func (n *Node) readyToMerge() bool {
	v := n.adopted.Load()
	return v != nil && n.replication.LogsBelongTo(v.Cluster, v.Self) && n.NotReady() == ""
}

// mergeFile merges a file, and removes it if all keys have arrived. It renames it first, so that no later start merges
// it again.
func (n *Node) mergeFile(ctx context.Context, waiting, addr string) error {
	path := n.asidePath(notMergedPrefix + strings.TrimPrefix(filepath.Base(waiting), mergingPrefix))
	err := system.RenameFile(waiting, path)
	if err != nil {
		n.log.Warn("the logged keys of this node's former cluster are not merged", "err", err)
		return fmt.Errorf("its logged keys are not merged: %w", err)
	}
	left, err := n.o.Archive.Merge(ctx, path, n.clientOptions(addr, greetTime))
	var reasons []string
	_, damaged, isDamaged := strings.Cut(strings.TrimSuffix(filepath.Base(path), ".rdb"), damagedMark)
	if isDamaged {
		reasons = append(reasons, damaged+" damaged or incomplete keys or slots could not be set aside whole, as its log says")
	}
	if left > 0 {
		reasons = append(reasons, fmt.Sprintf("%d were not taken, such as those that the cluster has with other values", left))
	}
	if err != nil {
		reasons = append(reasons, err.Error())
	}
	if len(reasons) == 0 {
		n.log.Info("the logged keys of this node's former cluster are merged")
		if err := system.RemoveFile(path); err != nil {
			n.log.Warn("cannot remove a file whose keys are all merged", "err", err)
		}
		return nil
	}
	why := strings.Join(reasons, "; ")
	n.log.Warn("not all logged keys of this node's former cluster are merged", "err", why, "file", path, "help", asideHelp)
	return fmt.Errorf("not all of its logged keys are merged: %s. All that it could read are in %s; %s", why, path, asideHelp)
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
		failure = errors.New("it is still merging its keys, or waits to be ready for that; its log says when that has ended")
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
