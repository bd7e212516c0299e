package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	const released = "package p\ntype T struct{ A int }\nfunc (T) M() {}\nfunc F() {}\n"
	root := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module "+module+"\n")
	write("p/p.go", released)
	write("internal/q/q.go", "package q\nfunc F() {}\n")
	write("main.go", "package main\nfunc F() {}\n")
	for _, args := range []string{"init", "add .", "-c user.name=test -c user.email=test commit --no-gpg-sign -m release"} {
		if _, err := output(root, "git", strings.Fields(args)...); err != nil {
			t.Fatal(err)
		}
	}
	// Other modules cannot import these two.
	write("internal/q/q.go", "package q\n")
	write("main.go", "package main\n")

	without := func(text string) string { return strings.Replace(released, text, "", 1) }
	for _, test := range []struct{ name, code, commit, broken, want string }{
		{"no change", released, "HEAD", "", "<nil>"},
		{"a new name", released + "func G() {}", "HEAD", "", "<nil>"},
		{"an alias", strings.ReplaceAll(released, "T", "U") + "type T = U", "HEAD", "", "<nil>"},
		{"a removed function", without("func F() {}"), "HEAD", "", "incompatible with 1: p.F: removed"},
		{"a removed method", without("func (T) M() {}"), "HEAD", "", "p.T.M: removed"},
		{"a removed field", without("A int"), "HEAD", "", "p.T.A: removed"},
		{"a listed change", without("func F() {}"), "HEAD", "# why\n\np.F: removed\n", "<nil>"},
		{"a stale line", released, "HEAD", "p.F: removed\n", "no longer true: p.F: removed"},
		{"a missing commit", released, "9081ae3", "", "use a clone with the whole history"},
		{"a type error", released + "var V Unknown", "HEAD", "", "was not checked"},
	} {
		write("p/p.go", test.code)
		err := check(root, []release{{"1", test.commit, test.broken}})
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %s", test.name, err, test.want)
		}
	}
}
