package integration

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// oneOrAll returns one case, and all cases in the long form.
func oneOrAll(one string, all []string) []string {
	if soak() {
		return all
	}
	return []string{one}
}

// fingerprint returns the names, times and contents of a directory and its files.
func fingerprint(t *testing.T, dir string) (text string) {
	t.Helper()
	must(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		b, _ := os.ReadFile(path) // a directory has none
		text += fmt.Sprintf("%s %v %x\n", path, info.ModTime(), sha256.Sum256(b))
		return nil
	}))
	return text
}

// restoreStopped backs a data directory up, and restores that into a new node. It returns the node and what the back-up
// has printed.
func restoreStopped(t *testing.T, dir string, wantCode int) (*process, string) {
	t.Helper()
	backup, before := filepath.Join(t.TempDir(), "backup"), fingerprint(t, dir)
	out := mustMove(t, wantCode, "backup", backup, "--dir", dir)
	if after := fingerprint(t, dir); after != before {
		t.Errorf("the back-up has changed the directory from\n%sto\n%s", before, after)
	}
	node := startNode(t, nodeOptions{noRace: true})
	mustMove(t, 0, "restore", backup, "--to", node.addr)
	return node, out
}

func TestBackupOfAStoppedNode(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	forEachEngine(t, oneOrAll("lsm", durableEngines), func(t *testing.T, engine string) {
		dir, backup := t.TempDir(), filepath.Join(t.TempDir(), "backup")
		node := startNode(t, nodeOptions{noRace: true, engine: engine, dir: dir})
		c := mustDial(t, node.addr)
		sendAll(t, c, append(sampleData(120), "DEL s1", "SET brief v PX 1", "SWAPDB 0 3"))
		c.mustDo(t, "FUNCTION", "LOAD", sampleLibrary)
		want := content(t, node.addr)
		if out := mustMove(t, 2, "backup", backup, "--dir", dir); !strings.Contains(out, "another process") {
			t.Errorf("while the node runs: %s", out)
		}
		node.kill()

		restored, out := restoreStopped(t, dir, 0)
		mustBeEqual(t, content(t, restored.addr), want)
		says(t, mustDial(t, restored.addr), ":42$", "FCALL", "answer", "0")
		if strings.Contains(out, "member") {
			t.Errorf("it takes the node for a member: %s", out)
		}

		mustMove(t, 0, "backup", backup, "--from", restored.addr)
		for want, args := range map[string][]string{
			"use a new directory": {backup, "--dir", dir}, "outside of": {filepath.Join(dir, "a", "b"), "--dir", dir},
			"not a data directory": {"-", "--dir", backup}, "only one": {"-", "--dir", dir, "--from", restored.addr},
		} {
			if out := mustMove(t, 2, append([]string{"backup"}, args...)...); !strings.Contains(out, want) {
				t.Errorf("%q: %s", args, out)
			}
		}
	})
}

func TestBackupOfAStoppedMember(t *testing.T) {
	t.Parallel()
	forEachEngine(t, oneOrAll("bitcask", durableEngines), func(t *testing.T, engine string) {
		c := startCluster(t, 1, clusterOptions{engine: engine, copies: 1, longTimeout: true, flags: forwarding})
		n := c.nodes[0]
		sendAll(t, mustDial(t, n.addr()), append(sampleData(120), "INCR s2", "INCR s3", "SET s3 again", "INCR s4", "DEL s4", "DEL s5",
			"SET h2 string", "DEL s6", "RPUSH s6 list", "SET s7 v EX 100000"))
		want := content(t, n.addr())
		n.stop()
		restored, out := restoreStopped(t, n.dir, 0)
		mustBeEqual(t, content(t, restored.addr), want)
		if !strings.Contains(out, "only the slots of that member, and may lack recent") {
			t.Errorf("there is no warning: %s", out)
		}
	})
}

func TestBackupOfADamagedDirectory(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	forEachEngine(t, oneOrAll("bitcask", durableEngines), func(t *testing.T, engine string) {
		const keys = 400
		o := nodeOptions{noRace: true, engine: engine, dir: t.TempDir()}
		node := startNode(t, o)
		var b []byte
		for i := range keys {
			b = appendCommand(b, "SET", fmt.Sprint("k", i), noise(i, 2000))
		}
		_, err := mustDial(t, node.addr).pipeline(b, keys)
		must(t, err)
		node.stop(t)
		startNode(t, o).stop(t) // lsm has tables now
		file, size := largestFile(t, o.dir, map[string]string{"bitcask": ".seg", "lsm": ".sst"}[engine])
		flipBit(t, file, size/2)

		restored, out := restoreStopped(t, o.dir, 1)
		saved, _ := strconv.Atoi(mustDial(t, restored.addr).mustDo(t, "DBSIZE").str())
		if saved == keys || saved < keys*8/10 || !strings.Contains(out, filepath.Base(file)) {
			t.Errorf("%d of %d keys were saved: %.3000s", saved, keys, out)
		}
		stdout, stderr, code := runBinary(t, "backup", "-", "--dir", o.dir)
		if code != 1 || !strings.HasPrefix(stdout, "REDIS") || !strings.Contains(stderr, filepath.Base(file)) {
			t.Errorf("through a pipe: exit code %d, %.40q, %.3000s", code, stdout, stderr)
		}
	})
}

// TestBackupOfOldDirectories reads the directories of TestOldDirectories.
func TestBackupOfOldDirectories(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	for _, name := range oneOrAll("cluster", []string{"bitcask-killed", "lsm-killed", "cluster"}) {
		dir := t.TempDir()
		runCommand(t, "tar", "-xzf", filepath.Join("testdata", "9081ae3", name+".tar.gz"), "-C", dir)
		restored, _ := restoreStopped(t, dir, 0)
		checkOldKeys(t, mustDial(t, restored.addr))
	}
}

// TestBackupKeepsTimesToLive covers a node whose wall clock was set back by a day while it ran.
func TestBackupKeepsTimesToLive(t *testing.T) {
	skipIfRedis(t)
	t.Parallel()
	dir := t.TempDir()
	node := startNode(t, nodeOptions{noRace: true, engine: "bitcask", dir: dir})
	mustDial(t, node.addr).mustDo(t, "SET", "k", "v", "EXAT", "4102444800")
	node.stop(t)
	file := filepath.Join(dir, "node.clock")
	text, err := os.ReadFile(file)
	must(t, err)
	head, rest, _ := bytes.Cut(text, []byte(" wrong "))
	_, rest, _ = bytes.Cut(rest, []byte(" "))
	must(t, os.WriteFile(file, fmt.Appendf(nil, "%s wrong %d %s", head, -24*time.Hour, rest), 0o600))
	restored, _ := restoreStopped(t, dir, 0)
	says(t, mustDial(t, restored.addr), fmt.Sprint(":", 4102444800-86400, "$"), "EXPIRETIME", "k")
}
