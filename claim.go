package main

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/system"
)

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
