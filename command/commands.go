package command

import (
	"slices"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/glob"
)

// COMMAND and its subcommands show what is in the table.
func commandRows() []row {
	const always = loading | stale | anywhere
	subs := []row{
		{name: "count", arity: 2, flags: always, run: cmdCommandCount, since: "2.8.13", complexity: "O(1)",
			summary: "Counts the commands.", cats: "connection"},
		{name: "docs", arity: -2, flags: always, run: cmdCommandDocs,
			since: "7.0.0", complexity: "O(N) with N commands.", cats: "connection", syntax: "[command-name...]",
			summary: "Returns the documentation of commands, or of all if none is named."},
		{name: "getkeys", arity: -4, flags: always, run: cmdCommandGetKeys, since: "2.8.13",
			complexity: "O(N) with N words.", summary: "Returns the keys among the words of a command.",
			syntax: "command [arg...]", cats: "connection"},
		{name: "getkeysandflags", arity: -4, flags: always, run: cmdCommandGetKeysAndFlags,
			since: "7.0.0", complexity: "O(N) with N words.", cats: "connection", syntax: "command [arg...]",
			summary: "Returns the keys among the words of a command, and how it accesses each."},
		{name: "info", arity: -2, flags: always, run: cmdCommandInfo,
			since: "2.8.13", complexity: "O(N) with N commands.", cats: "connection", syntax: "[command-name...]",
			summary: "Returns the properties of commands, or of all if none is named."},
		{name: "list", arity: -2, flags: always, run: cmdCommandList,
			since: "7.0.0", complexity: "O(N) with N commands.", cats: "connection",
			syntax:  "[FILTERBY=filterby(MODULE=module-name|ACLCAT=category|PATTERN=pattern:pattern)]",
			summary: "Lists the names of commands, with an optional filter."},
		helpRow("5.0.0", "connection"),
	}
	return []row{{name: "command", arity: -1, flags: always, run: cmdCommand, sub: subs,
		since: "2.8.13", complexity: "O(N) with N commands.",
		summary: "Returns the properties of all commands.", cats: "connection"}}
}

func cmdCommand(c *call) {
	rows := c.srv.table.rows
	c.W.Array(len(rows))
	for _, r := range rows {
		c.reply(r.describe())
	}
}

func cmdCommandCount(c *call) { c.W.Int(int64(len(c.srv.table.rows))) }

func cmdCommandInfo(c *call) {
	if len(c.Args) == 2 {
		cmdCommand(c)
		return
	}
	c.W.Array(len(c.Args) - 2)
	for _, name := range c.Args[2:] {
		if r := c.srv.table.byFullName(name); r != nil {
			c.reply(r.describe())
		} else {
			c.W.Null()
		}
	}
}

func cmdCommandDocs(c *call) {
	rows := c.srv.table.rows
	if len(c.Args) > 2 {
		rows = rows[:0:0]
		for _, name := range c.Args[2:] {
			if r := c.srv.table.byFullName(name); r != nil {
				rows = append(rows, r)
			}
		}
	}
	c.reply(docsOf(rows))
}

func cmdCommandList(c *call) {
	keep := func(*row) bool { return true }
	switch n := len(c.Args); {
	case n == 2:
	case n == 5 && c.Is(2, "FILTERBY") && c.Is(3, "MODULE"):
		keep = func(*row) bool { return false } // there are no modules
	case n == 5 && c.Is(2, "FILTERBY") && c.Is(3, "ACLCAT"):
		category := c.Args[4]
		keep = func(r *row) bool { return r.inCategory(category) }
	case n == 5 && c.Is(2, "FILTERBY") && c.Is(3, "PATTERN"):
		pattern := c.Args[4]
		keep = func(r *row) bool { return glob.MatchFold(pattern, []byte(r.full)) }
	default:
		c.Fail(datatype.ErrSyntax)
		return
	}
	c.reply(c.srv.table.names(keep))
}

// names returns the names of the commands and subcommands that keep accepts.
func (t *table) names(keep func(*row) bool) []string {
	names := []string{}
	t.eachRow(func(r *row) {
		if keep(r) {
			names = append(names, r.full)
		}
	})
	return names
}

