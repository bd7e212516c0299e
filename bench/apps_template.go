package main

import (
	"cmp"
	"crypto/sha1"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"
)

// step is a command of an application, and the reply that it must get.
//
// The words of send are separated by spaces, and may contain placeholders:
//
//	<key>       the key of the operation; {<key>}:x is another key of its slot
//	<n>         the size
//	<i>         the number of the operation; it starts at 0 in a fill, and never repeats in a row
//	<client>    the number of the client
//	<now>       the time in milliseconds
//	<rand:A>    a random number below A
//	<text:A>    A random characters
//	<json:A>    a JSON array of A objects
//	<sha:NAME>  the digest of one of [appScripts]
//	<first>     the first value of the previous reply, in a row without pipelines
//	<second>    its second value
//	<times:A>   a word of its own: the words after it are sent A times
//	<j>         the number of that repetition
//	<e>         <i> times A, plus <j>
//
// want is one of these:
//
//	OK          that status
//	= A         the integer A
//	>= A        an integer of at least A
//	bytes A     a string of at least A bytes
//	values A    an array with at least A values that are not null, at any depth
//
// A is an amount: see [amount].
type step struct{ send, want string }

// amount returns the value of a text like 100, n, n*8 or n/100, for the size n. A division rounds up.
func amount(text string, n int) (int, error) {
	if text == "n" {
		return n, nil
	}
	if factor, ok := strings.CutPrefix(text, "n*"); ok {
		f, err := aboveZero(factor)
		return n * f, err
	}
	if divisor, ok := strings.CutPrefix(text, "n/"); ok {
		d, err := aboveZero(divisor)
		return (n + d - 1) / max(d, 1), err
	}
	return strconv.Atoi(text)
}

// operation holds the values of the placeholders. It belongs to one client.
type operation struct {
	key          []byte
	client, i, j int
	times        int
	previous     outline
}

// word is a compiled word. Each function appends a part of it.
type word []func(dst []byte, op *operation) []byte

func (w word) append(dst []byte, op *operation) []byte {
	for _, part := range w {
		dst = part(dst, op)
	}
	return dst
}

// compileWord compiles a word for the size n.
func compileWord(text string, n int) (w word, err error) {
	for text != "" {
		before, rest, found := strings.Cut(text, "<")
		if before != "" {
			w = append(w, literal(before))
		}
		if !found {
			break
		}
		inside, after, closed := strings.Cut(rest, ">")
		if !closed {
			return nil, fmt.Errorf("<%s is not closed", rest)
		}
		part, err := placeholder(inside, n)
		if err != nil {
			return nil, err
		}
		w, text = append(w, part), after
	}
	return w, nil
}

func literal(text string) func([]byte, *operation) []byte {
	return func(dst []byte, _ *operation) []byte { return append(dst, text...) }
}

func decimal(value func(*operation) int) func([]byte, *operation) []byte {
	return func(dst []byte, op *operation) []byte { return strconv.AppendInt(dst, int64(value(op)), 10) }
}

// variables are the placeholders that do not depend on the size.
var variables = map[string]func([]byte, *operation) []byte{
	"key":    func(dst []byte, op *operation) []byte { return append(dst, op.key...) },
	"first":  func(dst []byte, op *operation) []byte { return append(dst, op.previous.kept[0]...) },
	"second": func(dst []byte, op *operation) []byte { return append(dst, op.previous.kept[1]...) },
	"client": decimal(func(op *operation) int { return op.client }),
	"i":      decimal(func(op *operation) int { return op.i }),
	"j":      decimal(func(op *operation) int { return op.j }),
	"e":      decimal(func(op *operation) int { return op.i*op.times + op.j }),
	"now":    func(dst []byte, _ *operation) []byte { return strconv.AppendInt(dst, time.Now().UnixMilli(), 10) },
}

