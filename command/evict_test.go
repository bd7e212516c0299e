package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/eviction"
)

// limit gives a node a policy, and a limit of some bytes more than it uses.
func (n *node) limit(policy string, more int64) int64 {
	n.set(func(s *Settings) {
		s.Eviction = eviction.Named(policy)
		s.Eviction.Samples = 10
	})
	limit := n.srv.usedMemory() + more
	n.set(func(s *Settings) { s.MaxMemory = limit })
	return limit
}

// fill sends a command with %d for each number below n, in pipelines, and expects no error.
func (p *peer) fill(n int, format string) {
	p.t.Helper()
	for from := 0; from < n; from += 20 {
		var batch []string
		for i := from; i < min(from+20, n); i++ {
			batch = append(batch, fmt.Sprintf(format, i))
		}
		p.send(batch...)
		for _, command := range batch {
			if reply := p.read(); reply[0] == '-' {
				p.t.Fatalf("%.30s: %s", command, reply)
			}
		}
	}
}

func startCache(t *testing.T) (*node, *peer) {
	notByCoordinator(t, "TestClusterEviction of package integration")
	n := startNode(t)
	if !n.srv.store.KeepsUse() {
		t.Skip("the engine does not evict")
	}
	return n, n.dial()
}

var kilobyte = strings.Repeat("v", 1000)

// TestEviction writes ten times the limit, and checks the memory and which keys are left.
func TestEviction(t *testing.T) {
	for policy, kept := range map[string]string{
		"allkeys-lru": "", "allkeys-random": "", "allkeys-lfu": "hot", "volatile-lfu": "hot lasting",
		"volatile-lru": "lasting", "volatile-random": "lasting", "volatile-ttl": "hot lasting",
	} {
		t.Run(policy, func(t *testing.T) {
			n, p := startCache(t)
			p.fill(20, "SET k%d "+kilobyte)
			limit := n.limit(policy, 400_000)
			p.do("SET lasting v")
			p.do("SET hot v EX 99999")
			p.fill(100, "GETRANGE hot 0 %d")
			for round := range 10 {
				p.fill(400, fmt.Sprintf("SET k%d:%%d %s EX 9999", round, kilobyte))
				if used := n.srv.usedMemory(); used > limit+limit/20 || round > 0 && used < limit-limit/5 {
					t.Errorf("%d bytes are used of %d", used, limit)
				}
			}
			for key := range strings.FieldsSeq(kept) {
				p.play([]exchange{{"EXISTS " + key, ":1\r\n"}})
			}
			eventually(t, "each key exists or was counted", func() bool { return n.srv.evictor.evicted.Load()+n.srv.store.Keys() == 4022 })
		})
	}
}

// TestEvictionOfIdleKeys checks that LRU removes the keys that were not used.
func TestEvictionOfIdleKeys(t *testing.T) {
	n, p := startCache(t)
	p.do("SET v " + kilobyte)
	_, dump, _ := strings.Cut(strings.TrimSuffix(p.do("DUMP v"), "\r\n"), "\r\n")
	payload := strings.ReplaceAll(fmt.Sprintf("%q", dump), "%", "%%")
	p.fill(500, "RESTORE idle%d 0 "+payload+" IDLETIME 1000")
	p.fill(20, "TOUCH idle%d")
	if got := p.do("OBJECT IDLETIME idle499"); len(got) != len(":1000\r\n") {
		t.Errorf("OBJECT IDLETIME: %q", got)
	}
	n.limit("allkeys-lru", 0)
	p.fill(200, "SET new%d "+kilobyte)
	for i := range 20 {
		p.play([]exchange{{fmt.Sprintf("EXISTS idle%d new%d", i, i), ":2\r\n"}})
	}
	if evicted := n.srv.evictor.evicted.Load(); evicted < 150 {
		t.Errorf("%d keys were evicted", evicted)
	}
}

// TestEvictionOfCollections checks that the pages of an evicted collection make room before more keys go.
func TestEvictionOfCollections(t *testing.T) {
	n, p := startCache(t)
	p.fill(2000, "HSET large f%d "+kilobyte)
	p.do("EXPIRE large 100")
	p.fill(10, "SET k%d v EX 9999")
	limit := n.srv.usedMemory()
	n.set(func(s *Settings) { // in one step, because a smaller sample may miss the hash
		s.Eviction = eviction.Named("volatile-ttl")
		s.Eviction.Samples = 1000
		s.MaxMemory = limit
	})
	p.fill(1000, "SET new%d "+kilobyte)
	p.play([]exchange{{"EXISTS large", ":0\r\n"}, {"DBSIZE", ":1010\r\n"}})
}

// TestNothingToEvict checks that writes are refused while no key may go, and accepted again when one may.
func TestNothingToEvict(t *testing.T) {
	n, p := startCache(t)
	n.srv.store.Retreat()           // so that SETRANGE makes whole values, as in a cluster with older members
	p.do("SETRANGE large 500000 v") // a large argument would count too, for a moment
	n.limit("volatile-lru", -300_000)
	above := &n.srv.evictor.above
	eventually(t, "the time above the limit counts", above.running)
	p.play([]exchange{{"SET k v", "-" + datatype.ErrOOM + "\r\n"}, {"EXPIRE large 100", ":1\r\n"}})
	eventually(t, "there is room", func() bool { return p.do("SET k v") == "+OK\r\n" })
	p.play([]exchange{{"EXISTS large", ":0\r\n"}})
	eventually(t, "the time above the limit ends", func() bool {
		current, total := above.durations(time.Now())
		return current == 0 && total > 0
	})
}

// TestEvictionBoundsTransactions checks that a script cannot write without bound, although keys could be evicted.
func TestEvictionBoundsTransactions(t *testing.T) {
	n, p := startCache(t)
	n.limit("allkeys-lru", 1<<20)
	if got := p.do(`EVAL "for i = 1, 100 do redis.call('SETRANGE', i, 0, string.rep('v', 1e6)) end" 0`); !strings.Contains(got, datatype.ErrOOM) {
		t.Errorf("got %q", got)
	}
}
