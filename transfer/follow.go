package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/rdb"
	"github.com/rldb/rldb/ring"
)

// ErrWritten means that clients were still writing to Redis when the following ended.
var ErrWritten = errors.New("clients still write to Redis, and rldb lacks these writes: stop them, or send Redis " +
	"CLIENT PAUSE 600000 WRITE, before you end the import")

// follower is a replica of Redis that passes everything on to rldb.
type follower struct {
	*mirror
	options *redis.Options
	link    *link
	applied atomic.Int64       // the offset up to which rldb has the stream
	evicted map[string]evicted // by the nodes of rldb before the import

	// The goroutine that reads the link sends its commands to arrived. Then it sets broken, and closes arrived.
	arrived chan command
	broken  error
	reading sync.WaitGroup
}

// aheadCommands is the number of commands that are read ahead and applied together.
const aheadCommands = 2048

// Follow copies the keys of a running Redis, and then repeats its writes until ctx ends. It returns nil if rldb has all of
// them then. If merges is set, rldb has keys of its own. The source may also be a standalone node of rldb.
func Follow(ctx context.Context, from *redis.Options, to *Server, r *Report, merges bool) error {
	source := newServer(from)
	defer source.Close()
	f := &follower{options: from}
	var err error
	f.mirror, err = newMirror(ctx, source, loader{ctx: ctx, to: to, report: r}, merges)
	if err == nil {
		f.link, err = dialReplica(ctx, from, "?", -2, &f.applied)
	}
	if isNode(err) {
		return followNode(ctx, from, to, r)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", from.Addr, err)
	}
	defer f.disconnect()
	if f.shard != nil && f.shard.size() < ring.Slots {
		r.say("Redis has %d of the %d slots of its cluster. Each other primary needs an import of its own: "+
			"start them all before you end one", f.shard.size(), ring.Slots)
	}
	f.evicted = to.evictions(ctx)
	if err := f.copy(); err != nil {
		return err
	}
	f.ctx = context.WithoutCancel(ctx) // what was begun must end
	f.read()
	if err := f.follow(ctx); err != nil {
		return err
	}
	return f.finish()
}

func (f *follower) copy() error {
	return f.all(func(visit func(*rdb.Key) error) error {
		info, err := f.link.snapshot(f.ctx, func(k *rdb.Key) error {
			f.expires(place{k.Database, string(k.Name)}, k.ExpireAt)
			return visit(k)
		})
		f.database, _ = strconv.Atoi(info["repl-stream-db"])
		f.database, f.offset = max(f.database, 0), f.link.offset
		return err
	})
}

func (f *follower) read() {
	f.applied.Store(f.offset)
	l, arrived := f.link, make(chan command, aheadCommands)
	f.arrived = arrived
	f.reading.Go(func() {
		defer close(arrived)
		for {
			c, err := readCommand(l.in)
			f.broken = err
			if err != nil {
				return
			}
			select {
			case arrived <- c:
			case <-l.stop:
				return
			}
		}
	})
}

func (f *follower) disconnect() {
	if f.link != nil {
		f.link.close()
		f.reading.Wait()
		f.link = nil
	}
}

// reconnect continues after the link has broken.
func (f *follower) reconnect(ctx context.Context) error {
	id := f.link.id
	f.disconnect()
	f.report.say("the connection to Redis has ended (%v); connecting again", f.broken)
	err := f.source.retry(ctx, func() (err error) {
		f.link, err = dialReplica(ctx, f.options, id, f.offset, &f.applied)
		return err
	})
	switch {
	case err != nil:
		return fmt.Errorf("cannot reach Redis any more; its last writes may be missing: %w", err)
	case !f.link.resumed:
		return errors.New("cannot continue, because Redis has restarted or its repl-backlog-size is too small: empty rldb, and import again")
	}
	f.read()
	return nil
}

// step applies the commands that have arrived. It waits a moment for the first one.
func (f *follower) step(ctx context.Context) error {
	select {
	case <-time.After(acknowledgeEvery):
		return nil
	case c, open := <-f.arrived:
		if !open {
			return f.reconnect(ctx)
		}
		batch := []command{c}
		for size := c.size; len(f.arrived) > 0 && len(batch) < aheadCommands && size < batchBytes; size += c.size {
			c = <-f.arrived
			batch = append(batch, c)
		}
		if err := f.apply(batch); err != nil || len(f.arrived) == aheadCommands {
			return err
		}
		return f.settle()
	}
}

