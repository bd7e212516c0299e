package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// TestPipelinedSetsOfOneKey checks that small values, which are sent in batches, and large ones, which are sent alone,
// do not overtake each other. The reply to a SET that was overtaken would be NOQUORUM.
func TestPipelinedSetsOfOneKey(t *testing.T) {
	nodes := startNodes(t, 3)
	c := redis.NewClient(&redis.Options{Addr: nodes[0].Addr(), Protocol: 2, ReadTimeout: time.Minute,
		WriteTimeout: time.Minute})
	defer c.Close()
	large := strings.Repeat("x", 20_000)
	for range 20 {
		p := c.Pipeline()
		for _, value := range []string{"small", large, "small", "small", large, large} {
			p.Set(context.Background(), "{a}1", value, 0)
			p.Set(context.Background(), "{a}2", "other", 0)
			p.MSet(context.Background(), "{a}1", "both", "{a}2", "both")
		}
		commands, _ := p.Exec(context.Background())
		for i, x := range commands {
			if x.Err() != nil {
				t.Fatalf("command %d: %v", i, x.Err())
			}
		}
	}
}
