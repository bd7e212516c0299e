package syntax

import (
	"fmt"
	"strings"
)

// The bounds of a script.
const (
	MaxSource = 64 << 20 // bytes
	MaxDepth  = 1000     // nested blocks and expressions

	maxTokens    = 500_000
	maxFunctions = 10_000
	maxLocals    = 200 // of one function at one place
	maxUpvalues  = 255 // of one function
)

// Error is a mistake in a script.
type Error struct {
	Line int
	Text string
}

func (e *Error) Error() string { return fmt.Sprintf("%d: %s", e.Line, e.Text) }

// Catch must be deferred. It stores the *Error with which the function has panicked.
func Catch(err *error) {
	switch p := recover().(type) {
	case nil:
	case *Error:
		*err = p
	default:
		panic(p)
	}
}

type parser struct {
	scanner
	depth     int
	functions int
	scope     *scope            // of the innermost function
	visible   map[string]*Local // the innermost variable of each name
	strings   map[string]string
}

// Parse returns the tree of a script, or an *Error. The tree does not refer to the memory of the text.
func Parse(text string) (script *Function, err error) {
	if len(text) > MaxSource {
		return nil, &Error{1, fmt.Sprintf("chunk is longer than %d MB", MaxSource>>20)}
	}
	defer Catch(&err)
	p := &parser{scanner: scanner{src: text, line: 1}, visible: map[string]*Local{}, strings: map[string]string{}}
	f := &Function{IsVararg: true}
	p.scope = &scope{function: f}
	p.next()
	f.Body = p.block()
	f.EndLine = p.lastLine
	p.expect(tEOF)
	return f, nil
}

// intern returns the one copy of a name or a string. The machine compares equal addresses faster.
func (p *parser) intern(text string) string {
	kept, ok := p.strings[text]
	if !ok {
		kept = strings.Clone(text)
		p.strings[kept] = kept
	}
	return kept
}

// accept skips the current token if it is t.
func (p *parser) accept(t Token) bool {
	if p.token != t {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(t Token) {
	if !p.accept(t) {
		p.fail("'" + spellings[t] + "' expected")
	}
}

// expectClosing skips the token that ends what another token has begun in a line.
func (p *parser) expectClosing(t, opening Token, line int) {
	if p.token != t && line != p.line {
		p.fail(fmt.Sprintf("'%s' expected (to close '%s' at line %d)", spellings[t], spellings[opening], line))
	}
	p.expect(t)
}

func (p *parser) name() string {
	name := p.raw
	p.expect(tName)
	return p.intern(name)
}

// descend counts one more level of nesting. The caller restores depth.
func (p *parser) descend() {
	p.depth++
	if p.depth > MaxDepth {
		panic(&Error{p.line, "chunk has too many syntax levels"})
	}
}
