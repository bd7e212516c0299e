package integration

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// TestFullDiskOfOneNode fills the disk of one node of three. The other two owners take its slots, so that every key
// can still be written. The node takes its slots back when there is room again.
func TestFullDiskOfOneNode(t *testing.T) {
	t.Parallel()
	engines := []string{"bitcask"}
	if soak() {
		engines = append(engines, "lsm")
	}
	for _, engine := range engines {
		t.Run(engine, func(t *testing.T) { testFullDiskOfOneNode(t, engine) })
	}
}

func testFullDiskOfOneNode(t *testing.T, engine string) {
	disk := mountSmallDisk(t, "64m")
	c := startCluster(t, 3, clusterOptions{
		engine: engine, longTimeout: true, flags: []string{"--bitcask-segment-size", "4mb", "--lsm-memtable-size", "1mb"},
		prepare: func(c *testCluster) { c.nodes[2].dir = filepath.Join(disk, "data") },
	})
	full := c.nodes[2]
	rdb := c.client(nil)
	must(t, writeAll(rdb, 1))
	ballast := filepath.Join(disk, "ballast")
	fillDisk(t, ballast)
	began := time.Now()
	eventually(t, agreeTimeout, "every key can be written, and the node with the full disk has no slots", func() error {
		err := writeAll(rdb, 2) // the engine notices that the disk is full
		if _, served, _ := c.nodes[0].slotMap(); err == nil && served[full.addr()] > 0 {
			err = fmt.Errorf("it has %d slots", served[full.addr()])
		}
		return err
	})
	t.Logf("the slots had moved %v after the disk was full", time.Since(began).Round(time.Millisecond))
	must(t, writeAll(rdb, 3))
	checkAll(t, rdb, "3")
	unwritable, why := full.infoField("rldb_unwritable"), full.infoField("rldb_unwritable_why")
	if unwritable != "1" || !strings.Contains(why, "disk full") {
		t.Errorf("rldb_unwritable is %q because of %q, want 1 because of a full disk", unwritable, why)
	}
	if log := full.process.log.String(); strings.Count(log, "the engine refuses writes") != 1 {
		t.Errorf("want one line in the log that says why the node gives up its slots:\n%s", log)
	}

	must(t, os.Remove(ballast))
	t.Logf("the node had slots again %v after there was room", c.waitAgreed(c.nodes...))
	must(t, writeAll(rdb, 4))
	checkAll(t, rdb, "4")
}

// TestFullDisksOfAllNodes: if no other node can take slots over, each node keeps its own. It answers reads, and
// refuses writes with the reason, until there is room again.
func TestFullDisksOfAllNodes(t *testing.T) {
	disk := mountSmallDisk(t, "64m")
	c := startCluster(t, 3, clusterOptions{
		engine: "bitcask", flags: []string{"--bitcask-segment-size", "4mb"},
		prepare: func(c *testCluster) {
			for _, n := range c.nodes {
				n.dir = filepath.Join(disk, n.name)
			}
		},
	})
	rdb := c.client(nil)
	must(t, rdb.Set(t.Context(), "key", "before", 0).Err())
	ballast := filepath.Join(disk, "ballast")
	fillDisk(t, ballast)
	eventually(t, agreeTimeout, "every node wants to give up its slots", func() error {
		for i := range 30 {
			rdb.Set(t.Context(), fmt.Sprint("key", i), strings.Repeat("x", 5000), 0)
		}
		for _, n := range c.nodes {
			if info, err := n.clusterInfo(); err != nil || info["rldb_members_draining"] != "3" {
				return fmt.Errorf("%s: rldb_members_draining is %s, want 3; error %v", n.name,
					info["rldb_members_draining"], err)
			}
		}
		return nil
	})
	c.waitAgreed(c.nodes...) // each has slots
	if err := rdb.Set(t.Context(), "key", "while", 0).Err(); err == nil || !strings.HasPrefix(err.Error(), "MISCONF") {
		t.Errorf("with full disks, SET returns %v, want MISCONF", err)
	}
	if got, err := rdb.Get(t.Context(), "key").Result(); err != nil || got != "before" {
		t.Errorf("with full disks, GET returns %q, error %v; want before", got, err)
	}
	must(t, os.Remove(ballast))
	// Less than the time for which a node whose engine accepts writes again leaves its slots to others.
	eventually(t, 10*time.Second, "keys can be written again",
		func() error { return rdb.Set(t.Context(), "key", "after", 0).Err() })
}

const diskKeys = 300

// writeAll sets all keys to a number.
func writeAll(rdb *redis.ClusterClient, value int) error {
	for i := range diskKeys {
		if err := rdb.Set(context.Background(), fmt.Sprint("key", i), value, 0).Err(); err != nil {
			return fmt.Errorf("SET key%d: %w", i, err)
		}
	}
	return nil
}

func checkAll(t *testing.T, rdb *redis.ClusterClient, want string) {
	t.Helper()
	for i := range diskKeys {
		if got, err := rdb.Get(t.Context(), fmt.Sprint("key", i)).Result(); err != nil || got != want {
			t.Fatalf("key%d is %q, error %v; want %q", i, got, err, want)
		}
	}
}

// fillDisk writes a file until the disk has no room.
func fillDisk(t *testing.T, name string) {
	t.Helper()
	f, err := os.Create(name)
	must(t, err)
	defer f.Close()
	for _, size := range []int{1 << 20, 4 << 10} {
		for err = nil; err == nil; {
			_, err = f.Write(make([]byte, size))
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatal(err)
		}
	}
}
