package integration

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/internal/objects/s3test"
)

const backupPlace = "s3://" + s3test.Bucket + "/db"

// storageFlags returns the flags with which nodes and subcommands reach some storage.
func storageFlags(t *testing.T, s *s3test.Server) []string {
	path := filepath.Join(t.TempDir(), "credentials")
	must(t, os.WriteFile(path, []byte("AWS_ACCESS_KEY_ID="+s3test.ID+"\nAWS_SECRET_ACCESS_KEY="+s3test.Secret), 0o600))
	return []string{"--s3-endpoint", s.URL, "--s3-credentials", path}
}

// listedBackup is a line of rldb backup list.
type listedBackup struct {
	ID    string
	Began time.Time
	Keys  int
}

// awaitBackups waits until n back-ups that began after a time are complete, and returns all.
func awaitBackups(t *testing.T, storage []string, n int, after time.Time) (all []listedBackup) {
	t.Helper()
	seen := map[string]bool{}
	eventually(t, 2*time.Minute, "the schedule makes back-ups", func() error {
		<-time.After(200 * time.Millisecond) // each look is a process
		out, errs, _ := runBinary(t, append([]string{"backup", "list", backupPlace, "--json"}, storage...)...)
		all = nil
		err := json.Unmarshal([]byte(out), &all)
		for _, b := range all {
			if b.Began.After(after) {
				seen[b.ID] = true
			}
		}
		if err != nil || len(seen) < n {
			return errors.New(out + errs)
		}
		return nil
	})
	return all
}

// TestRestoreAfterFlushAll lets a cluster make back-ups into storage that fails now and then. After a FLUSHALL and more
// back-ups than retention keeps, one command brings the earlier state back.
func TestRestoreAfterFlushAll(t *testing.T) {
	t.Parallel()
	server := s3test.Start(t)
	var requests atomic.Int64
	var paused sync.Mutex // the storage waits while the test holds it
	server.Inject(func(w http.ResponseWriter, r *http.Request, storage http.Handler) {
		paused.Lock()
		n := requests.Add(1)
		paused.Unlock()
		switch n % 20 {
		case 7:
			w.WriteHeader(http.StatusInternalServerError)
		case 17:
			panic(http.ErrAbortHandler)
		default:
			storage.ServeHTTP(w, r)
		}
	})
	storage := storageFlags(t, server)
	c := startCluster(t, 3, clusterOptions{longTimeout: true, flags: append([]string{
		"--forward", "all", "--backup-to", backupPlace, "--backup-interval", "1", "--backup-keep", "2",
	}, storage...)})
	first := c.nodes[0]
	slow := func(command string) bool {
		return strings.Contains(command, " small") || strings.Contains(command, " large")
	}
	sendAll(t, mustDial(t, first.addr()), slices.DeleteFunc(sampleData(300), slow))
	first.mustDo("FUNCTION", "LOAD", sampleLibrary)
	first.mustDo("ACL", "SETUSER", "shop", "on", ">hush", "~shop:*", "+get")
	written := time.Now()
	want := content(t, first.addr())
	awaitBackups(t, storage, 1, written)

	mistake := func() time.Time {
		paused.Lock() // on a slow machine, several back-ups could pass before the commands take effect
		defer paused.Unlock()
		before := time.Now()
		sendAll(t, mustDial(t, first.addr()), []string{"FLUSHALL", "FUNCTION FLUSH", "ACL DELUSER shop"})
		return before
	}()
	all := awaitBackups(t, storage, 3, time.Now())
	if last := all[len(all)-1]; last.Keys != 0 {
		t.Fatalf("the back-up after FLUSHALL has %d keys", last.Keys)
	}
	t.Log(mustMove(t, 0, append([]string{"restore", backupPlace, "--at", mistake.Format(time.RFC3339Nano), "--to", first.addr()}, storage...)...))
	mustBeEqual(t, content(t, c.nodes[1].addr()), want)
	says(t, c.nodes[2].connectTo(0), ":42$", "FCALL", "answer", "0")
	says(t, c.nodes[2].connectTo(0), "+OK", "AUTH", "shop", "hush")

	for _, n := range c.nodes {
		eventually(t, time.Minute, n.name+" knows of a recent back-up", func() error {
			info := n.mustDo("INFO", "persistence").str()
			_, text, _ := strings.Cut(info, "rldb_backup_last_success_timestamp_seconds:")
			text, _, _ = strings.Cut(text, "\r")
			if last, _ := strconv.ParseInt(text, 10, 64); last < mistake.Unix() || !strings.Contains(info, "rldb_backup_interval_seconds:1\r") {
				return errors.New(info)
			}
			return nil
		})
		if text := n.process.log.String() + string(n.mustDo("CONFIG", "GET", "*").raw); strings.Contains(text, s3test.Secret) {
			t.Errorf("%s shows the secret", n.name)
		}
	}

	// The member that has made the most back-ups dies.
	made := func(n *clusterNode) int { return strings.Count(n.process.log.String(), "a back-up is complete") }
	slices.MaxFunc(c.nodes, func(a, b *clusterNode) int { return made(a) - made(b) }).kill()
	all = awaitBackups(t, storage, 1, time.Now())
	if last := all[len(all)-1]; last.Keys < 250 {
		t.Errorf("the back-up without a member has %d keys", last.Keys)
	}
}

