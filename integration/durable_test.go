package integration

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// fillData writes what checkData expects.
func fillData(t *testing.T, c *conn) {
	t.Helper()
	for i := range 2000 {
		c.mustDo(t, "SET", fmt.Sprint("k", i), strings.Repeat(strconv.Itoa(i), 20))
	}
	c.mustDo(t, "SET", "deleted", "v")
	c.mustDo(t, "DEL", "deleted")
	c.mustDo(t, "SET", "short", "v", "PX", "1")
	c.mustDo(t, "SET", "long", "v", "EX", "1000")
	c.mustDo(t, "APPEND", "k0", "+")
}

func checkData(t *testing.T, c *conn) {
	t.Helper()
	want := map[string]string{"GET k0": strings.Repeat("0", 20) + "+", "EXISTS deleted short": "0", "EXISTS long": "1"}
	for i := 1; i < 2000; i += 7 {
		want[fmt.Sprint("GET k", i)] = strings.Repeat(strconv.Itoa(i), 20)
	}
	for command, want := range want {
		if got := c.mustDo(t, strings.Fields(command)...).str(); got != want {
			lostWrite(t, "%s returns %q, want %q", command, got, want)
		}
	}
	if ttl, err := strconv.Atoi(c.mustDo(t, "TTL", "long").str()); err != nil || ttl < 500 {
		t.Errorf("the TTL of a key that was set with EX 1000 is %d, want at least 500; error %v", ttl, err)
	}
}

// TestDataSurvivesARestart stops a node with SIGTERM, and then with SHUTDOWN NOSAVE. Each time the next process has
// all data, and has nothing to recover.
func TestDataSurvivesARestart(t *testing.T) {
	t.Parallel()
	forEachEngine(t, []string{"default", "bitcask", "lsm"}, func(t *testing.T, engine string) {
		o := nodeOptions{engine: engine, dir: filepath.Join(t.TempDir(), "data")}
		p := startNode(t, o)
		fillData(t, mustDial(t, p.addr))
		p.stop(t)
		p = startNode(t, o)
		checkData(t, mustDial(t, p.addr))
		checkCleanStart(t, p)
		c := mustDial(t, p.addr)
		c.mustDo(t, "SET", "k3", strings.Repeat("3", 20))
		must(t, c.send(appendCommand(nil, "SHUTDOWN", "NOSAVE")))
		p.waitExit(t)
		p = startNode(t, o)
		checkData(t, mustDial(t, p.addr))
		checkCleanStart(t, p)
		mustDial(t, p.addr).mustDo(t, "FLUSHALL")
		p.stop(t)
		p = startNode(t, o)
		if got := mustDial(t, p.addr).mustDo(t, "DBSIZE").str(); got != "0" {
			t.Errorf("DBSIZE is %s after FLUSHALL and a restart, want 0", got)
		}
	})
}

// checkCleanStart fails the test unless the node found its directory as a clean stop leaves it.
func checkCleanStart(t *testing.T, p *process) {
	t.Helper()
	info := mustDial(t, p.addr).mustDo(t, "INFO", "persistence").str()
	if !strings.Contains(info, "bitcask_clean_start:1") && !strings.Contains(p.log.String(), "clean=true") {
		t.Errorf("neither INFO nor the log says that the last stop was clean:\n%s\n%s", info, p.log)
	}
	for _, want := range []string{
		"aof_enabled:1", "aof_last_write_status:ok", "rdb_last_bgsave_status:ok", "loading:0", "rldb_disk_bytes:",
	} {
		if !strings.Contains(info, want) {
			t.Errorf("want %s in INFO:\n%s", want, info)
		}
	}
	for _, sign := range []string{"torn", "level=ERROR", "level=WARN"} {
		if strings.Contains(p.log.String(), sign) {
			t.Errorf("want no %q in the log:\n%s", sign, p.log)
		}
	}
}

