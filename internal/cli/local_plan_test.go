package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
)

func TestPlanCluster(t *testing.T) {
	dir := t.TempDir()
	for i := range 4 {
		if err := os.MkdirAll(nodeDir(filepath.Join(dir, "four"), i), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		args    string
		size    int
		forward bool
		fault   string
	}{
		{"", 3, true, ""},
		{"--nodes=5 --json --forward no", 5, false, ""},
		{"--dir four", 4, true, ""},
		{"--dir=four --nodes 5", 5, true, ""},
		{"--nodes 1 --n 1 --r 1 --w 1", 1, true, ""},
		{args: "--dir four --nodes 3", fault: "has a cluster of 4 nodes"},
		{args: "--nodes 1", fault: "too few for r=2 and w=2"},
		{args: "--nodes 17", fault: "from 1 to 16"},
		{args: "--nodes --json", fault: "from 1 to 16"},
		{args: "--wait soon", fault: `not "soon"`},
		{args: "--port 70000", fault: "flag --port"},
		{args: "--engine tape", fault: "flag --engine"},
		{args: "--unixsocket s", fault: "unixsocket cannot be set"},
		{args: "--join 127.0.0.1:1", fault: "join cannot be set"},
	} {
		p, err := planCluster(conf.Sources{Args: strings.Fields(tt.args), Dir: dir})
		switch {
		case tt.fault != "" && (err == nil || !strings.Contains(err.Error(), tt.fault)), tt.fault == "" && err != nil:
			t.Errorf("%q: the error is %v, want %q", tt.args, err, tt.fault)
		case tt.fault == "" && (p.size != tt.size || p.first.ForwardAll != tt.forward):
			t.Errorf("%q: %d nodes, forward all %v", tt.args, p.size, p.first.ForwardAll)
		}
	}
}
