package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rldb/rldb/conf"
)

const completionHelp = `Usage: rldb completion bash|zsh|fish

Prints a script with which a shell completes commands, flags and their values.
To use it, add this line to the shell's startup file:

  bash   eval "$(rldb completion bash)"
  zsh    eval "$(rldb completion zsh)"     (after compinit)
  fish   rldb completion fish | source
`

// completion is "rldb completion".
func completion(src conf.Sources, stdout, stderr io.Writer) int {
	script := map[string]func([]place) string{"bash": bashScript, "zsh": zshScript, "fish": fishScript}[strings.Join(src.Args, " ")]
	if script == nil {
		fmt.Fprintln(stderr, "rldb completion: it needs one argument: bash, zsh or fish")
		return 2
	}
	return printAll("completion", script(places()), stdout, stderr)
}

// nodeOptions are the flags of a node that are not settings.
var nodeOptions = []option{
	{name: "config", value: "FILE", doc: "read this file first (RLDB_CONFIG)"},
	{name: "version", doc: "print the version"},
	helpOption,
}

var helpOption = option{name: "help", doc: "print the help"}

// place is what may follow "rldb", or "rldb" and the beginning or all of a subcommand's name.
type place struct {
	name     string
	next     []option // the words that may follow the name at once
	options  []option
	settings bool
}

// places returns all places, those with longer names first. The last has the empty name.
func places() []place {
	all := []place{{options: nodeOptions, settings: true}}
	at := func(name string) *place {
		i := slices.IndexFunc(all, func(p place) bool { return p.name == name })
		if i < 0 {
			i, all = len(all), append(all, place{name: name, options: []option{helpOption}})
		}
		return &all[i]
	}
	follow := func(name, word, doc string) {
		if p := at(name); !slices.ContainsFunc(p.next, func(o option) bool { return o.name == word }) {
			p.next = append(p.next, option{name: word, doc: doc})
		}
	}
	for _, c := range subcommands() {
		if first, second, two := strings.Cut(c.name, " "); two {
			follow("", first, "")
			follow(first, second, c.summary)
		} else {
			follow("", c.name, c.summary)
		}
		for word := range strings.FieldsSeq(c.words) {
			follow(c.name, word, "")
		}
		p := at(c.name)
		p.options, p.settings = append(c.options(), helpOption), c.settings
	}
	slices.SortStableFunc(all, func(a, b place) int { return len(b.name) - len(a.name) })
	return all
}

// settingOptions returns the settings of a node as flags.
func settingOptions() []option {
	var all []option
	for _, k := range conf.Keys() {
		o := option{name: k.Name, value: "VALUE", words: k.Words, doc: k.Doc}
		switch {
		case k.File:
			o.value = "FILE"
		case k.Dir:
			o.value = "DIR"
		}
		all = append(all, o)
		if k.Alias != "" {
			o.name = k.Alias
			all = append(all, o)
		}
	}
	return all
}

// isPath reports whether the value of a flag is a path.
func (o option) isPath() bool {
	return strings.HasSuffix(o.value, "FILE") || strings.HasSuffix(o.value, "DIR") || o.value == "PATH"
}

// specs returns flags for the scripts of bash and zsh: "--switch", "--path=/", "--choice=a,b" or "--other=".
func specs(options []option) string {
	var all []string
	for _, o := range options {
		switch {
		case o.value == "":
			all = append(all, "--"+o.name)
		case o.isPath():
			all = append(all, "--"+o.name+"=/")
		default:
			all = append(all, "--"+o.name+"="+strings.Join(o.words, ","))
		}
	}
	return strings.Join(all, " ")
}

// shellTable returns the statements, for bash and zsh, that set next and flags for the words in $line.
func shellTable(all []place) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\tlocal -a next flags settings\n\tsettings=(%s)\n\tcase $line in\n", specs(settingOptions()))
	for _, p := range all {
		flags, name := specs(p.options), strings.TrimLeft(p.name+" ", " ")
		if p.settings {
			flags += ` "${settings[@]}"`
		}
		var next []string
		for _, o := range p.next {
			next = append(next, o.name)
		}
		fmt.Fprintf(&b, "\t'%s'*)\n\t\tflags=(%s)\n", name, flags)
		if len(next) > 0 {
			fmt.Fprintf(&b, "\t\t[[ $line == '%s' ]] && next=(%s)\n", name, strings.Join(next, " "))
		}
		b.WriteString("\t\t;;\n")
	}
	b.WriteString("\tesac\n")
	return b.String()
}

