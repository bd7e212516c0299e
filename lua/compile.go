package lua

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	vm "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// Script is a compiled script. Any number of States may run it at the same time.
type Script struct {
	proto *vm.FunctionProto
	names *names
}

// Compile compiles a script for EVAL. The name is that of the script in errors.
func Compile(text, name string) (*Script, error) {
	if err := checkSource(text, name); err != nil {
		return nil, err
	}
	if s, err := compile(text, name, text); err == nil {
		return s, nil
	}
	return compile(text, name, "") // it needs fewer variables
}

// CompileLibrary compiles a library of functions, or a part of a script.
func CompileLibrary(text, name string) (*Script, error) {
	if err := checkSource(text, name); err != nil {
		return nil, err
	}
	return compile(text, name, "")
}

// compile compiles a script. constant is its text if its global variables do not change: see constants.
func compile(text, name, constant string) (s *Script, err error) {
	defer func() {
		if p := recover(); p != nil { // the compiler has limits that it does not check
			s, err = nil, fmt.Errorf("%s:1: function or expression too complex", name)
		}
	}()
	chunk, err := parse.Parse(strings.NewReader(text), name)
	if err != nil {
		return nil, syntaxError(err, text, name)
	}
	chunk, names, err := rewrite(chunk, constant)
	if err != nil {
		return nil, fmt.Errorf("%s:1: %w", name, err)
	}
	proto, err := vm.Compile(chunk, name)
	if err != nil {
		return nil, syntaxError(err, text, name)
	}
	proto.IsVarArg &^= vm.VarArgNeedsArg
	if !strings.Contains(text, "arg") {
		dropArg(proto)
	}
	trim(proto)
	return &Script{proto, names}, nil
}

// trim frees the unused parts of the memory that the compiler has reserved for each function.
func trim(p *vm.FunctionProto) {
	p.Code = slices.Clone(p.Code)
	p.Constants = slices.Clone(p.Constants)
	p.DbgSourcePositions = slices.Clone(p.DbgSourcePositions)
	p.DbgCalls = append([]vm.DbgCall(nil), p.DbgCalls...) // Clone would keep the memory of an empty one
	for _, inner := range p.FunctionPrototypes {
		trim(inner)
	}
}

// dropArg makes functions with a variable number of arguments not put them into the table arg, which
// Lua 5.0 had. That takes longer than many scripts.
func dropArg(proto *vm.FunctionProto) {
	proto.IsVarArg &^= vm.VarArgNeedsArg
	for _, p := range proto.FunctionPrototypes {
		dropArg(p)
	}
}

// syntaxError returns an error in the form of Lua's.
func syntaxError(err error, text, name string) error {
	var parsed *parse.Error
	var compiled *vm.CompileError
	switch {
	case errors.As(err, &compiled):
		return fmt.Errorf("%s:%d: %s", name, compiled.Line, compiled.Message)
	case !errors.As(err, &parsed):
		return fmt.Errorf("%s:1: %w", name, err)
	case parsed.Pos.Line < 0:
		return fmt.Errorf("%s:%d: %s near '<eof>'", name, 1+strings.Count(text, "\n"), parsed.Message)
	}
	return fmt.Errorf("%s:%d: %s near '%s'", name, parsed.Pos.Line, parsed.Message, parsed.Token)
}
