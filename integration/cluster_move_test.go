package integration

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// writtenBytes returns the bytes in the files of a node's directory, without the zeros at their ends.
func (n *clusterNode) writtenBytes() (sum int) {
	err := filepath.WalkDir(n.dir, func(path string, e os.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			b, _ := os.ReadFile(path) // the node may have renamed it
			sum += len(bytes.TrimRight(b, "\x00"))
		}
		return nil
	})
	must(n.t, err)
	return sum
}

// TestAMoveStoresItsValueOnce counts the bytes that the first exact command on a plain key adds to each directory.
func TestAMoveStoresItsValueOnce(t *testing.T) {
	t.Parallel()
	const size = 100_000
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", longTimeout: true, flags: forwarding})
	x := c.nodes[0].connectTo(0)
	says(t, x, ":1$", "INCR", "first")
	c.waitAdvanced()
	value := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(value)
	for _, command := range [][]string{{"DEL", "a"}, {"UNLINK", "b"}, {"EXPIRE", "c", "1000"}} {
		var before [3]int
		for i, n := range c.nodes {
			before[i] = n.writtenBytes()
		}
		says(t, x, "+OK", "SET", command[1], string(value))
		says(t, x, ":2$", "WAIT", "2", "0")
		says(t, x, ":1$", command...)
		says(t, x, ":2$", "WAIT", "2", "0")
		for i, n := range c.nodes {
			got := n.writtenBytes() - before[i]
			t.Logf("SET and %s: %d bytes at %s", command[0], got, n.name)
			if got < size || got > 2*size+size/10 {
				t.Errorf("SET and %s have written %d bytes at %s, want the %d of the value at most twice", command[0], got, n.name, size)
			}
		}
	}
	if got := x.mustDo(t, "GET", "c").str(); got != string(value) {
		t.Errorf("after EXPIRE the key has another value, of %d bytes", len(got))
	}
}
