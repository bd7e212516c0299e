package command

import (
	"strings"
	"testing"
)

// TestValuesKnowTheirCluster sends commands on values whose rules differ in a cluster, which they learn from their Env.
func TestValuesKnowTheirCluster(t *testing.T) {
	n, _, _ := startCopies(t)
	p := n.dial()
	for command, want := range map[string]string{
		"SORT k BY w_*":  "-ERR BY option of SORT denied in Cluster mode.",
		"SORT k GET o_*": "-ERR GET option of SORT denied in Cluster mode.",
	} {
		if got := p.do(command); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
}
