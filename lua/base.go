package lua

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rldb/rldb/lua/internal/number"
	"github.com/rldb/rldb/lua/internal/vm"
)

// baseFunctions returns the functions that are global variables, except next.
func baseFunctions() functions {
	return functions{
		"assert": baseAssert, "collectgarbage": baseCollectGarbage, "error": baseError, "gcinfo": baseGCInfo,
		"getmetatable": baseGetMetatable, "ipairs": baseIpairs, "load": baseLoad, "loadstring": baseLoadString,
		"pairs": basePairs, "pcall": basePCall, "rawequal": baseRawEqual, "rawget": baseRawGet,
		"rawset": baseRawSet, "select": baseSelect, "setmetatable": baseSetMetatable, "tonumber": baseToNumber,
		"tostring": baseToString, "type": baseType, "unpack": baseUnpack, "xpcall": baseXPCall,
	}
}

func baseAssert(l *vm.Machine) int {
	if !l.Any(1).Truth() {
		l.Errorf("%s", l.StrOr(2, "assertion failed!"))
	}
	return l.Top()
}

// baseCollectGarbage frees nothing, because the collector serves the whole process. It only updates the count.
func baseCollectGarbage(l *vm.Machine) int {
	switch option := l.StrOr(1, "collect"); option {
	case "count":
		return l.PushNumber(float64(l.Used()) / 1024)
	case "collect":
		l.Collect()
	case "stop", "restart", "step", "setpause", "setstepmul":
	default:
		l.Errorf("bad argument #1 to 'collectgarbage' (invalid option '%s')", option)
	}
	return l.PushNumber(0)
}

func baseGCInfo(l *vm.Machine) int { return l.Push(vm.Int(l.Used() / 1024)) }

func baseError(l *vm.Machine) int {
	raiseAt(l, l.Arg(1), l.IntOr(2, 1))
	return 0
}

// raiseAt raises an error. If that is a string or a number, it begins with the place of the function at a level.
func raiseAt(l *vm.Machine, v vm.Value, level int) {
	if text, ok := v.ToString(); ok && level > 0 {
		out := l.Buffer()
		out.WriteString(l.Where(level))
		out.WriteString(text)
		v = out.Finish()
	}
	l.Raise(v)
}

// metafield returns a field of a value's metatable.
func metafield(l *vm.Machine, v vm.Value, name string) vm.Value {
	if meta := l.Metatable(v); meta != nil {
		return meta.Field(name)
	}
	return vm.Nil
}

func baseGetMetatable(l *vm.Machine) int {
	meta := l.Metatable(l.Any(1))
	if meta == nil {
		return l.Push(vm.Nil)
	}
	if shown := meta.Field("__metatable"); shown != vm.Nil {
		return l.Push(shown)
	}
	return l.Push(meta.Value())
}

func baseSetMetatable(l *vm.Machine) int {
	t, meta := l.Table(1), l.Arg(2).Table()
	if meta == nil && (l.Arg(2) != vm.Nil || l.Top() < 2) {
		l.ArgError(2, "nil or table expected")
	}
	if metafield(l, t.Value(), "__metatable") != vm.Nil {
		l.Errorf("cannot change a protected metatable")
	}
	l.OpenTable(1).SetMetatable(meta)
	return l.Push(t.Value())
}

func basePairs(l *vm.Machine) int {
	t := l.Table(1)
	return l.Push(vm.NextFunction) + l.Push(t.Value()) + l.Push(vm.Nil)
}

func baseIpairs(l *vm.Machine) int {
	t := l.Table(1)
	return l.Push(vm.IpairsFunction) + l.Push(t.Value()) + l.PushNumber(0)
}

func baseRawEqual(l *vm.Machine) int { return l.Push(vm.Bool(l.RawEqual(l.Any(1), l.Any(2)))) }

func baseRawGet(l *vm.Machine) int { return l.Push(l.Get(l.Table(1), l.Any(2))) }

func baseRawSet(l *vm.Machine) int {
	l.Set(l.OpenTable(1), l.Any(2), l.Any(3))
	return l.Push(l.Arg(1))
}

