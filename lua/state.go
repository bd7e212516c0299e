package lua

import (
	"math"
	"time"

	vm "github.com/yuin/gopher-lua"
)

// Host carries out what a script asks of the server.
type Host interface {
	// Call runs a command. The reply is in version 2 or 3 of the Redis protocol, and is valid until
	// the next call. An error ends the script, and Run returns it.
	Call(proto int, words [][]byte) (reply []byte, err error)
	// Allows reports whether the user may send a command. known is false if there is no such command.
	Allows(words [][]byte) (allowed, known bool)
	// Log writes a line to the server's log. level is one of the numbers redis.LOG_….
	Log(level int, text string)
}

// Run is one execution of a script.
type Run struct {
	Script     *Script
	Function   string // the function to call, if the script is a library
	Keys, Args [][]byte
	Host       Host
	Out        Output        // receives the result
	Limit      time.Duration // ends the script after this time
	Late       error         // what Run returns then
	Seed       uint64        // of math.random
}

// Error is an error that a script has not caught. Text begins with a code, such as ERR.
type Error struct {
	Text   string
	Source string // where it happened; "" if that is unknown
	Line   int
}

func (e *Error) Error() string { return e.Text }

// State is an interpreter. One goroutine may use it at a time, but any one may call Kill.
type State struct {
	l       *vm.LState
	meter   meter
	host    Host
	running *Script
	proto   int // of replies to redis.call

	random random
	words  [][]byte // of a command
	json   jsonOptions

	globals   *vm.LTable // the table behind _G
	loading   *vm.LTable // the global variables while a library is being loaded
	seen      *vm.LTable // the metatable that leads from _G to one of them
	ofGlobals *vm.LTable // the locked metatable of globals
	ofStrings *vm.LTable // the locked metatable of strings
	locked    map[*vm.LTable]*vm.LTable
	names     map[*vm.LFunction]string
	null      *vm.LUserData                // cjson.null
	bodies    map[*vm.LState]*vm.LFunction // the functions of the script's coroutines
	passOn    *vm.LFunction                // returns its arguments
	nested    int                          // coroutines that run within each other
	borders   borders                      // of large tables

	refuse, next, nextIndex, keepError, noteError *vm.LFunction
	helpers                                       map[string]*vm.LFunction // of rewrite

	libraries   map[*Script]*registration
	registering *registration // nil unless a library is being loaded

	catcher catcher // the innermost one
	raised  Error   // where the last error happened
}

// NewState returns an interpreter with all libraries.
func NewState() *State {
	s := &State{locked: map[*vm.LTable]*vm.LTable{}, names: map[*vm.LFunction]string{},
		bodies: map[*vm.LState]*vm.LFunction{}, libraries: map[*Script]*registration{}}
	s.l = vm.NewState(vm.Options{SkipOpenLibs: true, CallStackSize: maxCalls, MinimizeStackMemory: true,
		RegistrySize: 1024, RegistryMaxSize: maxValues, RegistryGrowStep: 8192})
	s.l.SetContext(&s.meter)
	s.meter.begin(time.Minute, ErrKilled)
	s.refuse = s.function("?", refuseChange)
	s.next = s.function("next", baseNext)
	s.nextIndex = s.function("?", nextIndex)
	s.keepError = s.function("?", keepError)
	s.noteError = s.function("?", noteError)
	s.null = s.l.NewUserData()
	s.openLibraries()
	script, err := CompileLibrary("return ...", "?")
	if err != nil {
		panic(err)
	}
	s.passOn = s.l.NewFunctionFromProto(script.proto)
	return s
}

// openLibraries makes the global variables.
func (s *State) openLibraries() {
	g := s.library(baseFunctions())
	s.globals = g
	g.RawSetString("next", s.next)
	g.RawSetString("_VERSION", vm.LString("Lua 5.1"))
	s.helpers = map[string]*vm.LFunction{concatName: s.function("concat", concat),
		loopNumberName: s.function("for", loopNumber), lengthName: s.function("length", length),
		moduloName: s.function("modulo", modulo)}

	maths := s.library(mathFunctions())
	maths.RawSetString("pi", vm.LNumber(math.Pi))
	maths.RawSetString("huge", vm.LNumber(math.Inf(1)))
	texts := s.lock(s.library(stringFunctions()))
	for name, t := range map[string]*vm.LTable{
		"math": s.lock(maths), "string": texts, "table": s.lock(s.library(tableFunctions())),
		"os": s.lock(s.library(map[string]function{"clock": osClock})), "redis": s.lock(s.redisLibrary()),
		"cjson": s.lock(s.jsonLibrary()), "cmsgpack": s.lock(s.packLibrary()), "struct": s.lock(s.library(structFunctions())),
		"bit": s.lock(s.library(bitFunctions())), "coroutine": s.lock(s.library(coroutineFunctions())),
	} {
		g.RawSetString(name, t)
	}

	ofStrings := s.library(stringArithmetic())
	ofStrings.RawSetString("__index", texts)
	s.l.SetMetatable(vm.LString(""), ofStrings)
	s.ofStrings = s.lock(ofStrings)

	missing := s.l.NewTable()
	missing.RawSetString("__index", s.function("?", missingGlobal))
	g.Metatable = missing
	s.ofGlobals = s.lock(missing)
	s.loading = s.l.NewTable()
	s.loading.RawSetString("redis", s.lock(s.loadingLibrary(missing)))
	s.loading.Metatable = missing
	shown := s.lock(g)
	s.seen = shown.Metatable.(*vm.LTable)
	g.RawSetString("_G", shown)
	s.l.Env = shown
}

