package node

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// TestOneServerAcrossSlots checks the order of a connection and the split commands. Of four nodes, each lacks some slots.
func TestOneServerAcrossSlots(t *testing.T) {
	nodes := startLogging(t, 4, slog.New(slog.DiscardHandler), "--engine", "memory", "--forward", "all")
	t.Run("a job exists when it is popped", func(t *testing.T) { testJobBeforeQueue(t, nodes) })
	t.Run("data is there with its flag", func(t *testing.T) { testDataBeforeFlag(t, nodes) })
	t.Run("plain keys stay plain", func(t *testing.T) { testSplitStaysPlain(t, nodes) })
	t.Run("a deletion is atomic", func(t *testing.T) { testDeletionIsAtomic(t, nodes) })
	t.Run("split commands", func(t *testing.T) { testSplitReplies(t, nodes, plainSplitCommands) })
}

// testJobBeforeQueue has a worker pop jobs that a pipeline creates and queues.
func testJobBeforeQueue(t *testing.T, nodes []*Node) {
	const jobs = 100
	producer, worker := dialPlain(t, nodes[0]), dialPlain(t, nodes[1])
	var pipeline [][]string
	for i := range jobs {
		job := fmt.Sprint("job:", i)
		pipeline = append(pipeline, []string{"HSET", job, "f", "v"}, []string{"RPUSH", "queue", job})
	}
	worker.send("BLPOP", "queue", "0")
	producer.sendAll(pipeline)
	for i := range jobs {
		job := worker.read().([]any)[1].(string)
		worker.want("v", "HGET", job, "f")
		if i < jobs-1 {
			worker.send("BLPOP", "queue", "0")
		}
	}
}

// testDataBeforeFlag has one pipeline write pairs of keys, and another one read them in the opposite order.
func testDataBeforeFlag(t *testing.T, nodes []*Node) {
	const rounds = 40
	for i, write := range []string{"SET", "SET", "GETSET", "GETSET"} {
		writer, reader := dialPlain(t, nodes[i]), dialPlain(t, nodes[(i+1)%len(nodes)])
		data, flag := fmt.Sprint("data", i), fmt.Sprint("flag", i)
		var writes [][]string
		for n := range rounds {
			writes = append(writes, []string{write, data, strconv.Itoa(n + 1)}, []string{write, flag, strconv.Itoa(n + 1)})
		}
		writer.sendAll(writes)
		for flagged := 0; flagged < rounds; {
			reader.sendAll([][]string{{"GET", flag}, {"GET", data}})
			flagged = numberIn(t, reader.read())
			if written := numberIn(t, reader.read()); written < flagged {
				t.Fatalf("with %s, the flag is %d and the data %d", write, flagged, written)
			}
		}
	}
}

// numberIn returns the number in a reply, or 0 for nil.
func numberIn(t *testing.T, reply any) int {
	t.Helper()
	if reply == nil {
		return 0
	}
	n, err := strconv.Atoi(fmt.Sprint(reply))
	if err != nil {
		t.Fatalf("the reply is %v", reply)
	}
	return n
}

// sumOf adds up a figure of all nodes.
func sumOf(t *testing.T, nodes []*Node, name string) (sum int) {
	for _, n := range nodes {
		sum += dialPlain(t, n).figure(name)
	}
	return sum
}

// testSplitStaysPlain writes and reads more keys than one wave has, and checks that no log has run a command.
func testSplitStaysPlain(t *testing.T, nodes []*Node) {
	const keys = 1100
	mset, mget, exists := []string{"MSET"}, []string{"MGET"}, []string{"EXISTS"}
	var want []any
	for i := range keys {
		key := fmt.Sprint("cache:", i)
		mset, mget, exists = append(mset, key, strconv.Itoa(i)), append(mget, key), append(exists, key)
		want = append(want, strconv.Itoa(i))
	}
	c, other := dialPlain(t, nodes[0]), dialPlain(t, nodes[1])
	before := sumOf(t, nodes, "rldb_log_commands")
	c.want("OK", mset...)
	if got := other.do(mget...); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("MGET: %.200v", fmt.Sprint(got))
	}
	other.want(keys, exists...)
	c.want(0, "DEL", "no such key", "nor this one")
	if ran := sumOf(t, nodes, "rldb_log_commands") - before; ran != 0 {
		t.Errorf("the logs have run %d commands", ran)
	}
	c.want(2, "DEL", "cache:1", "cache:2", "cache:1", "no such key")
	other.want(1, "EXISTS", "cache:1", "cache:2", "cache:3")

	before = sumOf(t, nodes, "rldb_groups")
	c.want(keys-3, append([]string{"DEL", "never used"}, exists[4:]...)...)
	if groups := sumOf(t, nodes, "rldb_groups") - before; groups != 0 {
		t.Errorf("a purge has taken %d groups", groups)
	}
	other.want(1, exists...)
}

// testDeletionIsAtomic has two clients delete the same plain keys at once. One of them must delete all.
func testDeletionIsAtomic(t *testing.T, nodes []*Node) {
	const keys = 20
	a, b := dialPlain(t, nodes[0]), dialPlain(t, nodes[1])
	for round := range 10 {
		mset, del := []string{"MSET"}, []string{"DEL"}
		for i := range keys {
			key := fmt.Sprint("doomed:", round, ":", i)
			mset, del = append(mset, key, "v"), append(del, key)
		}
		a.want("OK", mset...)
		a.send(del...)
		b.send(del...)
		first, second := numberIn(t, a.read()), numberIn(t, b.read())
		if min(first, second) != 0 || max(first, second) != keys {
			t.Fatalf("the clients have deleted %d and %d of %d keys", first, second, keys)
		}
	}
}

// plainSplitCommands need no sequencer while nobody else writes. Each # is a key.
var plainSplitCommands = []string{
	"MSET # a # b # c", "MSET # 1 #", "MGET # # # #", "EXISTS # # #", "TOUCH # #", "WATCH # #", "UNWATCH", "SET # 1", "GET #", "GET #",
	"INCR #", "HSET # f v", "HGET # f", "DEL #", "TYPE #",
}

// testSplitReplies compares the replies to random pipelines with those of a standalone node.
func testSplitReplies(t *testing.T, nodes []*Node, commands []string) {
	alone := dialPlain(t, startOn(t, t.TempDir(), "--engine", "memory"))
	c, random := dialPlain(t, nodes[2]), rand.New(rand.NewPCG(3, 4))
	for round := range 30 {
		var pipeline [][]string
		for range 1 + random.IntN(30) {
			words := strings.Fields(commands[random.IntN(len(commands))])
			for i := range words {
				if words[i] == "#" {
					words[i] = fmt.Sprint(t.Name(), round/5, ":", random.IntN(12))
				}
			}
			pipeline = append(pipeline, words)
		}
		c.sendAll(pipeline)
		alone.sendAll(pipeline)
		for i := range pipeline {
			if got, want := fmt.Sprint(c.read()), fmt.Sprint(alone.read()); got != want {
				t.Fatalf("the last of %q: got %s, want %s", pipeline[:i+1], got, want)
			}
		}
	}
}
