package node

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// TestPipelinesAtTheSequencer checks long pipelines of exact writes on many slots. Of four nodes, each lacks some slots.
func TestPipelinesAtTheSequencer(t *testing.T) {
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	single := startOn(t, t.TempDir(), "--engine", "memory")
	dialPlain(t, nodes[0]).await("the first group", func() bool {
		_, failed := dialPlain(t, nodes[0]).do("SUNIONSTORE", "first", "group").(errorReply)
		return !failed
	})
	t.Run("replies", func(t *testing.T) { testSequencedReplies(t, nodes, single) })
	t.Run("pages", func(t *testing.T) { testSequencedPages(t, nodes, single) })
	t.Run("order", func(t *testing.T) { testSequencedOrder(t, nodes) })
	t.Run("a waiting client is woken", func(t *testing.T) { testSequencedWake(t, nodes) })
}

// dialWarm returns a client of which the node knows that its replies are small.
func dialWarm(t *testing.T, n *Node) *plainClient {
	c := dialPlain(t, n)
	for range 4 {
		c.do("INCR", "warm")
	}
	return c
}

// pipeline sends commands together, and returns their replies.
func (c *plainClient) pipeline(commands [][]string) (replies []any) {
	c.sendAll(commands)
	for range commands {
		replies = append(replies, c.read())
	}
	return replies
}

// groupsOf returns the number of groups that some nodes have committed.
func groupsOf(t *testing.T, nodes []*Node) (groups int) {
	for _, n := range nodes {
		groups += dialPlain(t, n).figure("rldb_groups")
	}
	return groups
}

// samePipeline compares the replies to a pipeline with those of a standalone node.
func samePipeline(t *testing.T, n, single *Node, commands [][]string) {
	t.Helper()
	got, want := dialWarm(t, n).pipeline(commands), dialPlain(t, single).pipeline(commands)
	for i := range commands {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Fatalf("command %d, %.80q: got %.200v, want %.200v", i, commands[i], got[i], want[i])
		}
	}
}

// testSequencedReplies sends random writes, of which some fail because of the key's type.
func testSequencedReplies(t *testing.T, nodes []*Node, single *Node) {
	const keys = 12
	formats := []string{"INCR s%d", "GETSET s%d 7", "HSET h%d f v", "HINCRBY h%d n 2", "HDEL h%d f", "RPUSH l%d a b", "LPOP l%d",
		"LTRIM l%d 1 -1", "LREM l%d 1 a", "ZINCRBY z%d 1 m", "EXPIRE h%d 1000", "PERSIST h%d", "EXPIRE z%d -1", "INCR h%d", "RPUSH s%d x"}
	random, before := rand.New(rand.NewPCG(1, 2)), groupsOf(t, nodes)
	for round := range 2 * len(nodes) {
		commands := [][]string{{"INCR", "s0"}}
		for range 63 {
			format := formats[random.IntN(len(formats)-round%2*2)] // every other round has no wrong types
			commands = append(commands, strings.Fields(fmt.Sprintf(format, random.IntN(keys))))
		}
		samePipeline(t, nodes[round%len(nodes)], single, commands)
	}
	if groups := groupsOf(t, nodes) - before; groups < 2*len(nodes) {
		t.Errorf("%d pipelines have become %d groups", 2*len(nodes), groups)
	}
	for i := range keys {
		samePipeline(t, nodes[0], single, splitCommands(fmt.Sprintf("GET s%d; HLEN h%[1]d; LRANGE l%[1]d 0 -1; ZSCORE z%[1]d m", i)))
	}
}

// testSequencedPages fills collections until they have pages, and then changes more pages than a batch may fetch.
func testSequencedPages(t *testing.T, nodes []*Node, single *Node) {
	const keys, fields = 3, 240
	var fill, change, read [][]string
	for i := range keys * fields {
		fill = append(fill, []string{"HSET", fmt.Sprint("paged", i%keys), strconv.Itoa(i), strings.Repeat("v", 400)})
		read = append(read, []string{"HSTRLEN", fill[i][1], fill[i][2]})
		if i%11 == 0 {
			change = append(change, []string{"HDEL", fill[i][1], fill[i][2]})
		}
	}
	samePipeline(t, nodes[1], single, fill)
	samePipeline(t, nodes[2], single, change)
	samePipeline(t, nodes[3], single, read)
}

// testSequencedOrder counts up keys in their order, while other clients read them in the opposite order.
func testSequencedOrder(t *testing.T, nodes []*Node) {
	const keys, rounds = 40, 10
	var writes, reads [][]string
	for i := range keys {
		writes = append(writes, []string{"INCR", fmt.Sprint("ordered", i)})
		reads = append(reads, []string{"INCRBY", writes[i][1], "0"})
	}
	slices.Reverse(reads)
	var wg sync.WaitGroup
	for _, n := range nodes[1:] {
		c := dialPlain(t, n)
		wg.Go(func() {
			for range rounds {
				least := 0
				for i := 0; i < keys; i += 3 {
					got, ok := c.do(reads[i]...).(int)
					if !ok || got < least {
						t.Errorf("%s is %d, although a later command has made another key %d", reads[i][1], got, least)
						return
					}
					least = got
				}
			}
		})
	}
	writer := dialWarm(t, nodes[0])
	for i, got := range writer.pipeline(slices.Repeat(writes, rounds)) {
		if got != i/keys+1 {
			t.Errorf("reply %d is %v, want %d", i, got, i/keys+1)
		}
	}
	writer.want(2, "WAIT", "2", "0")
	wg.Wait()
}

func testSequencedWake(t *testing.T, nodes []*Node) {
	for i, n := range nodes {
		queue := fmt.Sprint("awaited", i)
		worker, watcher := dialPlain(t, n), dialPlain(t, n)
		worker.send("BLPOP", queue, "0")
		watcher.await("a blocked client", func() bool { return watcher.figure("blocked_clients") == 1 })
		var commands [][]string
		for job := range 16 {
			name := fmt.Sprint("job", i, "-", job)
			commands = append(commands, []string{"HSET", name, "f", "v"}, []string{"RPUSH", queue, name})
		}
		dialWarm(t, nodes[(i+1)%len(nodes)]).sendAll(commands)
		if got := worker.read(); !reflect.DeepEqual(got, []any{queue, commands[0][1]}) {
			t.Fatalf("BLPOP replies %v", got)
		}
		worker.want("v", "HGET", commands[0][1], "f")
	}
}
