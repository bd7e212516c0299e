package overview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9"
)

// answer is what the node at one address has said.
type answer struct {
	addr string
	conn *redis.Client // nil after a failure
	err  error         // if it is set, the fields below are empty

	self    string   // the node's ID
	info    fields   // INFO
	members []Member // its view, without figures
	ranges  []Range
	change  *Change
	slow    []SlowCommand
	slowErr error
	extra   any
}

func (a *answer) standalone() bool { return a.info["cluster_enabled"] != "1" }
func (a *answer) cluster() string  { return a.info["rldb_cluster_id"] }

// ask asks the node at an address for its state. It takes over conn, which may be nil.
func (c *Client) ask(ctx context.Context, addr string, conn *redis.Client) *answer {
	ctx, cancel := context.WithTimeout(ctx, c.o.Timeout)
	defer cancel()
	if conn != nil {
		a := c.askOn(ctx, addr, conn)
		if a.err == nil || ctx.Err() != nil {
			return a
		}
		// The node may have restarted, or closed the connection for being idle.
	}
	return c.askOn(ctx, addr, c.connect(addr, 0))
}

func (c *Client) askOn(ctx context.Context, addr string, conn *redis.Client) *answer {
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	a := &answer{addr: addr}
	err := a.read(ctx, conn, &c.o)
	if keep() && err == nil {
		a.conn = conn
		return a
	}
	conn.Close()
	switch {
	case err == nil:
		return a
	case errors.Is(ctx.Err(), context.Canceled):
		err = errors.New("no answer")
	case ctx.Err() != nil || errors.Is(err, os.ErrDeadlineExceeded):
		err = fmt.Errorf("no answer within %v", c.o.Timeout)
	}
	return &answer{addr: addr, err: err}
}

// read sends the commands, but none that the node is known to lack, because error replies may raise alerts.
func (a *answer) read(ctx context.Context, conn *redis.Client, o *Options) error {
	p := conn.Pipeline()
	// Not the section keyspace, because with "forward all" it asks all members.
	info := p.Info(ctx, "server", "clients", "memory", "persistence", "stats", "commandstats", "cluster")
	var slow, extra *redis.Cmd
	if o.Slow > 0 {
		slow = p.Do(ctx, "SLOWLOG", "GET", o.Slow)
	}
	if len(o.Extra) > 0 {
		extra = p.Do(ctx, o.Extra...)
	}
	if _, err := p.Exec(ctx); err != nil && (!isReply(err) || info.Val() == "") {
		return err
	}
	a.info = parseInfo(info.Val())
	if a.info["rldb_version"] == "" {
		return errors.New("it is no rldb node")
	}
	if slow != nil {
		a.slow, a.slowErr = parseSlow(slow.Val()), slow.Err()
	}
	if extra != nil {
		a.extra = extra.Val()
		if extra.Err() != nil {
			a.extra = extra.Err()
		}
	}
	if err := a.readView(ctx, conn); err != nil {
		return err
	}
	return a.readKeys(ctx, conn)
}

func (a *answer) readView(ctx context.Context, conn *redis.Client) error {
	if a.standalone() {
		a.self = a.info["run_id"]
		a.members = []Member{{ID: a.self, Address: a.addr, Health: Up}}
		return nil
	}
	p := conn.Pipeline()
	nodes, ring := p.ClusterNodes(ctx), new(redis.Cmd)
	if a.info["rldb_my_keys"] != "" { // version 0.2.0 has neither
		ring = p.Do(ctx, "CLUSTER", "RING")
	}
	change := p.Do(ctx, "CLUSTER", "REBALANCE", "STATUS")
	if _, err := p.Exec(ctx); err != nil && (!isReply(err) || nodes.Err() != nil) {
		return err
	}
	a.self, a.members, a.ranges = parseNodes(nodes.Val())
	if a.self == "" {
		return errors.New("its reply to CLUSTER NODES does not name the node itself")
	}
	if ranges := parseRing(ring.Val(), a.members); ranges != nil {
		a.ranges = ranges
	}
	a.change = parseChange(change.Val())
	if state := a.info["rldb_rebalance_state"]; change.Err() != nil && state != "idle" {
		a.change = &Change{State: cmp.Or(state, "unknown"), SecondsLeft: -1}
	}
	return nil
}

// readKeys counts the keys of a standalone node, or of a member of 0.2.0. Neither asks other nodes for that.
func (a *answer) readKeys(ctx context.Context, conn *redis.Client) error {
	forwardsAll := !a.standalone() && a.info["redis_mode"] == "standalone"
	if a.info["rldb_my_keys"] != "" || forwardsAll {
		return nil
	}
	text, err := conn.Info(ctx, "keyspace").Result()
	if err != nil {
		return err
	}
	var keys int64
	for _, line := range parseInfo(text) {
		keys += parsePairs(line).count("keys")
	}
	a.info["rldb_my_keys"] = fmt.Sprint(keys)
	return nil
}
