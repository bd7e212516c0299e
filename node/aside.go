package node

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/internal/dump"
	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/transfer"
)

// archive implements cluster.Archive with the code of "rldb backup" and "rldb import".
type archive struct {
	store           *replica.Store
	log             *slog.Logger
	defaultDatabase uint8
}

func (a archive) Save(ctx context.Context, from engine.Reader, to io.Writer) (keys, damaged int64, _ error) {
	report := a.report("a key cannot be set aside as it is")
	source := func(visit func(*rdb.Key) error) error {
		count := func(k *rdb.Key) error {
			keys++
			return visit(k)
		}
		return dump.Keys(from, a.store.Now(time.Now()), a.store.Ahead(), a.defaultDatabase, count, report.Finding)
	}
	err := transfer.Save(ctx, source, to, report)
	return keys, report.Faults, err
}

func (a archive) Merge(ctx context.Context, path string, to *redis.Options) (left int64, _ error) {
	source, err := transfer.File(path)
	if err != nil {
		return 0, err
	}
	server, err := transfer.Connect(ctx, to)
	if err != nil {
		return 0, err
	}
	defer server.Close()
	report := a.report("a key is not merged")
	err = transfer.Merge(ctx, server, report, source)
	return report.Faults, err
}

// report returns a report whose first findings go to the log with a message.
func (a archive) report(message string) *transfer.Report {
	return transfer.NewReport(&findingLog{log: a.log, message: message}, io.Discard)
}

// loggedFindings is the number of findings of one report that go to the log.
const loggedFindings = 20

// findingLog is an io.Writer that gets one finding with each call.
type findingLog struct {
	log     *slog.Logger
	message string
	lines   int
}

func (f *findingLog) Write(line []byte) (int, error) {
	f.lines++
	if f.lines <= loggedFindings {
		f.log.Warn(f.message, "why", strings.TrimSpace(string(line)))
	}
	return len(line), nil
}
