package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/ring"
)

// databases is the number that rldb has.
const databases = 16

// Server is a client of one server, or of a cluster of rldb.
type Server struct {
	options *redis.Options
	clients map[endpoint]*redis.Client
	doubted map[place]bool // keys of commands that have failed, and may still take effect

	awaitedPages bool // see retryPieces; a cluster with older members is awaited only once

	// These are empty unless it is a cluster.
	members   []string // their addresses, sorted
	primaries []string // of each slot
	slots     map[int]uint16

	sharesCode bool // the members have forward all, so each passes a change of the functions on
}

// endpoint is a database at an address.
type endpoint struct {
	addr     string
	database int
}

const (
	// lanes is the number of connections to an endpoint.
	lanes = 4
	// patience is how long a server may be silent or unavailable.
	patience = time.Minute
	// answerTime is how long a member may take if another one can be asked instead.
	answerTime = 2 * time.Second
)

// newServer returns a client that uses only the server of the options.
func newServer(o *redis.Options) *Server {
	return &Server{options: o, clients: map[endpoint]*redis.Client{}, slots: map[int]uint16{}, doubted: map[place]bool{}}
}

// Connect returns a client of a node, or of all nodes of its cluster.
func Connect(ctx context.Context, o *redis.Options) (*Server, error) {
	s := newServer(o)
	info, err := s.client(o.Addr, 0).Info(ctx, "cluster").Result()
	if err == nil && strings.Contains(info, "cluster_enabled:1") {
		err = s.readMap(ctx, o.Addr)
	}
	if err == nil {
		err = s.readSettings(ctx)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("cannot use %s: %w", o.Addr, err)
	}
	return s, nil
}

// Close closes all connections.
func (s *Server) Close() {
	for _, c := range s.clients {
		c.Close()
	}
}

func (s *Server) client(addr string, database int) *redis.Client {
	at := endpoint{addr, database}
	if s.clients[at] == nil {
		o := *s.options
		if addr != o.Addr && o.TLSConfig != nil {
			o.TLSConfig = o.TLSConfig.Clone()
			o.TLSConfig.ServerName, _, _ = net.SplitHostPort(addr)
		}
		if addr != o.Addr {
			o.Network = "tcp"
		}
		o.Addr = addr
		o.DB = database
		o.Protocol = 2
		o.DisableIdentity = true
		o.PoolSize = lanes
		o.MaxRetries = -1
		o.DialerRetries = 1
		o.ReadTimeout = patience
		o.WriteTimeout = patience
		o.ContextTimeoutEnabled = true
		s.clients[at] = redis.NewClient(&o)
	}
	return s.clients[at]
}

// nodes returns the addresses of all nodes.
func (s *Server) nodes() []string {
	if s.members == nil {
		return []string{s.options.Addr}
	}
	return s.members
}

// readMap asks a member who serves which slots.
func (s *Server) readMap(ctx context.Context, addr string) error {
	text, err := s.client(addr, 0).ClusterNodes(ctx).Result()
	if err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(addr)
	members, primaries := parseNodes(text, host)
	if members == nil {
		return fmt.Errorf("CLUSTER NODES lists no member: %.100q", text)
	}
	s.members, s.primaries = members, primaries
	return nil
}

// readSettings asks the members for the settings that decide where commands may go. It returns an error if they number the
// databases differently, because keys would then be missed, or stored in two databases. A member that does not tell is left out.
func (s *Server) readSettings(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	asked := make([][]*op, len(s.members))
	var all sync.WaitGroup
	for i, addr := range s.members {
		c := s.client(addr, 0)
		asked[i] = []*op{{args: []any{"CONFIG", "GET", "default-database"}}, {args: []any{"CONFIG", "GET", "forward"}}}
		all.Go(func() { pipeline(ctx, c, asked[i]) })
	}
	all.Wait()
	first, usual := "", ""
	for i, ops := range asked {
		if ops[0].err != nil {
			continue
		}
		s.sharesCode = s.sharesCode || item(ops[1].reply, 1) == "all"
		number := cmp.Or(as[string](item(ops[0].reply, 1)), "0") // 0.2.0 lacks the setting
		if first == "" {
			first, usual = s.members[i], number
		}
		if number != usual {
			return fmt.Errorf("default-database is %s at %s and %s at %s: give all members the same value", usual, first, number, s.members[i])
		}
	}
	return nil
}

