// Package cli is the command rldb: it serves a node, or runs one of the subcommands in table.go.
//
// It owns what belongs to the process: arguments, environment, signals, standard streams, the pidfile and the exit
// status. It must not know how the parts of a node are connected, which is the job of package node.
package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/redis/go-redis/v9/logging"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/version"
)

// Run is the program. args begins with the program's name. Run returns 0 after a normal end, 1 after a failure, and 2
// if the configuration is invalid.
func Run(args []string, stdout, stderr io.Writer) int {
	args = arguments(args)
	logging.Disable() // go-redis also returns what it would log
	dir, err := os.Getwd()
	if err != nil {
		fmt.Fprintln(stderr, "rldb:", err)
		return 1
	}
	src := conf.Sources{
		Args: args, Environ: os.Environ(), ReadFile: os.ReadFile, Glob: filepath.Glob, Dir: dir,
		Memory: func() int64 { return conf.MachineMemory(os.ReadFile) },
	}
	c, rest := lookUp(args)
	switch {
	case c == nil || namesConfigFile(src):
		return serveOrSuggest(src, stdout, stderr)
	case len(rest) > 0 && isHelp(rest[0]):
		fmt.Fprint(stdout, c.help)
		return 0
	}
	src.Args = rest
	return c.run(src, stdout, stderr)
}

// reserved are the words that have never named a config file as the first argument.
var reserved = []string{"check", "ping", "import", "backup", "restore"}

// namesConfigFile reports whether the first argument is a valid config file, although a subcommand has its name. Such
// a command line started a node before that subcommand existed. An empty file does not count, because the shell
// creates one for "rldb man > man".
func namesConfigFile(src conf.Sources) bool {
	info, err := os.Stat(filepath.Join(src.Dir, src.Args[0]))
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 || slices.Contains(reserved, src.Args[0]) {
		return false
	}
	_, err = conf.Load(src)
	return err == nil
}

// arguments returns the command line without the program's name. The name stays if it is redis-server,
// because the arguments then have Redis's meaning.
func arguments(all []string) []string {
	if conf.IsRedisServer(all[0]) {
		return all
	}
	return all[1:]
}

// load loads the configuration. If there is none, because it is invalid or help was asked for, the
// program ends with code.
func load(src conf.Sources, help string, stdout, stderr io.Writer) (cfg *conf.Config, code int) {
	cfg, err := conf.Load(src)
	switch {
	case errors.Is(err, conf.ErrHelp):
		fmt.Fprint(stdout, help)
		return nil, 0
	case errors.Is(err, conf.ErrVersion):
		fmt.Fprintln(stdout, "rldb", version.Current())
		return nil, 0
	case err != nil:
		fmt.Fprintln(stderr, err)
		return nil, 2
	}
	return cfg, 0
}
