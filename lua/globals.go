package lua

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rldb/rldb/lua/internal/vm"
)

// functions are the functions of a library, by name.
type functions map[string]vm.Native

// library makes a table of functions.
func library(l *vm.Machine, all functions) *vm.Table {
	t := l.NewTable(0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		l.SetField(t, name, l.Bind(all[name]))
	}
	return t
}

// environment has the tables that all States share. They are locked, so no script can change what others use.
type environment struct {
	globals   *vm.Table // all global variables but _G, KEYS and ARGV
	loading   *vm.Table // the global variables while a library is being loaded
	ofStrings *vm.Table // the metatable of strings
}

var shared = sync.OnceValue(func() *environment {
	l := vm.New()
	missing := library(l, functions{"__index": missingGlobal})
	g := library(l, baseFunctions())
	g.SetMetatable(missing)
	l.SetField(g, "next", vm.NextFunction)
	l.SetField(g, "_VERSION", vm.String("Lua 5.1"))
	add := func(name string, t *vm.Table) *vm.Table {
		l.SetField(g, name, t.Value())
		return t
	}
	maths := add("math", library(l, mathFunctions()))
	l.SetField(maths, "pi", vm.Number(math.Pi))
	l.SetField(maths, "huge", vm.Number(math.Inf(1)))
	texts := add("string", library(l, stringFunctions()))
	redis := add("redis", redisLibrary(l))
	add("table", library(l, tableFunctions()))
	add("os", library(l, functions{"clock": osClock}))
	add("cjson", jsonLibrary(l))
	add("cmsgpack", packLibrary(l))
	add("struct", library(l, structFunctions()))
	add("bit", library(l, bitFunctions()))
	add("coroutine", library(l, coroutineFunctions()))

	limited := loadingLibrary(l, redis)
	limited.SetMetatable(missing)
	loading := tagged(l, "redis", limited.Value()).Table()
	loading.SetMetatable(missing)
	return &environment{g.Share(), loading.Share(), tagged(l, "__index", texts.Value()).Table().Share()}
})

// The places of KEYS and ARGV among the global variables.
const (
	keysPlace = iota
	argsPlace
)

// newGlobals returns the global variables of one State.
func newGlobals(l *vm.Machine) *vm.Table {
	common := shared().globals
	g := l.NewTable(0, 64)
	for i, name := range [...]string{keysPlace: "KEYS", argsPlace: "ARGV"} {
		l.SetField(g, name, vm.True)
		*g.Place(i) = vm.Nil
	}
	l.SetField(g, "_G", g.Value())
	for name, v := range l.Fields(common) {
		l.Set(g, name, v)
	}
	g.SetMetatable(common.Metatable())
	g.Lock()
	return g
}

// missingGlobal is the metamethod __index of the global variables.
func missingGlobal(l *vm.Machine) int {
	name, ok := l.Arg(2).ToString()
	if !ok {
		l.Errorf("Second argument to luaProtectedTableError must be a string or number")
	}
	l.Errorf("Script attempted to access nonexistent global variable '%s'", name)
	return 0
}

// started is the time from which os.clock counts.
var started = time.Now()

func osClock(l *vm.Machine) int { return l.PushNumber(time.Since(started).Seconds()) }
