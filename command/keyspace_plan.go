package command

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/holdings"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

// With forward all, a command on all keys takes two rounds. First all members report their copies, and this node chooses
// a source for each slot (package holdings). Then each source works on its share of the slots. This file has the rounds,
// keyspace_share.go the side of the sources, and keyspace_cluster.go and keyspace_flush.go the commands.
//
// Commands that only read wait in no queue of a log, so a script may run them while it keeps slots locked.

// Holder is a Cluster that knows what this node has of the slots. replication.Node documents the methods.
type Holder interface {
	Ring() *holdings.Ring
	Holdings(holdings.Query) (*holdings.Report, error)
	Pull(ctx context.Context, from ring.ID, slots []uint16) error
}

const (
	keyspacePatience = 4 * time.Second        // for which a command on all keys tries again after a failure
	keyspacePause    = 200 * time.Millisecond // the longest pause between two tries
	shareTime        = time.Minute            // in which a source must have read a page
)

// coversCluster reports whether a command on all keys means those of the whole cluster. One that another node has
// forwarded means those of this node. A spread database is always shown whole.
func (c *call) coversCluster() bool {
	if c.seesNoKeys {
		return false
	}
	return c.srv.holder != nil && (c.srv.Settings().ForwardAll || replica.IsSpread(c.Database)) && (c.forwarded == nil || c.InScript)
}

// wholeDatabase returns the query for all keys of a database.
func wholeDatabase(database uint8) holdings.Query {
	from, end := replica.SlotsOf(database)
	return holdings.Query{Database: database, From: from, End: end, Keys: math.MaxInt64}
}

// plan asks all members for their reports, and chooses the sources.
func (s *Server) plan(ctx context.Context, q holdings.Query) (holdings.Plan, error) {
	in := newMessage()
	in.put(int(q.Database), q.From, q.End)
	in.putNumber(uint64(q.Keys))
	var reports []*holdings.Report
	var causes []string
	for _, a := range s.askAll(ctx, s.topology.Load(), askHoldings, in) {
		report, err := holdings.Decode(a.word())
		switch {
		case a.err != nil && strings.HasSuffix(a.err.Error(), replica.ErrSpread.Error()):
			s.compareNumberings()
			return holdings.Plan{}, coordinator.ErrSpread
		case a.err != nil:
			causes = append(causes, a.err.Error())
		case err != nil || a.end() != nil:
			causes = append(causes, "member "+a.member.ID+": "+errMessage.Error())
		default:
			reports = append(reports, report)
		}
	}
	p, err := holdings.Choose(s.holder.Ring(), q, reports)
	if err != nil && len(causes) > 0 {
		err = fmt.Errorf("%w (%s)", err, strings.Join(causes[:min(len(causes), 3)], "; "))
	}
	return p, err
}

// answerHoldings answers askHoldings.
func (s *Server) answerHoldings(_ context.Context, in, out *message) error {
	q := holdings.Query{Database: in.database(), From: in.upTo(ring.Slots), End: in.upTo(ring.Slots)}
	q.Keys = int64(in.number())
	if in.end() != nil || s.holder == nil {
		return errMessage
	}
	report, err := s.holder.Holdings(q)
	if err == nil {
		report.Life = s.life
		out.putWord(report.Append(nil))
	}
	return err
}

// askShares asks the sources of a plan at the same time, except those without slots in use. put adds the rest of the
// question. It returns the answers.
func (s *Server) askShares(ctx context.Context, shares []holdings.Share, q question, put func(*message)) ([]message, error) {
	ctx, cancel := context.WithTimeout(ctx, shareTime)
	defer cancel()
	answers, errs := make([]message, len(shares)), make([]error, len(shares))
	var all sync.WaitGroup
	for i := range shares {
		if share := &shares[i]; len(share.Slots) > 0 {
			in := shareMessage(share)
			put(in)
			all.Go(func() { answers[i], errs[i] = s.ask(ctx, share.Member.String(), q, in) })
		}
	}
	all.Wait()
	var got []message
	for i := range shares {
		if errs[i] != nil {
			return nil, errs[i]
		}
		if len(shares[i].Slots) > 0 {
			got = append(got, answers[i])
		}
	}
	return got, nil
}

// withPlan calls use with a plan for a query. After a failure it tries again with a new plan, until patience has passed
// since the first one. A coordinator.Error ends it at once.
func (s *Server) withPlan(q holdings.Query, patience time.Duration, use func(context.Context, holdings.Plan) error) error {
	ctx := s.changes.ctx
	var until time.Time
	for pause := keyspacePause / 32; ; pause = min(2*pause, keyspacePause) {
		p, err := s.plan(ctx, q)
		if err == nil {
			err = use(ctx, p)
		}
		if _, final := errors.AsType[*coordinator.Error](err); err == nil || final {
			return err
		}
		if until.IsZero() {
			until = time.Now().Add(patience)
		}
		if ctx.Err() != nil || time.Until(until) < pause {
			return &coordinator.Error{Text: "CLUSTERDOWN not all keys can be reached: " + err.Error()}
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}
