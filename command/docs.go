package command

import (
	"fmt"
	"strings"
)

// row.syntax describes the words after a command's name in this grammar:
//
//	syntax = item { " " item }
//	item   = ( "[" syntax "]" | arg ) [ "..." | "...+" ]
//	arg    = TOKEN | TOKEN "=" value | value
//	value  = name | name ":" type | name "(" item { "|" item } ")" | name "{" syntax "}"
//
// A TOKEN starts with an upper-case letter and is sent literally. In TOKEN=value the value follows
// its token. Brackets make their content optional, and several items in brackets are a block.
// Parentheses contain alternatives, and braces a block. "..." means that the item may be repeated,
// and "...+" that it is repeated together with its token.
//
// The types are string, integer, double, key, pattern and unix-time. The default is string, or key
// for a value with the name "key".

// argument is a node of the tree that COMMAND DOCS returns.
type argument struct {
	name  string
	kind  string // a type, pure-token, oneof or block
	token string
	args  []argument // the children of oneof and block

	optional, multiple, multipleToken bool
}

// parseSyntax parses row.syntax.
func parseSyntax(text string) ([]argument, error) {
	p := syntaxParser{text: text}
	if text == "" {
		return nil, nil
	}
	args, err := p.syntax()
	if err == nil && p.pos < len(text) {
		err = p.fault("unexpected text")
	}
	return args, err
}

type syntaxParser struct {
	text string
	pos  int
}

func (p *syntaxParser) fault(what string) error {
	return fmt.Errorf("syntax %q: at %q: %s", p.text, p.text[p.pos:], what)
}

// accept skips s if it comes next.
func (p *syntaxParser) accept(s string) bool {
	if !strings.HasPrefix(p.text[p.pos:], s) {
		return false
	}
	p.pos += len(s)
	return true
}

func (p *syntaxParser) syntax() ([]argument, error) {
	var args []argument
	for {
		a, err := p.item()
		if err != nil {
			return nil, err
		}
		args = append(args, a)
		if !p.accept(" ") {
			return args, nil
		}
	}
}

func (p *syntaxParser) item() (argument, error) {
	var a argument
	var err error
	if p.accept("[") {
		a, err = p.optional()
	} else {
		a, err = p.arg()
	}
	if err != nil {
		return a, err
	}
	if p.accept("...") {
		a.multiple = true
		a.multipleToken = p.accept("+")
		if a.multipleToken && a.token == "" {
			return a, p.fault("...+ needs a token")
		}
	}
	return a, nil
}

func (p *syntaxParser) optional() (argument, error) {
	args, err := p.syntax()
	if err != nil {
		return argument{}, err
	}
	if !p.accept("]") {
		return argument{}, p.fault("] is missing")
	}
	a := args[0]
	if len(args) > 1 {
		a = argument{name: args[0].name, kind: "block", args: args}
	}
	a.optional = true
	return a, nil
}

func (p *syntaxParser) arg() (argument, error) {
	word := p.word()
	if word == "" {
		return argument{}, p.fault("a name or token is missing")
	}
	if word[0] < 'A' || word[0] > 'Z' {
		return p.value(word)
	}
	if !p.accept("=") {
		return argument{name: strings.ToLower(word), kind: "pure-token", token: word}, nil
	}
	name := p.word()
	if name == "" {
		return argument{}, p.fault("a name is missing")
	}
	a, err := p.value(name)
	a.token = word
	return a, err
}

// word returns the next name or token.
func (p *syntaxParser) word() string {
	from := p.pos
	for p.pos < len(p.text) && isWordByte(p.text[p.pos]) {
		p.pos++
	}
	return p.text[from:p.pos]
}

func isWordByte(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '/'
}

func (p *syntaxParser) value(name string) (argument, error) {
	a := argument{name: name, kind: "string"}
	if name == "key" {
		a.kind = "key"
	}
	var err error
	switch {
	case p.accept(":"):
		a.kind = p.word()
		if !strings.Contains(" string integer double key pattern unix-time ", " "+a.kind+" ") {
			err = p.fault("no such type")
		}
	case p.accept("("):
		a.kind = "oneof"
		a.args, err = p.choices()
	case p.accept("{"):
		a.kind = "block"
		a.args, err = p.syntax()
		if err == nil && !p.accept("}") {
			err = p.fault("} is missing")
		}
	}
	return a, err
}

func (p *syntaxParser) choices() ([]argument, error) {
	var args []argument
	for {
		a, err := p.item()
		if err != nil {
			return nil, err
		}
		args = append(args, a)
		if p.accept(")") {
			return args, nil
		}
		if !p.accept("|") {
			return nil, p.fault("| or ) is missing")
		}
	}
}

// usage formats arguments for people, as HELP shows them.
func usage(args []argument) string {
	words := make([]string, len(args))
	for i := range args {
		words[i] = args[i].usage()
	}
	return strings.Join(words, " ")
}

func (a *argument) usage() string {
	var s string
	switch a.kind {
	case "pure-token":
		s = a.token
	case "oneof":
		words := make([]string, len(a.args))
		for i := range a.args {
			words[i] = a.args[i].usage()
		}
		s = strings.Join(words, "|")
		if !a.optional || a.token != "" {
			s = "(" + s + ")"
		}
	case "block":
		s = usage(a.args)
	default:
		s = "<" + a.name + ">"
	}
	if a.kind != "pure-token" && a.token != "" {
		if a.multiple && !a.multipleToken {
			s += " [" + s + " ...]"
		}
		s = a.token + " " + s
	}
	if a.multiple && (a.token == "" || a.multipleToken) {
		s += " [" + s + " ...]"
	}
	if a.optional {
		s = "[" + s + "]"
	}
	return s
}

// docsOf returns the documentation of commands as COMMAND DOCS shows it.
func docsOf(rows []*row) mapOf {
	docs := mapOf{}
	for _, r := range rows {
		doc := mapOf{"summary", r.summary, "since", r.since, "group", r.group}
		if r.complexity != "" {
			doc = append(doc, "complexity", r.complexity)
		}
		// A test checks that every syntax is valid. Newer versions of redis-cli expect the arguments
		// even if there are none.
		args, _ := parseSyntax(r.syntax)
		keys := 0
		doc = append(doc, "arguments", describeArguments(args, len(r.keySpecs()), &keys))
		if r.table != nil {
			doc = append(doc, "subcommands", docsOf(r.table.rows))
		}
		docs = append(docs, r.full, doc)
	}
	return docs
}

// describeArguments returns a tree of arguments. keys counts the arguments that are keys. The n-th
// key belongs to the n-th key spec, and further ones to the last.
func describeArguments(args []argument, specs int, keys *int) arrayOf {
	all := arrayOf{}
	for i := range args {
		a := &args[i]
		x := mapOf{"name", a.name, "type", a.kind}
		if a.kind == "key" && specs > 0 {
			x = append(x, "key_spec_index", min(*keys, specs-1))
			*keys++
		}
		if a.token != "" {
			x = append(x, "token", a.token)
		}
		if flags := a.flagWords(); len(flags) > 0 {
			x = append(x, "flags", simples(flags))
		}
		if len(a.args) > 0 {
			x = append(x, "arguments", describeArguments(a.args, specs, keys))
		}
		all = append(all, x)
	}
	return all
}

func (a *argument) flagWords() []string {
	var words []string
	if a.optional {
		words = append(words, "optional")
	}
	if a.multiple {
		words = append(words, "multiple")
	}
	if a.multipleToken {
		words = append(words, "multiple_token")
	}
	return words
}
