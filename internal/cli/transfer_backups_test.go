package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/objects/s3test"
	"github.com/rldb/rldb/node"
	"github.com/rldb/rldb/node/nodetest"
)

// backupRig is a node, and storage that the environment of the commands names.
type backupRig struct {
	*testing.T
	addr   string
	client *redis.Client
	env    []string
}

func newBackupRig(t *testing.T) *backupRig {
	r := &backupRig{T: t, addr: nodetest.Start(t, node.Options{}).Addr()}
	r.env = []string{"RLDB_S3_ENDPOINT=" + s3test.Start(t).URL, "AWS_ACCESS_KEY_ID=" + s3test.ID, "AWS_SECRET_ACCESS_KEY=" + s3test.Secret}
	r.client = redis.NewClient(&redis.Options{Addr: r.addr})
	t.Cleanup(func() { r.client.Close() })
	return r
}

// rldb runs a subcommand that must end with a code and print a text. It returns the standard output.
func (r *backupRig) rldb(code int, text string, args ...string) string {
	r.Helper()
	var out, errs strings.Builder
	c, rest := lookUp(args)
	got := c.run(conf.Sources{Args: rest, Environ: r.env}, &out, &errs)
	if got != code || !strings.Contains(out.String()+errs.String(), text) {
		r.Fatalf("rldb %q ends with %d; want %d and %q:\n%s%s", args, got, code, text, &out, &errs)
	}
	return out.String()
}

// do sends a command, and returns its reply or error as text.
func (r *backupRig) do(args ...any) string {
	reply, err := r.client.Do(r.Context(), args...).Result()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(reply)
}

func (r *backupRig) says(want string, args ...any) {
	r.Helper()
	if got := r.do(args...); got != want {
		r.Fatalf("%q: %s; want %s", args, got, want)
	}
}

func (r *backupRig) list(place string) (all []backups.Backup) {
	r.Helper()
	if err := json.Unmarshal([]byte(r.rldb(0, "", "backup", "list", place, "--json")), &all); err != nil {
		r.Fatal(err)
	}
	return all
}

func libraryReturning(n int) string {
	return fmt.Sprintf("#!lua name=lib\nredis.register_function('f', function() return %d end)", n)
}

// TestEachKindOfPlace checks that the options of a restore mean the same for all places.
func TestEachKindOfPlace(t *testing.T) {
	t.Parallel()
	for _, place := range []string{"s3://bucket/db", "file://" + t.TempDir(), t.TempDir()} {
		r := newBackupRig(t)
		restore := func(code int, text string, args ...string) {
			t.Helper()
			r.rldb(code, text, append([]string{"restore", strings.TrimPrefix(place, "file://"), "--to", r.addr}, args...)...)
		}
		r.rldb(2, "has no back-up", "backup", "verify", place)
		r.says("OK", "MSET", "a:1", 1, "a:2", 2, "b", 3)
		r.says("lib", "FUNCTION", "LOAD", libraryReturning(1))
		r.says("OK", "ACL", "SETUSER", "ann", "on")
		r.rldb(0, "saved 3 keys", "backup", place, "--from", r.addr)
		first := r.list(place)[0]
		<-time.After(20 * time.Millisecond) // the times of files are coarse
		r.says("OK", "FLUSHALL")
		r.says("OK", "FUNCTION", "FLUSH")
		r.says("1", "ACL", "DELUSER", "ann")
		r.rldb(0, "saved 0 keys", "backup", place, "--from", r.addr)
		at := first.Completed.Format(backups.TimeFormat)
		r.rldb(0, first.ID+"  ", "backup", "list", place)
		r.rldb(0, first.ID+": intact, keys: 3, users: 2", "backup", "verify", place, "--all")

		restore(2, "no back-up was complete", "--at", "1h")
		restore(0, "copied 0 keys")
		r.says("OK", "SET", "b", "new")
		restore(2, "or --missing to keep them", "--at", at)
		restore(1, "no key that matches", "--at", at, "--match", "c*")
		restore(0, "copied 2 keys", "--at", at, "--match", "a:*")
		r.says("[1 2 new]", "MGET", "a:1", "a:2", "b")
		r.says("[]", "FUNCTION", "LIST")
		r.says("[default]", "ACL", "USERS")
		restore(2, "has keys that match", "--at", at, "--match", "a:*")

		r.says("1", "DEL", "a:1")
		restore(0, "the target had 2 of them", "--id", first.ID, "--missing")
		r.says("[1 2 new]", "MGET", "a:1", "a:2", "b")
		r.says("1", "FCALL", "f", 0)
		r.says("[ann default]", "ACL", "USERS")
		r.says("lib", "FUNCTION", "LOAD", "REPLACE", libraryReturning(2))
		restore(0, "", "--id", first.ID, "--missing")
		r.says("2", "FCALL", "f", 0)
		restore(0, "copied 3 keys", "--at", at, "--merge")
		r.says("[1 2 3]", "MGET", "a:1", "a:2", "b")
		r.says("1", "FCALL", "f", 0)
	}
}

