package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/replication/repair"
	"github.com/rldb/rldb/system"
)

// TestCompleteness checks what a node learns at its start about the data that the last process left.
func TestCompleteness(t *testing.T) {
	dir := t.TempDir()
	lost := true
	start := func(boot string, synced bool) (*completeness, bool) {
		t.Helper()
		c, _, err := openCompleteness(dir, true, synced)
		if err != nil {
			t.Fatal(err)
		}
		c.boot, c.lost = boot, func() bool { return lost }
		return c, repair.IsComplete(c.line, boot)
	}
	check := func(what string, complete, want bool, err error) {
		t.Helper()
		if complete != want || err != nil {
			t.Errorf("%s: complete %v, error %v", what, complete, err)
		}
	}
	c, complete := start("a", false)
	check("an empty directory", complete, false, c.update())
	c, complete = start("a", false)
	check("killed before it was rebuilt", complete, false, c.update())
	lost = false
	check("", false, false, c.update())
	c, complete = start("a", false)
	check("killed", complete, true, c.update())
	c, complete = start("b", false)
	check("lost its power", complete, false, c.close())
	c, complete = start("c", true)
	check("stopped, and then lost its power", complete, true, c.update())
	c, complete = start("d", true)
	check("lost its power, and had synced all", complete, true, c.allowUnsynced())
	check("", false, false, c.update())
	c, complete = start("e", true)
	check("lost its power after a change of fsync", complete, false, nil)

	// If the line cannot be written, none is assumed.
	c.line = "?"
	c.file = system.File(filepath.Join(dir, "missing", repair.CompletenessFile))
	check("", false, false, c.update())
	if c.line != "" {
		t.Errorf("it assumes the line %q, which is not there", c.line)
	}
}

// TestFailedFsyncIsIncomplete checks that the directory is incomplete after a failed fsync, even if the process was
// killed before it could report more, until the node has been rebuilt.
func TestFailedFsyncIsIncomplete(t *testing.T) {
	for _, synced := range []bool{true, false} {
		dir := t.TempDir()
		start := func(when string, want bool) (rebuilt func()) {
			t.Helper()
			c, complete, err := openCompleteness(dir, true, synced)
			if err != nil || complete != want {
				t.Errorf("synced %v, %s: complete %v, error %v, want %v", synced, when, complete, err, want)
			}
			lost := !complete
			c.lost = func() bool { return lost }
			update := func() {
				if err := c.update(); err != nil {
					t.Error(err)
				}
			}
			update()
			return func() {
				lost = false
				update()
			}
		}
		start("an empty directory", false)()
		start("rebuilt", true)
		if err := os.WriteFile(filepath.Join(dir, engine.LossFile), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		start("after a failed fsync", false)
		start("killed before it was rebuilt", false)()
		start("rebuilt again", true)
	}
}
