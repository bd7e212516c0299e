package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestTimeoutAndRatesAreLive changes the three settings in a running cluster, and checks what each one does.
func TestTimeoutAndRatesAreLive(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 2, clusterOptions{flags: []string{"--forward", "yes"}})
	a, b := c.nodes[0], c.nodes[1]
	for _, n := range c.nodes {
		n.mustDo("CONFIG", "SET", "cluster-node-timeout", "60000", "repair-rate", "1gb", "rebalance-rate", "1kb")
	}
	c.waitHealthy(a, b)

	reports := func() int { return strings.Count(a.process.log.String(), "a member does not answer this node") }
	before := reports()
	b.pause()
	err := waitUntil(1200*time.Millisecond, func() error {
		if reports() == before {
			return errors.New("there is no report")
		}
		return nil
	})
	b.resume()
	if err == nil {
		t.Error("a pause below the new timeout was reported")
	}

	// At the old rate the new member would need more than half an hour for the strings, and as long for the hashes.
	value := strings.Repeat("v", 50_000)
	for i := range 50 {
		a.doUntilOK("SET", fmt.Sprint("string", i), value)
		a.doUntilOK("HSET", fmt.Sprint("hash", i), "field", value)
	}
	joiner := newClusterNode(t, "node3", clusterOptions{
		flags: []string{"--join", a.addr(), "--cluster-node-timeout", "60000", "--rebalance-rate", "1kb"},
	})
	joiner.start()
	c.nodes = append(c.nodes, joiner)
	c.wait(agreeTimeout, "the new member gains slots", c.nodes, func() error {
		if !strings.Contains(joiner.process.log.String(), "the next ring gives this node slots") {
			return errors.New("it has not begun")
		}
		return nil
	})
	for _, n := range c.nodes {
		n.mustDo("CONFIG", "SET", "rebalance-rate", "1gb")
	}
	c.waitHealthy(c.nodes...)
}