func TestRestoreOfUsers(t *testing.T) {
	t.Parallel()
	r, place := newBackupRig(t), "s3://bucket"
	user := func(name string) string { return r.do("ACL", "GETUSER", name) }
	setAll := func(password string) {
		r.says("OK", "ACL", "SETUSER", "admin", "on", "resetpass", ">"+password, "~*", "+@all")
		r.says("OK", "ACL", "SETUSER", "nodes", "on", "resetpass", ">"+password)
		r.says("OK", "ACL", "SETUSER", "shop", "on", ">"+password, "%R~"+password+":*", "&news", "+get", "(~other:* +set)")
	}
	setAll("old")
	shop := r.do("ACL", "LIST")
	shop = shop[strings.LastIndex(shop, "#"):] // its password and rights
	r.rldb(0, "", "backup", place, "--from", r.addr)
	setAll("new")
	r.says("OK", "CONFIG", "SET", "masteruser", "nodes")
	admin, nodes, changed := user("admin"), user("nodes"), user("shop")
	url := "redis://admin:new@" + r.addr

	r.rldb(0, `user "shop" differs`, "restore", place, "--to", url)
	r.says(changed, "ACL", "GETUSER", "shop")
	r.rldb(0, `user "shop" was replaced`, "restore", place, "--to", url, "--users", "replace")
	r.says(admin, "ACL", "GETUSER", "admin")
	r.says(nodes, "ACL", "GETUSER", "nodes")
	if now := r.do("ACL", "LIST"); !strings.HasSuffix(now, shop) || strings.Contains(now, "~new:") {
		t.Errorf("the users are %s; want shop with %s", now, shop)
	}
	r.rldb(0, "because this command logs in with it", "restore", place, "--to", url, "--users", "replace")

	r.says("1", "ACL", "DELUSER", "shop")
	r.rldb(0, "", "restore", place, "--to", url, "--users", "none")
	r.says("[admin default nodes]", "ACL", "USERS")
	r.rldb(0, `user "shop" was created`, "restore", place, "--to", url)
	if now := r.do("ACL", "LIST"); !strings.HasSuffix(now, shop) {
		t.Errorf("the users are %s; want shop with %s", now, shop)
	}

	r.says("OK", "ACL", "SETUSER", "admin", "-acl")
	r.rldb(1, "the users were not restored", "restore", place, "--to", url)
	r.rldb(0, "the back-up has no users", "backup", place, "--from", url)
}

func TestDamagedBackupLoadsNothing(t *testing.T) {
	t.Parallel()
	r, dir := newBackupRig(t), t.TempDir()
	r.says("OK", "SET", "k", "v")
	r.rldb(0, "", "backup", "file://"+dir, "--from", r.addr)
	r.says("OK", "FLUSHALL")
	if err := os.Truncate(filepath.Join(dir, "rldb-"+r.list(dir)[0].ID+".000001"), 20); err != nil {
		t.Fatal(err)
	}
	r.rldb(1, "DAMAGED", "backup", "list", dir)
	r.rldb(1, "has 20 bytes", "backup", "verify", dir)
	r.rldb(2, "nothing was loaded", "restore", dir, "--to", r.addr)
	r.says("0", "DBSIZE")
}

func TestStoppedNodeToBucket(t *testing.T) {
	t.Parallel()
	r, dir := newBackupRig(t), t.TempDir()
	n := nodetest.Start(t, node.Options{Dir: dir})
	c := redis.NewClient(&redis.Options{Addr: n.Addr()})
	c.Set(t.Context(), "k", "v", 0)
	c.Close()
	n.Close()
	r.rldb(2, "must be outside", "backup", "file://"+dir+"/b", "--dir", dir)
	r.rldb(0, "is complete", "backup", "s3://bucket", "--dir", dir)
	r.rldb(0, "", "restore", "s3://bucket", "--to", r.addr)
	r.says("v", "GET", "k")
}

// TestScheduleInIncrementalDirectory checks that old incremental back-ups do not hide the scheduled ones.
func TestScheduleInIncrementalDirectory(t *testing.T) {
	t.Parallel()
	r, dir := newBackupRig(t), t.TempDir()
	r.rldb(0, "", "backup", dir, "--from", r.addr)
	r.rldb(2, "name it without file://", "backup", "list", "file://"+dir)
	n := nodetest.Start(t, node.Options{Args: []string{"--backup-to", dir, "--backup-interval", "1", "--requirepass", "hush"}})
	for late, tick := time.After(time.Minute), time.Tick(20*time.Millisecond); ; {
		if made, _ := filepath.Glob(filepath.Join(dir, "*.manifest")); len(made) > 0 {
			break
		}
		select {
		case <-tick:
		case <-late:
			t.Fatal("the schedule makes no back-up")
		}
	}
	r.rldb(0, "scheduled", "backup", "list", "file://"+dir)
	r.rldb(2, "has two kinds of back-ups", "backup", "list", dir)
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

func TestDirectoryNamedList(t *testing.T) {
	t.Chdir(t.TempDir())
	r := newBackupRig(t)
	r.rldb(2, "see rldb backup list --help", "backup", "list", "--json")
	r.rldb(0, "list has 1 back-ups now", "backup", "list", "--from", r.addr)
	r.rldb(0, "manual", "backup", "list", "list")
}

func TestParseMoment(t *testing.T) {
	now := time.Date(2026, 3, 1, 15, 0, 0, 0, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"90m": "12:30:00", "2026-03-01 14:30": "13:30:00", "2026-03-01T14:30:05": "13:30:05", "2026-03-01T14:30:05.5Z": "14:30:05.5",
		"2026-03-01T14:30+02:00": "12:30:00", "-5m": "", "14:30": "", "2026-03-01": "", "": "", "0001-01-01T00:00:00Z": "",
	} {
		got, err := parseMoment(text, now)
		if (err != nil) != (want == "") || err == nil && got.UTC().Format("15:04:05.9") != want {
			t.Errorf("%q is %v, %v; want %q", text, got, err, want)
		}
	}
}