// backupRights are the rules that docs/backup.md names.
const backupRights = "~* +info +select +cluster +config|get +acl|list +function|dump +rldb.keys +rldb.dump +rldb.quorum"

// TestScheduleWithTLSAndUsers has members without a plain port and without a default user, and credentials in the
// environment. It ends with storage that hangs, which must not keep the members from stopping.
func TestScheduleWithTLSAndUsers(t *testing.T) {
	t.Parallel()
	skipIfRedis(t)
	server, a := s3test.Start(t), newAuthority(t)
	a.issue(t, "node")
	a.issue(t, "client")
	users := filepath.Join(t.TempDir(), "users.acl")
	must(t, os.WriteFile(users, []byte("user default off\nuser app on >app ~* +@all\nuser nodes on >hush "+backupRights), 0o600))
	ports := []int{freePort(t), freePort(t)}
	addrs := []string{localAddr(ports[0]), localAddr(ports[1])}
	var members []*process
	for i, port := range ports {
		cmd := exec.Command(nodeBinary(t, false), "--cluster", "--join", strings.Join(addrs, ","), "--engine", "memory", "--dir", t.TempDir(),
			"--cluster-node-timeout", "10000", "--shutdown-timeout", "0", "--port", "0", "--tls-port", strconv.Itoa(port), "--tls-cluster",
			"--tls-cert", a.path("node", "crt"), "--tls-key", a.path("node", "key"), "--tls-ca", a.path("ca", "crt"),
			"--aclfile", users, "--masteruser", "nodes", "--masterauth", "hush",
			"--backup-to", backupPlace, "--backup-interval", "1", "--s3-endpoint", server.URL)
		cmd.Env = append(childEnv(), "AWS_ACCESS_KEY_ID="+s3test.ID, "AWS_SECRET_ACCESS_KEY="+s3test.Secret)
		members = append(members, startProcess(t, fmt.Sprint("node", i+1), addrs[i], cmd))
	}
	eventually(t, agreeTimeout, "the cluster takes keys", func() (err error) {
		client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs, Username: "app", Password: "app", TLSConfig: a.clientConfig(t)})
		defer client.Close()
		for i := 0; i < 20 && err == nil; i++ {
			err = client.Set(t.Context(), fmt.Sprint("key", i), i, 0).Err()
		}
		return err
	})
	storage := storageFlags(t, server)
	awaitBackups(t, storage, 1, time.Now())
	if out := mustMove(t, 0, append([]string{"backup", "verify", backupPlace}, storage...)...); !strings.Contains(out, "keys: 20, users: 3") {
		t.Error(out)
	}

	var hanging atomic.Int64
	released := make(chan struct{})
	defer close(released)
	server.Inject(func(http.ResponseWriter, *http.Request, http.Handler) {
		hanging.Add(1)
		<-released
	})
	eventually(t, time.Minute, "the members wait for the storage", func() error {
		if hanging.Load() < 2 {
			return errors.New("they do not")
		}
		return nil
	})
	var stopping sync.WaitGroup
	for _, p := range members {
		stopping.Go(func() { p.stop(t) })
	}
	stopping.Wait()
}
