package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/system"
)

// prepareDir makes the data directory ready for the engine. A member of a cluster that has none gets a temporary one,
// because it stores its identity there.
func (n *Node) prepareDir(cfg *conf.Config) (err error) {
	if cfg.Dir == "" {
		if cfg.Cluster {
			n.tempDir, err = os.MkdirTemp("", "rldb-")
			cfg.Dir = n.tempDir
		}
		return err
	}
	if err := claimDir(cfg); err != nil {
		return err
	}
	noteRedisFiles(cfg.Dir, n.log)
	return nil
}

// claimDir marks the data directory for its engine if it has only files that the configuration names.
// An engine refuses a new directory with files, but a redis.conf often puts the log or itself there.
func claimDir(cfg *conf.Config) error {
	entries, _ := os.ReadDir(cfg.Dir) // the engine reports a fault
	entries = slices.DeleteFunc(entries, os.DirEntry.IsDir)
	if !cfg.Durable() || len(entries) == 0 {
		return nil
	}
	named := cfg.NamedFiles()
	for _, e := range entries {
		name := e.Name()
		if name == engine.MarkFile || name != engine.LockFile && !slices.Contains(named, filepath.Join(cfg.Dir, name)) {
			return nil
		}
	}
	mark := engine.Mark{Engine: cfg.Engine, Format: engine.FormatPlain}
	return system.ReplaceFile(filepath.Join(cfg.Dir, engine.MarkFile), []byte(mark.Line()))
}

// noteRedisFiles logs the files of Redis in a data directory, because a node does not load them.
func noteRedisFiles(dir string, log *slog.Logger) {
	for _, name := range []string{"dump.rdb", "appendonlydir", "appendonly.aof"} {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); err == nil {
			log.Warn("rldb does not load the files of Redis by itself: give the node an empty directory, and then run this command",
				"command", "rldb import "+path)
		}
	}
}
