package cli

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/node"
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
	n, err := node.Start(node.Options{ // by Redis's conventions, port 0 is none
		Dir: dir, Args: []string{"redis-server", "--engine", "memory", "--port", "0", "--unixsocket", socket, "--maxclients", "100"},
	})
	if err != nil {
		return err
	}
	s, err := transfer.Connect(ctx, &redis.Options{Network: "unix", Addr: socket})
	if err == nil {
		err = f(s)
		s.Close()
	}
	return errors.Join(err, n.Close())
}
