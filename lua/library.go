package lua

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/rldb/rldb/lua/internal/vm"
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
	callbacks *vm.Table // by name; its elements are the descriptions, so that the meter sees them
	used      int       // the memory of the library's values, with garbage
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
	l, r := s.l, new(registration)
	s.registering, l.Globals = r, shared().loading
	defer func() { s.registering, l.Globals = nil, s.globals }()
	l.Begin(limits(limit, late), vm.Nil, 0)
	err := s.outcome(l.Run(func() {
		r.callbacks = l.NewTable(0, 0)
		l.Push(r.callbacks.Value())
		l.Apply(library.main)
	}))
	if err != nil {
		return nil, err
	}
	if s.libraries == nil || len(s.libraries) >= maxLibraries {
		s.libraries = map[*Script]*registration{}
	}
	r.used = l.Used()
	s.libraries[library] = r
	return r, nil
}

// loadingLibrary returns the table redis that a library sees while it is being loaded. all is the usual one.
func loadingLibrary(l *vm.Machine, all *vm.Table) *vm.Table {
	t := library(l, functions{"log": redisLog, "register_function": redisRegister})
	for _, name := range [...]string{"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING", "REDIS_VERSION", "REDIS_VERSION_NUM"} {
		l.SetField(t, name, all.Field(name))
	}
	return t
}

// redisRegister is redis.register_function. Its arguments are a name and a function, or a table.
func redisRegister(l *vm.Machine) int {
	r := stateOf(l).registering
	if r == nil { // a function of the library has kept the table
		return refuseCall(l, "redis.register_function can only be called on FUNCTION LOAD command")
	}
	var f Function
	var callback vm.Value
	switch l.Top() {
	case 1:
		t := l.Arg(1).Table()
		if t == nil {
			return refuseCall(l, "calling redis.register_function with a single argument is only applicable to Lua table "+
				"(representing named arguments).")
		}
		f, callback = namedArguments(l, t)
	case 2:
		name, ok := l.Arg(1).ToString()
		if !ok {
			return refuseCall(l, "first argument to redis.register_function must be a string")
		}
		f.Name, callback = name, l.Arg(2)
		if callback.Kind() != vm.KindFunction {
			return refuseCall(l, "second argument to redis.register_function must be a function")
		}
	default:
		return refuseCall(l, "wrong number of arguments to redis.register_function")
	}
	switch {
	case !ValidName(f.Name):
		refuseCall(l, "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long")
	case l.Get(r.callbacks, vm.String(f.Name)) != vm.Nil:
		refuseCall(l, "Function already exists in the library")
	default:
		l.Set(r.callbacks, vm.String(f.Name), callback)
		l.SetElement(r.callbacks, len(r.functions)+1, vm.String(f.Description))
		r.functions = append(r.functions, f)
	}
	return 0
}

// refuseCall raises an error with the code ERR.
func refuseCall(l *vm.Machine, why string) int {
	return answer(l, failed(l, "ERR "+why), true)
}

// namedArguments reads the table that describes a function.
func namedArguments(l *vm.Machine, t *vm.Table) (f Function, callback vm.Value) {
	for k, v := range l.Fields(t) {
		text, isText := v.ToString()
		switch name, _ := k.ToString(); name {
		case "function_name":
			f.Name = text
			if !isText {
				refuseCall(l, "function_name argument given to redis.register_function must be a string")
			}
		case "description":
			f.Description = text
			if !isText {
				refuseCall(l, "description argument given to redis.register_function must be a string")
			}
		case "callback":
			callback = v
			if v.Kind() != vm.KindFunction {
				refuseCall(l, "callback argument given to redis.register_function must be a function")
			}
		case "flags":
			f.Flags = flagsOf(l, v)
		default:
			refuseCall(l, "unknown argument given to redis.register_function")
		}
	}
	if f.Name == "" {
		refuseCall(l, "redis.register_function must get a function name argument")
	}
	if callback == vm.Nil {
		refuseCall(l, "redis.register_function must get a callback argument")
	}
	return f, callback
}

func flagsOf(l *vm.Machine, v vm.Value) (all []string) {
	t := v.Table()
	if t == nil {
		refuseCall(l, "flags argument to redis.register_function must be a table representing function flags")
	}
	for i := 1; t.Element(i) != vm.Nil; i++ {
		flag, _ := t.Element(i).ToString()
		if !KnownFlag(flag) {
			refuseCall(l, "unknown flag given")
		}
		l.Spend(len(flag))
		if !slices.Contains(all, flag) {
			all = append(all, flag)
		}
	}
	return all
}

// ValidName reports whether a library or a function may have a name.
func ValidName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
	return name != "" && strings.Trim(name, allowed) == ""
}
