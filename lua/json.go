package lua

import (
	"bytes"
	"math"

	vm "github.com/yuin/gopher-lua"
)

// jsonOptions are the settings of cjson. Each script starts with the default ones.
type jsonOptions struct {
	convertSparse bool // encode sparse arrays as objects
	ratio, safe   int  // an array is sparse if it has more than safe elements, and less than one in ratio is set
	encodeDepth   int
	decodeDepth   int
	precision     int
	encodeInvalid bool // encode infinities and NaN
	decodeInvalid bool
	keepBuffer    bool // has no effect
}

var defaultJSON = jsonOptions{ratio: 2, safe: 10, encodeDepth: 1000, decodeDepth: 1000, precision: 14,
	decodeInvalid: true, keepBuffer: true}

// jsonLibrary returns the table cjson.
func (s *State) jsonLibrary() *vm.LTable {
	t := s.library(map[string]function{
		"new": jsonNew, "encode": jsonEncode, "decode": jsonDecode, "encode_sparse_array": jsonSparseArray,
		"encode_max_depth":        jsonInt(1, math.MaxInt32, func(o *jsonOptions) *int { return &o.encodeDepth }),
		"decode_max_depth":        jsonInt(1, math.MaxInt32, func(o *jsonOptions) *int { return &o.decodeDepth }),
		"encode_number_precision": jsonInt(1, 14, func(o *jsonOptions) *int { return &o.precision }),
		"encode_keep_buffer":      jsonBool(func(o *jsonOptions) *bool { return &o.keepBuffer }),
		"encode_invalid_numbers":  jsonBool(func(o *jsonOptions) *bool { return &o.encodeInvalid }),
		"decode_invalid_numbers":  jsonBool(func(o *jsonOptions) *bool { return &o.decodeInvalid }),
	})
	t.RawSetString("null", s.null)
	t.RawSetString("_NAME", vm.LString("cjson"))
	t.RawSetString("_VERSION", vm.LString("2.1.0"))
	return t
}

// jsonNew is cjson.new. The new table shares its settings with all others.
func jsonNew(s *State, l *vm.LState) int {
	l.Push(s.jsonLibrary())
	return 1
}

// jsonInt returns the function that reads and changes a setting.
func jsonInt(least, most int, setting func(*jsonOptions) *int) function {
	return func(s *State, l *vm.LState) int {
		s.setJSONInt(l, 1, least, most, setting(&s.json))
		return push(l, float64(*setting(&s.json)))
	}
}

func (s *State) setJSONInt(l *vm.LState, n, least, most int, to *int) {
	if l.Get(n) == vm.LNil {
		return
	}
	v := s.int(l, n)
	if v < least || v > most {
		s.argError(l, n, "expected integer between "+formatNumber(float64(least))+" and "+formatNumber(float64(most)))
	}
	*to = v
}

func jsonBool(setting func(*jsonOptions) *bool) function {
	return func(s *State, l *vm.LState) int {
		to := setting(&s.json)
		switch v := l.Get(1).(type) {
		case vm.LBool:
			*to = bool(v)
		case vm.LString:
			*to = v == "on"
		}
		l.Push(vm.LBool(*to))
		return 1
	}
}

func jsonSparseArray(s *State, l *vm.LState) int {
	if v, ok := l.Get(1).(vm.LBool); ok {
		s.json.convertSparse = bool(v)
	}
	s.setJSONInt(l, 2, 0, math.MaxInt32, &s.json.ratio)
	s.setJSONInt(l, 3, 0, math.MaxInt32, &s.json.safe)
	l.Push(vm.LBool(s.json.convertSparse))
	push(l, float64(s.json.ratio))
	return 2 + push(l, float64(s.json.safe))
}

func jsonEncode(s *State, l *vm.LState) int {
	if l.GetTop() != 1 {
		s.argError(l, 1, "expected 1 argument")
	}
	w := jsonWriter{s: s, l: l}
	w.value(l.Get(1))
	s.meter.grow(l, w.out.Len())
	return pushString(l, w.out.String())
}

type jsonWriter struct {
	s     *State
	l     *vm.LState
	out   bytes.Buffer
	depth int
}