// TestDirectoryIsRefused: a node does not start with a directory that another process uses, or that another engine
// made.
func TestDirectoryIsRefused(t *testing.T) {
	forEachEngine(t, durableEngines, func(t *testing.T, engine string) {
		dir := filepath.Join(t.TempDir(), "data")
		p := startNode(t, nodeOptions{engine: engine, dir: dir})
		checkRefused := func(engine, want string) {
			t.Helper()
			log := startMustFail(t, nodeOptions{engine: engine, dir: dir})
			if !strings.Contains(log, "rldb cannot start") || !strings.Contains(log, want) {
				t.Errorf("the node with the engine %s prints %q, want a reason with %q", engine, log, want)
			}
		}
		checkRefused(engine, "in use")
		p.stop(t)
		other := map[string]string{"bitcask": "lsm", "lsm": "bitcask"}[engine]
		checkRefused(other, engine)
	})
}

// diskTimeout is the time in which a node must notice that the disk has room again.
const diskTimeout = 30 * time.Second

// TestFullDisk fills the disk of a node. It refuses writes and answers reads. When there is room again it accepts
// writes.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	forEachEngine(t, durableEngines, func(t *testing.T, engine string) {
		disk := mountSmallDisk(t, "64m")
		ballast := filepath.Join(disk, "ballast")
		must(t, os.WriteFile(ballast, make([]byte, 24<<20), 0o600))
		o := nodeOptions{engine: engine, dir: filepath.Join(disk, "data"), flags: []string{
			"--bitcask-segment-size", "4mb", "--lsm-memtable-size", "1mb"}}
		p := startNode(t, o)
		acknowledged := writeUntilFull(t, p)
		c := mustDial(t, p.addr)
		// An engine may still find a little room now and then, so one look is not enough.
		eventually(t, diskTimeout, "the node refuses a write, and INFO says so", func() error {
			c = mustDial(t, p.addr)
			f, err := c.do("SET", "other", "v")
			if err != nil || f.errorCode() != "MISCONF" {
				return fmt.Errorf("the reply to SET is %.200q, error %v; want MISCONF", f.str(), err)
			}
			if info := c.mustDo(t, "INFO", "persistence").str(); !strings.Contains(info, "aof_last_write_status:err") {
				return fmt.Errorf("want aof_last_write_status:err in INFO:\n%s", info)
			}
			return nil
		})
		checkAcknowledged(t, c, acknowledged)
		must(t, os.Remove(ballast))
		eventually(t, diskTimeout, "the node accepts writes again", func() error {
			c = mustDial(t, p.addr)
			return c.try("SET", "other", "v")
		})
		checkAcknowledged(t, c, acknowledged)
		p.stop(t)
		checkAcknowledged(t, mustDial(t, startNode(t, o).addr), acknowledged)
	})
}

// writeUntilFull writes new keys until the node has refused writes for three seconds: before that, an engine may find
// room by itself. It returns the acknowledged values.
func writeUntilFull(t *testing.T, p *process) map[string]string {
	t.Helper()
	acknowledged := map[string]string{}
	noise := make([]byte, 20_000) // lsm would compress other bytes
	c := mustDial(t, p.addr)
	retry := time.NewTicker(pollInterval)
	defer retry.Stop()
	var refusedSince time.Time
	for i := 0; refusedSince.IsZero() || time.Since(refusedSince) < 3*time.Second; {
		key := fmt.Sprint("k", i)
		rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}).Read(noise)
		f, err := c.do("SET", key, string(noise))
		switch {
		case err == nil && f.str() == "OK":
			acknowledged[key] = string(noise)
			refusedSince = time.Time{}
			i++
			continue
		case err == nil && !strings.HasPrefix(f.str(), "MISCONF Errors writing to the data directory: "), i > 10_000:
			t.Fatalf("after %d writes of 20 KB to a disk of 64 MB, the reply to SET is %.300q, want MISCONF", i,
				f.str())
		case refusedSince.IsZero():
			refusedSince = time.Now()
		}
		c.Close() // the node closes connections whose write has an unknown outcome
		<-retry.C
		c = mustDial(t, p.addr)
	}
	return acknowledged
}

func checkAcknowledged(t *testing.T, c *conn, acknowledged map[string]string) {
	t.Helper()
	for key, want := range acknowledged {
		if got := c.mustDo(t, "GET", key).str(); got != want {
			lostWrite(t, "%s has %d bytes, want the %d that were acknowledged", key, len(got), len(want))
			return
		}
	}
}
