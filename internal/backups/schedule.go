package backups

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rldb/rldb/metrics"
)

// Schedule makes a back-up whenever the last scheduled one in a place began an interval ago.
//
// Each member of a cluster runs one, and they agree through the place alone. So a member that is down, lacks the
// settings or cannot reach the storage holds nobody up. When a back-up is due, a member waits a random time, writes a
// claim, and looks again. It goes ahead unless it sees another claim. Of two members at least one sees the other's, and
// if both yield they try again. A claim lapses unless its writer renews it.
type Schedule struct {
	Interval time.Duration
	Keep     int                    // the number of back-ups that retention keeps; 0 for all
	Open     func() (*Place, error) // is called for each look, so that new credentials take effect
	Ready    func() error           // says why this node cannot make a back-up now, or returns nil
	Save     SaveFunc
	Log      *slog.Logger

	lastSuccess atomic.Int64 // Unix seconds
	failures    atomic.Int64
}

// Figures reports the state of the schedule. Any goroutine may call it.
func (s *Schedule) Figures(r *metrics.Report) {
	r.Gauge("rldb_backup_last_success_timestamp_seconds", s.lastSuccess.Load(),
		"Unix time at which the last scheduled back-up of any member was complete; 0 if none is known.")
	r.Gauge("rldb_backup_interval_seconds", int64(s.Interval/time.Second), "Time between two scheduled back-ups.")
	r.Counter("rldb_backup_failures", s.failures.Load(), "Tries of this node to make a back-up or to delete old ones that failed.")
}

// lease is the time after which a claim lapses.
func (s *Schedule) lease() time.Duration { return min(max(s.Interval, 4*time.Second), time.Minute) }

// step is the unit of short waits.
func (s *Schedule) step() time.Duration { return min(s.Interval, time.Minute) / 4 }

// Run makes back-ups until ctx is done.
func (s *Schedule) Run(ctx context.Context) {
	firstPause := min(s.Interval, time.Minute) // after a failure; it doubles until any member succeeds
	for wait, pause := time.Duration(0), firstPause; ; {
		sleep(ctx, wait+rand.N(s.step()))
		previous := s.lastSuccess.Load()
		var err error
		wait, err = s.look(ctx)
		if ctx.Err() != nil {
			return
		}
		if s.lastSuccess.Load() != previous {
			pause = firstPause
		}
		if err != nil {
			s.failures.Add(1)
			s.Log.Error("the scheduled back-up has failed", "err", err, "again-in", pause.String())
			wait, pause = pause, min(2*pause, s.Interval)
		}
	}
}

// look makes a back-up if it is this node's turn, and returns the time until the next look.
func (s *Schedule) look(ctx context.Context) (time.Duration, error) {
	p, err := s.Open()
	if err != nil {
		return 0, err
	}
	defer p.Close()
	wait, err := s.untilDue(ctx, p, "")
	if wait > 0 || err != nil {
		return wait, err
	}
	if err := s.Ready(); err != nil {
		s.Log.Info("a back-up is due, but this node is not ready", "why", err)
		return s.step(), nil
	}
	id := newID(time.Now())
	release, err := s.claim(ctx, p, id)
	if err != nil {
		return 0, err
	}
	defer release()
	wait, err = s.untilDue(ctx, p, id)
	if wait > 0 || err != nil {
		return wait, err
	}
	err = s.backUp(ctx, p, id)
	return time.Until(timeOf(id).Add(s.Interval)), err
}

// untilDue returns the time to wait, which is not positive if a back-up is due and nobody else has claimed it. own is
// the ID of this node's claim, or "".
func (s *Schedule) untilDue(ctx context.Context, p *Place, own string) (time.Duration, error) {
	groups, err := p.groups(ctx, "")
	if err != nil {
		return 0, err
	}
	claimed := false
	for _, g := range slices.Backward(groups) {
		if g.id == own || time.Until(timeOf(g.id)) > s.lease() { // a wrong clock must not suspend the schedule
			continue
		}
		b, err := p.describe(ctx, g)
		if err == nil && g.has(claimEnding) && !claimed {
			claimed, err = s.inForce(ctx, p, g.id)
		}
		if err != nil {
			return 0, err
		}
		if b == nil || b.Kind != Scheduled || b.Damage != "" {
			continue
		}
		s.lastSuccess.Store(b.Completed.Unix())
		if wait := time.Until(b.Began.Add(s.Interval)); wait > 0 {
			return wait, nil
		}
		break
	}
	if claimed {
		return s.step(), nil
	}
	return 0, nil
}

// inForce reports whether a claim exists and has not lapsed.
func (s *Schedule) inForce(ctx context.Context, p *Place, id string) (bool, error) {
	text, err := p.get(ctx, nameOf(id, claimEnding), int64(len(TimeFormat)))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	renewed, _ := time.Parse(TimeFormat, string(text)) // a damaged claim has lapsed
	return time.Since(renewed).Abs() < s.lease(), err
}

// claim writes a claim, and renews it on a goroutine. release waits for that, and deletes the claim.
func (s *Schedule) claim(ctx context.Context, p *Place, id string) (release func(), _ error) {
	name := nameOf(id, claimEnding)
	renew := func() error { return p.store.Put(ctx, name, time.Now().UTC().AppendFormat(nil, TimeFormat)) }
	if err := p.retry(ctx, renew); err != nil {
		return nil, err
	}
	held, stop := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for sleep(held, s.lease()/4); held.Err() == nil; sleep(held, s.lease()/4) {
			_ = renew() // at worst another member makes a back-up, too
		}
	})
	return func() {
		stop()
		renewing.Wait()
		brief, cancel := context.WithTimeout(context.WithoutCancel(ctx), tidyTime)
		defer cancel()
		_ = p.delete(brief, name) // otherwise it lapses
	}, nil
}

// backUp makes a back-up, and then deletes old ones.
func (s *Schedule) backUp(ctx context.Context, p *Place, id string) error {
	b, err := p.add(ctx, id, Scheduled, s.Save)
	if err != nil {
		return err
	}
	s.lastSuccess.Store(b.Completed.Unix())
	s.Log.Info("a back-up is complete", "place", p.String(), "id", id, "keys", b.Keys, "bytes", b.Bytes,
		"took", b.Completed.Sub(b.Began).String())
	if s.Keep == 0 {
		return nil
	}
	deleted, spared, err := p.prune(ctx, id, s.Keep)
	if deleted > 0 {
		s.Log.Info("old back-ups were deleted", "count", deleted)
	}
	if len(spared) > 0 {
		s.Log.Warn("old back-ups are kept, because later ones have less than half as many keys", "ids", strings.Join(spared, " "))
	}
	if err != nil && ctx.Err() == nil {
		s.failures.Add(1)
		s.Log.Error("old back-ups cannot be deleted", "err", err)
	}
	return nil
}
