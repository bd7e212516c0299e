package node

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/rldb/rldb/replication/replica"
)

// TestWaitAcrossSlots stops one of four members. WAIT must count one copy less for a write that has a key of that member,
// wherever the key stands.
func TestWaitAcrossSlots(t *testing.T) {
	t.Parallel()
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all", "--sloppy", "no")
	awaitAdvance(t, nodes)
	for _, c := range selecting(t, nodes, 0) { // before that, writes also go to the owners in an earlier ring
		c.await("the ring has settled", func() bool { return strings.Contains(c.do("CLUSTER", "INFO").(string), "rldb_safe_to_stop:1") })
	}
	owns := func(n *Node, key string) bool {
		return slices.Contains(n.cluster.Ring().Owners(replica.KeyOf([]byte(key)).Slot), n.cluster.Ring().Self)
	}
	at := slices.IndexFunc(nodes, func(n *Node) bool { return !owns(n, "") }) // so the sequencer stays
	stopped, next := nodes[at], 0
	key := func(whole bool) string {
		for {
			next++
			if name := fmt.Sprint("key", next); owns(stopped, name) != whole {
				return name
			}
		}
	}
	stopped.Close()
	for i, n := range slices.Delete(slices.Clone(nodes), at, at+1) {
		c := dialPlain(t, n)
		for _, whole := range []bool{false, true} {
			want := 1
			if whole {
				want = 2
			}
			many := []string{"MSET", key(whole), "v"}
			for range 300 { // more than one wave
				many = append(many, key(true), "v")
			}
			logged := key(whole)
			c.want(1, "INCR", logged)
			for _, write := range [][]string{
				{"MSETNX", key(true), "v", key(whole), "v"},
				{"EVAL", "redis.call('incr', KEYS[1]) return redis.call('incr', ARGV[1])", "1", key(true), key(whole)},
				{"MSET", key(whole), "v", key(true), "v"},
				{"MSET", key(true), "v", logged, "v", key(true), "v"},
				many,
			} {
				if reply, failed := c.do(write...).(errorReply); failed {
					t.Fatal(reply)
				}
				if got := numberIn(t, c.do("WAIT", "2", "0")); got != want {
					t.Errorf("at member %d, WAIT after %.60s returns %d, want %d", i, fmt.Sprint(write), got, want)
				}
			}
			transact(c, []string{"INCR", key(true)}, []string{"INCR", key(whole)})
			c.want(want, "WAIT", "2", "0")
			transact(c, []string{"GET", key(false)}, []string{"INCR", key(true)})
			c.want(2, "WAIT", "2", "0")
		}
	}
}
