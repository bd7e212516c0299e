package node

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/rldb/rldb/conf"
)

// Options configure a node. The zero value gives a standalone node with the memory engine, which listens on a free
// port of 127.0.0.1, creates no files and logs nothing.
type Options struct {
	// Dir is the data directory, as with the flag --dir. It is created if it does not exist. With a directory the
	// default engine is bitcask, and without one it is memory.
	Dir string

	// Args are arguments of the command rldb, such as {"--port", "6379", "--maxmemory", "1gb"}; rldb --help lists
	// them. A config file is read only if Args name it, and the environment is never read. The settings logfile,
	// pidfile and supervised belong to the process, and are rejected.
	Args []string

	// Config is a configuration from [conf.Load], for a program that chooses the sources itself. Dir and Args must then
	// be empty. The program must carry out logfile, pidfile and supervised.
	Config *conf.Config

	// Logger gets the node's log. If it is nil, the log is discarded. Its handler decides on level and format.
	Logger *slog.Logger

	// LogLevel follows the setting log-level, also after CONFIG SET, unless it is nil. It is meant for Logger's handler.
	LogLevel *slog.LevelVar

	// OwnsProcess says that the process exists only for this node, and ends after it. The node then raises the limit on
	// open files. In a container it also answers "rldb ping" without arguments, until the process ends.
	OwnsProcess bool
}

// config returns the configuration that the options describe. The caller may change it.
func (o Options) config() (*conf.Config, error) {
	if o.Config != nil {
		if o.Dir != "" || len(o.Args) > 0 {
			return nil, errors.New("node: Options.Config cannot be combined with Dir or Args")
		}
		cfg := *o.Config
		return &cfg, nil
	}
	args := slices.Clone(o.Args)
	if o.Dir != "" {
		args = append(args, "--dir="+o.Dir)
	}
	workDir, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("node: %w", err)
	}
	cfg, err := conf.Load(conf.Sources{
		Args: args, Embedded: true, ReadFile: os.ReadFile, Glob: filepath.Glob, Dir: workDir,
		Memory: func() int64 { return conf.MachineMemory(os.ReadFile) },
	})
	switch {
	case err != nil:
		return nil, fmt.Errorf("node: invalid options: %w", err)
	case cfg.LogFile != "":
		return nil, errors.New("node: logfile is a setting of the command rldb: use Options.Logger")
	case cfg.PIDFile != "" || cfg.Supervised != "no":
		return nil, errors.New("node: pidfile and supervised are settings of the command rldb: leave them out")
	}
	return cfg, nil
}
