// Command apicheck checks with apidiff that the Go API of every release still compiles. It reads the releases from git,
// so it needs a clone with the whole history. Run it with "make api", or as
//
//	go run -C internal/apicheck .
//
// The working tree must have no incompatible change against 0.2.0. Against 0.1.0 it must have exactly the changes in
// broken-0.1.0.txt. Only packages that other modules can import are compared, with the files of the current system.
//
// To rename an exported name, keep the old one as a deprecated alias or wrapper.
package main

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

//go:embed broken-0.1.0.txt
var brokenSinceFirst string

// release is a version whose API must keep working.
type release struct {
	version string
	commit  string
	broken  string // the accepted incompatible changes, one a line; a comment begins with #
}

var releases = []release{
	{"0.1.0", "9081ae3", brokenSinceFirst},
	{"0.2.0", "86c9542", ""},
}

func main() {
	if err := check("../..", releases); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	for _, r := range releases {
		fmt.Printf("ok  the API of %s (%s), with %d listed exceptions\n", r.version, r.commit, len(r.accepted()))
	}
}

// check compares the module in the directory root with each release.
func check(root string, releases []release) error {
	current, err := load(root, os.DirFS(root))
	if err != nil {
		return fmt.Errorf("the API was not checked: %w", err)
	}
	var errs []error
	for _, r := range releases {
		old, err := loadCommit(root, r.commit)
		if err != nil {
			return fmt.Errorf("the API of %s was not checked: %w", r.version, err)
		}
		errs = append(errs, r.compare(old, current)...)
	}
	return errors.Join(errs...)
}

// compare returns an error for each incompatible change that is not accepted, and for each accepted one that is gone.
func (r release) compare(old, current *apidiff.Module) []error {
	var errs []error
	var found []string
	accepted := r.accepted()
	for _, change := range apidiff.ModuleChanges(old, current).Changes {
		line := strings.NewReplacer(old.Path+"/", "", "./", "").Replace(change.Message)
		if change.Compatible || slices.Contains(found, line) {
			continue
		}
		found = append(found, line)
		if !slices.Contains(accepted, line) {
			errs = append(errs, fmt.Errorf("incompatible with %s: %s", r.version, line))
		}
	}
	for _, line := range accepted {
		if !slices.Contains(found, line) {
			errs = append(errs, fmt.Errorf("listed for %s, but no longer true: %s", r.version, line))
		}
	}
	return errs
}

// accepted returns the lines of r.broken, without comments and empty lines.
func (r release) accepted() []string {
	return slices.DeleteFunc(strings.Split(r.broken, "\n"), func(line string) bool {
		return line == "" || strings.HasPrefix(line, "#")
	})
}
