package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/rldb/rldb/conf"
)

func TestClaimDir(t *testing.T) {
	for _, name := range []string{"bitcask", "lsm"} {
		for file, opens := range map[string]bool{"log": true, "other": false} {
			dir := t.TempDir()
			cfg, err := conf.Load(conf.Sources{Args: []string{"--engine", name, "--dir", ".", "--logfile", "log"}, Dir: dir})
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, file), nil, 0o600)
			}
			if err == nil {
				err = claimDir(cfg)
			}
			if err != nil {
				t.Fatal(err)
			}
			e, err := newEngine(cfg, slog.New(slog.DiscardHandler))
			if err == nil {
				err = e.Close()
			}
			if (err == nil) != opens {
				t.Errorf("%s beside %s: %v", name, file, err)
			}
		}
	}
}
