package transfer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rldb/rldb/rdb"
)

// loader stores keys at a server, in batches. It replaces keys that exist.
type loader struct {
	ctx    context.Context
	to     *Server
	report *Report
	ops    []*op
	bytes  int
}

const (
	// Bounds of a batch.
	batchKeys  = 4096
	batchBytes = 8 << 20
	// wholeBytes is the size up to which a collection is one command. A cluster takes no command above 16 MB.
	wholeBytes = 1 << 20
	// wholeString is the same for a string.
	wholeString = 15 << 20
)

// Load stores the keys of a source.
func Load(ctx context.Context, to *Server, r *Report, from Source) error {
	l := &loader{ctx: ctx, to: to, report: r}
	evicted := to.evictions(ctx)
	if err := l.all(from); err != nil {
		return err
	}
	l.reportEvictions(evicted)
	return nil
}

func (l *loader) all(from Source) error {
	err := from(func(k *rdb.Key) error {
		switch {
		case k.Type == rdb.Library:
		case gone(k):
			return nil
		case k.Type != rdb.Module:
			l.report.count("copied", len(k.Name)+k.Size())
		}
		return l.add(k)
	})
	if err == nil {
		err = l.flush()
	}
	if err == nil {
		l.report.say("copied %s", l.report.totals())
	}
	return err
}

// add stores a key, at the latest at the next flush.
func (l *loader) add(k *rdb.Key) error {
	size, o := k.Size(), &op{database: k.Database, key: k.Name}
	switch {
	case k.Type == rdb.Library:
		return l.library(k.Items[0])
	case k.Database >= databases:
		l.report.fault(k.Database, k.Name, fmt.Sprintf("not taken: rldb has the databases 0 to %d", databases-1))
		return nil
	case gone(k):
		o.args = []any{"DEL", k.Name}
	case k.Type == rdb.Module:
		l.report.fault(k.Database, k.Name, "not taken: "+k.Lost)
		return nil
	case k.Type == rdb.String && size > wholeString: // it is built in pieces
	case k.Type == rdb.String && k.ExpireAt == 0: // RESTORE would move it to the log of its slot
		o.args = []any{"SET", k.Name, k.Items[0]}
	case k.Type == rdb.String:
		o.args = []any{"SET", k.Name, k.Items[0], "PXAT", k.ExpireAt}
	case size <= wholeBytes:
		o.args = []any{"RESTORE", k.Name, k.ExpireAt, rdb.Dump(&k.Value), "REPLACE", "ABSTTL"}
	}
	if k.Lost != "" && !gone(k) {
		l.report.fault(k.Database, k.Name, "taken in part: "+k.Lost+", and now never expire")
	}
	if o.args == nil {
		return l.inPieces(k)
	}
	l.ops = append(l.ops, o)
	l.bytes += size
	if len(l.ops) < batchKeys && l.bytes < batchBytes {
		return nil
	}
	return l.flush()
}

func (l *loader) flush() error {
	ops := l.ops
	l.ops, l.bytes = nil, 0
	if err := l.to.do(l.ctx, ops); err != nil {
		return fmt.Errorf("cannot store keys: %w", err)
	}
	for _, o := range ops {
		if o.err != nil {
			l.report.fault(o.database, o.key, "not taken: "+o.err.Error())
		}
	}
	return nil
}

func (l *loader) library(text []byte) error {
	_, err := l.to.everywhere(l.ctx, 0, "FUNCTION", "LOAD", "REPLACE", text)
	if err != nil && !general(err) {
		l.report.fault(0, text[:min(len(text), 60)], "this library of functions was not taken: "+err.Error())
		return nil
	}
	return err
}

// opsOn returns commands that go to the node of a key.
func opsOn(k *rdb.Key, commands ...[]any) (ops []*op) {
	for _, args := range commands {
		ops = append(ops, &op{database: k.Database, key: k.Name, args: args})
	}
	return ops
}

// piecesAtOnce is the number of commands in a pipeline of sendInOrder.
const piecesAtOnce = 256

// sendInOrder sends the commands on one key once. It stops after the first pipeline with an error, and returns that.
func (s *Server) sendInOrder(ctx context.Context, ops []*op) error {
	for some := range slices.Chunk(ops, piecesAtOnce) {
		s.send(ctx, some, true)
		for _, o := range some {
			if o.err != nil {
				return o.err
			}
		}
	}
	return nil
}

// retryPieces is retry for a function that builds the value of k in pieces. A new cluster refuses a large string until
// it uses pages, and only the first piece makes it prepare for that.
func (s *Server) retryPieces(ctx context.Context, k *rdb.Key, build func() error) error {
	err := s.retry(ctx, build)
	if k.Type != rdb.String || !hasCode(err, "ERR the value is too large for a cluster") {
		return err
	}
	if !s.awaitedPages {
		s.awaitedPages = true
		_ = s.retry(ctx, func() error { return s.checkPages(ctx) }) // build reports a failure
	}
	return s.retry(ctx, build)
}

// checkPages returns an error unless all nodes of a cluster put large strings into pages.
func (s *Server) checkPages(ctx context.Context) error {
	replies, err := s.everywhere(ctx, 0, "CLUSTER", "INFO")
	if err == nil && strings.Contains(fmt.Sprint(replies...), "rldb_formats_advanced:0") {
		return errors.New("the cluster does not use its newest formats")
	}
	return err
}

// inPieces builds a large value with many commands. They must not be repeated, so after an error it starts again.
func (l *loader) inPieces(k *rdb.Key) error {
	ops := opsOn(k, pieces(k)...)
	err := l.to.retryPieces(l.ctx, k, func() error { return l.to.sendInOrder(l.ctx, ops) })
	if err == nil || general(err) {
		return err
	}
	l.report.fault(k.Database, k.Name, "not taken: "+err.Error())
	return l.to.do(l.ctx, ops[:1]) // deletes the part that is there
}
