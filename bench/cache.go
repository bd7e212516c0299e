package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

const (
	cacheLimit = 32 << 20 // bytes beyond what an empty server uses
	cacheValue = 1000     // bytes
	cacheBatch = 32       // GETs in a pipeline
	cacheSkew  = 1.01
)

var allPolicies = []string{"allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random",
	"volatile-ttl"}

// cache measures each policy of eviction under an application that sets the keys which it misses.
func cache(b *bench) (all []stage) {
	for _, policy := range allPolicies {
		st := b.beside(policy, 0)
		st.subjects, st.alone = slices.Concat(b.rldbs("--maxmemory-policy", policy), b.redises("--maxmemory-policy", policy)), true
		st.prepare = useAsCache
		all = append(all, st)
	}
	return all
}

// useAsCache sets a limit, and reads Zipfian keys until it has written ten times as much. The hit rate is that of
// the time after the first two limits.
func useAsCache(ctx context.Context, t *trial) error {
	addr := t.c.nodes[0].addr
	empty, err := usedMemory(ctx, addr)
	if err != nil {
		return err
	}
	limit := empty + cacheLimit
	if _, err := ask(ctx, addr, "CONFIG", "SET", "maxmemory", int64(limit)); err != nil {
		return err
	}
	conn, err := dial(ctx, addr)
	if err != nil {
		return err
	}
	defer conn.close()
	const fit = cacheLimit / cacheValue
	app := cacheUser{conn: conn, ranks: rand.NewZipf(rand.New(rand.NewPCG(1, 2)), cacheSkew, 1, 30*fit)}
	if err := app.runUntil(2 * fit); err != nil {
		return err
	}
	gets, sets, furthest := app.gets, app.sets, 0.0
	for app.sets < 10*fit {
		if err := app.runUntil(app.sets + fit/20); err != nil {
			return err
		}
		used, err := usedMemory(ctx, addr)
		if err != nil {
			return err
		}
		furthest = max(furthest, used/limit-1, 1-used/limit)
	}
	t.note("hit rate", "%", 100-100*float64(app.sets-sets)/float64(app.gets-gets))
	t.note("used_memory, furthest from the limit", "%", 100*furthest)
	return nil
}

// cacheUser is an application that uses a server as a cache.
type cacheUser struct {
	conn       *client
	ranks      *rand.Zipf
	gets, sets int
}

// runUntil reads keys and sets the missing ones, until it has set so many in all.
func (a *cacheUser) runUntil(sets int) error {
	value := string(keyspace{size: cacheValue}.appendValue(nil, 0))
	for a.sets < sets {
		var names [cacheBatch]string
		var batch []byte
		for i := range names {
			names[i] = "key:" + strconv.FormatUint(a.ranks.Uint64(), 10)
			batch = appendCommand(batch, "GET", names[i])
		}
		missed, err := a.exchange(batch, len(names))
		if err != nil {
			return err
		}
		batch = batch[:0]
		for _, i := range missed {
			batch = appendCommand(batch, "SET", names[i], value, "EX", "3600")
		}
		if _, err := a.exchange(batch, len(missed)); err != nil {
			return err
		}
		a.gets, a.sets = a.gets+len(names), a.sets+len(missed)
	}
	return nil
}

// exchange sends n commands, and returns the indexes of those whose reply is null.
func (a *cacheUser) exchange(batch []byte, n int) (nulls []int, _ error) {
	if err := a.conn.write(batch); err != nil {
		return nil, err
	}
	for i := range n {
		switch r, err := a.conn.read(); {
		case err != nil:
			return nil, err
		case r.kind == '-':
			return nil, fmt.Errorf("unexpected reply: %.100q", r.text)
		case r.null:
			nulls = append(nulls, i)
		}
	}
	return nulls, nil
}
