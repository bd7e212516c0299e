package conf

import (
	"slices"
	"strings"
)

// directive is a line of a redis.conf, or a flag with its arguments.
type directive struct {
	source string // as in [Fault]
	name   string // in lower case
	args   []string
}

// isDirective reports whether a name is a key, or something else that a redis.conf may contain.
func isDirective(name string) bool {
	return find(name) != nil || findRule(name) != nil || slices.Contains(ignoredNames, name) ||
		name == "include" || name == "user" || name == "rename-command"
}

// takesMany reports whether a directive can have more than one argument.
func takesMany(name string) bool {
	if r := find(name); r != nil && r.kind.shapes()&asArray != 0 {
		return true
	}
	return slices.Contains(multiWordNames, name)
}

// reader turns the directives of one source into settings.
type reader struct {
	found
	*reading
}

// reading is the state that the readers of all sources share.
type reading struct {
	src      Sources
	dir      string   // for relative paths: Redis changes its working directory at each dir directive
	open     []string // the files that are being read, the outermost first
	included int      // files so far
}

// refuse adds a fault that shows the directive's argument, unless that may be a secret.
func (r *reader) refuse(d directive, reason string) { r.faults = append(r.faults, d.fault(reason)) }

func (d directive) fault(reason string) Fault {
	f := Fault{Source: d.source, Reason: reason}
	if len(d.args) > 0 && !isSecret(d.name) {
		f.Value = quote(d.args[0])
	}
	return f
}

// isSecret reports whether the first argument of a directive is a password.
func isSecret(name string) bool {
	r := find(name)
	return r != nil && r.secret || strings.HasSuffix(name, "-pass")
}

// directive adds a directive whose name is known. With redis it has the meaning that it has in Redis,
// and may be repeated.
func (r *reader) directive(d directive, redis bool) {
	if takesMany(d.name) && len(d.args) == 1 && strings.Trim(d.args[0], blanks) != "" { // as in --save "60 1"
		words, err := splitWords(d.args[0])
		if err != nil {
			r.fault(d.source, err.Error())
			return
		}
		d.args = words
	}
	if reason := d.miscounted(); reason != "" {
		r.fault(d.source, reason)
		return
	}
	switch key := find(d.name); {
	case d.name == "include":
		r.include(d)
	case key == nil:
		r.others = append(r.others, d)
	default:
		r.setting(key, d, redis)
	}
}

// miscounted says what is wrong with the number of arguments, or returns "".
func (d directive) miscounted() string {
	switch {
	case len(d.args) == 0 && d.name != "save" && d.name != "sentinel":
		return `needs a value; write "" for an empty one`
	case len(d.args) <= 1 || takesMany(d.name):
		return ""
	case strings.HasPrefix(d.args[1], "#"):
		return "takes one value: a comment needs a line of its own"
	}
	return "takes one value: put it in quotes if it contains spaces"
}

func (r *reader) setting(key *row, d directive, redis bool) {
	s := setting{row: key, source: d.source, text: strings.Join(d.args, " "), directive: true, redis: redis}
	switch {
	case key.name == "log-format" && slices.Contains([]string{"legacy", "logfmt"}, strings.ToLower(s.text)): // Valkey's
		s.text = "text"
	case key.name == "dir" && redis && s.text != "":
		r.dir = absolute(r.dir, s.text)
		s.text = r.dir
	}
	if redis || key.isFixed() || key.name == "client-output-buffer-limit" {
		r.settings = append(r.settings, s)
		return
	}
	r.add(s)
}
