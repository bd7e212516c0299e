package transfer

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/rldb/rldb/rdb"
)

// expirySlack is by how many ms two expiries may differ. The members of a cluster keep them in a time of their own.
const expirySlack = 1000

// comparer compares the keys of a source with those of rldb.
type comparer struct {
	ctx    context.Context
	dumper dumper
	report *Report
	seed   maphash.Seed
	seen   map[uint64]struct{} // hashes of the source's keys
	batch  []*rdb.Key
	bytes  int
}

// Compare reports the keys in which a source and rldb differ.
func Compare(ctx context.Context, from Source, to *Server, r *Report) error {
	c := &comparer{ctx: ctx, dumper: dumper{from: to}, report: r, seed: maphash.MakeSeed(), seen: map[uint64]struct{}{}}
	err := from(c.add)
	if err == nil {
		err = c.flush()
	}
	if err == nil {
		err = to.list(ctx, c.findExtra)
	}
	if err == nil {
		r.say("compared %s; differences: %d", r.totals(), r.Faults)
	}
	return err
}

func (c *comparer) add(k *rdb.Key) error {
	switch {
	case k.Type == rdb.Library || gone(k):
		return nil
	case k.Database >= databases:
		c.report.fault(k.Database, k.Name, "it is missing in rldb")
		return nil
	}
	size := len(k.Name) + k.Size()
	c.report.count("compared", size)
	c.seen[maphash.Comparable(c.seed, place{k.Database, string(k.Name)})] = struct{}{}
	c.batch = append(c.batch, k)
	c.bytes += size
	if len(c.batch) < batchKeys && c.bytes < batchBytes {
		return nil
	}
	return c.flush()
}

func (c *comparer) flush() error {
	batch, keys := c.batch, make([]listed, len(c.batch))
	for i, k := range batch {
		keys[i] = listed{database: k.Database, name: string(k.Name)}
	}
	c.batch, c.bytes = nil, 0
	return c.dumper.dump(c.ctx, keys, func(x *dumped) error {
		if how := difference(batch[0], x); how != "" {
			c.report.fault(x.database, batch[0].Name, how)
		}
		batch = batch[1:]
		return nil
	})
}

// difference says how rldb's key differs from the source's, or returns "".
func difference(want *rdb.Key, got *dumped) string {
	if !got.exists && want.ExpireAt != 0 && want.ExpireAt <= now()+expirySlack {
		return ""
	}
	if !got.exists {
		return "it is missing in rldb"
	}
	switch v, err := rdb.Restore(got.payload, 0); {
	case err != nil:
		return "rldb's value cannot be read: " + err.Error()
	case v.Type != want.Type:
		return fmt.Sprintf("its type is %v, but %v in rldb", want.Type, v.Type)
	case !v.Equal(&want.Value):
		return "its value differs"
	case max(got.expireAt-want.ExpireAt, want.ExpireAt-got.expireAt) > expirySlack:
		return fmt.Sprintf("it expires %s, but %s in rldb", when(want.ExpireAt), when(got.expireAt))
	case want.Lost != "":
		return want.Lost + ", which rldb has not"
	}
	return ""
}

func when(at int64) string {
	if at == 0 {
		return "never"
	}
	return time.UnixMilli(at).UTC().Format("at 2006-01-02 15:04:05.000 UTC")
}

// findExtra reports the keys that only rldb has.
func (c *comparer) findExtra(keys []listed, _ listed) error {
	keys = slices.DeleteFunc(keys, func(k listed) bool {
		_, seen := c.seen[maphash.Comparable(c.seed, place{k.database, k.name})]
		return seen
	})
	return c.dumper.dump(c.ctx, keys, func(x *dumped) error {
		if x.exists && (x.expireAt == 0 || x.expireAt > now()+expirySlack) {
			c.report.fault(x.database, []byte(x.name), "only rldb has it")
		}
		return nil
	})
}
