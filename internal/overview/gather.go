package overview

import (
	"cmp"
	"context"
	"slices"
	"time"
)

const (
	// downGrace is how long Gather still waits for members that the others report as down.
	downGrace = 100 * time.Millisecond
	// maxAddresses bounds the addresses that one Gather asks. Further members are shown as unreachable.
	maxAddresses = 1024
)

// round is one call of Gather. It belongs to the calling goroutine, which holds Client.mu. Each question has a
// goroutine that ends with its send on done.
type round struct {
	*Client
	ctx     context.Context
	done    chan *answer
	answers map[string]*answer // by address; nil while the answer is pending
	pending int
	view    *answer // the answer whose view of the cluster is shown; nil if there is none yet
}

// Gather asks all members for their state. It fails only if none gives it. A member that hangs delays it by
// Options.Timeout, and by a tenth of a second once the others report the member as down.
func (c *Client) Gather(ctx context.Context) (*Cluster, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	asking, giveUp := context.WithCancel(ctx)
	defer giveUp()
	r := &round{Client: c, ctx: asking, done: make(chan *answer), answers: map[string]*answer{}}
	r.start(c.o.Addr)
	for _, addr := range c.known {
		r.start(addr)
	}
	var grace <-chan time.Time
	for r.pending > 0 {
		select {
		case a := <-r.done:
			r.take(a)
		case <-grace:
			giveUp()
		}
		switch {
		case r.view == nil || r.awaits(Up, Suspect):
			grace = nil
		case !r.awaits(Down):
			giveUp()
		case grace == nil:
			grace = time.After(downGrace)
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	first := r.answers[c.o.Addr]
	if r.view == nil && first.err != nil {
		return nil, explain(c.o.Addr, first.err)
	}
	return r.finish(cmp.Or(r.view, first)), nil
}

// start asks the node at an address, unless that has been done.
func (r *round) start(addr string) {
	if _, asked := r.answers[addr]; asked || len(r.answers) >= maxAddresses {
		return
	}
	conn := r.idle[addr]
	delete(r.idle, addr)
	r.answers[addr] = nil
	r.pending++
	go func() { r.done <- r.ask(r.ctx, addr, conn) }()
}

// take stores an answer, and asks the members that it reveals.
func (r *round) take(a *answer) {
	r.answers[a.addr] = a
	r.pending--
	if a.conn != nil {
		r.idle[a.addr] = a.conn
	}
	if a.err == nil && a.addr == r.o.Addr {
		r.first = a.self
	}
	first := r.answers[r.o.Addr]
	switch {
	case a.cluster() != "" && a.cluster() == r.cluster:
		if r.view == nil || compareViews(a, r.view) > 0 {
			r.view = a
		}
	case r.view == nil && r.pending == 0 && first.cluster() != "":
		// This is the first call, or no member of the previous cluster is left.
		r.cluster, r.view = first.cluster(), first
	}
	if r.view == nil {
		return
	}
	for _, m := range r.view.members {
		if r.answerOf(m.ID) == nil {
			r.start(m.Address)
		}
	}
}

// compareViews ranks the views of two members. A member that is cut off has an older ring, or sees fewer others.
func compareViews(a, b *answer) int {
	by := func(field string) int { return cmp.Compare(a.info.count(field), b.info.count(field)) }
	return cmp.Or(by("rldb_ring_decision"), by("rldb_view_epoch"), by("rldb_members_alive"), by("rldb_cluster_slots_ok"),
		cmp.Compare(len(a.ranges), len(b.ranges)), cmp.Compare(b.self, a.self))
}

// answerOf returns the answer of a member, or nil.
func (r *round) answerOf(id string) *answer {
	for _, a := range r.answers {
		if a != nil && a.err == nil && a.self == id {
			return a
		}
	}
	return nil
}

// awaits reports whether the answer of a member in one of some states may still come.
func (r *round) awaits(states ...Health) bool {
	pending := func(addr string) bool {
		a, asked := r.answers[addr]
		return asked && a == nil
	}
	return slices.ContainsFunc(r.view.members, func(m Member) bool {
		return slices.Contains(states, m.Health) && r.answerOf(m.ID) == nil &&
			(pending(m.Address) || m.ID == r.first && pending(r.o.Addr))
	})
}

// finish builds the result from a view and all answers, and remembers what the next call needs.
func (r *round) finish(view *answer) *Cluster {
	c := &Cluster{
		Time: time.Now().UTC(), Standalone: view.standalone(), Name: view.info["rldb_cluster_name"], ID: view.cluster(),
		N: int(view.info.count("rldb_n")), R: int(view.info.count("rldb_r")), W: int(view.info.count("rldb_w")),
		Ranges: append([]Range{}, view.ranges...), Change: view.change,
	}
	listed := view.members
	if !c.Standalone {
		c.SlotsFailing = slots - int(view.info.count("rldb_cluster_slots_ok"))
		if view.info["rldb_cluster_state"] == "ok" {
			c.SlotsFailing = 0 // the slots of suspect members are not counted as ok, but are served
		}
	}
	if c.ID == "" { // a node that has left still lists its former cluster
		listed = slices.DeleteFunc(listed, func(m Member) bool { return m.ID != view.self })
		c.Ranges = []Range{}
	}
	counters := map[string]*Counters{}
	for _, m := range listed {
		a := r.answerOf(m.ID)
		if a == nil {
			m.fail(r.answers[m.Address])
		} else {
			m.fill(a, r.counters[m.ID])
			counters[m.ID] = m.Counters
			c.add(&m, a)
		}
		c.Members = append(c.Members, m)
	}
	slices.SortFunc(c.Members, func(a, b Member) int { return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.ID, b.ID)) })
	slices.SortStableFunc(c.Slow, func(a, b SlowCommand) int { return b.Time.Compare(a.Time) })
	c.Keys = c.countKeys()
	c.judge()
	r.counters = counters
	r.remember(c)
	return c
}

// add adds what one member knows beyond its own figures.
func (c *Cluster) add(m *Member, a *answer) {
	c.Change = cmp.Or(c.Change, a.change) // a change lasts until it has ended on all members
	for _, s := range a.slow {
		s.Member = m.Address
		c.Slow = append(c.Slow, s)
	}
}

func (c *Cluster) countKeys() *int64 {
	var keys int64
	for _, m := range c.Members {
		if m.Keys != nil {
			keys += *m.Keys
		} else if m.Slots > 0 {
			return nil
		}
	}
	if c.SlotsFailing > 0 {
		return nil
	}
	return &keys
}

// remember stores the addresses of the members, and closes the connections to other addresses.
func (r *round) remember(c *Cluster) {
	if c.ID != "" {
		r.known = nil
		for _, m := range c.Members {
			r.known = append(r.known, m.Address)
		}
	}
	for addr, conn := range r.idle {
		if addr != r.o.Addr && !slices.Contains(r.known, addr) {
			conn.Close()
			delete(r.idle, addr)
		}
	}
}
