package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// maxAssigned is the number of values that one statement may assign. The results of a single call are not limited.
const maxAssigned = 3

// TestOneStatementALine checks every Go file of the module with packedLines.
func TestOneStatementALine(t *testing.T) {
	checked := 0
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		// The go command ignores these directories, and tests create and remove some while this one runs.
		if d.IsDir() && path != "." && strings.ContainsAny(d.Name()[:1], "._") {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(path, ".go") {
			return nil
		}
		checked++
		for _, finding := range packedLines(t, path, nil) {
			t.Error(finding)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if checked < 100 {
		t.Fatalf("only %d files were found", checked)
	}
}

func TestPackedLines(t *testing.T) {
	tests := []struct{ code, want string }{
		{"if err := f(); err != nil {}", ""},
		{"switch x := f(); {}", ""},
		{"for i = 0; i < 3; i++ {}", ""},
		{"a, b, c = 1, 2, 3", ""},
		{"a, b, c, d := f()", ""},
		{"if mu.Unlock(); left > 0 {}", "a header may only declare variables"},
		{"if n++; n > 0 {}", "a header may only declare variables"},
		{"if a {} else if err = f(); err != nil {}", "a header may only declare variables"},
		{"switch f(); {}", "a header may only declare variables"},
		{"switch x = f(); x.(type) {}", "a header may only declare variables"},
		{"a, b, c, d = 1, 2, 3, 4", "assigns 4 values"},
		{"a, b, c, d := 1, 2, 3, 4", "assigns 4 values"},
		{"go func() { f(); g() }()", "two statements share a line"},
		{"switch { case a: f(); g() }", "two statements share a line"},
		{"select { case <-c: f(); g() }", "two statements share a line"},
	}
	for _, tt := range tests {
		got := strings.Join(packedLines(t, "x.go", "package x\nfunc _() {\n"+tt.code+"\n}"), "\n")
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: found %q, want %q", tt.code, got, tt.want)
		}
	}
}

// packedLines describes the lines of a file that do more than one thing. If source is nil, the file is read.
func packedLines(t *testing.T, path string, source any) []string {
	t.Helper()
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var findings []string
	report := func(n ast.Node, text string) {
		findings = append(findings, fmt.Sprintf("%s: %s", files.Position(n.Pos()), text))
	}
	checkHeader := func(init ast.Stmt) {
		assign, ok := init.(*ast.AssignStmt)
		declares := ok && assign.Tok == token.DEFINE
		if init != nil && !declares {
			report(init, "a header may only declare variables: put this statement on its own line")
		}
	}
	checkList := func(list []ast.Stmt) {
		for i := 1; i < len(list); i++ {
			if files.Position(list[i-1].End()).Line == files.Position(list[i].Pos()).Line {
				report(list[i], "two statements share a line")
			}
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.IfStmt:
			checkHeader(n.Init)
		case *ast.SwitchStmt:
			checkHeader(n.Init)
		case *ast.TypeSwitchStmt:
			checkHeader(n.Init)
		case *ast.BlockStmt:
			checkList(n.List)
		case *ast.CaseClause:
			checkList(n.Body)
		case *ast.CommClause:
			checkList(n.Body)
		case *ast.AssignStmt:
			if len(n.Rhs) > maxAssigned {
				report(n, fmt.Sprintf("this statement assigns %d values: split it", len(n.Rhs)))
			}
		}
	}
	return findings
}
