package integration

import (
	"maps"
	"slices"
	"strings"
)

// userChoices change a user on the first connection, and act as that user on the second one.
func userChoices() []choice {
	actAs := func(g *gen) step { return step{on: 1, args: g.guardedCommand()} }
	return []choice{
		{12, func(g *gen) unit {
			args := []string{"ACL", "SETUSER", "u"}
			for range 1 + g.IntN(4) {
				args = append(args, g.rule())
			}
			return one(args...)
		}},
		{20, func(g *gen) unit { return one(append([]string{"ACL", "DRYRUN", "u"}, g.guardedCommand()...)...) }},
		{3, func(g *gen) unit {
			return unit{{on: 1, args: []string{"AUTH", pick(g, "u", "u", "u", "nobody"), pick(g, "a", "b")}}}
		}},
		{15, func(g *gen) unit { return unit{actAs(g)} }},
		{2, func(g *gen) unit {
			return unit{{on: 1, args: []string{"MULTI"}}, actAs(g), actAs(g), {on: 1, args: []string{"EXEC"}}, {on: 1, args: []string{"RESET"}}}
		}},
		{3, func(g *gen) unit { return one("ACL", "GETUSER", pick(g, "u", "default", "nobody")) }},
		{2, func(g *gen) unit { return one("ACL", "LOG", pick(g, "1", "3", "0", "-1", "x", "RESET")) }},
		{1, func(g *gen) unit { return one("ACL", "SETUSER", pick(g, "v", "a b", "v\x00"), g.rule()) }},
		{1, func(g *gen) unit { return one("ACL", "DELUSER", "v", pick(g, "v", "nobody", "default")) }},
		{2, func(g *gen) unit {
			return one("ACL", pick(g, "USERS", "WHOAMI", "LIST", "CAT", "HELP", "FOO", "GENPASS"))
		}},
		{1, func(g *gen) unit { // the advice in the errors differs
			return unit{{args: []string{"ACL", pick(g, "LOAD", "SAVE")}, how: sameKind}}
		}},
	}
}

func userSetup() []unit {
	return []unit{one("ACL", "DELUSER", "u", "v"), one("ACL", "SETUSER", "u", "on", ">a"), one("ACL", "LOG", "RESET")}
}

func (g *gen) rule() string {
	if g.oneIn(12) {
		return pick(g, "+nosuch", "+@nosuch", "%X~a", "<none", "#abc", "(+get", "(on)", "+config|nosuch", "~a b", "foo", "+get|",
			"+config|get|x", "-select|0", "&a b", "!"+strings.Repeat("0", 64), "()")
	}
	return pick(g, "on", "on", "off", ">a", ">b", "<a", "nopass", "resetpass", "+get", "-get", "+@string", "-@write", "+@all", "+@all",
		"+@read", "-@dangerous", "+@scripting", "-@all", "+config", "-config|get", "+config|get", "+select|0", "-select", "+publish", "~a",
		"~b*", "%R~b*", "%W~b*", "%R~*", "%W~a", "allkeys", "resetkeys", "&a", "&b*", "allchannels", "resetchannels",
		"(+@write ~b)", "(+publish &b)", "(+@all %R~a)", "clearselectors")
}

// guardedCommand returns a command whose rights depend on its arguments.
func (g *gen) guardedCommand() []string {
	a, b := pick(g, "a", "b", "c"), pick(g, "a", "b")
	return pick(g, []string{"GET", a}, []string{"SET", a, "1"}, []string{"SET", a, "1", "GET"}, []string{"INCR", a},
		[]string{"EXISTS", a, b}, []string{"MSET", a, "1", b, "2"}, []string{"COPY", a, b}, []string{"RENAME", a, b},
		[]string{"DEL", a}, []string{"STRLEN", a}, []string{"BITFIELD", a, "GET", "u1", "0"}, []string{"LPUSHX", a, "x"},
		[]string{"SINTERSTORE", a, b}, []string{"SORT", a, "STORE", b}, []string{"PUBLISH", a, "x"}, []string{"SPUBLISH", a, "x"},
		[]string{"SELECT", "0"}, []string{"SELECT", "99"}, []string{"CONFIG", "GET", "timeout"}, []string{"PING"},
		[]string{"EVAL", "return redis.pcall('GET', ARGV[1])", "0", a}, []string{"EVAL_RO", "return 1", "1", a},
		[]string{"EVAL", "return redis.acl_check_cmd('SET', ARGV[1], 1)", "0", a})
}

// sameBut compares maps, or arrays of maps, without some fields.
func sameBut(names ...string) compare {
	var how compare
	how = func(want, got frame) string {
		if why := sameLength(want, got); why != "" || len(want.elems) == 0 {
			return why
		}
		if len(want.elems[0].elems) == 0 {
			all := fields(want)
			for _, name := range names {
				delete(all, name)
			}
			return sameFields(slices.Collect(maps.Keys(all))...)(want, got)
		}
		for i := range want.elems {
			if why := how(want.elems[i], got.elems[i]); why != "" {
				return why
			}
		}
		return ""
	}
	return errorsExact(how)
}
