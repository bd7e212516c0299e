package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// TestBackupOfACluster restores a cluster as docs/backup.md says, from copies of the nodes' directories that were
// made at different times.
func TestBackupOfACluster(t *testing.T) {
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", flags: []string{"--cluster-node-timeout", "2000"}})
	const keys = 100
	write := func(from, to int) {
		t.Helper()
		for i := from; i < to; i++ {
			c.nodes[i%3].mustDoRouted("SET", fmt.Sprint("k", i), fmt.Sprint(i))
			c.nodes[i%3].mustDoRouted("RPUSH", "list", fmt.Sprint(i))
		}
	}
	backUp := func(n *clusterNode) { must(t, os.CopyFS(n.dir+".backup", os.DirFS(n.dir))) }
	write(0, keys/2)
	c.nodes[0].stop()
	backUp(c.nodes[0])
	c.nodes[0].start()
	c.waitAgreed(c.nodes...)
	write(keys/2, keys)
	c.stopAll()
	backUp(c.nodes[1])
	backUp(c.nodes[2])

	for _, n := range c.nodes {
		must(t, os.RemoveAll(n.dir))
		must(t, os.Rename(n.dir+".backup", n.dir))
		must(t, os.Remove(filepath.Join(n.dir, "cluster.marks")))
	}
	startNodes(c.nodes...)
	c.waitHealthy(c.nodes...)
	if f := c.nodes[0].mustDoRouted("RPUSH", "list", "last"); f.str() != fmt.Sprint(keys+1) {
		t.Errorf("RPUSH answers %q in the restored cluster, want %d", f.raw, keys+1)
	}
	for i := range keys {
		if f := c.nodes[i%3].mustDoRouted("GET", fmt.Sprint("k", i)); f.str() != fmt.Sprint(i) {
			t.Errorf("k%d is %q in the restored cluster, want %d", i, f.raw, i)
		}
	}
}
