package command

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/resp"
)

// The time limits for a change of the cluster, for the reply to a greeting, and for a round of
// repair.
const (
	changeTime = 60 * time.Second
	greetTime  = 5 * time.Second
	repairTime = 10 * time.Minute
)

// changes runs the commands that change the cluster, one at a time. Each has a goroutine of its
// own, which background.wg counts. There are never more of them than clients, because the client
// waits for the reply.
type changes struct {
	turn chan struct{} // holds one token; the owner of the token may run
	ctx  context.Context
	stop context.CancelFunc
}

func (x *changes) init() {
	x.turn = make(chan struct{}, 1)
	x.turn <- struct{}{}
	x.ctx, x.stop = context.WithCancel(context.Background())
}

// halt ends the running changes.
func (x *changes) halt() {
	if x.stop != nil {
		x.stop()
	}
}

// begin waits until no other change is running.
func (x *changes) begin(ctx context.Context) error {
	select {
	case <-x.turn:
		return nil
	case <-ctx.Done():
		return errors.New("another change of the cluster is still under way")
	}
}

func (x *changes) end() { x.turn <- struct{}{} }

// later calls do on a goroutine of its own, unless the command has failed. The client's next command
// waits for the reply. If do fails, the reply is "ERR " and the error's text.
func (c *call) later(limit time.Duration, do func(ctx context.Context, w *resp.Writer) error) {
	if c.InExec {
		c.Fail("ERR CLUSTER " + upper(c.row.name) + " is not allowed in a transaction")
	}
	if c.Failed {
		return
	}
	srv, name, reply := c.srv, c.row.full, c.s.Later(true)
	srv.background.wg.Go(func() {
		defer reply.Done()
		ctx, cancel := context.WithTimeout(srv.changes.ctx, limit)
		defer cancel()
		w := reply.Writer()
		if err := srv.guarded(name, func() error { return do(ctx, w) }); err != nil {
			w.Truncate(0)
			w.Error("ERR " + err.Error())
		}
	})
}

// change is later for a change of the cluster. It replies OK.
func (c *call) change(do func(context.Context) error) {
	srv := c.srv
	c.later(changeTime, func(ctx context.Context, w *resp.Writer) error {
		if err := srv.changes.begin(ctx); err != nil {
			return err
		}
		defer srv.changes.end()
		if err := do(ctx); err != nil {
			return err
		}
		w.OK()
		return nil
	})
}

// force parses the optional word FORCE at position i.
func (c *call) force(i int) (force bool) {
	c.Options(i, "FORCE", &force)
	if len(c.Args) > i+1 {
		c.Fail(datatype.ErrSyntax)
	}
	return force
}

func cmdClusterJoin(c *call) {
	force := c.force(3)
	host, port, found := cutPort(c.Args[2])
	if !found {
		c.Fail("ERR Invalid node address specified: " + datatype.Excerpt(c.Args[2], 128))
	}
	c.join(host, port, force)
}

// join makes this node join a cluster, unless the command has failed.
func (c *call) join(host []byte, port int64, force bool) {
	cluster, addr := c.srv.cluster, net.JoinHostPort(string(host), strconv.FormatInt(port, 10))
	c.change(func(ctx context.Context) error { return cluster.Join(ctx, addr, force) })
}

// cutPort splits "host:port". An IPv6 address may be in brackets.
func cutPort(b []byte) (host []byte, port int64, ok bool) {
	i := len(b) - 1
	for i >= 0 && b[i] != ':' {
		i--
	}
	if i < 1 {
		return nil, 0, false
	}
	host = b[:i]
	if n := len(host); n > 2 && host[0] == '[' && host[n-1] == ']' {
		host = host[1 : n-1]
	}
	port, ok = datatype.ParseInt(b[i+1:])
	return host, port, ok && validHost(host) && port > 0 && port <= 65535
}

// validHost reports whether b could be an address or a host name.
func validHost(b []byte) bool {
	for _, ch := range b {
		switch {
		case ch >= 'a' && ch <= 'z', ch >= 'A' && ch <= 'Z', ch >= '0' && ch <= '9',
			ch == '.', ch == '-', ch == '_', ch == ':', ch == '%':
		default:
			return false
		}
	}
	return len(b) > 0 && len(b) <= 253
}

// cmdClusterMeet is Redis's name for JOIN. redis-cli --cluster add-node sends it to the new node.
// The bus port is not needed, because the greeting contains it.
func cmdClusterMeet(c *call) {
	port := c.IntOr(3, "ERR Invalid TCP base port specified: "+datatype.Excerpt(c.Args[3], 128))
	if len(c.Args) == 5 {
		c.IntOr(4, "ERR Invalid TCP bus port specified: "+datatype.Excerpt(c.Args[4], 128))
	}
	if !validHost(c.Args[2]) || port < 1 || port > 65535 {
		c.Fail("ERR Invalid node address specified: " + datatype.Excerpt(c.Args[2], 128) + ":" + datatype.Excerpt(c.Args[3], 128))
	}
	c.join(c.Args[2], port, false)
}

func cmdClusterLeave(c *call) {
	cluster, force := c.srv.cluster, c.force(2)
	c.change(func(ctx context.Context) error { return cluster.Leave(ctx, force) })
}

func cmdClusterForget(c *call) {
	id := string(c.Args[2])
	if id == c.view.Self.ID {
		c.Fail("ERR I tried hard but I can't forget myself...")
	}
	if c.view.find(c.Args[2]) < 0 {
		c.unknownNode()
	}
	cluster := c.srv.cluster
	c.change(func(ctx context.Context) error { return cluster.Forget(ctx, id) })
}

// cmdClusterGreet answers another node that wants to know this one.
func cmdClusterGreet(c *call) {
	var words []string
	for _, a := range c.Args[2:] {
		words = append(words, string(a))
	}
	cluster := c.srv.cluster
	c.later(greetTime, func(ctx context.Context, w *resp.Writer) error {
		facts, err := cluster.Greet(ctx, words)
		if err == nil {
			writeReply(w, facts)
		}
		return err
	})
}

// cmdClusterRepair runs a round of repair now, for the given slots or for all. Only this client
// waits for it.
func cmdClusterRepair(c *call) {
	cluster := c.srv.cluster
	var slots []uint16
	for i := 2; i < len(c.Args); i++ {
		slots = append(slots, c.slotArg(i))
	}
	slices.Sort(slots)
	slots = slices.Compact(slots)
	c.later(repairTime, func(ctx context.Context, w *resp.Writer) error {
		if err := cluster.Repair(ctx, slots); err != nil {
			return err
		}
		w.OK()
		return nil
	})
}
