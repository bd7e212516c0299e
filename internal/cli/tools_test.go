//go:build shells

// These tests need zsh, fish and groff: go test -tags shells -run Tool ./internal/cli

package cli

import (
	"os/exec"
	"strings"
	"testing"
)

func TestToolFish(t *testing.T) {
	testCompletions(t, "fish", `source $argv[1]
complete -C $argv[2] | cut -f 1`, "--no-config")
}

// TestToolZsh types into an interactive zsh, because only there completion runs. It loads the script from fpath.
func TestToolZsh(t *testing.T) {
	testCompletions(t, "zsh", `zmodload zsh/zpty
export found=$HOME/found
: > $found
cat > $HOME/.zshrc <<END
fpath=(${1:h} \$fpath)
autoload -U compinit && compinit -u
compadd() {
	local -a matches
	builtin compadd -O matches "\$@"
	print -l -- \$matches >> \$found
	builtin compadd "\$@"
}
comppostfuncs=(exit)
END
ZDOTDIR=$HOME zpty shell zsh -d -i
zpty -w -n shell "$2"$'\t'
while zpty -r shell; do :; done > /dev/null
cat $found`, "-f")
}

func TestToolGroff(t *testing.T) {
	var warnings strings.Builder
	cmd := exec.Command("groff", "-man", "-ww", "-Tutf8", "-P-cbou")
	cmd.Stdin, cmd.Stderr = strings.NewReader(manPage()), &warnings
	out, err := cmd.Output()
	if err != nil || warnings.Len() > 0 {
		t.Fatalf("groff: %v\n%s", err, &warnings)
	}
	for _, want := range []string{"rldb cluster start [--nodes N]", "--maxclients (default: 10000; live)", `eval "$(rldb completion bash)"`} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
