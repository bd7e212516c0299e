package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/membership"
)

// greetTime limits how long a node may take to answer a greeting.
const greetTime = 5 * time.Second

// client returns a client for one command at a node's client port, with the current password and
// certificates.
func (n *Node) client(addr string, timeout time.Duration) *redis.Client {
	return redis.NewClient(n.clientOptions(addr, timeout))
}

func (n *Node) clientOptions(addr string, timeout time.Duration) *redis.Options {
	o := &redis.Options{
		Addr: addr, Protocol: 2, DisableIdentity: true, MaxRetries: -1, PoolSize: 1,
		DialTimeout: timeout, ReadTimeout: timeout, WriteTimeout: timeout, DialerRetries: 1, ContextTimeoutEnabled: true,
	}
	o.Username, o.Password = n.o.Login()
	if n.o.ClientTLS != nil {
		o.TLSConfig = n.o.ClientTLS()
	}
	return o
}

// greet sends CLUSTER GREET to a node's client port: see membership.Options.Call.
func (n *Node) greet(ctx context.Context, addr string, args []string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, greetTime)
	defer cancel()
	c := n.client(addr, greetTime)
	defer c.Close()
	words := []any{"CLUSTER", "GREET"}
	for _, a := range args {
		words = append(words, a)
	}
	reply, err := c.Do(ctx, words...).StringSlice()
	return reply, greetError(err)
}

// greetError explains why a greeting has failed.
func greetError(err error) error {
	var reply redis.Error
	var network net.Error
	var op *net.OpError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &reply):
		return replyError(reply.Error())
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &network) && network.Timeout():
		return fmt.Errorf("%w: no answer in time", membership.ErrUnreachable)
	case errors.As(err, &op) && op.Op == "dial":
		return err
	}
	return fmt.Errorf("%w: %w", membership.ErrNotRldb, err) // the node answers, but in another protocol
}

func replyError(text string) error {
	begins := func(prefix string) bool { return strings.HasPrefix(text, prefix) }
	switch {
	case slices.ContainsFunc([]string{"NOAUTH", "WRONGPASS", "ERR AUTH <password> called without"}, begins):
		return errors.New("it does not accept this node's requirepass, which must be the same in a cluster, or its masteruser and masterauth")
	case slices.ContainsFunc([]string{"ERR unknown subcommand", "ERR Unknown subcommand", "ERR unknown command",
		"ERR This instance has cluster support disabled"}, begins):
		return fmt.Errorf("%w: %s", membership.ErrNotRldb, text)
	}
	return errors.New("it answers: " + strings.TrimPrefix(text, "ERR "))
}
