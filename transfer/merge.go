package transfer

import (
	"context"
	"fmt"

	"github.com/rldb/rldb/rdb"
)

// Merge stores the keys of a source that a server lacks. It replaces none, and reports those that the server has with
// another value. So it may be repeated.
func Merge(ctx context.Context, to *Server, r *Report, from Source) error {
	m := &merger{loader: loader{ctx: ctx, to: to, report: r}, dumper: dumper{from: to}}
	if err := from(m.collect); err != nil {
		return err
	}
	return m.merge()
}

// merger is the state of Merge.
type merger struct {
	loader loader // builds large collections
	dumper dumper
	batch  []*rdb.Key
	bytes  int
}

func (m *merger) collect(k *rdb.Key) error {
	if k.Type == rdb.Library || gone(k) {
		return nil
	}
	m.batch = append(m.batch, k)
	m.bytes += k.Size()
	if len(m.batch) < batchKeys && m.bytes < batchBytes {
		return nil
	}
	return m.merge()
}

// merge merges the batch.
func (m *merger) merge() error {
	keys, err := m.restore(m.batch)
	m.batch, m.bytes = nil, 0
	if err != nil {
		return err
	}
	names := make([]listed, len(keys))
	for i, k := range keys {
		names[i] = listed{database: k.Database, name: string(k.Name)}
	}
	err = m.dumper.dump(m.loader.ctx, names, func(x *dumped) error {
		k := keys[0]
		keys = keys[1:]
		if !x.exists {
			return m.loader.add(k)
		}
		if how := difference(k, x); how != "" {
			m.loader.report.fault(k.Database, k.Name, "not taken: "+how)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return m.loader.flush()
}

// restore creates keys with one command each. It returns those that exist, or are too large for that.
func (m *merger) restore(keys []*rdb.Key) (rest []*rdb.Key, _ error) {
	var ops []*op
	var sent []*rdb.Key
	for _, k := range keys {
		if k.Size() > wholeBytes {
			rest = append(rest, k)
			continue
		}
		args := []any{"RESTORE", k.Name, k.ExpireAt, rdb.Dump(&k.Value), "ABSTTL"}
		ops = append(ops, &op{database: k.Database, key: k.Name, args: args})
		sent = append(sent, k)
	}
	if err := m.loader.to.do(m.loader.ctx, ops); err != nil {
		return nil, fmt.Errorf("cannot store keys: %w", err)
	}
	for i, o := range ops {
		switch {
		case hasCode(o.err, "BUSYKEY"):
			rest = append(rest, sent[i])
		case o.err != nil:
			m.loader.report.fault(o.database, o.key, "not taken: "+o.err.Error())
		}
	}
	return rest, nil
}
