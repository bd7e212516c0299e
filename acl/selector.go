package acl

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Access is what a command does with a key. With neither bit, it learns only about the key, as EXISTS does.
type Access uint8

// The kinds of access.
const (
	Read Access = 1 << iota
	Write
)

// Selector is a set of rights. A command is allowed if one selector allows all that it needs.
type Selector struct {
	allowed   []bool     // by the number of a command
	firstArgs []firstArg // of commands that are not allowed as a whole
	rules     []string   // that lead to these two; the first one is +@all or -@all

	allKeys     bool
	keys        []keyPattern
	allChannels bool
	channels    [][]byte
}

type firstArg struct {
	command int
	word    string // in lower case
}

type keyPattern struct {
	pattern []byte
	access  Access
}

// mostPatterns bounds the patterns of keys, the patterns of channels, and the first arguments of a selector.
const mostPatterns = 10_000

// The errors of rules. Their texts are those of Redis, because clients look at them.
//
//lint:file-ignore ST1005 see above
var (
	errSyntax  = errors.New("Syntax error")
	errUnknown = errors.New("Unknown command or category name in ACL")
	errAllKeys = errors.New("Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not " +
		"have any effect. Try 'resetkeys' to start with an empty list of patterns")
	errAllChannels = errors.New("Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does " +
		"not have any effect. Try 'resetchannels' to start with an empty list of channels")
	errSubcommandArg = errors.New("Allowing first-arg of a subcommand is not supported")
	errManyPatterns  = fmt.Errorf("A selector can have %d patterns or first arguments at most", mostPatterns)
)

func (c *Catalog) newSelector(allChannels bool) Selector {
	return Selector{allowed: make([]bool, c.size), rules: []string{"-@all"}, allChannels: allChannels}
}

func (s Selector) clone() Selector {
	s.allowed, s.firstArgs, s.rules = slices.Clone(s.allowed), slices.Clone(s.firstArgs), slices.Clone(s.rules)
	s.keys, s.channels = slices.Clone(s.keys), slices.Clone(s.channels)
	return s
}

// apply applies a rule.
func (s *Selector) apply(c *Catalog, rule string) error {
	switch name := lower(rule); {
	case name == "allkeys", name == "~*", name == "resetkeys":
		s.allKeys, s.keys = name != "resetkeys", nil
	case name == "allchannels", name == "&*", name == "resetchannels":
		s.allChannels, s.channels = name != "resetchannels", nil
	case name == "allcommands", name == "+@all":
		s.allowAll(true)
	case name == "nocommands", name == "-@all":
		s.allowAll(false)
	case name == "":
		return errSyntax
	case name[0] == '~', name[0] == '%':
		return s.addKeys(rule)
	case name[0] == '&':
		return s.addChannels(rule[1:])
	case name[0] == '+', name[0] == '-':
		return s.allow(c, name)
	default:
		return errSyntax
	}
	return nil
}

// addKeys applies a rule such as ~pattern or %R~pattern.
func (s *Selector) addKeys(rule string) error {
	if s.allKeys {
		return errAllKeys
	}
	flags, pattern, ok := strings.Cut(rule, "~")
	access := Read | Write
	if flags != "" {
		flags, access = lower(flags[1:]), 0
		if strings.Contains(flags, "r") {
			access |= Read
		}
		if strings.Contains(flags, "w") {
			access |= Write
		}
	}
	if !ok || access == 0 || strings.Trim(flags, "rw") != "" || strings.ContainsAny(pattern, spaces) {
		return errSyntax
	}
	if i := slices.IndexFunc(s.keys, func(k keyPattern) bool { return string(k.pattern) == pattern }); i >= 0 {
		s.keys[i].access |= access
		return nil
	}
	if len(s.keys) == mostPatterns {
		return errManyPatterns
	}
	s.keys = append(s.keys, keyPattern{[]byte(pattern), access})
	return nil
}

