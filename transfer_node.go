package main

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/transfer"
)

// withScratchNode calls f with an empty node in this process, which nobody else can reach.
func withScratchNode(ctx context.Context, f func(*transfer.Server) error) error {
	dir, err := os.MkdirTemp("", "rldb-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	socket := filepath.Join(dir, "socket")
	cfg, err := conf.Load(conf.Sources{ // by Redis's conventions, port 0 is none
		Args: []string{"redis-server", "--engine", "memory", "--port", "0", "--unixsocket", socket, "--maxmemory", "0", "--maxclients", "100"},
		Dir:  dir, ReadFile: os.ReadFile, Memory: func() int64 { return conf.MachineMemory(os.ReadFile) },
	})
	if err != nil {
		return err
	}
	n, err := start(cfg, slog.New(slog.DiscardHandler), new(slog.LevelVar), func() {})
	if err != nil {
		return err
	}
	s, err := transfer.Connect(ctx, &redis.Options{Network: "unix", Addr: socket})
	if err == nil {
		err = f(s)
		s.Close()
	}
	return errors.Join(err, n.close())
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
