package lua

import (
	"reflect"
	"unsafe"

	vm "github.com/yuin/gopher-lua"
)

// An error ends the functions that a protected call has started. Closures that outlive them must then get their own
// copies of these functions' variables: Lua "closes the upvalues". gopher-lua closes none. And after an inner
// protected call has ended, it closes all, also those of functions that go on. It exports nothing that could
// correct this, so this file uses its private parts. TestScripts fails if another version changes them.

//go:linkname closeUpvalues github.com/yuin/gopher-lua.(*LState).closeUpvalues
func closeUpvalues(l *vm.LState, from int)

var (
	hasHandlerField, _ = reflect.TypeFor[vm.LState]().FieldByName("hasErrorFunc")
	registersField, _  = reflect.TypeFor[vm.LState]().FieldByName("reg")
	topField, _        = registersField.Type.Elem().FieldByName("top")
)

// hasHandler returns the flag that keeps an error from closing all upvalues.
func hasHandler(l *vm.LState) *bool {
	return (*bool)(unsafe.Add(unsafe.Pointer(l), hasHandlerField.Offset))
}

// registersInUse returns the number of registers that the running functions use.
func registersInUse(l *vm.LState) int {
	registers := *(*unsafe.Pointer)(unsafe.Add(unsafe.Pointer(l), registersField.Offset))
	return *(*int)(unsafe.Add(registers, topField.Offset))
}

// catcher is a protected call that is under way.
type catcher struct {
	from    int           // the first register of the called function
	handler *vm.LFunction // of xpcall, or nil
}

// catch is LState.PCall. first is s.keepError or s.noteError. handler, which may be nil, gets its result.
func (s *State) catch(l *vm.LState, args, results int, first, handler *vm.LFunction) error {
	outer, had := s.catcher, *hasHandler(l)
	from := registersInUse(l) - args - 1
	s.catcher = catcher{from, handler}
	err := l.PCall(args, results, first)
	if err != nil {
		closeUpvalues(l, from) // if the stack has overflowed, first was not called, and their values are lost
	}
	s.catcher, *hasHandler(l) = outer, had
	return err
}

// keepError is called where an error happens. It returns the error in Lua's words.
func keepError(s *State, l *vm.LState) int {
	closeUpvalues(l, s.catcher.from)
	v := l.Get(1)
	if text, ok := v.(vm.LString); ok && s.running != nil {
		v = vm.LString(s.running.names.plain(string(text)))
	}
	handler := s.catcher.handler
	if handler == nil {
		l.Push(v)
		return 1
	}
	l.Push(handler)
	l.Push(v)
	*hasHandler(l) = true // the handler may fail, too
	l.Call(1, 1)
	return 1
}
