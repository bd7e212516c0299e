package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/transfer"
)

// TestEditOfAnExpiredCollection checks that an edit makes a string of a key whose expired collection is still stored.
func TestEditOfAnExpiredCollection(t *testing.T) {
	n := startOn(t, t.TempDir(), "--engine", "memory", "--enable-debug-command", "yes")
	defer n.Close()
	c := dialPlain(t, n)
	c.want("OK", "DEBUG", "SET-ACTIVE-EXPIRE", "0")
	for _, at := range []int{0, 100_000} {
		c.do("DEL", "k")
		c.want(1, "HSET", "k", "f", "v")
		c.want(1, "PEXPIRE", "k", "1")
		c.want("OK", "DEBUG", "SLEEP", "0.005") // a command on the key would remove it
		c.want(at+1, "SETRANGE", "k", fmt.Sprint(at), "x")
		c.want("string", "TYPE", "k")
		c.want(strings.Repeat("\x00", at)+"x", "GET", "k")
	}
}

// TestLargeAppendInCluster checks that a string stays in its record if its pages and the edit exceed one write of the log.
func TestLargeAppendInCluster(t *testing.T) {
	nodes := startLogging(t, 2, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
	awaitFormats(t, nodes)
	c := dialPlain(t, nodes[0])
	c.want(7<<20, "APPEND", "k", strings.Repeat("a", 7<<20))
	if got := c.do("APPEND", "k", strings.Repeat("b", 10<<20)); got != 17<<20 {
		t.Errorf("APPEND returns %v", got)
	}
}

// TestLargeStringIntoANewCluster restores a string that needs pages into a cluster that has not begun to use them.
func TestLargeStringIntoANewCluster(t *testing.T) {
	value := make([]byte, 20<<20)
	source := func(visit func(*rdb.Key) error) error {
		return visit(&rdb.Key{Name: []byte("k"), Value: rdb.Value{Type: rdb.String, Items: [][]byte{value}}})
	}
	for _, store := range []func(context.Context, *transfer.Server, *transfer.Report, transfer.Source) error{transfer.Load, transfer.Merge} {
		nodes := startLogging(t, 3, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "yes")
		server, err := transfer.Connect(t.Context(), &redis.Options{Addr: nodes[0].Addr()})
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		if err := store(t.Context(), server, transfer.NewReport(t.Output(), io.Discard), source); err != nil {
			t.Fatal(err)
		}
		dialPlain(t, nodes[0]).want(len(value), "STRLEN", "k")
	}
}

// TestRecordOfAStringInPages uses the commands on whole records on a standalone node.
func TestRecordOfAStringInPages(t *testing.T) {
	for _, name := range []string{"memory", "bitcask", "lsm"} {
		n := startOn(t, t.TempDir(), "--engine", name)
		c := dialPlain(t, n)
		for _, size := range []int{20_000, 5 << 20} {
			for _, command := range [][]string{{"RLDB.PUT", "k", "new"}, {"RLDB.DEL", "k"}} {
				c.do("DEL", "k")
				c.want(size, "SETRANGE", "k", fmt.Sprint(size-1), "x")
				got := c.do("RLDB.GET", "k")
				if !strings.Contains(fmt.Sprint(got), strings.Repeat("\x00", size-1)+"x") {
					t.Fatalf("%s: RLDB.GET returns %.200q", name, fmt.Sprint(got))
				}
				c.do(append(command, "CONTEXT", fmt.Sprint(got.([]any)[1]))...)
				c.want(len(strings.Join(command[2:], "")), "STRLEN", "k")
			}
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestWatchOfAKeyThatGetsPages checks that an EXEC does not take its own first attempt for a change of a watched key.
func TestWatchOfAKeyThatGetsPages(t *testing.T) {
	n := startOn(t, t.TempDir(), "--engine", "memory")
	defer n.Close()
	c := dialPlain(t, n)
	for _, database := range []string{"0", "1"} {
		for _, bit := range []string{"1000000", "100000000"} {
			c.do("SELECT", database)
			c.do("DEL", "k")
			c.do("WATCH", "k")
			c.do("MULTI")
			c.do("SETBIT", "k", bit, "1")
			if got := fmt.Sprint(c.do("EXEC")); got != "[0]" {
				t.Errorf("database %s, bit %s: EXEC returns %s", database, bit, got)
			}
		}
	}
}
