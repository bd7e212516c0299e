package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/rldb/rldb/cluster"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/bitcask"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/engine/memory"
	"github.com/rldb/rldb/replication/replica"
)

// openEngine opens the engine that the configuration names. A standalone node and a member of a cluster store only
// strings of database 0 alike, so each refuses what else the other has written.
func openEngine(cfg *conf.Config, log *slog.Logger) (engine.Engine, error) {
	e, err := newEngine(cfg, log)
	if u, ok := e.(engine.Upgrader); !ok || !u.Upgraded() {
		return e, err
	}
	if err := fitEntries(e, cfg, log); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// fitEntries returns an error if the node cannot use the entries of a directory that may have more than plain strings.
// A member without logs moves the strings that a standalone node has put into pages back into their records.
func fitEntries(e engine.Engine, cfg *conf.Config, log *slog.Logger) error {
	switch member, err := cluster.UsesLogs(cfg.Dir); {
	case err != nil:
		return fmt.Errorf("the file cluster.logs in %s cannot be used: %w; %s", cfg.Dir, err, damagedMember)
	case member && !cfg.Cluster:
		return fmt.Errorf("%s has the logs of a member of a cluster: start the node with --cluster yes, or with an "+
			"empty directory", cfg.Dir)
	case member || !cfg.Cluster:
		return nil
	}
	switch err := replica.MakePlain(e, log); {
	case err == nil:
		return nil
	case !errors.Is(err, replica.ErrNotPlain):
		return fmt.Errorf("the strings in %s cannot be prepared for a cluster: %w", cfg.Dir, err)
	case isMember(cfg.Dir):
		return fmt.Errorf("%s has collections, but no file cluster.logs that goes with them. If they were written with "+
			"--cluster no, start the node so. Otherwise %s", cfg.Dir, damagedMember)
	}
	return fmt.Errorf("%s has hashes, lists or other collections, or keys in databases other than 0, as a node that "+
		"stands alone stores them: start the node with --cluster no, or with an empty directory", cfg.Dir)
}

// damagedMember is the advice for a member that cannot start with its directory.
const damagedMember = "nothing is lost: rldb backup --dir reads the keys of this directory, and a node with an empty one " +
	"takes this one's place"

// isMember reports whether a directory has been that of a member of a cluster.
func isMember(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "cluster.state"))
	return err == nil
}

func newEngine(cfg *conf.Config, log *slog.Logger) (engine.Engine, error) {
	switch cfg.Engine {
	case "memory":
		return memory.New(), nil
	case "bitcask":
		return opened(bitcask.Open(bitcaskOptions(cfg, log)))
	case "lsm":
		return opened(lsm.Open(lsm.Options{
			Dir: cfg.Dir, Fsync: engine.Fsync(cfg.Fsync), CacheBytes: cfg.LSMBlockCache, MemtableBytes: cfg.LSMMemtableSize,
			Workers: cfg.LSMThreads, Log: log, Fatal: exit(log),
		}))
	}
	return nil, fmt.Errorf("there is no engine %q", cfg.Engine)
}

// exit returns the function that ends the process when the lsm engine cannot continue. The engine has logged the cause.
// If the log discards it, standard error gets it.
func exit(log *slog.Logger) func(error) {
	return func(err error) {
		if !log.Enabled(context.Background(), slog.LevelError) {
			fmt.Fprintln(os.Stderr, "rldb:", err)
		}
		os.Exit(1)
	}
}

// opened returns a nil interface if Open has failed, instead of a nil pointer in an interface.
func opened[E engine.Engine](e E, err error) (engine.Engine, error) {
	if err != nil {
		return nil, err
	}
	return e, nil
}

func bitcaskOptions(cfg *conf.Config, log *slog.Logger) bitcask.Options {
	o := bitcask.Options{
		Dir: cfg.Dir, Fsync: engine.Fsync(cfg.Fsync), SegmentBytes: cfg.BitcaskSegmentSize, TailBytes: cfg.BitcaskTailSize,
		MergeBytesPerSecond: cfg.BitcaskMergeRate, ScrubBytesPerSecond: cfg.BitcaskScrubRate, ReadPool: cfg.BitcaskThreads, Log: log,
		CacheBytes: cfg.BitcaskValueCache,
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = -1 // its word for none
	}
	if o.ScrubBytesPerSecond == 0 {
		o.ScrubBytesPerSecond = -1 // its word for none
	}
	return o
}

// tidy returns the method with which an engine frees disk space, or nil if it stores nothing on disk.
func tidy(e engine.Engine) func() {
	switch e := e.(type) {
	case interface{ Merge() }:
		return e.Merge
	case interface{ Compact() }:
		return e.Compact
	}
	return nil
}

// setFsync changes an open engine's fsync setting, and may wait for a disk. An error
// says that nothing has changed.
func setFsync(e engine.Engine, setting string) error {
	switch e := e.(type) {
	case interface{ SetFsync(engine.Fsync) error }:
		return e.SetFsync(engine.Fsync(setting))
	case *memory.Engine:
		return nil // it means nothing there
	}
	return errors.New("this engine cannot change it while it is open")
}
