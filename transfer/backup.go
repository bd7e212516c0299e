package transfer

import (
	"context"
	"io"
	"slices"
	"strconv"

	"github.com/rldb/rldb/rdb"
)

// backup writes the keys of a running rldb as an RDB file: all, or those that differ from an earlier back-up.
type backup struct {
	ctx     context.Context
	dumper  dumper
	report  *Report
	file    *rdb.Writer
	earlier *indexReader
	index   io.Writer
	entry   []byte // memory for one of the index

	unchanged, deleted int64
}

// tombstone is the value of a key that was deleted. Its expiry is in the past.
var tombstone = rdb.Dump(&rdb.Value{Type: rdb.String, Items: [][]byte{nil}})

// Backup writes all keys, libraries and users as an RDB file.
func Backup(ctx context.Context, from *Server, to io.Writer, r *Report) error {
	b := &backup{ctx: ctx, dumper: dumper{from: from}, report: r, earlier: new(indexReader), index: io.Discard}
	return b.write(to)
}

// write writes the file. info are its further names and values.
func (b *backup) write(to io.Writer, info ...string) error {
	users, err := b.dumper.from.usersToSave(b.ctx, b.report)
	if err != nil {
		return err
	}
	b.file = rdb.NewWriter(to, append(info, usersInfo, users, "ctime", strconv.FormatInt(now()/1000, 10))...)
	libraries, err := b.dumper.from.libraries(b.ctx, func(head string) {
		b.report.warn("the nodes have different versions of the library %.100q; the first one is saved", head)
	})
	if err == nil {
		err = b.file.Libraries(rdb.Dump(libraries...))
	}
	if err == nil {
		err = b.dumper.from.list(b.ctx, b.page)
	}
	if err == nil {
		err = b.file.Close()
	}
	if err == nil {
		b.report.say("saved %s; unchanged: %d, deleted: %d", b.report.totals(), b.unchanged, b.deleted)
	}
	return err
}

// page saves the keys before end that exist now, or have existed at the earlier back-up.
func (b *backup) page(keys []listed, end listed) error {
	for more := true; more; {
		known, err := b.earlier.before(end, batchKeys)
		if err != nil {
			return err
		}
		n := len(keys)
		more = len(known) == batchKeys
		if more {
			n, _ = slices.BinarySearchFunc(keys, known[batchKeys-1], func(a, last listed) int { return a.compare(last)*2 - 1 })
		}
		some := append(known, keys[:n]...)
		slices.SortStableFunc(some, listed.compare)
		keys, some = keys[n:], slices.CompactFunc(some, sameKey) // it keeps those with a version
		i := 0
		err = b.dumper.dump(b.ctx, some, func(x *dumped) error {
			i++
			return b.save(x, some[i-1].version != 0)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// save saves a key. existed says that the earlier back-up has it.
func (b *backup) save(x *dumped, existed bool) (err error) {
	switch {
	case !x.exists && !existed:
		return nil
	case !x.exists:
		b.deleted++
		return b.file.Key(x.database, []byte(x.name), 1, tombstone)
	case x.payload == nil:
		b.unchanged++
	default:
		b.report.count("saved", len(x.name)+len(x.payload))
		err = b.file.Key(x.database, []byte(x.name), x.expireAt, x.payload)
	}
	b.entry = x.append(b.entry[:0])
	if err == nil {
		_, err = b.index.Write(b.entry)
	}
	return err
}
