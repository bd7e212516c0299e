package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/cli"
)

// names are the names that exist, by kind.
type names struct {
	files     []string
	tests     map[string]bool // each by its name, and after its folder and a space
	figures   map[string]bool // of INFO and of the metrics
	code      map[string]bool // package.name and type.member
	dataFiles map[string]bool // strings such as "cluster.state"
	settings  string          // the help
}

var (
	testFunc = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	figure   = regexp.MustCompile(`"(rldb_\w+)"`)
	fileName = regexp.MustCompile(`"(\w+\.\w+)"`)
)

// readNames reads the module's files.
func readNames(t *testing.T) names {
	t.Helper()
	n := names{
		tests: map[string]bool{}, figures: map[string]bool{}, code: map[string]bool{}, dataFiles: map[string]bool{},
		settings: conf.Help(),
	}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != "." && strings.ContainsAny(d.Name()[:1], "._"): // as the go command does
			return filepath.SkipDir
		}
		n.files = append(n.files, filepath.ToSlash(path))
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if strings.HasSuffix(path, "_test.go") {
			n.addTests(filepath.Dir(path), text)
			return nil
		}
		collect(n.figures, figure, text)
		collect(n.dataFiles, fileName, text)
		return n.addCode(path, text)
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// addTests adds the tests of a file in a folder. The root folder is called main.
func (n *names) addTests(folder string, text []byte) {
	if folder == "." {
		folder = "main"
	}
	for _, m := range testFunc.FindAllSubmatch(text, -1) {
		n.tests[string(m[1])] = true
		n.tests[filepath.ToSlash(folder)+" "+string(m[1])] = true
	}
}

// addCode adds the functions, types, methods and fields that a file declares.
func (n *names) addCode(path string, text []byte) error {
	file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch x := node.(type) {
		case *ast.FuncDecl:
			owner := file.Name.Name
			if x.Recv != nil {
				owner = strings.TrimPrefix(types.ExprString(x.Recv.List[0].Type), "*")
			}
			n.code[owner+"."+x.Name.Name] = true
			return false
		case *ast.ValueSpec:
			n.addNames(file.Name.Name, x.Names)
		case *ast.TypeSpec:
			n.code[file.Name.Name+"."+x.Name.Name] = true
			for _, field := range fieldsOf(x.Type) {
				n.addNames(x.Name.Name, field.Names)
			}
		}
		return true
	})
	return nil
}

func (n *names) addNames(owner string, list []*ast.Ident) {
	for _, name := range list {
		n.code[owner+"."+name.Name] = true
	}
}

// fieldsOf returns the fields of a struct, or the methods of an interface.
func fieldsOf(x ast.Expr) []*ast.Field {
	switch x := x.(type) {
	case *ast.StructType:
		return x.Fields.List
	case *ast.InterfaceType:
		return x.Methods.List
	}
	return nil
}

// collect adds all matches of a pattern in a text.
func collect(into map[string]bool, pattern *regexp.Regexp, text []byte) {
	for _, m := range pattern.FindAllSubmatch(text, -1) {
		into[string(m[1])] = true
	}
}

// pages returns the README, the changelog and all pages under docs.
func (n *names) pages() []string {
	pages := []string{"README.md", "CHANGELOG.md"}
	for _, file := range n.files {
		if strings.HasPrefix(file, "docs/") && strings.HasSuffix(file, ".md") {
			pages = append(pages, file)
		}
	}
	return pages
}

// hasFigure reports whether INFO or a metric has a name. Metrics that count have the suffix _total.
func (n *names) hasFigure(name string) bool {
	return n.figures[name] || n.figures[strings.TrimSuffix(name, "_total")] || strings.HasPrefix(name, "rldb_peer_")
}

// hasFile reports whether a file exists. Its name may leave out the first folders.
func (n *names) hasFile(name string) bool {
	return slices.ContainsFunc(n.files, func(f string) bool { return f == name || strings.HasSuffix(f, "/"+name) })
}

// hasSetting reports whether a flag exists, of rldb, of a subcommand or of redis-benchmark.
func (n *names) hasSetting(name string) bool {
	return name == "threads" || slices.Contains(cli.Flags(), name) ||
		regexp.MustCompile(`(?m)^  --(\S+ --)?`+name+`[ ,]`).MatchString(n.settings)
}