func (s *Selector) addChannels(pattern string) error {
	switch {
	case s.allChannels:
		return errAllChannels
	case strings.ContainsAny(pattern, spaces):
		return errSyntax
	case slices.ContainsFunc(s.channels, func(p []byte) bool { return string(p) == pattern }):
	case len(s.channels) == mostPatterns:
		return errManyPatterns
	default:
		s.channels = append(s.channels, []byte(pattern))
	}
	return nil
}

func (s *Selector) allowAll(on bool) {
	for i := range s.allowed {
		s.allowed[i] = on
	}
	s.firstArgs, s.rules = nil, []string{"-@all"}
	if on {
		s.rules[0] = "+@all"
	}
}

// allow applies a rule such as +get, -config|set, +select|0 or -@admin. It must be in lower case.
func (s *Selector) allow(c *Catalog, rule string) error {
	on, name := rule[0] == '+', rule[1:]
	category, isCategory := strings.CutPrefix(name, "@")
	commands := c.byName[name]
	if isCategory {
		commands = c.byCategory[category]
	}
	if commands == nil {
		if i := strings.LastIndexByte(name, '|'); i >= 0 && on && !isCategory {
			return s.allowFirstArg(c, name[:i], name[i+1:])
		}
		return errUnknown
	}
	before := len(s.firstArgs)
	s.firstArgs = slices.DeleteFunc(s.firstArgs, func(f firstArg) bool { return slices.Contains(commands, f.command) })
	changed := len(s.firstArgs) < before
	for _, i := range commands {
		s.allowed[i], changed = on, changed || s.allowed[i] != on
	}
	if changed || isCategory { // a later version may have more commands in the category
		s.note(rule)
	}
	return nil
}

func (s *Selector) allowFirstArg(c *Catalog, name, word string) error {
	commands := c.byName[name]
	switch {
	case commands == nil:
		return errUnknown
	case strings.Contains(name, "|"):
		return errSubcommandArg
	case word == "", strings.ContainsAny(word, spaces):
		return errSyntax
	case len(commands) > 1:
		return errUnknown // the command has subcommands, and word is none of them
	}
	f := firstArg{commands[0], word}
	if s.allowed[f.command] || slices.Contains(s.firstArgs, f) {
		return nil
	}
	if len(s.firstArgs) == mostPatterns {
		return errManyPatterns
	}
	s.firstArgs = append(s.firstArgs, f)
	s.note("+" + name + "|" + word)
	return nil
}

// note appends a rule to those that Commands shows, and drops the earlier ones that it overrides.
func (s *Selector) note(rule string) {
	name := rule[1:]
	s.rules = append(slices.DeleteFunc(s.rules, func(r string) bool {
		rest, ok := strings.CutPrefix(r[1:], name)
		return ok && (rest == "" || rest[0] == '|')
	}), rule)
}

// tidy drops the rules on commands that have no effect, as reading them from a file would.
func (s *Selector) tidy(c *Catalog) {
	for _, rule := range slices.Clone(s.rules) {
		s.apply(c, rule) // it was valid before; the first one resets the others
	}
}

// Commands returns the rules on commands.
func (s *Selector) Commands() string { return strings.Join(s.rules, " ") }

// Keys returns the rules on keys.
func (s *Selector) Keys() string {
	if s.allKeys {
		return "~*"
	}
	var rules []string
	for _, k := range s.keys {
		prefix := [...]string{Read: "%R~", Write: "%W~", Read | Write: "~"}[k.access]
		if prefix == "~" && string(k.pattern) == "*" {
			prefix = "%RW~" // no other pattern could follow ~*
		}
		rules = append(rules, prefix+string(k.pattern))
	}
	return strings.Join(rules, " ")
}

// Channels returns the rules on channels.
func (s *Selector) Channels() string {
	if s.allChannels {
		return "&*"
	}
	var rules []string
	for _, pattern := range s.channels {
		rules = append(rules, "&"+string(pattern))
	}
	return strings.Join(rules, " ")
}

// String returns all rules.
func (s *Selector) String() string {
	reset := "resetchannels"
	if s.allChannels {
		reset = ""
	}
	parts := []string{s.Keys(), reset, s.Channels(), s.Commands()}
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), " ")
}
