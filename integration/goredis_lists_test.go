package integration

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

func TestGoRedisLists(t *testing.T) {
	forEachProtocol(t, memoryEngine, func(t *testing.T, ctx context.Context, rdb *redis.Client) {
		equal(t, "RPUSH", int64(4))(rdb.RPush(ctx, "l", "a", "b", "c", "b").Result())
		equal(t, "LINDEX", "b")(rdb.LIndex(ctx, "l", -1).Result())
		equal(t, "LPOS", int64(3))(rdb.LPos(ctx, "l", "b", redis.LPosArgs{Rank: -1}).Result())
		equal(t, "LMOVE", "a")(rdb.LMove(ctx, "l", "m", "LEFT", "RIGHT").Result())
		if got, err := rdb.LPopCount(ctx, "l", 2).Result(); err != nil || !slices.Equal(got, []string{"b", "c"}) {
			t.Errorf("LPOP returns %q, error %v", got, err)
		}
		if key, got, err := rdb.LMPop(ctx, "left", 5, "no", "l").Result(); err != nil || key != "l" || !slices.Equal(got, []string{"b"}) {
			t.Errorf("LMPOP returns %q of %s, error %v", got, key, err)
		}
		if err := rdb.LPop(ctx, "l").Err(); !errors.Is(err, redis.Nil) {
			t.Errorf("LPOP of a missing list returns the error %v, want redis.Nil", err)
		}
		if err := rdb.BLPop(ctx, time.Second, "l").Err(); !errors.Is(err, redis.Nil) {
			t.Errorf("BLPOP returns the error %v after its timeout, want redis.Nil", err)
		}
	})
}

// TestGoRedisQueue moves jobs through two queues, as workers do that must not lose a job.
func TestGoRedisQueue(t *testing.T) {
	forEachProtocol(t, allEngines, func(t *testing.T, ctx context.Context, rdb *redis.Client) {
		const jobs, workers = 300, 4
		done := make(chan string, jobs)
		var running sync.WaitGroup
		for range workers {
			running.Go(func() {
				for {
					job, err := rdb.BLMove(ctx, "jobs", "active", "LEFT", "RIGHT", 0).Result()
					if err != nil || job == "stop" {
						return
					}
					rdb.LRem(ctx, "active", 1, job)
					done <- job
				}
			})
		}
		for i := range jobs {
			must(t, rdb.RPush(ctx, "jobs", i).Err())
		}
		seen := map[string]bool{}
		for range jobs {
			select {
			case job := <-done:
				seen[job] = true
			case <-ctx.Done():
				t.Fatalf("only %d of %d jobs are done", len(seen), jobs)
			}
		}
		for i := range jobs {
			if !seen[strconv.Itoa(i)] {
				t.Errorf("job %d was not done", i)
			}
		}
		for range workers {
			must(t, rdb.RPush(ctx, "jobs", "stop").Err())
		}
		running.Wait() // a worker may not have asked for its next job yet
		equal(t, "LLEN", int64(0))(rdb.LLen(ctx, "jobs").Result())
	})
}
