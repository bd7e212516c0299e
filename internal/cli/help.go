package cli

import (
	"fmt"
	"strings"

	"github.com/rldb/rldb/conf"
)

const (
	tagline    = "a key/value database that speaks the Redis protocol"
	serveUsage = `rldb [--config FILE] [--KEY VALUE]...
       rldb [redis-server] [FILE] [--KEY VALUE...]...
       rldb COMMAND [ARGUMENT]...`
)

// mainHelp returns the text of "rldb --help".
func mainHelp() string {
	return fmt.Sprintf("rldb, %s.\n\nUsage: %s\n\nWithout a command, rldb runs a node. Each command has its own --help.\n\n%s\n%s",
		tagline, serveUsage, listOf(subcommands()), conf.Help())
}

// listOf returns a line for each subcommand, with its summary.
func listOf(commands []subcommand) string {
	width := 0
	for _, c := range commands {
		width = max(width, len(c.name))
	}
	var b strings.Builder
	for _, c := range commands {
		fmt.Fprintf(&b, "  rldb %-*s   %s\n", width, c.name, c.summary)
	}
	return b.String()
}

// isHelp reports whether an argument asks for help.
func isHelp(arg string) bool { return arg == "-h" || arg == "--help" }
