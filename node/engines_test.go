package node

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/engine/enginetest"
	"github.com/rldb/rldb/record"
)

// TestClusterRefusesData: a cluster does not open a directory with more than strings of database 0.
func TestClusterRefusesData(t *testing.T) {
	for _, name := range []string{"bitcask", "lsm"} {
		cfg := &conf.Config{Engine: name, Dir: t.TempDir(), Fsync: "no"}
		use := func(cluster bool, decide func(*engine.Txn)) error {
			cfg.Cluster = cluster
			e, err := openEngine(cfg, slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			_, err = enginetest.Do(e, engine.Write, []engine.Key{enginetest.Key(1, "k")}, decide)
			return errors.Join(err, e.Close())
		}
		if err := use(true, nil); err != nil {
			t.Errorf("%s, a new directory: %v", name, err)
		}
		if err := use(false, func(x *engine.Txn) { x.Upgrade() }); err != nil {
			t.Errorf("%s, after Upgrade: %v", name, err)
		}
		if err := use(true, nil); err != nil {
			t.Errorf("%s, without entries after Upgrade: %v", name, err)
		}
		hash := engine.Change{Action: engine.Put, Meta: engine.Meta{8: byte(record.Hash)}}
		if err := use(false, func(x *engine.Txn) { x.New[0] = hash }); err != nil {
			t.Errorf("%s, a hash: %v", name, err)
		}
		if err := use(true, nil); err == nil || !strings.Contains(err.Error(), "--cluster no") {
			t.Errorf("%s: a cluster opens the directory, error %v", name, err)
		}
		if err := use(false, nil); err != nil {
			t.Errorf("%s: the directory can no longer be opened: %v", name, err)
		}
	}
}