// describe returns the ten properties of a command that COMMAND shows.
func (r *row) describe() arrayOf {
	var cats []string
	for _, cat := range r.categories() {
		cats = append(cats, "@"+cat)
	}
	tips, specs, subs := setOf{}, setOf{}, any(setOf{})
	for _, tip := range routingTips(r.full) {
		tips = append(tips, tip)
	}
	for _, s := range r.keySpecs() {
		specs = append(specs, s.describe())
	}
	if r.table != nil {
		rows := arrayOf{}
		for _, sub := range r.table.rows {
			rows = append(rows, sub.describe())
		}
		subs = rows
	}
	return arrayOf{r.full, r.arity, simples(r.flagWords()), r.first, r.last, r.step, simples(cats), tips, specs, subs}
}

// flagWords returns the flags that COMMAND shows.
func (r *row) flagWords() (words []string) {
	for _, f := range flagNames {
		if r.has(f.bit) {
			words = append(words, f.name)
		}
	}
	return words
}

// byFullName finds rows like "get" and "config|get", in any case.
func (t *table) byFullName(name []byte) *row {
	for i, b := range name {
		if b != '|' {
			continue
		}
		r := t.find(name[:i])
		if r == nil || r.table == nil {
			return nil
		}
		return r.table.find(name[i+1:])
	}
	return t.find(name)
}

// eachRow calls f for every row. Subcommands follow their parent.
func (t *table) eachRow(f func(*row)) {
	for _, r := range t.rows {
		f(r)
		if r.table != nil {
			r.table.eachRow(f)
		}
	}
}

// keySpec describes the positions of some of a command's keys, and how the command accesses them.
type keySpec struct {
	flags []string // "RO", "access", …
	index int      // position of the first key among the words, or of the first word that can be keyword

	// unknown says that the keys are not among the words.
	unknown bool
	// keyword is the word before the keys, if they follow an option.
	keyword string
	// A range. last counts from index, or from the end if it is negative.
	last, step int
	// limit is 2 if only the first half of the range are keys, and otherwise 0.
	limit int
	// counted says that the word at index is the number of keys that follow, step words apart.
	counted bool
}

// keySpecs combines row.access, the positions and the syntax.
//
// If a command accesses its keys in different ways, access has several parts with ";" between them.
// A part that begins with "unknown" is about keys that the words do not name.
// Each part except the last describes one key, in the order of the words.
func (r *row) keySpecs() []keySpec {
	movable := r.movableKeys()
	if r.first == 0 {
		return movable
	}
	parts := r.accessParts()
	parts = parts[:len(parts)-len(movable)]
	specs := make([]keySpec, len(parts))
	for i, part := range parts {
		s := keySpec{flags: part, index: r.first + i*r.step, step: r.step}
		if part[0] == "unknown" {
			s = keySpec{flags: part[1:], unknown: true}
		} else if i == len(parts)-1 {
			s.last = r.last
			if r.last > 0 {
				s.last -= s.index
			}
		}
		specs[i] = s
	}
	return append(specs, movable...)
}

func (r *row) accessParts() [][]string {
	var parts [][]string
	for part := range strings.SplitSeq(r.access, ";") {
		parts = append(parts, strings.Fields(part))
	}
	return parts
}

// movableKeys returns the specs of keys whose positions depend on the words: those after a word
// "numkeys", as in EVAL, and those after a token, as in GEORADIUS with STORE. The last parts of
// row.access describe them.
func (r *row) movableKeys() []keySpec {
	if r.keys == nil {
		return nil
	}
	args, _ := parseSyntax(r.syntax)
	var specs []keySpec
	first := 1 // the first possible position of the argument
	if r.parent != nil {
		first++
	}
	for i := range args {
		if s := (keySpec{index: first, step: 1}); args[i].name == "numkeys" {
			s.counted = true
			if i+1 < len(args) && args[i+1].kind == "block" {
				s.step = len(args[i+1].args)
			}
			specs = append(specs, s)
		} else if args[i].token != "" && args[i].hasKeys() {
			s.keyword = args[i].token
			if args[i].kind == "block" { // keys, and as many IDs
				s.last, s.limit = -1, 2
			}
			specs = append(specs, s)
		}
		if !args[i].optional {
			first += args[i].words()
		}
	}
	parts := r.accessParts()
	for i := range specs {
		specs[i].flags = parts[len(parts)-len(specs)+i]
	}
	return specs
}

