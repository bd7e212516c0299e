package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

const module = "github.com/rldb/rldb"

// dropped is a dependency of 0.2.0 that the working tree does not have. No exported declaration uses its types, so they
// stay unknown.
const dropped = "github.com/yuin/gopher-lua"

// loader type-checks the declarations of one version of the module, which is much faster than compiling it. The types
// of other modules come from the compiled packages that the working tree uses.
type loader struct {
	positions *token.FileSet
	files     map[string][]*ast.File    // by import path
	checked   map[string]*types.Package // by import path
	external  types.Importer
}

// loadCommit returns the importable packages of a commit of the repository in root.
func loadCommit(root, commit string) (*apidiff.Module, error) {
	archive, err := output(root, "git", "archive", "--format=zip", "-0", commit, "*.go")
	if err != nil {
		return nil, fmt.Errorf("commit %s is needed: use a clone with the whole history (git fetch --unshallow): %w",
			commit, err)
	}
	tree, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, err
	}
	return load(root, tree)
}

// load returns the importable packages of a source tree. The module in root provides its dependencies.
func load(root string, tree fs.FS) (*apidiff.Module, error) {
	l := &loader{
		positions: token.NewFileSet(),
		files:     map[string][]*ast.File{},
		checked:   map[string]*types.Package{},
	}
	if err := l.parse(tree); err != nil {
		return nil, err
	}
	if err := l.findExternal(root); err != nil {
		return nil, err
	}
	m := &apidiff.Module{Path: module}
	for _, name := range slices.Sorted(maps.Keys(l.files)) {
		if strings.Contains(name+"/", "/internal/") {
			continue
		}
		p, err := l.Import(name)
		if err != nil {
			return nil, err
		}
		m.Packages = append(m.Packages, p)
	}
	if len(m.Packages) == 0 {
		return nil, errors.New("no importable package was found")
	}
	return m, nil
}

// parse reads the Go files that are built on this system, except tests and programs.
func (l *loader) parse(tree fs.FS) error {
	system := build.Default
	system.OpenFile = func(name string) (io.ReadCloser, error) { return tree.Open(name) }
	return fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case d.IsDir() && (d.Name() == "testdata" || strings.ContainsAny(d.Name()[:1], "._")):
			return fs.SkipDir
		case d.IsDir() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		if built, err := system.MatchFile(path.Dir(name), d.Name()); !built {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(l.positions, name, text, parser.SkipObjectResolution)
		if err == nil && file.Name.Name != "main" {
			pkg := path.Join(module, path.Dir(name))
			l.files[pkg] = append(l.files[pkg], file)
		}
		return err
	})
}

// findExternal asks the go command for the compiled form of all imports from outside the module.
func (l *loader) findExternal(root string) error {
	imports := map[string]bool{"unsafe": true} // without arguments, go list would compile the package in root
	for _, files := range l.files {
		for _, file := range files {
			for _, spec := range file.Imports {
				if name := strings.Trim(spec.Path.Value, `"`); l.files[name] == nil && !strings.HasPrefix(name, dropped) {
					imports[name] = true
				}
			}
		}
	}
	args := []string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}
	list, err := output(root, "go", slices.AppendSeq(args, maps.Keys(imports))...)
	if err != nil {
		return err
	}
	compiled := map[string]string{}
	for line := range strings.Lines(string(list)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[name] = file
	}
	l.external = importer.ForCompiler(l.positions, "gc", func(name string) (io.ReadCloser, error) {
		return os.Open(compiled[name])
	})
	return nil
}

// Import implements types.Importer.
func (l *loader) Import(name string) (*types.Package, error) {
	if l.files[name] == nil {
		return l.external.Import(name)
	}
	if p, seen := l.checked[name]; seen {
		if p == nil {
			return nil, fmt.Errorf("%s has errors, or imports itself", name)
		}
		return p, nil
	}
	l.checked[name] = nil
	var errs []error
	config := types.Config{Importer: l, IgnoreFuncBodies: true, Error: func(err error) {
		if !strings.Contains(err.Error(), "could not import "+dropped) {
			errs = append(errs, err)
		}
	}}
	p, _ := config.Check(name, l.positions, l.files[name], nil) // errs has its errors
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	l.checked[name] = p
	return p, nil
}

// output runs a program in dir. An error includes the program's own message.
func output(dir, program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("%s %s: %s", program, args[0], bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}
