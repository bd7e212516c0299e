// Command rldb is a key/value database that speaks the Redis protocol. Package internal/cli has its
// subcommands, and package node starts a node.
package main

import (
	"os"

	"github.com/rldb/rldb/internal/cli"
)

func main() { os.Exit(cli.Run(os.Args, os.Stdout, os.Stderr)) }