func baseSelect(l *vm.Machine) int {
	n := l.Top()
	if text, _ := l.Arg(1).Text(); strings.HasPrefix(text, "#") {
		return l.Push(vm.Int(n - 1))
	}
	i := l.Int(1)
	if i < 0 {
		i += n
	}
	if i < 1 {
		l.ArgError(1, "index out of range")
	}
	return max(n-i, 0)
}

func baseToNumber(l *vm.Machine) int {
	base := l.IntOr(2, 10)
	var f float64
	var ok bool
	if base == 10 {
		f, ok = l.ToNumber(l.Any(1))
	} else {
		text := l.Str(1)
		if base < 2 || base > 36 {
			l.ArgError(2, "base out of range")
		}
		l.Spend(len(text))
		f, ok = number.ParseInBase(text, base)
	}
	if !ok {
		return l.Push(vm.Nil)
	}
	return l.PushNumber(f)
}

func baseToString(l *vm.Machine) int {
	v := l.Any(1)
	if handler := metafield(l, v, "__tostring"); handler != vm.Nil {
		return l.Push(l.Apply(handler, v))
	}
	if v.IsString() {
		return l.Push(v)
	}
	out := l.Buffer()
	if !out.WriteValue(v) {
		out.WriteString(plainText(v))
	}
	return l.Push(out.Finish())
}

// plainText is tostring without metamethods.
func plainText(v vm.Value) string {
	switch v.Kind() {
	case vm.KindNil:
		return "nil"
	case vm.KindBool:
		return strconv.FormatBool(v.Truth())
	case vm.KindUserdata:
		return "userdata: (nil)"
	case vm.KindString, vm.KindNumber:
		text, _ := v.ToString()
		return text
	}
	return fmt.Sprintf("%s: %#x", v.Kind(), v.Address())
}

func baseType(l *vm.Machine) int { return l.Push(vm.String(l.Any(1).Kind().String())) }

func baseUnpack(l *vm.Machine) int {
	t := l.Table(1)
	from, to := l.IntOr(2, 1), l.IntOr(3, t.Len())
	if from > to {
		return 0
	}
	n := to - from + 1
	if n <= 0 || n > maxUnpack-l.Top() {
		l.Errorf("too many results to unpack")
	}
	l.Spend(n)
	for i := range n {
		l.Push(t.Element(from + i))
	}
	return n
}

// basePCall calls a function. After an error, it returns false and the error. As in Redis, the error of a
// command is a string, and any other table is followed by its field err.
func basePCall(l *vm.Machine) int {
	if l.Top() == 0 {
		return l.Push(vm.False)
	}
	raised, ok := l.ProtectedCall(l.Top()-1, vm.All)
	if ok {
		return succeeded(l)
	}
	l.Push(vm.False)
	l.Push(raised)
	if raised.Table() != nil {
		text := l.Index(raised, vm.String("err"))
		if text.IsString() || text.IsNumber() {
			l.Pop()
		}
		l.Push(text)
	}
	return l.Top()
}

// succeeded puts true before all values on the stack, and returns their number.
func succeeded(l *vm.Machine) int {
	l.Push(vm.Nil)
	all := l.Values(1)
	copy(all[1:], all)
	all[0] = vm.True
	return len(all)
}

// maxHandlerCalls is the number of times that the handler of xpcall gets an error, if it fails itself.
const maxHandlerCalls = 200

func baseXPCall(l *vm.Machine) int {
	handler := l.Any(2)
	l.SetTop(2)
	l.Push(l.Arg(1))
	raised, ok := l.ProtectedCall(0, vm.All)
	if ok {
		l.Values(2)[0] = vm.True
		return l.Top() - 1
	}
	l.Push(vm.False)
	for i := 0; i < maxHandlerCalls && handler.Function() != nil; i++ {
		l.Push(handler)
		l.Push(raised)
		raised, ok = l.ProtectedCall(1, 1)
		if ok {
			return 2
		}
	}
	return 1 + l.Push(vm.String("error in error handling"))
}
