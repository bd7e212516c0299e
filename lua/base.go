package lua

import (
	"strconv"
	"strings"

	vm "github.com/yuin/gopher-lua"
)

// baseFunctions returns the functions that are global variables.
func baseFunctions() map[string]function {
	return map[string]function{
		"assert": baseAssert, "collectgarbage": baseCollectGarbage, "error": baseError, "gcinfo": baseGCInfo,
		"getmetatable": baseGetMetatable, "ipairs": baseIpairs, "load": baseLoad, "loadstring": baseLoadString,
		"next": baseNext, "pairs": basePairs, "pcall": basePCall, "rawequal": baseRawEqual, "rawget": baseRawGet,
		"rawset": baseRawSet, "select": baseSelect, "setmetatable": baseSetMetatable, "tonumber": baseToNumber,
		"tostring": baseToString, "type": baseType, "unpack": baseUnpack, "xpcall": baseXPCall,
	}
}

func baseAssert(s *State, l *vm.LState) int {
	if vm.LVIsFalse(s.any(l, 1)) {
		message := "assertion failed!"
		if l.Get(2) != vm.LNil {
			message = s.str(l, 2)
		}
		l.RaiseError("%s", message)
	}
	return l.GetTop()
}

// baseCollectGarbage does nothing, because the collector serves the whole process.
func baseCollectGarbage(s *State, l *vm.LState) int {
	if l.GetTop() > 0 && s.str(l, 1) == "count" {
		return baseGCInfo(s, l)
	}
	return push(l, 0)
}

func baseGCInfo(s *State, l *vm.LState) int { return push(l, 32+float64(s.meter.fresh)/1024) }

func baseError(s *State, l *vm.LState) int {
	v, level := l.Get(1), s.intOr(l, 2, 1)
	if text, ok := toString(v); ok && level > 0 {
		v = vm.LString(where(l, level) + text)
	}
	l.Error(v, 0)
	return 0
}

// where returns the place of a function as errors begin with it: 1 is the caller of this one.
func where(l *vm.LState, level int) string {
	at, ok := l.GetStack(level)
	if !ok {
		return ""
	}
	if _, err := l.GetInfo("Sl", at, vm.LNil); err != nil || at.CurrentLine <= 0 {
		return ""
	}
	return at.Source + ":" + strconv.Itoa(at.CurrentLine) + ": "
}

func baseGetMetatable(s *State, l *vm.LState) int {
	v := s.any(l, 1)
	if t, ok := v.(*vm.LTable); ok && s.behind(t) != t {
		if s.behind(t) == s.globals {
			l.Push(s.ofGlobals)
		} else {
			l.Push(vm.LNil)
		}
		return 1
	}
	if v.Type() == vm.LTString {
		l.Push(s.ofStrings)
		return 1
	}
	l.Push(l.GetMetatable(v))
	return 1
}

func baseSetMetatable(s *State, l *vm.LState) int {
	t := s.openTable(l, 1)
	if _, ok := l.Get(2).(*vm.LTable); !ok && (l.Get(2) != vm.LNil || l.GetTop() < 2) {
		s.argError(l, 2, "nil or table expected")
	}
	if l.GetMetaField(t, "__metatable") != vm.LNil {
		l.RaiseError("cannot change a protected metatable")
	}
	l.SetMetatable(t, l.Get(2))
	l.SetTop(1)
	return 1
}

func baseNext(s *State, l *vm.LState) int {
	key, value := s.table(l, 1).Next(l.Get(2))
	l.Push(key)
	if key == vm.LNil {
		return 1
	}
	l.Push(value)
	return 2
}

func basePairs(s *State, l *vm.LState) int {
	s.table(l, 1)
	t := l.Get(1)
	l.Push(s.next)
	l.Push(t)
	l.Push(vm.LNil)
	return 3
}

func baseIpairs(s *State, l *vm.LState) int {
	s.table(l, 1)
	t := l.Get(1)
	l.Push(s.nextIndex)
	l.Push(t)
	l.Push(vm.LNumber(0))
	return 3
}

// nextIndex is the iterator of ipairs.
func nextIndex(s *State, l *vm.LState) int {
	i := s.int(l, 2) + 1
	v := s.table(l, 1).RawGet(vm.LNumber(i))
	if v == vm.LNil {
		return 0
	}
	l.Push(vm.LNumber(i))
	l.Push(v)
	return 2
}

func baseRawEqual(s *State, l *vm.LState) int {
	l.Push(vm.LBool(l.RawEqual(s.any(l, 1), s.any(l, 2))))
	return 1
}

func baseRawGet(s *State, l *vm.LState) int {
	l.Push(s.table(l, 1).RawGet(s.any(l, 2)))
	return 1
}

func baseRawSet(s *State, l *vm.LState) int {
	t := s.openTable(l, 1)
	l.RawSet(t, s.any(l, 2), s.any(l, 3))
	l.SetTop(1)
	return 1
}

