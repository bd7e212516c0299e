package overview

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

// DefaultTimeout is the default of Options.Timeout.
const DefaultTimeout = time.Second

// Errors of Gather, wrapped with the node's reply.
var (
	ErrLogin  = errors.New("the login is refused")
	ErrRights = errors.New("the user lacks a right")
)

// Options say how to reach a cluster.
type Options struct {
	Addr           string // of any member
	User, Password string // User is "" for the default user

	// TLS returns the configuration for a new connection to an address. If it is nil, connections have no TLS.
	TLS func(addr string) *tls.Config

	Timeout time.Duration // how long a member may take to answer
	Slow    int           // how many entries Gather reads of each member's slow log
	Extra   []any         // a further command that Gather sends to each member
}

// Client gathers the state of one cluster. It keeps a connection to each member, and remembers the members, so it
// goes on when the first one is gone. No goroutine runs between calls.
type Client struct {
	o Options

	mu       sync.Mutex               // makes calls run one at a time, and guards the fields below
	idle     map[string]*redis.Client // the connections that no goroutine uses, by address
	cluster  string                   // ID of the cluster that is shown
	first    string                   // ID of the node that has last answered at Options.Addr
	known    []string                 // addresses of the members
	counters map[string]*Counters     // of the previous Gather, by member
}

// New returns a client. It does not connect yet.
func New(o Options) *Client {
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	return &Client{o: o, idle: map[string]*redis.Client{}}
}

// Close waits for a running Gather, and closes the connections.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for addr, conn := range c.idle {
		conn.Close()
		delete(c.idle, addr)
	}
}

// Do sends a command to the node at an address, on a connection of its own, and waits for the reply until ctx ends.
// It may run beside Gather.
func (c *Client) Do(ctx context.Context, addr string, args ...any) (any, error) {
	conn := c.connect(addr, 0)
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	reply, err := conn.Do(ctx, args...).Result()
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return reply, err
}

// Route returns the address at which the client reaches a member: Options.Addr if it has answered there.
func (c *Client) Route(m *Member) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.ID == c.first {
		return c.o.Addr
	}
	return m.Address
}

// connect returns a connection that is opened by its first command. It never repeats a command, and only a context
// limits the time for a reply.
func (c *Client) connect(addr string, database int) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr: addr, Username: c.o.User, Password: c.o.Password, DB: database,
		Dialer:   func(ctx context.Context, _, addr string) (net.Conn, error) { return c.dial(ctx, addr) },
		Protocol: 2, PoolSize: 2, MaxRetries: -1, DialerRetries: 1, DialerRetryTimeout: time.Millisecond,
		DialTimeout: c.o.Timeout, ReadTimeout: -1, WriteTimeout: -1, ContextTimeoutEnabled: true,
		// With a library's name, the members would take all clients on this host for those of a cluster.
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	})
}

func (c *Client) dial(ctx context.Context, addr string) (net.Conn, error) {
	plain := &net.Dialer{Timeout: c.o.Timeout}
	if c.o.TLS == nil {
		return plain.DialContext(ctx, "tcp", addr)
	}
	return (&tls.Dialer{NetDialer: plain, Config: c.o.TLS(addr)}).DialContext(ctx, "tcp", addr)
}

// isReply reports whether an error is a server's reply, and not a failure of the connection.
func isReply(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}

// explain returns the error of Gather for the failure of the node at an address.
func explain(addr string, err error) error {
	switch code, _, _ := strings.Cut(err.Error(), " "); code {
	case "WRONGPASS", "NOAUTH":
		return fmt.Errorf("%s: %w: %w", addr, ErrLogin, err)
	case "NOPERM":
		return fmt.Errorf("%s: %w: %w", addr, ErrRights, err)
	}
	return fmt.Errorf("%s: %w", addr, err)
}
