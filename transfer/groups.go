package transfer

import (
	"fmt"
	"maps"
	"slices"
)

// copyReadCounts copies how many entries the groups of streams have read, from which their lag follows. Redis passes
// XREADGROUP on as XCLAIM, which lacks that number. rldb must have all writes.
func (m *mirror) copyReadCounts() error {
	for some := range slices.Chunk(slices.Collect(maps.Keys(m.claimed)), copiesAtOnce) {
		var reads []*op
		for _, p := range some {
			reads = append(reads, &op{database: p.database, key: []byte(p.name), args: []any{"XINFO", "GROUPS", p.name}})
		}
		if err := m.source.do(m.ctx, reads); err != nil {
			return fmt.Errorf("cannot read the groups of streams: %w", err)
		}
		for _, o := range reads {
			for _, group := range as[[]any](o.reply) { // there is none if the stream has gone
				if read, known := field(group, "entries-read").(int64); known && o.database < databases {
					args := []any{"XGROUP", "SETID", o.key, field(group, "name"), field(group, "last-delivered-id"), "ENTRIESREAD", read}
					m.ops = append(m.ops, &op{database: o.database, key: o.key, args: args})
				}
			}
		}
		if err := m.flush(); err != nil {
			return err
		}
	}
	return nil
}

// field returns the value of a name in a reply with names and values, or nil.
func field(reply any, name string) any {
	for pair := range slices.Chunk(as[[]any](reply), 2) {
		if len(pair) == 2 && as[string](pair[0]) == name {
			return pair[1]
		}
	}
	return nil
}
