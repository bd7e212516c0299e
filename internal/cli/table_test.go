package cli

import (
	"slices"
	"strings"
	"testing"
)

// rldb runs the program in this process.
func rldb(args ...string) (stdout, stderr string, code int) {
	var out, errs strings.Builder
	code = Run(append([]string{"rldb"}, args...), &out, &errs)
	return out.String(), errs.String(), code
}

func TestTableOfSubcommands(t *testing.T) {
	list, _, _ := rldb("--help")
	for _, c := range subcommands() {
		if !strings.HasPrefix(c.usage(), "rldb "+c.name) || c.summary == "" || !strings.Contains(list, c.summary) {
			t.Errorf("%s: its usage is %q, and --help must list its summary %q", c.name, c.usage(), c.summary)
		}
		if out, errs, code := rldb(append(strings.Fields(c.name), "--help")...); out != c.help || code != 0 {
			t.Errorf("rldb %s --help ends with %d, and prints\n%s%s", c.name, code, out, errs)
		}
	}
}

func TestOptionsComeFromHelp(t *testing.T) {
	c := subcommand{help: `Usage: rldb x [--to URL | --all] [--KEY VALUE]...

Start the node with --cluster first.

  --to URL    where to
  -q, --quiet  unlike --loud
  --cert FILE, --key FILE
              for TLS
`}
	var got []string
	for _, o := range c.options() {
		got = append(got, o.name+"|"+o.value+"|"+o.doc)
	}
	if want := []string{"to|URL|where to", "quiet||unlike --loud", "cert|FILE|", "key|FILE|", "all||"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
