package integration

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestClusterPipelines sends pipelines whose keys are in many slots. A node takes such commands to the other owners together.
func TestClusterPipelines(t *testing.T) {
	c := startCluster(t, 4, clusterOptions{engine: "bitcask", race: soak(), flags: forwarding})
	t.Run("the replies are those of Redis", func(t *testing.T) {
		ref := mustDial(t, startRedis(t, nodeOptions{}).addr)
		random := rand.New(rand.NewPCG(1, 2))
		for round := range 24 {
			x := c.nodes[round%len(c.nodes)].connectTo(0) // a new client has not given up on slot batches
			commands, pipeline := mixedPipeline(random)
			got, err := x.pipeline(pipeline, len(commands))
			must(t, err)
			want, err := ref.pipeline(pipeline, len(commands))
			must(t, err)
			for i := range commands {
				if string(got[i].raw) != string(want[i].raw) {
					t.Fatalf("reply %d to %.40q is %.40q, want %.40q", i, commands, got[i].raw, want[i].raw)
				}
			}
		}
	})
	t.Run("nothing is lost or done twice while a node fails", func(t *testing.T) {
		l := &pipelineLoad{seen: map[string]bool{}}
		var clients sync.WaitGroup
		for i := range 2 * len(c.nodes) {
			addr := c.nodes[i%len(c.nodes)].addr()
			clients.Go(func() { l.work(t, addr, i) })
		}
		defer clients.Wait()
		defer l.over.Store(true)
		faults := []fault{killFault}
		if soak() {
			faults = processFaults()
		}
		for i, f := range faults {
			l.goOn(t)
			f.start(c.nodes[i])
			c.waitAgreed(c.without(c.nodes[i])...)
			l.goOn(t)
			f.end(c.nodes[i])
			c.waitHealthy(c.nodes...)
		}
		l.over.Store(true)
		clients.Wait()
		x := c.nodes[0].connectTo(0)
		for k := range l.sent {
			if n, _ := strconv.ParseInt(x.mustDo(t, "GET", fmt.Sprint("counter", k)).str(), 10, 64); n < l.acked[k].Load() || n > l.sent[k].Load() {
				t.Errorf("LOST WRITE, or one too many: counter %d is %d after %d increments, of which %d were answered", k, n, l.sent[k].Load(), l.acked[k].Load())
			}
		}
	})
}

// mixedPipeline returns runs of equal commands on random keys. Most keys get plain commands only.
func mixedPipeline(random *rand.Rand) (commands []string, pipeline []byte) {
	kinds := []string{"SET %s %d", "SET %s %d EX 1000", "SET %s %d EX x", "SET %s %05000d", "GET %s%.0s", "GET %s%.0s", "STRLEN %s%.0s",
		"INCRBY %s %d", "RPUSH %s %d", "HSET %s f %d", "LPOP %s%.0s"}
	for range 6 {
		at, keys := random.IntN(len(kinds)), 300
		if at > 6 || random.IntN(4) == 0 {
			keys = 40
		}
		for range 1 + random.IntN(40) {
			var arg any = random.IntN(100)
			if strings.HasSuffix(kinds[at], "s") {
				arg = ""
			}
			command := fmt.Sprintf(kinds[at], fmt.Sprint("k", random.IntN(keys)), arg)
			commands, pipeline = append(commands, command), appendCommand(pipeline, strings.Fields(command)...)
		}
	}
	return commands, pipeline
}

// pipelineLoad has clients count, and write and read keys of their own.
type pipelineLoad struct {
	sent, acked [24]atomic.Int64 // increments of each counter
	rounds      atomic.Int64     // without an error
	over        atomic.Bool

	mu   sync.Mutex // guards seen
	seen map[string]bool
}

// goOn waits until the clients have done some more.
func (l *pipelineLoad) goOn(t *testing.T) {
	from := l.rounds.Load()
	eventually(t, agreeTimeout, "the clients go on", func() error {
		if n := l.rounds.Load() - from; n < 20 {
			return fmt.Errorf("%d rounds", n)
		}
		return nil
	})
}

func (l *pipelineLoad) work(t *testing.T, addr string, client int) {
	retry := time.NewTicker(10 * time.Millisecond)
	defer retry.Stop()
	for round := 0; !l.over.Load(); round++ {
		<-retry.C
		if client%3 == 0 {
			l.crowdWork(t, addr, round)
		} else if x, err := dial(addr); err == nil {
			l.round(t, x, fmt.Sprintf("own%d.%d.", client, round))
			x.Close()
		}
	}
}

func (l *pipelineLoad) round(t *testing.T, x *conn, own string) {
	n, clean := len(l.sent), true
	var b []byte
	for _, command := range [][]string{{"INCR", "counter"}, {"SET", own, "v"}, {"GET", own}} {
		for k := range n {
			b = appendCommand(b, append([]string{command[0], fmt.Sprint(command[1], k)}, command[2:]...)...)
		}
	}
	for k := range n {
		l.sent[k].Add(1)
	}
	got, err := x.pipeline(b, 3*n)
	if err != nil {
		return
	}
	for k := range n {
		clean = l.check(t, k, fmt.Sprint(own, k), got[k], got[n+k], got[2*n+k]) && clean
	}
	if clean {
		l.rounds.Add(1)
	}
}

// check takes the replies to an INCR of counter k, and to a SET and a GET of a key. It reports whether the INCR has succeeded.
func (l *pipelineLoad) check(t *testing.T, k int, key string, count, set, get frame) bool {
	if set.errorCode() == "" && get.errorCode() == "" && get.str() != "v" {
		t.Errorf("GET %s after its SET: %q", key, get.raw)
	}
	if count.errorCode() != "" {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	id := fmt.Sprint(k, " ", count.str())
	l.acked[k].Add(1)
	if l.seen[id] {
		t.Errorf("LOST WRITE: two clients have got %s", id)
	}
	l.seen[id] = true
	return true
}
