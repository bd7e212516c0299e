package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
)

func TestSuggestions(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("pong", []byte(`{"port": "x"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"improt dump.rdb", 2, `Did you mean "rldb import"?`},
		{"PING", 2, `Did you mean "rldb ping"?`},
		{"compl", 2, `Did you mean "rldb completion"?`},
		{"start", 2, `Did you mean "rldb cluster start"?`},
		{"clutser start", 2, `"rldb cluster start"`},
		{"version", 2, `Did you mean "rldb --version"?`},
		{"xyzzy", 2, "no such file\nrldb --help"},
		{"cluster strat", 2, "needs a second word:\n  rldb cluster start"},
		{"cluster --help", 0, "rldb cluster start"},
		{"xyzzy --version", 0, "rldb "},
		{"pong", 2, "pong:1: port"},
		{"ping.conf", 2, `argument "ping.conf"`},
		{"redis-server improt", 2, `argument "improt"`},
	} {
		if out, errs, code := rldb(strings.Fields(tt.args)...); code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("rldb %s ends with %d and prints %q, want %d and %q", tt.args, code, out+errs, tt.code, tt.want)
		}
	}
}

func TestConfigFileWithNameOfSubcommand(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct {
		name, text string
		want       bool
	}{
		{"man", "port 7000\n", true},
		{"man", "", false},
		{"man", manPage(), false},
		{"check", "port 7000\n", false},
	} {
		if err := os.WriteFile(tt.name, []byte(tt.text), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := namesConfigFile(conf.Sources{Args: []string{tt.name}, ReadFile: os.ReadFile}); got != tt.want {
			t.Errorf("the file %s with %.20q counts as a config file: %v", tt.name, tt.text, got)
		}
	}
}