// missingGlobal returns the helpers of rewrite, which no script can see, and refuses all other names.
func missingGlobal(s *State, l *vm.LState) int {
	name, _ := toString(l.Get(2))
	if f := s.helpers[name]; f != nil {
		l.Push(f)
		return 1
	}
	l.RaiseError("Script attempted to access nonexistent global variable '%s'", name)
	return 0
}

// started is the time from which os.clock counts.
var started = time.Now()

func osClock(_ *State, l *vm.LState) int { return push(l, time.Since(started).Seconds()) }

// Ended reports whether a limit, Kill or the Host has ended the last script. Then the State may still
// use much memory, and should be dropped.
func (s *State) Ended() bool { return s.meter.stop != nil }

// Kill ends the running script.
func (s *State) Kill() { s.meter.killed.Store(true) }

// Run runs a script, and writes its result to r.Out. It returns an *Error if the script has failed,
// and another error if something has ended it.
func (s *State) Run(r *Run) error {
	s.host = r.Host
	s.running = r.Script
	s.proto = 2
	s.json = defaultJSON
	s.random = random(r.Seed) & (1<<48 - 1)
	if r.Function != "" {
		library, err := s.register(r.Script, r.Limit, r.Late)
		if err != nil {
			return err
		}
		s.globals.RawSetString("KEYS", vm.LNil)
		s.globals.RawSetString("ARGV", vm.LNil)
		s.l.Push(library.callbacks[r.Function])
		s.l.Push(s.list(r.Keys))
		s.l.Push(s.list(r.Args))
	} else {
		s.globals.RawSetString("KEYS", s.list(r.Keys))
		s.globals.RawSetString("ARGV", s.list(r.Args))
		s.l.Push(s.l.NewFunctionFromProto(r.Script.proto))
	}
	s.meter.begin(r.Limit, r.Late)
	for _, words := range [...][][]byte{r.Keys, r.Args} {
		for _, word := range words {
			s.meter.long(len(word))
		}
	}
	err := s.catch(s.l, s.l.GetTop()-1, 1, s.noteError, nil)
	result := s.l.Get(-1)
	s.l.SetTop(0)
	clear(s.bodies)
	s.nested, s.borders = 0, borders{}
	switch {
	case s.meter.stop != nil:
		return s.meter.stop
	case err != nil:
		return s.failure(errorValue(err))
	}
	return s.write(r.Out, result)
}

// list makes an array of strings.
func (s *State) list(words [][]byte) *vm.LTable {
	t := s.l.CreateTable(len(words), 0)
	for i, word := range words {
		t.RawSetInt(i+1, vm.LString(word))
	}
	return t
}

// noteError is called where an error happens that the script does not catch. It notes the place.
func noteError(s *State, l *vm.LState) int {
	s.raised = Error{}
	for level := 1; level <= 2; level++ {
		at, ok := l.GetStack(level)
		if !ok {
			break
		}
		if _, err := l.GetInfo("Sl", at, vm.LNil); err == nil && at.CurrentLine > 0 {
			s.raised.Source, s.raised.Line = at.Source, at.CurrentLine
			break
		}
	}
	return keepError(s, l)
}

// failure returns the error for a value that the script has raised. It may be a table like those that
// redis.call raises.
func (s *State) failure(v vm.LValue) *Error {
	e := s.raised
	if t, ok := v.(*vm.LTable); ok {
		if text, ok := toString(t.RawGetString("err")); ok {
			e.Text = text
			return &e
		}
	}
	text, ok := toString(v)
	if !ok {
		text = v.String()
	}
	e.Text = "ERR " + s.running.names.plain(text)
	return &e
}