func (w *jsonWriter) fail(v vm.LValue, why string) {
	w.l.RaiseError("Cannot serialise %s: %s", v.Type(), why)
}

func (w *jsonWriter) value(v vm.LValue) {
	w.s.meter.spend(w.l, 1)
	switch x := v.(type) {
	case vm.LString:
		w.string(string(x))
	case vm.LNumber:
		w.number(x)
	case vm.LBool:
		w.out.WriteString(x.String())
	case *vm.LTable:
		w.table(w.s.behind(x))
	default:
		if v != vm.LNil && v != w.s.null {
			w.fail(v, "type not supported")
		}
		w.out.WriteString("null")
	}
}

func (w *jsonWriter) number(n vm.LNumber) {
	f := float64(n)
	if (math.IsInf(f, 0) || math.IsNaN(f)) && !w.s.json.encodeInvalid {
		w.fail(n, "must not be NaN or Inf")
	}
	w.out.Write(appendNumber(w.out.AvailableBuffer(), f, w.s.json.precision))
}

func (w *jsonWriter) string(text string) {
	w.s.room(w.l, &w.out, len(text)+2)
	w.out.WriteByte('"')
	from := 0
	for i := range len(text) {
		if escape := jsonEscapes[text[i]]; escape != "" {
			w.out.WriteString(text[from:i])
			w.out.WriteString(escape)
			from = i + 1
		}
	}
	w.out.WriteString(text[from:])
	w.out.WriteByte('"')
}

// jsonEscapes has the escape sequence of each byte that needs one.
var jsonEscapes = func() [256]string {
	const hex = "0123456789abcdef"
	all := [256]string{
		'\b': `\b`, '\t': `\t`, '\n': `\n`, '\f': `\f`, '\r': `\r`,
		'"': `\"`, '\\': `\\`, '/': `\/`, 127: `\u007f`,
	}
	for c := range 32 {
		if all[c] == "" {
			all[c] = `\u00` + string(hex[c>>4]) + string(hex[c&15])
		}
	}
	return all
}()

// mostNested is the most levels of tables, whatever a script allows: each takes a part of the process's stack.
const mostNested = 3999

func (w *jsonWriter) table(t *vm.LTable) {
	w.depth++
	if w.depth > min(w.s.json.encodeDepth, mostNested) {
		w.l.RaiseError("Cannot serialise, excessive nesting (%d)", w.depth)
	}
	if n := w.arrayLen(t); n > 0 {
		w.array(t, n)
	} else {
		w.object(t)
	}
	w.depth--
}

func (w *jsonWriter) array(t *vm.LTable, n int) {
	w.out.WriteByte('[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			w.out.WriteByte(',')
		}
		w.value(t.RawGet(vm.LNumber(i)))
	}
	w.out.WriteByte(']')
}

// arrayLen returns the length of an array, or 0 for an object.
func (w *jsonWriter) arrayLen(t *vm.LTable) int {
	most, items := 0.0, 0
	for k, _ := t.Next(vm.LNil); k != vm.LNil; k, _ = t.Next(k) {
		w.s.meter.spend(w.l, 1)
		n, ok := k.(vm.LNumber)
		if !ok || n < 1 || float64(n) != math.Floor(float64(n)) {
			return 0
		}
		most = max(most, float64(n))
		items++
	}
	o := &w.s.json
	if o.ratio > 0 && most > float64(items*o.ratio) && most > float64(o.safe) {
		if !o.convertSparse {
			w.fail(t, "excessively sparse array")
		}
		return 0
	}
	return int(most)
}

func (w *jsonWriter) object(t *vm.LTable) {
	w.out.WriteByte('{')
	first := true
	for k, v := t.Next(vm.LNil); k != vm.LNil; k, v = t.Next(k) {
		if !first {
			w.out.WriteByte(',')
		}
		first = false
		switch k := k.(type) {
		case vm.LNumber:
			w.out.WriteByte('"')
			w.number(k)
			w.out.WriteByte('"')
		case vm.LString:
			w.string(string(k))
		default:
			w.fail(k, "table key must be a number or string")
		}
		w.out.WriteByte(':')
		w.value(v)
	}
	w.out.WriteByte('}')
}
