package cli

import (
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/rldb/rldb/conf"
)

// runner runs a command, and returns the exit status.
type runner func(src conf.Sources, stdout, stderr io.Writer) int

// subcommand is a row of the table from which the help, suggestions, completion and the man page are made.
type subcommand struct {
	name    string // one word, or two
	summary string // a few words, for the list in --help

	// help is the text of its own --help. It begins with "Usage: rldb NAME". The subcommand's flags are those in this
	// first paragraph, and those that begin an indented line, as in "  --to URL   what it means".
	help string

	settings bool   // it also takes each setting of a node as a flag
	words    string // the values of its argument, if they are few
	run      runner // src.Args are the arguments after the name
}

// subcommands returns the table, in the order of the help.
func subcommands() []subcommand {
	return []subcommand{
		{name: "cluster start", summary: "run a cluster on this machine", help: clusterStartHelp, settings: true, run: clusterStart},
		{name: "status", summary: "show all members, and what needs attention", help: statusHelp, settings: true, run: showStatus},
		{name: "top", summary: "show hot keys, big keys and slow commands", help: topHelp, settings: true, run: showTop},
		{name: "member add", summary: "add a node to a cluster", help: memberAddHelp, settings: true, run: memberAdd},
		{name: "member remove", summary: "remove a member, alive or dead", help: memberRemoveHelp, settings: true, run: memberRemove},
		{name: "member replace", summary: "put a new node in a member's place", help: memberReplaceHelp, settings: true, run: memberReplace},
		{name: "member recover", summary: "go on after losing the majority", help: memberRecoverHelp, settings: true, run: memberRecover},

		{name: "ping", summary: "check whether a node answers", help: pingHelp, settings: true, run: ping},
		{name: "check", summary: "verify the data of a stopped node", help: checkHelp, run: check},

		{name: "import", summary: "copy the keys of Redis", help: importHelp + transferHelp, run: named("import", move)},
		{name: "backup", summary: "save the keys of a node or a cluster", help: backupHelp + transferHelp, run: named("backup", move)},
		{name: "backup list", summary: "list the back-ups in a place", help: backupListHelp, run: inspect("list")},
		{name: "backup verify", summary: "check that a back-up is intact", help: backupVerifyHelp, run: inspect("verify")},
		{name: "restore", summary: "load a back-up", help: restoreHelp + transferHelp, run: named("restore", move)},

		{name: "completion", summary: "print a shell's completion script", help: completionHelp, words: "bash zsh fish", run: completion},
		{name: "man", summary: "print the manual page", help: manHelp, run: man},
	}
}

// named adapts a runner that expects the subcommand's name as its first argument.
func named(name string, run runner) runner {
	return func(src conf.Sources, stdout, stderr io.Writer) int {
		src.Args = append([]string{name}, src.Args...)
		return run(src, stdout, stderr)
	}
}

// lookUp returns the subcommand with the longest name that args begin with, or nil, and the arguments after the name.
func lookUp(args []string) (found *subcommand, rest []string) {
	rest = args
	for _, c := range subcommands() {
		name := strings.Fields(c.name)
		if len(name) <= len(args) && slices.Equal(name, args[:len(name)]) && len(args)-len(name) < len(rest) {
			found, rest = &c, args[len(name):]
		}
	}
	return found, rest
}

// usage returns the first paragraph of the help, without "Usage:".
func (c subcommand) usage() string {
	usage, _, _ := strings.Cut(c.help, "\n\n")
	return strings.TrimPrefix(usage, "Usage: ")
}

// option is a flag of a subcommand, or a setting.
type option struct {
	name  string   // without dashes
	value string   // a placeholder such as FILE; "" for a switch
	words []string // its values, if they are few
	doc   string
}

var (
	// optionLine matches the flags at the beginning of an indented line, and the text beside them.
	optionLine = regexp.MustCompile(`(?m)^ {2,4}(--?\w\S*(?: \S+)*) *(.*)`)
	optionName = regexp.MustCompile(`--([a-z][a-z0-9-]*)(?:[ =]([A-Z]+))?`)
)

// options returns the flags that the help describes.
func (c subcommand) options() []option {
	var all []option
	add := func(text, doc string) {
		for _, m := range optionName.FindAllStringSubmatch(text, -1) {
			if !slices.ContainsFunc(all, func(o option) bool { return o.name == m[1] }) {
				all = append(all, option{name: m[1], value: m[2], doc: doc})
			}
		}
	}
	for _, m := range optionLine.FindAllStringSubmatch(c.help, -1) {
		add(m[1], m[2])
	}
	add(c.usage(), "")
	return all
}

// Flags returns the names of all subcommands' flags, without dashes and without the settings of a node.
func Flags() []string {
	var names []string
	for _, c := range subcommands() {
		for _, o := range c.options() {
			names = append(names, o.name)
		}
	}
	return names
}
