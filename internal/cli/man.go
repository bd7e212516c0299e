package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/version"
)

const manHelp = `Usage: rldb man

Prints the manual page in roff. "rldb man | man -l -" shows it.
`

// manDescription is the part of the page that no table has.
const manDescription = `.SH DESCRIPTION
Without a command, rldb runs a node until SIGTERM, SIGINT or the command SHUTDOWN stops it.
A node serves Redis clients, alone or as a member of a cluster.
.PP
Each of the SETTINGS below is a flag (\fB\-\-maxclients 500\fR),
an environment variable (\fBRLDB_MAXCLIENTS=500\fR), and a key of the JSON object in the config file.
Flags override the environment, which overrides the file.
The file may also be a redis.conf.
CONFIG SET can change the settings that are marked "live" while the node runs.
.SH EXIT STATUS
A node ends with 0 after a normal stop, 1 after a failure, and 2 if its configuration is invalid.
The commands have their own, which are given below.
`

// man is "rldb man".
func man(src conf.Sources, stdout, stderr io.Writer) int {
	if len(src.Args) > 0 {
		fmt.Fprintln(stderr, "rldb man: it takes no arguments")
		return 2
	}
	return printAll("man", manPage(), stdout, stderr)
}

// printAll prints the result of a subcommand, and returns its exit status.
func printAll(name, text string, stdout, stderr io.Writer) int {
	if _, err := io.WriteString(stdout, text); err != nil {
		fmt.Fprintf(stderr, "rldb %s: %v\n", name, err)
		return 1
	}
	return 0
}

// manPage returns the manual page. It has no date, so that builds are reproducible.
func manPage() string {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH RLDB 1 \"\" \"rldb %s\" \"User Commands\"\n.nh\n.ad l\n", roff(version.Current().Version))
	fmt.Fprintf(&b, ".SH NAME\nrldb \\- %s\n.SH SYNOPSIS\n%s%s", tagline, manUsage(serveUsage), manDescription)
	b.WriteString(".SH OPTIONS\n")
	for _, o := range nodeOptions {
		fmt.Fprintf(&b, ".TP\n\\fB%s\\fR %s\n%s\n", roff("--"+o.name), o.value, roff(o.doc))
	}
	b.WriteString(".SH COMMANDS\n")
	for _, c := range subcommands() {
		fmt.Fprintf(&b, ".SS \"rldb %s\"\n%s", roff(c.name), manUsage(c.usage()))
		for _, paragraph := range strings.Split(strings.TrimSpace(c.help), "\n\n")[1:] {
			b.WriteString(manParagraph(paragraph))
		}
	}
	b.WriteString(".SH SETTINGS\n")
	section := ""
	for _, k := range conf.Keys() {
		if k.Section != section {
			section = k.Section
			fmt.Fprintf(&b, ".SS \"%s\"\n", roff(section))
		}
		b.WriteString(manKey(k))
	}
	b.WriteString(".SH SEE ALSO\n.BR redis\\-cli (1)\n")
	return b.String()
}

// manUsage returns the lines of a usage. An indented line that does not begin with rldb continues the previous one.
func manUsage(usage string) string {
	var b strings.Builder
	for line := range strings.Lines(usage) {
		rest, begins := strings.CutPrefix(strings.TrimSpace(line), "rldb")
		if begins {
			b.WriteString(".br\n.B rldb\n")
		}
		b.WriteString(roff(strings.TrimSpace(rest)) + "\n")
	}
	return b.String()
}

// manParagraph returns a paragraph of a help. One with indented lines is a table, and keeps its layout.
func manParagraph(text string) string {
	if strings.Contains("\n"+text, "\n ") {
		return ".PP\n.nf\n" + roff(text) + "\n.fi\n"
	}
	return ".PP\n" + roff(text) + "\n"
}

func manKey(k conf.Key) string {
	names := "--" + k.Name
	if k.Alias != "" {
		names += ", --" + k.Alias
	}
	about := "default: " + cmp.Or(k.Default, "none")
	if k.Live {
		about += "; live"
	}
	return fmt.Sprintf(".TP\n\\fB%s\\fR (%s)\n%s\n.br\ntakes %s\n", roff(names), roff(about), roff(k.Doc), roff(k.Allowed))
}

var roffEscapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, `"`, `\(dq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`)

// roff returns text that roff prints as it is.
func roff(text string) string {
	var b strings.Builder
	for line := range strings.Lines(roffEscapes.Replace(text)) {
		if strings.HasPrefix(line, ".") {
			b.WriteString(`\&`)
		}
		for _, r := range line {
			if r > '~' {
				fmt.Fprintf(&b, `\[u%04X]`, r)
			} else {
				b.WriteRune(r)
			}
		}
	}
	return b.String()
}
