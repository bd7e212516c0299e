package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	scanPage = 100              // keys that are asked for at a time
	scanTime = 30 * time.Second // bounds the search on one member
)

// BigKey is a key with its size, as MEMORY USAGE reports it.
type BigKey struct {
	Key   string `json:"key"`
	Type  string `json:"type"`
	Bytes int64  `json:"bytes"`
}

// Big is the result of BigKeys.
type Big struct {
	Database int      `json:"database"`
	Keys     []BigKey `json:"keys"`     // the largest first
	Examined int      `json:"examined"` // keys whose size was read
	Complete bool     `json:"complete"` // these are all keys of the database
}

// Search says which keys BigKeys examines.
type Search struct {
	Database int
	Limit    int           // about how many keys it examines for each member; 0 means all, however long that takes
	Count    int           // how many it returns
	Examined func(n int64) // is told of each page of keys, by several goroutines
}

// BigKeys returns the largest keys of a database. With an error, the result has the keys that were examined until then.
func (c *Client) BigKeys(ctx context.Context, state *Cluster, s Search) (Big, error) {
	members := state.Members
	// With "forward all" SCAN covers the cluster at any member.
	if i := slices.IndexFunc(members, func(m Member) bool { return m.Info["redis_mode"] == "standalone" }); i >= 0 {
		members, s.Limit = members[i:i+1], s.Limit*len(members)
	}
	parts := make([]Big, len(members))
	err := c.each(members, func(i int, addr string) error { return c.search(ctx, addr, s, &parts[i]) })
	big := Big{Database: s.Database, Keys: []BigKey{}, Complete: state.SlotsFailing == 0}
	for i, part := range parts {
		big.Keys = largest(append(big.Keys, part.Keys...), s.Count)
		big.Examined += part.Examined
		big.Complete = big.Complete && (part.Complete || members[i].Error != "" && members[i].Slots == 0)
	}
	return big, err
}

// search fills big with the keys of one member.
func (c *Client) search(ctx context.Context, addr string, s Search, big *Big) error {
	conn := c.connect(addr, s.Database)
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	began, missed := time.Now(), false
	for cursor := uint64(0); s.Limit == 0 || big.Examined < s.Limit && time.Since(began) < scanTime; {
		page, err := readPage(ctx, conn, cursor)
		big.Keys = largest(append(big.Keys, page.keys...), s.Count)
		big.Examined += len(page.keys)
		s.Examined(int64(len(page.keys)))
		missed, cursor = missed || page.moved, page.next
		if err != nil {
			return err
		}
		if cursor == 0 {
			big.Complete = !missed
			break
		}
	}
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	for i := range big.Keys {
		big.Keys[i].Type = conn.Type(ctx, big.Keys[i].Key).Val()
	}
	return nil
}

// page is one step of a search.
type page struct {
	keys  []BigKey
	next  uint64
	moved bool // some keys have gone to another member
}

func readPage(ctx context.Context, conn *redis.Client, cursor uint64) (p page, err error) {
	ctx, cancel := context.WithTimeout(ctx, scanTime)
	defer cancel()
	names, next, err := conn.Scan(ctx, cursor, "", scanPage).Result()
	if err != nil {
		return p, fmt.Errorf("SCAN: %w", err)
	}
	p.next = next
	pipe, sizes := conn.Pipeline(), make([]*redis.IntCmd, len(names))
	for i, name := range names {
		sizes[i] = pipe.MemoryUsage(ctx, name)
	}
	if _, err := pipe.Exec(ctx); err != nil && !isReply(err) {
		return p, err
	}
	for i, size := range sizes {
		switch err := size.Err(); {
		case err == nil:
			p.keys = append(p.keys, BigKey{Key: names[i], Bytes: size.Val()})
		case redis.HasErrorPrefix(err, "MOVED"):
			p.moved = true
		case !errors.Is(err, redis.Nil):
			return p, fmt.Errorf("MEMORY USAGE: %w", err)
		}
	}
	return p, nil
}

// largest returns the count largest keys, each name once.
func largest(keys []BigKey, count int) []BigKey {
	slices.SortFunc(keys, func(a, b BigKey) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Key, b.Key)) })
	seen := map[string]bool{}
	keys = slices.DeleteFunc(keys, func(k BigKey) bool {
		again := seen[k.Key]
		seen[k.Key] = true
		return again
	})
	return keys[:min(count, len(keys))]
}