// placeholder compiles the text between < and >.
func placeholder(text string, n int) (func([]byte, *operation) []byte, error) {
	if part, ok := variables[text]; ok {
		return part, nil
	}
	name, argument, _ := strings.Cut(text, ":")
	a, err := amount(argument, n)
	counted := err == nil && a > 0
	switch {
	case text == "n":
		return literal(strconv.Itoa(n)), nil
	case name == "sha" && appScripts[argument] != "":
		return literal(fmt.Sprintf("%x", sha1.Sum([]byte(appScripts[argument])))), nil
	case name == "rand" && counted:
		return decimal(func(*operation) int { return rand.IntN(a) }), nil
	case name == "text" && counted:
		return func(dst []byte, _ *operation) []byte { return appendText(dst, a) }, nil
	case name == "json" && counted:
		const object = `{"sku":"A-20931","stock":417,"sizes":["M","L"]}`
		return literal("[" + strings.Repeat(object+",", a-1) + object + "]"), nil
	}
	return nil, fmt.Errorf("<%s> is not a placeholder", text)
}

// characters returns 1 MB of random printable characters.
var characters = sync.OnceValue(func() []byte {
	all := make([]byte, 1<<20)
	for i := range all {
		all[i] = '!' + rand.N[byte]('~'-'!')
	}
	return all
})

// appendText appends n random characters.
func appendText(dst []byte, n int) []byte {
	for n > 0 {
		some := characters()[rand.IntN(len(characters())):]
		some = some[:min(n, len(some))]
		dst, n = append(dst, some...), n-len(some)
	}
	return dst
}

// template is a compiled step.
type template struct {
	step
	words, repeated []word
	times           int
	test            string // the first word of want
	wanted          int    // its amount
}

// compileSteps compiles steps for the size n.
func compileSteps(steps []step, n int) (all []*template, err error) {
	for _, s := range steps {
		t := &template{step: s}
		if err := cmp.Or(t.compileSend(n), t.compileWant(n)); err != nil {
			return nil, fmt.Errorf("%q: %w", s.send, err)
		}
		all = append(all, t)
	}
	return all, nil
}

func (t *template) compileSend(n int) (err error) {
	words := &t.words
	for text := range strings.SplitSeq(t.send, " ") {
		if times, ok := strings.CutPrefix(text, "<times:"); ok {
			t.times, err = amount(strings.TrimSuffix(times, ">"), n)
			words = &t.repeated
		} else {
			var w word
			w, err = compileWord(text, n)
			*words = append(*words, w)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *template) compileWant(n int) (err error) {
	test, argument, _ := strings.Cut(t.want, " ")
	t.test = test
	switch test {
	case "OK":
	case "=", ">=", "bytes", "values":
		t.wanted, err = amount(argument, n)
	default:
		err = fmt.Errorf("%q is not a kind of reply", t.want)
	}
	return err
}

// arguments returns the words of the command. It reuses the memory of args.
func (t *template) arguments(args [][]byte, op *operation) [][]byte {
	total := len(t.words) + t.times*len(t.repeated)
	for cap(args) < total {
		args = append(args[:cap(args)], nil)
	}
	args, op.times = args[:total], t.times
	for at, w := range t.words {
		args[at] = w.append(args[at][:0], op)
	}
	rest := args[len(t.words):]
	for at := range rest {
		op.j = at / len(t.repeated)
		rest[at] = t.repeated[at%len(t.repeated)].append(rest[at][:0], op)
	}
	return args
}

// check returns an error unless a reply is what the step wants.
func (t *template) check(o *outline) error {
	var ok bool
	switch t.test {
	case "OK":
		ok = o.kind == '+' && string(o.kept[0]) == "OK"
	case "=":
		ok = o.kind == ':' && o.number == t.wanted
	case ">=":
		ok = o.kind == ':' && o.number >= t.wanted
	case "bytes":
		ok = o.kind == '$' && o.number >= t.wanted
	case "values":
		ok = o.kind == '*' && o.values >= t.wanted
	}
	if ok {
		return nil
	}
	return fmt.Errorf("%.60q got %s, want %s", t.send, o, t.want)
}
