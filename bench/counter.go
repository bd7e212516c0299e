package main

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

// counter reads how many commands the nodes of a cluster have carried out for clients.
type counter []*redis.Client

func (c *cluster) commandCounter() (all counter) {
	for _, addr := range c.used() {
		all = append(all, open(addr))
	}
	return all
}

func (all counter) close() {
	for _, c := range all {
		c.Close()
	}
}

func (all counter) read(ctx context.Context) (sum int64, _ error) {
	for _, c := range all {
		text, err := c.Info(ctx, "stats").Result()
		if err != nil {
			return 0, err
		}
		n, err := strconv.ParseInt(field(text, "total_commands_processed"), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("INFO stats: %w", err)
		}
		sum += n
	}
	return sum, nil
}

// rate waits until the count has reached from, and then for a warm-up. It returns the commands per second during d, and
// the last count.
func (all counter) rate(ctx context.Context, from int64, warmUp, d time.Duration) (rate float64, n int64, err error) {
	after := func(d time.Duration) time.Time {
		if err == nil {
			err = pause(ctx, d)
		}
		at := time.Now()
		if err == nil {
			n, err = all.read(ctx)
		}
		return at.Add(time.Since(at) / 2)
	}
	for n < from && err == nil {
		after(20 * time.Millisecond)
	}
	began := after(warmUp)
	before := n
	took := after(d).Sub(began)
	return float64(n-before) / took.Seconds(), n, err
}
