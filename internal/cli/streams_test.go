package cli

import (
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/node"
)

// startIn starts a node in a directory.
func startIn(t *testing.T, dir string) *node.Node {
	t.Helper()
	n, err := node.Start(node.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

var errorReply = regexp.MustCompile(`(?m)^-.*`)

// replies sends commands to a node, and returns their replies. None may be an error.
func replies(t *testing.T, n *node.Node, commands ...string) string {
	t.Helper()
	c, err := net.Dial("tcp", n.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.WriteString(c, strings.Join(commands, "\r\n")+"\r\nQUIT\r\n"); err != nil {
		t.Fatal(err)
	}
	all, err := io.ReadAll(c)
	if failed := errorReply.Find(all); err != nil || failed != nil {
		t.Fatal(err, string(failed))
	}
	return string(all)
}

// TestGroupsSurviveCopies copies a stream in every way. Its indexes have pages outside of its record.
func TestGroupsSurviveCopies(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startIn(t, dir)
	fill := []string{"XGROUP CREATE s g 0 MKSTREAM", `XGROUP CREATE s "" 0`, `XGROUP CREATECONSUMER s "" ""`}
	for i := range 600 {
		fill = append(fill, fmt.Sprintf("XADD s %d a b", i+1), fmt.Sprintf("XREADGROUP GROUP g c%d STREAMS s >", i%200))
	}
	replies(t, n, append(fill, "XACK s g 7", "XDEL s 8", "XCLAIM s g c1 0 9")...)
	want := replies(t, n, "XINFO STREAM s FULL COUNT 0")
	compare := func(way string, n *node.Node) {
		t.Helper()
		for _, key := range []string{"copied", "renamed", "restored"} {
			if replies(t, n, "XINFO STREAM "+key+" FULL COUNT 0") != want {
				t.Errorf("%s: the key %q differs from the original", way, key)
			}
		}
	}
	// The pages of a stream whose groups are gone must be gone, too.
	replies(t, n, "COPY s copied", "COPY s emptied", "XGROUP DESTROY emptied g", "RENAME s renamed",
		`EVAL "return redis.call('RESTORE', KEYS[2], 0, redis.call('DUMP', KEYS[1]))" 2 renamed restored`)
	compare("the same node", n)

	run := func(command func(conf.Sources, io.Writer, io.Writer) int, args ...string) {
		t.Helper()
		var out strings.Builder
		if code := command(conf.Sources{Args: args}, &out, &out); code != 0 {
			t.Fatalf("%q ends with %d: %s", args, code, &out)
		}
	}
	running, stopped := t.TempDir(), t.TempDir()
	run(move, "backup", running, "--from", "redis://"+n.Addr())
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	run(check, "--dir", dir)
	run(move, "backup", stopped, "--dir", dir)
	files, _ := filepath.Glob(filepath.Join(stopped, "*.rdb"))
	if len(files) != 1 {
		t.Fatalf("the back-up has the files %q", files)
	}
	for command, from := range map[string]string{"restore": running, "import": files[0]} {
		to := startIn(t, t.TempDir())
		run(move, command, from, "--to", "redis://"+to.Addr())
		compare(command, to)
	}
}