// hasKeys reports whether an argument is a key, or a block that starts with one.
func (a *argument) hasKeys() bool {
	return a.kind == "key" || a.kind == "block" && a.args[0].kind == "key"
}

// words returns the number of words of an argument that is not repeated.
func (a *argument) words() int {
	n := 1
	if a.kind == "block" {
		n = len(a.args)
	}
	if a.token != "" && a.kind != "pure-token" {
		n++
	}
	return n
}

// describe returns the spec as COMMAND shows it.
func (s *keySpec) describe() mapOf {
	if s.unknown {
		unknown := mapOf{"type", "unknown", "spec", mapOf{}}
		return mapOf{"flags", simples(s.flags), "begin_search", unknown, "find_keys", unknown}
	}
	search := mapOf{"type", "index", "spec", mapOf{"index", s.index}}
	if s.keyword != "" {
		search = mapOf{"type", "keyword", "spec", mapOf{"keyword", s.keyword, "startfrom", s.index}}
	}
	kind, find := "range", mapOf{"lastkey", s.last, "keystep", s.step, "limit", s.limit}
	if s.counted {
		kind, find = "keynum", mapOf{"keynumidx", 0, "firstkey", 1, "keystep", s.step}
	}
	return mapOf{
		"flags", simples(s.flags),
		"begin_search", search,
		"find_keys", mapOf{"type", kind, "spec", find},
	}
}

// keysOf returns the command in the arguments of COMMAND GETKEYS, and its keys.
func (c *call) keysOf() (r *row, keys [][]byte) {
	words := c.Args[2:]
	r, known := c.srv.table.lookup(words)
	switch {
	case r == nil || !known:
		c.Fail("ERR Invalid command specified")
	case !r.keyed():
		c.Fail("ERR The command has no key arguments")
	case !r.arityOK(len(words)):
		c.Fail("ERR Invalid number of arguments specified for command")
	default:
		pos, ok := r.keyPositions(words, nil)
		if (!ok || len(pos) == 0) && !r.has(noMandatoryKeys) {
			c.Fail("ERR Invalid arguments specified for command")
		}
		for i := 0; ok && i < len(pos); i++ {
			keys = append(keys, words[pos[i]])
		}
	}
	return r, keys
}

func cmdCommandGetKeys(c *call) {
	_, keys := c.keysOf()
	if c.Failed {
		return
	}
	c.W.Array(len(keys))
	for _, key := range keys {
		c.W.Bulk(key)
	}
}

func cmdCommandGetKeysAndFlags(c *call) {
	r, keys := c.keysOf()
	if c.Failed {
		return
	}
	parts := r.accesses
	c.W.Array(len(keys))
	for i, key := range keys {
		c.reply(arrayOf{key, simples(accessOf(r, c.Args[2:], parts[min(i, len(parts)-1)]))})
	}
}

// accessOf returns the access flags for a command with these words.
func accessOf(r *row, words [][]byte, access []string) []string {
	has := func(from int, options ...string) bool {
		return slices.ContainsFunc(words[from:], func(w []byte) bool { return datatype.IndexFold(w, options) >= 0 })
	}
	switch {
	case r.name == "set" && !has(3, "GET", "IFEQ", "IFNE", "IFDEQ", "IFDNE"):
		return []string{"OW", "update"}
	case r.name == "sort" && access[0] == "unknown": // the key after STORE
		return []string{"OW", "update"}
	case r.name == "bitfield" && !has(2, "SET", "INCRBY"):
		return []string{"RO", "access"}
	}
	if i := slices.Index(access, "variable_flags"); i >= 0 {
		return slices.Concat(access[:i], access[i+1:])
	}
	return access
}
