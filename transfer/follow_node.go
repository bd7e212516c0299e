package transfer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
)

// A node of rldb sends no stream of its writes. So it is followed in rounds: each lists all keys, and copies those whose
// version has changed, as an incremental back-up does.

// isNode reports whether an error is the reply of an rldb node to PSYNC.
func isNode(err error) bool {
	var r refusal
	return errors.As(err, &r) && strings.Contains(string(r), "rldb has no Redis replication")
}

// nodeKeys visits the keys of a running rldb.
func nodeKeys(ctx context.Context, o *redis.Options, visit func(*rdb.Key) error) error {
	source, err := Connect(ctx, o)
	if err != nil {
		return err
	}
	defer source.Close()
	return source.keys(ctx)(visit)
}

// nodeWritten is ErrWritten for a node of rldb.
type nodeWritten struct{}

func (nodeWritten) Is(target error) bool { return target == ErrWritten }

func (nodeWritten) Error() string {
	return "clients still write to the source, and the target may lack these writes: empty the target, import again, and " +
		"send the source CLIENT PAUSE 600000 WRITE before you end the import"
}

// nodeFollower keeps a server equal to a standalone node.
type nodeFollower struct {
	loader // its context does not end, because what was begun must end
	source dumper
	runID  string // of the source
	copies map[place]nodeCopy
	rounds int
	failed bool // no later round can make up for the failure of this one
}

// nodeCopy describes a key as it was copied.
type nodeCopy struct {
	version  int64 // 0: it must be copied again
	expireAt int64
	round    int // the last one that has found the key
}

// followNode is Follow for a standalone node of rldb.
func followNode(ctx context.Context, from *redis.Options, to *Server, r *Report) error {
	source, err := Connect(ctx, from)
	if err != nil {
		return err
	}
	defer source.Close()
	if source.members != nil {
		return fmt.Errorf("%s is a member of a cluster of rldb, which cannot be followed: use rldb backup and rldb restore", from.Addr)
	}
	id := source.runID(ctx)
	if id != "" && id == to.runID(ctx) {
		return errors.New("the source and the target are the same node")
	}
	f := &nodeFollower{
		loader: loader{ctx: context.WithoutCancel(ctx), to: to, report: r},
		source: dumper{from: source}, runID: id, copies: map[place]nodeCopy{},
	}
	evicted := to.evictions(ctx)
	if _, err := f.round(ctx); err != nil {
		return err
	}
	r.say("copied %s", r.totals())
	if err := f.follow(ctx); err != nil {
		return err
	}
	if err := f.finish(); err != nil {
		return err
	}
	f.reportEvictions(evicted)
	if r.Faults == 0 {
		r.say("the target has all writes of the source: %d keys", len(f.copies))
	}
	return nil
}

// runID returns what names the process of the node that was given, or "" if it does not tell.
func (s *Server) runID(ctx context.Context) string {
	return s.client(s.options.Addr, 0).InfoMap(ctx, "server").Item("Server", "run_id")
}

// follow runs rounds until ctx ends.
func (f *nodeFollower) follow(ctx context.Context) error {
	for told := false; ; told = true {
		began := time.Now()
		changes, err := f.round(ctx)
		switch {
		case err != nil && ctx.Err() != nil && !f.failed: // the next round does what this one has left
			return nil
		case err != nil:
			return err
		case !told:
			f.report.say("caught up. To switch over, stop the writes to the source, press Control-C here, and connect the clients to the target")
		case f.report.due():
			f.report.say("following: a round takes %.1f s, and %d keys have changed in the last one", time.Since(began).Seconds(), changes)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(quietTime):
		}
	}
}

// finish copies all that the source has now, and checks that nothing changes any more.
func (f *nodeFollower) finish() error {
	if err := f.flush(); err != nil { // of a round that was interrupted
		return err
	}
	if len(f.to.doubted) > 0 {
		for _, addr := range f.to.hanging(f.ctx) {
			f.report.Finding(addr + " does not answer, and may repeat old writes when it continues: kill it before you switch over")
		}
	}
	for p := range f.to.doubted { // their earlier values may have taken effect late
		f.copies[p] = nodeCopy{}
	}
	libraries, err := f.copyLibraries()
	if err != nil {
		return err
	}
	if _, err := f.round(f.ctx); err != nil {
		return err
	}
	<-time.After(quietTime)
	changes, err := f.round(f.ctx)
	if err != nil {
		return err
	}
	later, err := f.source.from.libraries(f.ctx, func(string) {})
	same := func(a, b *rdb.Value) bool { return bytes.Equal(a.Items[0], b.Items[0]) }
	if err == nil && (changes > 0 || !slices.EqualFunc(libraries, later, same)) {
		return nodeWritten{}
	}
	return err
}

// copyLibraries copies the functions of the source, and returns them.
func (f *nodeFollower) copyLibraries() ([]*rdb.Value, error) {
	all, err := f.source.from.libraries(f.ctx, func(string) {})
	for i := 0; i < len(all) && err == nil; i++ {
		err = f.library(all[i].Items[0])
	}
	return all, err
}

// round copies the keys that have changed, and deletes those that are gone. It returns how many clients have changed.
func (f *nodeFollower) round(ctx context.Context) (changes int, err error) {
	f.rounds++
	err = f.source.from.list(ctx, func(keys []listed, _ listed) error {
		for i, k := range keys {
			keys[i].version = f.copies[place{k.database, k.name}].version
		}
		return f.source.dump(ctx, keys, func(x *dumped) error {
			if x.payload != nil {
				changes++
			}
			return f.note(f.take(x))
		})
	})
	if err != nil {
		return 0, err
	}
	// A source that has restarted may have lost keys, and then the target has their only copy.
	if id := f.source.from.runID(f.ctx); id == "" || id != f.runID {
		return 0, f.note(errors.New("the source has restarted, or does not answer INFO server; the target keeps what it has got"))
	}
	for p, c := range f.copies {
		if c.round == f.rounds {
			continue
		}
		if c.expireAt == 0 || c.expireAt > now()+expiryMargin {
			changes++
		}
		delete(f.copies, p)
		if err := f.add(&rdb.Key{Database: p.database, Name: []byte(p.name), ExpireAt: 1}); err != nil {
			return 0, f.note(err)
		}
	}
	return changes, f.note(f.flush())
}

// note records an error that ends the import even if it is interrupted, and returns it.
func (f *nodeFollower) note(err error) error {
	f.failed = f.failed || err != nil
	return err
}

// take notes that the round has found a key, and copies it if it has changed.
func (f *nodeFollower) take(x *dumped) error {
	if !x.exists {
		return nil
	}
	p := place{x.database, x.name}
	if x.payload == nil { // the reply has no expiry then
		f.copies[p] = nodeCopy{x.version, f.copies[p].expireAt, f.rounds}
		return nil
	}
	f.copies[p] = nodeCopy{x.version, x.expireAt, f.rounds}
	v, err := rdb.Restore(x.payload, 0)
	if err != nil {
		return fmt.Errorf("cannot read key %.100q of database %d: %w", x.name, x.database, err)
	}
	if f.rounds == 1 {
		f.report.count("copied", len(x.name)+len(x.payload))
	}
	return f.add(&rdb.Key{Database: x.database, Name: []byte(x.name), ExpireAt: x.expireAt, Value: v})
}
