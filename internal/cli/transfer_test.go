package cli

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/node"
	"github.com/rldb/rldb/rdb"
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
		places := []string{"S3:/b/x", "gs://b", "https://ann:s3cret@127.0.0.1/x", "ann@db1:/backups"}
		if name == "import" {
			places = append(places, "s3://b/x", "file:///x")
		} else {
			places = append(places, "redis://:s3cret@"+ln.Addr().String())
		}
		for _, place := range places {
			var out strings.Builder
			args := []string{name, place}
			if mover.nodeFlag != "" {
				args = append(args, "--"+mover.nodeFlag, ln.Addr().String())
			}
			code := move(conf.Sources{Args: args}, io.Discard, &out)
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

func TestBackupOfDirectoryWithDefaultDatabase(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, err := node.Start(node.Options{Dir: dir, Args: []string{"--default-database", "3"}})
	if err != nil {
		t.Fatal(err)
	}
	c := redis.NewClient(&redis.Options{Addr: n.Addr()})
	if err := errors.Join(c.Set(t.Context(), "k", "v", 0).Err(), c.Close(), n.Close()); err != nil {
		t.Fatal(err)
	}
	for setting, want := range map[string]int{"3": 0, "0": 3} {
		var file bytes.Buffer
		code := move(conf.Sources{Args: []string{"backup", "-", "--dir", dir, "--default-database", setting}}, &file, io.Discard)
		k, err := rdb.NewReader(&file, time.Now().UnixMilli).Next()
		if code != 0 || err != nil || k.Database != want {
			t.Errorf("with %s it ends with %d, and has the key %+v: %v", setting, code, k, err)
		}
	}
	for _, args := range [][]string{{"--default-database", "3"}, {"--dir", dir, "--default-database", "16"}} {
		if err := new(mover).parse("backup", append(args, "-")); err == nil {
			t.Errorf("%q is accepted", args)
		}
	}
}

// TestDirectoryWithSpreadDatabase checks and saves the directory of a member that has a list in pages there.
func TestDirectoryWithSpreadDatabase(t *testing.T) {
	t.Parallel()
	dir, ctx := t.TempDir(), t.Context()
	n, err := node.Start(node.Options{Dir: dir, Args: []string{"--cluster", "--forward", "all"}})
	if err != nil {
		t.Fatal(err)
	}
	c := redis.NewClient(&redis.Options{Addr: n.Addr(), DB: 7})
	for late, tick := time.After(time.Minute), time.Tick(10*time.Millisecond); c.Do(ctx, "CLUSTER", "SPREAD", 7).Err() != nil; {
		select {
		case <-tick: // the formats have not advanced yet
		case <-late:
			t.Fatal("the database cannot be spread")
		}
	}
	items := slices.Repeat([]any{strings.Repeat("x", 100)}, 2000)
	if err := errors.Join(c.RPush(ctx, "list", items...).Err(), c.Close(), n.Close()); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if _, faults, err := verify(dir, &out); faults != 0 || err != nil {
		t.Errorf("the check finds %d faults, error %v: %s", faults, err, &out)
	}
	out.Reset()
	code := move(conf.Sources{Args: []string{"backup", "-", "--dir", dir}}, &out, io.Discard)
	file := rdb.NewReader(&out, time.Now().UnixMilli)
	if k, err := file.Next(); code != 0 || err != nil || k.Database != 7 || len(k.Value.Items) != len(items) {
		t.Fatalf("the back-up ends with %d, and does not begin with the list in database 7: %v", code, err)
	}
	if k, err := file.Next(); err == nil {
		t.Errorf("the back-up has the further key %q", k.Name)
	}
}
