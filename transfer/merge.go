package transfer

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/ring"
)

// Merge stores the keys of a source that a server lacks, while clients may use it. Each key appears at once and whole.
// Merge replaces and deletes none, and reports those that the server has with another value.
func Merge(ctx context.Context, to *Server, r *Report, from Source) error {
	m := &merger{ctx: ctx, to: to, report: r, dumper: dumper{from: to}}
	if err := from(m.collect); err != nil {
		return err
	}
	return m.merge()
}

// Fill is Merge for a caller that expects the server to have some of the keys, so these are no findings. It also loads
// the libraries that the server lacks.
func Fill(ctx context.Context, to *Server, r *Report, from Source) error {
	m := &merger{ctx: ctx, to: to, report: r, fills: true}
	evicted := to.evictions(ctx)
	if err := from(m.collect); err != nil {
		return err
	}
	if err := m.merge(); err != nil {
		return err
	}
	r.say("read %s; the target had %d of them, and has kept its values", r.totals(), m.existing)
	(&loader{ctx: ctx, to: to, report: r}).reportEvictions(evicted)
	return nil
}

// merger is the state of Merge and Fill.
type merger struct {
	ctx    context.Context
	to     *Server
	report *Report
	dumper dumper
	batch  []*rdb.Key
	bytes  int

	fills    bool
	existing int // the keys that Fill has left as they were
}

// library loads a library at each node that has none of that name.
func (m *merger) library(text []byte) error {
	for _, addr := range m.to.nodes() {
		err := m.to.retry(m.ctx, func() error { return m.to.client(addr, 0).FunctionLoad(m.ctx, string(text)).Err() })
		switch {
		case general(err):
			return err
		case err != nil && !hasCode(err, "ERR Library '"): // … already exists
			m.report.fault(0, text[:min(len(text), 60)], "this library of functions was not taken: "+err.Error())
			return nil
		}
	}
	return nil
}

