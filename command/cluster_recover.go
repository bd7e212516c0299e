package command

import (
	"context"
	"fmt"

	"github.com/rldb/rldb/resp"
)

// Recoverer is a Cluster that can go on after it has lost the majority of its members.
type Recoverer interface {
	// Recover gives up the members that do not answer. Without force it only says what it would do. It
	// is called like Cluster.Join.
	Recover(ctx context.Context, force bool) (Recovery, error)
}

// Recovery says what a recovery does, and what it may cost.
type Recovery struct {
	Survivors, GivenUp []Member

	Orphaned int // slots without a surviving owner
	Minority int // slots of whose owners some survive, but no majority
}

func cmdClusterRecover(c *call) {
	force := c.force(2)
	cluster, ok := c.srv.cluster.(Recoverer)
	if !ok {
		c.Fail("ERR this cluster cannot be recovered")
	}
	srv, tls := c.srv, c.s.TLS()
	c.later(changeTime, func(ctx context.Context, w *resp.Writer) error {
		if err := srv.changes.begin(ctx); err != nil {
			return err
		}
		defer srv.changes.end()
		r, err := cluster.Recover(ctx, force)
		if err != nil {
			return err
		}
		writeReply(w, r.reply(force, tls))
		return nil
	})
}

// reply returns the reply to CLUSTER RECOVER. done says that the recovery was carried out.
func (r *Recovery) reply(done, tls bool) mapOf {
	names := func(members []Member) (all []string) {
		for _, m := range members {
			all = append(all, m.ID+" "+m.address(tls))
		}
		return all
	}
	state := "planned"
	next := "Nothing has changed. Make sure that the members to give up are stopped, and then send CLUSTER RECOVER FORCE."
	if done {
		state = "done"
		next = "Start the replacements with empty directories. CLUSTER REBALANCE STATUS shows the progress."
	}
	loss := fmt.Sprintf("The keys of %d slots are lost. %d slots may lose acknowledged writes: "+
		"counters may go back, and locks may be granted again.", r.Orphaned, r.Minority)
	return mapOf{
		"state", state, "survivors", names(r.Survivors), "given-up", names(r.GivenUp),
		"slots-without-owner", r.Orphaned, "slots-with-minority", r.Minority, "loss", loss, "next", next,
	}
}