// bashScript needs neither the package bash-completion nor more than bash 3.2, which macOS has.
func bashScript(all []place) string {
	return `# Completion of rldb for bash, made by "rldb completion bash".
_rldb() {
	local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD-1]} line= spec i
	for ((i = 1; i < COMP_CWORD; i++)); do
		line+="${COMP_WORDS[i]} "
	done
	# bash splits --flag=value into three words.
	if [[ $cur == = ]]; then
		cur=
	elif [[ $prev == = ]]; then
		prev=${COMP_WORDS[COMP_CWORD-2]}
	fi
` + shellTable(all) + `	COMPREPLY=()
	if [[ $cur == -* ]]; then
		COMPREPLY=($(compgen -W "${flags[*]%%=*}" -- "$cur"))
		return
	fi
	for spec in "${flags[@]}"; do
		case $spec in
		"$prev=/") return ;; # without a reply, bash completes paths
		"$prev="*)
			spec=${spec#*=}
			COMPREPLY=($(compgen -W "${spec//,/ }" -- "$cur"))
			compopt +o default 2>/dev/null
			return 0
			;;
		esac
	done
	COMPREPLY=($(compgen -W "${next[*]}" -- "$cur"))
	return 0
}
complete -o default -F _rldb rldb
`
}

func zshScript(all []place) string {
	return `#compdef rldb
# Completion of rldb for zsh, made by "rldb completion zsh".
_rldb() {
	local prev=$words[CURRENT-1] line= spec i
	for ((i = 2; i < CURRENT; i++)); do
		line+="$words[i] "
	done
	compset -P 1 '--*=' && prev=${IPREFIX%=}
` + shellTable(all) + `	if [[ $PREFIX == -* ]]; then
		compadd -- ${flags%%=*}
		return
	fi
	for spec in $flags; do
		case $spec in
		"$prev=/")
			_files
			return
			;;
		"$prev="*)
			compadd -- ${(s:,:)${spec#*=}}
			return
			;;
		esac
	done
	compadd -- $next || _files
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
	_rldb "$@"
else
	compdef _rldb rldb
fi
`
}

func fishScript(all []place) string {
	var names, withSettings []string
	for _, p := range all {
		if p.name != "" {
			names = append(names, fishQuote(p.name))
		}
		if p.settings {
			withSettings = append(withSettings, `"`+p.name+`"`)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, `# Completion of rldb for fish, made by "rldb completion fish".
function __rldb_line
	set -l words (commandline -opc)
	echo "$words[2..-1]"
end
# __rldb_in succeeds if the line has one of the given commands.
function __rldb_in
	set -l line (__rldb_line)
	for name in %s
		if string match -q -- "$name *" "$line "
			contains -- $name $argv
			return
		end
	end
	contains -- '' $argv
end
`, strings.Join(names, " "))
	for _, p := range all {
		for _, o := range p.next {
			fmt.Fprintf(&b, "complete -c rldb -n 'contains -- (__rldb_line) \"%s\"' -a %s -d %s\n", p.name, o.name, fishQuote(o.doc))
		}
		b.WriteString(fishOptions(`"`+p.name+`"`, p.options))
	}
	return b.String() + fishOptions(strings.Join(withSettings, " "), settingOptions())
}

// fishOptions returns the completions of flags in some places.
func fishOptions(names string, options []option) string {
	var b strings.Builder
	for _, o := range options {
		value := ""
		switch {
		case o.isPath():
			value = " -r"
		case o.value != "":
			value = " -x -a " + fishQuote(strings.Join(o.words, " "))
		}
		fmt.Fprintf(&b, "complete -c rldb -n '__rldb_in %s' -l %s%s -d %s\n", names, o.name, value, fishQuote(o.doc))
	}
	return b.String()
}

func fishQuote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}
