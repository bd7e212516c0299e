package command

import (
	"strings"
	"testing"
)

const (
	streamGone = "-UNBLOCKED the stream key no longer exists"
	groupGone  = "-NOGROUP the consumer group this client was blocked on no longer exists"
)

// TestWaitsForLostStreams removes the stream or the group for which clients wait. The replies are those
// of redis-server 7.0.
func TestWaitsForLostStreams(t *testing.T) {
	notByCoordinator(t, "databases cannot be swapped")
	lost := map[string]string{
		"DEL s":                            streamGone,
		"SET s x":                          streamGone,
		"RENAME s t":                       streamGone,
		"MOVE s 2":                         streamGone,
		"SUNIONSTORE s missing":            streamGone,
		"FLUSHDB":                          streamGone,
		"FLUSHALL":                         streamGone,
		"MULTI; FLUSHALL; EXEC":            streamGone,
		"EVAL redis.call('FLUSHALL') 0":    streamGone,
		"PEXPIRE s 1":                      streamGone,
		"PEXPIRE s -1":                     streamGone,
		"XGROUP DESTROY s g":               groupGone,
		"XADD t 9 a b; RENAME t s":         groupGone,
		"MULTI; DEL s; XADD s 9 a b; EXEC": groupGone,
		"SWAPDB 0 3":                       streamGone,
		"SELECT 3; XADD s 9 a b; XGROUP CREATE other g $ MKSTREAM; SELECT 0; SWAPDB 3 0": groupGone,
		"MULTI; DEL s; XGROUP CREATE s g $ MKSTREAM; XADD s 9 a b; EXEC":                 `[["s" [["9-0" ["a" "b"]]]]]`,
	}
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		for commands, want := range lost {
			n.do(genericStep{"FLUSHALL", "+OK"}, genericStep{"XGROUP CREATE other g $ MKSTREAM", "+OK"},
				genericStep{"XGROUP CREATE s g $ MKSTREAM", "+OK"})
			c := n.blocked("XREADGROUP GROUP g c BLOCK 0 STREAMS other s > >")
			for command := range strings.SplitSeq(commands, "; ") {
				n.c.do(strings.Fields(command)...)
			}
			if got := c.read(); got != want {
				t.Errorf("after %s a client that waits for a group gets %s, want %s", commands, got, want)
			}
		}
	})
}

// TestWaitsForExpiredStreams lets different commands find that a stream has expired.
func TestWaitsForExpiredStreams(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		n.srv.store.SetActiveExpire(false)
		for _, command := range []string{"GET s", "GETDEL s"} {
			n.do(genericStep{"XGROUP CREATE s g $ MKSTREAM", "+OK"})
			c := n.blocked("XREADGROUP GROUP g c BLOCK 0 STREAMS s >")
			n.do(genericStep{"PEXPIRE s 5", ":1"})
			eventually(t, "the stream has expired", func() bool { return n.c.do(strings.Fields(command)...) == "nil" })
			if command == "GET s" { // which leaves it to the sweep if it would have to wait for a disk
				n.srv.store.SetActiveExpire(true)
			}
			n.gets(c, streamGone)
			n.srv.store.SetActiveExpire(false)
		}
	})
}

// TestWaitingConsumersTakeTurns lets several consumers of two groups wait. Each entry goes to the first one of each group.
func TestWaitingConsumersTakeTurns(t *testing.T) {
	onBothPaths(t, func(t *testing.T, n *blockingNode) {
		n.do(genericStep{"XGROUP CREATE s g $ MKSTREAM", "+OK"}, genericStep{"XGROUP CREATE s h $", "+OK"})
		var g, h []*genericConn
		for range 5 {
			g = append(g, n.blocked("XREADGROUP GROUP g c COUNT 1 BLOCK 0 STREAMS s >"))
			h = append(h, n.blocked("XREADGROUP GROUP h c BLOCK 0 STREAMS s >"))
		}
		g[1].Close()
		n.waiting(9)
		n.do(genericStep{"MULTI", "+OK"}, genericStep{"XADD s 1 a 1", "+QUEUED"}, genericStep{"XADD s 2 a 2", "+QUEUED"},
			genericStep{"EXEC", `["1-0" "2-0"]`})
		n.gets(g[0], `[["s" [["1-0" ["a" "1"]]]]]`)
		n.gets(g[2], `[["s" [["2-0" ["a" "2"]]]]]`)
		n.gets(h[0], `[["s" [["1-0" ["a" "1"]] ["2-0" ["a" "2"]]]]]`)
		n.do(genericStep{"XGROUP DESTROY s g", ":1"})
		for _, c := range g[3:] {
			n.gets(c, groupGone)
		}
		n.do(genericStep{"DEL s", ":1"})
		for _, c := range h[1:] {
			n.gets(c, streamGone)
		}
	})
}

// TestOnlyServedClientsRun checks that a standalone node runs no command that will find nothing.
func TestOnlyServedClientsRun(t *testing.T) {
	notByCoordinator(t, "a member must find nothing, so that the leader wakes it again")
	n := startIdleNode(t, 3)
	for name, x := range idleCases {
		words := strings.NewReplacer("KEY", name, "NAME", "1")
		if name == "xread" { // which serves all clients
			continue
		}
		if name == "xreadgroup" {
			n.c.do("XGROUP", "CREATE", name, "g", "$", "MKSTREAM")
		}
		for _, c := range n.clients {
			n.block(c, words.Replace(x.wait))
		}
		for _, c := range n.clients {
			n.atMost(t, 2, "serving "+name, func() {
				n.c.do(strings.Fields(words.Replace(x.push))...)
				c.read()
			})
		}
	}
}
