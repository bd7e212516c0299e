package lua

import (
	"errors"
	"strings"
)

// Header is the first line of a script, such as "#!lua name=mylib flags=no-writes".
type Header struct {
	Present bool
	Name    string
	Flags   []string
}

// maxHeader is the length of the longest first line that begins with #!.
const maxHeader = 64 << 10

// flags are the flags that a script or a function may have.
const flags = " no-writes allow-oom allow-stale no-cluster allow-cross-slot-keys "

// KnownFlag reports whether a script or a function may have a flag.
func KnownFlag(name string) bool {
	return name != "" && !strings.Contains(name, " ") && strings.Contains(flags, " "+name+" ")
}

// ParseHeader separates a script from its header. The line end of the header stays, so that the lines
// keep their numbers. A library has a name and no flags, and its header may be in capital letters.
func ParseHeader(text string, library bool) (h Header, script string, err error) {
	fail := func(ofScript, ofLibrary string) (Header, string, error) {
		if library {
			ofScript = ofLibrary
		}
		return Header{}, "", errors.New(ofScript)
	}
	if !strings.HasPrefix(text, "#!") {
		return h, text, nil
	}
	line, script, found := strings.Cut(text, "\n")
	if !found || len(line) > maxHeader {
		return fail("Invalid script shebang", "Invalid library metadata")
	}
	words := strings.Fields(line)
	if words[0] != "#!lua" && !(library && strings.EqualFold(words[0], "#!lua")) {
		return fail("Unexpected engine in script shebang: "+words[0], "Engine '"+words[0][2:]+"' not found")
	}
	h.Present = true
	for _, word := range words[1:] {
		name, value, found := strings.Cut(word, "=")
		value, ok := unquote(value)
		switch {
		case !ok:
			return fail("Invalid script shebang", "Invalid library metadata")
		case strings.EqualFold(name, "name") && found && library:
			if h.Name != "" {
				return fail("", "Invalid metadata value, name argument was given multiple times")
			}
			h.Name = value
		case name == "flags" && found && !library:
			if value == "" {
				continue
			}
			for flag := range strings.SplitSeq(value, ",") {
				if !KnownFlag(flag) {
					return fail("Unexpected flag in script shebang: "+flag, "")
				}
				h.Flags = append(h.Flags, flag)
			}
		default:
			return fail("Unknown lua shebang option: "+word, "Invalid metadata value given: "+word)
		}
	}
	return h, "\n" + script, nil
}

// unquote removes the quotes around a value. ok is false if there is only one.
func unquote(value string) (_ string, ok bool) {
	if value == "" || !strings.Contains(`"'`, value[:1]) {
		return value, true
	}
	inner, ok := strings.CutSuffix(value[1:], value[:1])
	return inner, ok
}