func baseSelect(s *State, l *vm.LState) int {
	n := l.GetTop()
	if v, ok := l.Get(1).(vm.LString); ok && strings.HasPrefix(string(v), "#") {
		return push(l, float64(n-1))
	}
	i := s.int(l, 1)
	if i < 0 {
		i += n
	}
	if i < 1 {
		s.argError(l, 1, "index out of range")
	}
	return max(n-i, 0)
}

func baseToNumber(s *State, l *vm.LState) int {
	base := s.intOr(l, 2, 10)
	var f float64
	var ok bool
	if base == 10 {
		f, ok = toNumber(s.any(l, 1))
	} else {
		text := s.str(l, 1)
		if base < 2 || base > 36 {
			s.argError(l, 2, "base out of range")
		}
		f, ok = parseInBase(text, base)
	}
	if !ok {
		l.Push(vm.LNil)
		return 1
	}
	return push(l, f)
}

func baseToString(s *State, l *vm.LState) int {
	l.Push(s.toText(l, s.any(l, 1)))
	return 1
}

// toText is tostring.
func (s *State) toText(l *vm.LState, v vm.LValue) vm.LValue {
	if l.GetMetaField(v, "__tostring") != vm.LNil {
		return l.CallMeta(v, "__tostring")
	}
	if text, ok := toString(v); ok {
		return vm.LString(text)
	}
	return vm.LString(v.String())
}

func baseType(s *State, l *vm.LState) int { return pushString(l, s.any(l, 1).Type().String()) }

func baseUnpack(s *State, l *vm.LState) int {
	t := s.table(l, 1)
	from := s.intOr(l, 2, 1)
	to := 0
	if l.Get(3) == vm.LNil {
		to = s.size(t)
	} else {
		to = s.int(l, 3)
	}
	if from > to {
		return 0
	}
	n := to - from + 1
	if n <= 0 || n > maxUnpack-l.GetTop() {
		l.RaiseError("too many results to unpack")
	}
	for i := from; i <= to; i++ {
		l.Push(t.RawGet(vm.LNumber(i)))
	}
	return n
}

// basePCall calls a function. After an error, it returns false and the error. As in Redis, the error of a
// command is a string.
func basePCall(s *State, l *vm.LState) int {
	if l.GetTop() == 0 {
		l.Push(vm.LFalse)
		return 1
	}
	n := s.protected(l, l.GetTop()-1, nil)
	if t, ok := l.Get(-1).(*vm.LTable); ok && l.Get(1) == vm.LFalse {
		if text, ok := t.RawGetString("err").(vm.LString); ok {
			l.Pop(1)
			l.Push(text)
		}
	}
	return n
}

func baseXPCall(s *State, l *vm.LState) int {
	handler, _ := s.any(l, 2).(*vm.LFunction)
	l.SetTop(1)
	return s.protected(l, 0, handler)
}

// protected calls the function at index 1 with n arguments, and pushes the results of pcall. handler
// converts the error, unless it is nil.
func (s *State) protected(l *vm.LState, n int, handler *vm.LFunction) int {
	if err := s.catch(l, n, vm.MultRet, s.keepError, handler); err != nil {
		l.SetTop(0)
		l.Push(vm.LFalse)
		l.Push(errorValue(err))
		return 2
	}
	l.Insert(vm.LTrue, 1)
	return l.GetTop()
}

func errorValue(err error) vm.LValue {
	if e, ok := err.(*vm.ApiError); ok {
		return e.Object
	}
	return vm.LString(err.Error())
}

func baseLoadString(s *State, l *vm.LState) int {
	text := s.str(l, 1)
	name := text
	if l.Get(2) != vm.LNil {
		name = s.str(l, 2)
	}
	return s.load(l, text, name)
}

// baseLoad loads a script that a function returns in parts.
func baseLoad(s *State, l *vm.LState) int {
	part, ok := l.Get(1).(*vm.LFunction)
	if !ok {
		s.typeError(l, 1, "function")
	}
	name := "=(load)"
	if l.Get(2) != vm.LNil {
		name = s.str(l, 2)
	}
	var text strings.Builder
	for {
		l.Push(part)
		l.Call(0, 1)
		v := l.Get(-1)
		l.Pop(1)
		next, ok := toString(v)
		if v != vm.LNil && !ok {
			l.RaiseError("reader function must return a string")
		}
		if next == "" {
			return s.load(l, text.String(), name)
		}
		s.meter.grow(l, text.Len()+len(next))
		text.WriteString(next)
	}
}

// load pushes a function that runs a script, or nil and the reason why it cannot be compiled.
func (s *State) load(l *vm.LState, text, name string) int {
	s.meter.spend(l, len(text))
	script, err := CompileLibrary(text, chunkName(name))
	if err != nil {
		l.Push(vm.LNil)
		return 1 + pushString(l, err.Error())
	}
	l.Push(l.NewFunctionFromProto(script.proto))
	return 1
}

// chunkName returns the name of a loaded script as errors show it.
func chunkName(name string) string {
	if strings.HasPrefix(name, "=") || strings.HasPrefix(name, "@") {
		return name[1:min(len(name), 60)]
	}
	line, _, more := strings.Cut(name, "\n")
	if more || len(line) > 44 {
		line = line[:min(len(line), 41)] + "..."
	}
	return `[string "` + line + `"]`
}
