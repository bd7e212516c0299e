package lua

import (
	"fmt"
	"strings"

	"github.com/rldb/rldb/lua/internal/compile"
	"github.com/rldb/rldb/lua/internal/vm"
)

// Script is a compiled script. Any number of States may run it at the same time.
type Script struct {
	main vm.Value
}

// Compile compiles a script for EVAL. The name is that of the script in errors.
func Compile(text, name string) (*Script, error) {
	p, err := compile.Compile(text, name)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", name, err)
	}
	return &Script{vm.Main(p)}, nil
}

// CompileLibrary compiles a library of functions, or a part of a script.
func CompileLibrary(text, name string) (*Script, error) { return Compile(text, name) }

func baseLoadString(l *vm.Machine) int {
	text := l.Str(1)
	return load(l, text, l.StrOr(2, text))
}

// baseLoad loads a script that a function returns in parts.
func baseLoad(l *vm.Machine) int {
	name, reader := l.StrOr(2, "=(load)"), l.Function(1)
	out := l.Buffer()
	for {
		length := out.Len()
		if part := l.Apply(reader); !out.WriteValue(part) && part != vm.Nil {
			l.Errorf("reader function must return a string")
		}
		if out.Len() == length {
			text, _ := out.Finish().Text()
			return load(l, text, name)
		}
	}
}

// load pushes a function that runs a script, or nil and the reason why it cannot be compiled.
func load(l *vm.Machine, text, name string) int {
	l.Spend(256 + 16*len(text))
	p, err := compile.Compile(text, chunkName(name, 60))
	if err != nil {
		return l.Push(vm.Nil) + l.PushString(chunkName(name, 80)+":"+err.Error())
	}
	return l.Push(l.Load(p))
}

// chunkName returns the name of a loaded script as errors show it, with fewer than size bytes.
func chunkName(name string, size int) string {
	switch {
	case strings.HasPrefix(name, "@") && len(name) > size-7:
		return "..." + name[len(name)-size+8:]
	case strings.HasPrefix(name, "="), strings.HasPrefix(name, "@"):
		return strings.Clone(name[1:min(len(name), size)])
	}
	line := name[:min(len(name), size-17)]
	if end := strings.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	if len(line) < len(name) {
		line += "..."
	}
	return `[string "` + line + `"]`
}
