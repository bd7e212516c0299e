package lua

import (
	"math"
	"strconv"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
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
func jsonLibrary(l *vm.Machine) *vm.Table {
	t := library(l, functions{
		"new": jsonNew, "encode": jsonEncode, "decode": jsonDecode, "encode_sparse_array": jsonSparseArray,
		"encode_max_depth":        jsonInt(1, math.MaxInt32, func(o *jsonOptions) *int { return &o.encodeDepth }),
		"decode_max_depth":        jsonInt(1, math.MaxInt32, func(o *jsonOptions) *int { return &o.decodeDepth }),
		"encode_number_precision": jsonInt(1, 14, func(o *jsonOptions) *int { return &o.precision }),
		"encode_keep_buffer":      jsonBool(func(o *jsonOptions) *bool { return &o.keepBuffer }),
		"encode_invalid_numbers":  jsonBool(func(o *jsonOptions) *bool { return &o.encodeInvalid }),
		"decode_invalid_numbers":  jsonBool(func(o *jsonOptions) *bool { return &o.decodeInvalid }),
	})
	l.SetField(t, "null", vm.Null)
	l.SetField(t, "_NAME", vm.String("cjson"))
	l.SetField(t, "_VERSION", vm.String("2.1.0"))
	return t
}

// jsonNew is cjson.new. The new table shares its settings with all others.
func jsonNew(l *vm.Machine) int {
	return l.Push(jsonLibrary(l).Value())
}

// jsonInt returns the function that reads and changes a setting.
func jsonInt(least, most int, setting func(*jsonOptions) *int) vm.Native {
	return func(l *vm.Machine) int {
		setJSONInt(l, 1, least, most, setting(&stateOf(l).json))
		return l.PushNumber(float64(*setting(&stateOf(l).json)))
	}
}

func setJSONInt(l *vm.Machine, n, least, most int, to *int) {
	if l.Arg(n) == vm.Nil {
		return
	}
	v := l.Int(n)
	if v < least || v > most {
		l.ArgError(n, "expected integer between "+number.Format(float64(least))+" and "+number.Format(float64(most)))
	}
	*to = v
}

func jsonBool(setting func(*jsonOptions) *bool) vm.Native {
	return func(l *vm.Machine) int {
		to := setting(&stateOf(l).json)
		if text, ok := l.Arg(1).Text(); ok {
			*to = text == "on"
		} else if l.Arg(1).Kind() == vm.KindBool {
			*to = l.Arg(1).Truth()
		}
		return l.Push(vm.Bool(*to))
	}
}

func jsonSparseArray(l *vm.Machine) int {
	s := stateOf(l)
	if l.Arg(1).Kind() == vm.KindBool {
		s.json.convertSparse = l.Arg(1).Truth()
	}
	setJSONInt(l, 2, 0, math.MaxInt32, &s.json.ratio)
	setJSONInt(l, 3, 0, math.MaxInt32, &s.json.safe)
	l.Push(vm.Bool(s.json.convertSparse))
	l.PushNumber(float64(s.json.ratio))
	return 2 + l.PushNumber(float64(s.json.safe))
}

func jsonEncode(l *vm.Machine) int {
	if l.Top() != 1 {
		l.ArgError(1, "expected 1 argument")
	}
	w := jsonWriter{l: l, options: &stateOf(l).json, out: l.Buffer()}
	w.value(l.Arg(1))
	return l.Push(w.out.Finish())
}

type jsonWriter struct {
	options *jsonOptions
	l       *vm.Machine
	out     vm.Buffer
	depth   int
}

func (w *jsonWriter) fail(v vm.Value, why string) {
	w.l.Errorf("Cannot serialise %s: %s", v.Kind(), why)
}

func (w *jsonWriter) value(v vm.Value) {
	w.l.Spend(1)
	switch text, isText := v.Text(); {
	case isText:
		w.string(text)
	case v.IsNumber():
		w.number(v)
	case v.Table() != nil:
		w.table(v.Table())
	case v.Kind() == vm.KindBool:
		w.out.WriteString(strconv.FormatBool(v.Truth()))
	case v == vm.Nil, v == vm.Null:
		w.out.WriteString("null")
	default:
		w.fail(v, "type not supported")
	}
}

func (w *jsonWriter) number(n vm.Value) {
	f := n.Float()
	if (math.IsInf(f, 0) || math.IsNaN(f)) && !w.options.encodeInvalid {
		w.fail(n, "must not be NaN or Inf")
	}
	w.out.WriteNumber(f, w.options.precision)
}

func (w *jsonWriter) string(text string) {
	w.l.Spend(len(text))
	w.out.Byte('"')
	from := 0
	for i := range len(text) {
		if escape := jsonEscapes[text[i]]; escape != "" {
			w.out.WriteString(text[from:i])
			w.out.WriteString(escape)
			from = i + 1
		}
	}
	w.out.WriteString(text[from:])
	w.out.Byte('"')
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

func (w *jsonWriter) table(t *vm.Table) {
	w.depth++
	if w.depth > min(w.options.encodeDepth, mostNested) {
		w.l.Errorf("Cannot serialise, excessive nesting (%d)", w.depth)
	}
	if n := w.arrayLen(t); n > 0 {
		w.array(t, n)
	} else {
		w.object(t)
	}
	w.depth--
}

func (w *jsonWriter) array(t *vm.Table, n int) {
	w.out.Byte('[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			w.out.Byte(',')
		}
		w.value(t.Element(i))
	}
	w.out.Byte(']')
}

// arrayLen returns the length of an array, or 0 for an object.
func (w *jsonWriter) arrayLen(t *vm.Table) int {
	most, items := 0.0, 0
	for k := range w.l.Fields(t) {
		if !isIndex(k) {
			return 0
		}
		most = max(most, k.Float())
		items++
	}
	o := w.options
	if o.ratio > 0 && most > float64(items*o.ratio) && most > float64(o.safe) {
		if !o.convertSparse {
			w.fail(t.Value(), "excessively sparse array")
		}
		return 0
	}
	return int(most)
}

func (w *jsonWriter) object(t *vm.Table) {
	w.out.Byte('{')
	first := true
	for k, v := range w.l.Fields(t) {
		if !first {
			w.out.Byte(',')
		}
		first = false
		switch text, isText := k.Text(); {
		case k.IsNumber():
			w.out.Byte('"')
			w.number(k)
			w.out.Byte('"')
		case isText:
			w.string(text)
		default:
			w.fail(k, "table key must be a number or string")
		}
		w.out.Byte(':')
		w.value(v)
	}
	w.out.Byte('}')
}
