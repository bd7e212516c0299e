package cluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// fakeArchive is an Archive that writes empty files.
type fakeArchive struct {
	keys, damaged int64
	merge         func() error
}

func (a fakeArchive) Save(context.Context, engine.Reader, io.Writer) (keys, damaged int64, err error) {
	return a.keys, a.damaged, nil
}

func (a fakeArchive) Merge(context.Context, string, *redis.Options) (left int64, err error) {
	return 0, a.merge()
}

// nodeWithFile returns a node that is not started, and the file with the logged keys that it has set aside.
func nodeWithFile(t *testing.T, a fakeArchive) (*Node, string) {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	store := replica.Open(replica.Options{Engine: memory.New(), Actor: 1, Replicated: true, Manual: true, Log: log,
		Time: clock.New(clock.Options{}), Clock: record.NewClock(func() int64 { return time.Now().UnixMilli() })})
	t.Cleanup(func() { store.Close() })
	n, err := New(Options{Dir: t.TempDir(), Quorum: membership.Quorum{N: 1, R: 1, W: 1}, Timeout: time.Second,
		Store: store, Archive: a, Log: log, Login: func() (_, _ string) { return "", "" }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	err = n.setAsideLogs(t.Context(), "former/member")
	files := n.asideFiles(mergingPrefix)
	if err != nil || len(files) != 1 {
		t.Fatalf("the files are %q, error %v; want one", files, err)
	}
	return n, files[0]
}

// TestInterruptedMergeIsNotRepeated checks that a start finds nothing to merge, whenever the process has ended.
func TestInterruptedMergeIsNotRepeated(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var n *Node
	check := func(when string) {
		if waiting, kept := n.asideFiles(mergingPrefix), n.asideFiles(notMergedPrefix); len(waiting) != 0 || len(kept) != 1 {
			t.Errorf("%s the merge, %q would be merged at a start, and %q left to the operator", when, waiting, kept)
		}
	}
	n, path := nodeWithFile(t, fakeArchive{keys: 1, merge: func() error {
		check("during")
		stop()
		return ctx.Err()
	}})
	if n.mergeFile(ctx, path, "") == nil {
		t.Error("there is no error")
	}
	check("after")
}

// TestDamagedKeysFailTheMerge checks that the error has their number, and that the file stays.
func TestDamagedKeysFailTheMerge(t *testing.T) {
	for _, keys := range []int64{0, 5} {
		n, path := nodeWithFile(t, fakeArchive{keys: keys, damaged: 3, merge: func() error { return nil }})
		// After a restart, some logs may be gone already. The first file counts.
		n.o.Archive = fakeArchive{keys: 1, merge: func() error { return nil }}
		if err := n.setAsideLogs(t.Context(), "former/member"); err != nil {
			t.Fatal(err)
		}
		err := n.mergeFile(t.Context(), path, "")
		files := n.asideFiles("")
		if err == nil || len(files) != 1 || !strings.Contains(err.Error(), "3 damaged") || !strings.Contains(err.Error(), files[0]) {
			t.Errorf("%d keys: the error is %v, and the files are %q", keys, err, files)
		}
	}
}

// TestMergeWaitsUntilReady stops a node that has never been ready. Its file must wait for the next start.
func TestMergeWaitsUntilReady(t *testing.T) {
	n, _ := nodeWithFile(t, fakeArchive{keys: 1, merge: func() error { return errors.New("the merge has begun") }})
	ctx, cancel := context.WithTimeout(t.Context(), 3*asidePoll)
	defer cancel()
	err := n.mergeFiles(ctx, "")
	if files := n.asideFiles(mergingPrefix); !errors.Is(err, context.DeadlineExceeded) || len(files) != 1 {
		t.Errorf("the error is %v, and %q wait to be merged", err, files)
	}
}