// parseNodes reads the reply to CLUSTER NODES. host is that of members that name none.
func parseNodes(text, host string) (members, primaries []string) {
	primaries = make([]string, ring.Slots)
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 8 {
			continue
		}
		addr, _, _ := strings.Cut(f[1], "@")
		if at := strings.LastIndexByte(addr, ':'); at == 0 {
			addr = net.JoinHostPort(host, addr[1:])
		} else if at > 0 {
			addr = net.JoinHostPort(strings.Trim(addr[:at], "[]"), addr[at+1:])
		}
		members = append(members, addr)
		for _, run := range f[8:] {
			first, last, _ := strings.Cut(run, "-")
			from, err := strconv.ParseUint(first, 10, 14)
			to, _ := strconv.ParseUint(last, 10, 14)
			for slot := from; err == nil && slot <= max(from, to); slot++ {
				primaries[slot] = addr
			}
		}
	}
	slices.Sort(members)
	return members, primaries
}

// refresh reads the map again, from a member that answers.
func (s *Server) refresh(ctx context.Context) {
	for _, addr := range s.members {
		brief, cancel := context.WithTimeout(ctx, answerTime)
		err := s.readMap(brief, addr)
		cancel()
		if err == nil {
			return
		}
	}
}

// hanging returns the nodes that neither answer nor refuse connections.
func (s *Server) hanging(ctx context.Context) (addrs []string) {
	for _, addr := range s.nodes() {
		brief, cancel := context.WithTimeout(ctx, answerTime)
		err := s.client(addr, 0).Ping(brief).Err()
		cancel()
		if os.IsTimeout(err) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

// op is a command with its result.
type op struct {
	database int
	key      []byte // says where it goes
	args     []any
	reply    any // nil for a null
	err      error
}

// addrOf returns the node for a command.
func (s *Server) addrOf(ctx context.Context, o *op, slot uint16) string {
	if s.members == nil {
		return s.options.Addr
	}
	if o.database != 0 { // all its keys are in one slot, or the node forwards them
		if _, known := s.slots[o.database]; !known {
			n, _ := s.client(s.members[0], o.database).ClusterKeySlot(ctx, "").Result() // any node would do
			s.slots[o.database] = uint16(n) % ring.Slots
		}
		slot = s.slots[o.database]
	}
	if s.primaries[slot] == "" {
		return s.members[0]
	}
	return s.primaries[slot]
}

// send sends each command once. Those on one key stay in order. If ordered is set, so do all that may share a key.
func (s *Server) send(ctx context.Context, ops []*op, ordered bool) {
	type lane struct {
		client *redis.Client
		number uint16
	}
	all := map[lane][]*op{}
	for _, o := range ops {
		slot := ring.Slot(o.key)
		to := lane{s.client(s.addrOf(ctx, o, slot), o.database), slot % lanes}
		if ordered && (s.members == nil || o.database != 0) {
			to.number = 0
		}
		all[to] = append(all[to], o)
	}
	var wg sync.WaitGroup
	for to, ops := range all {
		wg.Go(func() { pipeline(ctx, to.client, ops) })
	}
	wg.Wait()
	for _, o := range ops {
		if o.key != nil && inDoubt(o.err) {
			s.doubted[place{o.database, string(o.key)}] = true
		}
	}
}

// takesApart reports whether send may reorder the commands on some keys, even if the caller asks for their order.
func (s *Server) takesApart(keys []place) bool {
	return len(keys) > 1 && s.members != nil && slices.ContainsFunc(keys, func(p place) bool {
		return p.database == 0 && ring.Slot([]byte(p.name)) != ring.Slot([]byte(keys[0].name))
	})
}

// inDoubt reports whether a command that has ended with an error may still take effect.
func inDoubt(err error) bool {
	return err != nil && (!hasCode(err, "") && !errors.Is(err, syscall.ECONNREFUSED) || hasCode(err, "NOQUORUM"))
}

func pipeline(ctx context.Context, c *redis.Client, ops []*op) {
	p, cmds := c.Pipeline(), make([]*redis.Cmd, len(ops))
	for i, o := range ops {
		cmds[i] = p.Do(ctx, o.args...)
	}
	_, failure := p.Exec(ctx)
	for i, o := range ops {
		o.reply, o.err = cmds[i].Result()
		switch {
		case o.err == redis.Nil:
			o.err = nil
		case o.err == nil && o.reply == nil: // it was never sent
			o.err = failure
		}
	}
}

// hasCode reports whether an error is a reply that begins with one of some texts.
func hasCode(err error, codes ...string) bool {
	_, replied := errors.AsType[redis.Error](err)
	return replied && slices.ContainsFunc(codes, func(code string) bool { return strings.HasPrefix(err.Error(), code) })
}

// passing reports whether a command may succeed later.
func passing(err error) bool {
	return err != nil && (!hasCode(err, "") || hasCode(err, "MOVED", "TRYAGAIN", "CLUSTERDOWN", "NOQUORUM", "LOADING", "BUSY ", "ERR max"))
}

// general reports whether an error has nothing to do with a command's key.
func general(err error) bool {
	return passing(err) || hasCode(err, "OOM", "NOAUTH", "WRONGPASS", "MISCONF", "READONLY", "ERR SELECT")
}

// retry calls f until it returns no passing error, or for too long.
func (s *Server) retry(ctx context.Context, f func() error) error {
	var until time.Time
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := f()
		if hasCode(err, "ERR SELECT") {
			return fmt.Errorf("%w: for databases other than 0, start the nodes with --forward yes", err)
		}
		if until.IsZero() { // the first try may have taken that long
			until = time.Now().Add(patience)
		}
		if !passing(err) || time.Now().After(until) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
			s.refresh(ctx)
		}
	}
}

