package lua

import (
	"bytes"
	"strconv"

	"github.com/rldb/rldb/lua/internal/vm"
)

// replyValue converts a reply to the value that redis.call returns, and returns what follows the reply.
func replyValue(l *vm.Machine, reply []byte) (v vm.Value, rest []byte) {
	end := bytes.IndexByte(reply, '\r')
	if end < 1 {
		return vm.False, nil
	}
	kind, text, rest := reply[0], reply[1:end], reply[end+2:]
	switch kind {
	case ':':
		return vm.Number(float64(integer(text))), rest
	case '+':
		return tagged(l, "ok", l.NewBytes(text)), rest
	case '-':
		return tagged(l, "err", l.NewBytes(text)), rest
	case '_':
		return vm.Nil, rest
	case '#':
		return vm.Bool(string(text) == "t"), rest
	case ',':
		f, _ := strconv.ParseFloat(string(text), 64)
		return tagged(l, "double", vm.Number(f)), rest
	case '(':
		return tagged(l, "big_number", l.NewBytes(text)), rest
	}
	n := int(integer(text))
	if n < 0 {
		return vm.False, rest
	}
	switch kind {
	case '$':
		return l.NewBytes(rest[:n]), rest[n+2:]
	case '=':
		t := l.NewTable(0, 2)
		l.SetField(t, "format", l.NewBytes(rest[:3]))
		l.SetField(t, "string", l.NewBytes(rest[4:n]))
		return tagged(l, "verbatim_string", t.Value()), rest[n+2:]
	case '%', '~':
		return replyPairs(l, kind, n, rest)
	case '|': // attributes of the value that follows
		_, rest = replyPairs(l, '%', n, rest)
		return replyValue(l, rest)
	}
	t := l.NewTable(n, 0)
	for i := range n {
		v, rest = replyValue(l, rest)
		l.SetElement(t, i+1, v)
	}
	return t.Value(), rest
}

// replyPairs converts a map, or a set, whose members become the keys of a table.
func replyPairs(l *vm.Machine, kind byte, n int, rest []byte) (vm.Value, []byte) {
	t := l.NewTable(0, n)
	for range n {
		var k vm.Value
		v := vm.True
		k, rest = replyValue(l, rest)
		if kind == '%' {
			v, rest = replyValue(l, rest)
		}
		if k != vm.Nil {
			l.Set(t, k, v)
		}
	}
	if kind == '%' {
		return tagged(l, "map", t.Value()), rest
	}
	return tagged(l, "set", t.Value()), rest
}

// tagged returns a table with one field, which tells the type of the reply.
func tagged(l *vm.Machine, tag string, v vm.Value) vm.Value {
	t := l.NewTable(0, 1)
	l.SetField(t, tag, v)
	return t.Value()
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
