package lua

import (
	"strings"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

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

// A value in a reply has at most headBytes besides its text, and the text of a number has at most numberBytes.
const (
	headBytes   = 16
	numberBytes = 24
)

// resultWriter writes the result of a script.
type resultWriter struct {
	l       *vm.Machine
	out     Output
	proto   int // of the script
	depth   int
	written int // about the bytes so far
}

func (w *resultWriter) write(v vm.Value) error {
	w.count(headBytes)
	switch text, isText := v.Text(); {
	case isText:
		w.count(len(text))
		w.out.BulkString(text)
	case v.IsNumber():
		w.count(numberBytes)
		w.out.Int(int64(number.ToInt(v.Float())))
	case v.Kind() == vm.KindBool:
		w.bool(v.Truth())
	case v.Table() != nil:
		w.depth++
		if w.depth > maxResult {
			return &Error{Text: "ERR reached lua stack limit"}
		}
		err := w.table(v.Table())
		w.depth--
		return err
	default:
		w.out.Null()
	}
	return nil
}

// count ends the script if its reply gets too long. A result may have the same value in many places.
func (w *resultWriter) count(bytes int) {
	w.l.Spend(4 + bytes>>4)
	w.written += bytes
	if w.written > maxReply {
		w.l.Stop(ErrMemory)
	}
}

// field returns a field that is a string.
func (w *resultWriter) field(t *vm.Table, name string) (text string, ok bool) {
	text, ok = t.Field(name).Text()
	w.count(len(text))
	return text, ok
}

// bool writes a boolean. In a script for version 2 of the protocol, false stands for null.
func (w *resultWriter) bool(b bool) {
	switch {
	case w.proto == 3:
		w.out.Bool(b)
	case b:
		w.out.Int(1)
	default:
		w.out.Null()
	}
}

// table writes an array, or what a table with one special field stands for.
func (w *resultWriter) table(t *vm.Table) error {
	if t.IsList() {
		return w.array(t)
	}
	if text, ok := w.field(t, "err"); ok {
		w.out.Error(text)
		return nil
	}
	if text, ok := w.field(t, "ok"); ok {
		w.out.Status(text)
		return nil
	}
	if v := t.Field("double"); v.IsNumber() {
		w.count(numberBytes)
		w.out.Double(v.Float())
		return nil
	}
	if m := t.Field("map").Table(); m != nil {
		return w.pairs(m, true)
	}
	if m := t.Field("set").Table(); m != nil {
		return w.pairs(m, false)
	}
	if text, ok := w.field(t, "big_number"); ok {
		w.out.BigNumber(strings.NewReplacer("\r", " ", "\n", " ").Replace(text))
		return nil
	}
	if v := t.Field("verbatim_string").Table(); v != nil {
		format, ok1 := w.field(v, "format")
		text, ok2 := w.field(v, "string")
		if ok1 && ok2 {
			w.out.Verbatim((format + "   ")[:3], text)
			return nil
		}
	}
	return w.array(t)
}

// array writes the elements up to the first nil.
func (w *resultWriter) array(t *vm.Table) error {
	n := 0
	for !t.Element(n + 1).IsNil() {
		n++
	}
	w.l.Spend(n)
	w.out.Array(n)
	for i := 1; i <= n; i++ {
		if err := w.write(t.Element(i)); err != nil {
			return err
		}
	}
	return nil
}

func (w *resultWriter) pairs(t *vm.Table, values bool) error {
	n := 0
	for range w.l.Fields(t) {
		n++
	}
	if values {
		w.out.Map(n)
	} else {
		w.out.Set(n)
	}
	for k, v := range w.l.Fields(t) {
		err := w.write(k)
		if err == nil && values {
			err = w.write(v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
