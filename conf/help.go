package conf

import (
	"fmt"
	"strings"
)

const helpHead = `Each key below is a flag (--maxclients 500 or --maxclients=500), an environment
variable (RLDB_MAXCLIENTS=500), and a key of the JSON object in the config file
({"maxclients": 500}). Flags override the environment, which overrides the file.
Write a value that begins with two dashes as --key=--value. CONFIG SET can change
keys marked "live" while the node runs. For a password or secret, a variable such as
RLDB_REQUIREPASS_FILE may name a file that contains it.

FILE may also be a redis.conf, and each of its directives is a flag. Directives
without meaning here are listed in the log; those that rldb cannot honour are refused.

  --config FILE   read this file first (RLDB_CONFIG)
  -v, --version   print the version
  -h, --help      print this
`

// Help returns the part of --help that describes the settings: all keys by section, with their defaults and
// allowed values.
func Help() string {
	var b strings.Builder
	b.WriteString(helpHead)
	for _, s := range table {
		fmt.Fprintf(&b, "\n%s\n", s.title)
		for _, r := range s.rows {
			b.WriteString(r.help())
		}
	}
	return b.String()
}

func (r *row) help() string {
	if r.isFixed() {
		return fmt.Sprintf("  %s\n      %s\n", r.name, r.doc)
	}
	about := "default " + r.def
	if r.def == "" {
		about = "no default"
	}
	if r.live {
		about += ", live"
	}
	names := "--" + r.name
	if r.alias != "" {
		names += ", --" + r.alias
	}
	return fmt.Sprintf("  %s (%s)\n      %s\n      takes %s\n", names, about, r.doc, r.kind.allowed())
}
