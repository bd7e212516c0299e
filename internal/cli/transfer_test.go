package cli

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/node"
)

// TestRemotePlacesAreRefused checks that a URL is not taken for a path. The refusal comes before any connection.
func TestRemotePlacesAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ln.Close() // so a connection to the node would give another error
	for name, mover := range movers {
		places := []string{"s3://b/x", "S3:/b/x", "gs://b", "https://ann:s3cret@127.0.0.1/x", "file:///x", "ann@db1:/backups"}
		if name != "import" {
			places = append(places, "redis://:s3cret@"+ln.Addr().String())
		}
		for _, place := range places {
			var out strings.Builder
			code := move(conf.Sources{Args: []string{name, place, "--" + mover.nodeFlag, ln.Addr().String()}}, io.Discard, &out)
			if code != 2 || !strings.Contains(out.String(), "looks like a URL") || strings.Contains(out.String(), "s3cret") {
				t.Errorf("rldb %s %s ends with %d: %s", name, place, code, &out)
			}
		}
		for _, place := range []string{"./s3:/b/x", "db-2026-01-02T03:04:05/x", "/backups/a:/b", "-"} {
			if err := checkPlace(name, place); err != nil {
				t.Errorf("rldb %s %s: %v", name, place, err)
			}
		}
	}
	if made, _ := os.ReadDir("."); len(made) > 0 {
		t.Errorf("%s was created", made[0].Name())
	}
}

// TestRemotePlacesWithoutSlash covers the forms of rclone, scp and redis-cli.
func TestRemotePlacesWithoutSlash(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("old:1", 0o700); err != nil {
		t.Fatal(err)
	}
	for place, remote := range map[string]bool{
		"s3:bucket/x": true, "user@host:backups": true, "db1:6379": true, "db12:6379": true, "10.0.0.10:6379": true,
		"[::1]:6379": true, "host:": true, "nas:db-10:00:00": true, "nas10:2026-12-26": true,
		"old:1": false, "./db1:6379": false, "a/b:c": false, "backup-2026-12-26T10:00:00": false, "db-9:30": false,
		"db@2026-12-26T10:00:00+01:00/x": false, "10:00.rdb": false,
	} {
		if err := checkPlace("backup", place); (err != nil) != remote {
			t.Errorf("%s: %v", place, err)
		}
	}
}

func TestBackupNamesFilesThatWereSetAside(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, err := node.Start(node.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	aside := filepath.Join(dir, "set-aside")
	for name, want := range map[string]int{"old-copy-1.rdb": 0, "merging-1.rdb": 1, "not-merged-1.rdb": 1} {
		path := filepath.Join(aside, name)
		if err := errors.Join(os.RemoveAll(aside), os.Mkdir(aside, 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		var findings, notes strings.Builder
		code := move(conf.Sources{Args: []string{"backup", t.TempDir(), "--dir", dir}}, &findings, &notes)
		named := strings.Contains(findings.String(), "rldb import --merge "+path)
		if want == 0 {
			named = strings.Contains(notes.String(), path)
		}
		if code != want || !named {
			t.Errorf("with %s it ends with %d: %s%s", name, code, &findings, &notes)
		}
	}
}