// hasCode reports whether a name such as worker.Do or remote.Client.Write is declared, or is that of a file.
func (n *names) hasCode(name string) bool {
	parts := strings.Split(name, ".")
	for i := 1; i < len(parts); i++ {
		if !n.code[parts[i-1]+"."+parts[i]] {
			return n.hasFile(name) || n.dataFiles[name]
		}
	}
	return true
}

// hasTests reports whether a package has all tests of a list such as "`ring` TestOne, TestTwo".
func (n *names) hasTests(list string) bool {
	folder, tests, _ := strings.Cut(list, " ")
	for test := range strings.SplitSeq(tests, ", ") {
		if !n.tests[strings.Trim(folder, "`")+" "+test] {
			return false
		}
	}
	return true
}

// TestDocs checks that everything that the documentation names exists.
func TestDocs(t *testing.T) {
	n := readNames(t)
	for _, page := range n.pages() {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, check := range []struct {
			kind    string
			pattern string
			exists  func(name string) bool
		}{
			{"link", `\]\(([^)\s]+)\)`, func(link string) bool { return linkLeads(page, link) }},
			{"file", "`([\\w./]+\\.go)`", n.hasFile},
			{"test", `\b(Test[A-Z]\w+)`, func(name string) bool { return n.tests[name] }},
			{"package with the tests", "(`[\\w/]+` Test\\w+(?:, Test\\w+)*)", n.hasTests},
			{"setting", "`--([a-z][a-z-]+)[ `]", n.hasSetting},
			{"figure", `\b(rldb_[a-z_]+[a-z])\b`, n.hasFigure},
			{"function or type", "`((?:[a-zA-Z]\\w*\\.)+[a-zA-Z]\\w*)`",
				func(name string) bool { return !strings.HasPrefix(page, "docs/internals/") || n.hasCode(name) }},
		} {
			for _, m := range regexp.MustCompile(check.pattern).FindAllStringSubmatch(string(text), -1) {
				if !check.exists(m[1]) {
					t.Errorf("%s: there is no %s %s", page, check.kind, m[1])
				}
			}
		}
	}
}

// linkLeads reports whether a link of a page leads to a file, and to a heading in it if it names one.
// Links to other sites are not followed.
func linkLeads(page, link string) bool {
	if strings.Contains(link, "://") {
		return true
	}
	file, anchor, _ := strings.Cut(link, "#")
	if file == "" {
		file = page
	} else {
		file = filepath.Join(filepath.Dir(page), file)
	}
	text, err := os.ReadFile(file)
	return err == nil && (anchor == "" || slices.Contains(anchors(string(text)), anchor))
}

var (
	heading     = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N}\- _]`)
)

// anchors are the names by which links lead to a page's headings.
func anchors(page string) (all []string) {
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		name := notInAnchor.ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, strings.ReplaceAll(name, " ", "-"))
	}
	return all
}

// TestDocsFindsFaults checks that TestDocs notices names that do not exist.
func TestDocsFindsFaults(t *testing.T) {
	for link, leads := range map[string]bool{
		"docs/limits.md": true, "docs/limits.md#data-on-one-node": true, "#start": true, "https://example.org/x": true,
		"docs/nosuchpage.md": false, "docs/limits.md#no-such-heading": false, "#no-such-heading": false,
	} {
		if linkLeads("README.md", link) != leads {
			t.Errorf("%s: leads %v", link, !leads)
		}
	}
	n := readNames(t)
	for name, found := range map[string]bool{
		"tls-cert": n.hasSetting("tls-cert"), "cluster": n.hasSetting("cluster"), "worker.Do": n.hasCode("worker.Do"),
		"`main` TestDocs":            n.hasTests("`main` TestDocs, TestDocsFindsFaults"),
		"resp/session.go":            n.hasFile("resp/session.go"),
		"rldb_hints_delivered_total": n.hasFigure("rldb_hints_delivered_total"),
		"rldb_read_repairs":          n.figures["rldb_read_repairs"], "TestDocs": n.tests["TestDocs"],
		"docs/internals/consensus.md": slices.Contains(n.pages(), "docs/internals/consensus.md"),
	} {
		if !found {
			t.Errorf("%s is not found", name)
		}
	}
	if n.hasSetting("tls") || n.hasCode("worker.NoSuchMethod") || n.hasCode("Session.Do") ||
		n.hasFile("nosuchfile.go") || n.figures["rldb_no_such_figure"] || n.hasTests("`ring` TestDocs") {
		t.Error("a name that does not exist is taken for one that does")
	}
}