func (m *merger) collect(k *rdb.Key) error {
	switch {
	case k.Type == rdb.Library && m.fills:
		return m.library(k.Items[0])
	case k.Type == rdb.Library || gone(k):
		return nil
	case m.fills && k.Database >= databases:
		m.report.fault(k.Database, k.Name, fmt.Sprintf("not taken: rldb has the databases 0 to %d", databases-1))
		return nil
	case m.fills && k.Type == rdb.Module:
		m.report.fault(k.Database, k.Name, "not taken: "+k.Lost)
		return nil
	case m.fills:
		m.report.count("read", len(k.Name)+k.Size())
	}
	if k.Lost != "" {
		m.report.fault(k.Database, k.Name, "taken in part, if it was missing: "+k.Lost+", and now never expire")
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
	keys, err := m.create(m.batch)
	m.batch, m.bytes = nil, 0
	if err != nil {
		return fmt.Errorf("cannot store keys: %w", err)
	}
	if m.fills {
		m.existing += len(keys)
		return nil
	}
	names := make([]listed, len(keys))
	for i, k := range keys {
		names[i] = listed{database: k.Database, name: string(k.Name)}
	}
	return m.dumper.dump(m.ctx, names, func(x *dumped) error {
		k := keys[0]
		keys = keys[1:]
		if how := difference(k, x); how != "" { // if it is missing, a client has just deleted it
			m.report.fault(k.Database, k.Name, "not taken: "+how)
		}
		return nil
	})
}

// create creates keys, and returns those that exist already.
func (m *merger) create(keys []*rdb.Key) (existing []*rdb.Key, _ error) {
	var ops []*op
	var sent, large []*rdb.Key
	for _, k := range keys {
		args := createCommand(k)
		if args == nil {
			large = append(large, k)
			continue
		}
		ops = append(ops, opsOn(k, args)...)
		sent = append(sent, k)
	}
	if err := m.to.do(m.ctx, ops); err != nil {
		return nil, err
	}
	for i, o := range ops {
		switch {
		case hasCode(o.err, "BUSYKEY"), o.err == nil && o.reply == nil:
			existing = append(existing, sent[i])
		case o.err != nil:
			m.report.fault(o.database, o.key, "not taken: "+o.err.Error())
		}
	}
	for _, k := range large {
		var exists bool
		err := m.to.retryPieces(m.ctx, k, func() (err error) {
			exists, err = m.createInPieces(k)
			return err
		})
		switch {
		case general(err):
			return nil, err
		case err != nil && !gone(k):
			m.report.fault(k.Database, k.Name, "not taken: "+err.Error())
		case exists:
			existing = append(existing, k)
		}
	}
	return existing, nil
}

// createCommand returns the command that creates a key unless it exists, or nil for a large value.
func createCommand(k *rdb.Key) []any {
	switch {
	case k.Size() <= wholeBytes:
		return []any{"RESTORE", k.Name, k.ExpireAt, rdb.Dump(&k.Value), "ABSTTL"}
	case k.Type != rdb.String, k.Size() > wholeString:
		return nil
	case k.ExpireAt == 0:
		return []any{"SET", k.Name, k.Items[0], "NX"}
	}
	return []any{"SET", k.Name, k.Items[0], "NX", "PXAT", k.ExpireAt}
}

// temporaryLife is the time to live of a value while it is built, in seconds.
const temporaryLife = 3600

// keyError is an error that concerns only one key. It is a redis.Error, so it is not retried.
type keyError string

func (e keyError) Error() string { return string(e) }
func (keyError) RedisError()     {}

// createInPieces builds a value under a temporary name, and renames it unless its key exists. Each call uses
// another name, because the commands of a call that has failed may still take effect.
func (m *merger) createInPieces(k *rdb.Key) (exists bool, _ error) {
	check := opsOn(k, []any{"EXISTS", k.Name})
	err := m.to.sendInOrder(m.ctx, check)
	if err != nil || check[0].reply != int64(0) {
		return err == nil, err
	}
	name := temporaryName(k.Name)
	defer m.to.send(m.ctx, opsOn(k, []any{"DEL", name}), true) // if this fails, the key expires

	commands := pieces(&rdb.Key{Name: name, Value: k.Value})[1:] // without the DEL
	commands = slices.Insert(commands, 1, []any{"EXPIRE", name, temporaryLife})
	// If the key has expired or was evicted meanwhile, later pieces have made a new one without a time to live.
	build := opsOn(k, append(commands, []any{"EXPIRE", name, temporaryLife, "XX"})...)
	err = m.to.sendInOrder(m.ctx, build)
	if err != nil {
		return false, err
	}
	if build[len(build)-1].reply != int64(1) {
		return false, keyError("its temporary key has expired or was removed")
	}
	return m.rename(name, k)
}

// rename gives a temporary key the name and the expiry of k in one transaction, unless a key with that name exists.
func (m *merger) rename(temporary []byte, k *rdb.Key) (exists bool, _ error) {
	expiry := []any{"PERSIST", temporary}
	if k.ExpireAt != 0 {
		expiry = []any{"PEXPIREAT", temporary, k.ExpireAt}
	}
	ops := opsOn(k, []any{"MULTI"}, expiry, []any{"RENAMENX", temporary, k.Name}, []any{"DEL", temporary}, []any{"EXEC"})
	err := m.to.sendInOrder(m.ctx, ops)
	if err != nil {
		return false, err
	}
	reply := item(ops[len(ops)-1].reply, 1)
	renamed, ok := reply.(int64)
	if !ok {
		return false, keyError(fmt.Sprint("its temporary key cannot be renamed: ", reply))
	}
	return renamed == 0, nil
}

// temporaryName returns a new name in the slot of a key. Each slot has a hash tag of up to six digits.
func temporaryName(key []byte) []byte {
	slot, tag := ring.Slot(key), []byte("0")
	for n := int64(1); ring.Slot(tag) != slot; n++ {
		tag = strconv.AppendInt(tag[:0], n, 10)
	}
	return fmt.Appendf(nil, "{%s}rldb-merging-%s", tag, rand.Text())
}
