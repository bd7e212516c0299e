package lua

import (
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/lua/internal/vm"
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
	// Cancel ends the script with ErrKilled when it becomes true. Unlike Kill, it also works if that happens before the
	// script begins. It may be nil.
	Cancel *atomic.Bool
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
	l       *vm.Machine
	globals *vm.Table
	host    Host
	proto   int // of replies to redis.call

	random random
	words  [][]byte // of a command
	json   jsonOptions

	libraries   map[*Script]*registration
	registering *registration // nil unless a library is being loaded
}

// NewState returns an interpreter with all libraries.
func NewState() *State {
	s := &State{l: vm.New()}
	s.globals = newGlobals(s.l)
	s.l.Owner, s.l.Globals, s.l.StringMeta = s, s.globals, shared().ofStrings
	return s
}

// stateOf returns the State that runs a library function.
func stateOf(l *vm.Machine) *State { return l.Owner.(*State) }

// Ended reports whether a limit, Kill or the Host has ended the last script. The State can run other scripts all the
// same.
func (s *State) Ended() bool { return s.l.Stopped() != nil }

// Kill ends the running script.
func (s *State) Kill() { s.l.Kill() }

// Run runs a script, and writes its result to r.Out. It returns an *Error if the script has failed,
// and another error if something has ended it.
func (s *State) Run(r *Run) error {
	s.host, s.l.Cancel = r.Host, r.Cancel
	s.proto = 2
	s.json = defaultJSON
	s.random = random(r.Seed) & (1<<48 - 1)
	if r.Function != "" {
		return s.runFunction(r)
	}
	l := s.l
	l.Begin(limits(r.Limit, r.Late), vm.Nil, 0)
	l.Lend() // the global variables and the libraries are read-only
	defer l.Reclaim()
	keys, args := s.globals.Place(keysPlace), s.globals.Place(argsPlace)
	err := s.run(r, func() vm.Value {
		*keys = list(l, r.Keys)
		*args = list(l, r.Args)
		return l.Apply(r.Script.main)
	})
	*keys, *args = vm.Nil, vm.Nil
	return err
}

// runFunction calls a function of a library. The memory that the library keeps counts for each of its calls.
func (s *State) runFunction(r *Run) error {
	library, err := s.register(r.Script, r.Limit, r.Late)
	if err != nil {
		return err
	}
	l := s.l
	l.Begin(limits(r.Limit, r.Late), library.callbacks.Value(), library.used)
	err = s.run(r, func() vm.Value {
		l.Push(library.callbacks.Field(r.Function))
		l.Push(list(l, r.Keys))
		l.Push(list(l, r.Args))
		l.Call(2, 1)
		return l.Pop()
	})
	library.used = l.Used()
	if s.Ended() { // its variables may be half changed, or too large
		delete(s.libraries, r.Script)
	}
	return err
}

// run writes the result of a call.
func (s *State) run(r *Run, call func() vm.Value) error {
	var unwritten error
	failure := s.l.Run(func() {
		result := call()
		w := resultWriter{l: s.l, out: r.Out, proto: s.proto}
		unwritten = w.write(result)
	})
	if cap(s.words) > keptWords {
		s.words = nil
	}
	if err := s.outcome(failure); err != nil {
		return err
	}
	return unwritten
}

// keptWords is the length of the longest command whose memory a State keeps.
const keptWords = 1024

// list makes an array of strings.
func list(l *vm.Machine, words [][]byte) vm.Value {
	l.Hold()
	t := l.NewTable(len(words), 0)
	for i, word := range words {
		l.SetElement(t, i+1, l.NewBytes(word))
	}
	l.Release()
	return t.Value()
}

// outcome returns the error of a script that has returned, failed or was ended. The value that it has raised may be a
// table like those that redis.call raises.
func (s *State) outcome(failure *vm.Failure) error {
	if failure == nil {
		return s.l.Stopped()
	}
	e := &Error{Source: failure.Source, Line: failure.Line}
	if t := failure.Value.Table(); t != nil {
		if text, ok := t.Field("err").ToString(); ok {
			e.Text = text
			return e
		}
	}
	e.Text = "ERR " + plainText(failure.Value)
	return e
}