// do sends commands that may be repeated. Errors that concern only one of them stay in it.
func (s *Server) do(ctx context.Context, ops []*op) error {
	return s.retry(ctx, func() (err error) {
		s.send(ctx, ops, false)
		ops = slices.DeleteFunc(slices.Clone(ops), func(o *op) bool { return !general(o.err) })
		for _, o := range ops {
			err = o.err
			if !passing(err) {
				break
			}
		}
		return err
	})
}

// everywhere sends a command that may be repeated to all nodes, and returns their replies.
func (s *Server) everywhere(ctx context.Context, database int, args ...any) (replies []any, err error) {
	err = s.retry(ctx, func() error {
		replies = nil
		for _, addr := range s.nodes() {
			reply, err := s.client(addr, database).Do(ctx, args...).Result()
			if err != nil {
				return err
			}
			replies = append(replies, reply)
		}
		return nil
	})
	return replies, err
}

// ErrHasKeys is wrapped by the errors of MustBeEmpty and MustLack that are about keys.
var ErrHasKeys = errors.New("has keys")

// MustBeEmpty returns an error if the server has keys.
func (s *Server) MustBeEmpty(ctx context.Context) error {
	replies, err := s.everywhere(ctx, 0, "INFO", "keyspace")
	if slices.ContainsFunc(replies, func(r any) bool { return strings.Contains(fmt.Sprint(r), ":keys=") }) {
		return fmt.Errorf("%s %w: empty it first, or pass --merge to replace those with the same names", s.options.Addr, ErrHasKeys)
	}
	return err
}