// settle gives rldb all that was read.
func (f *follower) settle() error {
	err := f.copyStale()
	if err == nil {
		f.applied.Store(f.offset)
	}
	return err
}

// caughtUp is the number of bytes that may be missing when the import reports that it has caught up. So may those
// that have come since it last looked.
const caughtUp = 64 << 10

// follow applies commands until ctx ends.
func (f *follower) follow(ctx context.Context) error {
	var before int64 // the end of the stream when Redis was last asked
	for told, asked := false, (time.Time{}); ctx.Err() == nil; {
		if err := f.step(ctx); err != nil {
			return err
		}
		if time.Since(asked) < progressEvery/4 {
			continue
		}
		asked = time.Now()
		if err := f.checkSlots(); err != nil && !passing(err) {
			return err
		}
		at, err := f.sourcePosition()
		if err != nil { // the link notices that, too
			continue
		}
		end := at.offset
		recent, behind := end-cmp.Or(before, end), max(end-f.applied.Load(), 0)
		before = end
		switch {
		case !told && behind <= max(caughtUp, recent):
			told = true
			f.report.say("caught up. To switch over, stop the writes to Redis, press Control-C here, and connect the clients to rldb")
		case f.report.due():
			f.report.say("following: %d writes, %d keys copied again; behind by %d bytes and %d keys",
				f.writes, f.recopied, max(end-f.offset, 0), len(f.stale))
		}
	}
	return nil
}

// quietTime is how long Redis must get no writes at the end.
const quietTime = time.Second

// clearDoubts copies the keys again whose commands have had no clear outcome, because those may have taken effect late.
func (f *follower) clearDoubts() error {
	if len(f.to.doubted) == 0 {
		return nil
	}
	for _, addr := range f.to.hanging(f.ctx) {
		f.report.Finding(addr + " does not answer, and may repeat old writes when it continues: kill it before you switch over")
	}
	maps.Copy(f.stale, f.to.doubted)
	return f.settle()
}

// drain applies all that Redis has now, and returns that position.
func (f *follower) drain() (position, error) {
	end, err := f.sourcePosition()
	if err == nil && end.offset < f.offset {
		err = fmt.Errorf("its offset %d is below the %d bytes that it has sent, so it has restarted or is another server", end.offset, f.offset)
	}
	for err == nil && f.applied.Load() < end.offset {
		err = f.step(f.ctx)
	}
	if err != nil {
		return end, fmt.Errorf("cannot get the last writes of Redis: %w", err)
	}
	return end, nil
}

// finish applies all that Redis has now, and checks that nothing more comes.
func (f *follower) finish() error {
	if _, err := f.drain(); err != nil {
		return err
	}
	before, quiet := f.writes, time.Now().Add(quietTime)
	if err := f.clearDoubts(); err != nil {
		return err
	}
	for time.Now().Before(quiet) {
		if err := f.step(f.ctx); err != nil {
			return err
		}
	}
	end, err := f.drain()
	if err != nil {
		return err
	}
	if err := f.checkSlots(); err != nil {
		return err
	}
	if f.writes > before {
		return ErrWritten
	}
	if err := f.copyReadCounts(); err != nil {
		return err
	}
	if end.detached {
		f.report.Finding("Redis is a replica that has lost its primary. rldb has all writes of the replica, but the primary may have had more")
	}
	f.reportEvictions(f.evicted)
	if end.replica && !end.detached { // master_last_io_seconds_ago cannot tell a primary that hangs from a quiet one
		f.report.say("Redis is a replica, so only the writes of the replica are known. Its primary may have more, for example if it hangs: " +
			"check that INFO replication shows the same master_repl_offset at both")
	}
	if f.report.Faults > 0 {
		f.report.say("the import has ended with findings: %d writes, %d keys copied again", f.writes, f.recopied)
		return nil
	}
	f.report.say("rldb has all writes of Redis: %d writes, %d keys copied again", f.writes, f.recopied)
	return nil
}
