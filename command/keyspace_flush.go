package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/replication/replica"
)

// flushCluster deletes the keys of the databases from first to last in the whole cluster. Each source deletes those of its
// share, and all members tell their tracking clients.
func (s *Server) flushCluster(first, last uint8) error {
	var done replica.SlotSet // a further try leaves these slots out, so that their new keys stay
	return s.withPlan(wholeDatabase(first), keyspacePatience, func(ctx context.Context, p holdings.Plan) error {
		errs := make([]error, len(p.Shares))
		var all sync.WaitGroup
		for i := range p.Shares {
			share := &p.Shares[i]
			share.Slots = slices.DeleteFunc(slices.Concat(share.Slots, share.Empty), done.Has)
			slices.Sort(share.Slots)
			share.Pulls = nil // Clear also deletes the keys that only others have
			all.Go(func() { errs[i] = s.flushShare(ctx, share, first, last) })
		}
		all.Wait()
		for i, err := range errs {
			if _, final := errors.AsType[*coordinator.Error](err); final {
				return err
			}
			if err != nil {
				continue
			}
			for _, slot := range p.Shares[i].Slots {
				done.Add(slot)
			}
		}
		if err := cmp.Or(errs...); err != nil {
			return err
		}
		s.askAll(ctx, s.topology.Load(), askInvalidate, newMessage()) // a member that loses contact does so by itself
		return nil
	})
}

// flushShare has a source delete its share. Its error is a coordinator.Error if the source may still be deleting. Then
// the command must not succeed by another owner, because the source could delete keys that are written after the reply.
func (s *Server) flushShare(ctx context.Context, share *holdings.Share, first, last uint8) error {
	if len(share.Slots) == 0 {
		return nil
	}
	in := shareMessage(share)
	in.put(int(first), int(last))
	_, err := s.ask(ctx, share.Member.String(), askFlush, in)
	if errors.Is(err, ErrNoAnswer) && !s.hasEnded(ctx, share.Report) {
		return &coordinator.Error{Text: "NOQUORUM " + err.Error() + "; it may still delete keys"}
	}
	return err
}

// endTime is how long hasEnded waits for a sign.
const endTime = 2 * time.Second

// hasEnded reports whether the process that has given a report is known to have ended: its port is closed, or another one
// answers there.
func (s *Server) hasEnded(ctx context.Context, of *holdings.Report) bool {
	ctx, cancel := context.WithTimeout(ctx, endTime)
	defer cancel()
	for tick := time.Tick(keyspacePause / 8); ; {
		a, err := s.ask(ctx, of.Member.String(), askLife, newMessage())
		switch {
		case err == nil:
			return a.number() != of.Life && a.end() == nil
		case errors.Is(err, syscall.ECONNREFUSED):
			return true
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return false
		}
	}
}

// answerLife answers askLife.
func (s *Server) answerLife(_ context.Context, in, out *message) error {
	out.putNumber(s.life)
	return in.end()
}

// answerInvalidate answers askInvalidate.
func (s *Server) answerInvalidate(_ context.Context, in, _ *message) error {
	s.InvalidateAll()
	return in.end()
}

// answerFlush answers askFlush.
func (s *Server) answerFlush(ctx context.Context, in, _ *message) error {
	x := in.share()
	first, last := in.database(), in.database()
	return s.onShare(ctx, x, in, func() error {
		defer s.InvalidateAll() // also after an error, because some keys may be gone
		for d := first; d <= last; d++ {
			if !replica.IsDatabase(d) {
				continue
			}
			n, err := s.clearIn(d, x.slots)
			s.store.Changed(n)
			if err != nil {
				return errors.New(storeError(err))
			}
		}
		return nil
	})
}

// spreadCopies is the Copies of a cluster in which databases can be spread.
type spreadCopies interface {
	ClearSpread(database uint8, slots []uint16) (int64, error)
}

// clearIn deletes the keys that a database has in some slots, on all their owners.
func (s *Server) clearIn(database uint8, slots []uint16) (int64, error) {
	if database == 0 {
		return s.coordinator.Clear(replica.Within(0, slots))
	}
	if replica.IsSpread(database) { // a source has the newest log of its slots, and so knows which ones have keys
		used := slices.DeleteFunc(slices.Clone(slots), func(slot uint16) bool { return s.store.KeysAt(database, slot) == 0 })
		if len(used) == 0 {
			return 0, nil
		}
		return s.coordinator.(spreadCopies).ClearSpread(database, used)
	}
	if slot, _ := replica.SlotsOf(database); slices.Contains(slots, uint16(slot)) {
		return s.coordinator.ClearDatabase(database)
	}
	return 0, nil
}

var errFlushKeys = &coordinator.Error{
	Text: fmt.Sprintf("ERR a script in a cluster can flush %d keys, and there are more; no key was deleted", maxListed)}

// flushInGroup is cmdFlush for a script with forward all. It deletes the keys in the script's transaction.
func (c *call) flushInGroup() {
	t := c.Txn
	if !t.Span() {
		return
	}
	keys := keyLocker{srv: c.srv, txn: t, tooMany: errFlushKeys}
	for number := range uint8(replica.Databases) {
		if d := c.cl.numbering().stored(number); c.flushes(d) {
			keys.databases = append(keys.databases, d)
		}
	}
	err := keys.lockAll()
	if t.Again() {
		return
	}
	if err != nil {
		c.Fail(storeError(err))
		return
	}
	for _, i := range keys.locked {
		if t.Type(i) != record.String { // clients may wait for it
			t.Mark(i)
		}
		if t.Exists(i) || t.Corrupt(i) {
			t.Delete(i)
		}
	}
	c.W.OK()
}

// flushes reports whether FLUSHALL or FLUSHDB empties a database.
func (c *call) flushes(database uint8) bool {
	return c.row.full == "flushall" || database == c.Database
}
