package lua

import (
	"bytes"
	"strconv"
	"strings"

	vm "github.com/yuin/gopher-lua"
)

// value converts a reply to the value that redis.call returns, and returns what follows the reply.
func (s *State) value(reply []byte) (v vm.LValue, rest []byte) {
	line, rest, _ := bytes.Cut(reply, []byte("\r\n"))
	if len(line) == 0 {
		return vm.LFalse, nil
	}
	kind, text := line[0], line[1:]
	switch kind {
	case ':':
		return vm.LNumber(integer(text)), rest
	case '+':
		return s.tagged("ok", vm.LString(text)), rest
	case '-':
		return s.tagged("err", vm.LString(text)), rest
	case '_':
		return vm.LNil, rest
	case '#':
		return vm.LBool(string(text) == "t"), rest
	case ',':
		f, _ := strconv.ParseFloat(string(text), 64)
		return s.tagged("double", vm.LNumber(f)), rest
	case '(':
		return s.tagged("big_number", vm.LString(text)), rest
	}
	n := int(integer(text))
	if n < 0 {
		return vm.LFalse, rest
	}
	switch kind {
	case '$':
		s.meter.long(n)
		return vm.LString(rest[:n]), rest[n+2:]
	case '=':
		t := s.l.NewTable()
		t.RawSetString("format", vm.LString(rest[:3]))
		t.RawSetString("string", vm.LString(rest[4:n]))
		return s.tagged("verbatim_string", t), rest[n+2:]
	case '%', '~':
		return s.pairs(kind, n, rest)
	case '|': // attributes of the value that follows
		_, rest = s.pairs('%', n, rest)
		return s.value(rest)
	}
	t := s.l.CreateTable(n, 0)
	for i := range n {
		v, rest = s.value(rest)
		t.RawSetInt(i+1, v)
	}
	return t, rest
}

// pairs converts a map, or a set, whose members become the keys of a table.
func (s *State) pairs(kind byte, n int, rest []byte) (vm.LValue, []byte) {
	t := s.l.CreateTable(0, n)
	for range n {
		var k, v vm.LValue = nil, vm.LTrue
		k, rest = s.value(rest)
		if kind == '%' {
			v, rest = s.value(rest)
		}
		if k != vm.LNil {
			t.RawSet(k, v)
		}
	}
	if kind == '%' {
		return s.tagged("map", t), rest
	}
	return s.tagged("set", t), rest
}

// tagged returns a table with one field, which tells the type of the reply.
func (s *State) tagged(tag string, v vm.LValue) *vm.LTable {
	t := s.l.CreateTable(0, 1)
	t.RawSetString(tag, v)
	return t
}

func integer(text []byte) (n int64) {
	negative := len(text) > 0 && text[0] == '-'
	if negative {
		text = text[1:]
	}
	for _, c := range text {
		n = n*10 + int64(c-'0')
	}
	if negative {
		return -n
	}
	return n
}

// Output receives the result of a script. The methods are those of a writer of the Redis protocol.
type Output interface {
	BulkString(text string)
	Int(n int64)
	Status(text string)
	Error(text string)
	Null()
	Bool(b bool)
	Double(f float64)
	Verbatim(format, text string)
	Array(n int)
	Map(n int)
	Set(n int)
	BigNumber(digits string)
	Proto() int
}

// maxResult is the most levels of tables in a result.
const maxResult = 1000

// write writes the result of a script.
func (s *State) write(out Output, v vm.LValue) error {
	w := resultWriter{s, out, 0}
	return w.write(v)
}

type resultWriter struct {
	s     *State
	out   Output
	depth int
}

func (w *resultWriter) write(v vm.LValue) error {
	if !w.s.meter.use(1) {
		return w.s.meter.stop
	}
	switch v := v.(type) {
	case vm.LString:
		w.out.BulkString(string(v))
	case vm.LNumber:
		w.out.Int(int64(toInt(float64(v))))
	case vm.LBool:
		w.bool(bool(v))
	case *vm.LTable:
		w.depth++
		if w.depth > maxResult {
			return &Error{Text: "ERR reached lua stack limit"}
		}
		err := w.table(w.s.behind(v))
		w.depth--
		return err
	default:
		w.out.Null()
	}
	return nil
}

// bool writes a boolean. In a script for version 2 of the protocol, false stands for null.
func (w *resultWriter) bool(b bool) {
	switch {
	case w.s.proto == 3:
		w.out.Bool(b)
	case b:
		w.out.Int(1)
	default:
		w.out.Null()
	}
}

// table writes an array, or what a table with one special field stands for.
func (w *resultWriter) table(t *vm.LTable) error {
	if text, ok := t.RawGetString("err").(vm.LString); ok {
		w.out.Error(string(text))
		return nil
	}
	if text, ok := t.RawGetString("ok").(vm.LString); ok {
		w.out.Status(string(text))
		return nil
	}
	if f, ok := t.RawGetString("double").(vm.LNumber); ok {
		w.out.Double(float64(f))
		return nil
	}
	if m, ok := t.RawGetString("map").(*vm.LTable); ok {
		return w.pairs(m, true)
	}
	if m, ok := t.RawGetString("set").(*vm.LTable); ok {
		return w.pairs(m, false)
	}
	if text, ok := t.RawGetString("big_number").(vm.LString); ok {
		w.out.BigNumber(strings.NewReplacer("\r", " ", "\n", " ").Replace(string(text)))
		return nil
	}
	if v, ok := t.RawGetString("verbatim_string").(*vm.LTable); ok {
		format, ok1 := v.RawGetString("format").(vm.LString)
		text, ok2 := v.RawGetString("string").(vm.LString)
		if ok1 && ok2 {
			w.out.Verbatim((string(format) + "   ")[:3], string(text))
			return nil
		}
	}
	return w.array(t)
}

// array writes the elements up to the first nil.
func (w *resultWriter) array(t *vm.LTable) error {
	n := 0
	for t.RawGet(vm.LNumber(n+1)) != vm.LNil {
		n++
	}
	w.out.Array(n)
	for i := 1; i <= n; i++ {
		if err := w.write(t.RawGet(vm.LNumber(i))); err != nil {
			return err
		}
	}
	return nil
}

func (w *resultWriter) pairs(t *vm.LTable, values bool) (err error) {
	n := 0
	t.ForEach(func(_, _ vm.LValue) { n++ })
	if values {
		w.out.Map(n)
	} else {
		w.out.Set(n)
	}
	t.ForEach(func(k, v vm.LValue) {
		if err == nil {
			err = w.write(k)
		}
		if err == nil && values {
			err = w.write(v)
		}
	})
	return err
}
