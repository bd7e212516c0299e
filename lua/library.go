package lua

import (
	"errors"
	"strings"
	"time"

	vm "github.com/yuin/gopher-lua"
)

// Function describes a function that a library has registered.
type Function struct {
	Name        string
	Description string // "" if there is none
	Flags       []string
}

// registration collects the functions that a library registers.
type registration struct {
	functions []Function
	callbacks map[string]*vm.LFunction
}

const (
	loadTime = 500 * time.Millisecond
	// maxLibraries is the most libraries whose functions a State keeps.
	maxLibraries = 100
)

// errLoadTime ends a library that does not stop loading.
var errLoadTime = errors.New("ERR FUNCTION LOAD timeout")

// Functions runs a library, and returns the functions that it registers. An *Error has the text that
// the library has raised. The host only has to write to the log.
func (s *State) Functions(library *Script, host Host) ([]Function, error) {
	s.host = host
	r, err := s.register(library, loadTime, errLoadTime)
	if err != nil {
		return nil, err
	}
	return r.functions, nil
}

// register runs a library, unless this State has done so before. limit and late are those of a Run.
func (s *State) register(library *Script, limit time.Duration, late error) (*registration, error) {
	if r := s.libraries[library]; r != nil {
		return r, nil
	}
	r := &registration{callbacks: map[string]*vm.LFunction{}}
	s.registering, s.running = r, library
	s.seen.RawSetString("__index", s.loading)
	defer func() {
		s.registering = nil
		s.seen.RawSetString("__index", s.globals)
	}()
	s.meter.begin(limit, late)
	s.l.Push(s.l.NewFunctionFromProto(library.proto))
	err := s.catch(s.l, 0, 0, s.noteError, nil)
	s.l.SetTop(0)
	switch {
	case s.meter.stop != nil:
		return nil, s.meter.stop
	case err != nil:
		return nil, s.failure(errorValue(err))
	}
	if len(s.libraries) >= maxLibraries {
		clear(s.libraries)
	}
	s.libraries[library] = r
	return r, nil
}

// loadingLibrary returns the table redis that a library sees while it is being loaded. missing is the
// metatable that refuses unknown names.
func (s *State) loadingLibrary(missing *vm.LTable) *vm.LTable {
	t := s.library(map[string]function{"log": redisLog, "register_function": redisRegister})
	all := s.redisLibrary()
	for _, name := range [...]string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"} {
		t.RawSetString(name, all.RawGetString(name))
	}
	t.Metatable = missing
	return t
}

// redisRegister is redis.register_function. Its arguments are a name and a function, or a table.
func redisRegister(s *State, l *vm.LState) int {
	if s.registering == nil { // a function of the library has kept the table
		return s.refuseCall(l, "redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var callback vm.LValue
	switch l.GetTop() {
	case 1:
		t, ok := l.Get(1).(*vm.LTable)
		if !ok {
			return s.refuseCall(l, "calling redis.register_function with a single argument is only applicable to Lua table "+
				"(representing named arguments).")
		}
		f, callback = s.namedArguments(l, t)
	case 2:
		name, ok := toString(l.Get(1))
		if !ok {
			return s.refuseCall(l, "first argument to redis.register_function must be a string")
		}
		f.Name, callback = name, l.Get(2)
		if callback.Type() != vm.LTFunction {
			return s.refuseCall(l, "second argument to redis.register_function must be a function")
		}
	default:
		return s.refuseCall(l, "wrong number of arguments to redis.register_function")
	}
	switch r := s.registering; {
	case !ValidName(f.Name):
		s.refuseCall(l, "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long")
	case r.callbacks[f.Name] != nil:
		s.refuseCall(l, "Function already exists in the library")
	default:
		r.callbacks[f.Name] = callback.(*vm.LFunction)
		r.functions = append(r.functions, f)
	}
	return 0
}

// refuseCall raises an error with the code ERR.
func (s *State) refuseCall(l *vm.LState, why string) int {
	return s.answer(l, s.failed("ERR "+why), true)
}

// namedArguments reads the table that describes a function.
func (s *State) namedArguments(l *vm.LState, t *vm.LTable) (f Function, callback vm.LValue) {
	t.ForEach(func(k, v vm.LValue) {
		text, isText := toString(v)
		switch name, _ := toString(k); name {
		case "function_name":
			f.Name = text
			if !isText {
				s.refuseCall(l, "function_name argument given to redis.register_function must be a string")
			}
		case "description":
			f.Description = text
			if !isText {
				s.refuseCall(l, "description argument given to redis.register_function must be a string")
			}
		case "callback":
			callback = v
			if v.Type() != vm.LTFunction {
				s.refuseCall(l, "callback argument given to redis.register_function must be a function")
			}
		case "flags":
			f.Flags = s.flags(l, v)
		default:
			s.refuseCall(l, "unknown argument given to redis.register_function")
		}
	})
	if f.Name == "" {
		s.refuseCall(l, "redis.register_function must get a function name argument")
	}
	if callback == nil {
		s.refuseCall(l, "redis.register_function must get a callback argument")
	}
	return f, callback
}

func (s *State) flags(l *vm.LState, v vm.LValue) (all []string) {
	t, ok := v.(*vm.LTable)
	if !ok {
		s.refuseCall(l, "flags argument to redis.register_function must be a table representing function flags")
	}
	for i := 1; t.RawGetInt(i) != vm.LNil; i++ {
		flag, _ := toString(t.RawGetInt(i))
		if !KnownFlag(flag) {
			s.refuseCall(l, "unknown flag given")
		}
		all = append(all, flag)
	}
	return all
}

// ValidName reports whether a library or a function may have a name.
func ValidName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	return name != "" && strings.Trim(name, allowed) == ""
}
