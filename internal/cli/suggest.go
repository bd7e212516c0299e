package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rldb/rldb/conf"
)

// plainWord matches an argument that looks more like a subcommand than like a path.
var plainWord = regexp.MustCompile(`^[A-Za-z][A-Za-z-]{0,39}$`)

// serveOrSuggest runs a node, unless the first argument is neither a subcommand nor a config file.
func serveOrSuggest(src conf.Sources, stdout, stderr io.Writer) int {
	if len(src.Args) == 0 || !plainWord.MatchString(src.Args[0]) || conf.IsRedisServer(src.Args[0]) {
		return serve(src, stdout, stderr)
	}
	word := src.Args[0]
	group := groupOf(word)
	if len(group) > 0 && slices.ContainsFunc(src.Args, isHelp) {
		fmt.Fprint(stdout, listOf(group))
		return 0
	}
	info, statErr := os.Stat(filepath.Join(src.Dir, word))
	_, err := conf.Load(src)
	isFile := statErr == nil && !info.IsDir() || errors.Is(statErr, os.ErrPermission)
	if isFile || !errors.As(err, new(conf.Faults)) {
		return serve(src, stdout, stderr)
	}
	if len(group) > 0 {
		fmt.Fprintf(stderr, "rldb %s needs a second word:\n%s", word, listOf(group))
		return 2
	}
	fmt.Fprintf(stderr, "rldb: %q is not a command, and there is no such file\n", word)
	if names := similar(word); len(names) > 0 {
		fmt.Fprintf(stderr, "Did you mean \"rldb %s\"?\n", strings.Join(names, `" or "rldb `))
	}
	fmt.Fprintln(stderr, "rldb --help lists the commands.")
	return 2
}

// groupOf returns the subcommands of two words that begin with a word.
func groupOf(word string) []subcommand {
	return slices.DeleteFunc(subcommands(), func(c subcommand) bool { return !strings.HasPrefix(c.name, word+" ") })
}

// similar returns what a user may have meant by a word: the subcommands with the nearest word, if it is near enough.
func similar(word string) []string {
	word = strings.ToLower(word)
	names := []string{"--help", "--version"}
	for _, c := range subcommands() {
		names = append(names, c.name)
	}
	var best []string
	least := min(len(word)/3, 2)
	for _, name := range names {
		d := least + 1
		for part := range strings.FieldsSeq(strings.TrimPrefix(name, "--") + " " + strings.ReplaceAll(name, " ", "-")) {
			d = min(d, distance(word, part))
			if len(word) >= 3 && strings.HasPrefix(part, word) {
				d = min(d, 1)
			}
		}
		switch {
		case d < least:
			best, least = []string{name}, d
		case d == least:
			best = append(best, name)
		}
	}
	return best
}

// distance returns how many letters must be added, removed, replaced or swapped with the next to turn a into b.
func distance(a, b string) int {
	d := make([][]int, len(a)+1) // d[i][j] is the distance of a[:i] and b[:j]
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			case i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-2][j-2])
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
			}
		}
	}
	return d[len(a)][len(b)]
}
