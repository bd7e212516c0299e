package node

import (
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine/lsm"
	"github.com/rldb/rldb/system"
)

// TestFileUse checks that a node's need grows with its data and its cluster, and that a limit of 1024,
// which is common, leaves room for clients.
func TestFileUse(t *testing.T) {
	few := fileUse(&conf.Config{Engine: "memory", IOThreads: 8}, 0)
	for name, more := range map[string]*conf.Config{
		"data":    {Engine: "lsm", IOThreads: 8},
		"cluster": {Engine: "memory", IOThreads: 8, Cluster: true},
		"loops":   {Engine: "memory", IOThreads: 9},
		"metrics": {Engine: "memory", IOThreads: 8, MetricsPort: 1},
	} {
		if n := fileUse(more, 3); n <= few {
			t.Errorf("%s: %d is not more than %d", name, n, few)
		}
	}
	large := &conf.Config{Engine: "bitcask", Dir: t.TempDir(), IOThreads: 8, Bind: make([]conf.BindAddress, 2),
		Cluster: true}
	writeFiles(t, large.Dir, 500, ".seg")
	if n := fileUse(large, 20); n < 500+2*20 || n > 900 {
		t.Errorf("500 files of data and 20 members need %d", n)
	}
}

func writeFiles(t *testing.T, dir string, count int, suffix string) {
	t.Helper()
	for i := range count {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(i)+suffix), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFileUseCountsData checks that the files that the engine will open are counted before it opens them.
func TestFileUseCountsData(t *testing.T) {
	for _, tt := range []struct {
		engine, suffix string
		files, want    int
	}{
		{"bitcask", ".seg", 0, 0},
		{"bitcask", ".seg", 30, 30},
		{"bitcask", ".hint", 30, 0},
		{"lsm", ".sst", 3, lsmFewTables},
		{"lsm", ".sst", lsm.MaxTables() + 5, lsm.MaxTables()},
		{"memory", ".seg", 30, 0},
	} {
		dir := t.TempDir() + "/odd[name"
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		writeFiles(t, dir, tt.files, tt.suffix)
		got := fileUse(&conf.Config{Engine: tt.engine, Dir: dir}, 0) - fileUse(&conf.Config{Engine: "memory"}, 0)
		if want := tt.want + tt.want/8; got != want {
			t.Errorf("%d files %s of %s count as %d, want %d", tt.files, tt.suffix, tt.engine, got, want)
		}
	}
}

// TestFitClients lowers a maxclients that no limit has room for.
func TestFitClients(t *testing.T) {
	limit := system.RaiseFiles(math.MaxInt32)
	var said strings.Builder
	cfg := &conf.Config{Engine: "memory", MaxClients: math.MaxInt32 + 1}
	n := &Node{log: slog.New(slog.NewTextHandler(&said, nil))}
	if err := n.fitClients(cfg); err != nil {
		t.Fatal(err)
	}
	if cfg.MaxClients >= limit || cfg.MaxClients < 1 || strings.Count(said.String(), "\n") != 1 ||
		!strings.Contains(said.String(), "ulimit -n") {
		t.Errorf("maxclients is %d with a limit of %d; the log says %q", cfg.MaxClients, limit, said.String())
	}
	few := *cfg
	few.MaxClients = 1
	if err := n.fitClients(&few); err != nil || few.MaxClients != 1 {
		t.Errorf("one client: maxclients is %d, error %v", few.MaxClients, err)
	}
}
