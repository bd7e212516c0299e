package integration

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// TestSentinelClientLeavesAMasterThatHangs uses the options of the example in docs/clients.md.
func TestSentinelClientLeavesAMasterThatHangs(t *testing.T) {
	skipUnlessSoak(t)
	page, err := os.ReadFile("../docs/clients.md")
	must(t, err)
	_, example, _ := strings.Cut(string(page), "redis.NewFailoverClient")
	example, _, _ = strings.Cut(example, "})")
	o := &redis.FailoverOptions{MasterName: "mymaster"}
	if strings.Contains(example, "ReadTimeout:   500 * time.Millisecond,") {
		o.ReadTimeout = 500 * time.Millisecond
	}

	c := startCluster(t, 3, clusterOptions{flags: []string{"--sentinel-name", "mymaster", "--forward", "all"}})
	master, _ := c.byRole(1, "")
	o.SentinelAddrs = []string{master.addr()} // the worst case: the Sentinel in use hangs, too
	rdb := redis.NewFailoverClient(o)
	defer rdb.Close()
	set := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		return rdb.Set(ctx, "k", "v", 0).Err()
	}
	eventually(t, agreeTimeout, "the client writes", set)
	master.pause()
	defer master.resume()
	began := time.Now()
	eventually(t, time.Minute, "the client goes to another node", set)
	t.Logf("the client has needed %v", time.Since(began).Round(time.Millisecond))
}
