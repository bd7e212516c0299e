package command

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/rldb/rldb/replication/coordinator"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/ring"
)

const (
	errCrossSlot = "CROSSSLOT Keys in request don't hash to the same slot"
	errUnserved  = "CLUSTERDOWN Hash slot not served"
)

// route returns "" if this node may execute the command in a cluster. Otherwise it returns the
// error or the redirect to reply. It uses the view of the call, and so does the rest of the
// command.
//
// For a command on one key the cost is small: the key is hashed here instead of in the store, and
// its slot is looked up in a table.
func (c *call) route() string {
	r := c.row
	switch {
	case c.Database != 0 && r.access != notKey: // all its keys are in one slot, and are forwarded
	case r.access == notKey && c.srv.mirrorsTopics():
	case r.oneKey():
		if c.key.Name == nil {
			c.key = replica.KeyOf(c.Args[r.first])
		}
		return c.routeSlot(c.key.Slot)
	case r.first != 0 || r.keys != nil: // includes shard channels
		slot, n, same := c.slotOf(r, c.Args, 0, 0)
		switch {
		case !same && (!r.onValues() || !c.srv.Settings().ForwardAll):
			return errCrossSlot
		case n > 0:
			return c.routeSlot(slot)
		}
	case r.has(queueless) && r.full == "exec" && c.cl.multi && !c.cl.doomed:
		if where := c.routeExec(); where != "" {
			// As in Redis, this ends the transaction.
			c.cl.dropQueue()
			c.cl.dropWatches()
			c.ended = true
			return where
		}
	}
	return ""
}

// slotOf returns the slot of a command's keys. n keys in slot were found before; same is false if
// the command has a key in another slot. Invalid arguments count as no keys, because the handler
// reports the error.
func (c *call) slotOf(r *row, args [][]byte, slot uint16, n int) (_ uint16, _ int, same bool) {
	pos, ok := r.keyPositions(args, c.pos[:0])
	c.pos = pos[:0]
	if !ok {
		return slot, n, true
	}
	for _, p := range pos {
		s := ring.Slot(args[p])
		if n > 0 && s != slot {
			return slot, n, false
		}
		slot = s
		n++
	}
	return slot, n, true
}

// routeExec checks all queued commands and watched keys of a transaction, because the view may have
// changed since they were queued.
func (c *call) routeExec() string {
	if c.srv.Settings().ForwardAll {
		return ""
	}
	var slot uint16
	n, same, database := 0, true, c.Database
	for i := range c.cl.queue {
		q := &c.cl.queue[i]
		database = c.selects(q, database)
		if database == 0 && (q.row.first != 0 || q.row.keys != nil) {
			slot, n, same = c.slotOf(q.row, q.args, slot, n)
			if !same {
				return errCrossSlot
			}
		}
	}
	if c.srv.Settings().Forward {
		return ""
	}
	for k := range c.cl.watched {
		if s := ring.Slot([]byte(k.name)); k.database == 0 && !c.view.serves(s) {
			return c.elsewhere(s)
		}
	}
	if n > 0 && !c.view.serves(slot) {
		return c.elsewhere(slot)
	}
	return ""
}

// routeSlot is route for a command on one slot. Every owner of the slot serves it, not only the
// advertised one. But if a client comes to another owner with an old map, it is nudged to the
// advertised one, where the other clients go.
//
// Subscribers and publishers of a shard channel must use the same node, so only the advertised
// owner serves shard channels.
func (c *call) routeSlot(slot uint16) string {
	if c.srv.Settings().Forward && c.row.onValues() && c.view.primaryOf(slot) != nil {
		return ""
	}
	if !c.view.serves(slot) || c.row.access == notKey && !c.view.advertised(slot) {
		return c.elsewhere(slot)
	}
	if c.cl.nudging.settled != c.view.mapped+1 {
		if to := c.view.primaryOf(slot); to != nil && c.nudge(slot) {
			return moved(slot, to, c.s.TLS())
		}
	}
	return ""
}

// elsewhere returns the redirect to the node that serves a slot.
func (c *call) elsewhere(slot uint16) string {
	m := c.view.primaryOf(slot)
	switch {
	case m == nil && c.view.Waiting != "":
		return errUnserved + ": " + c.view.Waiting
	case m == nil:
		return errUnserved
	case c.bounced(slot):
		return fmt.Sprintf("CLUSTERDOWN The members do not agree yet on who serves slot %d", slot)
	}
	return moved(slot, m, c.s.TLS())
}

func moved(slot uint16, to *Member, tls bool) string {
	return "MOVED " + strconv.Itoa(int(slot)) + " " + to.address(tls)
}

// unmet returns the error reply for a command that has failed. If the slot of its keys has
// meanwhile moved to other nodes, and nothing was applied, the reply redirects the client to the
// new node. It uses the newest view, not the one with which the command started.
func (s *Server) unmet(err error, t *replica.Txn, tls bool) string {
	var where *coordinator.Moved
	switch {
	case errors.As(err, &where):
		return s.unmetIn(err, where.Slot, tls)
	case t != nil && t.Len() > 0:
		return s.unmetIn(err, t.KeyAt(0).Slot, tls)
	}
	return storeError(err)
}

// errAway is the reply to a command that needs an owner of the slot, if clients are sent to this
// node because no owner serves them.
const errAway = "CLUSTERDOWN no node that owns the key can be reached; until one can, only reads and plain writes " +
	"(SET, SETEX, MSET) are carried out. Nothing was applied"

// unmetIn is unmet for a command on one slot. If this node still owns the slot by its newest view,
// the reply asks the client to try again, because a newer view will arrive soon.
func (s *Server) unmetIn(err error, slot uint16, tls bool) string {
	v := s.topology.Load()
	if v == nil || !errors.Is(err, coordinator.ErrMoved) {
		return storeError(err)
	}
	if to := v.primaryOf(slot); to != nil && !v.serves(slot) {
		return moved(slot, to, tls)
	}
	if v.advertised(slot) && !v.owned.Has(slot) && s.quorums.Sloppy {
		return errAway
	}
	return storeError(err)
}
