package conf

import (
	"path/filepath"
	"slices"
	"strings"
)

// flags is the command line.
type flags struct {
	directives []directive
	faults     []Fault
	file       string // the config file
	fileSource string // as in [Fault]; "" if no file was given, not even an empty name
	redis      bool   // it begins with redis-server, or has an include
	ask        error  // ErrHelp, ErrVersion or nil
}

// IsRedisServer reports whether a path names the program redis-server or valkey-server.
func IsRedisServer(path string) bool {
	return slices.Contains([]string{"redis-server", "valkey-server"}, filepath.Base(path))
}

// parseFlags parses "[redis-server] [FILE] FLAG... [-]". The last dash includes standard input.
func parseFlags(args []string) flags {
	var f flags
	for len(args) > 0 && IsRedisServer(args[0]) { // as the program's name, and again in a container's command
		f.redis, args = true, args[1:]
	}
	if len(args) > 0 && args[0] != "" && !strings.HasPrefix(args[0], "-") {
		f.file, f.fileSource, args = args[0], "argument", args[1:]
	}
	afterSecret := false // a password with an unquoted space continues in the next argument
	for first := true; len(args) > 0; first = false {
		arg := args[0]
		args = args[1:]
		switch {
		case arg == "-h" || arg == "--help":
			return flags{ask: ErrHelp}
		case arg == "-v" || arg == "--version":
			return flags{ask: ErrVersion}
		case arg == "-" && (first || len(args) == 0): // flags override it
			f.directives = slices.Insert(f.directives, 0, directive{"argument -", "include", []string{"/dev/stdin"}})
			f.redis = true
		case strings.HasPrefix(arg, "-") && arg != "-":
			args, afterSecret = f.flag(arg, args)
		case afterSecret:
			f.fault("argument "+hidden, "is not a flag")
		default:
			f.fault("argument "+quote(arg), "is not a flag")
		}
	}
	return f
}

func (f *flags) fault(source, reason string) {
	f.faults = append(f.faults, Fault{Source: source, Reason: reason})
}

// flag parses "--name value...", "--name=value", name and values in one argument, or "--name" alone for a
// switch. It returns the arguments after the flag, and whether its value is a secret.
func (f *flags) flag(arg string, args []string) (rest []string, secret bool) {
	name, values, err := cutFlag(arg)
	key, long := strings.CutPrefix(strings.ToLower(name), "--")
	for len(args) > 0 && isValue(args[0]) && (len(values) == 0 || takesMany(key) && !strings.Contains(arg, "=")) {
		values, args = append(values, args[0]), args[1:]
	}
	d := directive{"flag " + name, key, values}
	switch r := find(key); {
	case err != nil:
		f.fault(d.source, err.Error())
	case long && key == "config":
		f.config(d)
	case !long || !isDirective(key):
		f.fault("flag "+quote(name), "there is no such flag; --help lists them")
	case len(values) > 0 || r == nil || key == "save":
		f.directives, f.redis = append(f.directives, d), f.redis || key == "include"
	case r.kind.shapes() == asBool:
		f.directives = append(f.directives, directive{d.source, key, []string{"yes"}})
	default:
		f.faults = append(f.faults, Fault{Source: d.source, Key: r.name, Reason: "needs a value", Allowed: r.kind.allowed()})
	}
	return args, isSecret(key)
}

// cutFlag returns the name of a flag, and the values that are in the same argument.
func cutFlag(arg string) (name string, values []string, err error) {
	end := strings.IndexAny(arg, "="+blanks)
	switch {
	case end < 0:
		return arg, nil, nil
	case arg[end] == '=':
		return arg[:end], []string{arg[end+1:]}, nil
	}
	values, err = splitWords(arg[end:])
	return arg[:end], values, err
}

// isValue reports whether an argument can be a value. It can begin with one dash (a negative number), but
// not with two. Otherwise a forgotten value would swallow the next flag.
func isValue(arg string) bool { return !strings.HasPrefix(arg, "--") && arg != "-h" }

func (f *flags) config(d directive) {
	switch {
	case f.fileSource != "":
		f.fault(d.source, "is given twice")
	case len(d.args) != 1:
		f.fault(d.source, "needs the name of a file")
	default:
		f.file, f.fileSource = d.args[0], d.source
	}
}
