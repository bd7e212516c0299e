package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
)

// completions are lines, and all words that a shell offers at their end in an empty directory.
var completions = map[string]string{
	"rldb clu":                           "cluster",
	"rldb cluster sta":                   "start",
	"rldb completion ":                   "bash fish zsh",
	"rldb completion bash ":              "",
	"rldb --engine ":                     "bitcask lsm memory",
	"rldb --port ":                       "",
	"rldb --port 1 --maxmemory-p":        "--maxmemory-policy",
	"rldb cluster start --node":          "--nodes",
	"rldb cluster start --forward a":     "all",
	"rldb cluster start --json --engine": "--engine",
	"rldb ping --safe":                   "--safe-to-stop",
	"rldb import x --comp":               "--compare",
	"rldb man --":                        "--help",
}

// testCompletions runs a shell for each line. The script gets the path of the completion script, and the line.
func testCompletions(t *testing.T, shell, script string, flags ...string) {
	text, errs, code := rldb("completion", shell)
	if code != 0 {
		t.Fatal(errs)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"_rldb": text, "driver": script} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for line, want := range completions {
		cmd := exec.CommandContext(t.Context(), shell, append(flags, filepath.Join(dir, "driver"), filepath.Join(dir, "_rldb"), line)...)
		cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "HOME="+dir)
		out, err := cmd.CombinedOutput()
		got := slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%q: %s offers %q, error %v; want %q", line, shell, got, err, want)
		}
	}
}

func TestBashCompletion(t *testing.T) {
	testCompletions(t, "bash", `source "$1"
read -ra COMP_WORDS <<< "$2"
[[ $2 == *' ' ]] && COMP_WORDS+=('')
COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
read -ra registered < <(complete -p rldb)
"${registered[4]}"
echo "${COMPREPLY[@]}"`, "--norc")
}

func TestCompletionNeedsShell(t *testing.T) {
	if out, errs, code := rldb("completion", "csh"); code != 2 || out != "" || !strings.Contains(errs, "bash, zsh or fish") {
		t.Errorf("it ends with %d, and prints %q and %q", code, out, errs)
	}
}

func TestRoff(t *testing.T) {
	if got, want := roff(".a\\b -c\n'd…"), `\&.a\eb \-c`+"\n"+`\(aqd\[u2026]`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestManPageHasEverything(t *testing.T) {
	page, _, code := rldb("man")
	var want []string
	for _, c := range subcommands() {
		want = append(want, "rldb "+c.name)
	}
	for _, name := range Flags() {
		want = append(want, "--"+name)
	}
	for _, k := range conf.Keys() {
		want = append(want, "--"+k.Name, k.Doc)
	}
	for _, text := range want {
		if code != 0 || !strings.Contains(page, roff(text)) {
			t.Errorf("rldb man ends with %d, and lacks %q", code, text)
		}
	}
}
